/** Conformance tests for quotas as clients see them, run against both Zoowalk and Apache ZooKeeper. */
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import {
  createNode,
  createRequest,
  deleteNode,
  deleteRequest,
  setData,
  setDataRequest,
} from '#tests/clients/requests.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

const QUOTA_EXCEEDED = -125;

/** Sets a quota as Apache's clients do: creates the parent nodes, then the limits node, then the stats node. */
async function setQuota(session: RawSession, path: string, limits: string): Promise<void> {
  let quotaPath = '/zookeeper/quota';
  for (const name of path.slice(1).split('/')) {
    quotaPath += `/${name}`;
    await session.call('create', createRequest(quotaPath));
  }
  await createNode(session, `${quotaPath}/zookeeper_limits`, { data: limits });
  await createNode(session, `${quotaPath}/zookeeper_stats`, { data: 'count=0,bytes=0' });
}

async function usage(session: RawSession, path: string): Promise<string> {
  const { data } = await session.ok('getData', { path: `/zookeeper/quota${path}/zookeeper_stats`, watch: false });
  return data?.toString() ?? '';
}

describeServers('quota usage', (server) => {
  const running = useSharedServer(server);

  test('counts the nodes and data bytes of the subtree, including its root', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/q', { data: '12345' });
    await createNode(session, '/q/a', { data: '123' });
    await setQuota(session, '/q', 'count=100,bytes=1000');
    expect(await usage(session, '/q'), 'usage is computed when the stats node is created').toBe('count=2,bytes=8');
    await createNode(session, '/q/a/b', { data: '12' });
    expect(await usage(session, '/q')).toBe('count=3,bytes=10');
    await setData(session, '/q/a', '');
    expect(await usage(session, '/q')).toBe('count=3,bytes=7');
    await deleteNode(session, '/q/a/b');
    expect(await usage(session, '/q')).toBe('count=2,bytes=5');
    await createNode(session, '/quiet', { data: 'beside it' });
    expect(await usage(session, '/q')).toBe('count=2,bytes=5');
    const { stat } = await session.ok('getData', { path: '/zookeeper/quota/q/zookeeper_stats', watch: false });
    expect({ version: stat.version, sameZxid: stat.mzxid === stat.czxid }).toEqual({ version: 0, sameZxid: true });
    proves('QU-1', 'QU-4', 'QU-5');
  });

  test("decreases when a closed session's ephemeral nodes are deleted", async () => {
    using session = await openSession(running.port);
    await createNode(session, '/eph');
    await setQuota(session, '/eph', 'count=100,bytes=1000');
    using shortLived = await openSession(running.port);
    await createNode(shortLived, '/eph/x', { flags: CreateMode.ephemeral, data: '1234' });
    expect(await usage(session, '/eph')).toBe('count=2,bytes=4');
    await shortLived.close();
    expect(await usage(session, '/eph')).toBe('count=1,bytes=0');
    proves('QU-4');
  });

  test('is charged to the innermost of two nested quotas', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/outer');
    await createNode(session, '/outer/inner');
    await setQuota(session, '/outer', 'count=100,bytes=1000');
    await setQuota(session, '/outer/inner', 'count=100,bytes=1000');
    await createNode(session, '/outer/inner/x', { data: '1' });
    expect(await usage(session, '/outer')).toBe('count=2,bytes=0');
    expect(await usage(session, '/outer/inner')).toBe('count=2,bytes=1');
    proves('QU-6');
  });

  test('is no longer updated after the limits node is deleted', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/free');
    await setQuota(session, '/free', 'count=100,bytes=1000');
    await deleteNode(session, '/zookeeper/quota/free/zookeeper_limits');
    await createNode(session, '/free/x');
    expect(await usage(session, '/free')).toBe('count=1,bytes=0');
    proves('QU-7');
  });
});

describeServers('enforceQuota=true', (server) => {
  const running = useSharedServer(server, { config: { enforceQuota: 'true' } });

  test('a hard count limit rejects a create that would exceed it', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/count');
    await setQuota(session, '/count', 'count=-1,bytes=-1=;countHardLimit=2');
    await createNode(session, '/count/a');
    expect((await session.call('create', createRequest('/count/b'))).err).toBe(QUOTA_EXCEEDED);
    expect((await session.call('setData', setDataRequest('/count/a', 'any size'))).err).toBe(0);
    await deleteNode(session, '/count/a');
    expect((await session.call('create', createRequest('/count/b'))).err).toBe(0);
    proves('QU-2', 'QU-3', 'ER-31');
  });

  test('a hard byte limit rejects a create or setData that would exceed it', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/bytes', { data: '12345' });
    await setQuota(session, '/bytes', 'count=-1,bytes=-1=;byteHardLimit=10');
    expect((await session.call('create', createRequest('/bytes/a', { data: '123456' }))).err).toBe(QUOTA_EXCEEDED);
    expect((await session.call('create', createRequest('/bytes/a', { data: '12345' }))).err).toBe(0);
    expect((await session.call('setData', setDataRequest('/bytes/a', '123456'))).err).toBe(QUOTA_EXCEEDED);
    expect((await session.call('setData', setDataRequest('/bytes/a', '1'))).err).toBe(0);
    expect((await session.call('create', createRequest('/bytes/empty'))).err).toBe(0);
    proves('QU-2', 'QU-3');
  });

  test('the quota is checked before the version', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/before');
    await setQuota(session, '/before', 'count=-1,bytes=-1=;byteHardLimit=3');
    expect((await session.call('setData', setDataRequest('/before', '1234', 9))).err).toBe(QUOTA_EXCEEDED);
    expect((await session.call('setData', setDataRequest('/before', '123', 9))).err).toBe(-103);
    proves('QU-3');
  });

  test('a soft limit only warns, and a hard limit takes precedence over it', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/soft');
    await setQuota(session, '/soft', 'count=1,bytes=1');
    expect((await session.call('create', createRequest('/soft/a', { data: '12345' }))).err).toBe(0);
    await createNode(session, '/mixed');
    await setQuota(session, '/mixed', 'count=1,bytes=-1=;countHardLimit=3');
    await createNode(session, '/mixed/a');
    await createNode(session, '/mixed/b');
    expect((await session.call('create', createRequest('/mixed/c'))).err).toBe(QUOTA_EXCEEDED);
    proves('QU-3');
  });

  test('a step that exceeds a hard limit fails the whole multi', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/many');
    await setQuota(session, '/many', 'count=-1,bytes=-1=;countHardLimit=1');
    const steps = [
      { type: OpCode.create, record: createRequest('/elsewhere') },
      { type: OpCode.create, record: createRequest('/many/a') },
    ];
    expect(await session.ok('multi', steps)).toEqual([
      { type: OpCode.error, error: 0 },
      { type: OpCode.error, error: QUOTA_EXCEEDED },
    ]);
    expect((await session.call('delete', deleteRequest('/elsewhere'))).err).toBe(-101);
    proves('QU-3', 'MU-6');
  });

  test('the steps of one multi can exceed a hard limit together', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/five');
    await setQuota(session, '/five', 'count=-1,bytes=-1=;countHardLimit=5');
    const step = (index: number) => ({ type: OpCode.create, record: createRequest(`/five/${index}`) });
    await session.ok('multi', [...Array(100).keys()].map(step));
    expect(await usage(session, '/five')).toMatch(/^count=101,/);
    proves('QU-3');
  });
});

describeServers('without enforceQuota', (server) => {
  const running = useSharedServer(server);

  test('limits are not enforced', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/open');
    await setQuota(session, '/open', 'count=1,bytes=1=;byteHardLimit=1;countHardLimit=1');
    expect((await session.call('create', createRequest('/open/a', { data: '12345' }))).err).toBe(0);
    expect(await usage(session, '/open')).toBe('count=2,bytes=5');
    proves('QU-3');
  });
});
