/** The checks for lab 02, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */

import { TreeWatches, WatchManager, WatchMode } from '#02-watch/watch-manager.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { CREATOR_ALL_ACL } from '#06-network-protocol/znode/acls.js';
import { compared, simulated, unit } from '../runner/checks/checks.js';
import { WATCH_COMPARISON, WATCH_SITUATIONS } from './grade-calls.js';
import { ONE_SHOT, PERSISTENT_KINDS, WatchingClients } from './grade-clients.js';
import { EVENT_ZXID, expectNoReference, type Listener, listeners, namesOf } from './grade-watchers.js';

const { standard, persistent, recursive } = WatchMode;
const { NodeDataChanged } = EventType;

const INDEPENDENT_MODES =
  'A watcher can hold any combination of watch modes on a path, each independent of the others.';
const CONSISTENT_TABLES = 'The two tables are consistent, and a removed watch leaves no entry behind.';
const NOTIFIED_ONCE = 'A watcher is notified once per event, however many of its watches match.';
const ONE_SHOT_REMOVED = 'A one-shot watch is removed when it fires; persistent and recursive watches are not.';
const MATCHING_WATCHES = 'A change triggers exactly the watches that match it.';
const MATCHES_CONTRACT = 'Each method does what its doc comment specifies.';
const IN_ORDER = 'A client receives events in the order of the changes, with none lost or duplicated.';

type WatchCounts = Pick<WatchManager, 'watchCount' | 'pathCount' | 'watcherCount'>;
const countsOf = ({ watchCount, pathCount, watcherCount }: WatchCounts) => ({ watchCount, pathCount, watcherCount });

// ------------------------------------------------------------------------------------------ 02.1 adding a watch

unit({ gap: '02.1', name: 'a watch belongs to one watcher and one path', invariant: INDEPENDENT_MODES }, (attempt) => {
  const watches = attempt.construct('watches', WatchManager);
  const [bob, carol] = listeners('bob', 'carol') as [Listener, Listener];
  watches.add('/payout', bob);
  attempt.equal(watches.contains('/payout', bob), true);
  attempt.equal(watches.contains('/payout', carol), false);
  attempt.equal(watches.contains('/payout/leader', bob), false);
});

unit({ gap: '02.1', name: 'a watcher can hold several modes on one path', invariant: INDEPENDENT_MODES }, (attempt) => {
  const watches = attempt.construct('watches', WatchManager);
  const [bob] = listeners('bob') as [Listener];
  watches.add('/payout', bob, standard);
  watches.add('/payout', bob, persistent);
  attempt.equal(watches.contains('/payout', bob, standard), true);
  attempt.equal(watches.contains('/payout', bob, persistent), true);
  attempt.equal(watches.contains('/payout', bob, recursive), false);
  attempt.equal(watches.contains('/payout', bob, recursive | standard), true);
});

// ---------------------------------------------------------------------------------------- 02.2 removing watches

unit({ gap: '02.2', name: 'remove() returns whether the watch existed', invariant: CONSISTENT_TABLES }, (attempt) => {
  const watches = attempt.construct('watches', WatchManager);
  const [bob, carol] = listeners('bob', 'carol') as [Listener, Listener];
  watches.add('/payout', bob);
  watches.add('/payout', carol);
  attempt.equal(watches.remove('/payout', bob), true);
  attempt.equal(watches.remove('/payout', bob), false);
  attempt.equal(watches.contains('/payout', bob), false);
  attempt.equal(watches.contains('/payout', carol), true);
});

unit({ gap: '02.2', name: 'modes are removed independently', invariant: INDEPENDENT_MODES }, (attempt) => {
  const watches = attempt.construct('watches', WatchManager);
  const [bob] = listeners('bob') as [Listener];
  watches.add('/payout', bob, standard);
  watches.add('/payout', bob, persistent);
  attempt.equal(watches.remove('/payout', bob, recursive), false);
  attempt.equal(watches.remove('/payout', bob, standard), true);
  attempt.equal(watches.contains('/payout', bob, persistent), true);
  attempt.equal(watches.contains('/payout', bob, standard), false);
});

unit(
  { gap: '02.2', name: "removeWatcher() removes all of a connection's watches", invariant: CONSISTENT_TABLES },
  (attempt) => {
    const watches = attempt.construct('watches', WatchManager);
    const [bob, carol] = listeners('bob', 'carol') as [Listener, Listener];
    for (const path of ['/', '/payout', '/payout/leader']) watches.add(path, bob);
    watches.add('/payout', carol);
    watches.removeWatcher(bob);
    attempt.equal(countsOf(watches), { watchCount: 1, pathCount: 1, watcherCount: 1 }, 'the counts');
    attempt.equal(watches.contains('/payout', carol), true);
    expectNoReference(attempt, watches, bob);
  },
);

// ----------------------------------------------------------------------------- 02.3 finding a path's watchers

unit(
  { gap: '02.3', name: 'the watchers of a path are listed in registration order', invariant: MATCHING_WATCHES },
  (attempt) => {
    const watches = attempt.construct('watches', WatchManager);
    const [bob, carol, dave] = listeners('bob', 'carol', 'dave') as [Listener, Listener, Listener];
    watches.add('/payout/leader', bob);
    watches.add('/payout/leader', carol, persistent);
    watches.add('/payout/leader', dave, recursive);
    attempt.equal(namesOf(watches.watchersOf('/payout/leader')), ['bob', 'carol', 'dave']);
    attempt.equal(namesOf(watches.watchersOf('/payout/config')), []);
  },
);

unit({ gap: '02.3', name: 'only recursive watches match descendants', invariant: MATCHING_WATCHES }, (attempt) => {
  const watches = attempt.construct('watches', WatchManager);
  const [bob, carol, dave] = listeners('bob', 'carol', 'dave') as [Listener, Listener, Listener];
  watches.add('/payout', bob, recursive);
  watches.add('/payout', carol, persistent);
  watches.add('/payout/orders', dave, recursive);
  attempt.equal(namesOf(watches.watchersOf('/payout/orders/7')), ['dave', 'bob']);
  attempt.equal(namesOf(watches.watchersOf('/payout/config')), ['bob']);
});

// ---------------------------------------------------------------------------------------- 02.4 firing an event

unit({ gap: '02.4', name: 'a one-shot watch fires once', invariant: ONE_SHOT_REMOVED }, (attempt) => {
  const watches = attempt.construct('watches', WatchManager);
  const [bob] = listeners('bob') as [Listener];
  watches.add('/payout', bob);
  attempt.equal(namesOf(watches.trigger('/payout', NodeDataChanged, EVENT_ZXID, null)), ['bob']);
  attempt.equal(bob.drainEvents(), ['NodeDataChanged /payout'], "bob's events");
  attempt.equal(bob.lastEventZxid, EVENT_ZXID, "the zxid of bob's event");
  attempt.equal(namesOf(watches.trigger('/payout', NodeDataChanged, EVENT_ZXID, null)), []);
  attempt.equal(bob.drainEvents(), [], "bob's events after the second trigger");
});

unit({ gap: '02.4', name: 'persistent and recursive watches keep firing', invariant: ONE_SHOT_REMOVED }, (attempt) => {
  const watches = attempt.construct('watches', WatchManager);
  const [bob, carol] = listeners('bob', 'carol') as [Listener, Listener];
  watches.add('/payout/config', bob, persistent);
  watches.add('/payout/config', bob, standard);
  watches.add('/payout', carol, recursive);
  for (let i = 0; i < 2; i++) watches.trigger('/payout/config', NodeDataChanged, EVENT_ZXID, null);
  const twice = ['NodeDataChanged /payout/config', 'NodeDataChanged /payout/config'];
  attempt.equal(bob.drainEvents(), twice, "bob's events");
  attempt.equal(carol.drainEvents(), twice, "carol's events");
  attempt.equal(watches.contains('/payout/config', bob, standard), false);
});

unit(
  {
    gap: '02.4',
    name: 'a watch that is set during its notification fires on the next event',
    invariant: ONE_SHOT_REMOVED,
  },
  (attempt) => {
    const watches = attempt.construct('watches', WatchManager);
    const [bob] = listeners('bob') as [Listener];
    bob.onEvent = () => watches.add('/payout', bob);
    watches.add('/payout', bob);
    for (let i = 0; i < 3; i++) watches.trigger('/payout', NodeDataChanged, EVENT_ZXID, null);
    attempt.equal(bob.drainEvents().length, 3, "the number of bob's events");
  },
);

// ------------------------------------------------------------------------------ 02.5 mapping changes to events

unit(
  {
    gap: '02.5',
    name: "a create triggers the node's data watches and the parent's child watches",
    invariant: MATCHING_WATCHES,
  },
  (attempt) => {
    const watches = attempt.construct('watches', TreeWatches);
    const [bob, carol] = listeners('bob', 'carol') as [Listener, Listener];
    watches.data.add('/payout/leader', bob);
    watches.data.add('/payout', bob);
    watches.children.add('/payout', carol);
    watches.nodeCreated('/payout/leader', EVENT_ZXID, null, null);
    attempt.equal(
      bob.drainEvents(),
      ['NodeCreated /payout/leader'],
      "bob's events (data watches on the node and its parent)",
    );
    attempt.equal(carol.drainEvents(), ['NodeChildrenChanged /payout'], "carol's events (child watch on /payout)");
  },
);

unit({ gap: '02.5', name: 'a delete notifies each watcher once', invariant: NOTIFIED_ONCE }, (attempt) => {
  const watches = attempt.construct('watches', TreeWatches);
  const [bob, carol, dave] = listeners('bob', 'carol', 'dave') as [Listener, Listener, Listener];
  watches.data.add('/payout/leader', bob);
  watches.children.add('/payout/leader', bob);
  watches.children.add('/payout/leader', carol);
  watches.children.add('/payout', dave);
  watches.nodeDeleted('/payout/leader', EVENT_ZXID, null, null);
  attempt.equal(bob.drainEvents(), ['NodeDeleted /payout/leader'], "bob's events (data and child watches on the node)");
  attempt.equal(carol.drainEvents(), ['NodeDeleted /payout/leader'], "carol's events (child watch on the node)");
  attempt.equal(dave.drainEvents(), ['NodeChildrenChanged /payout'], "dave's events (child watch on /payout)");
});

unit(
  {
    gap: '02.5',
    name: 'a persistent watch fires for the node and for its list of children',
    invariant: MATCHING_WATCHES,
  },
  (attempt) => {
    const watches = attempt.construct('watches', TreeWatches);
    const [bob] = listeners('bob') as [Listener];
    watches.addPersistent('/payout', bob);
    watches.dataChanged('/payout', EVENT_ZXID, null);
    watches.nodeCreated('/payout/leader', EVENT_ZXID, null, null);
    attempt.equal(bob.drainEvents(), ['NodeDataChanged /payout', 'NodeChildrenChanged /payout'], "bob's events");
  },
);

// ---------------------------------------------------------------------------------------------- simulated server

simulated(
  { gap: '02.1', name: 'every kind of watch on a few overlapping paths', invariant: IN_ORDER, points: 3, seeds: 12 },
  async (attempt) => {
    const clients = await WatchingClients.of(attempt);
    await clients.runRandomChanges([...ONE_SHOT, ...PERSISTENT_KINDS], 60);
  },
);

simulated(
  {
    gap: '02.2',
    name: 'closed connections leave no watches behind',
    invariant: CONSISTENT_TABLES,
    points: 3,
    seeds: 6,
  },
  async (attempt) => {
    const clients = await WatchingClients.of(attempt);
    await clients.runRandomChanges([...ONE_SHOT, ...PERSISTENT_KINDS], 20);
    await clients.disconnectAll();
  },
);

simulated(
  {
    gap: '02.2',
    name: 'a client that reconnects after a partition receives each missed event once',
    invariant: IN_ORDER,
    points: 3,
    seeds: 6,
  },
  async (attempt) => {
    const clients = await WatchingClients.of(attempt);
    await clients.reconnectAfterPartition();
  },
);

simulated(
  {
    gap: '02.5',
    name: 'only clients with READ permission are notified',
    invariant: MATCHING_WATCHES,
    points: 2,
    seeds: 2,
  },
  async (attempt) => {
    const clients = await WatchingClients.of(attempt);
    await clients.checkReadPermission(CREATOR_ALL_ACL);
  },
);

compared(
  {
    gap: '02.5',
    name: 'random sequences of watch operations and events',
    invariant: MATCHES_CONTRACT,
    points: 2,
    situations: Object.values(WATCH_SITUATIONS),
  },
  WATCH_COMPARISON,
);
