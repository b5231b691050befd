/** Loads a trace for the site's build, with the lines that each step shows. */
import { chapterFolderOf, loadTour, loadTrace, tourFile } from './catalog.node.js';
import { sourcePath } from './java-frame.js';
import { checkJavaAnchors, javaListing, type Listing, listingOf } from './listing/listing.js';
import type { Step } from './tour.js';
import type { Trace, TraceStep } from './trace.js';
import { lineOf, lineOfText } from './zoowalk/instrument.node.js';

export interface TourTrace extends Trace {
  readonly chapterFolder: string;
  readonly steps: readonly TourStep[];
}

export interface TourStep extends TraceStep {
  readonly apacheListing: Listing | null;
  readonly ourListing: Listing | null;
}

/** @throws {Error} for an unknown or invalid tour, a stale recording, or a missing line in Zoowalk's code */
export function loadTourTrace(name: string): TourTrace {
  const [tour, trace] = [loadTour(name), loadTrace(name)];
  const steps = trace.steps.map((step, index) => {
    try {
      return withListings(step, tour.steps[index] as Step);
    } catch (error) {
      throw new Error(`${tourFile(name)}, step ${step.number}: ${(error as Error).message}`);
    }
  });
  return { ...trace, chapterFolder: chapterFolderOf(name), steps };
}

/**
 * @param files Apache's source, by the path in its jar. Steps in other files are not checked.
 * @returns one sentence for each of the tour's marks whose lines are not there
 */
export function checkJavaMarks(name: string, files: ReadonlyMap<string, string>): string[] {
  const [tour, { steps }] = [loadTour(name), loadTrace(name)];
  return steps.flatMap(({ number, apache }, index) => {
    const [probe, text] = [tour.steps[index]?.apache, apache && files.get(sourcePath(apache.stack[0]))];
    const problems = probe && text ? checkJavaAnchors(probe, text) : [];
    return problems.map((problem) => `${tourFile(name)}, step ${number}, ${probe?.at}: ${problem}`);
  });
}

function withListings(step: TraceStep, { apache, ours }: Step): TourStep {
  return {
    ...step,
    apacheListing: apache && step.apache && javaListing(apache, step.apache),
    ourListing:
      ours && step.ours && listingOf(ours, { ...step.ours, line: lineOf(ours) }, (text) => lineOfText(ours, text)),
  };
}
