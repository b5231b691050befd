/** The workloads that count the messages and log writes of lab 30. */
import type { Attempt } from '../runner/checks/attempt.js';
import { PaxosHarness, serverNames } from './grade-harness.js';

/** Ends the run of servers that never stop sending, far above the budget. */
const MAX_MESSAGES = 1000;

/** For the budgets: five servers choose a value, with one proposer and no faults. */
export async function chooseOneValue(attempt: Attempt): Promise<{ messages: number; writes: number }> {
  const servers = serverNames(5);
  const harnesses = servers.map((name) => new PaxosHarness(attempt, { name, servers }));
  await harnesses[0]?.propose('w1 leads');
  let messages = 0;
  for (let before = -1; before < messages && messages < MAX_MESSAGES;) {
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

/** Covers what an uncontested ballot does not: a promise that reports a proposal, and the two kinds of refusal. */
export async function expectOneWritePerPrepare(attempt: Attempt): Promise<void> {
  const harness = new PaxosHarness(attempt, { log: [{ kind: 'accept', ballot: 101, value: 'w1 leads' }] });
  for (const ballot of [303, 203, 303]) {
    const before = harness.durableEntries.length;
    await harness.deliver('zoo3', { kind: 'prepare', ballot });
    await harness.flushDisk();
    const writes = harness.durableEntries.length - before;
    if (writes > 1) attempt.fail('at most 1', `${writes}`, `the number of log writes for PREPARE ${ballot}`);
  }
}
