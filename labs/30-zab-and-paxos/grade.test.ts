/** The checks of lab 30, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */

import { PaxosFaultRun } from '#30-zab-and-paxos/simulation/paxos-fault-run.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { PAXOS_GAME } from './grade-calls.js';
import { Desk } from './grade-desk.js';

const ONE_VALUE = 'At most one value is ever chosen, regardless of who proposes and when.';
const KEPT_FIRST = 'An acceptor persists a promise or an accepted value before it replies.';
const LATEST = 'An acceptor refuses every ballot lower than the highest that it has promised.';
const AS_PROMISED = 'Each method behaves as its doc comment specifies.';

unit({ gap: '30.1', name: 'a promise is persisted before it is sent', invariant: KEPT_FIRST }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onPrepare('zoo1', 201));
  attempt.equal(desk.drainEvents(), [], 'what zoo2 sends before the write is durable');
  await desk.flushDisk();
  attempt.equal(
    desk.drainEvents(),
    ['logs promise', 'sends PROMISE 201 with nothing accepted to zoo1'],
    'what zoo2 does after the write is durable',
  );
});

unit({ gap: '30.1', name: 'a PREPARE with a lower ballot is refused', invariant: LATEST }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onPrepare('zoo1', 201));
  await desk.flushDisk();
  desk.drainEvents();
  desk.track(desk.participant.onPrepare('zoo3', 103));
  await desk.flushDisk();
  attempt.equal(desk.drainEvents(), ['sends REFUSE 103 201 to zoo3'], 'what zoo2 does');
});

unit({ gap: '30.2', name: 'an ACCEPT in the promised ballot is accepted', invariant: LATEST }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onPrepare('zoo1', 201));
  await desk.flushDisk();
  desk.drainEvents();
  desk.track(desk.participant.onAccept('zoo1', 201, 'w1 leads'));
  await desk.flushDisk();
  attempt.equal(desk.drainEvents(), ['logs accept', 'sends ACCEPTED 201 to zoo1'], 'what zoo2 does');
});

unit(
  { gap: '30.3', name: 'a proposer sends PREPARE with its own ballot to all servers', invariant: LATEST },
  (attempt) => {
    const desk = new Desk(attempt);
    desk.participant.propose('w2 leads');
    const asked = ['zoo1', 'zoo2', 'zoo3'].map((name) => `sends PREPARE 102 to ${name}`);
    attempt.equal(desk.drainEvents(), asked, 'what zoo2 does');
  },
);

unit(
  { gap: '30.4', name: 'a proposer uses its own value if no acceptor reports one', invariant: ONE_VALUE },
  (attempt) => {
    const desk = new Desk(attempt);
    const server = desk.participant;
    server.propose('w2 leads');
    desk.drainEvents();
    server.onPromise('zoo1', 102, null);
    attempt.equal(desk.drainEvents(), [], 'what zoo2 does after promises from one of three servers');
    server.onPromise('zoo2', 102, null);
    const asked = ['zoo1', 'zoo2', 'zoo3'].map((name) => `sends ACCEPT 102 w2 leads to ${name}`);
    attempt.equal(desk.drainEvents(), asked, 'what zoo2 does after promises from two servers');
  },
);

unit({ gap: '30.5', name: 'a value is chosen once a majority has accepted it', invariant: ONE_VALUE }, (attempt) => {
  const desk = new Desk(attempt);
  const server = desk.participant;
  server.propose('w2 leads');
  for (const name of ['zoo1', 'zoo2']) server.onPromise(name, 102, null);
  desk.drainEvents();
  for (let time = 0; time < 2; time++) server.onAccepted('zoo2', 102);
  attempt.equal(desk.drainEvents(), [], 'what zoo2 does after one of three servers has accepted');
  server.onAccepted('zoo3', 102);
  const told = ['zoo1', 'zoo2', 'zoo3'].map((name) => `sends CHOSEN w2 leads to ${name}`);
  attempt.equal(desk.drainEvents(), told, 'what zoo2 does after two servers have accepted');
});

simulated(
  {
    gap: '30.4',
    name: 'competing proposers agree under random crashes and partitions',
    invariant: ONE_VALUE,
    points: 9,
    seeds: 60,
  },
  async (attempt) => {
    const quarrel = new PaxosFaultRun(attempt.seed, (what) => attempt.record(what));
    const { nodes } = quarrel.cluster;
    attempt.observe({ simulation: nodes.simulation, transcript: nodes });
    const breach = await quarrel.run();
    if (breach !== null) attempt.fail('one value is chosen and every server learns it', breach, 'the servers');
  },
);

compared(
  {
    gap: '30.5',
    name: 'random sequences of messages and crashes match the reference',
    invariant: AS_PROMISED,
    points: 5,
  },
  PAXOS_GAME,
);
