/** Random sequences of calls on a leader's `Proposals`. */
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { LeaderUnderTest, type ProposalsModule } from './grade-leader.js';

const GAPS = {
  propose: '17.1',
  hasQuorumAck: '17.2',
  acknowledged: '17.3',
  sendOutstandingProposals: '17.4',
  forget: '17.4',
  readBarrier: '17.5',
  answered: '17.5',
  pinged: '17.5',
  /** An ACK while a sync is pending, which may confirm the leadership. */
  overtakes: '17.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];
/** Mostly voters. Server 4 is an observer, and server 5 is not in the configuration. */
const SERVERS = [1, 1, 2, 2, 2, 3, 3, 3, 4, 5];
const NAMES = ['alice', 'bob', 'carol'];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly server: number;
  /** How far the transaction or heartbeat lies before the latest one. */
  readonly back: number;
  readonly name: string;
}

class Fixture {
  readonly leader: LeaderUnderTest;
  private proposed = 0;
  private calls = 0;
  /** The last heartbeat that each server has replied to. It never decreases. */
  private readonly answered = new Map<number, number>();

  constructor(leader: LeaderUnderTest) {
    this.leader = leader;
  }

  apply({ call, server, back, name }: Step): unknown {
    const { leader } = this;
    const counter = Math.max(0, this.proposed - back);
    switch (call) {
      case 'propose':
        return leader.propose(++this.proposed);
      case 'hasQuorumAck':
        return leader.hasQuorumAck(counter);
      case 'acknowledged':
        return leader.proposals.pendingSyncCount === 0 ? leader.processAck(server, counter) : undefined;
      case 'overtakes':
        return leader.processAck(server, counter);
      case 'sendOutstandingProposals':
        return leader.sendOutstandingProposals();
      case 'forget':
        // The contract leaves open whether a removed learner's heartbeat reply still counts.
        return leader.proposals.pendingSyncCount === 0 ? leader.removeLearner(server) : undefined;
      case 'readBarrier':
        this.calls++;
        return leader.readBarrier(name);
      case 'answered': {
        const answer = Math.max(1, this.calls - back, this.answered.get(server) ?? 0);
        if (this.calls === 0) return undefined;
        this.answered.set(server, answer);
        return leader.replyToHeartbeat(server, answer);
      }
      case 'pinged':
        return leader.replyToPing(server, counter);
    }
  }
}

export const PROPOSALS_COMPARISON: ComparisonSpec<ProposalsModule, Fixture, Step> = {
  setup: (module, attempt) => new Fixture(new LeaderUnderTest(attempt, module)),
  generate: (random) => ({
    call: oneOf(random, random.integer(2) === 0 ? CALLS : ['propose', 'acknowledged', 'answered', 'overtakes']),
    server: oneOf(random, SERVERS),
    back: oneOf(random, [0, 0, 0, 1, 2]),
    name: oneOf(random, NAMES),
  }),
  sequences: 2000,
  gapOf: ({ call }) => GAPS[call],
  apply: (table, step) => table.apply(step),
  observe: ({ leader }) => ({
    'the effects': leader.drainEffects(),
    'the outstanding proposals': leader.pending,
    'the zxid of a PING': leader.proposals.pingZxid,
  }),
  simplify: (step) => [
    ...(step.back > 0 ? [{ ...step, back: 0 }] : []),
    ...(step.name === 'alice' ? [] : [{ ...step, name: 'alice' }]),
  ],
};
