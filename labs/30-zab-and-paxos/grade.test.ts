/** The checks of lab 30, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */

import { PaxosFaultRun } from '#30-zab-and-paxos/simulation/paxos-fault-run.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { PAXOS_COMPARISON } from './grade-calls.js';
import { PaxosHarness } from './grade-harness.js';

const AGREEMENT = 'At most one value is ever chosen, regardless of who proposes and when.';
const PERSIST_FIRST = 'An acceptor persists a promise or an accepted value before it replies.';
const REFUSES_LOWER_BALLOTS = 'An acceptor refuses every ballot lower than the highest that it has promised.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';

unit({ gap: '30.1', name: 'a promise is persisted before it is sent', invariant: PERSIST_FIRST }, async (attempt) => {
  const harness = new PaxosHarness(attempt);
  harness.track(harness.participant.onPrepare('zoo1', 201));
  attempt.equal(harness.drainEvents(), [], 'what zoo2 sends before the write is durable');
  await harness.flushDisk();
  attempt.equal(
    harness.drainEvents(),
    ['logs promise', 'sends PROMISE 201 with nothing accepted to zoo1'],
    'what zoo2 does after the write is durable',
  );
});

unit(
  { gap: '30.1', name: 'a PREPARE with a lower ballot is refused', invariant: REFUSES_LOWER_BALLOTS },
  async (attempt) => {
    const harness = new PaxosHarness(attempt);
    harness.track(harness.participant.onPrepare('zoo1', 201));
    await harness.flushDisk();
    harness.drainEvents();
    harness.track(harness.participant.onPrepare('zoo3', 103));
    await harness.flushDisk();
    attempt.equal(harness.drainEvents(), ['sends REFUSE 103 201 to zoo3'], 'what zoo2 does');
  },
);

unit(
  { gap: '30.2', name: 'an ACCEPT in the promised ballot is accepted', invariant: REFUSES_LOWER_BALLOTS },
  async (attempt) => {
    const harness = new PaxosHarness(attempt);
    harness.track(harness.participant.onPrepare('zoo1', 201));
    await harness.flushDisk();
    harness.drainEvents();
    harness.track(harness.participant.onAccept('zoo1', 201, 'w1 leads'));
    await harness.flushDisk();
    attempt.equal(harness.drainEvents(), ['logs accept', 'sends ACCEPTED 201 to zoo1'], 'what zoo2 does');
  },
);

unit(
  {
    gap: '30.3',
    name: 'a proposer sends PREPARE with its own ballot to all servers',
    invariant: REFUSES_LOWER_BALLOTS,
  },
  (attempt) => {
    const harness = new PaxosHarness(attempt);
    harness.participant.propose('w2 leads');
    const expected = ['zoo1', 'zoo2', 'zoo3'].map((name) => `sends PREPARE 102 to ${name}`);
    attempt.equal(harness.drainEvents(), expected, 'what zoo2 does');
  },
);

unit(
  { gap: '30.4', name: 'a proposer uses its own value if no acceptor reports one', invariant: AGREEMENT },
  (attempt) => {
    const harness = new PaxosHarness(attempt);
    const server = harness.participant;
    server.propose('w2 leads');
    harness.drainEvents();
    server.onPromise('zoo1', 102, null);
    attempt.equal(harness.drainEvents(), [], 'what zoo2 does after promises from one of three servers');
    server.onPromise('zoo2', 102, null);
    const expected = ['zoo1', 'zoo2', 'zoo3'].map((name) => `sends ACCEPT 102 w2 leads to ${name}`);
    attempt.equal(harness.drainEvents(), expected, 'what zoo2 does after promises from two servers');
  },
);

unit({ gap: '30.5', name: 'a value is chosen once a majority has accepted it', invariant: AGREEMENT }, (attempt) => {
  const harness = new PaxosHarness(attempt);
  const server = harness.participant;
  server.propose('w2 leads');
  for (const name of ['zoo1', 'zoo2']) server.onPromise(name, 102, null);
  harness.drainEvents();
  for (let time = 0; time < 2; time++) server.onAccepted('zoo2', 102);
  attempt.equal(harness.drainEvents(), [], 'what zoo2 does after one of three servers has accepted');
  server.onAccepted('zoo3', 102);
  const expected = ['zoo1', 'zoo2', 'zoo3'].map((name) => `sends CHOSEN w2 leads to ${name}`);
  attempt.equal(harness.drainEvents(), expected, 'what zoo2 does after two servers have accepted');
});

simulated(
  {
    gap: '30.4',
    name: 'competing proposers agree under random crashes and partitions',
    invariant: AGREEMENT,
    points: 9,
    seeds: 60,
  },
  async (attempt) => {
    const faultRun = new PaxosFaultRun(attempt.seed, (description) => attempt.record(description));
    const { nodes } = faultRun.cluster;
    attempt.observe({ simulation: nodes.simulation, transcript: nodes });
    const violation = await faultRun.run();
    if (violation !== null) attempt.fail('one value is chosen and every server learns it', violation, 'the servers');
  },
);

compared(
  {
    gap: '30.5',
    name: 'random sequences of messages and crashes match the reference',
    invariant: MATCHES_CONTRACT,
    points: 5,
  },
  PAXOS_COMPARISON,
);
