/**
 * Loads the traces that the chapters play, and Zoowalk's code for their steps. An unknown scenario, a stale recording or a
 * missing function fails the build.
 */
import { resolve } from 'node:path';
import type { TourStep, TourTrace } from '../../traces/site-data.node';
import { project } from '../book';
import { formatAhead, formatForBook } from '../plugins/format-code';
import { type SnippetAttributes, snippetAttributes } from '../plugins/remark-snippets';
import { extractSymbol, parseSource, statementLines, symbolAt } from '../plugins/source-symbols';
import { readProjectFile } from '../project-file';
import { sourceUrl } from '../repository';

export interface PlayerTrace extends TourTrace {
  readonly steps: readonly PlayerStep[];
}

export interface PlayerStep extends TourStep {
  /** The link to `ourLine`. */
  readonly ourUrl: string | null;
}

export interface StepListing {
  readonly snippet: SnippetAttributes;
  /** The one-based line of the step in the snippet. */
  readonly line: number;
}

/** One for each step; null if Zoowalk does not take it. */
export type TraceCode = readonly (StepListing | null)[];

type FileListings = (line: number) => StepListing;

/** @returns the traces of each page */
export async function loadTraces(pages: readonly string[]): Promise<PlayerTrace[][]> {
  // The site is CommonJS, and the scenarios are ES modules.
  const { tracesOfPage } = await import('../../traces/site-data.node.js');
  const traces = await Promise.all(pages.map((page) => tracesOfPage(resolve(project, page))));
  return traces.map((pageTraces) => pageTraces.map((trace) => ({ ...trace, steps: trace.steps.map(withUrl) })));
}

/** @returns the code of each trace */
export function extractCode(traces: readonly TourTrace[]): TraceCode[] {
  const paths = [...new Set(traces.flatMap(({ steps }) => steps.flatMap(({ ours }) => ours?.path ?? [])))];
  formatAhead(paths.map(readProjectFile));
  const files = new Map(paths.map((path) => [path, listingsOf(path)]));
  return traces.map(({ steps }) =>
    steps.map(({ ours, ourLine }) =>
      ours === null || ourLine === null ? null : (files.get(ours.path)?.(ourLine) ?? null),
    ),
  );
}

function withUrl(step: TourStep): PlayerStep {
  return { ...step, ourUrl: step.ours && step.ourLine ? sourceUrl(step.ours.path, step.ourLine) : null };
}

/** Parses a file once, for all the steps that are in it. */
function listingsOf(path: string): FileListings {
  const text = readProjectFile(path);
  const original = parseSource(path, text);
  const formatted = parseSource(path, formatForBook(text));
  const snippets = new Map<string, SnippetAttributes>();
  return (line) => {
    const symbol = symbolAt(original, line);
    const snippet = snippets.get(symbol) ?? snippetAttributes(path, text, symbol);
    snippets.set(symbol, snippet);
    // Formatting moves the statements to other lines, but keeps their order.
    const formattedLine = statementLines(formatted)[statementLines(original).indexOf(line)] as number;
    const { answer, toLine } = extractSymbol(formatted, symbol);
    return { snippet, line: answer.split('\n').length - (toLine - formattedLine) };
  };
}
