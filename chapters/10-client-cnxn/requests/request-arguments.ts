/**
 * What a program gives to a call, checked and turned into what goes into a request. All mistakes that can be found
 * without a server are found here, and said in words.
 */
import { Buffer } from 'node:buffer';
import type { ACL, Id } from '#05-jute/records/data.js';
import type { CreateRequest, CreateTTLRequest } from '#05-jute/records/proto.js';
import { OPEN_ACL_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode, isCreateMode, isSequential, isTtl } from '#06-network-protocol/znode/create-mode.js';
import { validateCreatePath, validatePath } from '#06-network-protocol/znode/paths.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { AuthInfo, SessionHandover } from '#10-client-cnxn/session/client-cnxn-options.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import {
  aBoolean,
  aFunction,
  anArray,
  anything,
  aString,
  describeValue,
  integerInRange,
  type OptionSchema,
  type OptionValidator,
  required,
  validateOptions,
} from '#runtime/option-validation.js';

/** The content of a node. Text is stored as UTF-8; null is possible too, and reads as null again. */
export type Data = Uint8Array | string | null;

export interface CreateOptions {
  /** Default: persistent. */
  readonly mode?: CreateMode;
  /** Default: everybody may do everything. */
  readonly acl?: readonly ACL[];
  /** How long the node stays without a change and without children, in milliseconds; for the modes with a TTL. */
  readonly ttlMs?: number;
}

export interface WatchOptions extends CallOptions {
  /** Called once, at the next change; true for the default watcher. */
  readonly watch?: Watcher | boolean;
}

export interface AddWatchOptions extends CallOptions {
  /** Whether it is told of all nodes below too, but not of changes of lists of children. */
  readonly recursive?: boolean;
  /** Called at each change. */
  readonly watch: Watcher;
}

/** Either who joins and who leaves, or all members anew. */
export interface Reconfiguration extends CallOptions {
  /** Lines as in zoo.cfg: `server.4=host4:2888:3888;2181`. */
  readonly joining?: readonly string[];
  /** Their numbers. */
  readonly leaving?: readonly (number | string)[];
  /** Lines as in `joining`. */
  readonly members?: readonly string[];
  /** Which version the configuration must still have: what stands, in hex, behind `version=` in it. Default: any. */
  readonly version?: bigint;
}

/** The longest time to live: it must fit into 40 bits. */
const MAX_TTL_MS = 2 ** 40 - 1;

export const VERSION_OPTION: OptionValidator = {
  ...integerInRange(-(2 ** 31), 2 ** 31 - 1),
  expected: 'the number of a version, or -1 for any',
};
export const NULLABLE_WATCHER_OPTION: OptionValidator = {
  expected: 'a function or null',
  matches: (value) => value === null || aFunction.matches(value),
};
export const CREATE_OPTIONS: OptionSchema<CreateOptions> = { mode: anything, acl: anything, ttlMs: anything };
export const CREATE_CALL_OPTIONS: OptionSchema<CreateOptions & CallOptions> = { ...CREATE_OPTIONS, ...CALL_OPTIONS };
export const WATCH_OPTIONS: OptionSchema<WatchOptions> = {
  watch: {
    expected: 'a function, true or false',
    matches: (value) => aFunction.matches(value) || aBoolean.matches(value),
  },
  ...CALL_OPTIONS,
};
export const ADD_WATCH_OPTIONS: OptionSchema<AddWatchOptions> = {
  recursive: aBoolean,
  watch: required(aFunction),
  ...CALL_OPTIONS,
};

export const RECONFIGURE_OPTIONS: OptionSchema<Reconfiguration> = {
  joining: anArray,
  leaving: anArray,
  members: anArray,
  version: { expected: 'a bigint', matches: (value) => typeof value === 'bigint' },
  ...CALL_OPTIONS,
};

const ACL_FIELDS: OptionSchema<ACL> = { perms: required(integerInRange(0, Perms.all)), id: required(anything) };
/** Of a server's own answer both may be null. */
const NULLABLE_STRING: OptionValidator = { ...aString, matches: (value) => value === null || aString.matches(value) };
const ID_FIELDS: OptionSchema<Id> = { scheme: required(NULLABLE_STRING), id: required(NULLABLE_STRING) };

/**
 * @param context what the caller calls them
 * @throws {InvalidArgumentError} when they are not as the table says
 */
export function checkOptions(
  context: string,
  options: unknown,
  table: Readonly<Record<string, OptionValidator>>,
): void {
  const problem = validateOptions(options, table);
  if (problem !== null) throw new InvalidArgumentError(`${context}: ${problem}`);
}

/** The same for an argument that stands alone. */
export function checkArgument(name: string, value: unknown, kind: OptionValidator): void {
  if (!kind.matches(value))
    throw new InvalidArgumentError(`${name} must be ${kind.expected}, not ${describeValue(value)}`);
}

/** @throws {InvalidArgumentError} when no node can have the path */
export function checkedPath(path: string): string {
  const reason = typeof path === 'string' ? validatePath(path) : 'it is no string';
  if (reason !== null) throw invalidPathError(path, reason);
  return path;
}

/**
 * @returns the kind of node
 * @throws {InvalidArgumentError} when path and options can't be right together
 */
export function checkCreate(path: string, { mode = CreateMode.persistent, ttlMs }: CreateOptions): CreateMode {
  if (!isCreateMode(mode)) throw new InvalidArgumentError(`${String(mode)} is no mode: take one of CreateMode`);
  const reason = typeof path === 'string' ? validateCreatePath(path, isSequential(mode)) : 'it is no string';
  if (reason !== null) throw invalidPathError(path, reason);
  if (!isTtl(mode)) {
    if (ttlMs !== undefined) throw new InvalidArgumentError(`ttlMs for ${path} needs a mode with a TTL`);
  } else if (ttlMs === undefined || !Number.isInteger(ttlMs) || ttlMs < 1 || ttlMs > MAX_TTL_MS) {
    throw new InvalidArgumentError(`ttlMs for ${path} must be a whole number from 1 to ${MAX_TTL_MS}, not ${ttlMs}`);
  }
  return mode;
}

export function createRecord(path: string, data: Data | undefined, options: CreateOptions): CreateRequest {
  const { mode = CreateMode.persistent, acl = OPEN_ACL_UNSAFE } = options;
  return { path, data: toDataBuffer(data), acl: checkedAcl(acl), flags: mode };
}

/** @throws {InvalidArgumentError} when an entry is not what it has to be: it could lock everybody out */
export function checkedAcl(acl: readonly ACL[]): ACL[] {
  checkArgument('acl', acl, anArray);
  acl.forEach((entry: ACL, index) => {
    checkOptions(`acl[${index}]`, entry, ACL_FIELDS);
    checkOptions(`acl[${index}].id`, entry.id, ID_FIELDS);
  });
  return [...acl];
}

export function createTtlRecord(path: string, data: Data | undefined, options: CreateOptions): CreateTTLRequest {
  return { ...createRecord(path, data, options), ttl: options.ttlMs ?? 0 };
}

const EMPTY_BUFFER = Buffer.alloc(0);

/** Not a copy: the bytes must stay as they are until the request is answered. */
export function toDataBuffer(data: Data | undefined): Buffer | null {
  if (data === undefined) return EMPTY_BUFFER;
  if (data === null) return null;
  if (typeof data === 'string') return Buffer.from(data, 'utf8');
  if (!(data instanceof Uint8Array)) throw new InvalidArgumentError('data must be bytes, a string or null');
  return Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
}

/**
 * What is to take the place of other data. What was left out would empty the node.
 * @throws {InvalidArgumentError}
 */
export function toRequiredDataBuffer(data: Data): Buffer | null {
  if (data === undefined) throw new InvalidArgumentError('data is undefined: give "" for no bytes');
  return toDataBuffer(data);
}

const AUTH_INFO_FIELDS: OptionSchema<AuthInfo> = {
  scheme: required(aString),
  auth: required({
    expected: 'a text or bytes',
    matches: (value) => aString.matches(value) || value instanceof Uint8Array,
  }),
};
const SESSION_FIELDS: OptionSchema<SessionHandover> = {
  id: required({ expected: 'the sessionId of another client', matches: (value) => typeof value === 'bigint' }),
  password: required({ expected: 'its sessionPassword', matches: (value) => value instanceof Uint8Array }),
};

/** @throws {InvalidArgumentError} */
export const checkAuthInfo = (info: AuthInfo): void => checkOptions('auth', info, AUTH_INFO_FIELDS);

/** @throws {InvalidArgumentError} */
export const checkSession = (session: SessionHandover): void => checkOptions('session', session, SESSION_FIELDS);

function invalidPathError(path: unknown, reason: string): InvalidArgumentError {
  const formatted = typeof path === 'string' ? JSON.stringify(path) : describeValue(path);
  return new InvalidArgumentError(`${formatted} is no path of a node: ${reason}`);
}
