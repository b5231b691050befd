/** Conformance tests for the `ensemble` scheme, run against both Zoowalk and Apache ZooKeeper. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

const PROVIDER = { 'authProvider.1': 'org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider' };
const packet = (name: string | null) => ({
  type: 0,
  scheme: 'ensemble',
  auth: name === null ? null : Buffer.from(name),
});

describeServers('the ensemble scheme', (server) => {
  const running = useSharedServer(server, { config: { ...PROVIDER, ensembleAuthName: 'payout, payout-eu' } });

  test('accepts each name or none, closes the connection on another, and counts the outcomes', async () => {
    using session = await openSession(running.port);
    for (const name of ['payout', 'payout-eu', 'payout', '', null]) {
      expect((await session.call('auth', packet(name))).err).toBe(ErrorCode.OK);
    }
    expect((await session.ok('whoAmI', null)).clientInfo).toHaveLength(1);

    session.send('auth', packet('staging'));
    await expect(session.reply()).rejects.toThrow();
    await session.connection.closed;
    const metrics = (await sendFourLetterWord(running.port, 'mntr')).split('\n');
    expect(metrics.filter((line) => line.includes('ensemble_auth')).sort()).toEqual([
      'zk_ensemble_auth_fail\t1',
      'zk_ensemble_auth_skip\t2',
      'zk_ensemble_auth_success\t3',
    ]);
    proves('SC-8');
  });

  test('cannot be used in an ACL', async () => {
    using session = await openSession(running.port);
    const acl = [{ perms: 31, id: { scheme: 'ensemble', id: 'payout' } }];
    expect((await session.call('create', { path: '/a', data: null, acl, flags: 0 })).err).toBe(ErrorCode.InvalidACL);
  });
});

test.each([
  ['the provider but no name', PROVIDER, ErrorCode.OK],
  ['a name but no provider', { ensembleAuthName: 'payout' }, ErrorCode.OK],
  ['neither a name nor the provider', {}, ErrorCode.AuthFailed],
])('a server with %s', async (_, config, err) => {
  await using server = await startServer({ quiet: true, config });
  using session = await openSession(server.port);
  expect((await session.call('auth', packet('payout'))).err).toBe(err);
});

test('a client that names another ensemble cannot write', async () => {
  await using server = await startServer({ quiet: true, config: { ensembleAuthName: 'staging' } });
  await using wrong = await connect(server.connectString, { auth: [{ scheme: 'ensemble', auth: 'payout' }] });
  await expect(wrong.create('/a')).rejects.toThrow('ConnectionLoss');
  await using right = await connect(server.connectString, { auth: [{ scheme: 'ensemble', auth: 'staging' }] });
  expect(await right.exists('/a')).toBeNull();
});
