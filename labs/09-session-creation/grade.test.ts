/** The checks of lab 9, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */
import { Buffer } from 'node:buffer';
import type { ConnectRequest } from '#05-jute/records/proto.js';
import { SESSION_PASSWORD_BYTES } from '#06-network-protocol/handshake.js';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import {
  connectResponse,
  decideHandshake,
  firstSessionId,
  firstSessionIdAfter,
  type HandshakeServer,
  isSessionPassword,
  negotiatedTimeoutMs,
  nextSessionId,
  serverIdOf,
  sessionPassword,
} from '#09-session-creation/session-handshake.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex, toHex } from '../runner/checks/bytes.js';
import { compared, simulated, unit } from '../runner/checks/checks.js';
import { withSteps } from '../runner/checks/comparison.js';
import { HANDSHAKE_COMPARISON, SITUATIONS, withoutExtremes } from './grade-calls.js';
import { closeSession, connectWithEphemeral, HandshakeClient, startServer } from './grade-clients.js';
import { readDataFiles, restartWithData } from './grade-data.js';
import { expectFirstId, formatSessionId, type History, parseSessionId } from './grade-ids.js';

const UNIQUE_IDS = 'Session IDs are unique across all servers and restarts.';
const DETERMINISTIC_PASSWORD = 'Every server, including Apache ZooKeeper, computes the same password for a session.';
const PASSWORD_REQUIRED = 'A session can be resumed only with its ID and password.';
const EXPIRY_IS_FINAL = 'A session that was reported as expired is never found alive again.';
const MONOTONIC_READS = 'A client never sees state older than what it has already seen.';
const TIMEOUT_IN_RANGE = "Every handshake limits the timeout to the server's range.";
const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';
const COMPLETE_RESPONSE = 'The response contains everything that the client needs to resume its session.';

// ----------------------------------------------------------------------------------------- 09.1 session IDs

function expectFirst(attempt: Attempt, startMs: number, serverId: number, parts: string): void {
  const first = attempt.function('firstSessionId', firstSessionId);
  attempt.equal(formatSessionId(first(startMs, serverId)), parts);
}

function expectServerId(attempt: Attempt, server: number): void {
  const parts = `${server.toString(16).padStart(2, '0')} 0000000005 0003`;
  attempt.record(`serverIdOf ${parts}`);
  attempt.equal(serverIdOf(parseSessionId(parts)), server);
}

function expectNext(attempt: Attempt, parts: string, nextParts: string): void {
  attempt.record(`nextSessionId of ${parts}`);
  attempt.equal(formatSessionId(nextSessionId(parseSessionId(parts))), nextParts);
}

unit(
  {
    gap: '09.1',
    name: 'the first ID consists of the server ID, the start time and a zero counter',
    invariant: UNIQUE_IDS,
  },
  (attempt) => {
    expectFirst(attempt, 5, 1, '01 0000000005 0000');
    expectFirst(attempt, 0x9b76daa800, 3, '03 9b76daa800 0000');
    expectFirst(attempt, 1000.75, 1, '01 00000003e8 0000');
  },
);

unit({ gap: '09.1', name: 'the start time is truncated to 40 bits', invariant: UNIQUE_IDS }, (attempt) => {
  expectFirst(attempt, 0x1ff_ffff_ffff, 2, '02 ffffffffff 0000');
  expectFirst(attempt, 1_767_225_600_000, 2, '02 9b76daa800 0000');
});

unit(
  {
    gap: '09.1',
    name: 'a session ID is a signed 64-bit integer',
    invariant: UNIQUE_IDS,
    cornerCase:
      'On servers 128 to 255, the top bit makes the ID negative. BigInt.asIntN(64, x) converts to a signed value, and BigInt.asUintN(8, x) makes a byte unsigned again.',
  },
  (attempt) => {
    expectFirst(attempt, 5, 255, 'ff 0000000005 0000');
    attempt.record('firstSessionId(5, 255)');
    attempt.equal<bigint>(firstSessionId(5, 255), -72_057_594_037_600_256n);
    expectNext(attempt, 'ff 0000000005 0000', 'ff 0000000005 0001');
    for (const server of [128, 255]) expectServerId(attempt, server);
  },
);

unit({ gap: '09.1', name: 'the next ID is the current ID plus one', invariant: UNIQUE_IDS }, (attempt) => {
  expectNext(attempt, '01 0000000005 0000', '01 0000000005 0001');
  expectNext(attempt, '01 0000000005 ffff', '01 0000000006 0000');
});

unit(
  {
    gap: '09.1',
    name: 'IDs wrap around without changing the server ID',
    invariant: UNIQUE_IDS,
    cornerCase:
      'Add one to the low 56 bits only, and truncate them with BigInt.asUintN(56, x), so that the carry cannot reach the server ID.',
  },
  (attempt) => {
    expectNext(attempt, '01 ffffffffff ffff', '01 0000000000 0000');
    expectNext(attempt, 'ff ffffffffff ffff', 'ff 0000000000 0000');
  },
);

unit(
  {
    gap: '09.1',
    name: 'the two reserved IDs are skipped',
    invariant: UNIQUE_IDS,
    cornerCase:
      'Both firstSessionId and nextSessionId can arrive at NO_SESSION or RESERVED_FOR_CONTAINERS. Pass both results through one helper that adds one to those.',
  },
  (attempt) => {
    expectFirst(attempt, 0, 0, '00 0000000000 0001');
    expectFirst(attempt, 0, 128, '80 0000000000 0001');
    expectNext(attempt, '00 ffffffffff ffff', '00 0000000000 0001');
    expectNext(attempt, '80 ffffffffff ffff', '80 0000000000 0001');
  },
);

unit({ gap: '09.1', name: 'the server ID is read from the top byte', invariant: UNIQUE_IDS }, (attempt) => {
  for (const server of [0, 1, 127]) expectServerId(attempt, server);
});

// ---------------------------------------------------------------------------- 09.2 the first ID after a start

function expectAfter(attempt: Attempt, history: History): void {
  expectFirstId(attempt, firstSessionIdAfter, history, 0x1000, 1);
}

/** A large ensemble has more sessions than a function call can take as arguments. */
function expectManyOpenSessions(attempt: Attempt): void {
  const lowest = parseSessionId('01 0000000100 0000');
  const sessionTimeoutsMs = new Map<SessionId, number>();
  for (let count = 0n; count < 200_000n; count++) sessionTimeoutsMs.set(sessionId(lowest + count), 6000);
  attempt.record('server 1 starts at 0x1000 ms; its history: 200,000 older sessions are open');
  const first = firstSessionIdAfter({ sessionTimeoutsMs, lastSessions: new Map(), lastTimeMs: 0 }, 0x1000, 1);
  attempt.equal(formatSessionId(first), '01 0000001000 0000', 'the first session ID');
}

unit(
  { gap: '09.2', name: 'the first ID is based on the start time if the history is older', invariant: UNIQUE_IDS },
  (attempt) => {
    expectAfter(attempt, {});
    expectAfter(attempt, { lastTimeMs: 0xfff });
    expectAfter(attempt, { last: [parseSessionId('01 0000000fff 0003')] });
  },
);

unit(
  {
    gap: '09.2',
    name: 'the first ID is later than the latest transaction if the clock was set back',
    invariant: UNIQUE_IDS,
  },
  (attempt) => {
    expectAfter(attempt, { lastTimeMs: 0x1000 });
    expectAfter(attempt, { lastTimeMs: 0x5000 });
  },
);

unit(
  { gap: '09.2', name: 'the first ID is higher than those of all open sessions', invariant: UNIQUE_IDS },
  (attempt) => {
    expectAfter(attempt, { open: [parseSessionId('01 0000001000 0000')] });
    const open = ['01 0000001000 0001', '01 0000001000 0007', '01 0000000fff 0009'].map(parseSessionId);
    expectAfter(attempt, { open });
    expectAfter(attempt, { open: open.reverse() });
  },
);

// -------------------------------------------------------------------------------------- 09.3 session passwords

/** The output of OpenJDK 17 for new Random(id ^ 0xB3415C00L).nextBytes(new byte[16]). */
const JAVA_PASSWORDS: readonly (readonly [string, string])[] = [
  ['00 0000000000 0001', '05 4c c7 4a 37 32 7d b2 15 e7 02 e2 0c 73 f0 05'],
  ['10 0001234567 0000', '4b e4 94 d2 7c c7 39 ba a1 23 24 4a 25 1a 74 15'],
  ['01 0000000000 0000', 'f2 2a cd 4a 97 e6 9d 6d 20 a4 9b b6 38 ea db 38'],
  ['ff ffffffffff ffff', '20 f6 2c b5 64 8d c2 d7 71 47 1c 8a 24 86 a9 ee'],
];

unit({ gap: '09.3', name: "the password matches Java's Random", invariant: DETERMINISTIC_PASSWORD }, (attempt) => {
  for (const [parts, password] of JAVA_PASSWORDS) {
    attempt.record(`sessionPassword of ${parts}`);
    attempt.equal(toHex(sessionPassword(parseSessionId(parts))), password);
  }
});

unit({ gap: '09.3', name: 'only the correct password is accepted', invariant: PASSWORD_REQUIRED }, (attempt) => {
  const [parts, correctPassword] = JAVA_PASSWORDS[1] as (typeof JAVA_PASSWORDS)[number];
  const isAccepted = (password: Buffer | null, description: string): boolean => {
    attempt.record(`isSessionPassword of ${parts}: ${description}`);
    return isSessionPassword(parseSessionId(parts), password);
  };
  attempt.equal(isAccepted(fromHex(correctPassword), 'the correct password'), true);
  attempt.equal(isAccepted(sessionPassword(parseSessionId('10 0001234568 0000')), "another session's password"), false);
  attempt.equal(isAccepted(Buffer.alloc(16), 'zeros'), false);
  attempt.equal(isAccepted(null, 'no password'), false);
  for (let offset = 0; offset < SESSION_PASSWORD_BYTES; offset++) {
    const other = fromHex(correctPassword);
    other.writeUInt8(other.readUInt8(offset) ^ 1, offset);
    attempt.equal(isAccepted(other, `the correct password with one bit of byte ${offset} flipped`), false);
  }
});

// ------------------------------------------------------------------------------------------ 09.4 the decision

const known = { id: parseSessionId('01 0000001000 0000'), isClosing: false };

const server: HandshakeServer<typeof known> = {
  lastZxid: zxid(0x10n),
  minSessionTimeoutMs: 4000,
  maxSessionTimeoutMs: 40_000,
  isReadOnly: false,
  session: (id) => (id === known.id ? known : undefined),
};
const readOnlyServer = { ...server, isReadOnly: true };

const newSessionRequest: ConnectRequest = {
  protocolVersion: 0,
  lastZxidSeen: zxid(0n),
  timeOut: 6000,
  sessionId: NO_SESSION,
  passwd: Buffer.alloc(16),
  readOnly: false,
};
/** Computed lazily, because `sessionPassword` may not be implemented yet. */
const resumeRequest = (): ConnectRequest => ({
  ...newSessionRequest,
  sessionId: known.id,
  passwd: sessionPassword(known.id),
});

const DECISION = 'the decision';
const NEW = { kind: 'new', timeoutMs: 6000 } as const;
const ELSEWHERE_BEHIND = { kind: 'ask elsewhere', because: 'server is behind' } as const;
const ELSEWHERE_READ_ONLY = { kind: 'ask elsewhere', because: 'server is read-only' } as const;

unit(
  { gap: '09.4', name: "the requested timeout is limited to the server's range", invariant: TIMEOUT_IN_RANGE },
  (attempt) => {
    const pairs = [
      [-5, 4000],
      [0, 4000],
      [3999, 4000],
      [4000, 4000],
      [6000, 6000],
      [40_000, 40_000],
      [40_001, 40_000],
    ] as const;
    for (const [requestedMs, expectedMs] of pairs) {
      attempt.record(`the client requests ${requestedMs} ms; the allowed range is 4000 to 40000 ms`);
      attempt.equal(negotiatedTimeoutMs(requestedMs, server), expectedMs, 'the timeout');
    }
  },
);

unit({ gap: '09.4', name: 'a client without a session gets a new one', invariant: TIMEOUT_IN_RANGE }, (attempt) => {
  attempt.record('a client without a session requests 6000 ms');
  attempt.equal(decideHandshake(newSessionRequest, server), NEW, DECISION);
  attempt.record('another client, which sends no password, requests 50000 ms');
  const longTimeoutRequest = { ...newSessionRequest, passwd: null, timeOut: 50_000 };
  attempt.equal(decideHandshake(longTimeoutRequest, server), { ...NEW, timeoutMs: 40_000 }, DECISION);
});

unit({ gap: '09.4', name: 'the correct ID and password resume a session', invariant: PASSWORD_REQUIRED }, (attempt) => {
  attempt.record('a client sends the ID and password of an open session, and requests 6000 ms');
  const resumed = { kind: 'resumed', session: known, timeoutMs: 6000 } as const;
  attempt.equal(decideHandshake(resumeRequest(), server), resumed, DECISION);
});

unit(
  { gap: '09.4', name: 'a wrong password or an unknown session is reported as expired', invariant: PASSWORD_REQUIRED },
  (attempt) => {
    attempt.record("a client sends the ID of an open session with another session's password");
    const otherId = parseSessionId('01 0000002000 0000');
    const other = sessionPassword(otherId);
    attempt.equal(decideHandshake({ ...resumeRequest(), passwd: other }, server), { kind: 'expired' }, DECISION);
    attempt.record('a client sends the ID and password of a session that the server does not know');
    const unknown = { ...resumeRequest(), sessionId: otherId, passwd: other };
    attempt.equal(decideHandshake(unknown, server), { kind: 'expired' }, DECISION);
  },
);

unit(
  { gap: '09.4', name: 'a client that has seen a later zxid is sent elsewhere', invariant: MONOTONIC_READS },
  (attempt) => {
    attempt.record('the server has applied zxid 0x10; a new client has seen 0x11');
    const ahead = { lastZxidSeen: zxid(0x11n) };
    attempt.equal(decideHandshake({ ...newSessionRequest, ...ahead }, server), ELSEWHERE_BEHIND, DECISION);
    attempt.record('a client that resumes its session has also seen 0x11');
    attempt.equal(decideHandshake({ ...resumeRequest(), ...ahead }, server), ELSEWHERE_BEHIND, DECISION);
  },
);

unit(
  {
    gap: '09.4',
    name: 'a read-only server accepts only new sessions of clients that allow read-only mode',
    invariant: EXPIRY_IS_FINAL,
  },
  (attempt) => {
    attempt.record('the server is read-only; a new client does not allow read-only mode');
    attempt.equal(decideHandshake(newSessionRequest, readOnlyServer), ELSEWHERE_READ_ONLY, DECISION);
    attempt.record('another new client allows read-only mode');
    attempt.equal(decideHandshake({ ...newSessionRequest, readOnly: true }, readOnlyServer), NEW, DECISION);
    attempt.record('a client that allows read-only mode tries to resume its session');
    attempt.equal(
      decideHandshake({ ...resumeRequest(), readOnly: true }, readOnlyServer),
      ELSEWHERE_READ_ONLY,
      DECISION,
    );
    attempt.record('the server is not read-only; a new client allows read-only mode');
    attempt.equal(decideHandshake({ ...newSessionRequest, readOnly: true }, server), NEW, DECISION);
  },
);

// ------------------------------------------------------------------------------------------ 09.5 the response

function expectResponse(attempt: Attempt, ...[session, isReadOnly]: Parameters<typeof connectResponse>): void {
  const { passwd, ...response } = connectResponse(session, isReadOnly);
  const [timeOut, id] = session ? [session.timeoutMs, session.id] : [0, NO_SESSION];
  attempt.equal(response, { protocolVersion: 0, timeOut, sessionId: id, readOnly: isReadOnly }, 'the response');
  const password = session ? sessionPassword(id) : Buffer.alloc(16);
  attempt.equal(passwd && toHex(passwd), toHex(password), 'the password in the response');
}

unit(
  { gap: '09.5', name: "the response carries the session's ID, timeout and password", invariant: COMPLETE_RESPONSE },
  (attempt) => {
    attempt.record('the session has ID 01 0000001000 0000 and a timeout of 6000 ms');
    expectResponse(attempt, { id: known.id, timeoutMs: 6000 }, false);
  },
);

unit(
  { gap: '09.5', name: 'the response for an expired session is all zeros', invariant: EXPIRY_IS_FINAL },
  (attempt) => {
    attempt.record('the session has expired');
    expectResponse(attempt, null, false);
  },
);

// ---------------------------------------------------------------------------------------- simulated checks

simulated(
  { gap: '09.4', name: 'a session survives broken connections', invariant: PASSWORD_REQUIRED, points: 2, seeds: 8 },
  async (attempt) => {
    await startServer(attempt);
    const { zoo } = attempt;
    const alice = await connectWithEphemeral(attempt, 'alice');
    const { sessionId: id } = alice;
    for (let i = 0; i < 3; i++) {
      await zoo.settle(alice.setData('/alice', `${i}`));
      attempt.record("alice's connection breaks");
      zoo.simulation.network.breakConnections('alice', 'server');
      await zoo.simulation.runFor(1000 + attempt.random.integer(2000));
      attempt.equal(alice.state, 'SyncConnected', "alice's state after she has had time to reconnect");
    }
    attempt.equal(formatSessionId(alice.sessionId), formatSessionId(id), "alice's session ID");
    attempt.assert(zoo.server?.tree.get('/alice') !== undefined, 'her ephemeral node still exists', 'it was deleted');
  },
);

simulated(
  {
    gap: '09.4',
    name: 'a closing session cannot be resumed',
    invariant: EXPIRY_IS_FINAL,
    points: 2,
    seeds: 6,
  },
  async (attempt) => {
    await startServer(attempt);
    const { zoo } = attempt;
    const alice = new HandshakeClient(attempt, 'alice');
    const { id, password } = await alice.expectSession();
    zoo.machine.disk.faults.syncMs = [200, 300];
    attempt.record("the server's disk is slow; alice closes her session");
    alice.peer.send(closeSession(1));
    await zoo.simulation.runFor(10 + attempt.random.integer(100));
    attempt.record("before the close is durable, bob connects with that session's ID and password");
    await new HandshakeClient(attempt, 'bob', { id, password }).expectExpired();
  },
);

simulated(
  {
    gap: '09.4',
    name: 'a server with stale data does not report a newer session as expired',
    invariant: EXPIRY_IS_FINAL,
    points: 2,
    seeds: 5,
  },
  async (attempt) => {
    await startServer(attempt);
    const { zoo } = attempt;
    await connectWithEphemeral(attempt, 'bob');
    const old = readDataFiles(attempt);
    const alice = await connectWithEphemeral(attempt, 'alice');
    const { sessionId: id } = alice;
    const current = await restartWithData(
      attempt,
      old,
      'the server restarts on a copy of its data from before alice connected',
    );
    await zoo.simulation.runFor(2000 + attempt.random.integer(1000));
    attempt
      .safety('no-early-expiration')
      .assert(alice.state !== 'Expired', 'alice is sent elsewhere', 'she was told that her session has expired');
    await restartWithData(attempt, current, 'the server restarts on its current data');
    await zoo.simulation.runFor(3000);
    attempt.equal(alice.state, 'SyncConnected', "alice's state");
    attempt.equal(formatSessionId(alice.sessionId), formatSessionId(id), "alice's session ID");
  },
);

simulated(
  {
    gap: '09.4',
    name: "a client that has seen exactly the server's last zxid is accepted",
    invariant: MONOTONIC_READS,
    seeds: 3,
  },
  async (attempt) => {
    await startServer(attempt);
    const alice = new HandshakeClient(attempt, 'alice');
    const { id, password } = await alice.expectSession();
    const lastZxid = attempt.zoo.server?.tree.lastProcessedZxid ?? 0n;
    attempt.record('bob is one zxid ahead of the server');
    const ahead = { id, password, lastZxidSeen: lastZxid + 1n };
    await new HandshakeClient(attempt, 'bob', ahead).expectSentElsewhere();
    await alice.expectServed('alice');
    attempt.record("carol has seen exactly the server's last zxid");
    const carol = new HandshakeClient(attempt, 'carol', { id, password, lastZxidSeen: lastZxid });
    await carol.expectSession();
    await carol.expectServed('carol');
    await alice.peer.expectClosed();
  },
);

simulated(
  {
    gap: '09.2',
    name: 'session IDs are not reused when the clock is set back',
    invariant: UNIQUE_IDS,
    points: 2,
    seeds: 10,
  },
  async (attempt) => {
    await startServer(attempt);
    const { zoo } = attempt;
    const issuedIds = new Set<bigint>();
    let last = 0n;
    for (let run = 0; run < 4; run++) {
      // With a single session per start, the first ID is also the last ID that the next start finds.
      for (let i = 1 + (run % 2); i > 0; i--) {
        const client = new HandshakeClient(attempt, 'alice');
        const { id } = await client.expectSession();
        attempt
          .safety('ids-are-unique')
          .assert(!issuedIds.has(id), 'an unused session ID', `${formatSessionId(id)} was issued twice`);
        issuedIds.add(id);
        last = id;
        if (i === 1 || attempt.random.integer(3) > 0) client.peer.send(closeSession(1));
        await zoo.simulation.runFor(20);
      }
      attempt.record('the server restarts with its clock set back to about the time in the last session ID');
      zoo.kill();
      zoo.machine.restart();
      const nowMs = zoo.machine.world.clock.wallMs();
      const lastIdTimeMs = nowMs - (nowMs % 2 ** 40) + Number(BigInt.asUintN(40, last >> 16n));
      zoo.machine.jumpWallClock(lastIdTimeMs - attempt.random.integer(4) - nowMs);
      // The server skips a random number of IDs after this gap's result, which would hide a wrong one.
      Object.assign(zoo.machine.world.random, { integer: () => 0 });
      await zoo.settle(zoo.start());
      // Set the clock back further, so that the next transactions are older than the time in the session IDs.
      zoo.machine.jumpWallClock(-HOUR_MS);
    }
  },
);

const { reserved, wraps, timeWraps, negativeKnownId, negativeSession, hugeZxid, ...ORDINARY_SITUATIONS } = SITUATIONS;

compared(
  {
    gap: '09.5',
    name: 'random calls give the same results as the reference',
    invariant: MATCHES_CONTRACT,
    situations: Object.values(ORDINARY_SITUATIONS),
  },
  withSteps(HANDSHAKE_COMPARISON, withoutExtremes),
);

const HOUR_MS = 3_600_000;

// ---------------------------------------------------------------------------------------------------- corner cases

unit(
  {
    gap: '09.2',
    name: 'the history can have 200,000 open sessions',
    invariant: UNIQUE_IDS,
    cornerCase: 'Spreading the sessions into the arguments of a call overflows the stack. Use a loop.',
  },
  (attempt) => {
    expectManyOpenSessions(attempt);
  },
);

compared(
  {
    gap: '09.5',
    name: 'random calls with negative, reserved and wrapped IDs, and huge zxids',
    invariant: MATCHES_CONTRACT,
    situations: [reserved, wraps, timeWraps, negativeKnownId, negativeSession, hugeZxid],
    cornerCase:
      'Only NO_SESSION means that a client has no session: other IDs can be negative. Compare times before you truncate them to 40 bits, and keep IDs and zxids as bigints.',
  },
  HANDSHAKE_COMPARISON,
);
