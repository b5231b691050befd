/** Tests how a trace's steps get into a page, and how Apache's names find their code. The Java here is our own. */
import { join } from 'node:path';
import type { Root } from 'mdast';
import remarkMdx from 'remark-mdx';
import remarkParse from 'remark-parse';
import { unified } from 'unified';
import { VFile } from 'vfile';
import { expect, test } from 'vitest';
import { project } from '../book';
import { findName } from '../generate/apache';
import remarkTraces from '../plugins/remark-traces';
import type { StepsData } from '../src/components/trace/format';

const WRITE = '<Trace scenarios="write" />';

/** @returns the kind of each block, or the numbers of its steps */
async function blocksOf(...paragraphs: readonly string[]): Promise<string[]> {
  const file = new VFile({ path: join(project, 'chapters/17-leader/index.mdx'), value: paragraphs.join('\n\n') });
  const tree = unified().use(remarkParse).use(remarkMdx).parse(file) as Root;
  await remarkTraces()(tree, file);
  return tree.children.map(({ type, data }) => {
    const json = data?.hProperties?.['data-steps'];
    if (typeof json !== 'string') return type;
    const { steps, isCompact } = JSON.parse(json) as StepsData;
    return isCompact ? 'player' : steps.map(({ number }) => number).join(' ');
  });
}

test('each group continues the previous one, and the question follows the last', async () => {
  expect(await blocksOf(WRITE, '<Steps to={1} />', 'Prose.', '<Steps to={16} />', '<Steps />')).toEqual([
    'trace-header',
    '1 1a',
    'paragraph',
    expect.stringMatching(/^2 3 .* 16$/),
    '17 18',
    'trace-question',
  ]);
});

test('a trace without groups is one player', async () => {
  expect((await blocksOf('<Trace scenarios="diff trunc" />')).join(' ')).toBe(
    'trace-header player trace-question trace-header player',
  );
});

test.each([
  [['<Trace scenarios="wirte" />'], /index\.mdx, line 1: unknown tour "wirte"; chapters\/\*\/tours\/ has .*write/],
  [['<Steps />'], 'needs a <Trace /> above it'],
  [[WRITE, 'See <Steps />'], 'in a paragraph of its own'],
  [[WRITE, '<Steps to={3} />'], 'line 3: write <Steps to={…} />, and <Steps /> for the last'],
  [[WRITE, '<Steps to={3} />', '<Steps to={2} />', '<Steps />'], 'line 5: to={2} must be from 4'],
  [[WRITE, '<Steps to={99} />', '<Steps />'], 'to={99} must be'],
  [['<Trace scenarios="diff trunc" />', '<Steps />'], 'need a single scenario'],
])('%j fails the build', async (paragraphs, message) => {
  await expect(blocksOf(...paragraphs)).rejects.toThrow(message);
});

const TILL = 'package shop;\n\npublic class Till {\n  void pay() {}\n  void pay(int price) { pay(); }\n}\n';

test.each([
  ['server.Till', { path: 'org/apache/zookeeper/server/Till.java', line: 3 }],
  ['Till#pay', { path: 'org/apache/zookeeper/Till.java', line: 5 }],
  ['curator.Till.pay', { path: 'org/apache/curator/shop/Till.java', line: 5 }],
  ['server.Scale', null],
])('the name %s is at %j', (name, place) => {
  const folders = ['zookeeper/server', 'zookeeper', 'curator/shop'];
  expect(findName(name, new Map(folders.map((folder) => [`org/apache/${folder}/Till.java`, TILL])))).toEqual(place);
});
