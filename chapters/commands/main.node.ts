/** The entry point of the `zoowalk` command, which dispatches to its subcommands. */
import { Command, CommanderError } from 'commander';
import { FULL_VERSION } from '#07-standalone-startup/config/version.js';
import { ExitCode } from '#commands/exit-code.js';
import { filesCommand } from '#commands/files/files-command.node.js';
import { ensembleCommand } from '#commands/server/ensemble/ensemble-command.node.js';
import { memberCommand } from '#commands/server/ensemble/member-command.node.js';
import { propertyFlags } from '#commands/server/property-flags.js';
import { purgeCommand } from '#commands/server/purge-command.node.js';
import { serverCommand } from '#commands/server/server-command.node.js';
import { cliCommand } from '#commands/shell/cli-command.node.js';
import { isolateLookups } from '#runtime/dns/system-resolver.node.js';
import { REAL_CLOCK } from '#runtime/node/real-clock.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { rejectSwallowedFlags, rejoinProperties } from '#runtime/node/typed-commands.node.js';

/**
 * @param args the arguments after `zoowalk`
 * @param version the output of `--version`
 */
export async function main(args: readonly string[], version: string): Promise<void> {
  isolateLookups();
  const program = new Command('zoowalk')
    .description('A ZooKeeper server, client and tools.')
    .version(version)
    // By default, Commander would not wrap the narrow description column of `zoowalk files --help`.
    .configureHelp({ minWidthToWrap: 30 })
    .enablePositionalOptions()
    .hook('preAction', (_, command) => checkScriptFlags(command))
    .exitOverride();
  const commands = [
    serverCommand(exitAfterLog),
    ensembleCommand(process.exit),
    cliCommand(exitAfterFlush, FULL_VERSION),
    filesCommand(process.exit),
    purgeCommand(exitAfterFlush),
  ];
  const hidden = memberCommand(exitAfterLog);
  for (const command of [...commands, hidden]) {
    program.addCommand(command.copyInheritedSettings(program), { hidden: command === hidden });
    for (const subcommand of command.commands) subcommand.copyInheritedSettings(program);
  }
  try {
    await program.parseAsync(rejoinProperties(args), { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    // Commander has already printed the error or the requested help.
    process.exitCode = error.exitCode === 0 ? ExitCode.success : ExitCode.invalidInvocation;
  }
}

/** For `npm start`, `npm run ensemble` and `npm run cli`, but not for another project's scripts of these names. */
function checkScriptFlags(command: Command): void {
  if (process.env.npm_package_name !== 'zoowalk') return;
  const name = command.name();
  const shellFlags = name === 'cli' ? ['-server', '-timeout', '-client-configuration', '--json'] : [];
  rejectSwallowedFlags(command, name === 'server' ? 'start' : name, [...shellFlags, ...propertyFlags()]);
}

const MAX_LOG_FLUSH_MS = 5000;

/** A reader of the log that hangs must not keep a server alive. If that loses audit records, the exit code shows it. */
function exitAfterLog(code: number): void {
  REAL_CLOCK.schedule(MAX_LOG_FLUSH_MS, () => process.exit(RealLog.hasAudited ? ExitCode.unexpectedError : code));
  exitAfterFlush(code);
}

/** Writes to a pipe are asynchronous once it is full, so exiting at once would truncate a long output. */
function exitAfterFlush(code: number): void {
  process.stdout.write('', () => process.stderr.write('', () => process.exit(code)));
}
