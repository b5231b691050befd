/**
 * Conformance tests for the data model, run against both Zoowalk and Apache ZooKeeper: how each operation affects the
 * stat of a node and its parent, and which paths are valid.
 */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import type { Stat } from '#05-jute/records/data.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import {
  createNode,
  createRequest,
  deleteRequest,
  exists,
  OPEN_ACL,
  setDataRequest,
  statOf,
} from '#tests/clients/requests.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

const zeroStat = {
  czxid: 0n,
  mzxid: 0n,
  pzxid: 0n,
  ctime: 0,
  mtime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: 0n,
  dataLength: 0,
  numChildren: 0,
};

describeServers('a new tree', (server) => {
  const running = useSharedServer(server);

  test('contains /zookeeper with the children quota and config, all with zeroed stats', async () => {
    using session = await openSession(running.port);
    expect(await session.ok('getChildren', { path: '/', watch: false })).toEqual({ children: ['zookeeper'] });
    const { children } = await session.ok('getChildren', { path: '/zookeeper', watch: false });
    expect(children?.sort()).toEqual(['config', 'quota']);
    expect(await session.ok('getData', { path: '/zookeeper/quota', watch: false })).toEqual({
      data: Buffer.alloc(0),
      stat: zeroStat,
    });
    // Its ACL is set at startup with version -1.
    expect(await session.ok('getData', { path: '/zookeeper/config', watch: false })).toEqual({
      data: Buffer.alloc(0),
      stat: { ...zeroStat, aversion: -1 },
    });
    expect(await statOf(session, '/zookeeper')).toEqual({ ...zeroStat, cversion: -2, numChildren: 2 });
    expect(await statOf(session, '/')).toEqual({ ...zeroStat, cversion: -1, numChildren: 1 });
    proves('DT-06', 'DT-07', 'ST-6');
  });

  test('/zookeeper/config is world-readable and not writable', async () => {
    using session = await openSession(running.port);
    const { acl } = await session.ok('getACL', { path: '/zookeeper/config' });
    expect(acl).toEqual([{ perms: 1, id: { scheme: 'world', id: 'anyone' } }]);
    expect((await session.call('setData', setDataRequest('/zookeeper/config', 'x'))).err).toBe(-102);
    proves('DT-06', 'ER-15');
  });

  test('the root, /zookeeper, quota and config cannot be deleted', async () => {
    using session = await openSession(running.port);
    for (const path of ['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config']) {
      expect((await session.call('delete', deleteRequest(path))).err, path).toBe(-8);
    }
    proves('DT-04', 'DT-05', 'ER-09');
  });

  test('the node count includes the root twice', async () => {
    expect(await sendFourLetterWord(running.port, 'srvr')).toContain('Node count: 5\n');
    using session = await openSession(running.port);
    expect(await session.ok('getAllChildrenNumber', { path: '/' })).toEqual({ totalNumber: 3 });
    proves('DT-10');
  });
});

describeServers('the stat of a node', (server) => {
  const running = useSharedServer(server);

  test('create initializes every field from its transaction', async () => {
    using session = await openSession(running.port);
    const before = Date.now();
    const { zxid, response } = await session.call('create2', createRequest('/created', { data: 'abc' }));
    const stat = response?.stat as Stat;
    expect(stat).toEqual({
      czxid: zxid,
      mzxid: zxid,
      pzxid: zxid,
      ctime: stat.ctime,
      mtime: stat.ctime,
      version: 0,
      cversion: 0,
      aversion: 0,
      ephemeralOwner: 0n,
      dataLength: 3,
      numChildren: 0,
    });
    expect(stat.ctime).toBeGreaterThanOrEqual(before);
    expect(stat.ctime).toBeLessThanOrEqual(Date.now());
    expect(await statOf(session, '/created')).toEqual(stat);
    proves('ST-1', 'ST-2', 'ST-3', 'ST-4', 'ST-5', 'ST-7', 'ST-8', 'ST-9', 'ST-10', 'ST-11');
  });

  test('setData updates mzxid, mtime, version and dataLength', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/set', { data: 'abc' });
    const created = await statOf(session, '/set');
    const { zxid, response } = await session.call('setData', setDataRequest('/set', 'hello', 0));
    const stat = response?.stat as Stat;
    expect(stat).toEqual({ ...created, mzxid: zxid, mtime: stat.mtime, version: 1, dataLength: 5 });
    expect(stat.mtime).toBeGreaterThanOrEqual(created.mtime);
    expect((await session.ok('setData', setDataRequest('/set', '', -1))).stat).toMatchObject({
      version: 2,
      dataLength: 0,
    });
    proves('ST-1', 'ST-2', 'ST-3', 'ST-4', 'ST-7', 'ST-9');
  });

  test('setACL updates only aversion', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/acl');
    const created = await statOf(session, '/acl');
    const request = { path: '/acl', acl: [...OPEN_ACL], version: 0 };
    expect((await session.ok('setACL', request)).stat).toEqual({ ...created, aversion: 1 });
    expect((await session.call('setACL', request)).err).toBe(-103);
    expect((await session.ok('setACL', { ...request, version: -1 })).stat).toEqual({ ...created, aversion: 2 });
    expect(await statOf(session, '/acl')).toEqual({ ...created, aversion: 2 });
    proves('ST-2', 'ST-3', 'ST-4', 'ST-7', 'AL-14');
  });

  test("creating or deleting a child updates the parent's cversion, pzxid and numChildren", async () => {
    using session = await openSession(running.port);
    await createNode(session, '/parent');
    const created = await statOf(session, '/parent');
    const { zxid: childCreateZxid } = await session.call('create', createRequest('/parent/child'));
    expect(await statOf(session, '/parent')).toEqual({
      ...created,
      cversion: 1,
      pzxid: childCreateZxid,
      numChildren: 1,
    });
    await session.ok('setData', setDataRequest('/parent/child', 'x'));
    await createNode(session, '/parent/child/grandchild');
    expect(
      await statOf(session, '/parent'),
      "changing a child's data or adding a grandchild must not affect the parent",
    ).toEqual({
      ...created,
      cversion: 1,
      pzxid: childCreateZxid,
      numChildren: 1,
    });
    await session.ok('delete', deleteRequest('/parent/child/grandchild'));
    const { zxid: childDeleteZxid } = await session.call('delete', deleteRequest('/parent/child'));
    expect(await statOf(session, '/parent')).toEqual({
      ...created,
      cversion: 2,
      pzxid: childDeleteZxid,
      numChildren: 0,
    });
    proves('ST-1', 'ST-2', 'ST-5', 'ST-6', 'ST-7', 'ST-10');
  });

  test('the ephemeralOwner of an ephemeral node is its session id', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/ephemeral', { flags: CreateMode.ephemeral });
    expect((await statOf(session, '/ephemeral')).ephemeralOwner).toBe(session.id);
    proves('ST-8', 'CM-2');
  });

  test('empty data and null data are distinct, and both have length 0', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/null', { data: null });
    expect(await session.ok('getData', { path: '/null', watch: false })).toMatchObject({
      data: null,
      stat: { dataLength: 0 },
    });
    await createNode(session, '/empty', { data: '' });
    expect(await session.ok('getData', { path: '/empty', watch: false })).toMatchObject({
      data: Buffer.alloc(0),
      stat: { dataLength: 0 },
    });
    await session.ok('setData', { path: '/empty', data: null, version: -1 });
    expect((await session.ok('getData', { path: '/empty', watch: false })).data).toBeNull();
    proves('ST-9', 'JU-03');
  });

  test('all read operations return the same stat', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/read', { data: 'abc' });
    await createNode(session, '/read/kid');
    const stat = await statOf(session, '/read');
    expect((await session.ok('getData', { path: '/read', watch: false })).stat).toEqual(stat);
    expect((await session.ok('getChildren2', { path: '/read', watch: false })).stat).toEqual(stat);
    expect((await session.ok('getACL', { path: '/read' })).stat).toEqual(stat);
    proves('OP-04', 'OP-05', 'OP-07', 'OP-12');
  });
});

describeServers('sequential nodes', (server) => {
  const running = useSharedServer(server);
  const sequential = (session: RawSession, path: string) =>
    createNode(session, path, { flags: CreateMode.persistentSequential });

  test('are numbered by the count of earlier child creates, including non-sequential and deleted children', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/q');
    expect(await sequential(session, '/q/n-')).toBe('/q/n-0000000000');
    expect(await sequential(session, '/q/m-')).toBe('/q/m-0000000001');
    await createNode(session, '/q/plain');
    await session.ok('delete', deleteRequest('/q/n-0000000000'));
    expect(await sequential(session, '/q/n-')).toBe('/q/n-0000000003');
    proves('DT-01', 'CM-3');
  });

  test('may be named by the sequence number alone', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/bare');
    expect(await sequential(session, '/bare/')).toBe('/bare/0000000000');
    proves('DT-02');
  });

  test('are numbered without gaps when several sessions create them concurrently', async () => {
    using one = await openSession(running.port);
    using two = await openSession(running.port);
    await createNode(one, '/both');
    const request = createRequest('/both/n', { flags: CreateMode.persistentSequential });
    for (let i = 0; i < 20; i++) for (const session of [one, two]) session.send('create', request);
    const paths: string[] = [];
    for (let i = 0; i < 20; i++) {
      for (const session of [one, two])
        paths.push(session.decodeReply('create', await session.reply()).response?.path ?? '');
    }
    const expected = Array.from({ length: 40 }, (_, i) => `/both/n${String(i).padStart(10, '0')}`);
    expect(paths.sort()).toEqual(expected);
    proves('DT-01');
  });
});

describeServers('errors from node operations', (server) => {
  const running = useSharedServer(server);

  const rejections: {
    description: string;
    err: number;
    factIds: string[];
    send: (session: RawSession, base: string) => Promise<{ err: number }>;
  }[] = [
    {
      description: 'create of an existing node',
      err: -110,
      factIds: ['ER-18'],
      send: (s, base) => s.call('create', createRequest(base)),
    },
    {
      description: 'create of the root',
      err: -110,
      factIds: ['ER-18'],
      send: (s) => s.call('create', createRequest('/')),
    },
    {
      description: 'create without a parent',
      err: -101,
      factIds: ['ER-14'],
      send: (s, base) => s.call('create', createRequest(`${base}/no/x`)),
    },
    {
      description: 'create under an ephemeral node',
      err: -108,
      factIds: ['ER-17', 'DT-03'],
      send: (s, base) => s.call('create', createRequest(`${base}/brief/x`)),
    },
    {
      description: 'create with an empty ACL',
      err: -114,
      factIds: ['ER-22', 'AL-03'],
      send: (s, base) => s.call('create', createRequest(`${base}/x`, { acl: [] })),
    },
    {
      description: 'create with a null ACL',
      err: -114,
      factIds: ['ER-22', 'AL-03'],
      send: (s, base) => s.call('create', createRequest(`${base}/x`, { acl: null })),
    },
    {
      description: 'create with an unknown ACL scheme',
      err: -114,
      factIds: ['AL-03'],
      send: (s, base) =>
        s.call('create', createRequest(`${base}/x`, { acl: [{ perms: 31, id: { scheme: 'nonsense', id: 'x' } }] })),
    },
    {
      description: 'setData on a missing node',
      err: -101,
      factIds: ['ER-14'],
      send: (s, base) => s.call('setData', setDataRequest(`${base}/no`, '')),
    },
    {
      description: 'setData with the wrong version',
      err: -103,
      factIds: ['ER-16', 'ST-3'],
      send: (s, base) => s.call('setData', setDataRequest(base, '', 1)),
    },
    {
      description: 'delete of a missing node',
      err: -101,
      factIds: ['ER-14'],
      send: (s, base) => s.call('delete', deleteRequest(`${base}/no`)),
    },
    {
      description: 'delete with the wrong version',
      err: -103,
      factIds: ['ER-16', 'DT-04'],
      send: (s, base) => s.call('delete', deleteRequest(`${base}/brief`, 1)),
    },
    {
      description: 'delete of a node with children',
      err: -111,
      factIds: ['ER-19', 'DT-04'],
      send: (s, base) => s.call('delete', deleteRequest(base)),
    },
    {
      description: 'delete of a node with children and the wrong version',
      err: -103,
      factIds: ['DT-04'],
      send: (s, base) => s.call('delete', deleteRequest(base, 5)),
    },
    {
      description: 'getData on a missing node',
      err: -101,
      factIds: ['ER-14'],
      send: (s, base) => s.call('getData', { path: `${base}/no`, watch: false }),
    },
    {
      description: 'getChildren on a missing node',
      err: -101,
      factIds: ['ER-14'],
      send: (s, base) => s.call('getChildren', { path: `${base}/no`, watch: false }),
    },
    {
      description: 'getACL on a missing node',
      err: -101,
      factIds: ['ER-14'],
      send: (s, base) => s.call('getACL', { path: `${base}/no` }),
    },
    {
      description: 'setACL on a missing node',
      err: -101,
      factIds: ['ER-14'],
      send: (s, base) => s.call('setACL', { path: `${base}/no`, acl: [...OPEN_ACL], version: -1 }),
    },
    {
      description: 'setACL with the wrong version',
      err: -103,
      factIds: ['ER-16', 'AL-14'],
      send: (s, base) => s.call('setACL', { path: base, acl: [...OPEN_ACL], version: 4 }),
    },
  ];
  for (const [number, { description, err, factIds, send }] of rejections.entries()) {
    test(`${description}: ${err}`, async () => {
      using session = await openSession(running.port);
      const base = `/refused-${number}`;
      await createNode(session, base);
      await createNode(session, `${base}/brief`, { flags: CreateMode.ephemeral });
      const before = await statOf(session, base);
      expect((await send(session, base)).err).toBe(err);
      expect(await statOf(session, base)).toEqual(before);
      proves(...factIds);
    });
  }
});

describeServers('paths', (server) => {
  const running = useSharedServer(server);

  // Paths that fail validation, as opposed to failing the parent lookup.
  const invalidPaths: { path: string; factIds: string[] }[] = [
    { path: '', factIds: ['PA-1'] },
    { path: 'a', factIds: ['PA-1'] },
    { path: '//', factIds: ['PA-1', 'PA-2'] },
    { path: '//a', factIds: ['PA-2'] },
    { path: '/there/', factIds: ['PA-1'] },
    { path: '/there/.', factIds: ['PA-2'] },
    { path: '/there/..', factIds: ['PA-2'] },
    { path: '/.', factIds: ['PA-2'] },
    { path: '/..', factIds: ['PA-2'] },
    { path: '/a\u0000', factIds: ['PA-3', 'PA-4'] },
    { path: '/no\u0000parent/a', factIds: ['PA-4'] },
    { path: '/a\u0001', factIds: ['PA-3'] },
    { path: '/a\u001f', factIds: ['PA-3'] },
    { path: '/a\u007f', factIds: ['PA-3'] },
    { path: '/a\u009f', factIds: ['PA-3'] },
    { path: '/a\uf8ff', factIds: ['PA-3'] },
    { path: '/a\ue000', factIds: ['PA-3'] },
    { path: '/a\ufff0', factIds: ['PA-3'] },
    { path: '/a\uffff', factIds: ['PA-3'] },
  ];
  for (const { path, factIds } of invalidPaths) {
    test(`create ${JSON.stringify(path)} is rejected with -8`, async () => {
      using session = await openSession(running.port);
      await session.call('create', createRequest('/there'));
      expect((await session.call('create', createRequest(path))).err).toBe(-8);
      expect((await session.call('ping', null)).err).toBe(0);
      proves(...factIds);
    });
  }

  for (const path of ['a/b', '/none/', '/./a', '/../a', '/there//a', '/none/\u0001']) {
    test(`create ${JSON.stringify(path)} is rejected with -101 because the parent is looked up first`, async () => {
      using session = await openSession(running.port);
      await session.call('create', createRequest('/there'));
      expect((await session.call('create', createRequest(path))).err).toBe(-101);
      proves('PA-4');
    });
  }

  test('create with a null path is rejected with -5', async () => {
    using session = await openSession(running.port);
    expect((await session.call('create', createRequest(null))).err).toBe(-5);
    expect((await session.call('ping', null)).err).toBe(0);
    proves('PA-1', 'ER-06');
  });

  for (const path of [
    '/...',
    '/.a',
    '/a..',
    '/a b',
    '/\u00a0',
    '/\u0020',
    '/é',
    '/\ufeff',
    '/\uffef',
    '/\uf900',
    '/中文',
    '/%2F',
    '/-',
  ]) {
    test(`create ${JSON.stringify(path)} is accepted`, async () => {
      using session = await openSession(running.port);
      expect(await createNode(session, path)).toBe(path);
      const { children } = await session.ok('getChildren', { path: '/', watch: false });
      expect(children).toContain(path.slice(1));
      proves('PA-2', 'PA-3');
    });
  }

  test('reads look up a path without validating it', async () => {
    using session = await openSession(running.port);
    for (const path of ['a', '/a/', '//', '/no/../such', '/\u0001']) {
      expect((await session.call('getData', { path, watch: false })).err, path).toBe(-101);
      expect(await exists(session, path), path).toBeNull();
      expect((await session.call('getChildren', { path, watch: false })).err, path).toBe(-101);
    }
    proves('PA-4');
  });
});
