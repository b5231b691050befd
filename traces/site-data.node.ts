/** Loads the traces that a page plays, for the site's build (site/generate/traces.ts). */
import { readFileSync } from 'node:fs';
import { loadScenario, loadTrace, scenarioNames } from './catalog.node.js';
import { isAtStop, type Stop, scenariosIn, toursIn } from './tours.js';
import type { Trace, TraceStep } from './trace.js';
import { lineOf } from './zoowalk/instrument.node.js';

export interface TourTrace extends Trace {
  readonly steps: readonly TourStep[];
}

export interface TourStep extends TraceStep {
  /** The numbers of the page's stops that name this step's method and thread. */
  readonly stops: readonly string[];
  /** The line of Zoowalk's probe in `ours.path`. */
  readonly ourLine: number | null;
}

export async function tracesOfPage(path: string): Promise<TourTrace[]> {
  const text = readFileSync(path, 'utf8');
  const stops = toursIn(text).flat();
  return Promise.all(scenariosIn(text).map((name) => loadTourTrace(name, stops))).catch((error: Error) => {
    throw new Error(`${path}: ${error.message}`);
  });
}

async function loadTourTrace(name: string, stops: readonly Stop[]): Promise<TourTrace> {
  const names = scenarioNames();
  if (!names.includes(name)) throw new Error(`unknown scenario "${name}"; traces/scenarios/ has ${names.join(', ')}`);
  const [scenario, trace] = await Promise.all([loadScenario(name), loadTrace(name)]);
  const steps = trace.steps.map((step, index) => {
    const probe = scenario.steps[index]?.ours;
    const numbers = stops.filter((stop) => isAtStop(step, stop)).map(({ number }) => number);
    return { ...step, stops: [...new Set(numbers)], ourLine: probe ? lineOf(probe) : null };
  });
  return { ...trace, steps };
}
