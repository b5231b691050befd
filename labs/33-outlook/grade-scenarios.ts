/** The initial states from which the model runs, and the situations that the runs must reach. */
import type { Scenario } from './grade-state.js';

export const SITUATIONS = {
  sameEpoch: 'two leaders choose the same epoch',
  repeatedPromise: 'a follower had already accepted the epoch',
  staleLeader: 'a follower has accepted a higher epoch',
  followerAhead: 'a follower has a more recent history than the leader',
  divergedFollower: "a follower's history has diverged",
  behindSnapshot: "a follower is behind the leader's snapshot",
  newLeaderBeforeDisk: 'NEWLEADER arrives before the history is durable',
  inheritedProposal: 'a new leader commits a proposal of an earlier one',
  joinsDuringProposal: 'a follower joins while a proposal is outstanding',
  rejoinsWithProposal: 'a follower rejoins with an outstanding proposal',
  commitBeforeLeaderDisk: "a proposal commits before it is on the leader's disk",
} as const;

const scenarios = {
  fresh: { servers: [{}, {}, {}] },
  single: { servers: [{ history: '1:1' }], committed: '1:1' },
  even: { servers: [{}, {}, {}, {}] },
  five: { servers: [{}, {}, {}, {}, {}] },
  /** Its epoch is so late that a conversion to `number` rounds the counter of a zxid. */
  weighted: { servers: [3, 2, 1, 1, 0].map((weight) => ({ weight, currentEpoch: 1_000_000_000 })) },
  /** Failed elections have left different accepted epochs. */
  abandonedEpochs: {
    servers: [{ history: '1:1', acceptedEpoch: 2 }, { history: '1:1', acceptedEpoch: 9 }, { history: '1:1' }],
    committed: '1:1',
  },
  behind: {
    servers: [{ history: '1:1 1:2 1:3' }, { history: '1:1' }, { history: '1:1 1:2' }],
    committed: '1:1 1:2',
  },
  /** A former leader has a proposal that no other server saw. */
  uncommitted: {
    servers: [{ history: '1:1 2:1' }, { history: '1:1 1:2' }, { history: '1:1 2:1' }],
    committed: '1:1 2:1',
  },
  compacted: {
    servers: [{ history: '1:1 1:2 1:3', snapshotCount: 2 }, { history: '1:1' }, { history: '1:1 1:2 1:3' }],
    committed: '1:1 1:2 1:3',
  },
  /** The more recent history has the lower zxid. */
  emptyEpoch: {
    servers: [{ history: '1:1', currentEpoch: 2 }, { history: '1:1 1:2' }, { history: '1:1', currentEpoch: 2 }],
    committed: '1:1',
  },
} as const satisfies Record<string, Scenario>;

export const SCENARIOS: Readonly<Record<keyof typeof scenarios, Scenario>> = scenarios;
