/** Random sequences of discovery calls, on a leader and on a learner. */
import { DiskError } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { NewEpoch, QuorumBarrier } from '#29-zab/new-epoch.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { EPOCH_ALREADY_ACCEPTED } from '#29-zab/quorum-packets.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import {
  ack,
  ackEpoch,
  ENSEMBLE,
  leaderInfo,
  newLeader,
  PENDING,
  peek,
  ScriptedPeer,
  ServerUnderTest,
  sid,
  stateOf,
} from './grade-epochs.js';

type EpochModule = typeof import('#29-zab/new-epoch.js');

const GAPS = {
  begin: '29.1',
  add: '29.1',
  join: '29.2',
  promise: '29.3',
  admit: '29.4',
  acceptEpoch: '29.5',
} as const;
const CALLS = ['add', 'join', 'promise', 'admit', 'acceptEpoch'] as const;

/** The leader's state, and states ahead of and behind it. */
const LEADER_STATE = stateOf(4, 7);
const STATES = [LEADER_STATE, stateOf(4, 0), stateOf(3, 99, 3), stateOf(4, 8), stateOf(5, 0, 4), stateOf(3, 1, 5)];
/** The epoch that both the leader and the learner have accepted at the start. */
const BEFORE = 5n;
/** Disk faults are rare, because they end the sequence's current servers. */
const FAULT_ONE_IN = 20;

interface Step {
  readonly call: keyof typeof GAPS;
  readonly id: number;
  /** The other side's accepted epoch, or the epoch that it proposes. */
  readonly epoch: number;
  readonly state: (typeof STATES)[number];
  readonly hasAcceptedBefore: boolean;
  /** The other side sends a packet of the wrong type. */
  readonly sendsWrongPacket: boolean;
  readonly isDiskBroken: boolean;
}

interface Call {
  readonly name: string;
  outcome: string;
}

interface Fixture {
  readonly module: EpochModule;
  readonly attempt: Attempt;
  leader: ServerUnderTest;
  learner: ServerUnderTest;
  newEpoch: NewEpoch;
  barrier: QuorumBarrier;
  /** How often the barrier has called `onQuorum`. */
  decisions: number;
  calls: Call[];
  /** An unexpected error, which is rethrown with its stack. */
  unexpected: unknown;
  /** A disk has failed, so the contract no longer applies. */
  isOver: boolean;
}

export const EPOCH_COMPARISON: ComparisonSpec<EpochModule, Fixture, Step> = {
  setup: (module, attempt) => {
    const fixture = { module, attempt, ...createServers(module, attempt) };
    waitForBarrier(fixture);
    return fixture;
  },
  generate: (random) => ({
    call: random.integer(12) === 0 ? 'begin' : oneOf(random, CALLS),
    id: 1 + random.integer(4),
    epoch: 3 + random.integer(5),
    state: oneOf(random, STATES),
    hasAcceptedBefore: random.integer(5) === 0,
    sendsWrongPacket: random.integer(10) === 0,
    isDiskBroken: random.integer(FAULT_ONE_IN) === 0,
  }),
  sequences: 1000,
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe: ({ leader, learner, barrier, decisions, calls }) => ({
    'whether the barrier is complete': barrier.isComplete,
    'how often onQuorum ran': decisions,
    "the epochs on the leader's disk": leader.epochsText,
    "the epochs on the learner's disk": learner.epochsText,
    'the results of the calls': calls.map(({ name, outcome }) => `${name}: ${outcome}`),
  }),
};

function createServers(module: EpochModule, attempt: Attempt): Omit<Fixture, 'module' | 'attempt'> {
  const leader = new ServerUnderTest(Number(BEFORE), 4);
  return {
    leader,
    learner: new ServerUnderTest(Number(BEFORE), 4),
    newEpoch: leader.lead(attempt, module.NewEpoch, LEADER_STATE),
    barrier: attempt.construct('barrier', module.QuorumBarrier, ENSEMBLE),
    decisions: 0,
    calls: [],
    unexpected: null,
    isOver: false,
  };
}

async function apply(fixture: Fixture, step: Step): Promise<void> {
  if (fixture.isOver || step.call === 'begin') {
    Object.assign(fixture, createServers(fixture.module, fixture.attempt));
    waitForBarrier(fixture);
  }
  const { leader, learner } = fixture;
  const server = step.call === 'acceptEpoch' ? learner : leader;
  if (step.isDiskBroken) server.breakDisk();
  const started = startCall(fixture, step);
  if (started !== null) track(fixture, started);
  await peek(new Promise(() => {}));
  if (step.isDiskBroken) fixture.isOver = server.repairDisk();
  if (fixture.unexpected !== null) throw fixture.unexpected;
}

const waitForBarrier = (fixture: Fixture): void =>
  track(fixture, { name: 'barrier.complete', answer: fixture.barrier.complete });

interface StartedCall {
  readonly name: string;
  readonly answer: Promise<unknown>;
  readonly other?: ScriptedPeer;
}

/** @returns null when there is nothing to wait for */
function startCall(fixture: Fixture, step: Step): StartedCall | null {
  const { module, attempt, leader, learner, newEpoch } = fixture;
  const { call, epoch, state, hasAcceptedBefore, sendsWrongPacket } = step;
  const id = sid(step.id);
  switch (call) {
    case 'begin':
      return null;
    case 'add':
      return { name: `add(server ${id})`, answer: addToBarrier(fixture, id, step.isDiskBroken) };
    case 'join':
      return { name: `getEpochToPropose(server ${id})`, answer: newEpoch.getEpochToPropose(id, BigInt(epoch)) };
    case 'promise': {
      // No server can acknowledge an epoch that has not been chosen yet.
      if (leader.epochs.accepted === BEFORE) return null;
      const answer = newEpoch.waitForEpochAck(id, hasAcceptedBefore ? null : state);
      return { name: `waitForEpochAck(server ${id})`, answer };
    }
    case 'admit': {
      const promise = ackEpoch(state.zxid, hasAcceptedBefore ? EPOCH_ALREADY_ACCEPTED : Number(state.epoch));
      const other = new ScriptedPeer(attempt, `server ${id}`, sendsWrongPacket ? ack(state.zxid) : promise, () => {
        const [accepted] = leader.epochsText.split(',');
        return `, while the leader's disk says ${accepted}`;
      });
      return {
        name: `negotiateEpoch(server ${id})`,
        answer: newEpoch.negotiateEpoch(other.channel, id, BigInt(epoch)),
        other,
      };
    }
    case 'acceptEpoch': {
      const says = sendsWrongPacket ? newLeader(epoch) : leaderInfo(epoch);
      const other = new ScriptedPeer(attempt, 'the leader', says, () => `, while this disk says ${learner.epochsText}`);
      const promiseEpoch = attempt.function('acceptEpoch', module.acceptEpoch);
      return {
        name: 'acceptEpoch',
        answer: promiseEpoch(other.channel, learner.epochs, state.zxid),
        other,
      };
    }
  }
}

/** `onQuorum` writes to the disk, which may fail. The report shows the names of these functions. */
async function addToBarrier(fixture: Fixture, id: ServerId, isDiskBroken: boolean): Promise<void> {
  const { epochs } = fixture.leader;
  const decide = (): void => {
    epochs.setAccepted(epochs.accepted);
    fixture.decisions++;
  };
  const decideAndThrow = (): void => decide();
  fixture.barrier.add(id, isDiskBroken ? decideAndThrow : decide);
}

/** Records the outcome of a call when it settles. */
function track(fixture: Fixture, { name, answer, other }: StartedCall): void {
  const call: Call = { name, outcome: PENDING };
  fixture.calls.push(call);
  const heard = (): string => (other ? `; the other side has received ${other.received.join(', ') || 'nothing'}` : '');
  answer.then(
    (result) => {
      call.outcome = `${resultText(result)}${heard()}`;
    },
    (error: unknown) => {
      if (error instanceof ChannelError || error instanceof DiskError) call.outcome = `${error.name}${heard()}`;
      else fixture.unexpected = error;
    },
  );
}

function resultText(result: unknown): string {
  if (result === undefined) return 'done';
  if (typeof result !== 'object' || result === null) return `epoch ${result}`;
  return Object.entries(result)
    .map(([name, value]) => `${name} ${value}`)
    .join(', ');
}
