/** The type of an election scenario: the servers, their logs, and the faults that it scripts. */
import type { ElectionPlan, PlannedServer } from '#simulator/cluster/election/election-plan.js';
import type { SimulatedElection } from '#simulator/cluster/election/simulated-election.js';

export interface ElectionScenario {
  readonly title: string;
  /** One or two sentences on what the scenario shows. */
  readonly description: string;
  /** The reader's options, by name. The first value is the default. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  readonly plan: (choice: (name: string) => string) => Pick<ElectionPlan, 'servers' | 'network'>;
  /** Names for the writes of epoch 1, oldest first. Without them, a story only counts the writes. */
  readonly writes?: readonly string[];
  /** Scripted actions, in time order, that happen regardless of the reader's. */
  readonly actions?: readonly { readonly atMs: number; readonly act: (zoo: SimulatedElection) => void }[];
}

export function createVoters(count: number, overridesFor: (id: number) => Partial<PlannedServer>): PlannedServer[] {
  return Array.from({ length: count }, (_, index) => {
    const id = index + 1;
    return { id, role: 'participant', epoch: 1, transactions: 5, startMs: 0, pastRounds: 0, ...overridesFor(id) };
  });
}
