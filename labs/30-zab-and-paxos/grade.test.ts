/** The checks of lab 30, in the order of the text. Each unit check needs only gaps up to its own. */

import { PaxosFaultRun } from '#30-zab-and-paxos/simulation/paxos-fault-run.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { PAXOS_GAME } from './grade-calls.js';
import { Desk } from './grade-desk.js';

const ONE_VALUE = 'Only one value is ever chosen, whoever asks, and whenever.';
const KEPT_FIRST = 'What a server has promised or accepted is on its disk before it says so.';
const LATEST = 'A server listens to the latest ballot, and to no earlier one any more.';
const AS_PROMISED = 'Each method does what the comment above it says.';

unit({ gap: '30.1', name: 'a promise is kept, then given', invariant: KEPT_FIRST }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onPrepare('zoo1', 201));
  attempt.equal(desk.drainEvents(), [], 'what zoo2 says before it is on the disk');
  await desk.flushDisk();
  attempt.equal(
    desk.drainEvents(),
    ['keeps promise', 'says PROMISE 201 with nothing accepted to zoo1'],
    'what zoo2 does then',
  );
});

unit({ gap: '30.1', name: 'who comes with an earlier ballot is refused', invariant: LATEST }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onPrepare('zoo1', 201));
  await desk.flushDisk();
  desk.drainEvents();
  desk.track(desk.participant.onPrepare('zoo3', 103));
  await desk.flushDisk();
  attempt.equal(desk.drainEvents(), ['says REFUSE 103 201 to zoo3'], 'what zoo2 does');
});

unit({ gap: '30.2', name: 'it accepts in the ballot that it listens to', invariant: LATEST }, async (attempt) => {
  const desk = new Desk(attempt);
  desk.track(desk.participant.onPrepare('zoo1', 201));
  await desk.flushDisk();
  desk.drainEvents();
  desk.track(desk.participant.onAccept('zoo1', 201, 'w1 leads'));
  await desk.flushDisk();
  attempt.equal(desk.drainEvents(), ['keeps accept', 'says ACCEPTED 201 to zoo1'], 'what zoo2 does');
});

unit({ gap: '30.3', name: 'it asks all servers, with a ballot of its own', invariant: LATEST }, (attempt) => {
  const desk = new Desk(attempt);
  desk.participant.propose('w2 leads');
  const asked = ['zoo1', 'zoo2', 'zoo3'].map((name) => `says PREPARE 102 to ${name}`);
  attempt.equal(desk.drainEvents(), asked, 'what zoo2 does');
});

unit({ gap: '30.4', name: 'when nobody has accepted anything, it is free', invariant: ONE_VALUE }, (attempt) => {
  const desk = new Desk(attempt);
  const server = desk.participant;
  server.propose('w2 leads');
  desk.drainEvents();
  server.onPromise('zoo1', 102, null);
  attempt.equal(desk.drainEvents(), [], 'what zoo2 does when one of three has promised');
  server.onPromise('zoo2', 102, null);
  const asked = ['zoo1', 'zoo2', 'zoo3'].map((name) => `says ACCEPT 102 w2 leads to ${name}`);
  attempt.equal(desk.drainEvents(), asked, 'what zoo2 does when two have');
});

unit({ gap: '30.5', name: 'what a majority has accepted is chosen', invariant: ONE_VALUE }, (attempt) => {
  const desk = new Desk(attempt);
  const server = desk.participant;
  server.propose('w2 leads');
  for (const name of ['zoo1', 'zoo2']) server.onPromise(name, 102, null);
  desk.drainEvents();
  for (let time = 0; time < 2; time++) server.onAccepted('zoo2', 102);
  attempt.equal(desk.drainEvents(), [], 'what zoo2 does when one of three has accepted');
  server.onAccepted('zoo3', 102);
  const told = ['zoo1', 'zoo2', 'zoo3'].map((name) => `says CHOSEN w2 leads to ${name}`);
  attempt.equal(desk.drainEvents(), told, 'what zoo2 does when two have');
});

simulated(
  {
    gap: '30.4',
    name: 'all want to decide, while some die and some are cut off',
    invariant: ONE_VALUE,
    points: 9,
    seeds: 60,
  },
  async (attempt) => {
    const quarrel = new PaxosFaultRun(attempt.seed, (what) => attempt.record(what));
    const { nodes } = quarrel.cluster;
    attempt.observe({ simulation: nodes.simulation, transcript: nodes });
    const breach = await quarrel.run();
    if (breach !== null) attempt.fail('one value is chosen, and all can find it out', breach, 'the servers');
  },
);

compared({ gap: '30.5', name: 'whatever it hears, in whatever order', invariant: AS_PROMISED, points: 5 }, PAXOS_GAME);
