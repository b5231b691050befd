/** The messages exchanged between the page and a simulation worker. */
import type { RunOptions } from '@simulator/player/stepped-run.js';
import type { RunView, ScenarioKind } from './requests';

export type WorkerRequest = { readonly id: number; readonly world: ScenarioKind; readonly scenario: string } & (
  | { readonly kind: 'run'; readonly options: RunOptions<unknown> }
  /** Asks only for the outcome, which is much cheaper to transfer. */
  | { readonly kind: 'outcome'; readonly seed: number; readonly choices: Readonly<Record<string, string>> }
);

export type WorkerResponse =
  | { readonly id: number; readonly kind: 'run'; readonly run: RunView<ScenarioKind> }
  | { readonly id: number; readonly kind: 'outcome'; readonly outcome: string | null }
  | { readonly id: number; readonly kind: 'failure'; readonly message: string };
