/** The messages exchanged between the page and the simulation worker. */
import type { RunOptions } from '@chapters/simulator/player/stepped-run.js';
import type { RunView, ScenarioKind } from './worker';

export type WorkerRequest = { readonly id: number; readonly world: ScenarioKind; readonly scenario: string } & (
  | { readonly kind: 'run'; readonly options: RunOptions<unknown> }
  | {
      readonly kind: 'count';
      /** Runs seeds 0 to `seeds - 1`. */
      readonly seeds: number;
      readonly choices: Readonly<Record<string, string>>;
    }
);

export type WorkerResponse =
  | { readonly id: number; readonly kind: 'run'; readonly run: RunView<ScenarioKind> }
  | { readonly id: number; readonly kind: 'count'; readonly counts: readonly (readonly [string, number])[] }
  | { readonly id: number; readonly kind: 'failure'; readonly message: string };
