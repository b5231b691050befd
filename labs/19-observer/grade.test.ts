import * as observers from '#19-observer/observer.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { compared, simulated, unit } from '../runner/checks/checks.js';
import { expectGuaranteesHoldInShortRun, expectSessionKept } from '../runner/checks/ensemble-checks.js';
import { EVEN_RUNS, withEvenEnsembles } from '../runner/checks/even-ensembles.js';
import { OBSERVER_COMPARISON, SITUATIONS } from './grade-calls.js';
import { LOAD_CASES, observeUnderLoad } from './grade-load.js';
import {
  expectAddresses,
  expectDelays,
  MASTER_SITUATIONS,
  MASTERS_COMPARISON,
  sampleMasters,
  THREE_VOTERS,
} from './grade-masters.js';
import { MAX_BACKLOG_BYTES, ObserverUnderTest, type PacketName } from './grade-observer.js';

const CONTRACT = 'Each method meets the contract in its doc comment.';
const FOLLOWERS_FIRST = 'Observers connect to the leader only if no follower can serve them.';
const NON_BLOCKING = 'An observer only learns of commits. No write waits for it, and it does not wait for its disk.';
const ONE_HISTORY = 'An observer applies each committed transaction once, in zxid order.';
const ALIVE = 'A session stays open as long as its client contacts any server.';

// ------------------------------------------------------------------------------------ 19.1 choose an observer master

const WITH_PORT = { ...THREE_VOTERS, port: 2191 };

unit(
  { gap: '19.1', name: 'without observerMasterPort, the leader is the only master', invariant: FOLLOWERS_FIRST },
  (attempt) => {
    const samples = sampleMasters(attempt, observers, THREE_VOTERS);
    expectAddresses(attempt, samples, THREE_VOTERS);
    expectDelays(attempt, samples, THREE_VOTERS);
  },
);

unit({ gap: '19.1', name: 'followers come first, and the leader last', invariant: FOLLOWERS_FIRST }, (attempt) => {
  expectAddresses(attempt, sampleMasters(attempt, observers, WITH_PORT), WITH_PORT);
});

unit(
  { gap: '19.1', name: 'an observer waits before it connects to the leader', invariant: FOLLOWERS_FIRST },
  (attempt) => {
    for (const base of [THREE_VOTERS, WITH_PORT]) {
      const ensemble = { ...base, reconnectDelayMs: 300 };
      expectDelays(attempt, sampleMasters(attempt, observers, ensemble), ensemble);
    }
  },
);

// ----------------------------------------------------------------------------------- 19.2 apply an INFORM

unit(
  { gap: '19.2', name: 'a transaction is applied without waiting for the disk', invariant: NON_BLOCKING },
  (attempt) => {
    const observer = new ObserverUnderTest(attempt, observers);
    observer.processInform(6);
    const effects = observer.drainEffects();
    attempt.equal(effects.includes('transaction 6 is applied'), true, 'whether it is applied');
  },
);

unit({ gap: '19.2', name: 'a gap in the zxids is detected', invariant: ONE_HISTORY }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  observer.processInform(6);
  observer.drainEffects();
  observer.processInform(8);
  observer.expectEffects('throws OutOfOrderError');
});

unit(
  { gap: '19.2', name: 'a transaction that the snapshot contained is skipped', invariant: ONE_HISTORY },
  (attempt) => {
    const observer = new ObserverUnderTest(attempt, observers);
    for (const counter of [4, 5]) observer.processInform(counter);
    observer.expectEffects();
  },
);

unit({ gap: '19.2', name: 'the backlog for a slow disk is bounded', invariant: NON_BLOCKING }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  for (const counter of [6, 7]) observer.processInform(counter, MAX_BACKLOG_BYTES / 2);
  observer.drainEffects();
  observer.processInform(8);
  attempt.equal(observer.drainEffects().at(-1), 'throws ChannelError', 'the last effect');
});

// ------------------------------------------------------------------- 19.3 dispatch packets

unit({ gap: '19.3', name: 'an observer sends no ACK', invariant: NON_BLOCKING }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  observer.processPacket('inform', 6);
  attempt.equal(
    observer.drainEffects().filter((effect) => effect.startsWith('it sends')),
    [],
    'the packets sent',
  );
});

unit({ gap: '19.3', name: 'PROPOSAL and COMMIT are ignored', invariant: NON_BLOCKING }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  for (const name of ['proposal', 'commit'] as const) observer.processPacket(name, 6);
  observer.expectEffects();
});

unit({ gap: '19.3', name: 'SYNC and REVALIDATE replies reach the request chain', invariant: CONTRACT }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  for (const name of ['sync', 'revalidate'] as const) observer.processPacket(name, 6);
  observer.expectEffects('the request chain gets a sync reply', 'the request chain gets a revalidation for alice');
});

unit({ gap: '19.3', name: 'an unexpected packet closes the connection', invariant: CONTRACT }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  observer.processPacket('upToDate', 6);
  observer.expectEffects('throws ChannelError');
});

unit({ gap: '19.3', name: 'a reconfiguration is activated before it is applied', invariant: CONTRACT }, (attempt) => {
  const effectsOf = (name: PacketName, counter: number): string[] => {
    const observer = new ObserverUnderTest(attempt, observers);
    observer.processPacket(name, counter);
    return observer.drainEffects();
  };
  for (const counter of [6, 5, 7]) {
    const expected = ['the new configuration is activated', ...effectsOf('inform', counter)];
    attempt.equal(effectsOf('informAndActivate', counter), expected, 'the effects');
  }
  attempt.equal(effectsOf('commitAndActivate', 6), [], 'the effects');
});

// ----------------------------------------------------------------------------------- simulated ensembles

const TWO_OBSERVERS = { participants: 3, observers: 2, observerSource: 'either', clients: 3 } as const;

simulated(
  { gap: '19.2', name: 'clients of observers read committed data', invariant: ONE_HISTORY, points: 2, seeds: 2 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { ...TWO_OBSERVERS, script: [] }),
);

const OBSERVERS = 12;
/** A random choice puts all observers on one follower once in 2,048 ensembles, so the check then tries other seeds. */
const MAX_ENSEMBLES = 3;

interface VoterLoad {
  readonly name: string;
  readonly isLeader: boolean;
  /** How many observers replicate from it. */
  readonly count: number;
}

const createEnsemble = (seed: number): SimulatedEnsemble =>
  new SimulatedEnsemble({ seed, observers: OBSERVERS, peer: { observerMasterPort: 2191 } });

/** Starts three voters, and observers that may use the followers as masters. */
async function countObservers(zoo: SimulatedEnsemble): Promise<VoterLoad[]> {
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  await zoo.simulation.runUntil(() => zoo.members.every(({ peer }) => peer?.report.isServing));
  return zoo.members.slice(0, 3).map(({ machine, state, peer }) => ({
    name: machine.name,
    isLeader: state === 'leading',
    count: peer?.server?.chain.report?.observers?.length ?? 0,
  }));
}

const unevenFollower = (voters: readonly VoterLoad[]): VoterLoad | undefined =>
  voters.find(({ isLeader, count }) => !isLeader && (count === 0 || count >= OBSERVERS));

simulated(
  { gap: '19.1', name: 'twelve observers spread over two followers', invariant: FOLLOWERS_FIRST, points: 2, seeds: 1 },
  async (attempt) => {
    const voters = await countObservers(attempt.observe(createEnsemble(attempt.seed)));
    const fail = (expected: string, { name, count }: VoterLoad): never =>
      attempt.fail(expected, `${count} of ${OBSERVERS}`, `the observers connected to ${name}`);
    for (const voter of voters) if (voter.isLeader && voter.count > 0) fail('none at the leader', voter);
    const uneven = unevenFollower(voters);
    if (uneven === undefined) return;
    for (let index = 1; index < MAX_ENSEMBLES; index++)
      if (!unevenFollower(await countObservers(createEnsemble(attempt.seed + index)))) return;
    fail('some, but not all', uneven);
  },
);

simulated(
  { gap: '19.3', name: 'a client that only pings keeps its session', invariant: ALIVE, points: 2, seeds: 1 },
  async (attempt) => {
    const zoo = attempt.observe(new SimulatedEnsemble({ seed: attempt.seed, observers: 1 }));
    await zoo.settle(zoo.startAll());
    await zoo.untilAgreed();
    const client = await zoo.settle(zoo.connect('alice', { to: 4, sessionTimeoutMs: 6000 }));
    attempt.record('alice is connected to the observer zoo4, and is idle for a minute');
    await zoo.simulation.runFor(60_000);
    expectSessionKept(attempt, zoo, client);
  },
);

simulated(
  {
    gap: '19.2',
    name: 'all guarantees hold under random faults',
    invariant:
      'Despite crashes, partitions and disk faults, the clients of observers see the same history as all others.',
    points: 3,
    seeds: 6 + EVEN_RUNS,
  },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, withEvenEnsembles(attempt.seed, 6, TWO_OBSERVERS)),
);

simulated(
  {
    gap: '19.2',
    name: 'an observer keeps working although its disk is never idle',
    invariant: NON_BLOCKING,
    seeds: LOAD_CASES,
  },
  observeUnderLoad,
);

compared(
  {
    gap: '19.3',
    name: 'any sequence of packets',
    invariant: CONTRACT,
    points: 3,
    situations: Object.values(SITUATIONS),
  },
  OBSERVER_COMPARISON,
);

compared(
  { gap: '19.1', name: 'any ensemble and settings', invariant: CONTRACT, situations: Object.values(MASTER_SITUATIONS) },
  MASTERS_COMPARISON,
);
