/**
 * Detects flags that npm consumed. `npm run lab 11 --json` silently runs the lab without `--json`, because npm passes
 * on only the flags after `--`. It does export the others as environment variables.
 */
import { POWERSHELL_ADVICE } from '#runtime/node/typed-commands.node.js';

export interface LabHints {
  readonly isLab: (arg: string) => boolean;
  /** The most likely lab number if none is given; null if unknown. */
  readonly lab: string | null;
}

/** Patterns that recognize a flag's value, which npm leaves among the positional arguments. */
const FLAG_VALUES: Readonly<Record<string, { readonly pattern: RegExp; readonly example: string }>> = {
  check: { pattern: /^[usbcemt]\d+(?:,[usbcemt]\d+)*$/, example: 's1' },
  seed: { pattern: /^\d+$/, example: '1001' },
  step: { pattern: /^\d+$/, example: '40' },
  with: { pattern: /^\d+(?:,\d+)*$/, example: '04,09' },
  without: { pattern: /^\d+(?:,\d+)*$/, example: '04,09' },
  lab: { pattern: /^\d+$/, example: '11' },
  seeds: { pattern: /[./\\]/, example: 'FILE' },
  vs: { pattern: /^(?:apache|none)$/, example: 'apache' },
  rounds: { pattern: /^\d+$/, example: '5' },
  seconds: { pattern: /^[\d.]+$/, example: '5' },
  'fsync-ms': { pattern: /^[\d.]+$/, example: '0.1' },
  out: { pattern: /[./\\]/, example: 'DIR' },
  port: { pattern: /^\d+$/, example: '9230' },
};

/** Commands that precede the lab number or take none. */
export const GLOBAL_COMMANDS: ReadonlySet<string> = new Set([
  'class',
  'autograder',
  'gradescope',
  'finale',
  'list',
  'all',
  'doctor',
  'help',
]);
/** Flags that require a lab number. */
const LAB_FLAGS = new Set([
  'check',
  'seed',
  'step',
  'with',
  'whole',
  'all',
  'spoil',
  'vs',
  'rounds',
  'seconds',
  'profile',
  'fsync-ms',
]);

/**
 * @param flags this program's flags: `json`, `check`
 * @returns a message with the corrected command line; null if npm consumed no flag
 */
export function explainSwallowedFlags(
  flags: readonly string[],
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
  { isLab, lab }: LabHints,
): string | null {
  if (environment.npm_lifecycle_event === undefined) return null;
  const swallowed = flags.filter((flag) => npmConfigValue(flag, environment) !== undefined);
  if (swallowed.length === 0) return null;
  const positionals = args.filter((arg) => !arg.startsWith('-')).map(asTyped);
  const [first] = positionals;
  const startsWithTarget = first !== undefined && (isLab(first) || GLOBAL_COMMANDS.has(first));
  // Remove the lab or command first, so that a lab number is not mistaken for a seed. `class` also takes a directory.
  const leading = positionals.splice(0, first === 'class' ? 2 : startsWithTarget ? 1 : 0);
  const flagArgs = swallowed.map((flag) => formatFlag(flag, npmConfigValue(flag, environment) as string, positionals));
  const needsLab = !startsWithTarget && swallowed.some((flag) => LAB_FLAGS.has(flag));
  if (needsLab) leading.unshift(lab ?? PLACEHOLDER);
  const isGlobalCommand = first !== undefined && GLOBAL_COMMANDS.has(first);
  const command = isGlobalCommand
    ? ['--', ...leading, ...positionals, ...flagArgs]
    : [...leading, ...positionals, '--', ...flagArgs];
  const names = swallowed.map((flag) => `--${flag}`).join(' and ');
  return (
    `npm did not pass on ${names}. Put -- before the flags:\n\n    npm run lab ${command.join(' ')}\n` +
    `${needsLab && lab === null ? `\nReplace ${PLACEHOLDER} with the lab number.\n` : ''}\n${POWERSHELL_ADVICE}`
  );
}

const PLACEHOLDER = 'NN';

/** PowerShell passes the list `s1,s2` as `s1 s2`. Any other argument with a space needs quotes. */
function asTyped(arg: string): string {
  if (/^[a-z]?\d+( [a-z]?\d+)+$/.test(arg)) return arg.replaceAll(' ', ',');
  return /[\s&()]/.test(arg) ? `"${arg}"` : arg;
}

const npmConfigValue = (flag: string, environment: NodeJS.ProcessEnv): string | undefined =>
  environment[`npm_config_${flag.replaceAll('-', '_')}`];

/** @param positionals the flag's value is removed from this array */
function formatFlag(flag: string, npmValue: string, positionals: string[]): string {
  if (npmValue !== 'true' && npmValue !== '') return `--${flag} ${npmValue}`;
  const value = FLAG_VALUES[flag];
  if (value === undefined) return `--${flag}`;
  const at = positionals.findIndex((arg) => value.pattern.test(arg));
  return `--${flag} ${at < 0 ? value.example : positionals.splice(at, 1)[0]}`;
}
