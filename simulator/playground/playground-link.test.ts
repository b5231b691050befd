/** Tests that a run survives the trip through a URL, and that no URL yields anything but a bounded run or a clear error. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  type Action,
  commandsOf,
  MAX_RUN_MS,
  PlaygroundLinkError,
  readPlaygroundLink,
  SHELLS,
  writePlaygroundLink,
} from '#simulator/playground/playground-link.js';

const time = fc.nat(MAX_RUN_MS);
const action: fc.Arbitrary<Action> = fc.oneof(
  fc.record({ kind: fc.constant('type'), machine: fc.constantFrom(...SHELLS), text: fc.string({ unit: 'binary' }) }),
  fc.record({ kind: fc.constantFrom('kill', 'pause'), machine: fc.constant('zoo1'), text: fc.constant('') }),
);
const link = fc.record({
  servers: fc.constantFrom(1, 3),
  actions: fc.array(fc.tuple(action, time).map(([each, atMs]) => ({ ...each, atMs }))),
  atMs: time,
  isPaused: fc.boolean(),
  exercise: fc.option(fc.string()),
  steps: fc.array(action),
});

test('a link holds the run that it was written for', async () => {
  await fc.assert(fc.property(link, (run) => void expect(readPlaygroundLink(writePlaygroundLink(run))).toEqual(run)));
});

test('a truncated link is read or rejected with a PlaygroundLinkError', async () => {
  await fc.assert(
    fc.property(link, fc.nat(), (run, cut) => {
      const query = writePlaygroundLink(run);
      try {
        readPlaygroundLink(query.slice(0, cut % query.length));
      } catch (error) {
        expect(error).toBeInstanceOf(PlaygroundLinkError);
      }
    }),
  );
});

test.each([
  ['servers=99', '1 or 3 servers'],
  ['at=3600001', 'a time'],
  ['do=-1+kill+zoo1', 'a time'],
  ['do=0+kill+zoo4', 'an action'],
  ['servers=1&do=0+kill+zoo2', 'an action'],
  ['do=0+type+zoo1+ls', 'an action'],
  ['do=0+cut+zoo1+elsewhere', 'an action'],
  ['offer=explode+w1', 'an action'],
  [`do=0+type+w1+${'x'.repeat(1001)}`, 'an action'],
  ['do=0+kill+w1&'.repeat(700), 'too long'],
])('an invalid link is rejected (%#)', (query, reason) => {
  expect(() => readPlaygroundLink(`?${query}`)).toThrow(reason);
});

test('pasted text is a list of commands, or a transcript with prompts', () => {
  expect(commandsOf('ls /\r\n\r\n  get /a')).toEqual(['ls /', 'get /a']);
  expect(commandsOf('> create /a\nCreated /a\n> ls /')).toEqual(['create /a', 'ls /']);
});
