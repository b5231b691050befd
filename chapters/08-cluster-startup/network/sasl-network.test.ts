import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import type { Connection, ConnectionHandler, Network } from '#00-introduction/world.js';
import { type QuorumSasl, SaslNetwork } from '#08-cluster-startup/network/sasl-network.js';
import { serverId } from '#14-leader-election/server-id.js';
import { encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#testing/harness/proves.js';

const ADDRESS = { host: 'zoo1', port: 3888 };
const WHO = encodeInitialMessage(serverId(2n), [{ host: 'zoo2', port: 3888 }], false);
const FOLLOWER_INFO = Buffer.from('0000000b0000000000000000', 'hex');
const USERS = new Map([['zoo', 'secret']]);
const STRICT: QuorumSasl = {
  credentials: { username: 'zoo', password: 'secret' },
  users: USERS,
  isRequired: true,
  timeoutMs: 5000,
};

/** Notes what it is told. */
class Recorder implements ConnectionHandler {
  connection: Connection | null = null;
  heard = Buffer.alloc(0);
  error: Error | null = null;
  isClosed = false;
  hasDrained = false;
  whenOpen = (): void => {};
  opened(): void {
    this.whenOpen();
  }
  data(chunk: Buffer): void {
    this.heard = Buffer.concat([this.heard, chunk]);
  }
  drained(): void {
    this.hasDrained = true;
  }
  closed(error: Error | null): void {
    this.error = error;
    this.isClosed = true;
  }
}

/** A server that listens, and one that connects; null: without SASL. */
async function meeting(listening: QuorumSasl | null, connecting: QuorumSasl | null, say: readonly Buffer[], seed = 1) {
  const simulation = new Simulation({ seed });
  const networkOf = (name: string, sasl: QuorumSasl | null): Network => {
    const { world } = simulation.machine(name);
    return sasl === null ? world.network : new SaslNetwork(world, sasl);
  };
  const accepted = new Recorder();
  const listened = networkOf('zoo1', listening).listen(ADDRESS, (connection) => {
    accepted.connection = connection;
    connection.setHandler(accepted);
  });
  await simulation.runFor(10);
  await listened;
  const opened = new Recorder();
  opened.whenOpen = () => {
    for (const bytes of say) opened.connection?.write(bytes);
  };
  opened.connection = networkOf('zoo2', connecting).connect(ADDRESS, opened);
  await simulation.runFor(2000);
  return { simulation, accepted, opened };
}

describe('a server that logs in', () => {
  test.each([
    ['on a port for elections', WHO],
    ['at a leader', FOLLOWER_INFO],
  ])('%s is heard, and answered, as without SASL', async (_, first) => {
    const { simulation, accepted, opened } = await meeting(STRICT, STRICT, [first, Buffer.from('more')]);
    expect(String(accepted.heard)).toBe(`${first}more`);
    expect(opened.hasDrained).toBe(true);
    accepted.connection?.write(Buffer.from('an answer'));
    await simulation.runFor(1000);
    expect(String(opened.heard)).toBe('an answer');
    proves('QS-4');
  });

  test('is heard even if it says only who it is, and goes', async () => {
    const { simulation, accepted, opened } = await meeting(STRICT, STRICT, []);
    opened.connection?.write(WHO);
    opened.connection?.end();
    await simulation.runFor(1000);
    expect(accepted.heard).toEqual(WHO);
    expect([accepted.isClosed, accepted.error]).toEqual([true, null]);
  });

  test.each([
    ['with another password', { username: 'zoo', password: 'Secret' }],
    ['as nobody that is known', { username: 'zoe', password: 'secret' }],
  ])('%s is not heard at all, and is told why', async (_, credentials) => {
    const { accepted, opened } = await meeting(STRICT, { ...STRICT, credentials }, [WHO, FOLLOWER_INFO]);
    expect([accepted.heard.length, accepted.isClosed]).toEqual([0, true]);
    expect(accepted.error?.message).toMatch(/there is no such user, or the password is another one$/);
    expect(opened.error?.message).toMatch(/it does not know the user, or the password is another one$/);
    expect(`${accepted.error}${opened.error}`).not.toMatch(/secret/i);
  });
});

describe('a server that does not log in', () => {
  test.each([WHO, FOLLOWER_INFO])('is refused where it has to', async (first) => {
    const { accepted, opened } = await meeting(STRICT, null, [first, Buffer.from('and what it wants')]);
    expect([accepted.heard.length, accepted.isClosed, opened.isClosed]).toEqual([0, true, true]);
    expect(accepted.error?.message).toMatch(/it does not log in$/);
  });

  test('is refused where it has to when it says nothing more', async () => {
    const { simulation, accepted } = await meeting(STRICT, null, [WHO]);
    expect(accepted.isClosed).toBe(false);
    await simulation.runFor(4000);
    expect([accepted.heard.length, accepted.error?.message]).toEqual([0, expect.stringMatching(/it took too long$/)]);
  });

  test('is heard while an ensemble goes over to SASL', async () => {
    const lenient = { ...STRICT, isRequired: false };
    const notYet = { ...lenient, credentials: null };
    for (const connecting of [null, notYet, lenient]) {
      const { simulation, accepted, opened } = await meeting(lenient, connecting, [WHO]);
      expect(accepted.heard, 'it may wait to be called back').toEqual(WHO);
      opened.connection?.write(Buffer.from('a vote comes'));
      accepted.connection?.write(Buffer.from('another one'));
      await simulation.runFor(1000);
      expect([String(accepted.heard), String(opened.heard)]).toEqual([`${WHO}a vote comes`, 'another one']);
    }
    proves('QS-2');
  });
});

test('who logs in where there is no SASL learns what is missing', async () => {
  const { simulation, accepted, opened } = await meeting(null, STRICT, [FOLLOWER_INFO]);
  accepted.connection?.destroy();
  await simulation.runFor(1000);
  expect(opened.error?.message).toMatch(/has hung up on .* does that server have quorum\.auth\.enableSasl=true\?$/);
});

test('whatever a stranger sends, nothing of it is passed on', async () => {
  const random = new SeededRandom(5);
  const step = (token: string): Buffer => {
    const head = Buffer.alloc(16);
    head.writeBigInt64BE(BigInt.asIntN(64, -0xa0dbcafecafe1234n), 0);
    head.writeInt32BE(token.length, 12);
    return Buffer.concat([head, Buffer.from(token)]);
  };
  const honest = Buffer.concat([WHO, step(''), step('username="zoo",response=00'), Buffer.from('a vote')]);
  const reasons = new Set<string>();
  for (let seed = 0; seed < 60; seed++) {
    const bytes = Buffer.from(honest);
    for (let changes = random.integer(4); changes > 0; changes--)
      bytes[random.integer(bytes.length)] = random.integer(256);
    const from = random.integer(2) * WHO.length;
    const { accepted } = await meeting(STRICT, null, [bytes.subarray(from)], seed);
    expect(accepted.heard.length).toBe(0);
    reasons.add(accepted.error?.message.replace(/.*: /, '') ?? 'still waiting');
  }
  expect(reasons.size).toBeGreaterThan(3);
});
