/** Tests of invalid calls that plain JavaScript allows. Each must fail with a clear message and send no request. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { OPEN_ACL_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { ClientFixture } from '#tests/fixtures/client-fixture.js';
import { proves } from '#tests/harness/proves.js';

const ANYONE = { scheme: 'world', id: 'anyone' };
const ignore = () => {};

/** The method, its arguments, and the expected error message. */
const calls: [string, unknown[], string][] = [
  // Paths.
  ['getData', ['a'], '"a" is not a valid znode path: it does not start with /'],
  ['getData', [undefined], 'undefined is not a valid znode path: it is not a string'],
  ['getData', [5n], '5 is not a valid znode path: it is not a string'],
  ['create', ['/a/'], 'it ends with /'],
  // Data.
  ['create', ['/a', 7], 'data must be a Uint8Array, a string or null'],
  ['create', ['/a', { mode: 1 }], 'data must be a Uint8Array, a string or null'],
  ['setData', ['/a'], 'data is undefined: pass "" to store empty data'],
  // Versions.
  ['delete', ['/a', null], 'version must be a 32-bit integer (-1 matches any version), not null'],
  ['delete', ['/a', '3'], 'version must be a 32-bit integer (-1 matches any version), not a string'],
  ['setData', ['/a', '', null], 'version must be'],
  ['setData', ['/a', '', 1.5], 'version must be'],
  ['setACL', ['/a', OPEN_ACL_UNSAFE, 2 ** 31], 'version must be'],
  // Create options.
  ['create', ['/a', '', 1], 'create options: expected an object, not 1'],
  ['create', ['/a', '', null], 'expected an object, not null'],
  ['create', ['/a', '', { flags: 1 }], 'unknown option "flags"; valid options are mode, acl, ttlMs'],
  ['create', ['/a', '', { mode: 9 }], '9 is not a valid mode'],
  ['create', ['/a', '', { ttlMs: 5 }], 'requires a TTL mode'],
  ['create', ['/a', '', { mode: 5 }], 'must be an integer from 1'],
  ['createWithStat', ['/a', '', { toString: 1 }], 'unknown option "toString"'],
  ['create', ['/a', '', { createParent: true }], 'Did you mean createParents?'],
  ['create', ['/a', '', { mode: 'EPHEMERAL' }], 'EPHEMERAL is not a valid mode'],
  ['create', ['/a', '', OPEN_ACL_UNSAFE], 'not an array; valid options are mode, acl'],
  ['ensurePath', ['/', { mode: 'container' }], 'container is not a valid mode'],
  ['ensurePath', ['/', { acl: [{ perm: 1 }] }], 'Did you mean perms?'],
  // Access control lists.
  [
    'create',
    ['/a', '', { acl: [{ permission: 31, id: ANYONE }] }],
    'acl[0]: unknown option "permission"; valid options are perms, id',
  ],
  ['create', ['/a', '', { acl: ANYONE }], 'acl must be an array, not an object'],
  ['create', ['/a', '', { acl: [...OPEN_ACL_UNSAFE, null] }], 'acl[1]: expected an object, not null'],
  ['setACL', ['/a', [{ id: ANYONE }]], 'acl[0]: perms must be an integer from 0 to 31, not undefined'],
  ['setACL', ['/a', [{ perms: 'cdrwa', id: ANYONE }]], 'perms must be an integer from 0 to 31, not a string'],
  ['setACL', ['/a', [{ perms: Perms.all, id: 'world:anyone' }]], 'acl[0].id: expected an object, not a string'],
  ['setACL', ['/a', [{ perms: Perms.all, id: { scheme: 'world' } }]], 'acl[0].id: id must be a string, not undefined'],
  ['setACL', ['/a'], 'acl must be an array, not undefined'],
  // Watches.
  ['getData', ['/a', ignore], 'read options: expected an object, not a function'],
  ['exists', ['/a', true], 'expected an object, not true'],
  ['getChildren', ['/a', { wacth: ignore }], 'unknown option "wacth"; valid options are watch'],
  ['exists', ['/a', { watch: 'yes' }], 'watch must be a function, true or false, not a string'],
  ['addWatch', ['/a'], 'addWatch options: expected an object, not undefined'],
  ['addWatch', ['/a', { recursive: true }], 'watch must be a function, not undefined'],
  ['addWatch', ['/a', { watch: ignore, mode: 1 }], 'unknown option "mode"; valid options are recursive, watch'],
  ['removeWatches', ['/a', { type: 'child' }], 'type must be one of children, data, any, persistent, persistentRec'],
  ['removeWatches', ['/a', { watcher: ignore }], 'unknown option "watcher"; valid options are watch, type, local'],
  ['reconfigure', [{ joining: 'server.4=host4:2888:3888;2181' }], 'joining must be an array, not a string'],
  ['reconfigure', [{ version: 5 }], 'version must be a bigint, not 5'],
  ['setDefaultWatcher', ['me'], 'the default watcher must be a function or null, not a string'],
  // Timeouts and signals.
  ['sync', ['/', { timeout: 5 }], 'sync options: unknown option "timeout"; valid options are signal, timeoutMs'],
  ['delete', ['/a', -1, 500], 'delete options: expected an object, not 500'],
  ['getData', ['/a', { timeoutMs: 0 }], 'timeoutMs must be an integer number of milliseconds, at least 1, not 0'],
  ['create', ['/a', '', { signal: new AbortController() }], 'signal must be an AbortSignal, not an object'],
  ['sync', ['/', new AbortController().signal], 'not an instance of AbortSignal; valid options are signal'],
  // Session status.
  ['until', ['SyncConnected'], 'status must be "connected", "suspended" or "lost", not a string'],
  ['until', ['lost', 500], 'until options: expected an object, not 500'],
  ['onStatus', [null], 'the listener must be a function, not null'],
  // Credentials. Messages never echo a string, because it could be a password.
  ['addAuthInfo', [7, 'u:p'], 'auth: scheme must be a string, not 7'],
  ['addAuthInfo', ['digest', null], 'auth: auth must be a string or a Uint8Array, not null'],
  // Multi steps.
  ['multi', [{ op: 'delete', path: '/a' }], 'multi steps must be an array, not an object'],
  ['multi', [[null]], 'multi step 0: op must be one of create, delete'],
  ['multi', [[{ op: 'constructor' }]], 'multi step 0: op must be one of create, delete'],
  [
    'multi',
    [[{ op: 'delete', path: '/a', verson: 3 }]],
    'unknown option "verson"; valid options are op, path, version',
  ],
  ['multi', [[{ op: 'check', path: '/a' }]], 'multi step 0: version must be'],
  ['multi', [[{ op: 'setData', path: '/a' }]], 'multi step 0: data is undefined'],
  ['multi', [[{ op: 'create', path: '/a', acl: [{}] }]], 'multi step 0: acl[0]: perms must be'],
  [
    'multi',
    [
      [
        { op: 'getData', path: '/a' },
        { op: 'delete', path: '/a' },
      ],
    ],
    'cannot mix reads',
  ],
  [
    'multi',
    [
      [
        { op: 'check', path: '/ok', version: 1 },
        { op: 'delete', path: '' },
      ],
    ],
    'multi step 1: "" is not a valid znode path',
  ],
];

const cases = calls.map(([method, args, message]) => ({ method, args, message }));
test.each(cases)('$method: $message', async ({ method, args, message }) => {
  const fixture = new ClientFixture();
  const { zk, server } = await fixture.connectedPair();
  const call = async () => await (zk as unknown as Record<string, (...args: unknown[]) => unknown>)[method]?.(...args);
  const error = await call().then(
    () => null,
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(InvalidArgumentError);
  expect((error as Error).message).toContain(message);
  await fixture.runFor(10);
  expect(server.last.requests).toEqual([]);
  proves('CL-28');
});

test('watch: true requires a default watcher', async () => {
  const { zk } = await new ClientFixture().connectedPair();
  zk.setDefaultWatcher(null);
  await expect(zk.getData('/a', { watch: true })).rejects.toThrow('requires a default watcher');
});

test('the ZooKeeper constructor cannot be called directly', () => {
  const UntypedZooKeeper = ZooKeeper as unknown as new (connectString: string) => ZooKeeper;
  expect(() => new UntypedZooKeeper('server:2181')).toThrow(
    'cannot construct a ZooKeeper directly; use await connect("host:2181")',
  );
});

describe('connect', () => {
  test.each([
    [[undefined], 'invalid connect string undefined: it is not a string. Example: "host1:2181,host2:2181/app".'],
    [[['a:2181']], 'invalid connect string an array: it is not a string'],
    [['server', 5000], 'connect options: expected an object, not 5000'],
    [['server', { sesionTimeoutMs: 5000 }], 'unknown option "sesionTimeoutMs"; valid options are sessionTimeoutMs, '],
    [
      ['server', { sessionTimeoutMs: '30s' }],
      'sessionTimeoutMs must be an integer number of milliseconds, at least 1, not a string',
    ],
    [['server', { connectTimeoutMs: 0 }], 'connectTimeoutMs must be'],
    [['server', { retryDelayMs: -1 }], 'retryDelayMs must be'],
    [['server', { maxFrameBytes: null }], 'maxFrameBytes must be'],
    [['server', { watcher: 'me' }], 'watcher must be a function or null'],
    [['server', { sasl: { userName: 'u', password: 'p' } }], 'Did you mean username?'],
    [['server', { log: 'quiet' }], 'log must be an object with info, warn and error'],
    [['server', { auth: 'user:password' }], 'auth must be an array of { scheme, auth } objects, not a string'],
    [['server', { auth: [{ scheme: 'digest', auth: 5 }] }], 'auth: auth must be a string or a Uint8Array, not 5'],
    [
      ['server', { session: { id: 7, password: Buffer.alloc(16) } }],
      'session: id must be the sessionId of another client',
    ],
  ])('rejects %j', async (args, message) => {
    const fixture = new ClientFixture();
    const connecting = (connect as (...args: unknown[]) => Promise<unknown>)(fixture.world, ...args);
    await expect(connecting).rejects.toThrow(InvalidArgumentError);
    await expect(connecting).rejects.toThrow(message);
  });
});
