/**
 * The parts of `npm run test:all`, in order; `npm test` leaves out the long ones. The static checks before Vitest run in
 * parallel, and so do the parts after it. Vitest runs alone: it needs the build, and the site shows its results.
 */

export interface TestPart {
  readonly name: string;
  /** What the part checks, for `--help`. */
  readonly description: string;
  readonly command: string;
  readonly args: readonly string[];
  /** Whether it takes minutes. */
  readonly isLong?: boolean;
}

/** The only part whose tests are counted individually. Every other part counts as one. */
export const VITEST = 'vitest';

/**
 * Test files that `npm test` omits to finish within minutes. They run thousands of cases or start many processes. A
 * file that needs more than about five seconds of CPU time belongs here.
 */
export const longTests = {
  'fuzzing, random requests, power loss and disk failures': [
    'chapters/simulator/cluster/server/simulated-disk-faults.test.ts',
    'chapters/simulator/cluster/server/simulated-durability.test.ts',
    'chapters/simulator/cluster/ensemble/ensemble-defects.test.ts',
    'chapters/simulator/cluster/ensemble/coverage-marks.test.ts',
    'chapters/21-distributed-lock/recipe-faults.test.ts',
    'chapters/21-distributed-lock/recipe-renewal.test.ts',
    'chapters/25-production-ensemble/reconfiguration-faults.test.ts',
    'chapters/32-storage/crash-points.test.ts',
    'chapters/32-storage/kill.test.ts',
    'chapters/testing/differential/self-test.test.ts',
    'chapters/testing/fuzz/fuzz.test.ts',
  ],
  'recipes shared with Curator and kazoo': [
    'chapters/13-curator/cache-interop.test.ts',
    'chapters/13-curator/nodes/group-interop.test.ts',
    'chapters/13-curator/examples/examples.node.test.ts',
    'chapters/21-distributed-lock/counter-interop.test.ts',
    'chapters/21-distributed-lock/double-barrier-interop.test.ts',
    'chapters/21-distributed-lock/leader-election-interop.test.ts',
    'chapters/21-distributed-lock/mutex-interop.test.ts',
    'chapters/21-distributed-lock/queue-interop.test.ts',
    'chapters/21-distributed-lock/read-write-lock-interop.test.ts',
    'chapters/21-distributed-lock/recipe-waiters.test.ts',
    'chapters/21-distributed-lock/recipes-page.test.ts',
    'chapters/21-distributed-lock/semaphore-interop.test.ts',
    'chapters/22-distributed-id/sequence-interop.test.ts',
    'chapters/23-load-balancing/discovery-interop.test.ts',
  ],
  "reconfiguration with Apache's servers": ['chapters/25-production-ensemble/apache-reconfiguration.test.ts'],
  "TLS and SASL with Apache's server and shell, and Java key stores": [
    'chapters/security/tls/key-store.node.test.ts',
    'chapters/security/tls/pkcs12.node.test.ts',
    'chapters/25-production-ensemble/apache-quorum-sasl.test.ts',
    'chapters/25-production-ensemble/apache-quorum-tls.test.ts',
    'chapters/25-production-ensemble/apache-tls.test.ts',
    'chapters/25-production-ensemble/secured-ensemble.node.test.ts',
  ],
  'ensembles with stalled disks, a DNS outage, diverged trees, foreign certificates or a full heap': [
    'chapters/08-cluster-startup/dns-outage.node.test.ts',
    'chapters/16-leader-follower-sync/slow-transfer.node.test.ts',
    'chapters/17-leader/blocking-io.node.test.ts',
    'chapters/17-leader/stalls.test.ts',
    'chapters/25-production-ensemble/quorum-certificates.node.test.ts',
    'chapters/26-monitoring/memory/memory-monitor.node.test.ts',
    'chapters/32-storage/apache-divergence.test.ts',
  ],
  'the data file tools with a small heap': ['chapters/commands/files/bounded-memory.node.test.ts'],
  "purging, compared with Apache's tool": ['chapters/commands/server/purge-command.node.test.ts'],
  'backup and restore under write load': ['chapters/27-log-purging/backup-commands.node.test.ts'],
  'chapter figures that need many simulated runs': [
    'chapters/08-cluster-startup/figures.test.ts',
    'chapters/10-client-cnxn/figures.test.ts',
    'chapters/15-fast-leader-election/figures.test.ts',
    'chapters/16-leader-follower-sync/figures.test.ts',
    'chapters/17-leader/figures.test.ts',
    'chapters/22-distributed-id/figures.test.ts',
    'chapters/23-load-balancing/figures.test.ts',
    'chapters/25-production-ensemble/figures.test.ts',
    'chapters/26-monitoring/figures.test.ts',
    'chapters/29-zab/figures.test.ts',
  ],
  'simulations with many seeds or large data': [
    'chapters/simulator/player/scenario-run.test.ts',
    'chapters/simulator/player/handlers/step-handlers.node.test.ts',
    'chapters/simulator/cluster/server/back-pressure.test.ts',
    'chapters/simulator/cluster/server/simulated-replies.test.ts',
    'chapters/simulator/cluster/server/simulated-connections.test.ts',
    'chapters/simulator/cluster/server/simulated-determinism.node.test.ts',
    'chapters/simulator/cluster/server/simulated-limits.test.ts',
    'chapters/simulator/player/ensemble-run.test.ts',
    'chapters/13-curator/tree-cache.test.ts',
    'chapters/simulator/cluster/election/simulated-election.test.ts',
    'chapters/29-zab/member/ensemble-restore.test.ts',
    'chapters/32-storage/corruption.test.ts',
    'chapters/32-storage/database.test.ts',
    'chapters/32-storage/snapshot-task.test.ts',
  ],
  'servers, ensembles and clients as separate processes': [
    'chapters/commands/server/data-dir-lock.node.test.ts',
    'chapters/commands/main.node.test.ts',
    'chapters/commands/server/test-mode/test-mode.node.test.ts',
    'chapters/commands/server/test-mode/other-languages.node.test.ts',
    'chapters/commands/shell/max-buffer.node.test.ts',
    'chapters/commands/server/start-server.node.test.ts',
    'chapters/commands/server/ensemble/ensemble-command.node.test.ts',
    'chapters/08-cluster-startup/peer-process.node.test.ts',
    'chapters/commands/server/start-ensemble.node.test.ts',
    'chapters/10-client-cnxn/process-keep-alive.test.ts',
    'chapters/23-load-balancing/discovery-exit.test.ts',
    'chapters/15-fast-leader-election/conformance.test.ts',
    'chapters/26-monitoring/apache-jmx.node.test.ts',
  ],
  'the benchmarks, the lint rules and the test harness': [
    'bench/load/load-generator.test.ts',
    'bench/restart/measure.node.test.ts',
    'bench/workloads.test.ts',
    'chapters/testing/harness/describe-servers.test.ts',
    'scripts/lint-rules.test.ts',
  ],
  'mixed ensembles under network faults and rolling replacement': [
    'chapters/17-leader/apache-addresses.test.ts',
    'chapters/17-leader/apache-sessions.test.ts',
    'chapters/19-observer/apache-observers.test.ts',
    'chapters/25-production-ensemble/restarts.node.test.ts',
    'chapters/25-production-ensemble/rolling-restart.test.ts',
  ],
  'the files in deploy/': ['scripts/deploy.test.ts'],
  'the packed library in other loaders and bundlers': [
    'chapters/commands/package-loaders.test.ts',
    'chapters/commands/packaging.test.ts',
  ],
  "the finale: an ensemble that runs a learner's files": ['labs/runner/finale/failover-run.node.test.ts'],
  "the labs' benchmarks on real servers": ['labs/runner/bench/run-bench.node.test.ts'],
  'the lab runner as a process': [
    'labs/runner/main.node.test.ts',
    'labs/runner/verify/answer-types.node.test.ts',
    'labs/runner/grading/grade.node.test.ts',
    'labs/runner/commands/picture.node.test.ts',
    'labs/runner/live/real-ensemble.node.test.ts',
    'labs/runner/sandbox/containment.node.test.ts',
    'labs/runner/portability.node.test.ts',
    'labs/runner/bugs/main.node.test.ts',
    'labs/runner/bugs/walkthrough.node.test.ts',
  ],
} as const satisfies Record<string, readonly string[]>;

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
      'bench',
      'scripts',
      'labs/runner',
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
    description: 'starters, answer patches and imports match the @lab tags',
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
    name: 'site',
    description: "the site's types, build and browser tests",
    command: 'tsx',
    args: ['scripts/site.node.ts', 'test'],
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
    name: ANSWERS,
    description: 'labs accept right answers and reject wrong ones and mutants',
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
  },
];
