/**
 * npm takes flags for itself unless they come after `--`: `npm run lab 11 --json` runs the lab without `--json`, in
 * silence. What npm took is in its environment variables, so it can be told.
 */

export interface LabHints {
  readonly isLab: (arg: string) => boolean;
  /** The number of the lab that is most likely meant when none is named; null when nobody can tell. */
  readonly lab: string | null;
}

/** What the value of a flag looks like; npm has kept the flag, and left its value among the other words. */
const FLAG_VALUES: Readonly<Record<string, { readonly pattern: RegExp; readonly example: string }>> = {
  check: { pattern: /^[usbc]\d+(?:,[usbc]\d+)*$/, example: 's1' },
  seed: { pattern: /^\d+$/, example: '1001' },
  with: { pattern: /^\d+(?:,\d+)*$/, example: '04,09' },
  without: { pattern: /^\d+(?:,\d+)*$/, example: '04,09' },
  lab: { pattern: /^\d+$/, example: '11' },
  seeds: { pattern: /[./]/, example: 'FILE' },
  out: { pattern: /[./]/, example: 'FOLDER' },
};

/** Verbs that stand before a number, or have none. */
const GLOBAL_COMMANDS = new Set(['class', 'autograder', 'finale', 'list', 'doctor', 'help']);
/** Without a number these have no meaning. */
const LAB_FLAGS = new Set(['check', 'seed', 'with', 'whole', 'all', 'spoil']);

/**
 * @param flags those of this program: `json`, `check`
 * @returns what to say; null when npm took nothing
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
  const positionals = args.filter((arg) => !arg.startsWith('-'));
  const [first] = positionals;
  const startsWithTarget = first !== undefined && (isLab(first) || GLOBAL_COMMANDS.has(first));
  // Its own word comes first: a seed is a number, too. After `class` comes the folder.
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
    `npm kept ${names} for itself. Put -- before the flags:\n\n    npm run lab ${command.join(' ')}\n` +
    `${needsLab && lab === null ? `\n${PLACEHOLDER} is the number of the lab.\n` : ''}`
  );
}

const PLACEHOLDER = 'NN';

const npmConfigValue = (flag: string, environment: NodeJS.ProcessEnv): string | undefined =>
  environment[`npm_config_${flag.replaceAll('-', '_')}`];

/** @param positionals loses the one that is the flag's value */
function formatFlag(flag: string, npmValue: string, positionals: string[]): string {
  if (npmValue !== 'true' && npmValue !== '') return `--${flag} ${npmValue}`;
  const value = FLAG_VALUES[flag];
  if (value === undefined) return `--${flag}`;
  const at = positionals.findIndex((arg) => value.pattern.test(arg));
  return `--${flag} ${at < 0 ? value.example : positionals.splice(at, 1)[0]}`;
}
