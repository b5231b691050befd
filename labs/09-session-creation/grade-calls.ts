/** Generates random calls to the handshake functions, with boundary values as arguments. */
import { Buffer } from 'node:buffer';
import type { ConnectRequest } from '#05-jute/records/proto.js';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import type { HandshakeServer } from '#09-session-creation/session-handshake.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { toHex } from '../runner/checks/bytes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';

type HandshakeModule = typeof import('#09-session-creation/session-handshake.js');

/** Formats a session ID in hex as server ID, timestamp and counter. */
export function formatSessionId(id: bigint): string {
  const digits = BigInt.asUintN(64, id).toString(16).padStart(16, '0');
  if (BigInt.asIntN(64, id) !== id) return `${id}, which is not a signed 64-bit integer`;
  return `${digits.slice(0, 2)} ${digits.slice(2, 12)} ${digits.slice(12)}`;
}

export const parseSessionId = (parts: string): SessionId =>
  sessionId(BigInt.asIntN(64, BigInt(`0x${parts.replaceAll(' ', '')}`)));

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
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const SERVERS = [1, 0, 127, 128, 255];
/** The low 56 bits of an ID: ordinary values, and values just before a 16-bit or 56-bit overflow. */
const COUNTS = ['0000001000 0000', '0000001000 0007', '0000001000 ffff', 'ffffffffff fffe', 'ffffffffff ffff'];
const STARTS_MS = [0x1000, 0x1000 + 0.75, 0, 2 ** 40 - 1, 2 ** 40, 1_767_225_600_000];
/** Close to the start time of 0x1000 ms, so that an answer that tries IDs one by one still terminates. */
const LAST_TIMES_MS = [0, 0xfff, 0x1000, 0x5000];
const ISSUED_IDS = ['0000000fff 0003', '0000001000 0000', '0000001000 0007', '0000001001 0000', '0000001001 0002'];

const PASSWORDS = {
  'its password': (correct) => correct,
  'its password with an extra byte': (correct) => Buffer.concat([correct, Buffer.alloc(1)]),
  'the first half of its password': (correct) => correct.subarray(0, 8),
  'its password with one bit of the last byte flipped': (correct) =>
    Buffer.from(correct.map((byte, at) => (at === 15 ? byte ^ 1 : byte))),
  'an empty password': () => Buffer.alloc(0),
  '16 zeros': () => Buffer.alloc(16),
  'no password': () => null,
} satisfies Record<string, (correct: Buffer) => Buffer | null>;
const PASSWORD_NAMES = Object.keys(PASSWORDS) as (keyof typeof PASSWORDS)[];

/** A session ID for each state that a session can have on the server. */
const SESSIONS = {
  'no session': NO_SESSION,
  'an open session': parseSessionId('01 0000001000 0000'),
  'a session that is closing': parseSessionId('01 0000001000 0001'),
  'an unknown session': parseSessionId('02 0000001000 0000'),
};
const SESSION_NAMES = Object.keys(SESSIONS) as (keyof typeof SESSIONS)[];
const BOUNDS = { minSessionTimeoutMs: 4000, maxSessionTimeoutMs: 40_000 };
const TIMEOUTS_MS = [6000, -5, 0, 3999, 40_001];
const LAST_ZXID = 0x10n;

interface Step {
  readonly call: keyof typeof GAPS;
  readonly server: number;
  readonly count: string;
  readonly startMs: number;
  readonly lastTimeMs: number;
  /** Session IDs issued by this server or by the one with the next server ID. */
  readonly open: readonly string[];
  readonly last: readonly string[];
  readonly session: keyof typeof SESSIONS;
  readonly password: keyof typeof PASSWORDS;
  readonly timeoutMs: number;
  readonly zxidSeen: bigint;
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
    const randomIssuedId = (): string => `${formatServerByte(server + random.integer(2))} ${oneOf(random, ISSUED_IDS)}`;
    return {
      call: oneOf(random, CALLS),
      server,
      count: oneOf(random, COUNTS),
      startMs: oneOf(random, STARTS_MS),
      lastTimeMs: oneOf(random, LAST_TIMES_MS),
      open: Array.from({ length: random.integer(4) }, randomIssuedId),
      last: Array.from({ length: random.integer(2) }, randomIssuedId),
      session: oneOf(random, SESSION_NAMES),
      password: random.integer(2) === 0 ? 'its password' : oneOf(random, PASSWORD_NAMES),
      timeoutMs: oneOf(random, TIMEOUTS_MS),
      zxidSeen: LAST_ZXID + BigInt(random.integer(3) - 1),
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
    lastTimeMs: 0,
    open: [],
    last: [],
    password: 'its password',
    timeoutMs: 6000,
    zxidSeen: LAST_ZXID,
    isReadOnly: false,
    allowsReadOnly: false,
  }),
};

function apply({ module, attempt }: Fixture, step: Step): unknown {
  const { call, server, startMs, timeoutMs, isReadOnly } = step;
  const id = parseSessionId(`${formatServerByte(server)} ${step.count}`);
  switch (call) {
    case 'firstSessionId':
      return formatSessionId(attempt.function(call, module.firstSessionId)(startMs, server));
    case 'nextSessionId':
      attempt.record(`nextSessionId of ${formatSessionId(id)}`);
      return formatSessionId(module.nextSessionId(id));
    case 'serverIdOf':
      attempt.record(`serverIdOf ${formatSessionId(id)}`);
      return module.serverIdOf(id);
    case 'firstSessionIdAfter':
      return firstAfter(module, attempt, step);
    case 'sessionPassword':
      attempt.record(`sessionPassword of ${formatSessionId(id)}`);
      return toHex(module.sessionPassword(id));
    case 'isSessionPassword': {
      const of = step.session === 'no session' ? NO_SESSION : id;
      attempt.record(`isSessionPassword of ${formatSessionId(of)}: ${step.password}`);
      return module.isSessionPassword(of, PASSWORDS[step.password](module.sessionPassword(of)));
    }
    case 'negotiatedTimeoutMs':
      return attempt.function(call, module.negotiatedTimeoutMs)(timeoutMs, BOUNDS);
    case 'decideHandshake':
      return decide(module, attempt, step);
    case 'connectResponse': {
      const session = step.session === 'no session' ? null : { id, timeoutMs: 6000 };
      attempt.record(
        `connectResponse: ${session ? formatSessionId(id) : 'the session has expired'}${isReadOnly ? ', the server is read-only' : ''}`,
      );
      const { sessionId: of, passwd, ...others } = module.connectResponse(session, isReadOnly);
      return { ...others, session: formatSessionId(of), password: passwd && toHex(passwd) };
    }
  }
}

function firstAfter({ firstSessionIdAfter }: HandshakeModule, attempt: Attempt, step: Step): string {
  const { server, lastTimeMs, open, last } = step;
  const historyParts = [
    ...(lastTimeMs === 0 ? [] : [`a transaction at 0x${lastTimeMs.toString(16)} ms`]),
    ...open.map((parts) => `${parts} is open`),
    ...last.map((parts) => `${parts} is the highest ID in the logs`),
  ];
  attempt.record(`server ${server} starts at 0x1000 ms; its history: ${historyParts.join(', ') || 'nothing'}`);
  const history = {
    sessionTimeoutsMs: new Map(open.map((parts) => [parseSessionId(parts), 6000])),
    lastSessions: new Map(last.map((parts) => [Number.parseInt(parts, 16), parseSessionId(parts)])),
    lastTimeMs,
  };
  return formatSessionId(firstSessionIdAfter(history, 0x1000, server));
}

function decide({ decideHandshake, sessionPassword }: HandshakeModule, attempt: Attempt, step: Step): unknown {
  const { session, password, timeoutMs, zxidSeen, isReadOnly, allowsReadOnly } = step;
  const id = SESSIONS[session];
  const request: ConnectRequest = {
    protocolVersion: 0,
    lastZxidSeen: zxid(zxidSeen),
    timeOut: timeoutMs,
    sessionId: id,
    passwd: PASSWORDS[password](sessionPassword(id)),
    readOnly: allowsReadOnly,
  };
  const server: HandshakeServer<{ readonly isClosing: boolean }> = {
    ...BOUNDS,
    lastZxid: zxid(LAST_ZXID),
    isReadOnly,
    session: (requestedId) => {
      if (requestedId === SESSIONS['an open session']) return { isClosing: false };
      return requestedId === SESSIONS['a session that is closing'] ? { isClosing: true } : undefined;
    },
  };
  attempt.record(
    `a ${isReadOnly ? 'read-only ' : ''}server has applied zxid 0x10, and allows timeouts of 4000 to 40000 ms`,
  );
  const requestText = `requests ${timeoutMs} ms${allowsReadOnly ? ', and allows read-only mode' : ''}`;
  const sessionText = session === 'no session' ? 'without a session' : `with ${session} and ${password}`;
  attempt.record(`a client that has seen zxid 0x${zxidSeen.toString(16)} connects ${sessionText}, ${requestText}`);
  return decideHandshake(request, server);
}

const formatServerByte = (server: number): string => (server % 256).toString(16).padStart(2, '0');
