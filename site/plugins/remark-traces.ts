/**
 * Writes a trace's steps into the page, so that they can be searched, printed and read without JavaScript:
 *
 *     <Trace scenarios="write" />
 *     <Steps to={4} />
 *     <Steps />
 *
 * Each `<Steps>` continues where the previous one ended. In a lesson, `<Step tour="write" number={14} />` lists our
 * function for that step, and offers Apache's stop. `file` and `symbol` name another function, as in a code fence.
 * A page imports only the components that it uses, so the other pages do not download them.
 */
import { dirname, join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Root, RootContent } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import type { TourStep, TourTrace } from '../../traces/site-data.node';
import { chapterUrl, project } from '../book';
import { loadTrace, ourUrlOf } from '../generate/traces';
import {
  type QuestionData,
  type StepData,
  type StepsData,
  type StepText,
  stepAnchor,
  type TraceData,
} from '../src/components/trace/format';
import { layOut } from '../src/components/trace/layout';
import { atLocation, locatedError } from './citation';
import { element } from './element';
import { attribute, type Tag } from './jsx-tag';

export default function remarkTraces() {
  return async (tree: Root, page: VFile): Promise<void> => {
    const tours: { readonly head: Tag; readonly groups: Tag[] }[] = [];
    const singles: Tag[] = [];
    visit(tree, (node, _, parent) => {
      if (!('attributes' in node) || !/^(Trace|Steps?)$/.test(node.name ?? '')) return;
      if (parent !== tree || node.type !== 'mdxJsxFlowElement')
        throw locatedError(page, node, `write <${node.name} /> in a paragraph of its own`);
      if (node.name === 'Step') singles.push(node);
      else if (node.name === 'Trace') tours.push({ head: node, groups: [] });
      else if (tours.at(-1)?.groups.push(node) === undefined)
        throw locatedError(page, node, '<Steps /> needs a <Trace /> above it');
    });
    const load = (tag: Tag, name: string): Promise<TourTrace> =>
      loadTrace(attribute(tag, name)).catch((error: Error) => {
        throw locatedError(page, tag, error.message);
      });
    const blocks = tree.children;
    for (const tag of singles) {
      const trace = await load(tag, 'tour');
      blocks[blocks.indexOf(tag)] = atLocation(page, tag, () => singleStep(trace, tag, page));
    }
    for (const { head, groups } of tours) {
      const trace = await load(head, 'scenarios');
      if (groups.length === 0) throw locatedError(page, head, '<Trace /> needs <Steps /> below it');
      const [start, end] = [blocks.indexOf(head), blocks.indexOf(groups.at(-1) as Tag) + 1];
      let from = 0;
      for (const group of groups) {
        const to = atLocation(page, group, () => endOf(group, trace, from, group === groups.at(-1)));
        blocks[blocks.indexOf(group)] = stepList(trace, from, to);
        from = to;
      }
      blocks.splice(start, end - start, tour(trace, blocks.slice(start + 1, end)), ...questionOf(trace));
    }
    if (singles.length > 0) blocks.push(importOf('LessonStep'));
    if (tours.length > 0) blocks.push(...['Trace', 'Steps', 'Question'].map(importOf));
  };
}

/** MDX compiles the syntax tree, and ignores the text. */
function importOf(name: string): RootContent {
  const declaration = {
    type: 'ImportDeclaration',
    specifiers: [{ type: 'ImportDefaultSpecifier', local: { type: 'Identifier', name } }],
    source: { type: 'Literal', value: `@site/src/components/trace/${name}` },
  };
  const estree = { type: 'Program', sourceType: 'module', body: [declaration] };
  return { type: 'mdxjsEsm', value: '', data: { estree } } as RootContent;
}

/** @returns the index after the group's last step, and after the details that follow it */
function endOf(group: Tag, { name, steps }: TourTrace, from: number, isLast: boolean): number {
  const to = attribute(group, 'to');
  if (isLast !== (to === '')) throw new Error('write <Steps to={…} />, and <Steps /> for the last steps of a trace');
  const end = isLast ? steps.length : steps.findIndex(({ number }) => number === String(Number(to) + 1));
  if (end <= from)
    throw new Error(`to={${to}} must be from ${steps[from]?.number} to the last step but one of ${name}`);
  return end;
}

/** It contains everything up to the last step, which is how long its map stays in view. */
function tour({ name, title, setting, versions, steps }: TourTrace, blocks: RootContent[]): RootContent {
  // A recording lists Curator's version even if Curator did not run.
  const classes = steps.flatMap(({ apache }) => apache?.stack.map(({ className }) => className) ?? []);
  const releases = Object.entries(versions)
    .filter(([each]) => each === 'ZooKeeper' || classes.some((type) => type.includes(`.${each.toLowerCase()}.`)))
    .map((release) => release.join(' '))
    .join(' and ');
  const data: TraceData = { name, title, setting, releases, layout: layOut(steps) };
  return element('Trace', { 'data-trace': JSON.stringify(data) }, blocks);
}

function stepList({ name, steps }: TourTrace, from: number, to: number): RootContent {
  const data: StepsData = {
    name,
    steps: mergeRepeats(steps.slice(from, to)),
    previous: steps[from - 1]?.number ?? null,
    count: steps.filter(({ isDetail }) => !isDetail).length,
  };
  return element('Steps', { 'data-steps': JSON.stringify(data) });
}

function questionOf({ name, steps }: TourTrace): RootContent[] {
  const { on = '', apache, question } = steps.find((step) => step.question) ?? {};
  if (!apache || !question) return [];
  const [{ className, line }] = apache.stack;
  const data: QuestionData = { ...question, name, on, breakpoint: `${className}:${line}` };
  return [element('Question', { 'data-question': JSON.stringify(data) })];
}

export function stepDataOf({ name, chapterFolder, steps }: TourTrace, number: string): StepData {
  const step = steps.find((each) => each.number === number);
  if (step === undefined)
    throw new Error(
      `${name} has no step "${number}"; number must be one of ${steps.map((each) => each.number).join(', ')}`,
    );
  return { name, step: textOf(step), url: `${chapterUrl(chapterFolder)}/tour/#${stepAnchor(name, number)}` };
}

function singleStep(trace: TourTrace, tag: Tag, page: VFile): RootContent {
  const number = attribute(tag, 'number');
  const data = stepDataOf(trace, number);
  const ours = trace.steps.find((each) => each.number === number)?.ours;
  const file = attribute(tag, 'file') || (ours && relative(dirname(page.path), join(project, ours.path)));
  const symbol = attribute(tag, 'symbol') || ours?.symbol;
  // remark-snippets.ts fills this fence.
  const meta = `file=${file} symbol=${symbol}`;
  const listing: RootContent = { type: 'code', lang: 'ts', meta, value: '', position: tag.position };
  return element('LessonStep', { 'data-step': JSON.stringify(data) }, file ? [listing] : []);
}

/** Consecutive steps that differ only in their processes and captions become one item. */
function mergeRepeats(steps: readonly TourStep[]): StepText[] {
  const shownOf = ({ apache, apacheListing, ourListing, difference }: TourStep): unknown => [
    apacheListing,
    ourListing,
    difference,
    apache?.thread,
    { ...apache?.via, sentAt: 0 },
  ];
  const runs: [TourStep, ...TourStep[]][] = [];
  for (const step of steps) {
    const run = runs.at(-1);
    if (run && isDeepStrictEqual(shownOf(run[0]), shownOf(step))) run.push(step);
    else runs.push([step]);
  }
  return runs.map((run) => ({
    ...textOf(run[0]),
    numbers: [run[0].number, ...run.slice(1).map(({ number }) => number)],
    on: new Intl.ListFormat('en').format(new Set(run.map(({ on }) => on))),
    caption: run.map(({ caption }) => caption).join(' '),
  }));
}

function textOf(step: TourStep): StepText {
  const { number, on, caption, difference, apache, ours, apacheListing, ourListing } = step;
  const notesOf = (listing: TourStep['ourListing']): string[] =>
    listing?.marks.flatMap(({ from, note }) => (note === null ? [] : `Line ${from}: ${note}`)) ?? [];
  return {
    numbers: [number],
    on,
    caption,
    difference,
    thread: apache?.thread ?? null,
    via: apache?.via ?? null,
    apache: apache && {
      name: apache.stack[0].name,
      url: apache.stack[0].url,
      values: apache.values,
      notes: notesOf(apacheListing),
    },
    ours: ours && { name: ours.symbol, url: ourUrlOf(step), values: ours.values, notes: notesOf(ourListing) },
  };
}
