/** Copes with what npm and PowerShell do to a command line before a program sees it. */
import type { Command } from 'commander';

/** Append it to `npm` or `npx` in a printed command, unless scripts/launch.cjs does, which explains it. */
export const NPM_SUFFIX: string = process.platform === 'win32' ? '.cmd' : '';

/** A user of PowerShell may well have typed the `--`. */
export const POWERSHELL_ADVICE: string = 'PowerShell drops a -- unless it follows npm.cmd or is in quotes: "--"';

/**
 * npm passes on only the flags after `--`, and exports the others as environment variables.
 * @param script the npm script that runs the command, and any words that precede the flags
 * @param otherFlags those that the command does not declare as options
 */
export function rejectSwallowedFlags(command: Command, script: string, otherFlags: readonly string[] = []): void {
  if (process.env.npm_lifecycle_event !== script.split(' ')[0]) return;
  const flags = [...command.options.flatMap(({ long }) => long ?? []), ...otherFlags];
  const flag = flags.find((each) => isSwallowed(each) && !process.argv.includes(each));
  if (flag === undefined) return;
  command.error(
    `npm did not pass on ${flag}. Put -- before the flags:\n\n` +
      `    npm${NPM_SUFFIX} run ${script} -- ${flag} …\n\n${POWERSHELL_ADVICE}`,
  );
}

/** PowerShell splits `-Djute.maxbuffer=1` and `-DdataDir=./data` before the first dot. */
export function rejoinProperties(args: readonly string[]): string[] {
  const joined: string[] = [];
  for (const arg of args) {
    const isSplit = /^-D\w+ \.[\w.-]+=|^-DdataDir= \./.test(`${joined.at(-1)} ${arg}`);
    joined.push(isSplit ? joined.pop() + arg : arg);
  }
  return joined;
}

function isSwallowed(flag: string): boolean {
  // npm reads `-D key=value` as --save-dev, and passes on the rest.
  if (flag === '-D')
    return Boolean(process.env.npm_config_save_dev) && process.argv.some((arg) => /^[\w.]+=/.test(arg));
  const name = flag.replace(/^-+(no-)?|\..*/g, '').replaceAll('-', '_');
  const value = process.env[`npm_config_${name.toLowerCase()}`];
  if (flag.startsWith('--no-')) return value === '';
  // Many an .npmrc sets a timeout, which npm exports too.
  return name === 'timeout' ? value === 'true' : Boolean(value);
}
