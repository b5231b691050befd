import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import type { Connection, ConnectionHandler, Network } from '#00-introduction/world.js';
import { type QuorumSasl, SaslNetwork } from '#08-cluster-startup/network/sasl-network.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

const ADDRESS = { host: 'zoo1', port: 3888 };
const INITIAL_MESSAGE = encodeInitialMessage(serverId(2n), [{ host: 'zoo2', port: 3888 }], false);
const FOLLOWER_INFO = Buffer.from('0000000b0000000000000000', 'hex');
const USERS = new Map([['zoo', 'secret']]);
const STRICT: QuorumSasl = {
  credentials: { username: 'zoo', password: 'secret' },
  users: USERS,
  isRequired: true,
  timeoutMs: 5000,
};

/** A connection handler that records its events. */
class Recorder implements ConnectionHandler {
  connection: Connection | null = null;
  received = Buffer.alloc(0);
  error: Error | null = null;
  isClosed = false;
  hasDrained = false;
  onOpen = (): void => {};
  opened(): void {
    this.onOpen();
  }
  data(chunk: Buffer): void {
    this.received = Buffer.concat([this.received, chunk]);
  }
  drained(): void {
    this.hasDrained = true;
  }
  closed(error: Error | null): void {
    this.error = error;
    this.isClosed = true;
  }
}

/** Connects one server to another and sends `messages`. A null configuration disables SASL on that side. */
async function connectPair(
  listening: QuorumSasl | null,
  connecting: QuorumSasl | null,
  messages: readonly Buffer[],
  seed = 1,
) {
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
  opened.onOpen = () => {
    for (const bytes of messages) opened.connection?.write(bytes);
  };
  opened.connection = networkOf('zoo2', connecting).connect(ADDRESS, opened);
  await simulation.runFor(2000);
  return { simulation, accepted, opened };
}

describe('a server that authenticates', () => {
  test.each([
    ['to an election port', INITIAL_MESSAGE],
    ['to a leader', FOLLOWER_INFO],
  ])('%s exchanges data as it would without SASL', async (_, first) => {
    const { simulation, accepted, opened } = await connectPair(STRICT, STRICT, [first, Buffer.from('more')]);
    expect(String(accepted.received)).toBe(`${first}more`);
    expect(opened.hasDrained).toBe(true);
    accepted.connection?.write(Buffer.from('an answer'));
    await simulation.runFor(1000);
    expect(String(opened.received)).toBe('an answer');
    proves('QS-4');
  });

  test('delivers its initial message even if it closes the connection right after it', async () => {
    const { simulation, accepted, opened } = await connectPair(STRICT, STRICT, []);
    opened.connection?.write(INITIAL_MESSAGE);
    opened.connection?.end();
    await simulation.runFor(1000);
    expect(accepted.received).toEqual(INITIAL_MESSAGE);
    expect([accepted.isClosed, accepted.error]).toEqual([true, null]);
  });

  test.each([
    ['with a wrong password', { username: 'zoo', password: 'Secret' }],
    ['as an unknown user', { username: 'zoe', password: 'secret' }],
  ])('%s delivers no data and gets an error', async (_, credentials) => {
    const { accepted, opened } = await connectPair(STRICT, { ...STRICT, credentials }, [
      INITIAL_MESSAGE,
      FOLLOWER_INFO,
    ]);
    expect([accepted.received.length, accepted.isClosed]).toEqual([0, true]);
    expect(accepted.error?.message).toMatch(/unknown user or wrong password$/);
    expect(opened.error?.message).toMatch(/unknown user or wrong password$/);
    expect(`${accepted.error}${opened.error}`).not.toMatch(/secret/i);
  });
});

describe('a server that does not authenticate', () => {
  test.each([INITIAL_MESSAGE, FOLLOWER_INFO])('is rejected if SASL is required', async (first) => {
    const { accepted, opened } = await connectPair(STRICT, null, [first, Buffer.from('and what it wants')]);
    expect([accepted.received.length, accepted.isClosed, opened.isClosed]).toEqual([0, true, true]);
    expect(accepted.error?.message).toMatch(/the peer did not authenticate$/);
  });

  test('times out if SASL is required and it sends only its initial message', async () => {
    const { simulation, accepted } = await connectPair(STRICT, null, [INITIAL_MESSAGE]);
    expect(accepted.isClosed).toBe(false);
    await simulation.runFor(4000);
    expect([accepted.received.length, accepted.error?.message]).toEqual([
      0,
      expect.stringMatching(/the handshake timed out$/),
    ]);
  });

  test('is accepted while an ensemble migrates to SASL', async () => {
    const lenient = { ...STRICT, isRequired: false };
    const withoutCredentials = { ...lenient, credentials: null };
    for (const connecting of [null, withoutCredentials, lenient]) {
      const { simulation, accepted, opened } = await connectPair(lenient, connecting, [INITIAL_MESSAGE]);
      expect(accepted.received, 'the peer may be waiting for a connection back').toEqual(INITIAL_MESSAGE);
      opened.connection?.write(Buffer.from('a vote comes'));
      accepted.connection?.write(Buffer.from('another one'));
      await simulation.runFor(1000);
      expect([String(accepted.received), String(opened.received)]).toEqual([
        `${INITIAL_MESSAGE}a vote comes`,
        'another one',
      ]);
    }
    proves('QS-2');
  });
});

test('authenticating to a server without SASL fails with a hint about the setting', async () => {
  const { simulation, accepted, opened } = await connectPair(null, STRICT, [FOLLOWER_INFO]);
  accepted.connection?.destroy();
  await simulation.runFor(1000);
  expect(opened.error?.message).toMatch(
    /closed the connection during .* does that server have quorum\.auth\.enableSasl=true\?$/,
  );
});

test('a corrupted handshake never delivers any data', async () => {
  const random = new SeededRandom(5);
  const authPacket = (token: string): Buffer => {
    const header = Buffer.alloc(16);
    header.writeBigInt64BE(BigInt.asIntN(64, -0xa0dbcafecafe1234n), 0);
    header.writeInt32BE(token.length, 12);
    return Buffer.concat([header, Buffer.from(token)]);
  };
  const handshake = Buffer.concat([
    INITIAL_MESSAGE,
    authPacket(''),
    authPacket('username="zoo",response=00'),
    Buffer.from('a vote'),
  ]);
  const reasons = new Set<string>();
  for (let seed = 0; seed < 60; seed++) {
    const bytes = Buffer.from(handshake);
    for (let changes = random.integer(4); changes > 0; changes--)
      bytes[random.integer(bytes.length)] = random.integer(256);
    const from = random.integer(2) * INITIAL_MESSAGE.length;
    const { accepted } = await connectPair(STRICT, null, [bytes.subarray(from)], seed);
    expect(accepted.received.length).toBe(0);
    reasons.add(accepted.error?.message.replace(/.*: /, '') ?? 'still waiting');
  }
  expect(reasons.size).toBeGreaterThan(3);
});
