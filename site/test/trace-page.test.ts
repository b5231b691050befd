/** Tests how a trace's steps get into a page, and how Apache's names find their code. The Java here is our own. */
import { join } from 'node:path';
import type { Nodes, Root } from 'mdast';
import remarkMdx from 'remark-mdx';
import remarkParse from 'remark-parse';
import { unified } from 'unified';
import { VFile } from 'vfile';
import { expect, test } from 'vitest';
import { project } from '../book';
import { findName } from '../generate/apache';
import remarkTraces from '../plugins/remark-traces';
import { labelOf, type StepData, type StepsData } from '../src/components/trace/format';

const WRITE = '<Trace scenarios="write" />';

async function compile(...paragraphs: readonly string[]): Promise<Root> {
  const file = new VFile({ path: join(project, 'chapters/17-leader/index.mdx'), value: paragraphs.join('\n\n') });
  const tree = unified().use(remarkParse).use(remarkMdx).parse(file) as Root;
  await remarkTraces()(tree, file);
  return tree;
}

/** @returns the kind of a block, the numbers of its steps, or a list of what a page or a tour contains */
function outlineOf(node: Nodes): unknown {
  const json = node.data?.hProperties?.['data-steps'];
  if (typeof json === 'string') return (JSON.parse(json) as StepsData).steps.map(labelOf).join(' ');
  if (node.type === 'paragraph' || !('children' in node) || node.children.length === 0) return node.type;
  return node.children.filter(({ type }) => type !== 'mdxjsEsm').map(outlineOf);
}

test('each group continues the previous one, and a tour ends with its last step', async () => {
  const write = [WRITE, '<Steps to={1} />', 'Prose.', '<Steps to={12} />', '<Steps />'];
  expect(outlineOf(await compile(...write, 'Prose.', '<Trace scenarios="trunc" />', '<Steps />'))).toEqual([
    ['1 1a', 'paragraph', '2 3 4 5 6 7 8–9 10 11 12', '13 14 15 16 17 18'],
    'Question',
    'paragraph',
    ['1 2 3 4 5 6 7 8'],
  ]);
});

test('steps on the same line stay apart if their values or notes differ', async () => {
  expect(String(outlineOf(await compile('<Trace scenarios="majority" />', '<Steps />')))).toContain(' 4 5 ');
});

test("a single step links to its own chapter's tour", async () => {
  const [step] = (await compile('<Step tour="diff" number={2} />')).children;
  const { url } = JSON.parse(String(step?.data?.hProperties?.['data-step'])) as StepData;
  expect(url).toBe('/chapters/16-leader-follower-sync/tour/#diff-2');
});

test.each([
  ['tour="write" number={14}', ['file=proposals.ts symbol=Proposals.processAck']],
  ['tour="write" number={14} symbol="Proposals.commit"', ['file=proposals.ts symbol=Proposals.commit']],
  ['tour="write" number={14} file="leader.ts" symbol="Leader.lead"', ['file=leader.ts symbol=Leader.lead']],
  ['tour="stale-ack" number={11}', []],
])('<Step %s /> lists %j', async (attributes, fences) => {
  const [step] = (await compile(`<Step ${attributes} />`)).children;
  expect(step).toMatchObject({ children: fences.map((meta) => ({ type: 'code', meta })) });
});

test.each([
  ['Prose.', null],
  ['<Step tour="write" number="1a" />', ['LessonStep']],
  [`${WRITE}\n\n<Steps />`, ['Trace', 'Steps', 'Question']],
])('%j imports %j', async (text, components) => {
  expect(JSON.stringify(await compile(text)).match(/(?<=components\/trace\/)\w+/g)).toEqual(components);
});

test.each([
  [['<Trace scenarios="wirte" />'], /index\.mdx, line 1: unknown tour "wirte"; chapters\/\*\/tours\/ has .*write/],
  [['<Steps />'], 'needs a <Trace /> above it'],
  [[WRITE, 'See <Steps />'], 'in a paragraph of its own'],
  [[WRITE, '<Steps to={3} />'], 'line 3: write <Steps to={…} />, and <Steps /> for the last'],
  [[WRITE, '<Steps to={3} />', '<Steps to={2} />', '<Steps />'], 'line 5: to={2} must be from 4'],
  [[WRITE, '<Steps to={99} />', '<Steps />'], 'to={99} must be'],
  [[WRITE], 'needs <Steps /> below it'],
  [['<Step tour="write" number={19} />'], 'line 1: write has no step "19"; number must be one of 1, 1a, 2'],
  [['<Step tour="wirte" number={1} />'], 'line 1: unknown tour "wirte"'],
])('%j fails the build', async (paragraphs, message) => {
  await expect(compile(...paragraphs)).rejects.toThrow(message);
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
