/** Tests session creation, resumption and expiry at the wire level, against both our server and Apache's. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import { connectRaw } from '#tests/clients/raw-connection.node.js';
import { handshake, openSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, exists } from '#tests/clients/requests.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

const unknownSessionId = sessionId(0x1234n);

describeServers('the handshake', (server) => {
  const running = useSharedServer(server, { config: { tickTime: '1000' } });

  test('a new session takes a 45-byte request and a 37-byte response', async () => {
    using connection = await connectRaw(running.port);
    connection.send(
      Buffer.from(
        `00000000 0000000000000000 00001388 0000000000000000 00000010 ${'00'.repeat(16)} 00`.replaceAll(' ', ''),
        'hex',
      ),
    );
    const response = await connection.receive();
    expect(response).toHaveLength(37);
    expect(response.readInt32BE(0), 'protocolVersion').toBe(0);
    expect(response.readInt32BE(4), 'timeOut').toBe(5000);
    expect(response.readBigInt64BE(8), 'sessionId').not.toBe(0n);
    expect(response.readInt32BE(16), 'length of passwd').toBe(16);
    expect(response.readUInt8(36), 'readOnly').toBe(0);
    proves('HS-1', 'HS-2', 'JR-06', 'JR-07');
  });

  test('a request without the readOnly byte gets a response without it', async () => {
    using connection = await connectRaw(running.port);
    connection.send(
      Buffer.from(
        `00000000 0000000000000000 00001388 0000000000000000 00000010 ${'00'.repeat(16)}`.replaceAll(' ', ''),
        'hex',
      ),
    );
    expect(await connection.receive()).toHaveLength(36);
    proves('HS-1', 'HS-2');
  });

  const timeouts = [
    { requestedMs: 1, negotiatedMs: 2000 },
    { requestedMs: 1999, negotiatedMs: 2000 },
    { requestedMs: 2000, negotiatedMs: 2000 },
    { requestedMs: 7777, negotiatedMs: 7777 },
    { requestedMs: 20_000, negotiatedMs: 20_000 },
    { requestedMs: 20_001, negotiatedMs: 20_000 },
    { requestedMs: 2_147_483_647, negotiatedMs: 20_000 },
    { requestedMs: 0, negotiatedMs: 2000 },
    { requestedMs: -5, negotiatedMs: 2000 },
  ];
  for (const { requestedMs, negotiatedMs } of timeouts) {
    test(`a requested timeout of ${requestedMs} ms is negotiated to ${negotiatedMs} ms (2 to 20 ticks of 1000 ms)`, async () => {
      using session = await openSession(running.port, { timeoutMs: requestedMs });
      expect(session.timeoutMs).toBe(negotiatedMs);
      proves('HS-5', 'SE-08');
    });
  }

  test('session IDs are consecutive and have the server ID in their top byte', async () => {
    using first = await openSession(running.port);
    using second = await openSession(running.port);
    expect(second.id).toBe(first.id + 1n);
    // A standalone server uses server ID 1.
    expect(first.id >> 56n).toBe(1n);
    // The low 16 bits count sessions, and these tests create only a few. The start time is in the bits above.
    expect(first.id & 0xffffn).toBeLessThan(100n);
    proves('SE-01', 'SE-02');
  });

  test('the password follows from the session ID, except on our standalone server', async () => {
    using session = await openSession(running.port);
    expect(session.password.equals(passwordOf(session.id))).toBe(server.name !== 'zoowalk');
    proves('SE-06');
  });

  test('a client that has seen a later zxid is disconnected without a response', async () => {
    using connection = await connectRaw(running.port);
    await expect(handshake(connection, { lastZxidSeen: zxid(1_000_000_000n) })).rejects.toThrow(
      'closed the connection with 0 bytes',
    );
    proves('HS-4');
  });

  test('a frame that is too short for a ConnectRequest closes the connection', async () => {
    using connection = await connectRaw(running.port);
    connection.send(Buffer.alloc(3));
    expect(await connection.receiveRemaining()).toHaveLength(0);
  });
});

describeServers('resuming a session', (server) => {
  const running = useSharedServer(server, { config: { tickTime: '1000' } });

  test('the ID and password resume a session on a new connection', async () => {
    using before = await openSession(running.port, { timeoutMs: 15_000 });
    await createNode(before, '/kept', { flags: 1 });
    before.connection.destroy();
    using after = await openSession(running.port, {
      timeoutMs: 15_000,
      sessionId: before.id,
      password: before.password,
    });
    expect(after.id).toBe(before.id);
    expect(after.password.equals(before.password)).toBe(true);
    expect((await exists(after, '/kept'))?.ephemeralOwner).toBe(before.id);
    await after.close();
    proves('SE-07');
  });

  test('the new connection can negotiate a different timeout', async () => {
    using before = await openSession(running.port, { timeoutMs: 15_000 });
    using after = await openSession(running.port, { timeoutMs: 4000, sessionId: before.id, password: before.password });
    expect(after.timeoutMs).toBe(4000);
    proves('SE-08');
  });

  test("a wrong password does not disconnect the session's owner", async () => {
    using session = await openSession(running.port);
    using connection = await connectRaw(running.port);
    const response = await handshake(connection, { sessionId: session.id, password: Buffer.alloc(16, 7) });
    expect(response.timeOut).toBe(0);
    // Apache's server closes the existing connection before it checks the password.
    if (server.name === 'zoowalk') expect((await session.call('ping', null)).err).toBe(0);
    else await session.connection.closed;
    proves('HS-6');
  });

  test("the session's previous connection is closed", async () => {
    using before = await openSession(running.port);
    using after = await openSession(running.port, { sessionId: before.id, password: before.password });
    await before.connection.closed;
    expect((await after.call('ping', null)).err).toBe(0);
    proves('HS-6');
  });

  const claims: { description: string; claim: (id: SessionId) => { sessionId: SessionId; password: Buffer } }[] = [
    { description: 'a wrong password', claim: (id) => ({ sessionId: id, password: Buffer.alloc(16, 7) }) },
    { description: 'a password of 16 zeros', claim: (id) => ({ sessionId: id, password: Buffer.alloc(16) }) },
    { description: 'a password that is too short', claim: (id) => ({ sessionId: id, password: Buffer.alloc(3) }) },
    {
      description: 'an unknown session',
      claim: () => ({ sessionId: unknownSessionId, password: passwordOf(unknownSessionId) }),
    },
  ];
  for (const { description, claim } of claims) {
    test(`${description}: the server reports the session as expired and closes the connection`, async () => {
      using session = await openSession(running.port);
      using connection = await connectRaw(running.port);
      const response = await handshake(connection, claim(session.id));
      expect(response).toMatchObject({ protocolVersion: 0, timeOut: 0, sessionId: NO_SESSION, readOnly: false });
      expect(response.passwd?.equals(Buffer.alloc(16))).toBe(true);
      expect(await connection.receiveRemaining()).toHaveLength(0);
      proves('HS-3', 'SE-07');
    });
  }
});

describeServers('closing and expiring a session', (server) => {
  const running = useSharedServer(server, { config: { tickTime: '100', maxSessionTimeout: '40000' } });
  /** Long enough that a busy machine finishes a test's setup before the session expires. */
  const SHORT = { timeoutMs: 3000 };

  test('requests sent before closeSession are executed and answered first', async () => {
    using session = await openSession(running.port);
    session.send('create', createRequest('/asked-for-before'));
    session.send('exists', { path: '/asked-for-before', watch: false });
    session.send('closeSession', null);
    const errors = [await session.reply(), await session.reply(), await session.reply()].map(
      ({ header }) => header.err,
    );
    expect(errors).toEqual([0, 0, 0]);
    proves('PR-05');
  });

  test('closeSession is answered, closes the connection and deletes the ephemeral nodes', async () => {
    using watching = await openSession(running.port);
    using closing = await openSession(running.port);
    await createNode(closing, '/mine', { flags: 1 });
    const { err, zxid: closedAt } = await closing.call('closeSession', null);
    expect(err).toBe(0);
    expect(await closing.connection.receiveRemaining()).toHaveLength(0);
    expect(closedAt).toBeGreaterThan(0n);
    expect(await exists(watching, '/mine')).toBeNull();
    proves('CS-1', 'OP-32', 'FR-03');
  });

  test('a closed session cannot be resumed', async () => {
    using closing = await openSession(running.port);
    await closing.close();
    using connection = await connectRaw(running.port);
    expect((await handshake(connection, { sessionId: closing.id, password: closing.password })).timeOut).toBe(0);
    proves('HS-3', 'SE-11');
  });

  test('an idle session expires, which closes its connection, deletes its ephemeral nodes and triggers their watches', async () => {
    using watching = await openSession(running.port);
    using silent = await openSession(running.port, SHORT);
    await createNode(silent, '/silent', { flags: 1 });
    expect(await exists(watching, '/silent', true)).not.toBeNull();
    const event = await watching.nextNotification();
    expect(event).toMatchObject({ type: 2, state: 3, path: '/silent' });
    await silent.connection.closed;
    using connection = await connectRaw(running.port);
    expect((await handshake(connection, { sessionId: silent.id, password: silent.password })).timeOut).toBe(0);
    proves('SE-04', 'SE-11', 'HS-3', 'WM-3');
  });

  test('a disconnected session expires', async () => {
    using watching = await openSession(running.port);
    using broken = await openSession(running.port, SHORT);
    await createNode(broken, '/broken', { flags: 1 });
    await exists(watching, '/broken', true);
    broken.connection.destroy();
    const event = await watching.nextNotification();
    expect(event).toMatchObject({ type: 2, path: '/broken' });
    proves('SE-04');
  });

  test('pings keep a session alive beyond its timeout', async () => {
    using other = await openSession(running.port, SHORT);
    using pinging = await openSession(running.port, SHORT);
    await createNode(pinging, '/alive', { flags: 1 });
    // The idle session serves as the clock: when its connection closes, a full timeout has elapsed.
    const timer = keepAlive(() => pinging.send('ping', null));
    await other.connection.closed.finally(() => clearInterval(timer));
    expect((await pinging.connection.receive()).readInt32BE(0)).toBe(-2);
    proves('PI-1', 'XID-2', 'OP-11');
  });
});

/** Pings every 50 ms to keep a session alive while a test waits. */
function keepAlive(ping: () => void): NodeJS.Timeout {
  return setInterval(ping, 50);
}

/** The first 16 bytes from Java's Random, seeded with the session ID xor a constant that all servers share. */
function passwordOf(id: SessionId): Buffer {
  const mask = (1n << 48n) - 1n;
  let seed = (BigInt.asUintN(64, id ^ 0xb3415c00n) ^ 0x5deece66dn) & mask;
  const password = Buffer.alloc(16);
  for (let offset = 0; offset < 16; offset += 4) {
    seed = (seed * 0x5deece66dn + 0xbn) & mask;
    password.writeUInt32LE(Number(seed >> 16n), offset);
  }
  return password;
}
