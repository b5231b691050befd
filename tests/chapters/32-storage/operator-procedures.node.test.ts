/** Restores, cleanup jobs and migrations that are safe on Apache ZooKeeper, on real processes. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import { sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createRequest } from '#tests/clients/requests.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { ifExhaustive } from '#tests/harness/test-seed.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS, type Implementation } from '#tests/processes/ensemble-under-test.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const ALL = [1, 2, 3];
const SUPERUSER = { 'DigestAuthenticationProvider.superDigest': generateDigest('root:secret') };
/** Expiring a session is a write, and some of these procedures depend on an idle ensemble. */
const LONG_SESSION = { timeoutMs: 600_000 };

async function create(port: number, prefix: string, count: number, data = ''): Promise<void> {
  using session = await openSession(port, LONG_SESSION);
  for (let i = 0; i < count; i++) await session.ok('create', createRequest(`/${prefix}${i}`, { data }));
}

async function countZnodes(port: number): Promise<number> {
  using session = await openSession(port, LONG_SESSION);
  await session.ok('sync', { path: '/' });
  return ((await session.ok('getChildren', { path: '/', watch: false })).children ?? []).length - 1;
}

async function operate(settings: Record<string, string> = {}, observers: number[] = []) {
  const zoo = await EnsembleUnderTest.plan(ALL, observers, {
    ...GENEROUS_LIMITS,
    maxSessionTimeout: String(LONG_SESSION.timeoutMs),
    ...settings,
  });
  const adminPorts = new Map<number, number>();
  const port = (id: number) => zoo.member(id).clientPort;
  const dir = (id: number) => join(zoo.member(id).dataDir, 'version-2');
  zoo.settingsFor = (id) =>
    adminPorts.has(id)
      ? {
          'admin.enableServer': 'true',
          'admin.serverPort': String(adminPorts.get(id)),
          'admin.serverAddress': '127.0.0.1',
          'admin.rateLimiterIntervalInMS': '0',
          ...SUPERUSER,
        }
      : {};
  const command = (id: number, name: string, body?: Uint8Array<ArrayBuffer>) =>
    fetch(`http://127.0.0.1:${adminPorts.get(id)}/commands/${name}`, {
      headers: { Authorization: 'digest root:secret' },
      ...(body && { method: 'POST', body }),
    });
  return Object.assign(zoo, {
    port,
    dir,
    command,
    /** @returns the leader */
    async startAll(ids = ALL, implementation: Implementation = 'ours') {
      for (const id of ids) adminPorts.set(id, await freePort());
      await Promise.all(ids.map((id) => zoo.start(id, implementation)));
      return zoo.waitUntilServing();
    },
    killAll: (ids = ALL) => Promise.all(ids.map((id) => zoo.kill(id))),
    counts: () => Promise.all(ALL.map((id) => countZnodes(port(id)))),
    download: async (id: number) => new Uint8Array(await (await command(id, 'snapshot')).arrayBuffer()),
    replaceFiles(id: number, files: Record<string, Uint8Array> = {}) {
      rmSync(dir(id), { recursive: true });
      mkdirSync(dir(id));
      for (const [name, bytes] of Object.entries(files)) writeFileSync(join(dir(id), name), bytes);
    },
    /** The usual cron job. */
    keepNewestThree(id: number) {
      const names = readdirSync(dir(id));
      for (const { name } of [...sortLogNames(names).slice(0, -3), ...sortSnapshotNames(names).slice(3)])
        rmSync(join(dir(id), name));
    },
  });
}

test('a snapshot.0 on the leader reaches members with another backup or none, and survives restarts', async () => {
  await using zoo = await operate({ snapCount: '4' });
  const leader = await zoo.startAll();
  await create(zoo.port(leader), 'restored', 99);
  const olderFiles = { 'snapshot.0': await zoo.download(leader) };
  await create(zoo.port(leader), 'last', 1);
  const files = { 'snapshot.0': await zoo.download(leader) };
  await zoo.killAll();
  zoo.replaceFiles(1, olderFiles);
  zoo.replaceFiles(2, files);
  zoo.replaceFiles(3);
  await zoo.startAll([1, 2]);
  await zoo.startAll([3]);
  expect(await zoo.counts()).toEqual([100, 100, 100]);
  {
    // The root's pzxid is still that of the backup.
    using session = await openSession(zoo.port(1), LONG_SESSION);
    await session.ok('delete', { path: '/restored0', version: -1 });
  }
  await create(zoo.port(1), 'new', 10);
  expect(await zoo.counts()).toEqual([109, 109, 109]);
  for (const id of ALL)
    expect(await (await zoo.command(id, 'monitor')).json()).toMatchObject({ digest_mismatches_count: 0 });
  for (const id of ALL) await zoo.stop(id);
  await zoo.startAll();
  expect(await zoo.counts()).toEqual([109, 109, 109]);

  await zoo.killAll();
  zoo.replaceFiles(1, files);
  for (const expected of [101, 102, 103]) {
    await using standalone = await startZoowalkProcess({ dataDir: zoo.member(1).dataDir });
    await create(standalone.port, `alone${expected}`, 1);
    expect(await countZnodes(standalone.port)).toBe(expected);
  }
});

test('the newest three logs and snapshots suffice after 60 MB of writes, and after many restarts', async () => {
  await using zoo = await operate();
  await create(zoo.port(await zoo.startAll([1, 2])), 'large', 60, 'x'.repeat(1_000_000));
  await zoo.killAll([1, 2]);
  for (const id of [1, 2]) zoo.keepNewestThree(id);
  expect(await countZnodes(zoo.port(await zoo.startAll([1, 2])))).toBe(60);

  await zoo.killAll([1, 2]);
  for (const id of [1, 2]) zoo.replaceFiles(id);
  await zoo.startAll([1, 2]);
  for (let restarts = 0; restarts < 5; restarts++) {
    await zoo.startAll([3]);
    await create(zoo.port(3), `small${restarts}`, 1);
    await zoo.stop(3);
    zoo.keepNewestThree(3);
  }
  await zoo.startAll([3]);
  expect(await zoo.counts()).toEqual([5, 5, 5]);
});

test("after a restart, the leader's newest snapshot alone has all the data", async () => {
  await using zoo = await operate();
  await create(zoo.port(await zoo.startAll([1, 2])), 'migrated', 10);
  await zoo.killAll([1, 2]);
  const leader = await zoo.startAll([1, 2]);
  const name = sortSnapshotNames(readdirSync(zoo.dir(leader)))[0]?.name ?? '';
  const files = { [name]: readFileSync(join(zoo.dir(leader), name)) };
  await zoo.killAll([1, 2]);
  for (const id of [1, 2]) zoo.replaceFiles(id, files);
  await zoo.startAll();
  expect(await zoo.counts()).toEqual([10, 10, 10]);
});

test('a standalone server grows into an ensemble', async () => {
  await using zoo = await operate();
  {
    await using server = await startZoowalkProcess({ dataDir: zoo.member(1).dataDir });
    await create(server.port, 'alone', 3);
  }
  zoo.initialize(2);
  expect(await zoo.startAll([1, 2])).toBe(1);
  await zoo.startAll([3]);
  expect(await zoo.counts()).toEqual([3, 3, 3]);
});

test('a standalone server has a current snapshot as soon as it serves, also of a large tree', async () => {
  await using zoo = await operate();
  const { dataDir } = zoo.member(1);
  {
    await using server = await startZoowalkProcess({ dataDir });
    await create(server.port, 'large', 30, 'x'.repeat(1_000_000));
  }
  await using _restarted = await startZoowalkProcess({ dataDir });
  expect(sortSnapshotNames(readdirSync(zoo.dir(1)))[0]?.zxid).toBe(31n);
});

test.each(['true', 'false'])("a restore continues after the backup's last zxid (digest.enabled=%s)", async (digest) => {
  await using zoo = await operate({ 'digest.enabled': digest });
  await create(zoo.port(await zoo.startAll([1, 2])), 'restored', 3);
  await zoo.killAll([1, 2]);
  for (const id of [1, 2]) writeFileSync(join(zoo.dir(id), 'acceptedEpoch'), '3');
  await zoo.startAll([1, 2]);
  // This session is the only transaction of epoch 4, so no znode mentions that epoch.
  await countZnodes(zoo.port(1));
  const backup = await zoo.download(1);
  await zoo.killAll([1, 2]);
  for (const id of [1, 2]) zoo.replaceFiles(id);
  const leader = await zoo.startAll([1, 2]);
  expect(await (await zoo.command(leader, 'restore', backup)).json()).toMatchObject({ last_zxid: 0x5_0000_0001 });

  // Apache's procedure goes on to the follower: it moves the files away and sends the snapshot there too.
  await zoo.waitUntilServing();
  const follower = 3 - leader;
  await create(zoo.port(follower), 'before', 1);
  zoo.replaceFiles(follower);
  expect((await zoo.command(follower, 'restore', backup)).status).toBe(409);
  await create(zoo.port(follower), 'after', 1);
  await zoo.killAll([1, 2]);
  zoo.initialize(3);
  await zoo.startAll([follower, 3]);
  expect(await countZnodes(zoo.port(3))).toBe(5);
});

test('an upload of text is refused from its first bytes, and its sender can still finish', async () => {
  const port = await freePort();
  await using server = await startZoowalkProcess({
    config: { 'admin.serverPort': String(port), ...SUPERUSER },
  });
  const rest = 'text'.repeat(5_000_000);
  const socket = connect(port, '127.0.0.1');
  socket.write(
    `POST /commands/restore HTTP/1.1\r\nHost: zoo\r\nAuthorization: digest root:secret\r\nContent-Length: ${rest.length + 8}\r\n\r\ntexttext`,
  );
  expect(String(await once(socket, 'data'))).toMatch(/^HTTP\/1.1 500 .*not a complete snapshot/s);
  const [writeError] = await Promise.all([
    new Promise((resolve) => socket.write(rest, resolve)),
    once(socket, 'close'),
  ]);
  expect(writeError).toBeFalsy();
  expect(await countZnodes(server.port)).toBe(0);
});

test('autopurge removes the history that an old leader has discarded', async () => {
  await using zoo = await operate({ snapCount: '4' });
  const leader = await zoo.startAll();
  const others = ALL.filter((id) => id !== leader);
  const names = (part: string) => readdirSync(zoo.dir(leader)).filter((name) => name.includes(part));
  for (let round = 0; names('snapshot.').length < 8; round++) await create(zoo.port(leader), `old${round}-`, 10);
  {
    using session = await openSession(zoo.port(leader), LONG_SESSION);
    await Promise.all(others.map((id) => zoo.pause(id)));
    session.send('create', createRequest('/unreplicated'));
    await eventually('the proposal is in the log', () =>
      names('log.').some((name) => readFileSync(join(zoo.dir(leader), name)).includes('/unreplicated')),
    );
    await zoo.killAll();
  }
  await create(zoo.port(await zoo.startAll(others)), 'new', 1);
  await zoo.startAll([leader]);
  expect(names('diverged.snapshot.').length).toBeGreaterThan(3);
  await zoo.stop(leader);
  zoo.settingsFor = () => ({ 'autopurge.purgeInterval': '50ms' });
  await zoo.startAll([leader]);
  expect(names('diverged.snapshot.')).toHaveLength(1);
  let round = 0;
  await eventually('the set has expired', async () => {
    await create(zoo.port(leader), `later${round++}-`, 3);
    return names('discarded.').length === 0;
  });
});

describeWithPeers([peers.apacheServer], "after and beside Apache's server", () => {
  test('a leader sends no DIFF across the gap that a SNAP left in its log', async () => {
    await using zoo = await operate({}, [4]);
    await zoo.startAll([1, 2]);
    await zoo.startAll([3, 4]);
    await create(zoo.port(3), 'early', 10);
    await countZnodes(zoo.port(4));
    await create(zoo.port(3), 'more', 3);
    await zoo.stop(4);
    await countZnodes(zoo.port(3));
    await zoo.stop(3);
    await create(zoo.port(1), 'missed', 600);
    await zoo.killAll([1, 2]);
    zoo.settingsFor = () => ({});
    // As with a long log, the leader sends a snapshot instead of reading it.
    await Promise.all(
      [1, 2].map((id) => zoo.startApache(id, { properties: { 'zookeeper.snapshotSizeFactor': '-1' } })),
    );
    await zoo.waitUntilServing();
    await zoo.startAll([3], 'apache');
    await countZnodes(zoo.port(3));
    expect(readdirSync(zoo.dir(3))).toEqual(expect.arrayContaining(['log.100000001', 'snapshot.200000000']));
    await zoo.kill(1);
    // Server 3 is now needed for a quorum, so this write is in its log.
    await zoo.waitUntilServing();
    await countZnodes(zoo.port(3));
    await zoo.killAll([2, 3]);
    expect(await zoo.startAll([1, 3])).toBe(3);
    await zoo.startAll([4]);
    expect(await countZnodes(zoo.port(4))).toBe(613);
  });

  test('a learner that was ahead of a leader without a log does not replay the end of its own', async () => {
    await using zoo = await operate();
    await zoo.startAll([1, 2]);
    await create(zoo.port(2), 'kept', 5);
    const files = { 'snapshot.100000006': await zoo.download(2) };
    await create(zoo.port(2), 'discarded', 1);
    await zoo.killAll([1, 2]);
    // What a SNAP in epoch 2 leaves behind.
    zoo.replaceFiles(1, { ...files, currentEpoch: Buffer.from('2'), acceptedEpoch: Buffer.from('2') });
    await zoo.startApache(2);
    expect(await zoo.startAll([1])).toBe(1);
    expect(await countZnodes(zoo.port(2))).toBe(5);
    await zoo.kill(2);
    await zoo.startAll([2]);
    expect(await countZnodes(zoo.port(2))).toBe(5);
  });

  test.each([
    ['ours', { afterPromotion: 11, restoreStatus: 409, afterRestore: [11, 11] }],
    ...ifExhaustive(['apache', { afterPromotion: 1, restoreStatus: 200, afterRestore: [11, 0] }]),
  ] as const)("two procedures make only Apache's replicas diverge: %s", async (implementation, expected) => {
    await using zoo = await operate({ syncEnabled: 'false', reconfigEnabled: 'true', skipACL: 'yes' }, [4]);
    const leader = await zoo.startAll([1, 2], implementation);
    await countZnodes(zoo.port(leader));
    const backup = await zoo.download(leader);

    // An observer with syncEnabled=false becomes a voter, and restarts later.
    await zoo.startAll([4], implementation);
    await create(zoo.port(4), 'observed', 10);
    using session = await openSession(zoo.port(leader), LONG_SESSION);
    const change = { joiningServers: zoo.serverSpecOf(4), leavingServers: '3', newMembers: null, curConfigId: -1n };
    await session.ok('reconfig', change);
    await eventually('the observer follows', async () => (await zoo.modeOf(4)) === 'follower');
    await create(zoo.port(4), 'followed', 1);
    await zoo.stop(4);
    await zoo.startAll([4], implementation);
    const afterPromotion = await countZnodes(zoo.port(4));

    // A restore reaches only a follower.
    const follower = 3 - leader;
    const { status: restoreStatus } = await zoo.command(follower, 'restore', backup);
    const afterRestore = [await countZnodes(zoo.port(leader)), await countZnodes(zoo.port(follower))];
    expect({ afterPromotion, restoreStatus, afterRestore }).toEqual(expected);
    proves('FI-12');
  });

  test('a follower recognizes the digests of a JVM that does not use UTF-8, live and in its log', async () => {
    await using zoo = await operate();
    await zoo.startApache(2, { properties: { 'file.encoding': 'US-ASCII' } });
    expect(await zoo.startAll([1])).toBe(2);
    const expectNoAlarm = async () => {
      expect(await (await zoo.command(1, 'monitor')).json()).toMatchObject({ digest_mismatches_count: 0 });
      await eventually('the log names the charset', () => zoo.logText(1).includes('default charset is US-ASCII'));
    };
    await create(zoo.port(1), 'grüße', 3, 'data');
    await expectNoAlarm();
    await zoo.killAll([1, 2]);
    zoo.initialize(3);
    await zoo.startAll([1, 3]);
    await expectNoAlarm();
    proves('DG-8');
  });
});
