import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { parseTour } from './parse-tour.js';

const TEXT = `title: A write
setting: One server.
steps:
  - on: zoo1
    caption: It logs.
    apache:
      at: Log.append
      thread: [sync, main]
      via: { kind: queue, name: requests, fromThread: prep }
      waits: true
      show: { zxid: txn.zxid }
      when: { zxid: '0x100000003' }
      marks:
        - { at: 12 write, lines: 2, note: Buffers it. }
    ours: null
`;

const parse = (text: string) => parseTour('a.yaml', text);

test.each([
  ['waits:', 'wait:', '10: "wait" is not a field; use one of at, calls,'],
  ['      at: Log.append\n', '', '6: "at" is missing; add it'],
  ['    ours: null\n', '', '4: "ours" is missing'],
  ["'0x100000003'", '0x100000003', '12: "zxid" must be text; put it in quotes'],
  ['main]', 'mian]', '8: an item of "thread" must be a thread of traces/threads.ts: main,'],
  ['prep', 'perp', '9: "fromThread" must be a thread'],
  ['kind: queue', 'kind: message', '9: "via" must have fromProcess for a message'],
  ['true', 'yes', '10: "waits" must be true or false'],
  ['lines: 2', 'lines: 0', '14: "lines" must be a whole number, at least 1'],
  ['{ zxid: txn.zxid }', '[txn.zxid]', '11: "show" must be a map'],
  ['- { at', '{ at', '13: "marks" must be a list'],
  ['Buffers it.', 'Buffers it, for now.', '14: "for now." is not a field; .* a comma needs quotes'],
  ['It logs.', '`zoo1` logs.', '5: .* put text in quotes'],
  ['It logs.', 'It logs: slowly.', '5: .* put text in quotes'],
  ['It logs.', '*Logs*', '5: .* put text in quotes'],
  ['It logs.', 'It logs write #3.', '5: " #" cuts this text short'],
  ['txn.zxid', '!txn.zxid', '11: .* put text in quotes'],
  ['setting:', 'title:', '2: Map keys must be unique'],
  [/.*/s, '', '1: the file must be a map'],
])('replacing %j with %j is reported on its line', (right, wrong, message) => {
  expect(() => parse(TEXT.replace(right, wrong))).toThrow(new RegExp(`^a.yaml:${message}`));
});

test('line endings make no difference', () => {
  expect(parse(TEXT.replaceAll('\n', '\r\n'))).toEqual(parse(TEXT));
});

test('any text that is quoted as YAML requires is read unchanged', async () => {
  await fc.assert(
    fc.property(fc.string(), fc.integer().map(String), (title, setting) => {
      const tour = { title, setting, steps: [] };
      expect(parse(stringify(tour))).toEqual(tour);
    }),
  );
});

test('a typo anywhere leaves a valid tour, or an error with the file and the line', async () => {
  await fc.assert(
    fc.property(fc.nat(TEXT.length), fc.nat(8), fc.string({ maxLength: 3 }), (offset, removed, typed) => {
      try {
        parse(TEXT.slice(0, offset) + typed + TEXT.slice(offset + removed));
      } catch (error) {
        expect((error as Error).message).toMatch(/^a\.yaml:[1-9]\d?: .*(must|quotes|add it)/s);
      }
    }),
    { numRuns: 150 },
  );
});
