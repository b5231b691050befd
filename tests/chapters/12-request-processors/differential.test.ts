/**
 * A differential test: sends the same random requests to Apache's server and ours, and compares the replies, stats,
 * watch events, their order and the final tree. `npm run diff` does the same for any duration with other seeds.
 * `tests/differential/` defines what is compared.
 */
import { expect, test } from 'vitest';
import { startServer } from '#commands/server/start-server.node.js';
import {
  COMPARABLE_SINCE,
  DifferentialRunner,
  differentialConfig,
  differentialProperties,
} from '#tests/differential/differential-runner.node.js';
import { generateSequence } from '#tests/differential/generate.js';
import { knownDifferences } from '#tests/differential/known-differences.js';
import { formatDifferentialReport } from '#tests/differential/report.js';
import { explainFailure } from '#tests/differential/transcript.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { apacheHas, peers } from '#tests/peers/peers.node.js';

const SEQUENCES = isExhaustive ? 60 : 25;
const STEPS = 150;
/** The number of sequences with a session expiry, each of which takes a few hundred milliseconds. */
const WITH_EXPIRATIONS = 6;

describeWithPeers([peers.apacheServer], 'random requests', () => {
  const testIfComparable = test.runIf(apacheHas(COMPARABLE_SINCE));
  testIfComparable(`${SEQUENCES} sequences of ${STEPS} steps give the same results on both`, async (context) => {
    const properties = differentialProperties;
    await using apache = await startApacheServer({ config: differentialConfig, properties });
    await using zoowalk = await startServer({ config: { ...differentialConfig, ...properties }, quiet: true });
    await using runner = await DifferentialRunner.start(apache, zoowalk);
    for (let seed = 0; seed < SEQUENCES; seed++) {
      const expirations = seed < WITH_EXPIRATIONS ? 1 : 0;
      const sequence = generateSequence(seed, { steps: STEPS, sessions: 3, expirations });
      const failure = await runner.run(sequence);
      if (failure) expect.fail(`With seed ${seed}:\n${await explainFailure(runner, sequence, failure)}`);
    }
    context.annotate(formatDifferentialReport(runner));
    for (const [operation, { succeeded, failed }] of runner.replyCounts) {
      if (operation !== 'malformed requests') expect(succeeded, operation).toBeGreaterThan(0);
      if (mayFail(operation)) expect(failed, operation).toBeGreaterThan(0);
    }
    // A known difference that does not occur must be removed from the list.
    for (const { factId } of knownDifferences) expect(runner.explained.get(factId) ?? 0, factId).toBeGreaterThan(0);
  });
});

const CANNOT_FAIL = new Set(['ping', 'closeSession', 'getEphemerals', 'setWatches', 'setWatches2', 'sync', 'whoAmI']);

const mayFail = (operation: string): boolean => !CANNOT_FAIL.has(operation);
