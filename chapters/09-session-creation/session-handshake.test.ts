import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { CONTAINER_OWNER } from '#01-data-model/znode/ephemeral-owner.js';
import type { ConnectRequest } from '#05-jute/records/proto.js';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import {
  connectResponse,
  decideHandshake,
  firstSessionId,
  firstSessionIdAfter,
  type HandshakeServer,
  isSessionPassword,
  nextSessionId,
  serverIdOf,
  sessionPassword,
} from '#09-session-creation/session-handshake.js';
import { proves } from '#tests/harness/proves.js';

/** Reinterprets the bits as a signed 64-bit integer. */
const signed = (unsigned: bigint): bigint => BigInt.asIntN(64, unsigned);

describe('firstSessionId', () => {
  // The expected values are Java's ((ms << 24) >>> 8) | (server << 56).
  test.each([
    [1_767_225_600_000, 1, 0x019b76daa8000000n],
    [0xff_ffff_ffff, 3, 0x03ffffffffff0000n],
    [0x1ff_ffff_ffff, 3, 0x03ffffffffff0000n],
    [5, 255, 0xff00000000050000n],
    [-1, 2, 0x02ffffffffff0000n],
  ])('matches Java for a start at %i ms on server %i', (startMs, serverId, expected) => {
    expect(firstSessionId(startMs, serverId)).toBe(signed(expected));
    proves('SE-01');
  });
});

describe('subsequent session IDs', () => {
  test('are unique, fit in 64 bits and keep the server ID', async () => {
    const startMs = fc.oneof(fc.nat(0xff_ffff_ffff), fc.constantFrom(0, 0xff_ffff_ffff));
    await fc.assert(
      fc.property(startMs, fc.integer({ min: 0, max: 255 }), fc.nat(100), (start, serverId, count) => {
        const ids = [firstSessionId(start, serverId)];
        for (let i = 0; i < count; i++) ids.push(nextSessionId(ids[i] as (typeof ids)[number]));
        expect(new Set(ids).size).toBe(ids.length);
        for (const id of ids) {
          expect(id).toBe(signed(id));
          expect(serverIdOf(id)).toBe(serverId);
          expect([CONTAINER_OWNER, NO_SESSION]).not.toContain(id);
        }
      }),
    );
    proves('SE-01');
  });
});

describe('the first session ID after a start', () => {
  const SERVER_ID = 1;
  const emptyHistory = { sessionTimeoutsMs: new Map(), lastSessions: new Map(), lastTimeMs: 0 };
  const nowMs = 1_767_225_600_000;
  const first = firstSessionId(nowMs, SERVER_ID);
  const open = (...ids: bigint[]): Map<SessionId, number> => new Map(ids.map((id) => [sessionId(id), 5000]));

  test('is higher than the IDs of open sessions', () => {
    const history = { ...emptyHistory, sessionTimeoutsMs: open(first + 7n, first + 9n, first - 3n) };
    expect(firstSessionIdAfter(history, nowMs, SERVER_ID)).toBe(first + 10n);
  });

  test('is higher than the last logged ID, even if that session is closed', () => {
    const history = { ...emptyHistory, lastSessions: new Map([[SERVER_ID, first]]) };
    expect(firstSessionIdAfter(history, nowMs, SERVER_ID)).toBe(first + 1n);
    const both = { ...history, sessionTimeoutsMs: open(first + 2n) };
    expect(firstSessionIdAfter(both, nowMs, SERVER_ID)).toBe(first + 3n);
  });

  test('ignores the IDs of other servers', () => {
    const foreign = (7n << 56n) | 5n;
    const lastSessions = new Map([[7, sessionId(foreign)]]);
    expect(
      firstSessionIdAfter({ ...emptyHistory, lastSessions, sessionTimeoutsMs: open(foreign) }, nowMs, SERVER_ID),
    ).toBe(first);
    proves('SE-02');
  });
});

const anyId = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(sessionId);

describe('a session password', () => {
  // The expected values are from OpenJDK 17: new Random(id ^ 0xB3415C00L).nextBytes(new byte[16]).
  test.each([
    [1n, '054cc74a37327db215e702e20c73f005'],
    [0x1000012345670000n, '4be494d27cc739baa123244a251a7415'],
    [0x0100000000000000n, 'f22acd4a97e69d6d20a49bb638eadb38'],
    [-1n, '20f62cb5648dc2d771471c8a2486a9ee'],
    [0x7fffffffffffffffn, '20f62cb5648dc2d771471c8a2486a9ee'],
    [0xb3415c00n, '60b420bb3851d9d47acb933dbe70399b'],
  ])('matches Java for session %i', (id, hex) => {
    expect(sessionPassword(sessionId(id)).toString('hex')).toBe(hex);
    proves('SE-06');
  });

  test('is accepted if correct', async () => {
    await fc.assert(
      fc.property(anyId, (id) => {
        fc.pre(id !== NO_SESSION);
        expect(isSessionPassword(id, Buffer.from(sessionPassword(id)))).toBe(true);
      }),
    );
  });

  test('is rejected if any bit is flipped or the length is wrong', () => {
    const id = sessionId(0x1000012345670000n);
    const right = sessionPassword(id);
    for (let bit = 0; bit < 128; bit++) {
      const wrong = Buffer.from(right);
      wrong[bit >> 3] = (wrong[bit >> 3] as number) ^ (1 << (bit & 7));
      expect(isSessionPassword(id, wrong), `bit ${bit}`).toBe(false);
    }
    for (const wrong of [null, Buffer.alloc(0), right.subarray(0, 15), Buffer.concat([right, Buffer.alloc(1)])]) {
      expect(isSessionPassword(id, wrong)).toBe(false);
    }
    expect(isSessionPassword(sessionId(id + 1n), right)).toBe(false);
    proves('SE-07');
  });

  test('is never valid for session 0', () => {
    expect(isSessionPassword(NO_SESSION, sessionPassword(NO_SESSION))).toBe(false);
    proves('SE-07');
  });
});

describe('decideHandshake', () => {
  const known = { id: sessionId(0x1000012345670000n), isClosing: false };
  const closing = { id: sessionId(0x1000012345670001n), isClosing: true };
  const server: HandshakeServer<typeof known> = {
    lastZxid: zxid(0x10n),
    minSessionTimeoutMs: 4000,
    maxSessionTimeoutMs: 40_000,
    isReadOnly: false,
    session: (id) => [known, closing].find((session) => session.id === id),
  };
  const newSessionRequest: ConnectRequest = {
    protocolVersion: 0,
    lastZxidSeen: zxid(0n),
    timeOut: 6000,
    sessionId: NO_SESSION,
    passwd: Buffer.alloc(16),
    readOnly: false,
  };
  const resumeRequest = (id: SessionId): ConnectRequest => ({
    ...newSessionRequest,
    sessionId: id,
    passwd: sessionPassword(id),
  });

  test('the correct password resumes the session with a renegotiated timeout', () => {
    const request = { ...resumeRequest(known.id), timeOut: 1 };
    expect(decideHandshake(request, server)).toEqual({ kind: 'resumed', session: known, timeoutMs: 4000 });
  });

  test('an unknown or closing session, or a wrong password, is reported as expired', () => {
    const unknown = sessionId(known.id + 5n);
    const wrong = { ...resumeRequest(known.id), passwd: sessionPassword(closing.id) };
    for (const request of [resumeRequest(unknown), resumeRequest(closing.id), wrong, { ...wrong, passwd: null }]) {
      expect(decideHandshake(request, server)).toEqual({ kind: 'expired' });
    }
    proves('SE-07');
  });

  test('a client that has seen a later zxid is sent elsewhere, regardless of its session', () => {
    const behind = { kind: 'ask elsewhere', because: 'server is behind' };
    for (const request of [
      newSessionRequest,
      resumeRequest(known.id),
      resumeRequest(closing.id),
      resumeRequest(sessionId(5n)),
    ]) {
      expect(decideHandshake({ ...request, lastZxidSeen: zxid(0x11n) }, server)).toEqual(behind);
    }
    expect(decideHandshake({ ...newSessionRequest, lastZxidSeen: zxid(0x10n) }, server).kind).toBe('new');
    proves('HS-4');
  });

  test('a read-only server accepts only new sessions of clients that allow read-only mode', () => {
    const readOnly = { ...server, isReadOnly: true };
    const elsewhere = { kind: 'ask elsewhere', because: 'server is read-only' };
    expect(decideHandshake(newSessionRequest, readOnly)).toEqual(elsewhere);
    expect(decideHandshake({ ...newSessionRequest, readOnly: true }, readOnly).kind).toBe('new');
    expect(decideHandshake({ ...newSessionRequest, readOnly: true }, server).kind).toBe('new');
    for (const id of [known.id, sessionId(5n)]) {
      expect(decideHandshake({ ...resumeRequest(id), readOnly: true }, readOnly)).toEqual(elsewhere);
    }
  });
});

describe('connectResponse', () => {
  const session = { id: sessionId(0x1000012345670000n), timeoutMs: 6000 };

  test("contains the session's ID, password and timeout", () => {
    expect(connectResponse(session, false)).toEqual({
      protocolVersion: 0,
      timeOut: 6000,
      sessionId: session.id,
      passwd: Buffer.from('4be494d27cc739baa123244a251a7415', 'hex'),
      readOnly: false,
    });
    expect(connectResponse(session, true).readOnly).toBe(true);
  });

  test('is all zeros for an expired session', () => {
    const expiredResponse = {
      protocolVersion: 0,
      timeOut: 0,
      sessionId: NO_SESSION,
      passwd: Buffer.alloc(16),
      readOnly: false,
    };
    expect(connectResponse(null, false)).toEqual(expiredResponse);
    expect(connectResponse(null, true)).toEqual({ ...expiredResponse, readOnly: true });
    proves('HS-3');
  });
});
