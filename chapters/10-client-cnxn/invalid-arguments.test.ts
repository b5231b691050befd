/** Calls that can't be right, as plain JavaScript lets them pass: each is refused in words, and nothing is sent. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { OPEN_ACL_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { connect } from '#10-client-cnxn/connect.js';
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { ClientFixture } from '#testing/fixtures/client-fixture.js';
import { proves } from '#testing/harness/proves.js';

const ANYONE = { scheme: 'world', id: 'anyone' };
const ignore = () => {};

/** A method, what it is given, and what it says. */
const calls: [string, unknown[], string][] = [
  // Paths.
  ['getData', ['a'], '"a" is no path of a node: it does not start with /'],
  ['getData', [undefined], 'undefined is no path of a node: it is no string'],
  ['getData', [5n], '5 is no path of a node: it is no string'],
  ['create', ['/a/'], 'it ends with /'],
  // Data.
  ['create', ['/a', 7], 'data must be bytes, a string or null'],
  ['create', ['/a', { mode: 1 }], 'data must be bytes, a string or null'],
  ['setData', ['/a'], 'data is undefined: give "" for no bytes'],
  // Versions.
  ['delete', ['/a', null], 'version must be the number of a version, or -1 for any, not null'],
  ['delete', ['/a', '3'], 'version must be the number of a version, or -1 for any, not a string'],
  ['setData', ['/a', '', null], 'version must be'],
  ['setData', ['/a', '', 1.5], 'version must be'],
  ['setACL', ['/a', OPEN_ACL_UNSAFE, 2 ** 31], 'version must be'],
  // Options of create.
  ['create', ['/a', '', 1], 'the options of create: an object is needed, not 1'],
  ['create', ['/a', '', null], 'an object is needed, not null'],
  ['create', ['/a', '', { flags: 1 }], '"flags" is unknown; known are mode, acl, ttlMs'],
  ['create', ['/a', '', { mode: 9 }], '9 is no mode'],
  ['create', ['/a', '', { ttlMs: 5 }], 'needs a mode with a TTL'],
  ['create', ['/a', '', { mode: 5 }], 'must be a whole number from 1'],
  ['createWithStat', ['/a', '', { toString: 1 }], '"toString" is unknown'],
  // Access control lists.
  [
    'create',
    ['/a', '', { acl: [{ permission: 31, id: ANYONE }] }],
    'acl[0]: "permission" is unknown; known are perms, id',
  ],
  ['create', ['/a', '', { acl: ANYONE }], 'acl must be an array, not an object'],
  ['create', ['/a', '', { acl: [...OPEN_ACL_UNSAFE, null] }], 'acl[1]: an object is needed, not null'],
  ['setACL', ['/a', [{ id: ANYONE }]], 'acl[0]: perms must be a whole number from 0 to 31, not undefined'],
  ['setACL', ['/a', [{ perms: 'cdrwa', id: ANYONE }]], 'perms must be a whole number from 0 to 31, not a string'],
  ['setACL', ['/a', [{ perms: Perms.all, id: 'world:anyone' }]], 'acl[0].id: an object is needed, not a string'],
  ['setACL', ['/a', [{ perms: Perms.all, id: { scheme: 'world' } }]], 'acl[0].id: id must be a text, not undefined'],
  ['setACL', ['/a'], 'acl must be an array, not undefined'],
  // Watches.
  ['getData', ['/a', ignore], 'the options of a read: an object is needed, not a function'],
  ['exists', ['/a', true], 'an object is needed, not true'],
  ['getChildren', ['/a', { wacth: ignore }], '"wacth" is unknown; known are watch'],
  ['exists', ['/a', { watch: 'yes' }], 'watch must be a function, true or false, not a string'],
  ['addWatch', ['/a'], 'the options of addWatch: an object is needed, not undefined'],
  ['addWatch', ['/a', { recursive: true }], 'watch must be a function, not undefined'],
  ['addWatch', ['/a', { watch: ignore, mode: 1 }], '"mode" is unknown; known are recursive, watch'],
  ['removeWatches', ['/a', { type: 'child' }], 'type must be one of children, data, any, persistent, persistentRec'],
  ['removeWatches', ['/a', { watcher: ignore }], '"watcher" is unknown; known are watch, type, local'],
  ['reconfigure', [{ joining: 'server.4=host4:2888:3888;2181' }], 'joining must be an array, not a string'],
  ['reconfigure', [{ version: 5 }], 'version must be a bigint, not 5'],
  ['setDefaultWatcher', ['me'], 'the default watcher must be a function or null, not a string'],
  // Limits.
  ['sync', ['/', { timeout: 5 }], 'the options of sync: "timeout" is unknown; known are signal, timeoutMs'],
  ['delete', ['/a', -1, 500], 'the options of delete: an object is needed, not 500'],
  ['getData', ['/a', { timeoutMs: 0 }], 'timeoutMs must be a whole number of milliseconds from 1 on, not 0'],
  ['create', ['/a', '', { signal: new AbortController() }], 'signal must be an AbortSignal, not an object'],
  // The session.
  ['until', ['SyncConnected'], 'status must be "connected", "suspended" or "lost", not a string'],
  ['until', ['lost', 500], 'the options of until: an object is needed, not 500'],
  ['onStatus', [null], 'the listener must be a function, not null'],
  // Proofs. What is shown of them could be a password.
  ['addAuthInfo', [7, 'u:p'], 'auth: scheme must be a text, not 7'],
  ['addAuthInfo', ['digest', null], 'auth: auth must be a text or bytes, not null'],
  // Steps.
  ['multi', [{ op: 'delete', path: '/a' }], 'the steps of a multi must be an array, not an object'],
  ['multi', [[null]], 'step 0 of a multi: op must be one of create, delete'],
  ['multi', [[{ op: 'constructor' }]], 'step 0 of a multi: op must be one of create, delete'],
  ['multi', [[{ op: 'delete', path: '/a', verson: 3 }]], '"verson" is unknown; known are op, path, version'],
  ['multi', [[{ op: 'check', path: '/a' }]], 'step 0 of a multi: version must be'],
  ['multi', [[{ op: 'setData', path: '/a' }]], 'step 0 of a multi: data is undefined'],
  ['multi', [[{ op: 'create', path: '/a', acl: [{}] }]], 'step 0 of a multi: acl[0]: perms must be'],
  [
    'multi',
    [
      [
        { op: 'getData', path: '/a' },
        { op: 'delete', path: '/a' },
      ],
    ],
    'all read',
  ],
  [
    'multi',
    [
      [
        { op: 'check', path: '/ok', version: 1 },
        { op: 'delete', path: '' },
      ],
    ],
    'step 1 of a multi: "" is no path',
  ],
];

const named = calls.map(([method, given, message]) => ({ method, given, message }));
test.each(named)('$method: $message', async ({ method, given, message }) => {
  const stage = new ClientFixture();
  const { zk, server } = await stage.connectedPair();
  const call = async () =>
    await (zk as unknown as Record<string, (...given: unknown[]) => unknown>)[method]?.(...given);
  const error = await call().then(
    () => null,
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(InvalidArgumentError);
  expect((error as Error).message).toContain(message);
  await stage.runFor(10);
  expect(server.last.requests).toEqual([]);
  proves('CL-28');
});

test('watch: true needs a default watcher', async () => {
  const { zk } = await new ClientFixture().connectedPair();
  zk.setDefaultWatcher(null);
  await expect(zk.getData('/a', { watch: true })).rejects.toThrow('needs a default watcher');
});

test('only connect makes a client', () => {
  const make = ZooKeeper as unknown as new (connectString: string) => ZooKeeper;
  expect(() => new make('server:2181')).toThrow('a ZooKeeper is made by connect: await connect("host:2181")');
});

describe('connect', () => {
  test.each([
    [[undefined], 'connect string undefined: it is no text. Right is, for example, "host1:2181,host2:2181/app".'],
    [[['a:2181']], 'connect string an array: it is no text'],
    [['server', 5000], 'the options of connect: an object is needed, not 5000'],
    [['server', { sesionTimeoutMs: 5000 }], '"sesionTimeoutMs" is unknown; known are sessionTimeoutMs, '],
    [
      ['server', { sessionTimeoutMs: '30s' }],
      'sessionTimeoutMs must be a whole number of milliseconds from 1 on, not a string',
    ],
    [['server', { connectTimeoutMs: 0 }], 'connectTimeoutMs must be'],
    [['server', { retryDelayMs: -1 }], 'retryDelayMs must be'],
    [['server', { maxFrameBytes: null }], 'maxFrameBytes must be'],
    [['server', { watcher: 'me' }], 'watcher must be a function or null'],
    [['server', { log: 'quiet' }], 'log must be an object with info, warn and error'],
    [['server', { auth: 'user:password' }], 'auth must be an array of proofs, each { scheme, auth }, not a string'],
    [['server', { auth: [{ scheme: 'digest', auth: 5 }] }], 'auth: auth must be a text or bytes, not 5'],
    [
      ['server', { session: { id: 7, password: Buffer.alloc(16) } }],
      'session: id must be the sessionId of another client',
    ],
  ])('with %j', async (given, message) => {
    const stage = new ClientFixture();
    const connecting = (connect as (...given: unknown[]) => Promise<unknown>)(stage.world, ...given);
    await expect(connecting).rejects.toThrow(InvalidArgumentError);
    await expect(connecting).rejects.toThrow(message);
  });
});
