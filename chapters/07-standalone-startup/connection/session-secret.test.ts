import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import type { SessionId } from '#06-network-protocol/ids.js';
import { SESSION_SECRET_FILE, SessionSecret } from '#07-standalone-startup/connection/session-secret.js';
import type { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import { connectResponse, sessionPassword } from '#09-session-creation/session-handshake.js';
import { sortSnapshotNames } from '#20-data-files/file-names.js';
import { replaceFile } from '#runtime/atomic-file.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';

const PATH = `/data/${SESSION_SECRET_FILE}`;

interface Credentials {
  readonly id: SessionId;
  readonly password: Buffer;
}

const guess = ({ id }: Credentials): Credentials => ({ id, password: sessionPassword(id) });

async function startedServer(seed: number = 1): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed });
  await zoo.settle(zoo.start());
  return zoo;
}

/** Opens a session whose client then dies, so that only the test resumes it. */
async function openSession(zoo: SimulatedServer): Promise<Credentials> {
  const { sessionId: id, sessionPassword: password } = await zoo.settle(zoo.connect('owner'));
  zoo.simulation.machine('owner').kill();
  zoo.simulation.machine('owner').restart();
  return { id, password };
}

async function canResume(zoo: SimulatedServer, session: Credentials): Promise<boolean> {
  const client: ZooKeeper | Error = await zoo.settle(zoo.connect('heir', { session }).catch((error: Error) => error));
  zoo.simulation.machine('heir').kill();
  zoo.simulation.machine('heir').restart();
  if (client instanceof Error) expect(client.message).toMatch(/expired/i);
  return !(client instanceof Error);
}

/** Leaves the server stopped, with the files that a server without a secret would have left. */
async function openOlderSession(zoo: SimulatedServer): Promise<Credentials> {
  const session = await openSession(zoo);
  await zoo.settle(zoo.stop());
  zoo.machine.world.disk.remove(PATH);
  zoo.machine.world.disk.syncDirectory('/data');
  return guess(session);
}

describe('a session password', () => {
  test('cannot be computed from the ID, and a wrong one does not disturb the owner', async () => {
    const zoo = await startedServer();
    const owner = await zoo.settle(zoo.connect('alice'));
    const session = { id: owner.sessionId, password: owner.sessionPassword };
    const [cnxn] = zoo.server?.cnxns.connections ?? [];
    const other = await openSession(zoo);
    for (const password of [guess(session).password, other.password, Buffer.alloc(16)])
      expect(await canResume(zoo, { ...session, password })).toBe(false);
    expect(cnxn?.isClosing).toBe(false);
    expect(await canResume(zoo, session)).toBe(true);
  });

  test('must match in every bit, and in its length', async () => {
    const zoo = await startedServer();
    const { id, password } = await openSession(zoo);
    const request = { protocolVersion: 0, lastZxidSeen: 0n, timeOut: 1, sessionId: id, readOnly: false } as const;
    const secret = zoo.server?.secret ?? expect.unreachable();
    const isRight = (passwd: Buffer | null): boolean =>
      secret
        .unmask({ ...request, passwd } as Parameters<SessionSecret['unmask']>[0])
        .passwd?.equals(sessionPassword(id)) ?? false;
    const flipped = Array.from({ length: 128 }, (_, bit) =>
      Buffer.from(password.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit % 8)) : byte))),
    );
    const resized = [null, Buffer.alloc(0), password.subarray(0, 15), Buffer.concat([password, Buffer.alloc(1)])];
    expect([password, ...flipped, ...resized].filter(isRight)).toEqual([password]);
  });

  test('stays the same in every release, for the same file', async () => {
    const { machine } = await startedServer();
    const checksum = 'c92f6179dc0436ef7785af2acba60521c964eada42b9763d6281d9ac94147edf';
    replaceFile(machine.world.disk, PATH, Buffer.from(`${'ab'.repeat(32)}\n7\n${checksum}\n`));
    const secret = new SessionSecret(machine.world, '/data');
    const passwordOf = (id: bigint): string | undefined =>
      secret.mask(connectResponse({ id: id as SessionId, timeoutMs: 1 }, false)).passwd?.toString('hex');
    expect([passwordOf(7n), passwordOf(8n)]).toEqual([
      sessionPassword(7n as SessionId).toString('hex'),
      'ec1cca7a74c85bba9bc1547f6b7ce5d6',
    ]);
  });
});

describe('a session that is older than the secret', () => {
  test('survives every restart, while new ones are protected even if the clock goes back', async () => {
    const zoo = await startedServer();
    const older = await openOlderSession(zoo);
    const newer: Credentials[] = [];
    for (const jumpMs of [-3_600_000, 7_200_000, -86_400_000]) {
      zoo.machine.jumpWallClock(jumpMs);
      zoo.crash();
      await zoo.settle(zoo.restart());
      newer.push(await openSession(zoo));
      for (const session of [older, ...newer]) expect(await canResume(zoo, session)).toBe(true);
      for (const session of newer) expect(await canResume(zoo, guess(session))).toBe(false);
    }
  });

  test('leaves no exemption to a new session that gets its ID', async () => {
    const zoo = await startedServer();
    const older = await openOlderSession(zoo);
    await zoo.settle(zoo.restart());
    await zoo.settle(zoo.stop());
    const { disk, clock } = zoo.machine.world;
    for (const name of disk.list('/data/version-2')) disk.remove(`/data/version-2/${name}`);
    Object.assign(clock, { wallMs: (): number => Number(BigInt.asUintN(40, older.id >> 16n)) });
    await zoo.settle(zoo.start());
    expect((await openSession(zoo)).id).toBe(older.id);
    expect(await canResume(zoo, older)).toBe(false);
  });
});

describe('the file', () => {
  test('is written again, with the same key, by a restore', async () => {
    const zoo = await startedServer();
    const session = await openSession(zoo);
    await zoo.settle(zoo.restart());
    const { disk } = zoo.machine.world;
    const backup = sortSnapshotNames(disk.list('/data/version-2'))[0] ?? expect.unreachable();
    disk.remove(PATH);
    await zoo.settle((Reflect.get(zoo, 'process').server as StandaloneServer).restore(backup));
    await zoo.settle(zoo.restart());
    expect([await canResume(zoo, guess(session)), await canResume(zoo, session)]).toEqual([false, true]);
  });

  test.each(['crash', 'kill'] as const)(
    'survives a %s at each step of its write, and a later power loss',
    async (fault) => {
      // A create, a write, an fsync, a rename and an fsync of the directory.
      for (let step = 0; step < 5; step++) {
        const zoo = await startedServer(step);
        const sessions = [await openOlderSession(zoo)];
        // The first start creates the file, and the second replaces it.
        for (let start = 0; start < 2; start++) {
          let stepsLeft = step;
          let isWriting = false;
          const stopListening = zoo.simulation.onEvent((event) => {
            isWriting ||= 'path' in event && event.path.startsWith(PATH);
            if (isWriting && 'path' in event && stepsLeft-- === 0) zoo[fault]();
          });
          await expect(zoo.settle(zoo.restart())).rejects.toThrow('went down');
          stopListening();
          await zoo.settle(zoo.restart());
          sessions.push(await openSession(zoo));
          zoo.machine.crash('lost');
        }
        await zoo.settle(zoo.restart());
        for (const session of sessions) expect(await canResume(zoo, session)).toBe(true);
      }
    },
  );

  test.each<[string, (bytes: Buffer) => Buffer]>([
    ['empty', () => Buffer.alloc(0)],
    ['zeroed', (bytes) => Buffer.alloc(bytes.length)],
    ['truncated', (bytes) => bytes.subarray(0, 65)],
    ['changed in one digit', (bytes) => Buffer.from(bytes).fill(bytes[0] === 0x30 ? '1' : '0', 0, 1)],
  ])('stops the start if it is %s, and is left as it is', async (_, damage) => {
    const zoo = await startedServer();
    const session = await openSession(zoo);
    const intact = zoo.machine.world.disk.readFile(PATH);
    replaceFile(zoo.machine.world.disk, PATH, damage(intact));
    await expect(zoo.settle(zoo.restart())).rejects.toThrow(`${PATH} is corrupt`);
    expect(zoo.machine.disk.currentBytes(PATH)).toEqual(damage(intact));
    replaceFile(zoo.machine.world.disk, PATH, intact);
    await zoo.settle(zoo.restart());
    expect(await canResume(zoo, session)).toBe(true);
  });
});
