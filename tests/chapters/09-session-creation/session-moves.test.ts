/** Sessions that move to another server while a request from their previous connection is still on its way. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  type ZooKeeper,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

/** Starts an ensemble that server 3 leads, and creates /x. */
async function start(options: Partial<SimulatedEnsembleOptions> = {}, ids = [1, 2, 3]): Promise<SimulatedEnsemble> {
  const zoo = new SimulatedEnsemble({ seed: 1, ...options });
  await zoo.settle(Promise.all(ids.map((id) => zoo.member(id).start())));
  await zoo.simulation.runUntil(() => ids.every((id) => zoo.member(id).peer?.report.isServing));
  expect(zoo.leader?.id).toBe(3n);
  const setup = await zoo.settle(zoo.connect('setup', { to: 3 }));
  await zoo.settle(setup.create('/x'));
  await zoo.settle(setup.close());
  return zoo;
}

/** Resumes a session in a new process, whose xids start at 1 again. kazoo restarts them on every connection. */
const resume = (zoo: SimulatedEnsemble, client: ZooKeeper, name: string, to: number): Promise<ZooKeeper> =>
  zoo.connect(name, { to, session: { id: client.sessionId, password: client.sessionPassword } });

async function readX(zoo: SimulatedEnsemble): Promise<string> {
  const reader = await zoo.settle(zoo.connect('reader', { to: 3 }));
  return String((await zoo.settle(reader.getData('/x'))).data);
}

/** @returns a function that counts the chunks that contain `text` and have arrived on a link since this call */
function countArrivals(zoo: SimulatedEnsemble, from: string, to: string, text: string): () => number {
  let count = 0;
  zoo.simulation.onEvent((event) => {
    const isOnLink = event.kind === 'data' && event.from === from && event.to === to;
    if (isOnLink && Buffer.from(event.bytes).includes(text)) count++;
  });
  return () => count;
}

describe('a write with a reused xid gets its own result', () => {
  // All disks are slow. The session sends create /other (xid 1) through server 1, and its process dies. It is resumed
  // on server 2, and sends create /x (xid 1), which exists.
  test('if the earlier write is still uncommitted when the session moves', async () => {
    const zoo = await start();
    const { database } = zoo.member(3).peer ?? expect.unreachable();
    const first = await zoo.settle(zoo.connect('first', { to: 1 }));
    for (const { machine } of zoo.members) machine.stallDisk(1000);
    first.create('/other').catch(() => {});
    await zoo.simulation.runFor(50);
    expect(database.lastAppendedZxid).toBe(database.tree.lastProcessedZxid + 1n);
    zoo.simulation.machine('first').kill();

    const second = await zoo.settle(resume(zoo, first, 'second', 2));
    await expect(zoo.settle(second.create('/x'))).rejects.toThrow('NodeExists');
  });

  // A write with xid 2 is delayed between server 1 and the leader. The session is resumed on server 2, and sends a sync
  // (xid 1) and a write (xid 2). The leader gets the late write first, and commits its rejection.
  test('if the earlier write is rejected while a sync is pending', async () => {
    const zoo = await start();
    const { simulation } = zoo;
    const { tree } = zoo.member(2).peer?.database ?? expect.unreachable();
    const first = await zoo.settle(zoo.connect('first', { to: 1 }));
    await zoo.settle(first.exists('/x'));
    const releaseLateWrite = simulation.network.stallConnections('zoo1', 'zoo3');
    first.setData('/x', 'first').catch(() => {});
    await simulation.runFor(50);
    simulation.machine('first').kill();

    const second = await zoo.settle(resume(zoo, first, 'second', 2));
    const releaseSync = simulation.network.stallConnections('zoo2', 'zoo3');
    const replies = Promise.all([second.sync('/'), second.setData('/x', 'second')]);
    await simulation.runFor(50);
    const rejectionZxid = tree.lastProcessedZxid + 1n;
    releaseLateWrite();
    await simulation.runUntil(() => tree.lastProcessedZxid === rejectionZxid, { withinMs: 1000 });
    releaseSync();

    const [, stat] = await zoo.settle(replies);
    expect(stat).toMatchObject({ version: 1, mzxid: rejectionZxid + 1n });
    expect(await readX(zoo)).toBe('second');
  });
});

describe("a late write does not overwrite the session's later one", () => {
  // A write is delayed on its way to server 1. The session moves to server 2, writes again, and returns to server 1.
  // The late write arrives on the old connection after server 1 has sent REVALIDATE, and before the leader's reply.
  test('if it arrives on an old connection to the server that the session returns to', async () => {
    const zoo = await start();
    const { simulation } = zoo;
    const first = await zoo.settle(zoo.connect('first', { to: 1 }));
    const releaseLateWrite = simulation.network.stallConnections('first', 'zoo1');
    const releaseReply = simulation.network.stallConnections('zoo3', 'zoo1');
    first.setData('/x', 'first').catch(() => {});
    const second = await zoo.settle(resume(zoo, first, 'second', 2));
    await zoo.settle(second.setData('/x', 'second'));
    simulation.machine('second').kill();

    const third = resume(zoo, first, 'third', 1);
    expect(first.state).toBe('SyncConnected');
    // The first process must not reconnect and take the session back.
    first.on('suspended', () => simulation.machine('first').kill());
    await simulation.runFor(50);
    releaseLateWrite();
    await simulation.runFor(50);
    releaseReply();
    await zoo.settle(third);
    expect(await readX(zoo)).toBe('second');
  });

  // Server 1 admits one request at a time, and another client's write waits for the leader. The session's write queues
  // behind it. The session moves to server 2, writes again, and returns to server 1 before the queue moves.
  test('if it waits in a request throttler that does not drop stale requests', async () => {
    const zoo = await start({ server: { requestThrottleMaxRequests: 1, requestThrottleDropStale: false } });
    const { simulation } = zoo;
    const other = await zoo.settle(zoo.connect('other', { to: 1 }));
    const first = await zoo.settle(zoo.connect('first', { to: 1 }));
    const releaseCommit = simulation.network.stallConnections('zoo3', 'zoo1');
    const blocker = other.create('/other');
    await simulation.runFor(50);
    const arrivals = countArrivals(zoo, 'first', 'zoo1', 'first');
    first.setData('/x', 'first').catch(() => {});
    await simulation.runFor(50);
    expect([arrivals(), await readX(zoo)]).toEqual([1, '']);
    simulation.machine('first').kill();
    const second = await zoo.settle(resume(zoo, first, 'second', 2));
    await zoo.settle(second.setData('/x', 'second'));
    simulation.machine('second').kill();

    const third = resume(zoo, first, 'third', 1);
    await simulation.runFor(50);
    releaseCommit();
    await zoo.settle(Promise.all([blocker, third]));
    await simulation.runFor(500);
    expect(await readX(zoo)).toBe('second');
  });
});

// The closeSession waits in the throttler behind another client's write, while a second process resumes the session.
test.each([1, 3])('a late closeSession on server %i also disconnects the client that has resumed there', async (id) => {
  const zoo = await start({ server: { requestThrottleMaxRequests: 1 } });
  const { simulation } = zoo;
  const other = await zoo.settle(zoo.connect('other', { to: id }));
  const first = await zoo.settle(zoo.connect('first', { to: id }));
  for (const { machine } of zoo.members) if (machine.name !== `zoo${id}`) machine.freeze(300);
  const blocker = other.create('/other');
  await simulation.runFor(50);
  first.close().catch(() => {});
  await simulation.runFor(50);
  simulation.machine('first').kill();
  resume(zoo, first, 'second', id).catch(() => {});
  await zoo.settle(blocker);
  await simulation.runFor(100);

  const { peer } = zoo.member(id);
  expect(peer?.database.sessionTimeoutsMs.has(first.sessionId)).toBe(false);
  expect(peer?.server?.cnxns.connections.map(({ session }) => session?.id)).not.toContain(first.sessionId);
});

describe('when a session moves from an observer to its master', () => {
  /** Server 1 stays down, so that server 2 is the master of observer 4. */
  const startWithObserver = (server = {}): Promise<SimulatedEnsemble> =>
    start({ server, observers: 1, peer: { observerMasterPort: 2191 } }, [2, 3, 4]);

  // A write is delayed between the observer and its master. The session moves to the master and writes again. The
  // leader cannot tell the two servers apart.
  test('a late write through the observer neither overwrites a later one, nor harms other clients', async () => {
    const zoo = await startWithObserver();
    const { simulation } = zoo;
    const bystander = await zoo.settle(zoo.connect('bystander', { to: 4 }));
    const first = await zoo.settle(zoo.connect('first', { to: 4 }));
    const releaseLateWrite = simulation.network.stallConnections('zoo4', 'zoo2');
    first.setData('/x', 'first').catch(() => {});
    await simulation.runFor(50);
    simulation.machine('first').kill();
    const second = await zoo.settle(resume(zoo, first, 'second', 2));
    await zoo.settle(second.setData('/x', 'second'));

    const arrivals = countArrivals(zoo, 'zoo4', 'zoo2', 'first');
    releaseLateWrite();
    expect(await zoo.settle(bystander.create('/other'))).toBe('/other');
    expect([arrivals(), await readX(zoo)]).toEqual([1, 'second']);
  });

  test('a write with the same xid does not get the failure of the late one', async () => {
    const zoo = await startWithObserver();
    const { simulation } = zoo;
    const first = await zoo.settle(zoo.connect('first', { to: 4 }));
    const releaseLateWrite = simulation.network.stallConnections('zoo4', 'zoo2');
    first.setData('/x', 'first').catch(() => {});
    await simulation.runFor(50);
    simulation.machine('first').kill();
    const second = await zoo.settle(resume(zoo, first, 'second', 2));
    zoo.member(3).machine.stallDisk(100);
    releaseLateWrite();
    await simulation.runFor(20);
    expect(await zoo.settle(second.setData('/x', 'second'))).toMatchObject({ version: 1 });
  });

  // The write waits behind one that the leader's disk holds up for several pings.
  test("a late write in the observer's request throttler is discarded", async () => {
    const zoo = await startWithObserver({ requestThrottleMaxRequests: 1, requestThrottleDropStale: false });
    const { simulation } = zoo;
    const others = await zoo.settle(Promise.all(['a', 'b'].map((name) => zoo.connect(name, { to: 4 }))));
    const first = await zoo.settle(zoo.connect('first', { to: 4 }));
    zoo.member(3).machine.stallDisk(200);
    const blockers = others.map((other, i) => other.create(`/other${i}`));
    await simulation.runFor(50);
    first.setData('/x', 'first').catch(() => {});
    await simulation.runFor(50);
    simulation.machine('first').kill();
    await zoo.settle(resume(zoo, first, 'second', 2));
    zoo.member(3).machine.stallDisk(3000);
    await zoo.settle(Promise.all(blockers));
    await simulation.runFor(500);
    expect(await readX(zoo)).toBe('');
  });

  test("an observer that keeps the old connection open, as Apache's does, can soon write on it again", async () => {
    const zoo = await startWithObserver();
    const first = await zoo.settle(zoo.connect('first', { to: 4 }));
    Object.assign(zoo.member(4).server ?? {}, { moveSession() {} });
    await zoo.settle(resume(zoo, first, 'second', 2));
    zoo.simulation.machine('second').kill();
    await expect(zoo.settle(first.create('/late'))).rejects.toThrow('BadArguments');
    await zoo.simulation.runFor(1100);
    expect(await zoo.settle(first.create('/late'))).toBe('/late');
  });

  // The observer's REVALIDATE is delayed, so the client moves on to the master. The late REVALIDATE arrives while the
  // master waits for the reply to its own. The client then writes through the master.
  test('an abandoned handshake at the observer does not make the master leave its leader', async () => {
    const zoo = await startWithObserver();
    const { simulation } = zoo;
    const client = await zoo.settle(zoo.connect('client', { to: 3, retryDelayMs: 10 }));
    const releaseRevalidate = simulation.network.stallConnections('zoo4', 'zoo2');
    client.updateServerList('zoo4:2181');
    await simulation.runFor(1500);
    const releaseReply = simulation.network.stallConnections('zoo3', 'zoo2');
    client.updateServerList('zoo2:2181');
    await simulation.runFor(1500);
    expect(client.state).toBe('Disconnected');
    releaseRevalidate();
    await simulation.runFor(20);
    releaseReply();

    await zoo.settle(client.until('connected'));
    await zoo.settle(client.setData('/x', 'written').catch(() => {}));
    await simulation.runFor(5000);
    expect(zoo.transcript.text()).not.toMatch(/stopped (following|leading)/);
  });
});

// The first process is still connected. Its create /x (xid 1), which exists, is delayed on the way to the leader.
test.each([
  ['a follower', {}, [1, 2, 3], 1, 3],
  ['an observer', { observers: 1 }, [2, 3, 4], 4, 3],
  ["a follower's observer", { observers: 1, peer: { observerMasterPort: 2191 } }, [2, 3, 4], 4, 2],
])('%s does not answer a late write with the result from the new connection', async (_, options, ids, id, masterId) => {
  const zoo = await start(options, ids);
  const first = await zoo.settle(zoo.connect('first', { to: id }));
  zoo.simulation.network.stallConnections(`zoo${id}`, `zoo${masterId}`);
  const lateWrite = first.create('/x').catch((error) => error.message);
  await zoo.simulation.runFor(50);
  const second = await zoo.settle(resume(zoo, first, 'second', 3));
  await zoo.settle(second.create('/other'));
  expect(await zoo.settle(lateWrite)).toMatch('ConnectionLoss');
});

describe.each([
  ['a follower', 2],
  ['the leader', 3],
])('when a session moves to %s', (_, to) => {
  test('a read sees the uncommitted write from its last connection', async () => {
    const zoo = await start();
    const first = await zoo.settle(zoo.connect('first', { to: 1 }));
    for (const { machine } of zoo.members) machine.stallDisk(1000);
    first.setData('/x', 'first').catch(() => {});
    await zoo.simulation.runFor(50);
    zoo.simulation.machine('first').kill();
    const second = await zoo.settle(resume(zoo, first, 'second', to));
    expect(String((await zoo.settle(second.getData('/x'))).data)).toBe('first');
  });

  test("the previous server's report does not bring back the previous timeout", async () => {
    const zoo = await start();
    const first = await zoo.settle(zoo.connect('first', { to: 1, sessionTimeoutMs: 4000 }));
    await zoo.settle(first.exists('/x'));
    zoo.simulation.machine('first').kill();
    const session = { id: first.sessionId, password: first.sessionPassword };
    await zoo.settle(zoo.connect('second', { to, session, sessionTimeoutMs: 40_000 }));
    zoo.simulation.machine('second').kill();
    await zoo.simulation.runFor(30_000);
    expect(zoo.leader?.peer?.database.sessionTimeoutsMs.has(session.id)).toBe(true);
  });

  test('a late closeSession disconnects the client', async () => {
    const zoo = await start();
    const first = await zoo.settle(zoo.connect('first', { to: 1 }));
    const releaseClose = zoo.simulation.network.stallConnections('zoo1', 'zoo3');
    first.close().catch(() => {});
    await zoo.simulation.runFor(50);
    zoo.simulation.machine('first').kill();
    const second = await zoo.settle(resume(zoo, first, 'second', to));
    releaseClose();
    await zoo.simulation.runFor(3000);
    expect(second.state).toBe('Expired');
  });
});
