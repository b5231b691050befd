/** The workload for the budgets of lab 30: five servers choose a value, with one proposer and no faults. */
import type { Attempt } from '../runner/checks/attempt.js';
import { PaxosHarness, serverNames } from './grade-harness.js';

/** Ends the run of servers that never stop sending, far above the budget. */
const MAX_MESSAGES = 1000;

export async function chooseOneValue(attempt: Attempt): Promise<{ messages: number; writes: number }> {
  const servers = serverNames(5);
  const harnesses = servers.map((name) => new PaxosHarness(attempt, { name, servers }));
  await harnesses[0]?.propose('w1 leads');
  let messages = 0;
  for (let before = -1; before < messages && messages < MAX_MESSAGES; ) {
    before = messages;
    const inFlight = harnesses.flatMap((sender) => sender.drainEffects().map((effect) => ({ sender, effect })));
    for (const { sender, effect } of inFlight) {
      if (effect.kind !== 'send') continue;
      messages++;
      await harnesses[servers.indexOf(effect.to)]?.deliver(sender.name, effect.message);
    }
    for (const harness of harnesses) await harness.flushDisk();
  }
  for (const { name, node } of harnesses) attempt.equal(node.chosen, 'w1 leads', `the value that ${name} has learned`);
  return { messages, writes: harnesses.reduce((sum, { durableEntries }) => sum + durableEntries.length, 0) };
}
