/** Tests of SASL authentication by the client and the shell, against Zoowalk and Apache servers. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CREATOR_ALL_ACL } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startEnsemble } from '#commands/server/start-ensemble.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { ClientFixture } from '#tests/fixtures/client-fixture.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';
import { runZoowalk } from '#tests/processes/zoowalk-process.node.js';

const directory = suiteDirectory();

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';
function jaasFile(name: string, password: string): string {
  const users = `${MODULE} required user_w1="${password}";`;
  const login = `${MODULE} required username="w1" password="${password}";`;
  const text = `Server { ${users} };\nClient { ${login} };\nQuorumServer { ${users} };\nQuorumLearner { ${login} };\n`;
  return writeFileIn(directory, name, text);
}
const FILE = jaasFile('jaas.conf', 'secret');
const W1 = { username: 'w1', password: 'secret' };
const SCHEME = { 'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider' };
const configOf = (file: string) => ({ ...SCHEME, 'java.security.auth.login.config': file });

describeServers('a client that authenticates with SASL', (server) => {
  const running = useSharedServer(server, { config: SCHEME, properties: { 'java.security.auth.login.config': FILE } });

  test('gets a sasl identity that protects its nodes', async () => {
    const address = `127.0.0.1:${running.port}`;
    const [w1, other] = await Promise.all([connect(address, { sasl: W1 }), connect(address)]);
    await w1.create('/payout', 'for alice', { acl: CREATOR_ALL_ACL });
    expect((await w1.getACL('/payout')).acl).toMatchObject([{ id: { scheme: 'sasl', id: 'w1' } }]);
    await expect(other.getData('/payout')).rejects.toMatchObject({ code: ErrorCode.NoAuth });
    await Promise.all([w1.close(), other.close()]);
    proves('AL-10');
  });

  test('fails immediately with a wrong password', async () => {
    const failure = connect(`127.0.0.1:${running.port}`, {
      sasl: { ...W1, password: 'Secret' },
      sessionTimeoutMs: 3_600_000,
    });
    await expect(failure).rejects.toMatchObject({
      code: ErrorCode.AuthFailed,
      message: `AuthFailed: 127.0.0.1:${running.port}: unknown user or wrong password`,
    });
  });

  test('can be the shell, which reads its credentials from a JAAS file', async () => {
    const shell = (...args: string[]) => runZoowalk(['cli', ...args, '-server', `127.0.0.1:${running.port}`, 'whoami']);
    const { stdout } = await shell(`-Djava.security.auth.login.config=${FILE}`);
    expect(stdout).toMatch(/^sasl: w1$/m);
    const wrong = await shell(`-Djava.security.auth.login.config=${jaasFile('wrong.conf', 'Secret')}`);
    expect(wrong).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/unknown user or wrong password$/m) });
    expect(wrong.stderr).not.toContain('Secret');
  });
});

describe('SASL authentication', () => {
  test('is repeated on each new connection and in each new session', async () => {
    await using server = await startServer({ quiet: true, config: configOf(FILE) });
    const w1 = await connect(server.connectString, { sasl: W1, retryDelayMs: 0, renewSession: true });
    await w1.create('/payout', 'for alice', { acl: CREATOR_ALL_ACL });
    server.dropClients();
    await w1.until('suspended');
    expect(String((await w1.getData('/payout')).data)).toBe('for alice');
    await Promise.all([w1.until('lost'), server.expireSession(w1)]);
    expect(String((await w1.getData('/payout')).data)).toBe('for alice');
    await w1.close();
  });

  test('works on every member of an ensemble that uses the same JAAS file for quorum authentication', async () => {
    const quorum = ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'].map((key) => [`quorum.auth.${key}`, true]);
    await using zoo = await startEnsemble(3, { config: { ...configOf(FILE), ...Object.fromEntries(quorum) } });
    const clients = await Promise.all(zoo.members.map(({ connectString }) => connect(connectString, { sasl: W1 })));
    const anonymous = await connect(zoo.connectString);
    for (const [index, client] of clients.entries()) {
      const path = await client.create(`/payout-${index}`, 'for alice', { acl: CREATOR_ALL_ACL });
      expect((await client.getACL(path)).acl).toMatchObject([{ id: { scheme: 'sasl', id: 'w1' } }]);
      await client.setData(path, 'for bob');
      await expect(anonymous.setData(path, 'for me')).rejects.toMatchObject({ code: ErrorCode.NoAuth });
    }
    await Promise.all([anonymous, ...clients].map((client) => client.close()));
  });

  test('puts the client in AuthFailed when a server rejects it after a reconnect', async () => {
    const log = { info() {}, warn: (message: string) => warnings.push(message), error() {} };
    const warnings: string[] = [];
    const first = await startServer({ quiet: true, dataDir: join(directory, 'data'), config: configOf(FILE) });
    const w1 = await connect(first.connectString, { sasl: W1, retryDelayMs: 0, log });
    await first.close();
    const config = configOf(jaasFile('new.conf', 'another secret'));
    await using _ = await startServer({ quiet: true, dataDir: first.dataDir, port: first.port, config });
    await eventually('authentication fails', () => w1.state === 'AuthFailed');
    await expect(w1.getData('/')).rejects.toMatchObject({ code: ErrorCode.AuthFailed });
    expect(warnings.at(-1)).toMatch(/unknown user or wrong password$/);
    expect(warnings.join()).not.toContain('secret');
    await w1.close();
  });

  test('is also performed to close a session on a server that requires it', async () => {
    await using server = await startServer({
      quiet: true,
      config: { ...configOf(FILE), sessionRequireClientSASLAuth: true, '4lw.commands.whitelist': '*' },
    });
    const w1 = await connect(server.connectString, { sasl: W1, retryDelayMs: 0 });
    const watcher = await connect(server.connectString, { sasl: W1 });
    await w1.create('/payout', '', { mode: 1 });
    server.dropClients();
    await w1.close();
    expect(await watcher.exists('/payout')).toBeNull();
    await watcher.close();
  });

  test('fails with a configuration hint on a server without SASL', async () => {
    await using server = await startServer({ quiet: true });
    await expect(connect(server.connectString, { sasl: W1 })).rejects.toThrow(
      /^AuthFailed: .*: the server does not offer SASL DIGEST-MD5; it needs a JAAS file that defines users/,
    );
  });

  test('is mentioned in the connect timeout if the server closes the connection during it', async () => {
    const fixture = new ClientFixture();
    await fixture.server({
      onRequest: (connection, { type }) => type === OpCode.sasl && connection.connection.destroy(),
    });
    await expect(fixture.connect('server', { sasl: W1 })).rejects.toThrow(
      /within 30000 ms; .* during SASL authentication; some servers do this when the password is wrong$/,
    );
  });

  test.each([
    [
      { mechanism: 'GSSAPI', ...W1 },
      /^sasl: mechanism must be "DIGEST-MD5" \(Kerberos\/GSSAPI is not supported; .* tls option\)/,
    ],
    [{ username: 'w1' }, /^sasl: password must be a string/],
    ['w1:secret', /^sasl: expected an object, not a string; valid options are username, password, mechanism$/],
  ])('with %j is rejected before connecting', async (sasl, message) => {
    await expect(connect('127.0.0.1:1', { sasl: sasl as never })).rejects.toThrow(message);
  });
});
