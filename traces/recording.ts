/** What a run of a scenario observed. It holds names, line numbers and values, and no source code. */
import type { Versions } from './java-frame.js';
import type { Values } from './values.js';

export interface Recording {
  readonly versions: Versions;
  /** One for each step of the scenario. */
  readonly steps: readonly RecordedStep[];
}

export interface RecordedStep {
  readonly on: string;
  /** What was asked: `probesOf` in trace.ts. */
  readonly probes: string;
  readonly apache: ApacheObservation | null;
  readonly ours: ZoowalkObservation | null;
}

export interface ApacheObservation {
  /** As a debugger shows it. */
  readonly thread: string;
  /** Innermost first, from the step's own frame, without the JDK's frames. `parseFrame` reads them. */
  readonly stack: readonly string[];
  readonly values: Values;
  /** What jdb prints for the step's question. */
  readonly printed?: string;
}

export interface ZoowalkObservation {
  /** Function names, innermost first. */
  readonly stack: readonly string[];
  readonly values: Values;
}
