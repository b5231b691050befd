import { expect, test } from 'vitest';
import { ProtocolRun, type ProtocolScenario } from '#simulator/player/protocol-run.js';
import { protocolScenarios } from '#simulator/player/protocol-scenarios.js';

const ALL_OR_NONE = protocolScenarios['atomic-commit'] as ProtocolScenario;
const BLOCKED = 'blocked: some are waiting for the decision';
const INCONSISTENT = 'inconsistent: some committed and some aborted';

const outcome = async (choices: Readonly<Record<string, string>>): Promise<string> =>
  (await ProtocolRun.of(ALL_OR_NONE, { seed: 1, choices })).outcome;

test.each([
  ['two phases', 'never', 'all committed'],
  ['two phases', 'after requesting all votes', BLOCKED],
  ['two phases', 'after logging its decision', BLOCKED],
  ['two phases', 'after notifying one participant', 'all committed'],
  ['three phases', 'never', 'all committed'],
  ['three phases', 'after requesting all votes', 'none committed'],
  ['three phases', 'after logging its decision', 'all committed'],
])('with %s, if w1 crashes %s: %s', async (protocol, crashPoint, expected) => {
  expect(await outcome({ protocol, 'w1 crashes': crashPoint })).toBe(expected);
});

test('under a network partition, two-phase commit blocks and three-phase commit becomes inconsistent', async () => {
  const network = 'w1 and bank1 are partitioned from the others';
  expect(await outcome({ protocol: 'two phases', network })).toBe(BLOCKED);
  expect(await outcome({ protocol: 'three phases', network })).toBe(INCONSISTENT);
});

test("a reader's action extends the run without changing its earlier steps", async () => {
  const before = await ProtocolRun.of(ALL_OR_NONE, {
    seed: 1,
    choices: { 'w1 crashes': 'after logging its decision' },
  });
  const afterFrame = before.frames.length - 1;
  const actions = [{ afterFrame, action: { kind: 'start', name: 'w1' } }] as const;
  const after = await ProtocolRun.of(ALL_OR_NONE, {
    seed: 1,
    choices: { 'w1 crashes': 'after logging its decision' },
    actions,
  });
  expect(after.text().startsWith(before.text())).toBe(true);
  expect([before.outcome, after.outcome]).toEqual([BLOCKED, 'all committed']);
});

test('Paxos chooses one value despite a crash', async () => {
  const actions = [{ afterFrame: 12, action: { kind: 'kill', name: 'zoo3' } }] as const;
  const run = await ProtocolRun.of(protocolScenarios['one-value'] as ProtocolScenario, { seed: 2, actions });
  expect(run.outcome).toMatch(/^w\d leads$/);
});
