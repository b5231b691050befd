/**
 * Conformance tests for watches, run against both Zoowalk and Apache ZooKeeper: which changes trigger which watches,
 * how often, and how notifications are ordered relative to replies.
 */
import { expect, test } from 'vitest';
import { EventType, KeeperState } from '#06-network-protocol/event-types.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import {
  createNode,
  createRequest,
  deleteNode,
  deleteRequest,
  exists,
  OPEN_ACL,
  setData,
  setDataRequest,
} from '#tests/clients/requests.js';
import { describeReleases, describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

const { NodeCreated, NodeDeleted, NodeDataChanged, NodeChildrenChanged } = EventType;

/** The addWatch modes. */
const PERSISTENT = 0;
const RECURSIVE = 1;

/** The watcher types for checkWatches and removeWatches. */
const CHILDREN = 1;
const DATA = 2;
const ANY = 3;

type Event = [type: number, path: string | null];

/** The notifications that a session has received since the last call, in order. */
async function drainEvents(session: RawSession): Promise<Event[]> {
  return (await session.drainNotifications()).map(({ type, path }) => [type, path]);
}

const watchData = (session: RawSession, path: string) => session.ok('getData', { path, watch: true });
const watchExists = (session: RawSession, path: string) => exists(session, path, true);
const watchChildren = (session: RawSession, path: string) => session.ok('getChildren', { path, watch: true });
const watchChildren2 = (session: RawSession, path: string) => session.ok('getChildren2', { path, watch: true });
const addWatch = (session: RawSession, path: string, mode: number) => session.ok('addWatch', { path, mode });

describeServers('a standard watch', (server) => {
  const running = useSharedServer(server);

  type Action = (session: RawSession, path: string) => Promise<unknown>;
  const createTarget: Action = (session, path) => createNode(session, path);
  const setTargetData: Action = (session, path) => setData(session, path, 'x');
  const deleteTarget: Action = (session, path) => deleteNode(session, path);
  const setTargetAcl: Action = (session, path) => session.ok('setACL', { path, acl: [...OPEN_ACL], version: -1 });
  const createChild: Action = (session, path) => createNode(session, `${path}/kid`);
  const createTargetAndChild: Action = async (session, path) => {
    await createTarget(session, path);
    await createChild(session, path);
  };
  const noop: Action = async () => {};

  const cases: { title: string; before: Action; watch: Action; change: Action; events: (path: string) => Event[] }[] = [
    {
      title: 'set by getData fires on setData',
      before: createTarget,
      watch: watchData,
      change: setTargetData,
      events: (path) => [[NodeDataChanged, path]],
    },
    {
      title: 'set by getData fires on delete',
      before: createTarget,
      watch: watchData,
      change: deleteTarget,
      events: (path) => [[NodeDeleted, path]],
    },
    {
      title: 'set by getData does not fire on a child create',
      before: createTarget,
      watch: watchData,
      change: createChild,
      events: () => [],
    },
    {
      title: 'set by getData does not fire on setACL',
      before: createTarget,
      watch: watchData,
      change: setTargetAcl,
      events: () => [],
    },
    {
      title: 'set by exists fires on setData',
      before: createTarget,
      watch: watchExists,
      change: setTargetData,
      events: (path) => [[NodeDataChanged, path]],
    },
    {
      title: 'set by exists fires on delete',
      before: createTarget,
      watch: watchExists,
      change: deleteTarget,
      events: (path) => [[NodeDeleted, path]],
    },
    {
      title: 'set by exists fires on create',
      before: noop,
      watch: watchExists,
      change: createTarget,
      events: (path) => [[NodeCreated, path]],
    },
    {
      title: 'set by getChildren fires on a child create',
      before: createTarget,
      watch: watchChildren,
      change: createChild,
      events: (path) => [[NodeChildrenChanged, path]],
    },
    {
      title: 'set by getChildren fires on a child delete',
      before: createTargetAndChild,
      watch: watchChildren,
      change: (session, path) => deleteNode(session, `${path}/kid`),
      events: (path) => [[NodeChildrenChanged, path]],
    },
    {
      title: 'set by getChildren fires on delete',
      before: createTarget,
      watch: watchChildren,
      change: deleteTarget,
      events: (path) => [[NodeDeleted, path]],
    },
    {
      title: 'set by getChildren does not fire on setData',
      before: createTarget,
      watch: watchChildren,
      change: setTargetData,
      events: () => [],
    },
    {
      title: "set by getChildren does not fire on a child's setData",
      before: createTargetAndChild,
      watch: watchChildren,
      change: (session, path) => setData(session, `${path}/kid`, 'x'),
      events: () => [],
    },
    {
      title: 'set by getChildren does not fire on a grandchild create',
      before: createTargetAndChild,
      watch: watchChildren,
      change: (session, path) => createNode(session, `${path}/kid/kid`),
      events: () => [],
    },
    {
      title: 'set by getChildren2 fires on a child create',
      before: createTarget,
      watch: watchChildren2,
      change: createChild,
      events: (path) => [[NodeChildrenChanged, path]],
    },
    {
      title: 'on both data and children fires once on delete',
      before: createTarget,
      watch: async (session, path) => [await watchData(session, path), await watchChildren(session, path)],
      change: deleteTarget,
      events: (path) => [[NodeDeleted, path]],
    },
    {
      title: 'that is set twice fires once',
      before: createTarget,
      watch: async (session, path) => [await watchData(session, path), await watchExists(session, path)],
      change: setTargetData,
      events: (path) => [[NodeDataChanged, path]],
    },
    {
      title: 'fires only once for several changes',
      before: createTarget,
      watch: watchData,
      change: async (session, path) => [
        await setTargetData(session, path),
        await setTargetData(session, path),
        await deleteTarget(session, path),
      ],
      events: (path) => [[NodeDataChanged, path]],
    },
  ];
  for (const [number, { title, before, watch, change, events }] of cases.entries()) {
    test(title, async () => {
      using watcher = await openSession(running.port);
      using other = await openSession(running.port);
      const path = `/standard-${number}`;
      await before(other, path);
      await watch(watcher, path);
      await change(other, path);
      expect(await drainEvents(watcher)).toEqual(events(path));
      proves('WM-1', 'WM-2', 'WM-3', 'WM-4', 'WE-1');
    });
  }

  test('is not set by getData on a missing node', async () => {
    using session = await openSession(running.port);
    expect((await session.call('getData', { path: '/unset', watch: true })).err).toBe(-101);
    await createNode(session, '/unset');
    expect(await drainEvents(session)).toEqual([]);
    proves('WM-1');
  });

  test('on a node fires before the child watch on its parent', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    await createNode(other, '/order');
    await watchChildren(watcher, '/order');
    await watchExists(watcher, '/order/kid');
    await createNode(other, '/order/kid');
    expect(await drainEvents(watcher)).toEqual([
      [NodeCreated, '/order/kid'],
      [NodeChildrenChanged, '/order'],
    ]);
    await watchChildren(watcher, '/order');
    await watchData(watcher, '/order/kid');
    await deleteNode(other, '/order/kid');
    expect(await drainEvents(watcher)).toEqual([
      [NodeDeleted, '/order/kid'],
      [NodeChildrenChanged, '/order'],
    ]);
    proves('WM-2');
  });

  test('a notification has xid -1, no error and the state SyncConnected', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/header');
    await watchData(session, '/header');
    const { zxid } = await session.call('setData', setDataRequest('/header', 'x'));
    const { header, type, state, path } = await session.nextNotification();
    expect({ type, state, path }).toEqual({ type: NodeDataChanged, state: KeeperState.SyncConnected, path: '/header' });
    expect(header).toEqual({ xid: -1, zxid: server.has('3.9.0') ? zxid : -1n, err: 0 });
    proves('XID-1', 'WE-1', 'WE-2', 'DV-01', 'JR-37');
  });

  test('a session receives the notification for its own write before the reply', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/own');
    await watchData(session, '/own');
    const xid = session.send('setData', setDataRequest('/own', 'x'));
    const next = session.send('exists', { path: '/own', watch: false });
    await session.reply();
    await session.reply();
    expect(session.transcript.slice(-3)).toEqual(['event /own', `reply ${xid}`, `reply ${next}`]);
    proves('FR-05', 'CL-18');
  });

  test('a session receives the notification before it can read the new data', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    await createNode(other, '/seen');
    await watchData(watcher, '/seen');
    other.send('setData', setDataRequest('/seen', 'x'));
    let version = 0;
    while (version === 0) version = (await watcher.ok('getData', { path: '/seen', watch: false })).stat.version;
    expect(watcher.transcript.at(-2)).toBe('event /seen');
    proves('CL-18');
  });

  test('a read that sees the new data sets a watch for the next change', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/again');
    session.send('getData', { path: '/again', watch: true });
    session.send('setData', setDataRequest('/again', '1'));
    session.send('getData', { path: '/again', watch: true });
    session.send('setData', setDataRequest('/again', '2'));
    for (let i = 0; i < 4; i++) await session.reply();
    expect(session.transcript.slice(-6)).toEqual([
      'reply 2',
      'event /again',
      'reply 3',
      'reply 4',
      'event /again',
      'reply 5',
    ]);
    proves('WM-4', 'FR-05');
  });

  test('a multi fires watches in step order, and a failed multi fires none', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    await createNode(other, '/multi');
    await createNode(other, '/multi/a');
    await watchData(watcher, '/multi/a');
    await watchExists(watcher, '/multi/b');
    await watchChildren(watcher, '/multi');
    await other.ok('multi', [
      { type: OpCode.create, record: createRequest('/multi/b') },
      { type: OpCode.setData, record: setDataRequest('/multi/a', 'x') },
      { type: OpCode.delete, record: deleteRequest('/multi/b') },
    ]);
    expect(await drainEvents(watcher)).toEqual([
      [NodeCreated, '/multi/b'],
      [NodeChildrenChanged, '/multi'],
      [NodeDataChanged, '/multi/a'],
    ]);
    await watchData(watcher, '/multi/a');
    const failed = await other.ok('multi', [
      { type: OpCode.setData, record: setDataRequest('/multi/a', 'y') },
      { type: OpCode.delete, record: deleteRequest('/multi/none') },
    ]);
    expect(failed.map((result) => result.type)).toEqual([OpCode.error, OpCode.error]);
    expect(await drainEvents(watcher)).toEqual([]);
    proves('WM-2', 'PR-04');
  });

  test('is removed with its connection, even if the session survives', async () => {
    using before = await openSession(running.port);
    await createNode(before, '/gone');
    await watchData(before, '/gone');
    using after = await openSession(running.port, { sessionId: before.id, password: before.password });
    await setData(after, '/gone', 'x');
    expect(await drainEvents(after)).toEqual([]);
    proves('WM-11');
  });

  test("fires when a closed session's ephemeral node is deleted", async () => {
    using watcher = await openSession(running.port);
    using closing = await openSession(running.port);
    await createNode(watcher, '/home');
    await createNode(closing, '/home/brief', { flags: 1 });
    await watchData(watcher, '/home/brief');
    await watchChildren(watcher, '/home');
    await closing.close();
    expect(await drainEvents(watcher)).toEqual([
      [NodeDeleted, '/home/brief'],
      [NodeChildrenChanged, '/home'],
    ]);
    proves('WM-3');
  });
});

describeReleases('addWatch', (server) => {
  const running = useSharedServer(server);

  test('a persistent watch fires on every change to the node or its list of children', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    expect(await addWatch(watcher, '/p', PERSISTENT)).toEqual({ err: 0 });
    await createNode(other, '/p');
    await setData(other, '/p', '1');
    await setData(other, '/p', '2');
    await createNode(other, '/p/kid');
    await setData(other, '/p/kid', '1');
    await deleteNode(other, '/p/kid');
    await deleteNode(other, '/p');
    await createNode(other, '/p');
    expect(await drainEvents(watcher)).toEqual([
      [NodeCreated, '/p'],
      [NodeDataChanged, '/p'],
      [NodeDataChanged, '/p'],
      [NodeChildrenChanged, '/p'],
      [NodeChildrenChanged, '/p'],
      [NodeDeleted, '/p'],
      [NodeCreated, '/p'],
    ]);
    proves('WE-4', 'WM-1', 'WM-4', 'OP-29', 'JR-36', 'JR-38');
  });

  test('a recursive watch fires for every descendant, but never with NodeChildrenChanged', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    await addWatch(watcher, '/r', RECURSIVE);
    await createNode(other, '/r');
    await createNode(other, '/r/a');
    await createNode(other, '/r/a/b');
    await setData(other, '/r/a/b', '1');
    await deleteNode(other, '/r/a/b');
    await createNode(other, '/right-beside');
    await deleteNode(other, '/r/a');
    expect(await drainEvents(watcher)).toEqual([
      [NodeCreated, '/r'],
      [NodeCreated, '/r/a'],
      [NodeCreated, '/r/a/b'],
      [NodeDataChanged, '/r/a/b'],
      [NodeDeleted, '/r/a/b'],
      [NodeDeleted, '/r/a'],
    ]);
    proves('WE-4', 'WM-4', 'OP-29');
  });

  test('an unknown mode is rejected with -5', async () => {
    using session = await openSession(running.port);
    expect((await session.call('addWatch', { path: '/mode', mode: 2 })).err).toBe(-5);
    proves('WE-4');
  });

  test('a standard and a persistent watch on the same path coexist from 3.9 on', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    await createNode(other, '/both');
    await addWatch(watcher, '/both', PERSISTENT);
    await watchData(watcher, '/both');
    await setData(other, '/both', '1');
    await setData(other, '/both', '2');
    const events = await drainEvents(watcher);
    // Before 3.9, the later watch replaces the earlier one.
    const times = server.has('3.9.0') ? 2 : 1;
    expect(events).toEqual(Array.from({ length: times }, () => [NodeDataChanged, '/both']));
    proves('WM-5', 'DV-05');
  });

  test('a client without READ permission is not notified', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    await addWatch(watcher, '/secret', PERSISTENT);
    const allButRead = [{ perms: 31 & ~1, id: { scheme: 'world', id: 'anyone' } }];
    await createNode(other, '/secret', { acl: allButRead });
    await setData(other, '/secret', 'x');
    const leaked = [NodeCreated, NodeDataChanged].map((type) => [type, '/secret']);
    expect(await drainEvents(watcher)).toEqual(server.has('3.8.4/3.9.2') ? [] : leaked);
    proves('WE-6', 'WE-7', 'DV-02');
  });

  test('exists requires READ permission', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/no-read', { acl: [{ perms: 31 & ~1, id: { scheme: 'world', id: 'anyone' } }] });
    const { err } = await session.call('exists', { path: '/no-read', watch: false });
    expect(err).toBe(server.has('3.8.4/3.9.2') ? -102 : 0);
    proves('AL-05', 'DV-02');
  });
});

describeServers('checkWatches and removeWatches', (server) => {
  const running = useSharedServer(server);
  const kinds = [CHILDREN, DATA, ANY];
  const matchingTypes = async (session: RawSession, path: string): Promise<number[]> => {
    const types: number[] = [];
    for (const type of kinds) if ((await session.call('checkWatches', { path, type })).err === 0) types.push(type);
    return types;
  };

  test('find a watch by path and type, or return -121', async () => {
    using session = await openSession(running.port);
    using other = await openSession(running.port);
    await createNode(session, '/check');
    expect((await session.call('checkWatches', { path: '/check', type: ANY })).err).toBe(-121);
    await watchData(session, '/check');
    expect(await matchingTypes(session, '/check')).toEqual([DATA, ANY]);
    await watchChildren(session, '/check');
    expect(await matchingTypes(session, '/check')).toEqual([CHILDREN, DATA, ANY]);
    // Before 3.9, the check also finds other clients' watches.
    expect(await matchingTypes(other, '/check')).toEqual(server.has('3.9.0') ? [] : [CHILDREN, DATA, ANY]);
    proves('OP-17', 'WE-3', 'ER-27', 'JR-48');
  });

  for (const [type, remainingTypes] of [
    [CHILDREN, [DATA, ANY]],
    [DATA, [CHILDREN, ANY]],
    [ANY, []],
  ] as const) {
    test(`removeWatches with type ${type} removes only watches of that type`, async () => {
      using session = await openSession(running.port);
      const path = `/remove-${type}`;
      await createNode(session, path);
      await watchData(session, path);
      await watchChildren(session, path);
      expect((await session.call('removeWatches', { path, type })).err).toBe(0);
      expect(await matchingTypes(session, path)).toEqual(remainingTypes);
      expect((await session.call('removeWatches', { path, type })).err).toBe(-121);
      await setData(session, path, 'x');
      await createNode(session, `${path}/kid`);
      const events: Event[] = [];
      if (remainingTypes.includes(DATA as never)) events.push([NodeDataChanged, path]);
      if (remainingTypes.includes(CHILDREN as never)) events.push([NodeChildrenChanged, path]);
      expect(await drainEvents(session)).toEqual(events);
      proves('OP-18', 'WE-3', 'WM-6', 'ER-27', 'JR-49');
    });
  }

  test('wchs counts data watches, their connections and their paths', async () => {
    using session = await openSession(running.port);
    const before = await sendFourLetterWord(running.port, 'wchs');
    expect(before).toMatch(/^\d+ connections watching \d+ paths\nTotal watches:\d+\n$/);
    await createNode(session, '/counted');
    await watchData(session, '/counted');
    await watchExists(session, '/not-counted-yet');
    await watchChildren(session, '/counted');
    using other = await openSession(running.port);
    await watchData(other, '/counted');
    const [connections, paths, total] = numbersIn(await sendFourLetterWord(running.port, 'wchs'));
    const [connectionsBefore = 0, pathsBefore = 0, totalBefore = 0] = numbersIn(before);
    expect([connections, paths, total]).toEqual([connectionsBefore + 2, pathsBefore + 2, totalBefore + 3]);
    proves('FL-13');
  });

  const numbersIn = (text: string): number[] => [...text.matchAll(/\d+/g)].map(Number);
});

describeServers('setWatches', (server) => {
  const running = useSharedServer(server);
  const noWatches = { dataWatches: [], existWatches: [], childWatches: [] };

  /** Builds a tree with nodes that are unchanged, changed, deleted and created after the returned zxid. */
  async function prepare(session: RawSession, base: string): Promise<Zxid> {
    await createNode(session, base);
    for (const name of ['same', 'changed', 'gone', 'late-gone']) await createNode(session, `${base}/${name}`);
    const { zxid } = await session.call('ping', null);
    await setData(session, `${base}/changed`, 'x');
    await createNode(session, `${base}/changed/kid`);
    await deleteNode(session, `${base}/gone`);
    await createNode(session, `${base}/new`);
    return zxid;
  }

  test('data watches fire for missed changes and are otherwise registered again', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    const relativeZxid = await prepare(other, '/d');
    const dataWatches = ['/d/same', '/d/changed', '/d/gone'];
    expect((await watcher.call('setWatches', { ...noWatches, relativeZxid, dataWatches })).err).toBe(0);
    expect(await drainEvents(watcher)).toEqual([
      [NodeDataChanged, '/d/changed'],
      [NodeDeleted, '/d/gone'],
    ]);
    await setData(other, '/d/changed', 'y');
    await setData(other, '/d/same', 'y');
    expect(await drainEvents(watcher), 'a watch that fired immediately must not be registered again').toEqual([
      [NodeDataChanged, '/d/same'],
    ]);
    proves('WE-5', 'OP-24', 'JR-08');
  });

  test('exist watches fire if the node exists', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    const relativeZxid = await prepare(other, '/e');
    const existWatches = ['/e/new', '/e/gone'];
    expect((await watcher.call('setWatches', { ...noWatches, relativeZxid, existWatches })).err).toBe(0);
    expect(await drainEvents(watcher)).toEqual([[NodeCreated, '/e/new']]);
    await createNode(other, '/e/gone');
    expect(await drainEvents(watcher)).toEqual([[NodeCreated, '/e/gone']]);
    proves('WE-5');
  });

  test('child watches fire if the children changed or the node was deleted', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    const relativeZxid = await prepare(other, '/c');
    const childWatches = ['/c/same', '/c/changed', '/c/gone'];
    expect((await watcher.call('setWatches', { ...noWatches, relativeZxid, childWatches })).err).toBe(0);
    expect(await drainEvents(watcher)).toEqual([
      [NodeChildrenChanged, '/c/changed'],
      [NodeDeleted, '/c/gone'],
    ]);
    await createNode(other, '/c/same/kid');
    expect(await drainEvents(watcher)).toEqual([[NodeChildrenChanged, '/c/same']]);
    proves('WE-5');
  });

  test('missed events carry no zxid, and Zoowalk sends them only to clients with READ permission', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    const relativeZxid = await prepare(other, '/z');
    await other.ok('setACL', {
      path: '/z/changed',
      acl: [{ perms: 30, id: { scheme: 'world', id: 'anyone' } }],
      version: -1,
    });
    const dataWatches = ['/z/changed', '/z/gone'];
    expect((await watcher.call('setWatches', { ...noWatches, relativeZxid, dataWatches })).err).toBe(0);
    const events = await watcher.drainNotifications();
    expect(events.map(({ header }) => header.zxid)).toEqual(events.map(() => -1n));
    const paths = server.name === 'zoowalk' ? ['/z/gone'] : ['/z/changed', '/z/gone'];
    expect(events.map(({ path }) => path)).toEqual(paths);
    proves('WE-8');
  });

  test('the notifications precede the reply', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    const relativeZxid = await prepare(other, '/o');
    const { err } = await watcher.call('setWatches', { ...noWatches, relativeZxid, dataWatches: ['/o/changed'] });
    expect(err).toBe(0);
    expect(watcher.transcript).toEqual(['event /o/changed', 'reply 1']);
    proves('WE-5', 'FR-05');
  });

  test('setWatches2 restores persistent and recursive watches, but not the events that they missed', async () => {
    using watcher = await openSession(running.port);
    using other = await openSession(running.port);
    const relativeZxid = await prepare(other, '/2');
    const request = {
      ...noWatches,
      relativeZxid,
      dataWatches: ['/2/changed'],
      persistentWatches: ['/2/changed', '/2/same', '/2/gone'],
      persistentRecursiveWatches: ['/2/new'],
    };
    expect((await watcher.call('setWatches2', request)).err).toBe(0);
    expect(await drainEvents(watcher)).toEqual([[NodeDataChanged, '/2/changed']]);
    for (let i = 0; i < 2; i++) await setData(other, '/2/same', 'y');
    await createNode(other, '/2/new/kid');
    await createNode(other, '/2/gone');
    expect(await drainEvents(watcher)).toEqual([
      [NodeDataChanged, '/2/same'],
      [NodeDataChanged, '/2/same'],
      [NodeCreated, '/2/new/kid'],
      [NodeCreated, '/2/gone'],
    ]);
    proves('WE-5', 'OP-28', 'JR-09');
  });

  test('across reconnects, each change is notified exactly once and before any read that sees it', async () => {
    using other = await openSession(running.port);
    const names = Array.from({ length: 8 }, (_, i) => `/r/${i}`);
    await createNode(other, '/r');
    for (const path of names) await createNode(other, path);
    let watcher = await openSession(running.port);
    const { id, password } = watcher;
    for (const path of names) await watcher.ok('getData', { path, watch: true });
    /** The watches that are set and have not fired. */
    const armed = new Set(names);
    for (let round = 1; round <= 6; round++) {
      const { zxid: relativeZxid } = await watcher.call('ping', null);
      watcher[Symbol.dispose]();
      const changed = names.filter((_, i) => (i * round) % 3 === 0);
      for (const path of changed) await setData(other, path, `${round}`);
      watcher = await openSession(running.port, { sessionId: id, password, lastZxidSeen: relativeZxid });
      // Like a real client, send setWatches first and pipeline the reads behind it.
      const dataWatches = [...armed];
      watcher.send('setWatches', { ...noWatches, relativeZxid, dataWatches }, 1);
      for (const [i, path] of dataWatches.entries()) watcher.send('getData', { path, watch: true }, 2 + i);
      for (let i = 0; i <= dataWatches.length; i++) await watcher.reply();
      const missed = dataWatches.filter((path) => changed.includes(path));
      expect(watcher.transcript).toEqual([
        ...missed.map((path) => `event ${path}`),
        ...[0, ...dataWatches.keys()].slice(0, dataWatches.length + 1).map((_, i) => `reply ${1 + i}`),
      ]);
      // The reads have set the watches again.
      await drainEvents(watcher);
    }
    for (const path of names) await setData(other, path, 'last');
    expect(await drainEvents(watcher)).toEqual(names.map((path) => [NodeDataChanged, path]));
    expect(await drainEvents(watcher)).toEqual([]);
    watcher[Symbol.dispose]();
    proves('WE-5', 'WM-11', 'FR-05', 'HS-6');
  });
});
