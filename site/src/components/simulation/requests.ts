/**
 * Answers the page's requests for runs. It runs in a Web Worker, because a run disables the global clock and
 * randomness, which would break the page.
 */
import { type ElectionAction, ElectionRun } from '@simulator/player/election-run.js';
import { electionScenarios } from '@simulator/player/election-scenarios.js';
import { type EnsembleAction, EnsembleRun } from '@simulator/player/ensemble-run.js';
import { ensembleScenarios } from '@simulator/player/ensemble-scenarios.js';
import { type ProtocolAction, ProtocolRun } from '@simulator/player/protocol-run.js';
import { protocolScenarios } from '@simulator/player/protocol-scenarios.js';
import { ScenarioRun } from '@simulator/player/scenario-run.js';
import type { Action } from '@simulator/player/server-actions.js';
import { scenarios } from '@simulator/player/server-scenarios.js';
import type { RunOptions } from '@simulator/player/stepped-run.js';
import { tellElection } from '@simulator/player/story/election/narrator.js';
import { ensembleNarrator } from '@simulator/player/story/ensemble/narrator.js';
import { tellProtocol } from '@simulator/player/story/protocol/narrator.js';
import { standaloneNarrator } from '@simulator/player/story/standalone/narrator.js';
import type { Story } from '@simulator/player/story/story.js';
import { tellStory } from '@simulator/player/story/tell-story.js';

export type WorkerRequest = { readonly id: number; readonly world: ScenarioKind; readonly scenario: string } & (
  | { readonly kind: 'run'; readonly options: RunOptions<unknown> }
  /** Asks only for the outcome, which is much cheaper to transfer. */
  | { readonly kind: 'outcome'; readonly seed: number; readonly choices: Readonly<Record<string, string>> }
);

export type WorkerResponse =
  | { readonly id: number; readonly kind: 'run'; readonly run: RunView<ScenarioKind> }
  | { readonly id: number; readonly kind: 'outcome'; readonly outcome: string | null }
  | { readonly id: number; readonly kind: 'failure'; readonly message: string };

let queue: Promise<unknown> = Promise.resolve();

/** Requests are answered in order, because one run would disable the clock while another is starting. */
export function answerRequest(request: WorkerRequest): Promise<WorkerResponse> {
  const response = queue.then(() => computeResponse(request));
  queue = response;
  return response;
}

async function computeResponse(request: WorkerRequest): Promise<WorkerResponse> {
  const { id, world, scenario } = request;
  try {
    if (request.kind === 'run') {
      const { view } = await runners[world](scenario, request.options as RunOptions<never>);
      return { id, kind: 'run', run: view() };
    }
    const { outcome } = await runners[world](scenario, { seed: request.seed, choices: request.choices });
    return { id, kind: 'outcome', outcome };
  } catch (error) {
    return { id, kind: 'failure', message: error instanceof Error ? error.message : String(error) };
  }
}

/**
 * A runner for each scenario kind: standalone server, election, ensemble and small protocols. The view, with its story,
 * is built on demand, because a tally of seeds needs only the outcomes.
 */
const runners = {
  async server(name: string, options: RunOptions<Action>) {
    const scenario = findScenario(scenarios, name);
    const run = await ScenarioRun.of(scenario, options);
    const { clients, serverLabel = 'server', shows = {} } = scenario;
    const view = () => ({
      ...toRunView(scenario, run, tellStory(run, scenario.story, standaloneNarrator)),
      clients,
      serverLabel,
      showsChunks: shows.chunks ?? false,
      chunks: run.chunks,
    });
    return { outcome: run.outcome, view };
  },
  async election(name: string, options: RunOptions<ElectionAction>) {
    const scenario = findScenario(electionScenarios, name);
    const run = await ElectionRun.of(scenario, options);
    return { outcome: run.outcome, view: () => toRunView(scenario, run, tellElection(run, scenario.story)) };
  },
  async ensemble(name: string, options: RunOptions<EnsembleAction>) {
    const scenario = findScenario(ensembleScenarios, name);
    const run = await EnsembleRun.of(scenario, options);
    const view = () => ({
      ...toRunView(scenario, run, tellStory(run, scenario.story, ensembleNarrator)),
      clients: run.firstServers,
      transactions: run.transactions,
    });
    return { outcome: run.outcome, view };
  },
  async parties(name: string, options: RunOptions<ProtocolAction>) {
    const scenario = findScenario(protocolScenarios, name);
    const run = await ProtocolRun.of(scenario, options);
    return { outcome: run.outcome, view: () => toRunView(scenario, run, tellProtocol(run, scenario.story)) };
  },
};

export type ScenarioKind = keyof typeof runners;
export type RunView<W extends ScenarioKind> = ReturnType<Awaited<ReturnType<(typeof runners)[W]>>['view']>;

function findScenario<Scenario>(all: Readonly<Record<string, Scenario>>, name: string): Scenario {
  const scenario = all[name];
  if (scenario === undefined) throw new Error(`unknown scenario ${name}`);
  return scenario;
}

interface ScenarioInfo {
  readonly title: string;
  readonly description: string;
  readonly choices?: Readonly<Record<string, readonly string[]>>;
}

interface Run<Entry, Frame> {
  readonly entries: readonly Entry[];
  readonly frames: readonly Frame[];
  readonly actionFrames: readonly number[];
  readonly script: string;
  readonly outcome: string | null;
  text(): string;
}

function toRunView<Entry, Frame>(
  { title, description, choices = {} }: ScenarioInfo,
  run: Run<Entry, Frame>,
  story: Story,
) {
  const { entries, frames } = run;
  // After a reader's fault, the script's own result may be only the error that stopped it.
  const isDerailed = run.actionFrames.length > 0 && run.script !== 'continued';
  const outcome = isDerailed ? (story.steps.at(-1)?.what ?? null) : run.outcome;
  return { title, about: description, choices, entries, frames, outcome, story, text: run.text() };
}
