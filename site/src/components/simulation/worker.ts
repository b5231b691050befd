/**
 * Runs scenarios in a Web Worker, because a run disables the global clock and randomness, which would break the page.
 */

import { type ElectionAction, ElectionRun } from '@chapters/simulator/player/election-run.js';
import { electionScenarios } from '@chapters/simulator/player/election-scenarios.js';
import { type EnsembleAction, EnsembleRun } from '@chapters/simulator/player/ensemble-run.js';
import { ensembleScenarios } from '@chapters/simulator/player/ensemble-scenarios.js';
import { type ProtocolAction, ProtocolRun } from '@chapters/simulator/player/protocol-run.js';
import { protocolScenarios } from '@chapters/simulator/player/protocol-scenarios.js';
import { ScenarioRun } from '@chapters/simulator/player/scenario-run.js';
import type { Action } from '@chapters/simulator/player/server-actions.js';
import { scenarios } from '@chapters/simulator/player/server-scenarios.js';
import type { RunOptions } from '@chapters/simulator/player/stepped-run.js';
import type { WorkerRequest, WorkerResponse } from './protocol';

const scope = self as unknown as {
  onmessage: ((event: MessageEvent<WorkerRequest>) => void) | null;
  postMessage(response: WorkerResponse): void;
};

/** Serializes requests, because one run would disable the clock while another is starting. */
let queue: Promise<void> = Promise.resolve();

scope.onmessage = ({ data }) => {
  queue = queue.then(() => handleRequest(data));
};

async function handleRequest(request: WorkerRequest): Promise<void> {
  const { id, world, scenario } = request;
  try {
    if (request.kind === 'run') {
      scope.postMessage({ id, kind: 'run', run: await runners[world](scenario, request.options as RunOptions<never>) });
      return;
    }
    const counts = new Map<string, number>();
    for (let seed = 0; seed < request.seeds; seed++) {
      const { outcome } = await runners[world](scenario, { seed, choices: request.choices });
      const text = outcome ?? 'did not finish';
      counts.set(text, (counts.get(text) ?? 0) + 1);
    }
    scope.postMessage({ id, kind: 'count', counts: [...counts].sort((a, b) => b[1] - a[1]) });
  } catch (error) {
    scope.postMessage({ id, kind: 'failure', message: error instanceof Error ? error.message : String(error) });
  }
}

/** A runner for each scenario kind: standalone server, election, ensemble and small protocols. */
const runners = {
  async server(name: string, options: RunOptions<Action>) {
    const scenario = findScenario(scenarios, name);
    const run = await ScenarioRun.of(scenario, options);
    const { clients, serverLabel = 'server', shows = {} } = scenario;
    return {
      ...toRunView(scenario, run),
      clients,
      serverLabel,
      showsChunks: shows.chunks ?? false,
      chunks: run.chunks,
    };
  },
  async election(name: string, options: RunOptions<ElectionAction>) {
    const scenario = findScenario(electionScenarios, name);
    return toRunView(scenario, await ElectionRun.of(scenario, options));
  },
  async ensemble(name: string, options: RunOptions<EnsembleAction>) {
    const scenario = findScenario(ensembleScenarios, name);
    return { ...toRunView(scenario, await EnsembleRun.of(scenario, options)), clients: Object.keys(scenario.clients) };
  },
  async parties(name: string, options: RunOptions<ProtocolAction>) {
    const scenario = findScenario(protocolScenarios, name);
    return toRunView(scenario, await ProtocolRun.of(scenario, options));
  },
};

export type ScenarioKind = keyof typeof runners;
export type RunView<W extends ScenarioKind> = Awaited<ReturnType<(typeof runners)[W]>>;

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
  readonly outcome: string | null;
  text(): string;
}

function toRunView<Entry, Frame>({ title, description, choices = {} }: ScenarioInfo, run: Run<Entry, Frame>) {
  const { entries, frames, outcome } = run;
  return { title, about: description, choices, entries, frames, outcome, text: run.text() };
}
