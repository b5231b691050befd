/** Tests the order of search results over the built site's text, without a browser. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { apacheMessages } from '../apache-messages.js';
import { chapters } from '../book.js';
import { readData } from '../generate/output.js';
import { glossary, termId } from '../glossary.js';
import { API_INDEX, type IndexedPage, parseIndex, SEARCH_INDEX_FILE } from '../src/search/index-format.js';
import { MAX_CONCEPTS, MAX_QUERY_LENGTH, MAX_TERMS } from '../src/search/query.js';
import { SearchIndex } from '../src/search/ranking.js';

const index = new SearchIndex([
  ...parseIndex(readFileSync(join(testBuildDirectory, SEARCH_INDEX_FILE), 'utf8'), false),
  ...readData<IndexedPage[]>(testBuildDirectory, API_INDEX),
]);

const table = readFileSync(join(import.meta.dirname, 'search-queries.txt'), 'utf8')
  .split(/\r?\n/)
  .filter((line) => /^[^#]/.test(line))
  .map((line) => /^(?<places>.+?) \| (?<query>.+)$/.exec(line)?.groups as { places: string; query: string });

const urlsFor = (query: string, limit: number): string[] =>
  index.search(query, limit).map(({ page, section: [, anchor] }) => `${page.path}#${anchor}`);

/** @param places as in search-queries.txt */
function expectFound(query: string, places: readonly string[], limit = 3): void {
  const patterns = places.map((place) =>
    /^\d\d$/.test(place) ? `chapters/${place}[^/]+/(tour/|deeper/)?#` : `\\b${place.replace(/#|$/, '/#')}`,
  );
  const message = `the search for "${query}" misses its page; see "Search" in site/README.md`;
  expect.soft(urlsFor(query, limit), message).toContainEqual(expect.stringMatching(patterns.join('|')));
}

test('each query of the table finds one of its pages among the first three results', () => {
  for (const { query, places } of table) expectFound(query, places.split(' '));
});

test("each of Apache's messages finds its entry from inside a log line", () => {
  const prefix = '2024-03-01 10:15:02,117 [myid:2] - WARN  [QuorumPeer[myid=2](plain=0.0.0.0:2181):Learner@455] -';
  const frames = '\tat java.base/java.lang.Thread.run(Thread.java:829)'.repeat(5);
  for (const { id, wordings, variants = [] } of apacheMessages)
    for (const wording of [...Object.keys(wordings), ...variants])
      expectFound(`${prefix} ${wording.replaceAll('…', '1000a3b')}${frames}`, [`messages#${id}`]);
});

test('each Chinese name finds its chapter or its definition, also inside a question', () => {
  for (const { number, chinese } of chapters) expectFound(`请问${chinese}是什么？`, [number]);
  for (const { term, chinese, chapter } of glossary)
    for (const name of chinese) expectFound(`请问${name}是什么？`, [chapter.slice(0, 2), `glossary#${termId(term)}`]);
});

test.each([
  ['zkCli', 'shell'],
  ['选举', '15'],
  ['会话', '09'],
  ['脑裂', '14'],
  ['分桶策略', '11'],
  ['分布式锁', '21'],
])('%s finds %s first', (query, place) => expectFound(query, [place], 1));

test('a result shows the common question that matches, or else its heading or its text', () => {
  const captionFor = (query: string) => index.search(query, 1)[0]?.caption;
  expect(captionFor('is interprocessmutex reentrant')).toBe('Is InterProcessMutex reentrant?');
  expect(captionFor('purging from cron')).toBe('Purging from cron');
  expect(captionFor('Redisson extends the expiry')).toBeUndefined();
});

test('a huge query looks up a bounded number of terms, and its end is not read', async () => {
  const words = table.flatMap(({ query }) => query.split(' '));
  const piece = fc.oneof(fc.constantFrom(...words), fc.string(), fc.string({ unit: 'binary' }));
  const paste = fc.tuple(
    fc.array(piece, { minLength: 1, maxLength: 400, size: 'max' }),
    fc.constantFrom(' ', '', '.', '['),
  );
  await fc.assert(
    fc.property(paste, ([pieces, separator]) => {
      const start = ''.padEnd(MAX_QUERY_LENGTH, pieces.join(separator) || ' ');
      const concepts = index.parser.parse(start + ' kerberos'.repeat(100_000));
      expect(concepts).toEqual(index.parser.parse(start));
      expect(concepts.length).toBeLessThanOrEqual(MAX_CONCEPTS);
      expect(index.search(start, 8).length).toBeLessThanOrEqual(8);
    }),
    { numRuns: 15, endOnFailure: true },
  );
});

test('the start of a word stands for a bounded number of words', () => {
  expect(index.parser.parse('zookeeper inte').at(-1)?.terms.size).toBe(MAX_TERMS);
});

test('an unfinished name is completed as a whole', () => {
  expect([...(index.parser.parse('PurgeTx')[0]?.terms.keys() ?? [])]).toContain('purgetxnlog');
});
