/** Tests that a run survives the trip through a URL, and that no URL yields anything but a run or a clear error. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RunLinkError, readRunLink, writeRunLink } from '#simulator/player/run-link.js';

const action = fc.oneof(
  fc.record({ kind: fc.constant('kill'), server: fc.nat(5) }),
  fc.record({ kind: fc.constant('wait'), durationMs: fc.nat(10_000) }),
  fc.record({ kind: fc.constant('operation'), client: fc.constant('w1'), line: fc.string({ unit: 'grapheme' }) }),
);
const link = fc.record({
  scenario: fc.string(),
  mode: fc.constantFrom('story', 'packets'),
  step: fc.nat(),
  view: fc.option(fc.string()),
  inputs: fc.record({
    seed: fc.nat(),
    choices: fc.dictionary(fc.string(), fc.string()),
    actions: fc.array(fc.record({ afterFrame: fc.nat(), action })),
  }),
});

test('a link reproduces the run that it was written for, and replaces an earlier one', async () => {
  await fc.assert(
    fc.property(link, link, (earlier, run) => {
      expect(readRunLink(writeRunLink(writeRunLink('', earlier), run))).toEqual(run);
    }),
  );
});

test('a link keeps the other parameters of the page', () => {
  const run = {
    scenario: 'a',
    mode: 'story',
    step: 1,
    view: null,
    inputs: { seed: 2, choices: {}, actions: [] },
  } as const;
  expect(writeRunLink('?q=x', run)).toBe('?q=x&run=a&seed=2&story=1');
  expect(readRunLink('?q=x')).toBeNull();
});

test.each([
  ['&story=3', 'story', 3],
  ['', 'story', 0],
  ['&step=40', 'packets', 40],
  ['&view=logs', 'packets', 0],
])('a link that ends in "%s" opens the %s at %i', (query, mode, step) => {
  expect(readRunLink(`?run=three-servers&seed=7${query}`)).toMatchObject({ mode, step });
});

test('a truncated link is read or rejected with a RunLinkError', async () => {
  await fc.assert(
    fc.property(link, fc.nat(), (run, cut) => {
      const query = writeRunLink('', run);
      try {
        readRunLink(query.slice(0, cut % query.length));
      } catch (error) {
        expect(error).toBeInstanceOf(RunLinkError);
      }
    }),
  );
});

test.each([
  ['seed', 'seed=-1'],
  ['step', 'seed=1&step=1.5'],
  ['story', 'seed=1&story=last'],
  ['choices', 'seed=1&choices=[]'],
  ['actions', 'seed=1&actions=[[0,{"kind":"wait"}]]'],
  ['actions', 'seed=1&actions=[[0,{"kind":"wait","durationMs":1e9}]]'],
  ['actions', `seed=1&actions=${JSON.stringify(Array(201).fill([0, { kind: 'heal all' }]))}`],
])('an invalid %s parameter is named (%#)', (name, query) => {
  expect(() => readRunLink(`?run=three-servers&${query}`)).toThrow(`its "${name}" parameter is not valid`);
});
