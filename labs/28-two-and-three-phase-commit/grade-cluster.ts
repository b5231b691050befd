/** The provided coordinator under a harness, for the checks of lab 28 that run several nodes. */
import type { CommitMessage, CoordinatorEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import { Coordinator } from '#28-two-and-three-phase-commit/coordinator.js';
import type { NodeDependencies } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { ProtocolHarness } from '../runner/checks/protocol-harness.js';
import { formatMessage, MEMBERS, ParticipantHarness } from './grade-harness.js';

export class CoordinatorHarness extends ProtocolHarness<Coordinator, CommitMessage, CoordinatorEntry> {
  readonly formatMessage = formatMessage;

  async begin(transaction: string, participants: readonly string[]): Promise<void> {
    this.attempt.record(`${this.name} begins ${transaction}`);
    await this.act(() => this.node.begin(transaction, participants));
  }

  protected createNode(deps: NodeDependencies<CommitMessage, CoordinatorEntry>): Coordinator {
    return new Coordinator(deps);
  }

  protected dispatch(from: string, message: CommitMessage): void {
    this.node.receive(from, message);
  }
}

const BUDGET_TRANSACTIONS = 5;
/** Ends the run of participants that never stop sending, far above the budget. */
const MAX_MESSAGES = 2000;

/** The workload for the budgets: three participants commit five transactions without faults, a second apart. */
export async function commitTransactions(attempt: Attempt): Promise<{ messages: number; writes: number }> {
  const coordinator = new CoordinatorHarness(attempt, 'w1');
  const names = MEMBERS.slice(1);
  const participants = names.map((name) => new ParticipantHarness(attempt, name));
  const nodes = [coordinator, ...participants];
  let messages = 0;
  let applied = 0;
  const runUntilQuiet = async (): Promise<void> => {
    for (let before = -1; before < messages && messages < MAX_MESSAGES;) {
      before = messages;
      const inFlight = nodes.flatMap((sender) => sender.drainEffects().map((effect) => ({ sender, effect })));
      for (const { sender, effect } of inFlight) {
        if (effect.kind === 'apply') applied++;
        if (effect.kind !== 'send') continue;
        messages++;
        const recipient = nodes.find(({ name }) => name === effect.to);
        await recipient?.deliver(sender.name, effect.message);
        await recipient?.flushDisk();
      }
    }
  };
  for (let batch = 1; batch <= BUDGET_TRANSACTIONS; batch++) {
    await coordinator.begin(`batch=${batch}`, names);
    await runUntilQuiet();
    for (const node of nodes) await node.advanceTime(1000);
    await runUntilQuiet();
  }
  attempt.equal(applied, BUDGET_TRANSACTIONS * names.length, 'how many times the participants apply a transaction');
  return { messages, writes: participants.reduce((sum, { durableEntries }) => sum + durableEntries.length, 0) };
}
