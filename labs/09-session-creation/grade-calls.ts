/** Generates random calls to the handshake functions, with boundary values as arguments. */
import { Buffer } from 'node:buffer';
import type { ConnectRequest } from '#05-jute/records/proto.js';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import type { HandshakeServer, KnownSession } from '#09-session-creation/session-handshake.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { toHex } from '../runner/checks/bytes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { expectFirstId, formatServerByte, formatSessionId, type History, parseSessionId } from './grade-ids.js';

type HandshakeModule = typeof import('#09-session-creation/session-handshake.js');

export const SITUATIONS = {
  reserved: 'an ID that would be reserved',
  wraps: 'the low 56 bits of an ID wrap around',
  sameMillisecond: 'a start within the millisecond of the latest transaction',
  clockSetBack: 'a start with the clock set back',
  timeWraps: 'the 40 bits of time wrap around after the latest transaction',
  knownId: 'this server has issued an ID beyond the time',
  negativeKnownId: 'a server with negative IDs has issued one beyond the time',
  foreignId: 'another server has issued a higher ID',
  almostPassword: 'a password that differs in one bit',
  laterEpoch: 'a client with a later epoch and a lower counter',
  earlierEpoch: 'a client with an earlier epoch and a higher counter',
  hugeZxid: 'zxids that differ only beyond 53 bits of precision',
  readOnlyAndBehind: 'a read-only server that is also behind',
  negativeSession: 'a session with a negative ID is resumed',
  closing: 'the correct password for a closing session',
  expiredReadOnly: 'an expired response from a read-only server',
} as const;

const GAPS = {
  firstSessionId: '09.1',
  nextSessionId: '09.1',
  serverIdOf: '09.1',
  firstSessionIdAfter: '09.2',
  sessionPassword: '09.3',
  isSessionPassword: '09.3',
  negotiatedTimeoutMs: '09.4',
  decideHandshake: '09.4',
  connectResponse: '09.5',
} as const;
/** The functions with the most cases are called more often. */
const CALLS = [
  ...Object.keys(GAPS),
  'firstSessionIdAfter',
  'decideHandshake',
  'decideHandshake',
] as (keyof typeof GAPS)[];

const SERVERS = [1, 0, 127, 128, 255];
/** The low 56 bits of an ID: ordinary values, and values just before a 16-bit or 56-bit overflow. */
const COUNTS = ['0000001000 0000', '0000001000 0007', '0000001000 ffff', 'ffffffffff fffe', 'ffffffffff ffff'];
const STARTS_MS = [0x1000, 0x1000 + 0.75, 0, 2 ** 40 - 1, 2 ** 40, 1_767_225_600_000];
/** The times of a restart. The third is just after the 40 bits have wrapped around. */
const RESTARTS_MS = [0x1000, 1_767_225_600_000, 2 ** 41 + 5, 2 ** 41];
/** The time of the latest transaction relative to the restart, or null if there is none. */
const LAST_TIME_OFFSETS_MS = [null, -10, -1, 0, 0x4000];
/** Relative to the ID that the time alone gives, and close to it, so that an answer that tries each ID terminates. */
const ID_OFFSETS = [-0xfffd, -1, 0, 0, 1, 7, 9, 10, 0xffff, 0x10002];

const PASSWORDS = {
  'its password': (correct) => correct,
  'its password with an extra byte': (correct) => Buffer.concat([correct, Buffer.alloc(1)]),
  'the first half of its password': (correct) => correct.subarray(0, 8),
  'its password with one bit flipped': (correct, bit) =>
    Buffer.from(correct.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit % 8)) : byte))),
  'its password reversed': (correct) => Buffer.from(correct).reverse(),
  'an empty password': () => Buffer.alloc(0),
  '16 zeros': () => Buffer.alloc(16),
  'no password': () => null,
} satisfies Record<string, (correct: Buffer, bit: number) => Buffer | null>;
const PASSWORD_NAMES = Object.keys(PASSWORDS) as (keyof typeof PASSWORDS)[];

const SESSIONS = ['no session', 'an open session', 'a session that is closing', 'an unknown session'] as const;
const TIMEOUT_RANGES = [
  { minSessionTimeoutMs: 4000, maxSessionTimeoutMs: 40_000 },
  { minSessionTimeoutMs: 200, maxSessionTimeoutMs: 100_000 },
  { minSessionTimeoutMs: 5000, maxSessionTimeoutMs: 5000 },
] as const;
const TIMEOUTS_MS = [6000, -5, 0, 1, 3999, 4321, 40_001, 2 ** 31 - 1, -(2 ** 31)];
const EPOCH = 1n << 32n;
const LAST_ZXIDS = [0x10n, 0n, 2n * EPOCH + 0x10n, 0x400000n * EPOCH + 0x10n];
/** How far the client is ahead of the server. */
const ZXID_LEADS = [0n, 0n, -1n, -1n, 1n, EPOCH - 5n, 5n - EPOCH];

/** A session ID in the history. */
interface IssuedId {
  readonly server: number;
  readonly offset: number;
}

interface Step {
  readonly call: keyof typeof GAPS;
  readonly server: number;
  readonly count: string;
  readonly startMs: number;
  readonly restartMs: number;
  readonly fractionMs: number;
  readonly lastTimeOffsetMs: number | null;
  readonly open: readonly IssuedId[];
  readonly last: readonly IssuedId[];
  readonly session: (typeof SESSIONS)[number];
  readonly password: keyof typeof PASSWORDS;
  readonly bit: number;
  readonly timeoutMs: number;
  readonly timeoutRange: (typeof TIMEOUT_RANGES)[number];
  readonly protocolVersion: number;
  readonly lastZxid: bigint;
  readonly zxidLead: bigint;
  readonly isReadOnly: boolean;
  readonly allowsReadOnly: boolean;
}

interface Fixture {
  readonly module: HandshakeModule;
  readonly attempt: Attempt;
}

export const HANDSHAKE_COMPARISON: ComparisonSpec<HandshakeModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    const server = oneOf(random, SERVERS);
    const randomIssuedId = (): IssuedId => ({
      server: (server + oneOf(random, [0, 0, 1, 128, 255])) % 256,
      offset: oneOf(random, ID_OFFSETS),
    });
    return {
      call: oneOf(random, CALLS),
      server,
      count: oneOf(random, COUNTS),
      startMs: oneOf(random, STARTS_MS),
      restartMs: oneOf(random, RESTARTS_MS),
      fractionMs: oneOf(random, [0, 0.75]),
      lastTimeOffsetMs: oneOf(random, LAST_TIME_OFFSETS_MS),
      open: Array.from({ length: random.integer(4) }, randomIssuedId),
      last: Array.from({ length: random.integer(3) }, randomIssuedId),
      session: oneOf(random, SESSIONS),
      password: random.integer(2) === 0 ? 'its password' : oneOf(random, PASSWORD_NAMES),
      timeoutMs: oneOf(random, TIMEOUTS_MS),
      bit: random.integer(128),
      timeoutRange: oneOf(random, TIMEOUT_RANGES),
      protocolVersion: oneOf(random, [0, 0, 0, 1]),
      lastZxid: oneOf(random, LAST_ZXIDS),
      zxidLead: oneOf(random, ZXID_LEADS),
      isReadOnly: random.integer(3) === 0,
      allowsReadOnly: random.integer(2) === 0,
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply,
  simplify: simplifyToward<Step>({
    server: 1,
    count: '0000001000 0000',
    startMs: 0x1000,
    restartMs: 0x1000,
    fractionMs: 0,
    lastTimeOffsetMs: null,
    open: [],
    last: [],
    password: 'its password',
    timeoutMs: 6000,
    timeoutRange: TIMEOUT_RANGES[0],
    protocolVersion: 0,
    lastZxid: 0x10n,
    zxidLead: 0n,
    isReadOnly: false,
    allowsReadOnly: false,
  }),
};

/** Leaves out IDs that are negative, reserved or about to wrap around, and zxids beyond 53 bits. */
export function withoutExtremes(step: Step): Step {
  const onOrdinaryServer = <T extends { server: number }>(of: T): T => ({ ...of, server: of.server % 128 || 3 });
  return {
    ...onOrdinaryServer(step),
    open: step.open.map(onOrdinaryServer),
    last: step.last.map(onOrdinaryServer),
    count: step.count.replace('ffffffffff', '0000002000'),
    restartMs: step.restartMs < 2 ** 41 ? step.restartMs : 0x1000,
    lastZxid: BigInt.asUintN(53, step.lastZxid),
  };
}

function apply({ module, attempt }: Fixture, step: Step): unknown {
  const { call, server, startMs, timeoutMs, isReadOnly } = step;
  const id = parseSessionId(`${formatServerByte(server)} ${step.count}`);
  switch (call) {
    case 'firstSessionId':
      if (server % 128 === 0 && startMs % 2 ** 40 === 0) reach(SITUATIONS.reserved);
      return formatSessionId(attempt.function(call, module.firstSessionId)(startMs, server));
    case 'nextSessionId':
      if (BigInt.asUintN(56, id + 1n) === 0n) reach(SITUATIONS.wraps);
      attempt.record(`nextSessionId of ${formatSessionId(id)}`);
      return formatSessionId(module.nextSessionId(id));
    case 'serverIdOf':
      attempt.record(`serverIdOf ${formatSessionId(id)}`);
      return module.serverIdOf(id);
    case 'firstSessionIdAfter':
      return restart(module, attempt, step);
    case 'sessionPassword': {
      attempt.record(`sessionPassword of ${formatSessionId(id)}, read after another password has been computed`);
      const password = module.sessionPassword(id);
      module.sessionPassword(sessionId(id ^ 2n));
      return toHex(password);
    }
    case 'isSessionPassword': {
      const owner = step.session === 'no session' ? NO_SESSION : id;
      if (step.password === 'its password with one bit flipped') reach(SITUATIONS.almostPassword);
      attempt.record(`isSessionPassword of ${formatSessionId(owner)}: ${step.password}`);
      return module.isSessionPassword(owner, PASSWORDS[step.password](module.sessionPassword(owner), step.bit));
    }
    case 'negotiatedTimeoutMs':
      return attempt.function(call, module.negotiatedTimeoutMs)(timeoutMs, { ...step.timeoutRange });
    case 'decideHandshake':
      return decide(module, attempt, step, step.session === 'no session' ? NO_SESSION : id);
    case 'connectResponse': {
      const session = step.session === 'no session' ? null : { id, timeoutMs: step.timeoutRange.maxSessionTimeoutMs };
      if (!session && isReadOnly) reach(SITUATIONS.expiredReadOnly);
      attempt.record(
        `connectResponse: ${session ? formatSessionId(id) : 'the session has expired'}${isReadOnly ? ', the server is read-only' : ''}`,
      );
      const { sessionId: responseId, passwd, ...others } = module.connectResponse(session, isReadOnly);
      return { ...others, session: formatSessionId(responseId), password: passwd && toHex(passwd) };
    }
  }
}

function restart({ firstSessionIdAfter }: HandshakeModule, attempt: Attempt, step: Step): void {
  const { server, restartMs, lastTimeOffsetMs } = step;
  const lastTimeMs = lastTimeOffsetMs === null ? 0 : restartMs + lastTimeOffsetMs;
  const time = BigInt.asUintN(40, BigInt(Math.max(restartMs, lastTimeMs + 1))) << 16n;
  const toId = ({ server: issuer, offset }: IssuedId): SessionId => {
    // At time 0, there is no lower ID, and the first one may be reserved.
    const low = time + BigInt(offset) > 0n ? time + BigInt(offset) : 1n;
    return sessionId(BigInt.asIntN(64, (BigInt(issuer) << 56n) | low));
  };
  const history: History = { lastTimeMs, open: step.open.map(toId), last: step.last.map(toId) };
  const issuers = [...step.open, ...step.last].filter(({ offset }) => offset >= 0).map((issued) => issued.server);
  if (lastTimeOffsetMs === 0) reach(SITUATIONS.sameMillisecond);
  if (lastTimeMs > restartMs) reach(SITUATIONS.clockSetBack);
  if (lastTimeMs < restartMs && lastTimeMs % 2 ** 40 > restartMs % 2 ** 40) reach(SITUATIONS.timeWraps);
  if (issuers.includes(server)) reach(server < 128 ? SITUATIONS.knownId : SITUATIONS.negativeKnownId);
  if (issuers.some((issuer) => issuer > server)) reach(SITUATIONS.foreignId);
  expectFirstId(attempt, firstSessionIdAfter, history, restartMs + step.fractionMs, server);
}

function decide(module: HandshakeModule, attempt: Attempt, step: Step, id: SessionId): unknown {
  const { session, password, timeoutMs, timeoutRange, lastZxid, zxidLead, isReadOnly, allowsReadOnly } = step;
  const zxidSeen = lastZxid + zxidLead;
  // Frozen, because the decision has no side effects.
  const request: ConnectRequest = Object.freeze({
    protocolVersion: step.protocolVersion,
    lastZxidSeen: zxid(zxidSeen),
    timeOut: timeoutMs,
    sessionId: id,
    passwd: PASSWORDS[password](module.sessionPassword(id), step.bit),
    readOnly: allowsReadOnly,
  });
  const isKnown = session === 'an open session' || session === 'a session that is closing';
  const known: KnownSession = Object.freeze({ isClosing: session !== 'an open session' });
  const server: HandshakeServer<KnownSession> = {
    ...timeoutRange,
    lastZxid: zxid(lastZxid),
    isReadOnly,
    session: (requestedId) => (isKnown && requestedId === id ? known : undefined),
  };
  const range = `${timeoutRange.minSessionTimeoutMs} to ${timeoutRange.maxSessionTimeoutMs} ms`;
  attempt.record(
    `a ${isReadOnly ? 'read-only ' : ''}server has applied zxid ${formatHex(lastZxid)}, and allows timeouts of ${range}`,
  );
  const requestText = `requests ${timeoutMs} ms${allowsReadOnly ? ', and allows read-only mode' : ''}`;
  const sessionText = id === NO_SESSION ? 'without a session' : `with ${session} (${formatSessionId(id)})`;
  const version = step.protocolVersion === 0 ? '' : ` of protocol version ${step.protocolVersion}`;
  attempt.record(`a client${version} that has seen zxid ${formatHex(zxidSeen)} connects ${sessionText}`);
  attempt.record(`it sends ${password}, ${requestText}`);
  const decision = module.decideHandshake(request, server);
  if (decision.kind === 'resumed' && decision.session !== known)
    attempt.fail('the object that server.session returned', 'another object', 'the resumed session');
  if (decision.kind === 'resumed' && id < 0n) reach(SITUATIONS.negativeSession);
  if (decision.kind === 'expired' && isKnown && password === 'its password') reach(SITUATIONS.closing);
  if (isReadOnly && zxidLead > 0n) reach(SITUATIONS.readOnlyAndBehind);
  if (!isReadOnly && lastZxid > EPOCH) {
    if (zxidLead > 1n) reach(SITUATIONS.laterEpoch);
    if (zxidLead < -1n) reach(SITUATIONS.earlierEpoch);
    if (zxidLead > 0n && Number(zxidSeen) === Number(lastZxid)) reach(SITUATIONS.hugeZxid);
  }
  return decision;
}

const formatHex = (value: bigint): string => (value < 0n ? `${value}` : `0x${value.toString(16)}`);
