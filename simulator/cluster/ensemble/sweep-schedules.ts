/** The schedules of the sweep. By 300 ms, the last voter leads, and serves the first client and the operator. */
import type { EnsembleFault, EnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import type { ProtocolEvent } from '#simulator/cluster/ensemble/protocol-events.js';

export interface SweepSchedule extends Partial<EnsemblePlan> {
  readonly name: string;
  /** Each I/O step in this period gets a fault. */
  readonly windowMs: readonly [number, number];
}

type Kind = 'crash' | 'kill' | 'freeze' | 'isolate' | 'other disks stalled';

function fault(kind: Kind, server: number, forMs: number, atMs = 300): EnsembleFault {
  return { kind, server, atMs, forMs };
}

function when(event: ProtocolEvent, delayed: EnsembleFault, delayMs = 0): EnsembleFault {
  return { ...delayed, trigger: { event, every: 1, times: 1, delayMs } };
}

/** Saves the wait for a timeout and an election. */
function follow(server: number, rival: number, atMs: number): EnsembleFault {
  return { kind: 'wrong leader', server, rival, atMs, forMs: 0 };
}

/** The client resumes its session on any server. */
function restartClient(atMs: number): EnsembleFault {
  return { kind: 'client crash', client: 1, atMs, forMs: 0 };
}

const ISOLATION = fault('isolate', 3, 170);
const TAKEOVER = [follow(1, 2, 350), follow(3, 2, 500)];
/** Server 3 turns to 2 before the LEADERINFO of 1 arrives, so both choose the same epoch. */
const RIVALS = [
  follow(3, 1, 300),
  follow(2, 2, 300),
  when('acceptedEpoch is replaced', fault('isolate', 1, 150)),
  follow(3, 2, 450),
];
const UNSENT_RECONFIG = when('a leader proposes a reconfig', ISOLATION);

export const SWEEP_SCHEDULES: readonly SweepSchedule[] = [
  { name: 'DIFF', windowMs: [410, 440], faults: [fault('crash', 1, 100)] },
  { name: 'TRUNC', windowMs: [370, 400], faults: [fault('other disks stalled', 1, 80), fault('kill', 1, 10, 350)] },
  {
    name: 'SNAP',
    windowMs: [410, 445],
    features: ['small thresholds', 'large values'],
    faults: [fault('crash', 1, 100)],
  },
  {
    name: 'rival prospective leaders',
    windowMs: [600, 1100],
    clients: 0,
    faults: [...RIVALS, when('a learner begins to synchronize', follow(3, 1, 450), 1), follow(1, 2, 900)],
  },
  {
    name: 'a prospective leader that a later epoch has overtaken',
    windowMs: [1200, 1400],
    clients: 0,
    faults: [...RIVALS, follow(2, 3, 1200), follow(2, 1, 1250)],
  },
  {
    name: 'a deposed leader with clients',
    windowMs: [350, 520],
    clients: 2,
    faults: [when('a leader proposes', ISOLATION), ...TAKEOVER],
  },
  {
    name: 'an idle deposed leader, to which a follower returns',
    windowMs: [985, 1100],
    clients: 0,
    reconfigs: [],
    faults: [fault('isolate', 3, 50, 980), follow(1, 2, 985), follow(1, 3, 1030)],
  },
  {
    name: 'a pending reconfig',
    windowMs: [300, 320],
    observers: 1,
    reconfigs: [{ atMs: 300, joining: ['server.4=zoo4:2888:3888;2181'] }],
  },
  {
    name: 'a discarded reconfig, and a SNAP',
    windowMs: [505, 530],
    clients: 3,
    reconfigs: [{ atMs: 300, leaving: ['1'] }],
    faults: [UNSENT_RECONFIG, ...TAKEOVER],
  },
  {
    name: 'a discarded reconfig, and a DIFF in several parts',
    windowMs: [515, 535],
    seed: 6,
    features: ['small thresholds'],
    clients: 3,
    reconfigs: [{ atMs: 300, leaving: ['1'] }],
    faults: [UNSENT_RECONFIG, when('a proposed configuration is saved', fault('kill', 3, 200)), follow(1, 2, 350)],
  },
  {
    name: 'a follower that connects just before two reconfigs',
    windowMs: [410, 420],
    clients: 0,
    observers: 1,
    reconfigs: [
      { atMs: 420, leaving: ['4'] },
      { atMs: 420, leaving: ['1'] },
    ],
    faults: [fault('crash', 1, 100)],
  },
  {
    name: 'a session that moves from a paused observer to its master',
    windowMs: [545, 560],
    seed: 3,
    participants: 2,
    observers: 1,
    observerSource: 'followers',
    faults: [restartClient(450), fault('freeze', 3, 50, 500), restartClient(520)],
  },
  {
    name: "the leader's removal",
    windowMs: [300, 410],
    clients: 3,
    reconfigs: [{ atMs: 300, leaving: ['3'] }],
    faults: [fault('freeze', 1, 30, 313)],
  },
  {
    name: 'the promotion of an observer that the new quorum needs',
    windowMs: [600, 2800],
    participants: 1,
    observers: 1,
    clients: 0,
    features: ['a single voter allowed'],
    reconfigs: [{ atMs: 600, joining: ['server.2=zoo2:2888:3888;2181'] }],
  },
  {
    name: "the leader's new port",
    windowMs: [300, 320],
    participants: 2,
    reconfigs: [{ atMs: 300, joining: ['server.2=zoo2:2889:3888;2181'] }],
  },
];
