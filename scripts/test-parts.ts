/**
 * The parts of the test commands, in order; `npm test` leaves out the long ones. The static checks before Vitest run in
 * parallel, and so do the parts after it. Vitest runs alone: it needs the build, and keeps all cores busy.
 */

export interface TestPart {
  readonly name: string;
  /** What the part checks, for `--help`. */
  readonly description: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Whether it takes minutes. */
  readonly isLong?: boolean;
  /** Unless `--only` names it, it runs only in the exhaustive run, or never, because it is a piece of another part. */
  readonly runs?: 'if exhaustive' | 'if named';
  /** Whether no other part may run beside it. */
  readonly runsAlone?: boolean;
}

/** The only part whose tests are counted individually. Every other part counts as one. */
export const VITEST = 'vitest';

/** The part that verifies the labs. */
export const ANSWERS = 'answers';

export const testParts: readonly TestPart[] = [
  { name: 'style', description: 'format and lint (Biome)', command: 'biome', args: ['check', '.'] },
  { name: 'types', description: 'types (tsc)', command: 'tsc', args: ['-p', '.'] },
  {
    name: 'layers',
    description: 'import layers (dependency-cruiser)',
    command: 'depcruise',
    args: [
      '--output-type',
      'err-long',
      '--config',
      '.dependency-cruiser.mjs',
      'chapters',
      'simulator',
      'tests',
      'bench',
      'scripts',
      'traces',
      'labs',
      'site/src',
    ],
  },
  {
    name: 'jute',
    description: 'the generated records match the .jute files',
    command: 'npm',
    args: ['run', '--silent', 'jute', '--', '--check'],
  },
  {
    name: 'labs',
    description: 'starters and imports match the @lab tags and the contracts',
    command: 'npm',
    args: ['run', '--silent', 'labs:generate', '--', '--check'],
  },
  {
    name: 'build',
    description: 'dist/ builds; the tests start servers from it',
    command: 'npm',
    args: ['run', '--silent', 'build'],
  },
  { name: VITEST, description: 'all tests', command: 'vitest', args: ['run'] },
  {
    name: 'apache',
    description: "only the conformance tests' runs on Apache's server",
    command: 'vitest',
    args: ['run', '--project=!shared', '--testNamePattern=\\[apache(, oldest)?\\]'],
    isLong: true,
    runs: 'if named',
  },
  {
    name: 'site',
    description: "the site's types, build and browser tests",
    command: 'tsx',
    args: ['scripts/site/main.node.ts', 'test'],
    isLong: true,
  },
  {
    name: 'faults',
    description: 'real servers survive each kind of fault once',
    command: 'npm',
    args: ['run', '--silent', 'faults', '--', '--seed', '1'],
    isLong: true,
  },
  {
    name: 'operations',
    description: 'data survives backups, restores, cleanup jobs and a migration',
    command: 'npm',
    args: ['run', '--silent', 'operations', '--', '--short'],
    isLong: true,
  },
  {
    name: ANSWERS,
    description: 'labs accept right answers and reject wrong ones',
    command: 'npm',
    args: ['run', '--silent', 'labs:verify', '--'],
    isLong: true,
  },
  {
    name: 'bugs',
    description: 'every case of npm run bug shows its symptom',
    command: 'npm',
    args: ['run', '--silent', 'bugs:verify'],
    isLong: true,
    runs: 'if exhaustive',
  },
  {
    name: 'browsers',
    description: 'the site in Firefox and WebKit, at every width, and translated',
    command: 'tsx',
    args: ['scripts/site/main.node.ts', 'test', '--mode=browsers'],
    isLong: true,
    runs: 'if exhaustive',
    // It builds into the same directory as `site`.
    runsAlone: true,
  },
];
