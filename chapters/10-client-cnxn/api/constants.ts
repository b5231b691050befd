/**
 * The constants that the package exports. Unlike the plain objects that the rest of the code uses, they also have the
 * spellings of Apache's Java client and of node-zookeeper-client, and reading a misspelled name throws. In JavaScript,
 * it would otherwise be `undefined`, which selects an option's default.
 */
import type * as records from '#05-jute/records/data.js';
import * as errors from '#06-network-protocol/error-codes.js';
import * as events from '#06-network-protocol/event-types.js';
import * as acls from '#06-network-protocol/znode/acls.js';
import * as modes from '#06-network-protocol/znode/create-mode.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { suggestion } from '#runtime/spelling.js';

/** Reading one of these is no misspelling, so the result is `undefined`. */
const PROBED_NAMES: readonly RegExp[] = [
  // Numbers, and the markers of bundlers and frameworks, such as `__esModule` and `$$typeof`.
  /^[^a-z]/i,
  // The duck typing of `await`, `JSON.stringify`, loggers and test runners.
  /^(is|to|has|get)[A-Z]/,
  /^(then|default|inspect|length|size|name|message|stack|cause|href|type|pipe|nodeType|nodeName|tagName|window)$/,
  /^(asymmetricMatch|jasmineToString|calls|mock|prototype)$/,
  // A lookup by a missing value, or by the `codeName` of an unknown error.
  /^(undefined|null|Unknown)$/,
];

/** The kinds of znode, for the `mode` option. `ephemeralSequential` is also spelled `EPHEMERAL_SEQUENTIAL`. */
export const CreateMode = constants('CreateMode', modes.CreateMode);
export type CreateMode = modes.CreateMode;

/** The bits of an ACL entry's `perms`. `read` is also spelled `READ`. */
export const Perms = constants('Perms', acls.Perms);

/** The values of `error.code`. `NoNode` is also spelled `NONODE` and `NO_NODE`. */
export const ErrorCode = constants('ErrorCode', errors.ErrorCode, { Ok: errors.ErrorCode.OK });
export type ErrorCode = errors.ErrorCode;

/** The values of `event.type`, which are strings. `NodeCreated` is also spelled `NODE_CREATED`. */
export const EventType = constants('EventType', namesOf(events.EventType));
export type EventType = events.EventTypeName;

/**
 * The values of `event.state` and `client.state`, which are strings. `SyncConnected` is also spelled `SYNC_CONNECTED`.
 * As in Java, `Unknown` and `NoSyncConnected` never occur.
 */
export const KeeperState = constants('KeeperState', namesOf(events.KeeperState), {
  Unknown: 'Unknown',
  NoSyncConnected: 'NoSyncConnected',
});
export type KeeperState = events.KeeperStateName;

/** The values of the `type` option of `removeWatches`. */
export const WatcherType = constants('WatcherType', {
  Children: 'children',
  Data: 'data',
  Any: 'any',
  Persistent: 'persistent',
  PersistentRecursive: 'persistentRecursive',
});

/** The values of the `recursive` option of `addWatch`. `persistentRecursive` is also spelled `PERSISTENT_RECURSIVE`. */
export const AddWatchMode = constants('AddWatchMode', { persistent: false, persistentRecursive: true });

/** The predefined identities. */
export const Id = constants('Id', { ANYONE_ID_UNSAFE: acls.ANYONE_ID_UNSAFE, AUTH_IDS: acls.AUTH_IDS });
/** An identity within an authentication scheme. */
export interface Id extends records.Id {}

/** The predefined ACLs. */
export const ACL = constants('ACL', {
  OPEN_ACL_UNSAFE: acls.OPEN_ACL_UNSAFE,
  CREATOR_ALL_ACL: acls.CREATOR_ALL_ACL,
  READ_ACL_UNSAFE: acls.READ_ACL_UNSAFE,
});
/** One entry of an access control list. */
export interface ACL extends records.ACL {}

/** The predefined identities and ACLs together, as in Java. */
export const Ids: typeof Id & typeof ACL = constants('Ids', { ...Id, ...ACL });

/** Provides Java's `ZooDefs.Perms` and `ZooDefs.Ids`. */
export const ZooDefs: { readonly Perms: typeof Perms; readonly Ids: typeof Ids } = constants('ZooDefs', { Perms, Ids });

declare module '#06-network-protocol/error-codes.js' {
  /** @hidden */
  namespace KeeperException {
    /** Java's name for `ErrorCode`. */
    const Code: ErrorCodes;
  }
}
type ErrorCodes = typeof ErrorCode;
Object.defineProperty(errors.KeeperException, 'Code', { value: ErrorCode, configurable: true });

/** Adds each name in upper case, with and without underscores between its words. */
type WithUpperCase<Values> = Values & {
  readonly [Name in keyof Values & string as Exclude<Uppercase<Name | SnakeCase<Name>>, Name>]: Values[Name];
};

/** The type-level counterpart of `snakeCase`. */
type SnakeCase<Name extends string> = Name extends `API${infer Rest}`
  ? `API_${Rest}`
  : Name extends `${infer First}${infer Rest}`
    ? `${First}${First extends Uppercase<First> ? '' : Rest extends Uncapitalize<Rest> ? '' : '_'}${SnakeCase<Rest>}`
    : Name;

function snakeCase(name: string): string {
  return name.replace(/(^API|[a-z])(?=[A-Z])/g, '$1_');
}

/**
 * The other spellings and the check are in the prototype, so the object itself is enumerated, printed and cloned like
 * `values`.
 * @param deprecated further names that Java still declares
 */
function constants<const Values extends object, const Deprecated = unknown>(
  group: string,
  values: Values,
  deprecated?: Deprecated,
): WithUpperCase<Values> & Deprecated {
  const spellings = {};
  for (const [name, value] of Object.entries({ ...values, ...deprecated })) {
    for (const spelling of [name, snakeCase(name).toUpperCase(), name.toUpperCase()]) {
      Object.defineProperty(spellings, spelling, { value, writable: true });
    }
  }
  const get = (target: object, name: string | symbol, receiver: unknown): unknown => {
    if (typeof name === 'symbol' || name in target || PROBED_NAMES.some((pattern) => pattern.test(name))) {
      return Reflect.get(target, name, receiver);
    }
    const hint = suggestion(name, Object.getOwnPropertyNames(target));
    throw new InvalidArgumentError(
      `${group}.${name} does not exist${hint || `; valid names are ${Object.keys(values).join(', ')}`}`,
    );
  };
  return Object.setPrototypeOf({ ...values }, new Proxy(spellings, { get }));
}

/** The client reports event types and states by name, not by their wire codes. */
function namesOf<Codes extends object>(codes: Codes): { readonly [Name in keyof Codes & string]: Name } {
  return Object.fromEntries(Object.keys(codes).map((name) => [name, name])) as { [Name in keyof Codes & string]: Name };
}
