/** Checks the recordings against the real servers. */
import { expect, test } from 'vitest';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { loadScenario, loadTrace, scenarioNames } from './catalog.node.js';
import { recordScenario } from './run/record.node.js';
import { joinTrace, type Trace } from './trace.js';

/** An ensemble with network faults, and Curator. main.node.test.ts also runs `write`. */
const QUICK_SCENARIOS = ['stale-ack', 'lock'];

const methodsOf = ({ steps }: Trace) => steps.map(({ apache }) => apache?.stack[0].name);
const linesOf = ({ steps }: Trace) => steps.map(({ apache }) => apache?.stack[0].url);

/**
 * Timing decides who calls these: whether the leader's own ACK or a follower's completes a quorum, and whether a frame is
 * read as it arrives or in the connection's next turn.
 */
const CALLERS_BY_TIMING = /(?<=LeaderZooKeeperServer\.processAck|ServerCnxn\.data) .*/;
const ourStacksOf = ({ steps }: Trace) => steps.map(({ ours }) => ours?.stack.join(' ').replace(CALLERS_BY_TIMING, ''));

describeWithPeers([peers.apacheServer, peers.curator], 'real servers', () => {
  test.each(isExhaustive ? scenarioNames() : QUICK_SCENARIOS)('take the steps of %s', async (name) => {
    const [scenario, recorded] = [await loadScenario(name), loadTrace(name)];
    const live = joinTrace(name, scenario, await recordScenario(scenario, { timeoutMs: HANG_TIMEOUT_MS }));
    const placesOf = live.versions.ZooKeeper === recorded.versions.ZooKeeper ? linesOf : methodsOf;
    const advice = `run: npm run trace ${name} -- --save`;
    expect(placesOf(live), advice).toEqual(placesOf(recorded));
    expect(ourStacksOf(live), advice).toEqual(ourStacksOf(recorded));
    if (name === 'stale-ack') proves('ZB-38');
  });
});
