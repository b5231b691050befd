/**
 * Loads the traces that the chapters play, with Zoowalk's code for their steps. An invalid tour, a stale recording or a
 * missing line of ours fails the build. apache.ts supplies the Java.
 */
import type { Listing } from '../../traces/listing/listing';
import type { TourStep, TourTrace } from '../../traces/site-data.node';
import { extractSymbol, parseSource, symbolAt } from '../plugins/source-symbols';
import { readProjectFile } from '../project-file';
import { sourceUrl } from '../repository';
import { writeData } from './output';

export interface PlayerTrace {
  readonly steps: readonly PlayerStep[];
  /** Zoowalk's files, by the path in a listing. */
  readonly files: Readonly<Record<string, string>>;
}

export interface PlayerStep extends TourStep {
  readonly ourUrl: string | null;
  /** The lab gaps whose answer the step shows, such as `17.2`. */
  readonly gaps: readonly string[];
}

/** The site is CommonJS, and traces/ has ES modules. */
export const loadTrace = async (name: string): Promise<TourTrace> =>
  (await import('../../traces/site-data.node.js')).loadTourTrace(name);

export const ourUrlOf = ({ ourListing }: TourStep): string | null =>
  ourListing && sourceUrl(ourListing.path, ourListing.line);

export async function writeTraces(outDir: string): Promise<void> {
  const { scenarioNames } = await import('../../traces/catalog.node.js');
  for (const name of scenarioNames()) writeData(outDir, `traces/${name}`, playerTrace(await loadTrace(name)));
}

function playerTrace({ steps }: TourTrace): PlayerTrace {
  const paths = steps.flatMap(({ ours }) => ours?.path ?? []);
  return {
    steps: steps.map((step) => ({
      ...step,
      ourUrl: ourUrlOf(step),
      gaps: step.ourListing ? gapsIn(step.ourListing) : [],
    })),
    files: Object.fromEntries(paths.map((path) => [path, readProjectFile(path)])),
  };
}

function gapsIn({ path, line, marks }: Listing): string[] {
  const source = parseSource(path, readProjectFile(path));
  const symbols = [line, ...marks.map(({ to }) => to)].map((each) => symbolAt(source, each));
  return [...new Set(symbols.flatMap((symbol) => (symbol === '' ? [] : extractSymbol(source, symbol).gaps)))];
}
