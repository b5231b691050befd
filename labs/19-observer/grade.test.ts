import * as observers from '#19-observer/observer.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { OBSERVER_GAME } from './grade-calls.js';
import { type Ensemble, mastersIn, ObserverUnderTest } from './grade-observer.js';

const AS_PROMISED = 'Each method does what the comment above it says.';
const SPARED = 'The leader has as little to do with observers as there are followers that can do it.';
const TOLD = 'An observer is told what was decided. Nobody waits for it, and it waits for nobody.';
const ONE_HISTORY = 'An observer shows what is committed, each transaction once, in the order of all.';
const ALIVE = 'A session lasts as long as its client is heard, wherever that is.';

const THREE: Ensemble = { voters: 3, observers: 0, addresses: 1, leader: 3, port: 0, reconnectDelayMs: 0 };

function mastersOf(attempt: Attempt, ensemble: Ensemble): ReturnType<typeof mastersIn> {
  const port = ensemble.port > 0 ? `observerMasterPort is ${ensemble.port}` : 'there is no observerMasterPort';
  attempt.record(`observerMasterAddresses(a member of three servers, 3): ${port}`);
  return mastersIn(observers, ensemble);
}

// ------------------------------------------------------------------------------------ 19.1 where to hear it

unit({ gap: '19.1', name: 'without another port there is only the leader', invariant: SPARED }, (attempt) => {
  attempt.equal(mastersOf(attempt, THREE), { followers: [], leader: ['zoo3:2888'] });
});

unit({ gap: '19.1', name: 'followers come first, and the leader last', invariant: SPARED }, (attempt) => {
  const { followers, leader } = mastersOf(attempt, { ...THREE, port: 2191 });
  attempt.equal(followers, ['zoo1:2191', 'zoo2:2191'], 'the followers, in any order');
  attempt.equal(
    leader.map((text) => text.split(' ')[0]),
    ['zoo3:2888'],
    'what comes behind them',
  );
});

unit({ gap: '19.1', name: 'nobody hurries to a new leader', invariant: SPARED }, (attempt) => {
  const hasty = { ...THREE, reconnectDelayMs: 300 };
  attempt.record(
    'the highest random number comes up each time; observerReconnectDelayMs is 300, and syncLimit 5 ticks of 2 s',
  );
  attempt.equal(mastersOf(attempt, hasty).leader, ['zoo3:2888 after 299 ms'], 'the leader');
  attempt.equal(mastersOf(attempt, { ...hasty, port: 2191 }).leader, ['zoo3:2888 after 10299 ms'], 'the leader');
});

// ----------------------------------------------------------------------------------- 19.2 what is committed

unit({ gap: '19.2', name: 'what is committed takes effect before it is on the disk', invariant: TOLD }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  observer.informed(1);
  const done = observer.take();
  attempt.equal(done.includes('transaction 6 takes effect'), true, 'whether it takes effect');
});

unit({ gap: '19.2', name: 'a transaction that is missing is noticed', invariant: ONE_HISTORY }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  observer.informed(1);
  observer.take();
  observer.informed(3);
  observer.expectDone('something is missing: OutOfOrderError');
});

unit({ gap: '19.2', name: 'what is in the tree already is passed over', invariant: ONE_HISTORY }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  for (const count of [-1, 0]) observer.informed(count);
  observer.expectDone();
});

unit({ gap: '19.2', name: 'a disk that can’t keep up does not fill the memory', invariant: TOLD }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  for (const count of [1, 2]) observer.informed(count, true);
  observer.take();
  observer.informed(3);
  attempt.equal(observer.take().at(-1), 'the connection is given up: ChannelError', 'what comes of it last');
});

// ------------------------------------------------------------------- 19.3 what is heard, and what is answered

unit({ gap: '19.3', name: 'nothing is acknowledged', invariant: TOLD }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  observer.hears('inform', 1);
  attempt.equal(
    observer.take().filter((what) => what.startsWith('it sends')),
    [],
    'what is sent',
  );
});

unit({ gap: '19.3', name: 'what others vote on passes by', invariant: TOLD }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  for (const name of ['proposal', 'commit'] as const) observer.hears(name, 1);
  observer.expectDone();
});

unit({ gap: '19.3', name: 'answers go to who has asked', invariant: AS_PROMISED }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  for (const name of ['sync', 'revalidate'] as const) observer.hears(name, 1);
  observer.expectDone('the chain hears that it is in step', 'the chain hears of the session of alice');
});

unit({ gap: '19.3', name: 'what nobody knows ends the connection', invariant: AS_PROMISED }, (attempt) => {
  const observer = new ObserverUnderTest(attempt, observers);
  observer.hears('upToDate', 1);
  const disconnected = observer.take();
  attempt.equal(disconnected, ['the connection is given up: ChannelError'], 'what comes of it');

  const reconfigured = new ObserverUnderTest(attempt, observers);
  reconfigured.hears('informAndActivate', 1);
  const done = reconfigured.take();
  // The first starter had no INFORMANDACTIVATE. Disconnecting is also safe: synchronization then delivers the reconfig.
  if (done.join() === disconnected.join()) return;
  attempt.equal(done[0], 'the new configuration is activated', 'the first effect of INFORMANDACTIVATE');
  attempt.equal(done.includes('transaction 6 takes effect'), true, 'whether its transaction is applied');
});

// ----------------------------------------------------------------------------------- an ensemble, simulated

const TWO_OBSERVERS = { participants: 3, observers: 2, observerSource: 'either', clients: 3 } as const;

simulated(
  { gap: '19.2', name: 'clients of observers see what is committed', invariant: ONE_HISTORY, points: 2, seeds: 2 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { ...TWO_OBSERVERS, script: [] }),
);

const OBSERVERS = 12;

/** Three servers that vote, and observers that may learn from the followers. */
async function observersOfFollowers(attempt: SimulatedAttempt): Promise<SimulatedEnsemble> {
  const zoo = attempt.observe(
    new SimulatedEnsemble({ seed: attempt.seed, observers: OBSERVERS, peer: { observerMasterPort: 2191 } }),
  );
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  await zoo.simulation.runUntil(() => zoo.members.every(({ peer }) => peer?.report.isServing));
  return zoo;
}

simulated(
  { gap: '19.1', name: 'twelve observers spread over two followers', invariant: SPARED, points: 2, seeds: 1 },
  async (attempt) => {
    const zoo = await observersOfFollowers(attempt);
    for (const { machine, state } of zoo.members.slice(0, 3)) {
      const count = machine.logEntries.filter(({ message }) => /^synchronizing observer/.test(message)).length;
      const [isRight, expected] =
        state === 'leading'
          ? [count === 0, 'none at the leader']
          : [count > 0 && count < OBSERVERS, 'some, and not all'];
      if (!isRight) attempt.fail(expected, `${count} of ${OBSERVERS}`, `the observers that learn from ${machine.name}`);
    }
  },
);

simulated(
  { gap: '19.3', name: 'who only says that it lives keeps its session', invariant: ALIVE, points: 2, seeds: 1 },
  async (attempt) => {
    const zoo = attempt.observe(new SimulatedEnsemble({ seed: attempt.seed, observers: 1 }));
    await zoo.settle(zoo.startAll());
    await zoo.untilAgreed();
    const client = await zoo.settle(zoo.connect('alice', { to: 4, sessionTimeoutMs: 6000 }));
    attempt.record('alice is connected to the observer zoo4, and wants nothing for a minute');
    await zoo.simulation.runFor(60_000);
    attempt.equal(client.state, 'SyncConnected', 'what alice is');
  },
);

simulated(
  {
    gap: '19.2',
    name: 'whatever goes wrong, no promise is broken',
    invariant: 'Crashes, partitions, broken disks: the clients of observers see the same history as all others.',
    points: 4,
    seeds: 6,
  },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, TWO_OBSERVERS),
);

compared(
  { gap: '19.3', name: 'whatever an observer is told, in whatever order', invariant: AS_PROMISED, points: 3 },
  OBSERVER_GAME,
);
