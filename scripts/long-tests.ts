/**
 * The test files that `npm test` leaves to `npm run test:all`, as glob patterns by subject. A file that takes more than
 * about two seconds belongs here, and so does one that only runs with a peer.
 */
export const longTests: Readonly<Record<string, readonly string[]>> = {
  "compatibility with Apache's servers and tools, Curator and kazoo": [
    'tests/chapters/**/apache-*.test.ts',
    'tests/chapters/**/*-interop.test.ts',
    'tests/chapters/*/recipes-page.test.ts',
    'tests/chapters/07-standalone-startup/kazoo.test.ts',
    'tests/chapters/09-session-creation/examples/worker.node.test.ts',
    'tests/chapters/10-client-cnxn/api/constants.test.ts',
    'tests/chapters/12-request-processors/differential.test.ts',
    'tests/chapters/13-curator/examples/examples.node.test.ts',
    'tests/chapters/17-leader/client-failover.test.ts',
    'tests/chapters/21-distributed-lock/recipe-waiters.test.ts',
  ],
  'crashes, power loss, stalls and corrupted input': [
    '{simulator,tests/chapters}/**/*-faults.test.ts',
    'tests/chapters/08-cluster-startup/dns-outage.node.test.ts',
    'tests/chapters/16-leader-follower-sync/slow-transfer.node.test.ts',
    'tests/chapters/17-leader/{back-pressure,blocking-io.node,stalls}.test.ts',
    'chapters/20-data-files/torn-sector.test.ts',
    'tests/chapters/commands/files/damaged-directory.node.test.ts',
    'tests/chapters/21-distributed-lock/recipe-{renewal,schedules,successors,timeouts}.test.ts',
    'tests/chapters/32-storage/{corruption,crash-points,damaged-snapshot,kill}.test.ts',
  ],
  'simulations with many seeds or large data': [
    'chapters/01-data-model/path-map.test.ts',
    'chapters/13-curator/tree-cache.test.ts',
    'tests/chapters/07-standalone-startup/config/extreme-values.test.ts',
    'chapters/29-zab/member/ensemble-restore.test.ts',
    'chapters/32-storage/{database,snapshot-task}.test.ts',
    'tests/chapters/32-storage/backup.test.ts',
    'tests/chapters/33-outlook/raft.test.ts',
    'simulator/cluster/election/simulated-election.test.ts',
    'simulator/cluster/ensemble/{coverage-marks,ensemble-defects,simulated-ensemble,sweep}.test.ts',
    'simulator/cluster/server/{back-pressure,fair-shares}.test.ts',
    'simulator/cluster/server/simulated-{connections,determinism.node,limits,replies}.test.ts',
    'simulator/recipes/*.test.ts',
    'simulator/playground/playground.test.ts',
    'simulator/scenarios/29-zab/bugs/bug-scenarios.test.ts',
    'simulator/player/story/**/*-stories.test.ts',
    'simulator/player/{ensemble-run,scenario-run,handlers/step-handlers.node}.test.ts',
  ],
  "the chapters' figures": ['tests/chapters/*/*figures.test.ts'],
  'separate processes and real timeouts': [
    'tests/chapters/{08,09,10,15,16,25}-*/conformance.test.ts',
    'tests/chapters/07-standalone-startup/floods.node.test.ts',
    'tests/chapters/08-cluster-startup/{peer-process.node,read-only-conformance}.test.ts',
    'tests/chapters/10-client-cnxn/{process-keep-alive,session/state-table}.test.ts',
    'tests/chapters/12-request-processors/audit/slow-log-reader.node.test.ts',
    'tests/chapters/13-curator/nodes/takeover-conformance.test.ts',
    'tests/chapters/21-distributed-lock/recipe-conformance.test.ts',
    'tests/chapters/23-load-balancing/discovery-exit.test.ts',
    'tests/chapters/25-production-ensemble/{restarts.node,rolling-restart}.test.ts',
    'tests/chapters/26-monitoring/{admin/admin-server,admin/command-access,memory/memory-monitor}.node.test.ts',
    'tests/chapters/27-log-purging/backup-commands.node.test.ts',
    'tests/chapters/32-storage/operator-procedures.node.test.ts',
    'tests/chapters/commands/{main,shell/cli-command,shell/max-buffer}.node.test.ts',
    'tests/chapters/commands/files/{bounded-memory,running-server}.node.test.ts',
    'tests/chapters/commands/server/{data-dir-lock,loopback,npm-parent,purge-command,start-ensemble,start-server}.node.test.ts',
    'tests/chapters/commands/server/{ensemble/ensemble-command,test-mode/other-languages,test-mode/test-mode}.node.test.ts',
  ],
  'key stores, logins and secured ensembles': [
    'tests/chapters/10-client-cnxn/session/sasl-client-login.test.ts',
    'tests/chapters/25-production-ensemble/{quorum-certificates,secured-ensemble}.node.test.ts',
    'tests/chapters/26-monitoring/admin/admin-tls.node.test.ts',
    'tests/chapters/security/tls/{key-store,pkcs12}.node.test.ts',
  ],
  'the npm package and the files in deploy/': [
    'tests/chapters/commands/{package-loaders,packaging}.test.ts',
    'scripts/deploy.test.ts',
  ],
  'the tracer of Apache ZooKeeper': ['traces/**/*.node.test.ts'],
  "the lab runner's processes and files": ['labs/runner/**/*.node.test.ts'],
  'the fuzzer, the benchmarks, the lint rules and the test harness': [
    'bench/**/*.test.ts',
    'tests/!(chapters)/**/*.test.ts',
    'scripts/{lint-rules,programs.node}.test.ts',
  ],
};

/** The long tests that only `npm run test:exhaustive` runs. Most ask whether a check is right, not whether the product is. */
export const exhaustiveTests: readonly string[] = [
  'simulator/cluster/ensemble/ensemble-defects.test.ts',
  'simulator/recipes/recipe-defects.test.ts',
  'tests/{differential,harness}/*.test.ts',
  // These run only Apache's server.
  'tests/chapters/26-monitoring/apache-{jmx.node,messages}.test.ts',
  // secured-ensemble.node.test.ts has an Apache member too, with other certificates.
  'tests/chapters/25-production-ensemble/apache-quorum-tls.test.ts',
  'labs/runner/verify/*.node.test.ts',
  'labs/runner/bench/noise.node.test.ts',
  'traces/exercise/*.node.test.ts',
  'scripts/lint-rules.test.ts',
];
