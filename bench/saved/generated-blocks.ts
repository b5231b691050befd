/** Fills in the parts of a Markdown page between `<!-- results: NAME -->` and `<!-- end of results -->`. */
import type { PageRun } from '../results.js';
import { describeRun } from './format.js';
import { formatHeadlines, formatSlowerOperations } from './headlines.js';
import { measurementsOf } from './measurements.js';
import { formatSection, sectionOf } from './readme-tables.js';

const BLOCK = /(<!-- results: ([\w-]+) -->)[\s\S]*?(<!-- end of results -->)/g;

/** @throws {Error} if the run has no results for a block */
export function updateGeneratedBlocks(markdown: string, run: PageRun): string {
  return markdown.replace(BLOCK, (_, start: string, name: string, end: string) =>
    [start, contentOf(name, run), end].join('\n\n'),
  );
}

function contentOf(name: string, run: PageRun): string {
  const measurements = measurementsOf(run);
  if (name === 'machine') return describeRun(run);
  if (name === 'headlines') return formatHeadlines(run);
  if (name === 'slower') return formatSlowerOperations(measurements);
  const [first, ...rest] = measurements.filter((measurement) => sectionOf(measurement) === name);
  if (first === undefined) throw new Error(`the run has no results for "${name}"`);
  return formatSection([first, ...rest]);
}
