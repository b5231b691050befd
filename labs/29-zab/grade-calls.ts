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
  byNow,
  ENSEMBLE,
  knows,
  leaderInfo,
  newLeader,
  OtherSide,
  ServerUnderTest,
  STILL_WAITS,
  sid,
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
const OWN = knows(4, 7);
const KNOWLEDGE = [OWN, knows(4, 0), knows(3, 99, 3), knows(4, 8), knows(5, 0, 4), knows(3, 1, 5)];
/** The epoch that both the leader and the learner have accepted at the start. */
const BEFORE = 5n;
/** Disk faults are rare, because they end the sequence's current servers. */
const FAULT_ONE_IN = 20;

interface Step {
  readonly call: keyof typeof GAPS;
  readonly id: number;
  /** The other side's accepted epoch, or the epoch that it proposes. */
  readonly epoch: number;
  readonly knowledge: (typeof KNOWLEDGE)[number];
  readonly hasPromisedBefore: boolean;
  /** The other side sends a packet of the wrong type. */
  readonly isConfused: boolean;
  readonly isDiskBroken: boolean;
}

interface Call {
  readonly name: string;
  outcome: string;
}

interface Table {
  readonly module: EpochModule;
  readonly attempt: Attempt;
  leader: ServerUnderTest;
  learner: ServerUnderTest;
  newEpoch: NewEpoch;
  gathering: QuorumBarrier;
  /** How often the barrier has called `onQuorum`. */
  decisions: number;
  calls: Call[];
  /** An unexpected error, which is rethrown with its stack. */
  unexpected: unknown;
  /** A disk has failed, so the contract no longer applies. */
  isOver: boolean;
}

export const EPOCH_GAME: ComparisonSpec<EpochModule, Table, Step> = {
  setup: (module, attempt) => {
    const table = { module, attempt, ...begun(module, attempt) };
    waitForGathering(table);
    return table;
  },
  generate: (random) => ({
    call: random.integer(12) === 0 ? 'begin' : oneOf(random, CALLS),
    id: 1 + random.integer(4),
    epoch: 3 + random.integer(5),
    knowledge: oneOf(random, KNOWLEDGE),
    hasPromisedBefore: random.integer(5) === 0,
    isConfused: random.integer(10) === 0,
    isDiskBroken: random.integer(FAULT_ONE_IN) === 0,
  }),
  sequences: 1000,
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe: ({ leader, learner, gathering, decisions, calls }) => ({
    'whether the barrier is complete': gathering.isComplete,
    'how often onQuorum ran': decisions,
    "the epochs on the leader's disk": leader.epochsText,
    "the epochs on the learner's disk": learner.epochsText,
    'the results of the calls': calls.map(({ name, outcome }) => `${name}: ${outcome}`),
  }),
};

function begun(module: EpochModule, attempt: Attempt): Omit<Table, 'module' | 'attempt'> {
  const leader = new ServerUnderTest(Number(BEFORE), 4);
  return {
    leader,
    learner: new ServerUnderTest(Number(BEFORE), 4),
    newEpoch: leader.lead(attempt, module.NewEpoch, OWN),
    gathering: attempt.construct('barrier', module.QuorumBarrier, ENSEMBLE),
    decisions: 0,
    calls: [],
    unexpected: null,
    isOver: false,
  };
}

async function apply(table: Table, step: Step): Promise<void> {
  if (table.isOver || step.call === 'begin') {
    Object.assign(table, begun(table.module, table.attempt));
    waitForGathering(table);
  }
  const { leader, learner } = table;
  const server = step.call === 'acceptEpoch' ? learner : leader;
  if (step.isDiskBroken) server.breakDisk();
  const asked = ask(table, step);
  if (asked !== null) note(table, asked);
  await byNow(new Promise(() => {}));
  if (step.isDiskBroken) table.isOver = server.mendDisk();
  if (table.unexpected !== null) throw table.unexpected;
}

const waitForGathering = (table: Table): void =>
  note(table, { name: 'barrier.complete', answer: table.gathering.complete });

interface Asked {
  readonly name: string;
  readonly answer: Promise<unknown>;
  readonly other?: OtherSide;
}

/** @returns null when there is nothing to wait for */
function ask(table: Table, step: Step): Asked | null {
  const { module, attempt, leader, learner, newEpoch } = table;
  const { call, epoch, knowledge, hasPromisedBefore, isConfused } = step;
  const id = sid(step.id);
  switch (call) {
    case 'begin':
      return null;
    case 'add':
      return { name: `add(server ${id})`, answer: hear(table, id, step.isDiskBroken) };
    case 'join':
      return { name: `getEpochToPropose(server ${id})`, answer: newEpoch.getEpochToPropose(id, BigInt(epoch)) };
    case 'promise': {
      // No server can acknowledge an epoch that has not been chosen yet.
      if (leader.epochs.accepted === BEFORE) return null;
      const answer = newEpoch.waitForEpochAck(id, hasPromisedBefore ? null : knowledge);
      return { name: `waitForEpochAck(server ${id})`, answer };
    }
    case 'admit': {
      const promise = ackEpoch(knowledge.zxid, hasPromisedBefore ? EPOCH_ALREADY_ACCEPTED : Number(knowledge.epoch));
      const other = new OtherSide(attempt, `server ${id}`, isConfused ? ack(knowledge.zxid) : promise, () => {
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
      const says = isConfused ? newLeader(epoch) : leaderInfo(epoch);
      const other = new OtherSide(attempt, 'the leader', says, () => `, while this disk says ${learner.epochsText}`);
      const promiseEpoch = attempt.function('acceptEpoch', module.acceptEpoch);
      return {
        name: 'acceptEpoch',
        answer: promiseEpoch(other.channel, learner.epochs, knowledge.zxid),
        other,
      };
    }
  }
}

/** `onQuorum` writes to the disk, which may fail. The report shows the names of these functions. */
async function hear(table: Table, id: ServerId, isDiskBroken: boolean): Promise<void> {
  const { epochs } = table.leader;
  const decide = (): void => {
    epochs.setAccepted(epochs.accepted);
    table.decisions++;
  };
  const decideAndThrow = (): void => decide();
  table.gathering.add(id, isDiskBroken ? decideAndThrow : decide);
}

/** Records the outcome of a call when it settles. */
function note(table: Table, { name, answer, other }: Asked): void {
  const call: Call = { name, outcome: STILL_WAITS };
  table.calls.push(call);
  const heard = (): string => (other ? `; the other side has received ${other.heard.join(', ') || 'nothing'}` : '');
  answer.then(
    (result) => {
      call.outcome = `${resultText(result)}${heard()}`;
    },
    (error: unknown) => {
      if (error instanceof ChannelError || error instanceof DiskError) call.outcome = `${error.name}${heard()}`;
      else table.unexpected = error;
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
