/** Fills in the parts of a Markdown page between `<!-- results: NAME -->` and `<!-- end of results -->`, or MDX's comments. */
import { successorLines } from '../report/report.js';
import type { PageRun } from '../results.js';
import { describeRun, formatDate } from './format.js';
import { formatHeadlines, formatSlowerOperations } from './headlines.js';
import { measurementsOf } from './measurements.js';
import { formatSection, sectionOf } from './readme-tables.js';

const BLOCK = /((?:<!--|\{\/\*) results: ([\w-]+) (?:-->|\*\/\}))[\s\S]*?((?:<!--|\{\/\*) end of results)/g;

/** @throws {Error} if the run has no results for a block */
export function updateGeneratedBlocks(markdown: string, run: PageRun): string {
  return markdown.replace(BLOCK, (_, start: string, name: string, end: string) =>
    [start, contentOf(name, run), end].join('\n\n'),
  );
}

function formatSuccessors(run: PageRun): string {
  const { successors, startedAt, machine } = run.steps.find(({ results }) => results.successors)?.results ?? {};
  if (!successors || !machine) throw new Error('the run has no results for "successors"');
  const rounds = successors.figures[0]?.rounds.length;
  const method = `Each figure is the median of ${rounds} rounds, on ${machine.cores} cores (${machine.cpu}) on ${formatDate(startedAt as string)}.`;
  return `${successorLines(successors).join('\n')}\n\n${method}`;
}

function contentOf(name: string, run: PageRun): string {
  const measurements = measurementsOf(run);
  if (name === 'machine') return describeRun(run);
  if (name === 'headlines') return formatHeadlines(run);
  if (name === 'successors') return formatSuccessors(run);
  if (name === 'slower') return formatSlowerOperations(measurements);
  const [first, ...rest] = measurements.filter((measurement) => sectionOf(measurement) === name);
  if (first === undefined) throw new Error(`the run has no results for "${name}"`);
  return formatSection([first, ...rest]);
}
