import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Page, pageAt } from '#tests/harness/chapter-text.node.js';
import { temporaryDirectory } from '#tests/harness/platform.node.js';
import { rewriteFile } from '#tests/harness/rewrite-file.node.js';

const HEADER = '| Time | Event |';
const PAGE = `At first, it waits. At 1,207 ms, it
has read 0, 200
and 500. It needs about 0.7 GB.

It took 3 ms. Then it took 3 ms. It took 4 ms.

${HEADER}
|---|---|
| 1  | starts |
| 2 | |

The trace:

\`\`\`text
create /a
    at 0x1
\`\`\`

No block follows.

## The next section

\`\`\`text
other
\`\`\`
`;

let directory: string;
let path: string;
beforeEach(() => {
  directory = temporaryDirectory('zoowalk-page-');
  path = join(directory, 'page.md');
  writeFileSync(path, PAGE);
});
afterEach(() => rmSync(directory, { recursive: true }));

const checking = (): Page => pageAt(path, () => false);
const updating = (): Page => pageAt(path, () => true);
const written = (): string => readFileSync(path, 'utf8');

type Assertion = (page: Page) => void;

test.each<[string, Assertion, string, string]>([
  ['a number', (page) => page.says`At ${'998'} ms, it has`, '1,207', '998'],
  ['a wrapped phrase', (page) => page.says`read ${'0, 300 and 400'}.`, '200\nand 500', '300\nand 400'],
  ['a phrase with a decimal point', (page) => page.says`about ${'1.2 GB'}.`, '0.7', '1.2'],
  [
    'a cell',
    (page) =>
      page.hasTable(HEADER, [
        [1, null],
        [3, null],
      ]),
    '| 2 | |',
    '| 3 | |',
  ],
  ['the number of rows', (page) => page.hasTable(HEADER, [[1, 'starts']]), '| 2 | |\n', ''],
  ['a code block', (page) => page.hasFence('The trace', ['ping', 'create /a', '    at 0x1']), 'create', 'ping\ncreate'],
  ['a wrapped code block', (page) => page.hasWrappedFence('The trace', ['create /a at 0x2']), '0x1', '0x2'],
])('a change to %s fails, until an update rewrites only that', (_, assertion, before, after) => {
  expect(() => assertion(checking())).toThrow('npm test -- figures --update');
  expect(written()).toBe(PAGE);
  assertion(updating());
  expect(written()).toBe(PAGE.replace(before, after));
  assertion(checking());
});

test('a failure shows the line, the text of the page and the result of the run', () => {
  expect(() => checking().says`about ${0.8} GB`).toThrow(
    expect.objectContaining({
      message: expect.stringContaining('page.md:3 '),
      expected: 'about 0.7 GB',
      actual: 'about 0.8 GB',
    }),
  );
});

test.each<[string, Assertion]>([
  ['"It lasted … ms" is missing', (page) => page.says`It lasted ${3} ms`],
  ['"It needs … GB" is missing', (page) => page.says`It needs ${1} GB`],
  ['"At first, … it has" is missing', (page) => page.says`At first, ${'it runs'} it has`],
  ['ambiguous: it matches on lines 5 and 5', (page) => page.says`It took ${3} ms`],
  ['must begin and end with literal text', (page) => page.says`It needs about ${1}`],
  ['did not produce a value', (page) => page.says`about ${undefined} GB`],
  ['a value contains the text that ends it', (page) => page.says`about ${'1 GB. Or more'}.`],
  ['the table | Time | is missing', (page) => page.hasTable('| Time |', [[1]])],
  ['does not have 1 columns', (page) => page.hasTable(HEADER, [[1]])],
  ['Add or remove the rows by hand', (page) => page.hasTable(HEADER, [[1, null]])],
  ['the phrase "took" is ambiguous', (page) => page.hasFence('took', ['x'])],
  ['no text code block follows', (page) => page.hasFence('No block follows', ['x'])],
  ['the run has no lines', (page) => page.hasFence('The trace', [])],
])('an update is refused: %s', (message, assertion) => {
  expect(() => assertion(updating())).toThrow(message);
  expect(written()).toBe(PAGE);
  expect(readdirSync(directory)).toEqual(['page.md']);
});

test("two readers of one page keep each other's updates", () => {
  const [one, other] = [updating(), updating()];
  one.says`At ${5} ms`;
  other.says`about ${9} GB`;
  expect(written()).toBe(PAGE.replace('1,207', '5').replace('0.7', '9'));
});

test('a rewrite excludes other writers', () => {
  rewriteFile(path, () => {
    expect(() => rewriteFile(path, () => 'inner', 0)).toThrow('is locked');
    return 'outer';
  });
  expect(written()).toBe('outer');
});
