/** The checks of lab 08, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */

import { DiskError } from '#00-introduction/world.js';
import {
  QUORUM_PORT,
  SimulatedEnsemble,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { withSteps } from '../runner/checks/comparison.js';
import { EVEN_RUNS, evenVotersOf } from '../runner/checks/even-ensembles.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { PEER_COMPARISON, SITUATIONS } from './grade-calls.js';
import { ScriptedPeer, TICK_MS, voteFor } from './grade-script.js';
import { PEER_SEARCH, SEARCH_SITUATIONS } from './grade-search.js';

const SYNCHRONOUS_TRANSITION = 'When an election ends, the state and the vote change synchronously.';
const ONE_ROLE = 'A role ends before the next role or election starts.';
const KEEPS_RUNNING = 'The server looks for a leader again whenever a role ends; only a fatal error stops it.';
const BACKS_OFF = 'A server with short-lived roles backs off instead of causing constant elections.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';
const CLEAN_SHUTDOWN = 'A stopped server leaves no election, role or open port behind.';

// ------------------------------------------------------------------------------------------------ 08.1 elected

unit({ gap: '08.1', name: 'the winner leads and the others follow', invariant: SYNCHRONOUS_TRANSITION }, (attempt) => {
  const { machine } = new ScriptedPeer(attempt);
  machine.elected(voteFor(1n));
  attempt.equal(machine.state, 'leading', 'the state of server 1 after server 1 is elected');
  const other = new ScriptedPeer(attempt);
  other.machine.elected(voteFor(3n));
  attempt.equal(other.machine.state, 'following', 'the state of server 1 after server 3 is elected');
});

unit({ gap: '08.1', name: 'the current vote contains the new state', invariant: SYNCHRONOUS_TRANSITION }, (attempt) => {
  const { machine } = new ScriptedPeer(attempt);
  machine.elected(voteFor(3n));
  attempt.equal(machine.vote, voteFor(3n, 'following'), 'the vote');
});

/** @param error the rejection reason of a promise, or its result */
function expectError(attempt: Attempt, error: unknown, type: new (...args: never[]) => Error): void {
  attempt.throws(
    () => {
      if (error instanceof Error) throw error;
    },
    type,
    'the result of runRole',
  );
}

// ------------------------------------------------------------------------------------------ 08.2 lookForLeader

unit(
  { gap: '08.2', name: 'the vote that the election returns takes effect', invariant: SYNCHRONOUS_TRANSITION },
  async (attempt) => {
    const script = new ScriptedPeer(attempt);
    const looking = script.begin(script.machine.lookForLeader());
    attempt.equal(await script.runFor(), ['election 1 starts'], 'the events');
    script.elect(3n);
    await looking;
    attempt.equal(script.machine.state, 'following', 'the state');
    // Only gap 08.3 returns the server to looking, so an answer may refuse this call, but not open a new election.
    script.machine.lookForLeader().catch(() => {});
    const events = await script.runFor();
    if (events.length > 0) attempt.equal(events, ['election 1 starts'], 'the events of the second call');
  },
);

unit(
  { gap: '08.2', name: 'elected is not called twice for one election', invariant: SYNCHRONOUS_TRANSITION },
  async (attempt) => {
    const script = new ScriptedPeer(attempt);
    const looking = script.begin(script.machine.lookForLeader());
    await script.runFor();
    script.machine.elected(voteFor(3n));
    // A second call would now choose another state.
    script.configure('observer');
    script.elect(3n);
    await looking;
    attempt.equal(script.machine.state, 'following', 'the state');
  },
);

unit({ gap: '08.2', name: 'an election that was shut down is replaced', invariant: KEEPS_RUNNING }, async (attempt) => {
  const script = new ScriptedPeer(attempt);
  for (const number of [1, 2]) {
    const looking = script.begin(script.machine.lookForLeader());
    attempt.equal(await script.runFor(), [`election ${number} starts`], 'the events');
    script.shutDown();
    await looking;
    attempt.equal(script.machine.state, 'looking', 'the state');
  }
});

// ------------------------------------------------------------------------------------------------ 08.3 runRole

unit(
  { gap: '08.3', name: 'the state changes back to looking only after the role ends', invariant: ONE_ROLE },
  async (attempt) => {
    const script = new ScriptedPeer(attempt);
    script.machine.elected(voteFor(3n));
    const running = script.begin(script.machine.runRole(voteFor(3n, 'following')));
    attempt.equal(await script.runFor(100 * TICK_MS), ['following under 3 starts'], 'the events');
    attempt.equal(script.machine.state, 'following', 'the state');
    script.endRole();
    await running;
    attempt.equal(await script.runFor(), ['following under 3 ends'], 'the events');
    attempt.equal(script.machine.state, 'looking', 'the state');
    attempt.equal(script.machine.vote, null, 'the vote');
  },
);

unit({ gap: '08.3', name: 'a disk error is fatal', invariant: KEEPS_RUNNING }, async (attempt) => {
  const script = new ScriptedPeer(attempt);
  script.machine.elected(voteFor(1n));
  const running = script.machine.runRole(voteFor(1n, 'leading')).catch((error: unknown) => error);
  await script.runFor();
  script.failRole(new DiskError('EIO', '/data/version-2/log.1'));
  expectError(attempt, await running, DiskError);
});

// ---------------------------------------------------------------------------------------------- 08.4 backoffMs

unit(
  { gap: '08.4', name: 'there is no backoff after a role of at least one tick', invariant: BACKS_OFF },
  (attempt) => {
    const { machine } = new ScriptedPeer(attempt);
    attempt.equal(machine.backoffMs('following', TICK_MS), 0);
    attempt.equal(machine.backoffMs('leading', 1000 * TICK_MS), 0);
  },
);

unit({ gap: '08.4', name: 'the first backoff is a random time below 100 ms', invariant: BACKS_OFF }, (attempt) => {
  const drawn: number[] = [];
  const random = { integer: (below: number): number => drawn.push(below) };
  const { machine } = new ScriptedPeer(attempt, { random });
  attempt.equal(machine.backoffMs('leading', TICK_MS - 1), 1);
  attempt.equal(drawn, [100], 'the upper bounds of the random numbers drawn');
});

// ------------------------------------------------------------------------------------------------ 08.5 runLoop

unit(
  { gap: '08.5', name: 'the main loop alternates between elections and roles', invariant: ONE_ROLE },
  async (attempt) => {
    const script = new ScriptedPeer(attempt);
    void script.begin(script.machine.run());
    attempt.equal(await script.runFor(), ['election 1 starts'], 'the events');
    script.elect(3n);
    attempt.equal(await script.runFor(5 * TICK_MS), ['following under 3 starts'], 'the events');
    script.endRole();
    attempt.equal(await script.runFor(), ['following under 3 ends', 'election 1 starts'], 'the events');
    script.elect(1n);
    attempt.equal(await script.runFor(), ['leading under 1 starts'], 'the events');
  },
);

// --------------------------------------------------------------------------------------------------- 08.6 stop

unit({ gap: '08.6', name: 'stop aborts an election', invariant: CLEAN_SHUTDOWN }, async (attempt) => {
  const script = new ScriptedPeer(attempt);
  const mainLoop = script.begin(script.machine.run());
  await script.runFor();
  await script.simulation.settle(script.machine.stop());
  await script.simulation.settle(mainLoop);
  attempt.equal(script.machine.state, 'looking', 'the state');
});

unit(
  { gap: '08.6', name: 'stop ends the role, and no other role starts', invariant: CLEAN_SHUTDOWN },
  async (attempt) => {
    const script = new ScriptedPeer(attempt);
    void script.begin(script.machine.run());
    await script.runFor();
    script.elect(1n);
    await script.runFor();
    await script.simulation.settle(script.machine.stop());
    attempt.equal(script.events, ['leading under 1 ends'], 'the events before stop resolved');
    await script.runFor(10 * TICK_MS);
    attempt.equal(script.machine.state, 'looking', 'the state');
  },
);

unit(
  { gap: '08.6', name: 'no role starts if stop races with the end of an election', invariant: CLEAN_SHUTDOWN },
  async (attempt) => {
    const script = new ScriptedPeer(attempt);
    void script.begin(script.machine.run());
    await script.runFor();
    script.elect(3n);
    const stopping = script.begin(script.machine.stop());
    attempt.equal(await script.runFor(), [], 'the events after stop was called');
    await script.simulation.settle(stopping);
  },
);

// ------------------------------------------------------------------------------------------ simulated ensembles

const ENSEMBLE_TICK_MS = 2000;

async function ensemble(
  attempt: SimulatedAttempt,
  options: { participants?: number; observers?: number } = {},
): Promise<SimulatedEnsemble> {
  const zoo = attempt.observe(new SimulatedEnsemble({ ...options, seed: attempt.seed }));
  await zoo.settle(zoo.startAll());
  return zoo;
}

/** Asserts that all running servers agree on one leader within the time limit. */
async function expectAgreement(attempt: SimulatedAttempt, zoo: SimulatedEnsemble): Promise<void> {
  await zoo.untilAgreed(undefined, { withinMs: 60 * ENSEMBLE_TICK_MS }).catch(() => {});
  const states = Object.entries(zoo.states()).map(([name, state]) => `${name} ${state}`);
  attempt.assert(zoo.isAgreed(), 'that all running servers agree on one leader', states.join(', '));
}

/**
 * How long a server waited between the first role that ended after `sinceMs` and its next election, or has waited so far.
 * @returns NaN if no role has ended
 */
function waitedMs(zoo: SimulatedEnsemble, { events }: SimulatedMember, sinceMs: number): number {
  const end = events.find(({ kind, atMs }) => kind === 'role-end' && atMs >= sinceMs);
  if (end === undefined) return Number.NaN;
  const start = events.find(({ kind, atMs }) => kind === 'election-start' && atMs >= sinceMs);
  return (start?.atMs ?? zoo.simulation.nowMs) - end.atMs;
}

simulated(
  { gap: '08.2', name: 'servers crash and restart one at a time', invariant: KEEPS_RUNNING, points: 2, seeds: 5 },
  async (attempt) => {
    const zoo = await ensemble(attempt, { participants: 3 });
    for (let round = 0; round < 4; round++) {
      await expectAgreement(attempt, zoo);
      const member = round % 2 === 0 ? zoo.leader : zoo.members[attempt.random.integer(3)];
      attempt.record(`${member?.machine.name} crashes`);
      member?.crash();
      await expectAgreement(attempt, zoo);
      await zoo.settle(zoo.startAll());
    }
    await expectAgreement(attempt, zoo);
  },
);

simulated(
  {
    gap: '08.3',
    name: 'a leader whose quorum port is in use keeps running',
    invariant: KEEPS_RUNNING,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const zoo = attempt.observe(new SimulatedEnsemble({ seed: attempt.seed }));
    const { world } = zoo.member(3).machine;
    attempt.record('another program listens on the quorum port of zoo3');
    const other = await zoo.settle(
      world.network.listen({ host: '', port: QUORUM_PORT }, (connection) => {
        connection.setHandler({ data: () => {}, closed: () => {} });
        connection.destroy();
      }),
    );
    await zoo.settle(zoo.startAll());
    await zoo.simulation.runFor(20 * ENSEMBLE_TICK_MS);
    const failure = zoo.member(3).failure?.message;
    attempt.assert(failure === undefined, 'that zoo3 keeps running', `it shut down: ${failure}`);
    attempt.record('the other program exits');
    await zoo.settle(other.close());
    await expectAgreement(attempt, zoo);
  },
);

simulated(
  {
    gap: '08.3',
    name: 'a partitioned server rejoins after the partition heals',
    invariant: ONE_ROLE,
    points: 2,
    seeds: 5 + EVEN_RUNS,
  },
  async (attempt) => {
    const participants = evenVotersOf(attempt.seed, 5) ?? 3;
    const zoo = await ensemble(attempt, { participants });
    for (let round = 0; round < 3; round++) {
      await expectAgreement(attempt, zoo);
      const member = zoo.members[attempt.random.integer(participants)];
      attempt.record(`${member?.machine.name} is partitioned for a while`);
      zoo.simulation.network.isolate(member?.machine.name ?? '');
      await zoo.simulation.runFor(30 * ENSEMBLE_TICK_MS);
      const partitionedState = member?.state;
      attempt.assert(
        partitionedState === 'looking',
        `that the partitioned ${member?.machine.name} is looking`,
        `it is ${partitionedState}`,
      );
      zoo.simulation.network.heal();
      await zoo.simulation.runFor(5 * ENSEMBLE_TICK_MS);
    }
    await expectAgreement(attempt, zoo);
    for (const { machine, events } of zoo.members) {
      const failed = events.filter(({ kind }) => kind === 'role-failure').length;
      attempt.assert(failed === 0, `that no role of ${machine.name} fails`, `${failed} failures`);
    }
  },
);

simulated(
  {
    gap: '08.4',
    name: 'followers look immediately, observers after a random delay',
    invariant: BACKS_OFF,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const zoo = await ensemble(attempt, { participants: 3, observers: 4 });
    await expectAgreement(attempt, zoo);
    await zoo.simulation.runFor(5 * ENSEMBLE_TICK_MS);
    const leader = zoo.leader;
    const others = zoo.members.filter((member) => member !== leader);
    attempt.record(`${leader?.machine.name} crashes`);
    const crashMs = zoo.simulation.nowMs;
    leader?.crash();
    await zoo.simulation.runFor(ENSEMBLE_TICK_MS / 4);
    const waitsMs = (role: string): number[] =>
      others.filter(({ peer }) => peer?.role === role).map((member) => waitedMs(zoo, member, crashMs));
    attempt.equal(waitsMs('participant'), [0, 0], 'how long the followers waited');
    const observers = waitsMs('observer');
    attempt.assert(
      observers.every((waitMs) => waitMs < 200),
      'that observers wait less than 200 ms',
      observers.join(', '),
    );
    attempt.assert(new Set(observers).size > 1, 'that observers wait for different times', observers.join(', '));
  },
);

simulated(
  {
    gap: '08.6',
    name: 'a server can be stopped and restarted at any time',
    invariant: CLEAN_SHUTDOWN,
    points: 2,
    seeds: 6,
  },
  async (attempt) => {
    const zoo = attempt.observe(new SimulatedEnsemble({ seed: attempt.seed, participants: 3, observers: 1 }));
    const failedToBind: string[] = [];
    zoo.simulation.onEvent((event) => {
      if (event.kind === 'bind-failure') failedToBind.push(event.machine);
    });
    await zoo.settle(zoo.startAll());
    for (let round = 0; round < 5; round++) {
      await zoo.simulation.runFor(attempt.random.integer(round === 0 ? 300 : 20_000));
      const member = zoo.members[attempt.random.integer(4)];
      attempt.record(`${member?.machine.name} is stopped and immediately restarted`);
      await zoo.settle(member?.stop() ?? Promise.reject());
      await zoo.settle(member?.start() ?? Promise.reject());
    }
    await expectAgreement(attempt, zoo);
    for (const { machine } of zoo.members) {
      const bindFailures = failedToBind.filter((name) => name === machine.name).length;
      attempt.assert(
        bindFailures === 0,
        `that the ports of ${machine.name} are free when it starts`,
        `${bindFailures} bind failures`,
      );
    }
  },
);

const { manyShortRoles, ...ORDINARY_SITUATIONS } = SITUATIONS;

compared(
  {
    gap: '08.6',
    name: 'random sequences of events match the reference',
    invariant: MATCHES_CONTRACT,
    situations: Object.values(ORDINARY_SITUATIONS),
  },
  withSteps(PEER_COMPARISON, (step) => ({ ...step, roles: step.roles.slice(0, 7) })),
);

explored(
  {
    gap: '08.6',
    name: 'every order of events ends in a clean shutdown, one role at a time',
    invariant: CLEAN_SHUTDOWN,
    points: 2,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  PEER_SEARCH,
);

// ---------------------------------------------------------------------------------------------------- corner cases

compared(
  {
    gap: '08.4',
    name: 'the backoff does not overflow after dozens of short roles',
    invariant: MATCHES_CONTRACT,
    situations: [manyShortRoles],
    cornerCase: 'A left shift keeps only 32 bits. Double the limit with `*` or `**`, and cap the result.',
  },
  PEER_COMPARISON,
);
