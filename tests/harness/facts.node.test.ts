import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parseExcludedFacts, parseFacts, readExcludedFacts, readFacts } from '#tests/harness/facts.node.js';
import { coverageByChapter, formatCoverageTable, type Proof } from '#tests/harness/facts-coverage.js';
import { nearestId, proves } from '#tests/harness/proves.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';

describe("the chapters' facts", () => {
  test('all parse and have unique IDs', () => {
    const facts = readFacts();
    expect(facts.get('FR-02')).toMatchObject({ chapter: '06-network-protocol', since: '' });
    expect(facts.get('WE-6')).toMatchObject({ chapter: '02-watch', since: '3.8.4/3.9.2' });
    // In a table with custom columns, the text is every cell except the ID and the release.
    expect(facts.get('OP-30')).toEqual({
      id: 'OP-30',
      chapter: '06-network-protocol',
      text: 'whoAmI · 107 · read · Takes no body and returns WhoAmIResponse{clientInfo[]}.',
      since: '3.7.0',
    });
  });

  test('keep an escaped pipe inside its cell', () => {
    const [fact] = parseFacts('| ID | Fact | Since |\n|---|---|---|\n| AB-1 | `a \\| b` | 3.9.0 |', '01-x');
    expect(fact).toEqual({ id: 'AB-1', chapter: '01-x', text: '`a | b`', since: '3.9.0' });
  });

  test('are read only from tables whose first column is ID', () => {
    expect(parseFacts('| Sign | Means |\n|---|---|\n| H | later |\n\n| AB-1 | no head |', '01-x')).toEqual([]);
  });

  const invalidRows = [
    {
      description: 'an invalid ID',
      row: '| AB1 | text | |',
      message: '01-x/facts.md, line 3: "AB1" is not a valid fact ID',
    },
    { description: 'too few cells', row: '| AB-1 | text |', message: 'AB-1 has 2 cells' },
    { description: 'too many cells', row: '| AB-1 | text | | |', message: 'AB-1 has 4 cells' },
    { description: 'an empty row', row: '| AB-1 | | 3.9.0 |', message: 'AB-1 has no text' },
  ];
  for (const { description, row, message } of invalidRows) {
    test(`are rejected with ${description}`, () => {
      expect(() => parseFacts(`| ID | Fact | Since |\n|---|---|---|\n${row}`, '01-x')).toThrow(message);
    });
  }

  test('are rejected with a duplicate ID, within or across chapters', () => {
    const table = '| ID | Fact | Since |\n|---|---|---|\n| AB-1 | text | |\n';
    expect(() => readFacts(createChaptersDir({ '01-x': table, '02-y': table }))).toThrow(
      'AB-1 is in 01-x/facts.md and in 02-y/facts.md',
    );
    expect(() => readFacts(createChaptersDir({ '01-x': `${table}| AB-1 | again | |` }))).toThrow('AB-1 is in');
  });

  test('can be excluded with a reason', () => {
    const table = '| ID | Fact | Since |\n|---|---|---|\n| AB-1 | text | |\n| AB-2 | text | |\n| AB-3 | text | |\n\n';
    const leftOut = (rows: string): string => `${table}| Not proved | Why |\n|---|---|\n${rows}`;
    expect(parseExcludedFacts(leftOut('| AB-1, AB-3 | later |'), '01-x')).toEqual([
      { id: 'AB-1', chapter: '01-x', reason: 'later' },
      { id: 'AB-3', chapter: '01-x', reason: 'later' },
    ]);
    expect(parseFacts(leftOut('| AB-1, AB-3 | later |'), '01-x')).toHaveLength(3);
    expect(() => parseExcludedFacts(leftOut('| AB-4 | later |'), '01-x')).toThrow(
      'line 9: fact AB-4 is not defined in this file',
    );
    expect(() => parseExcludedFacts(leftOut('| AB-1 | |'), '01-x')).toThrow('the reason is missing');
  });

  test('exclude only IDs that exist', () => {
    expect(readExcludedFacts().length).toBeGreaterThan(0);
  });

  function createChaptersDir(files: Record<string, string>): string {
    const directory = testDirectory();
    for (const [chapter, text] of Object.entries(files)) {
      mkdirSync(join(directory, chapter));
      writeFileSync(join(directory, chapter, 'facts.md'), text);
    }
    return directory;
  }
});

describe('proves', () => {
  test('rejects an unknown ID and suggests the nearest one', () => {
    expect(() => proves('FR-0')).toThrow('unknown fact FR-0; the nearest ID is FR-01');
    expect(nearestId('XID1', ['FR-01', 'XID-1', 'XID-2'])).toBe('XID-1');
  });

  test('records the IDs for the reporter', ({ task }) => {
    expect(task.meta.proves).toBeUndefined();
    proves('NV-6');
    proves('NV-7', 'NV-6');
    expect(task.meta.proves).toEqual(['NV-6', 'NV-7', 'NV-6']);
    // This test does not actually prove these facts.
    task.meta.proves = [];
  });
});

describe('the coverage table', () => {
  const fact = (id: string, chapter: string) => ({ id, chapter, text: 'text', since: '' });
  const proof = (id: string, server: string | null): Proof => ({ id, server, file: 'f', test: 't' });
  const facts = [fact('AB-1', '01-x'), fact('AB-2', '01-x'), fact('CD-1', '02-y')];

  test('counts each fact once for Zoowalk, including unit tests, and once for Apache', () => {
    const proofs = [proof('AB-1', 'zoowalk'), proof('AB-1', null), proof('AB-1', 'apache'), proof('CD-1', 'apache')];
    const none = { leftOut: 0, provedAfterAllIds: [] };
    expect(coverageByChapter(facts, [], proofs)).toEqual([
      { chapter: '01-x', rows: 2, provedHere: 1, provedAgainstApache: 1, unprovedIds: ['AB-2'], ...none },
      { chapter: '02-y', rows: 1, provedHere: 0, provedAgainstApache: 1, unprovedIds: ['CD-1'], ...none },
    ]);
  });

  test('distinguishes unproved facts from excluded ones', () => {
    const leftOut = ['AB-1', 'AB-2'].map((id) => ({ id, chapter: '01-x', reason: 'later' }));
    expect(coverageByChapter(facts, leftOut, [proof('AB-1', null)])[0]).toMatchObject({
      leftOut: 1,
      unprovedIds: [],
      provedAfterAllIds: ['AB-1'],
    });
  });

  test('ends with a row of totals', () => {
    const lines = formatCoverageTable(coverageByChapter(facts, [], [proof('AB-2', null)]));
    expect(lines.map((line) => line.split(/ {2,}/))).toEqual([
      ['chapter', 'rows', 'proved', '+ Apache', 'excluded', 'open'],
      ['01-x', '2', '1', '0', '0', '1'],
      ['02-y', '1', '0', '0', '0', '1'],
      ['all', '3', '1', '0', '0', '2'],
    ]);
  });
});
