/** The checks of lab 9, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */
import { Buffer } from 'node:buffer';
import type { ConnectRequest } from '#05-jute/records/proto.js';
import { SESSION_PASSWORD_BYTES } from '#06-network-protocol/handshake.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import {
  connectResponse,
  decideHandshake,
  firstSessionId,
  firstSessionIdAfter,
  type HandshakeServer,
  isSessionPassword,
  negotiatedTimeoutMs,
  nextSessionId,
  type SessionHistory,
  serverIdOf,
  sessionPassword,
} from '#09-session-creation/session-handshake.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex, toHex } from '../runner/checks/bytes.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { HANDSHAKE_GAME, idOf, partsOf } from './grade-calls.js';
import { dataOf, putData } from './grade-data.js';
import { closeSession, join, startServer, Visitor } from './grade-visitors.js';

const NEVER_TWICE = 'Session IDs are unique across all servers and restarts.';
const SAME_EVERYWHERE = 'Every server, including Apache ZooKeeper, computes the same password for a session.';
const ITS_OWN = 'A session can be resumed only with its ID and password.';
const NEVER_WRONG = 'A session that was reported as expired is never found alive again.';
const NO_PAST = 'A client never sees state older than what it has already seen.';
const WITHIN_BOUNDS = "Every handshake limits the timeout to the server's range.";
const AS_PROMISED = 'Each function behaves as its doc comment specifies.';
const TOLD_ALL = 'The response contains everything that the client needs to resume its session.';

// ----------------------------------------------------------------------------------------- 09.1 session IDs

function expectFirst(attempt: Attempt, startMs: number, serverId: number, parts: string): void {
  const first = attempt.function('firstSessionId', firstSessionId);
  attempt.equal(partsOf(first(startMs, serverId)), parts);
}

function expectNext(attempt: Attempt, parts: string, nextParts: string): void {
  attempt.record(`nextSessionId of ${parts}`);
  attempt.equal(partsOf(nextSessionId(idOf(parts))), nextParts);
}

unit(
  {
    gap: '09.1',
    name: 'the first ID consists of the server ID, the start time and a zero counter',
    invariant: NEVER_TWICE,
  },
  (attempt) => {
    expectFirst(attempt, 5, 1, '01 0000000005 0000');
    expectFirst(attempt, 0x9b76daa800, 3, '03 9b76daa800 0000');
    expectFirst(attempt, 1000.75, 1, '01 00000003e8 0000');
  },
);

unit({ gap: '09.1', name: 'the start time is truncated to 40 bits', invariant: NEVER_TWICE }, (attempt) => {
  expectFirst(attempt, 0x1ff_ffff_ffff, 2, '02 ffffffffff 0000');
  expectFirst(attempt, 1_767_225_600_000, 2, '02 9b76daa800 0000');
});

unit({ gap: '09.1', name: 'a session ID is a signed 64-bit integer', invariant: NEVER_TWICE }, (attempt) => {
  expectFirst(attempt, 5, 255, 'ff 0000000005 0000');
  attempt.record('firstSessionId(5, 255)');
  attempt.equal<bigint>(firstSessionId(5, 255), -72_057_594_037_600_256n);
});

unit({ gap: '09.1', name: 'the next ID is the current ID plus one', invariant: NEVER_TWICE }, (attempt) => {
  expectNext(attempt, '01 0000000005 0000', '01 0000000005 0001');
  expectNext(attempt, '01 0000000005 ffff', '01 0000000006 0000');
  expectNext(attempt, 'ff 0000000005 0000', 'ff 0000000005 0001');
});

unit({ gap: '09.1', name: 'IDs wrap around without changing the server ID', invariant: NEVER_TWICE }, (attempt) => {
  expectNext(attempt, '01 ffffffffff ffff', '01 0000000000 0000');
  expectNext(attempt, 'ff ffffffffff ffff', 'ff 0000000000 0000');
});

unit({ gap: '09.1', name: 'the two reserved IDs are skipped', invariant: NEVER_TWICE }, (attempt) => {
  expectFirst(attempt, 0, 0, '00 0000000000 0001');
  expectFirst(attempt, 0, 128, '80 0000000000 0001');
  expectNext(attempt, '00 ffffffffff ffff', '00 0000000000 0001');
  expectNext(attempt, '80 ffffffffff ffff', '80 0000000000 0001');
});

unit({ gap: '09.1', name: 'the server ID is read from the top byte', invariant: NEVER_TWICE }, (attempt) => {
  for (const server of [0, 1, 127, 128, 255]) {
    const parts = `${server.toString(16).padStart(2, '0')} 0000000005 0003`;
    attempt.record(`serverIdOf ${parts}`);
    attempt.equal(serverIdOf(idOf(parts)), server);
  }
});

// ---------------------------------------------------------------------------- 09.2 the first ID after a start

const NOTHING: SessionHistory = { sessionTimeoutsMs: new Map(), lastSessions: new Map(), lastTimeMs: 0 };

function expectAfter(attempt: Attempt, what: string, history: Partial<SessionHistory>, parts: string): void {
  attempt.record(`server 1 starts at 0x1000 ms; ${what}`);
  const got = firstSessionIdAfter({ ...NOTHING, ...history }, 0x1000, 1);
  attempt.equal(partsOf(got), parts, 'the first session ID');
}

unit(
  { gap: '09.2', name: 'the first ID is based on the start time if the history is older', invariant: NEVER_TWICE },
  (attempt) => {
    expectAfter(attempt, 'its history is empty', {}, '01 0000001000 0000');
    expectAfter(attempt, 'the latest transaction is older', { lastTimeMs: 0xfff }, '01 0000001000 0000');
    const lastSessions = new Map([[1, idOf('01 0000000fff 0003')]]);
    expectAfter(attempt, 'its last session ID was 01 0000000fff 0003', { lastSessions }, '01 0000001000 0000');
  },
);

unit(
  {
    gap: '09.2',
    name: 'the first ID is later than the latest transaction if the clock was set back',
    invariant: NEVER_TWICE,
  },
  (attempt) => {
    const what = 'the latest transaction is at';
    expectAfter(attempt, `${what} 0x1000 ms`, { lastTimeMs: 0x1000 }, '01 0000001001 0000');
    expectAfter(attempt, `${what} 0x5000 ms`, { lastTimeMs: 0x5000 }, '01 0000005001 0000');
  },
);

unit(
  { gap: '09.2', name: 'the first ID is higher than those of all open sessions', invariant: NEVER_TWICE },
  (attempt) => {
    const open = (...numbers: string[]): Partial<SessionHistory> => ({
      sessionTimeoutsMs: new Map(numbers.map((parts) => [idOf(parts), 6000])),
    });
    expectAfter(attempt, '01 0000001000 0000 is open', open('01 0000001000 0000'), '01 0000001000 0001');
    const several = ['01 0000001000 0001', '01 0000001000 0007', '01 0000000fff 0009'];
    expectAfter(attempt, `${several.join(', ')} are open`, open(...several), '01 0000001000 0008');
    several.reverse();
    expectAfter(attempt, `${several.join(', ')} are open`, open(...several), '01 0000001000 0008');
  },
);

// -------------------------------------------------------------------------------------- 09.3 session passwords

/** The output of OpenJDK 17 for new Random(id ^ 0xB3415C00L).nextBytes(new byte[16]). */
const JAVAS: readonly (readonly [string, string])[] = [
  ['00 0000000000 0001', '05 4c c7 4a 37 32 7d b2 15 e7 02 e2 0c 73 f0 05'],
  ['10 0001234567 0000', '4b e4 94 d2 7c c7 39 ba a1 23 24 4a 25 1a 74 15'],
  ['01 0000000000 0000', 'f2 2a cd 4a 97 e6 9d 6d 20 a4 9b b6 38 ea db 38'],
  ['ff ffffffffff ffff', '20 f6 2c b5 64 8d c2 d7 71 47 1c 8a 24 86 a9 ee'],
];

unit({ gap: '09.3', name: "the password matches Java's Random", invariant: SAME_EVERYWHERE }, (attempt) => {
  for (const [parts, password] of JAVAS) {
    attempt.record(`sessionPassword of ${parts}`);
    attempt.equal(toHex(sessionPassword(idOf(parts))), password);
  }
});

unit({ gap: '09.3', name: 'only the correct password is accepted', invariant: ITS_OWN }, (attempt) => {
  const [parts, right] = JAVAS[1] as (typeof JAVAS)[number];
  const isRight = (password: Buffer | null, what: string): boolean => {
    attempt.record(`isSessionPassword of ${parts}: ${what}`);
    return isSessionPassword(idOf(parts), password);
  };
  attempt.equal(isRight(fromHex(right), 'the correct password'), true);
  attempt.equal(isRight(sessionPassword(idOf('10 0001234568 0000')), "another session's password"), false);
  attempt.equal(isRight(Buffer.alloc(16), 'zeros'), false);
  attempt.equal(isRight(null, 'no password'), false);
  for (let at = 0; at < SESSION_PASSWORD_BYTES; at++) {
    const other = fromHex(right);
    other.writeUInt8(other.readUInt8(at) ^ 1, at);
    attempt.equal(isRight(other, `the correct password with one bit of byte ${at} flipped`), false);
  }
});

// ------------------------------------------------------------------------------------------ 09.4 the decision

const known = { id: idOf('01 0000001000 0000'), isClosing: false };

const server: HandshakeServer<typeof known> = {
  lastZxid: zxid(0x10n),
  minSessionTimeoutMs: 4000,
  maxSessionTimeoutMs: 40_000,
  isReadOnly: false,
  session: (id) => (id === known.id ? known : undefined),
};
const readOnlyServer = { ...server, isReadOnly: true };

const newcomer: ConnectRequest = {
  protocolVersion: 0,
  lastZxidSeen: zxid(0n),
  timeOut: 6000,
  sessionId: NO_SESSION,
  passwd: Buffer.alloc(16),
  readOnly: false,
};
/** Computed lazily, because `sessionPassword` may not be implemented yet. */
const returning = (): ConnectRequest => ({ ...newcomer, sessionId: known.id, passwd: sessionPassword(known.id) });

const DECISION = 'the decision';
const NEW = { kind: 'new', timeoutMs: 6000 } as const;
const ELSEWHERE_BEHIND = { kind: 'ask elsewhere', because: 'server is behind' } as const;
const ELSEWHERE_READ_ONLY = { kind: 'ask elsewhere', because: 'server is read-only' } as const;

unit(
  { gap: '09.4', name: "the requested timeout is limited to the server's range", invariant: WITHIN_BOUNDS },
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
    for (const [askedMs, gotMs] of pairs) {
      attempt.record(`the client requests ${askedMs} ms; the allowed range is 4000 to 40000 ms`);
      attempt.equal(negotiatedTimeoutMs(askedMs, server), gotMs, 'the timeout');
    }
  },
);

unit({ gap: '09.4', name: 'a client without a session gets a new one', invariant: WITHIN_BOUNDS }, (attempt) => {
  attempt.record('a client without a session requests 6000 ms');
  attempt.equal(decideHandshake(newcomer, server), NEW, DECISION);
  attempt.record('another client, which sends no password, requests 50000 ms');
  const greedy = { ...newcomer, passwd: null, timeOut: 50_000 };
  attempt.equal(decideHandshake(greedy, server), { ...NEW, timeoutMs: 40_000 }, DECISION);
});

unit({ gap: '09.4', name: 'the correct ID and password resume a session', invariant: ITS_OWN }, (attempt) => {
  attempt.record('a client sends the ID and password of an open session, and requests 6000 ms');
  const resumed = { kind: 'resumed', session: known, timeoutMs: 6000 } as const;
  attempt.equal(decideHandshake(returning(), server), resumed, DECISION);
});

unit(
  { gap: '09.4', name: 'a wrong password or an unknown session is reported as expired', invariant: ITS_OWN },
  (attempt) => {
    attempt.record("a client sends the ID of an open session with another session's password");
    const otherId = idOf('01 0000002000 0000');
    const other = sessionPassword(otherId);
    attempt.equal(decideHandshake({ ...returning(), passwd: other }, server), { kind: 'expired' }, DECISION);
    attempt.record('a client sends the ID and password of a session that the server does not know');
    const unknown = { ...returning(), sessionId: otherId, passwd: other };
    attempt.equal(decideHandshake(unknown, server), { kind: 'expired' }, DECISION);
  },
);

unit({ gap: '09.4', name: 'a client that has seen a later zxid is sent elsewhere', invariant: NO_PAST }, (attempt) => {
  attempt.record('the server has applied zxid 0x10; a new client has seen 0x11');
  const ahead = { lastZxidSeen: zxid(0x11n) };
  attempt.equal(decideHandshake({ ...newcomer, ...ahead }, server), ELSEWHERE_BEHIND, DECISION);
  attempt.record('a client that resumes its session has also seen 0x11');
  attempt.equal(decideHandshake({ ...returning(), ...ahead }, server), ELSEWHERE_BEHIND, DECISION);
});

unit(
  {
    gap: '09.4',
    name: 'a read-only server accepts only new sessions of clients that allow read-only mode',
    invariant: NEVER_WRONG,
  },
  (attempt) => {
    attempt.record('the server is read-only; a new client does not allow read-only mode');
    attempt.equal(decideHandshake(newcomer, readOnlyServer), ELSEWHERE_READ_ONLY, DECISION);
    attempt.record('another new client allows read-only mode');
    attempt.equal(decideHandshake({ ...newcomer, readOnly: true }, readOnlyServer), NEW, DECISION);
    attempt.record('a client that allows read-only mode tries to resume its session');
    attempt.equal(decideHandshake({ ...returning(), readOnly: true }, readOnlyServer), ELSEWHERE_READ_ONLY, DECISION);
    attempt.record('the server is not read-only; a new client allows read-only mode');
    attempt.equal(decideHandshake({ ...newcomer, readOnly: true }, server), NEW, DECISION);
  },
);

// ------------------------------------------------------------------------------------------ 09.5 the response

function expectAnswer(attempt: Attempt, ...[session, isReadOnly]: Parameters<typeof connectResponse>): void {
  const { passwd, ...answer } = connectResponse(session, isReadOnly);
  const [timeOut, id] = session ? [session.timeoutMs, session.id] : [0, NO_SESSION];
  attempt.equal(answer, { protocolVersion: 0, timeOut, sessionId: id, readOnly: isReadOnly }, 'the response');
  const password = session ? sessionPassword(id) : Buffer.alloc(16);
  attempt.equal(passwd && toHex(passwd), toHex(password), 'the password in the response');
}

unit(
  { gap: '09.5', name: "the response carries the session's ID, timeout and password", invariant: TOLD_ALL },
  (attempt) => {
    attempt.record('the session has ID 01 0000001000 0000 and a timeout of 6000 ms');
    expectAnswer(attempt, { id: known.id, timeoutMs: 6000 }, false);
  },
);

unit({ gap: '09.5', name: 'the response for an expired session is all zeros', invariant: NEVER_WRONG }, (attempt) => {
  attempt.record('the session has expired');
  expectAnswer(attempt, null, false);
});

// ---------------------------------------------------------------------------------------- simulated checks

simulated(
  { gap: '09.4', name: 'a session survives broken connections', invariant: ITS_OWN, points: 2, seeds: 8 },
  async (attempt) => {
    await startServer(attempt);
    const { zoo } = attempt;
    const alice = await join(attempt, 'alice');
    const { sessionId: id } = alice;
    for (let i = 0; i < 3; i++) {
      await zoo.settle(alice.setData('/alice', `${i}`));
      attempt.record("alice's connection breaks");
      zoo.simulation.network.breakConnections('alice', 'server');
      await zoo.simulation.runFor(1000 + attempt.random.integer(2000));
      attempt.equal(alice.state, 'SyncConnected', "alice's state after she has had time to reconnect");
    }
    attempt.equal(partsOf(alice.sessionId), partsOf(id), "alice's session ID");
    attempt.assert(zoo.server?.tree.get('/alice') !== undefined, 'her ephemeral node still exists', 'it was deleted');
  },
);

simulated(
  {
    gap: '09.4',
    name: 'a closing session cannot be resumed',
    invariant: NEVER_WRONG,
    points: 2,
    seeds: 6,
  },
  async (attempt) => {
    await startServer(attempt);
    const { zoo } = attempt;
    const alice = new Visitor(attempt, 'alice');
    const { id, password } = await alice.expectSession();
    // A recent read makes the server fsync asynchronously, so it handles the next handshake during the fsync.
    const carol = await zoo.settle(zoo.connect('carol'));
    zoo.machine.disk.faults.syncMs = [200, 300];
    await zoo.settle(carol.exists('/'));
    attempt.record("the server's disk is slow; alice closes her session");
    alice.peer.send(closeSession(1));
    await zoo.simulation.runFor(10 + attempt.random.integer(100));
    attempt.record("before the close is durable, bob connects with that session's ID and password");
    await new Visitor(attempt, 'bob', { id, password }).expectExpired();
  },
);

simulated(
  {
    gap: '09.4',
    name: 'a server with stale data does not report a newer session as expired',
    invariant: NEVER_WRONG,
    points: 2,
    seeds: 5,
  },
  async (attempt) => {
    await startServer(attempt);
    const { zoo } = attempt;
    await join(attempt, 'bob');
    const old = dataOf(attempt);
    const alice = await join(attempt, 'alice');
    const { sessionId: id } = alice;
    const current = await putData(
      attempt,
      old,
      'the server restarts on a copy of its data from before alice connected',
    );
    await zoo.simulation.runFor(2000 + attempt.random.integer(1000));
    attempt.assert(alice.state !== 'Expired', 'alice is sent elsewhere', 'she was told that her session has expired');
    await putData(attempt, current, 'the server restarts on its current data');
    await zoo.simulation.runFor(3000);
    attempt.equal(alice.state, 'SyncConnected', "alice's state");
    attempt.equal(partsOf(alice.sessionId), partsOf(id), "alice's session ID");
  },
);

simulated(
  {
    gap: '09.4',
    name: "a client that has seen exactly the server's last zxid is accepted",
    invariant: NO_PAST,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    await startServer(attempt);
    const alice = new Visitor(attempt, 'alice');
    const { id, password } = await alice.expectSession();
    const lastZxid = attempt.zoo.server?.tree.lastProcessedZxid ?? 0n;
    attempt.record('bob is one zxid ahead of the server');
    const ahead = { id, password, lastZxidSeen: lastZxid + 1n };
    await new Visitor(attempt, 'bob', ahead).expectSentElsewhere();
    await alice.expectServed('alice');
    attempt.record("carol has seen exactly the server's last zxid");
    const carol = new Visitor(attempt, 'carol', { id, password, lastZxidSeen: lastZxid });
    await carol.expectSession();
    await carol.expectServed('carol');
    await alice.peer.expectClosed();
  },
);

simulated(
  {
    gap: '09.2',
    name: 'session IDs are not reused when the clock is set back',
    invariant: NEVER_TWICE,
    points: 2,
    seeds: 10,
  },
  async (attempt) => {
    await startServer(attempt);
    const { zoo } = attempt;
    const given = new Set<bigint>();
    let last = 0n;
    for (let run = 0; run < 4; run++) {
      // With a single session per start, the first ID is also the last ID that the next start finds.
      for (let i = 1 + (run % 2); i > 0; i--) {
        const visitor = new Visitor(attempt, 'alice');
        const { id } = await visitor.expectSession();
        attempt.assert(!given.has(id), 'an unused session ID', `${partsOf(id)} was issued twice`);
        given.add(id);
        last = id;
        if (i === 1 || attempt.random.integer(3) > 0) visitor.peer.send(closeSession(1));
        await zoo.simulation.runFor(20);
      }
      attempt.record('the server restarts with its clock set back to about the time in the last session ID');
      zoo.kill();
      zoo.machine.restart();
      const nowMs = zoo.machine.world.clock.wallMs();
      const numberMs = nowMs - (nowMs % 2 ** 40) + Number(BigInt.asUintN(40, last >> 16n));
      zoo.machine.jumpWallClock(numberMs - attempt.random.integer(4) - nowMs);
      await zoo.settle(zoo.start());
      // Set the clock back further, so that the next transactions are older than the time in the session IDs.
      zoo.machine.jumpWallClock(-HOUR_MS);
    }
  },
);

compared(
  { gap: '09.5', name: 'random calls give the same results as the reference', invariant: AS_PROMISED, points: 2 },
  HANDSHAKE_GAME,
);

const HOUR_MS = 3_600_000;
