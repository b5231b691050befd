/**
 * Runs scenarios in a worker of the browser: a run takes clock and chance away from everything around it, which the page
 * would not like.
 */

import { type ElectionAction, ElectionRun } from '@chapters/simulator/player/election-run.js';
import { electionScenarios } from '@chapters/simulator/player/election-scenarios.js';
import { type EnsembleAction, EnsembleRun } from '@chapters/simulator/player/ensemble-run.js';
import { ensembleScenarios } from '@chapters/simulator/player/ensemble-scenarios.js';
import { PartiesRun, type PartyAction } from '@chapters/simulator/player/protocol-run.js';
import { partiesScenarios } from '@chapters/simulator/player/protocol-scenarios.js';
import { ScenarioRun } from '@chapters/simulator/player/scenario-run.js';
import type { Action } from '@chapters/simulator/player/server-actions.js';
import { scenarios } from '@chapters/simulator/player/server-scenarios.js';
import type { RunOptions } from '@chapters/simulator/player/stepped-run.js';
import type { Answer, Question } from './protocol';

const scope = self as unknown as {
  onmessage: ((event: MessageEvent<Question>) => void) | null;
  postMessage(answer: Answer): void;
};

/** One after the other: two runs at once would take the clock away from each other's beginnings. */
let last: Promise<void> = Promise.resolve();

scope.onmessage = ({ data }) => {
  last = last.then(() => answer(data));
};

async function answer(question: Question): Promise<void> {
  const { id, world, scenario } = question;
  try {
    if (question.kind === 'run') {
      scope.postMessage({ id, kind: 'run', run: await worlds[world](scenario, question.options as RunOptions<never>) });
      return;
    }
    const counts = new Map<string, number>();
    for (let seed = 0; seed < question.seeds; seed++) {
      const { outcome } = await worlds[world](scenario, { seed, choices: question.choices });
      const text = outcome ?? 'it came to no end';
      counts.set(text, (counts.get(text) ?? 0) + 1);
    }
    scope.postMessage({ id, kind: 'count', counts: [...counts].sort((a, b) => b[1] - a[1]) });
  } catch (error) {
    scope.postMessage({ id, kind: 'failure', message: error instanceof Error ? error.message : String(error) });
  }
}

/** What can be simulated: a server with its clients, servers that elect, a whole ensemble with clients, small protocols. */
const worlds = {
  async server(name: string, options: RunOptions<Action>) {
    const scenario = named(scenarios, name);
    const run = await ScenarioRun.of(scenario, options);
    const { clients, serverLabel = 'server', shows = {} } = scenario;
    return { ...shown(scenario, run), clients, serverLabel, showsChunks: shows.chunks ?? false, chunks: run.chunks };
  },
  async election(name: string, options: RunOptions<ElectionAction>) {
    const scenario = named(electionScenarios, name);
    return shown(scenario, await ElectionRun.of(scenario, options));
  },
  async ensemble(name: string, options: RunOptions<EnsembleAction>) {
    const scenario = named(ensembleScenarios, name);
    return { ...shown(scenario, await EnsembleRun.of(scenario, options)), clients: Object.keys(scenario.clients) };
  },
  async parties(name: string, options: RunOptions<PartyAction>) {
    const scenario = named(partiesScenarios, name);
    return shown(scenario, await PartiesRun.of(scenario, options));
  },
};

export type World = keyof typeof worlds;
export type Shown<W extends World> = Awaited<ReturnType<(typeof worlds)[W]>>;

function named<Scenario>(all: Readonly<Record<string, Scenario>>, name: string): Scenario {
  const scenario = all[name];
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
  return scenario;
}

interface Told {
  readonly title: string;
  readonly about: string;
  readonly choices?: Readonly<Record<string, readonly string[]>>;
}

interface Run<Entry, Frame> {
  readonly entries: readonly Entry[];
  readonly frames: readonly Frame[];
  readonly outcome: string | null;
  text(): string;
}

function shown<Entry, Frame>({ title, about, choices = {} }: Told, run: Run<Entry, Frame>) {
  const { entries, frames, outcome } = run;
  return { title, about, choices, entries, frames, outcome, text: run.text() };
}
