/**
 * Validation and conversion of the arguments of client calls. Every mistake that can be detected without a server is
 * reported here as an `InvalidArgumentError`.
 */
import { Buffer } from 'node:buffer';
import type { ACL, Id } from '#05-jute/records/data.js';
import type { CreateRequest, CreateTTLRequest } from '#05-jute/records/proto.js';
import { OPEN_ACL_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode, isCreateMode, isSequential, isTtl } from '#06-network-protocol/znode/create-mode.js';
import { validateCreatePath, validatePath } from '#06-network-protocol/znode/paths.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { AuthInfo, SessionCredentials } from '#10-client-cnxn/session/client-cnxn-options.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { NO_BYTES } from '#runtime/no-bytes.js';
import {
  aBoolean,
  aFunction,
  anArray,
  anything,
  aString,
  describeValue,
  integerInRange,
  isOptionsObject,
  type OptionSchema,
  type OptionValidator,
  required,
  validateOptions,
} from '#runtime/option-validation.js';

/**
 * A node's data. Strings are stored as UTF-8. Null is distinct from empty data and reads back as null. A `Uint8Array`
 * is not copied, so do not modify it until the call has completed.
 */
export type Data = Uint8Array | string | null;

/** Options for creating a node. */
export interface CreateOptions {
  /** The kind of node: persistent, ephemeral, sequential, container or TTL. Default: `CreateMode.persistent`. */
  readonly mode?: CreateMode;
  /** The node's access control list. Default: the `defaultAcl` option of `connect`. */
  readonly acl?: readonly ACL[];
  /**
   * The time to live in milliseconds. The server may delete the node once it has no children and has not been modified
   * for this long. Required for the TTL modes, and not allowed for any other.
   */
  readonly ttlMs?: number;
}

/** Options for `create` and `createWithStat`. */
export interface CreateNodeOptions extends CreateOptions {
  /**
   * Creates the missing ancestors too, including the chroot, with empty data and the client's default ACL. With
   * `'container'`, those below the chroot are containers, which the server deletes once their last child is gone.
   * Default: false.
   */
  readonly createParents?: boolean | 'container';
}

/** Options for reads that can set a watch. */
export interface WatchOptions extends CallOptions {
  /** Sets a one-shot watch that fires on the next change. Pass a watcher, or `true` to use the default watcher. */
  readonly watch?: Watcher | boolean;
  /**
   * Calls the watcher exactly once: for the change, or when the watch ends without one, for example because the session
   * is lost. With `false`, it also receives every session event until then, as in Java. These have the type `None` and
   * leave the watch in place. The default watcher always receives them. Default: true.
   */
  readonly once?: boolean;
}

/** Options for `addWatch`. */
export interface AddWatchOptions extends CallOptions {
  /**
   * Whether to watch all descendants too. A recursive watch reports each node's creation, deletion and data changes,
   * but no `NodeChildrenChanged` events. Default: false.
   */
  readonly recursive?: boolean;
  /** Called for every change, and for session events, whose type is `None`. */
  readonly watch: Watcher;
}

/** A membership change: either incremental (`joining` and `leaving`) or a complete new list (`members`). */
export interface Reconfiguration extends CallOptions {
  /** The servers to add, as zoo.cfg lines such as `server.4=host4:2888:3888;2181`. */
  readonly joining?: readonly string[];
  /** The IDs of the servers to remove. */
  readonly leaving?: readonly (number | string)[];
  /** The complete new membership, in the same format as `joining`. */
  readonly members?: readonly string[];
  /**
   * Applies the change only if the configuration has this version, which is the hexadecimal number after `version=` in
   * the result of `getConfig`. By default, any version matches.
   */
  readonly version?: bigint;
}

/** A TTL must fit in 40 bits. */
const MAX_TTL_MS = 2 ** 40 - 1;

export const VERSION_OPTION: OptionValidator = {
  ...integerInRange(-(2 ** 31), 2 ** 31 - 1),
  expected: 'a 32-bit integer (-1 matches any version)',
};
export const NULLABLE_WATCHER_OPTION: OptionValidator = {
  expected: 'a function or null',
  matches: (value) => value === null || aFunction.matches(value),
};
export const CREATE_OPTIONS: OptionSchema<CreateOptions> = { mode: anything, acl: anything, ttlMs: anything };
export const CREATE_CALL_OPTIONS: OptionSchema<CreateOptions & CallOptions> = { ...CREATE_OPTIONS, ...CALL_OPTIONS };
export const CREATE_NODE_OPTIONS: OptionSchema<CreateNodeOptions & CallOptions> = {
  ...CREATE_CALL_OPTIONS,
  createParents: {
    expected: 'true, false or "container"',
    matches: (value) => aBoolean.matches(value) || value === 'container',
  },
};
export const WATCH_OPTIONS: OptionSchema<WatchOptions> = {
  watch: {
    expected: 'a function, true or false',
    matches: (value) => aFunction.matches(value) || aBoolean.matches(value),
  },
  once: aBoolean,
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
/** The scheme and ID can both be null in an ACL that was read from a server. */
const NULLABLE_STRING: OptionValidator = { ...aString, matches: (value) => value === null || aString.matches(value) };
const ID_FIELDS: OptionSchema<Id> = { scheme: required(NULLABLE_STRING), id: required(NULLABLE_STRING) };

/**
 * @param context the name of the options in the error message
 * @throws {InvalidArgumentError} if the options do not match the schema in `table`
 */
export function checkOptions(
  context: string,
  options: unknown,
  table: Readonly<Record<string, OptionValidator>>,
): void {
  const problem = validateOptions(options, table);
  if (problem === null) return;
  // Other clients take a watcher, an ACL or a mode in this position.
  const hint = isOptionsObject(options) ? '' : `; valid options are ${Object.keys(table).join(', ')}`;
  throw new InvalidArgumentError(`${context}: ${problem}${hint}`);
}

/** Like `checkOptions`, for a single argument. */
export function checkArgument(name: string, value: unknown, kind: OptionValidator): void {
  if (!kind.matches(value))
    throw new InvalidArgumentError(`${name} must be ${kind.expected}, not ${describeValue(value)}`);
}

/** @throws {InvalidArgumentError} if `path` is not a valid znode path */
export function checkedPath(path: string): string {
  const reason = typeof path === 'string' ? validatePath(path) : 'it is not a string';
  if (reason !== null) throw invalidPathError(path, reason);
  return path;
}

/**
 * @returns the create mode
 * @throws {InvalidArgumentError} if the path, the mode or the TTL is invalid, or they do not fit together
 */
export function checkCreate(path: string, { mode = CreateMode.persistent, ttlMs }: CreateOptions): CreateMode {
  if (!isCreateMode(mode))
    throw new InvalidArgumentError(`${String(mode)} is not a valid mode; use a CreateMode value`);
  const reason = typeof path === 'string' ? validateCreatePath(path, isSequential(mode)) : 'it is not a string';
  if (reason !== null) throw invalidPathError(path, reason);
  if (!isTtl(mode)) {
    if (ttlMs !== undefined) throw new InvalidArgumentError(`ttlMs for ${path} requires a TTL mode`);
  } else if (ttlMs === undefined || !Number.isInteger(ttlMs) || ttlMs < 1 || ttlMs > MAX_TTL_MS) {
    throw new InvalidArgumentError(`ttlMs for ${path} must be an integer from 1 to ${MAX_TTL_MS}, not ${ttlMs}`);
  }
  return mode;
}

export function createRecord(
  path: string,
  data: Data | undefined,
  options: CreateOptions,
  defaultAcl: readonly ACL[] = OPEN_ACL_UNSAFE,
): CreateRequest {
  const { mode = CreateMode.persistent, acl = defaultAcl } = options;
  return { path, data: toDataBuffer(data), acl: checkedAcl(acl), flags: mode };
}

/** @throws {InvalidArgumentError} if an entry is malformed, because a bad ACL could lock everyone out */
export function checkedAcl(acl: readonly ACL[]): ACL[] {
  checkArgument('acl', acl, anArray);
  acl.forEach((entry: ACL, index) => {
    checkOptions(`acl[${index}]`, entry, ACL_FIELDS);
    checkOptions(`acl[${index}].id`, entry.id, ID_FIELDS);
  });
  return [...acl];
}

export function createTtlRecord(
  path: string,
  data: Data | undefined,
  options: CreateOptions,
  defaultAcl?: readonly ACL[],
): CreateTTLRequest {
  return { ...createRecord(path, data, options, defaultAcl), ttl: options.ttlMs ?? 0 };
}

/** Does not copy the bytes, so the caller must not modify them until the call has completed. */
export function toDataBuffer(data: Data | undefined): Buffer | null {
  if (data === undefined) return NO_BYTES;
  if (data === null) return null;
  if (typeof data === 'string') return Buffer.from(data, 'utf8');
  if (!(data instanceof Uint8Array)) throw new InvalidArgumentError('data must be a Uint8Array, a string or null');
  return Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
}

/**
 * Like `toDataBuffer`, for data that replaces existing data: a forgotten argument must not erase the node's contents.
 * @throws {InvalidArgumentError} if `data` is undefined or has the wrong type
 */
export function toRequiredDataBuffer(data: Data): Buffer | null {
  if (data === undefined) throw new InvalidArgumentError('data is undefined: pass "" to store empty data');
  return toDataBuffer(data);
}

const AUTH_INFO_FIELDS: OptionSchema<AuthInfo> = {
  scheme: required(aString),
  auth: required({
    expected: 'a string or a Uint8Array',
    matches: (value) => aString.matches(value) || value instanceof Uint8Array,
  }),
};
const SESSION_FIELDS: OptionSchema<SessionCredentials> = {
  id: required({ expected: 'the sessionId of another client', matches: (value) => typeof value === 'bigint' }),
  password: required({
    expected: 'the sessionPassword of that client',
    matches: (value) => value instanceof Uint8Array,
  }),
};

/** @throws {InvalidArgumentError} */
export const checkAuthInfo = (info: AuthInfo): void => checkOptions('auth', info, AUTH_INFO_FIELDS);

/** @throws {InvalidArgumentError} */
export const checkSession = (session: SessionCredentials): void => checkOptions('session', session, SESSION_FIELDS);

function invalidPathError(path: unknown, reason: string): InvalidArgumentError {
  const formatted = typeof path === 'string' ? JSON.stringify(path) : describeValue(path);
  return new InvalidArgumentError(`${formatted} is not a valid znode path: ${reason}`);
}
