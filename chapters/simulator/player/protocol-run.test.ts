import { expect, test } from 'vitest';
import { ProtocolRun, type ProtocolScenario } from '#simulator/player/protocol-run.js';
import { protocolScenarios } from '#simulator/player/protocol-scenarios.js';

const ALL_OR_NONE = protocolScenarios['all-or-none'] as ProtocolScenario;
const WAIT = 'some wait, and don’t know for what';
const SPLIT = 'some have done it, and others have not';

const outcome = async (choices: Readonly<Record<string, string>>): Promise<string> =>
  (await ProtocolRun.of(ALL_OR_NONE, { seed: 1, choices })).outcome;

test.each([
  ['two phases', 'never', 'all have done it'],
  ['two phases', 'when it has asked all', WAIT],
  ['two phases', 'when it has decided', WAIT],
  ['two phases', 'when it has told one', 'all have done it'],
  ['three phases', 'never', 'all have done it'],
  ['three phases', 'when it has asked all', 'none has done it'],
  ['three phases', 'when it has decided', 'all have done it'],
])('in %s, when w1 dies %s: %s', async (protocol, dies, expected) => {
  expect(await outcome({ protocol, 'w1 dies': dies })).toBe(expected);
});

test('with the network cut, two phases wait, and three phases split', async () => {
  const network = 'w1 and bank1 are cut off from the others';
  expect(await outcome({ protocol: 'two phases', network })).toBe(WAIT);
  expect(await outcome({ protocol: 'three phases', network })).toBe(SPLIT);
});

test('what a reader does is part of the run', async () => {
  const before = await ProtocolRun.of(ALL_OR_NONE, { seed: 1, choices: { 'w1 dies': 'when it has decided' } });
  const afterFrame = before.frames.length - 1;
  const actions = [{ afterFrame, action: { kind: 'start', name: 'w1' } }] as const;
  const after = await ProtocolRun.of(ALL_OR_NONE, { seed: 1, choices: { 'w1 dies': 'when it has decided' }, actions });
  expect(after.text().startsWith(before.text())).toBe(true);
  expect([before.outcome, after.outcome]).toEqual([WAIT, 'all have done it']);
});

test('whoever dies, there is one value', async () => {
  const actions = [{ afterFrame: 12, action: { kind: 'kill', name: 'zoo3' } }] as const;
  const run = await ProtocolRun.of(protocolScenarios['one-value'] as ProtocolScenario, { seed: 2, actions });
  expect(run.outcome).toMatch(/^w\d leads$/);
});
