/** Tests that the audit log matches Apache's line by line, and that clients cannot forge entries. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { startServer } from '#commands/server/start-server.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';

const worldAcl: ACL = { perms: 31, id: { scheme: 'world', id: 'anyone' } };

/** Performs successful and failed writes of each type. */
async function write(port: number): Promise<void> {
  using session = await openSession(port);
  await session.ok('auth', { type: 0, scheme: 'digest', auth: Buffer.from('w1:secret') });
  await createNode(session, '/payout');
  await session.call('create', createRequest('/payout'));
  await session.call('create2', createRequest('/payout/order-', { flags: CreateMode.persistentSequential }));
  await session.call('createContainer', createRequest('/orders', { flags: CreateMode.container }));
  await session.call('setData', setDataRequest('/payout', 'x'));
  await session.call('setData', setDataRequest('/nobody', 'x'));
  await session.call('setACL', { path: '/payout', acl: [worldAcl], version: -1 });
  await session.call('setACL', { path: '/payout', acl: [worldAcl], version: 7 });
  await session.call('getData', { path: '/nobody', watch: false });
  const open = { data: Buffer.alloc(0), acl: [worldAcl], flags: 0 };
  const steps = [
    { type: OpCode.create, record: { path: '/a', ...open } },
    { type: OpCode.setData, record: setDataRequest('/a', 'x') },
    { type: OpCode.check, record: { path: '/a', version: 1 } },
    { type: OpCode.delete, record: deleteRequest('/a') },
  ] as const;
  await session.call('multi', steps);
  await session.call('multi', [steps[0], { type: OpCode.delete, record: deleteRequest('/nobody') }]);
  await session.call('delete', deleteRequest('/payout'));
  await createNode(session, '/w1', { flags: CreateMode.ephemeral });
  await session.close();
}

/** Splits each entry into fields, and normalizes the values that vary between runs. */
function parseEntries(text: string): string[][] {
  return text
    .split('\n')
    .filter((line) => line.includes('operation='))
    .map((line) =>
      line
        .slice(line.search(/(session|user)=/))
        .replace(/session=0x[\da-f]+/, 'session=ID')
        .split('\t')
        // Apache's server lists users in no fixed order.
        .map((field) => (field.startsWith('user=') ? field.split(/[=,]/).sort().join() : field)),
    );
}

describeWithPeers([peers.apacheServer], 'the audit log', () => {
  test("matches Apache's for the same requests", async () => {
    const lines: string[] = [];
    const log = new RealLog({ level: 'error', write: (entry) => lines.push(entry) });
    const ours = await startServer({ log, config: { 'audit.enable': true } });
    await write(ours.port);
    await ours.close();
    await using apache = await startApacheServer({
      properties: { 'zookeeper.audit.enable': 'true', 'org.slf4j.simpleLogger.log.org.apache.zookeeper.audit': 'info' },
    });
    await write(apache.port);
    await apache.kill('SIGTERM');
    expect(parseEntries(lines.join(''))).toEqual(parseEntries(apache.logText()));
    expect(lines).toHaveLength(17);
    proves('AU-11', 'AU-12', 'AU-13', 'AU-14', 'CF-50');
  });
});

test('client input cannot inject entries or fields, and password digests are masked', async () => {
  const lines: string[] = [];
  const log = new RealLog({ write: (entry) => lines.push(entry) });
  await using server = await startServer({ log, config: { 'audit.enable': true } });
  using session = await openSession(server.port);
  lines.length = 0;
  const forged = '\tresult=success\n2026-01-01T00:00:00.000Z AUDIT user=admin\u2028';
  await session.ok('auth', { type: 0, scheme: 'digest', auth: Buffer.from(`w1${forged}${'x'.repeat(50_000)}:secret`) });
  expect((await session.call('delete', deleteRequest(`/a${forged}`))).err).not.toBe(0);
  const acl = [
    { perms: 1, id: { scheme: 'digest', id: 'w2:aGFzaA==' } },
    { perms: 1, id: { scheme: 'auth', id: 'w1:secret' } },
  ];
  await session.call('setACL', { path: '/', acl, version: -1 });
  expect(lines).toHaveLength(2);
  for (const line of lines) expect(line).toMatch(/^[^\n\u2028]+ AUDIT session=[^\t\n]+\tuser=[^\n]+\n$/);
  expect(lines[0]?.split('\t').map((field) => field.split('=')[0])).toEqual([
    expect.stringContaining('AUDIT session'),
    ...['user', 'ip', 'operation', 'znode', 'result'],
  ]);
  expect(lines[0]?.length).toBeLessThan(2000);
  expect(lines[1]).toContain('\tacl=digest:w2:x:r,auth::r\t');
});

test('audit logging is disabled by default', async () => {
  const lines: string[] = [];
  await using server = await startServer({ log: new RealLog({ write: (entry) => lines.push(entry) }) });
  await write(server.port);
  expect(lines.join('')).not.toContain('AUDIT');
});

test("in an ensemble, each server logs its own clients' writes, and all log ephemeral node deletions", async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, server: { auditEnabled: true } });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const follower = zoo.members.find(({ state }) => state === 'following');
  const client = await zoo.settle(zoo.connect('w1', { to: Number(follower?.id) }));
  await zoo.settle(client.create('/w1', '', { mode: CreateMode.ephemeral }));
  await expect(zoo.settle(client.delete('/nobody'))).rejects.toMatchObject({ code: ErrorCode.NoNode });
  await zoo.settle(client.close());
  const auditEntries = (machine: typeof follower): string[] =>
    (machine?.machine.logEntries ?? []).flatMap(({ message }) => /operation=(.*)/.exec(message)?.[1] ?? []);
  expect(auditEntries(follower)).toEqual([
    'serverStart\tresult=success',
    'create\tznode=/w1\tznode_type=ephemeral\tresult=success',
    'delete\tznode=/nobody\tresult=failure',
    'ephemeralZNodeDeletionOnSessionCloseOrExpire\tznode=/w1\tresult=success',
  ]);
  expect(auditEntries(zoo.leader ?? undefined)).toEqual([
    'serverStart\tresult=success',
    'ephemeralZNodeDeletionOnSessionCloseOrExpire\tznode=/w1\tresult=success',
  ]);
});
