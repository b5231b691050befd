/**
 * Conformance tests for access control, run against both Zoowalk and Apache ZooKeeper: the auth schemes, the permission
 * that each operation requires, and ACL redaction.
 */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import type { ACL } from '#05-jute/records/data.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

const READ = 1;
const WRITE = 2;
const CREATE = 4;
const DELETE = 8;
const ADMIN = 16;
const ALL = 31;
const NO_AUTH = -102;
const INVALID_ACL = -114;

const world = (perms: number): ACL => ({ perms, id: { scheme: 'world', id: 'anyone' } });
const digest = (perms: number, id: string): ACL => ({ perms, id: { scheme: 'digest', id } });
const ip = (perms: number, id: string): ACL => ({ perms, id: { scheme: 'ip', id } });
const auth: ACL = { perms: ALL, id: { scheme: 'auth', id: '' } };

const authenticate = (session: RawSession, scheme: string, text: string) =>
  session.call('auth', { type: 0, scheme, auth: Buffer.from(text) });
const aclOf = async (session: RawSession, path: string): Promise<ACL[] | null> =>
  (await session.ok('getACL', { path })).acl;

describeServers('the digest scheme', (server) => {
  const running = useSharedServer(server);

  test('a node created with an auth entry is accessible only to its creator', async () => {
    using w1 = await openSession(running.port);
    using w2 = await openSession(running.port);
    expect((await authenticate(w1, 'digest', 'w1:secret')).err).toBe(0);
    await createNode(w1, '/private', { acl: [auth], data: 'x' });
    expect((await w2.call('getData', { path: '/private', watch: false })).err).toBe(NO_AUTH);
    expect((await w1.ok('getData', { path: '/private', watch: false })).data?.toString()).toBe('x');
    expect(await aclOf(w1, '/private')).toEqual([digest(ALL, generateDigest('w1:secret'))]);
    expect(
      (await authenticate(w2, 'digest', 'w1:wrong')).err,
      'a wrong password authenticates a different identity',
    ).toBe(0);
    expect((await w2.call('getData', { path: '/private', watch: false })).err).toBe(NO_AUTH);
    expect((await authenticate(w2, 'digest', 'w1:secret')).err).toBe(0);
    expect((await w2.call('getData', { path: '/private', watch: false })).err).toBe(0);
    proves('AU-1', 'AU-2', 'SC-2', 'SC-3', 'AL-02', 'XID-4', 'OP-23', 'JR-05');
  });

  test('the hash covers the UTF-8 bytes of the user name and password', async () => {
    using session = await openSession(running.port);
    await authenticate(session, 'digest', 'jürgen:pässwörd:with:colons');
    await createNode(session, '/umlauts', { acl: [auth] });
    expect(await aclOf(session, '/umlauts')).toEqual([digest(ALL, generateDigest('jürgen:pässwörd:with:colons'))]);
    proves('AL-02');
  });

  test('a client with several identities has the permissions of all of them, and auth expands to each', async () => {
    using session = await openSession(running.port);
    await authenticate(session, 'digest', 'a:1');
    await authenticate(session, 'digest', 'b:2');
    await createNode(session, '/two', { acl: [auth] });
    expect(await aclOf(session, '/two')).toEqual([
      digest(ALL, generateDigest('a:1')),
      digest(ALL, generateDigest('b:2')),
    ]);
    using other = await openSession(running.port);
    await authenticate(other, 'digest', 'b:2');
    expect((await other.call('getData', { path: '/two', watch: false })).err).toBe(0);
    proves('AU-2', 'SC-2');
  });

  test('a client with READ but not ADMIN permission sees redacted hashes', async () => {
    using session = await openSession(running.port);
    const entries = [digest(ALL, generateDigest('boss:1')), world(READ)];
    await createNode(session, '/masked', { acl: entries });
    expect(await aclOf(session, '/masked')).toEqual([digest(ALL, 'boss:x'), world(READ)]);
    await authenticate(session, 'digest', 'boss:1');
    expect(await aclOf(session, '/masked')).toEqual(entries);
    proves('AL-06');
  });

  test('a request sent before the auth packet does not get the new identity', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/late', { acl: [digest(ALL, generateDigest('late:1'))] });
    session.send('setData', setDataRequest('/late', 'x'));
    session.send('auth', { type: 0, scheme: 'digest', auth: Buffer.from('late:1') });
    session.send('setData', setDataRequest('/late', 'y'));
    const errors = new Map<number, number>();
    for (let i = 0; i < 3; i++) {
      const { header } = await session.reply();
      errors.set(header.xid, header.err);
    }
    expect([...errors].sort(([a], [b]) => a - b)).toEqual([
      [-4, 0],
      [2, NO_AUTH],
      [3, 0],
    ]);
    proves('AU-2');
  });
});

describeServers('failed authentication', (server) => {
  const running = useSharedServer(server);

  for (const scheme of ['world', 'kerberos', '']) {
    test(`scheme "${scheme}" fails with −115 and closes the connection`, async () => {
      using session = await openSession(running.port);
      expect((await authenticate(session, scheme, 'anyone')).err).toBe(-115);
      await session.connection.closed;
      proves('AU-1', 'ER-21');
    });
  }

  test('the ip scheme succeeds, because every connection has an ip identity', async () => {
    using session = await openSession(running.port);
    expect((await authenticate(session, 'ip', '')).err).toBe(0);
    expect((await session.call('whoAmI', null)).response?.clientInfo).toEqual([
      { authScheme: 'ip', user: running.host },
    ]);
    proves('SC-4', 'OP-30');
  });
});

describeServers('the ip scheme', (server) => {
  const running = useSharedServer(server);
  const cases: [id: string, expected: number][] = [
    ['127.0.0.1', 0],
    ['127.0.0.2', NO_AUTH],
    ['127.0.0.0/8', 0],
    ['127.0.0.0/32', NO_AUTH],
    ['126.0.0.0/7', 0],
    ['10.0.0.0/0', 0],
    ['10.0.0.0/8', NO_AUTH],
  ];
  for (const [id, expected] of cases) {
    test(`${id} ${expected === 0 ? 'matches' : 'does not match'} 127.0.0.1`, async () => {
      using session = await openSession(running.port);
      const path = `/ip-${id.replace('/', '-')}`;
      await createNode(session, path, { acl: [ip(READ, id)] });
      expect((await session.call('getData', { path, watch: false })).err).toBe(expected);
      proves('SC-4');
    });
  }

  for (const id of ['localhost', '127.0.0', '127.0.0.256', '127.0.0.1/33', '127.0.0.1/-1', '']) {
    test(`"${id}" is rejected as an invalid address`, async () => {
      using session = await openSession(running.port);
      const request = createRequest('/no-address', { acl: [ip(READ, id)] });
      expect((await session.call('create', request)).err).toBe(INVALID_ACL);
      proves('AL-03');
    });
  }
});

describeServers('ACL validation', (server) => {
  const running = useSharedServer(server);
  const invalid: [description: string, acl: ACL[] | null][] = [
    ['a null ACL', null],
    ['an empty ACL', []],
    ['an unknown scheme', [{ perms: ALL, id: { scheme: 'nobody', id: 'x' } }]],
    ['a null scheme', [{ perms: ALL, id: { scheme: null, id: 'anyone' } }]],
    ['a world id other than anyone', [{ perms: ALL, id: { scheme: 'world', id: 'me' } }]],
    ['a digest without a colon', [digest(ALL, 'user')]],
    ['an auth entry from an unauthenticated client', [auth]],
  ];
  for (const [description, acl] of invalid) {
    test(`${description} is rejected`, async () => {
      using session = await openSession(running.port);
      expect((await session.call('create', createRequest('/refused', { acl }))).err).toBe(INVALID_ACL);
      await createNode(session, '/is-there').catch(() => undefined);
      expect((await session.call('setACL', { path: '/is-there', acl, version: -1 })).err).toBe(INVALID_ACL);
      proves('AL-03', 'ER-20');
    });
  }

  test('a null id causes MarshallingError if the scheme is known', async () => {
    using session = await openSession(running.port);
    for (const scheme of ['world', 'digest', 'ip']) {
      const acl = [{ perms: ALL, id: { scheme, id: null } }];
      expect((await session.call('create', createRequest('/nobody', { acl }))).err, scheme).toBe(-5);
    }
    const acl = [{ perms: ALL, id: { scheme: 'no scheme', id: null } }];
    expect((await session.call('create', createRequest('/nobody', { acl }))).err).toBe(INVALID_ACL);
    proves('AL-03');
  });

  test('duplicate entries are removed and the order is preserved', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/doubled', { acl: [world(READ), ip(ALL, '127.0.0.1'), world(READ), world(ADMIN)] });
    expect(await aclOf(session, '/doubled')).toEqual([world(READ), ip(ALL, '127.0.0.1'), world(ADMIN)]);
    proves('AL-03');
  });

  test("a child does not inherit its parent's ACL", async () => {
    using session = await openSession(running.port);
    await createNode(session, '/closed', { acl: [world(CREATE)] });
    await createNode(session, '/closed/open');
    expect((await session.call('getData', { path: '/closed', watch: false })).err).toBe(NO_AUTH);
    expect((await session.call('getData', { path: '/closed/open', watch: false })).err).toBe(0);
    expect((await session.call('delete', deleteRequest('/closed/open'))).err).toBe(NO_AUTH);
    proves('AL-07');
  });
});

describeServers('the permission that each operation requires', (server) => {
  const running = useSharedServer(server);
  const node = '/needs/node';
  const operations: {
    name: string;
    requiredPerms: number;
    target: 'node' | 'parent';
    run: (session: RawSession) => Promise<number>;
  }[] = [
    {
      name: 'getData',
      requiredPerms: READ,
      target: 'node',
      run: async (s) => (await s.call('getData', { path: node, watch: false })).err,
    },
    {
      name: 'getChildren',
      requiredPerms: READ,
      target: 'node',
      run: async (s) => (await s.call('getChildren', { path: node, watch: false })).err,
    },
    {
      name: 'getChildren2',
      requiredPerms: READ,
      target: 'node',
      run: async (s) => (await s.call('getChildren2', { path: node, watch: false })).err,
    },
    {
      name: 'getAllChildrenNumber',
      requiredPerms: READ,
      target: 'node',
      run: async (s) => (await s.call('getAllChildrenNumber', { path: node })).err,
    },
    {
      name: 'setData',
      requiredPerms: WRITE,
      target: 'node',
      run: async (s) => (await s.call('setData', setDataRequest(node, ''))).err,
    },
    {
      name: 'getACL',
      requiredPerms: READ | ADMIN,
      target: 'node',
      run: async (s) => (await s.call('getACL', { path: node })).err,
    },
    {
      name: 'create',
      requiredPerms: CREATE,
      target: 'parent',
      run: async (s) => (await s.call('create', createRequest('/needs/new'))).err,
    },
    {
      name: 'delete',
      requiredPerms: DELETE,
      target: 'parent',
      run: async (s) => (await s.call('delete', deleteRequest(node))).err,
    },
    {
      name: 'addWatch',
      requiredPerms: 0,
      target: 'node',
      run: async (s) => (await s.call('addWatch', { path: node, mode: 0 })).err,
    },
    { name: 'sync', requiredPerms: 0, target: 'node', run: async (s) => (await s.call('sync', { path: node })).err },
  ];
  const bits = [READ, WRITE, CREATE, DELETE, ADMIN];

  for (const { name, requiredPerms, target, run } of operations) {
    test(`${name} requires ${requiredPerms === 0 ? 'no permission' : `permission ${requiredPerms} on the ${target}`}`, async () => {
      using session = await openSession(running.port);
      await authenticate(session, 'digest', 'owner:1');
      const owner = digest(ALL, generateDigest('owner:1'));
      using anyone = await openSession(running.port);
      for (const bit of bits) {
        const list = (kind: 'node' | 'parent') => [owner, world(target === kind ? bit : ALL)];
        await createNode(session, '/needs', { acl: list('parent') });
        await createNode(session, node, { acl: list('node') });
        const allowed = requiredPerms === 0 || (requiredPerms & bit) !== 0;
        expect(await run(anyone), `permission ${bit}`).toBe(allowed ? 0 : NO_AUTH);
        for (const path of [node, '/needs/new', '/needs']) await session.call('delete', deleteRequest(path));
      }
      proves('AL-01', 'AL-05', 'AL-08');
    });
  }

  test('setACL requires ADMIN and increments aversion', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/administered', { acl: [world(ALL & ~ADMIN)] });
    const acl = [world(ALL)];
    expect((await session.call('setACL', { path: '/administered', acl, version: -1 })).err).toBe(NO_AUTH);
    await createNode(session, '/mine', { acl: [world(ADMIN | READ)] });
    expect((await session.ok('setACL', { path: '/mine', acl, version: 0 })).stat.aversion).toBe(1);
    expect((await session.call('setACL', { path: '/mine', acl, version: 0 })).err).toBe(-103);
    expect((await session.ok('setACL', { path: '/mine', acl, version: -1 })).stat.aversion).toBe(2);
    proves('AL-05', 'AL-14', 'ST-4');
  });

  test('a check in a multi requires READ', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/check-me', { acl: [world(WRITE)] });
    const steps = [{ type: OpCode.check, record: { path: '/check-me', version: 0 } }];
    expect(await session.ok('multi', steps)).toEqual([{ type: OpCode.error, error: NO_AUTH }]);
    proves('AL-05');
  });

  test('ephemeral and sequential creates also require CREATE', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/no-create', { acl: [world(ALL & ~CREATE)] });
    for (const flags of [CreateMode.ephemeral, CreateMode.persistentSequential]) {
      const request = createRequest('/no-create/n', { flags });
      expect((await session.call('create', request)).err).toBe(NO_AUTH);
    }
    proves('AL-05');
  });
});

describeServers('the super user', (server) => {
  const superDigest = generateDigest('super:admin');
  const running = useSharedServer(server, {
    properties: { 'zookeeper.DigestAuthenticationProvider.superDigest': superDigest },
  });

  test('bypasses ACL checks', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/locked', { acl: [digest(READ, generateDigest('nobody:1'))] });
    expect((await session.call('setData', setDataRequest('/locked', 'x'))).err).toBe(NO_AUTH);
    await authenticate(session, 'digest', 'super:wrong');
    expect((await session.call('setData', setDataRequest('/locked', 'x'))).err).toBe(NO_AUTH);
    await authenticate(session, 'digest', 'super:admin');
    expect((await session.call('setData', setDataRequest('/locked', 'x'))).err).toBe(0);
    expect((await session.call('setACL', { path: '/locked', acl: [world(ALL)], version: -1 })).err).toBe(0);
    proves('SC-7', 'AL-13', 'AL-04');
  });
});

describeServers('skipACL=yes', (server) => {
  const running = useSharedServer(server, { config: { skipACL: 'yes' } });

  test('disables ACL checks', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/unlocked', { acl: [digest(READ, generateDigest('nobody:1'))] });
    expect((await session.call('setData', setDataRequest('/unlocked', 'x'))).err).toBe(0);
    proves('AL-04');
  });
});

describeServers('a non-default digest algorithm', (server) => {
  const running = useSharedServer(server, {
    properties: { 'zookeeper.DigestAuthenticationProvider.digestAlg': 'SHA3-256' },
  });

  test('is used to hash passwords', async () => {
    using session = await openSession(running.port);
    await authenticate(session, 'digest', 'w1:secret');
    await createNode(session, '/hashed', { acl: [auth] });
    expect(await aclOf(session, '/hashed')).toEqual([digest(ALL, generateDigest('w1:secret', 'SHA3-256'))]);
    proves('AL-02');
  });
});

describeServers('a server without the digest scheme', (server) => {
  const running = useSharedServer(server, {
    properties: { 'zookeeper.DigestAuthenticationProvider.enabled': 'false' },
  });

  test('rejects digest authentication and digest ACL entries', async () => {
    using session = await openSession(running.port);
    const request = createRequest('/by-digest', { acl: [digest(ALL, generateDigest('w1:secret'))] });
    expect((await session.call('create', request)).err).toBe(INVALID_ACL);
    expect((await authenticate(session, 'digest', 'w1:secret')).err).toBe(-115);
    proves('AL-12');
  });
});

describeServers('a server that enforces authentication', (server) => {
  const running = useSharedServer(server, {
    properties: { 'zookeeper.enforce.auth.enabled': 'true', 'zookeeper.enforce.auth.schemes': 'digest' },
  });

  test.each<[string, (session: RawSession) => Promise<{ err: number }>]>([
    ['a read', (session) => session.call('getData', { path: '/', watch: false })],
    ['a write', (session) => session.call('create', createRequest('/by-nobody'))],
    ['a ping', (session) => session.call('ping', null)],
  ])('rejects %s from an unauthenticated client and closes the connection', async (_description, send) => {
    using session = await openSession(running.port);
    expect((await send(session)).err).toBe(-124);
    await session.connection.closed;
    proves('AU-6');
  });

  test('serves an authenticated client', async () => {
    using session = await openSession(running.port);
    expect((await authenticate(session, 'digest', 'w1:secret')).err).toBe(0);
    await createNode(session, '/by-w1');
    proves('AU-6');
  });
});
