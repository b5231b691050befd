/** Conformance tests for SASL authentication, run against both Zoowalk and Apache ZooKeeper. */
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ACL } from '#05-jute/records/data.js';
import { SetSASLResponse } from '#05-jute/records/proto.js';
import { RealRandom } from '#runtime/node/real-random.node.js';
import { CLIENT_SERVICE, DigestMd5Client } from '#security/sasl/digest-md5.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode } from '#tests/clients/requests.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { runKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runZkCli } from '#tests/peers/zk-cli.node.js';

const ALL = 31;
const NO_AUTH = -102;
const INVALID_ACL = -114;
const AUTH_FAILED = -115;
const REQUIRES_SASL = -124;
const EMPTY = Buffer.alloc(0);
const md5 = (text: string): string => createHash('md5').update(text).digest('hex');

const tempDir = suiteDirectory();
const jaasFile = join(tempDir, 'jaas.conf');
writeFileSync(
  jaasFile,
  `/* Who may log in. */
Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="of the client"; };
Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required
  user_bob="secret" // a comment
  user_alice="\${alice.password}" user_super="s\\"uper"
  user_admin=adminsecret
  "user_jürgen"="pässwörd" user_kim="\\101\\u0041 тест";
};
`,
);
const options = {
  config: { 'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider' },
  properties: {
    'java.security.auth.login.config': jaasFile,
    // It restricts only the side that logs in (AL-11).
    'zookeeper.fips-mode': 'true',
    'alice.password': 'wonderland',
    'zookeeper.superUser.1': 'chief',
    'zookeeper.superUser.2': 'admin',
    'zookeeper.letAnySaslUserDoX': 'anybody',
  },
};

const sasl = (id: string): ACL => ({ perms: ALL, id: { scheme: 'sasl', id } });

/** @returns the error code of the last step; 0 means that mutual authentication succeeded */
async function logIn(session: RawSession, username: string, password: string): Promise<number> {
  const client = new DigestMd5Client(CLIENT_SERVICE, { username, password }, new RealRandom());
  let step: Buffer | null = EMPTY;
  while (step !== null) {
    session.send('sasl', { token: step });
    const reply = await session.reply();
    if (reply.header.err !== 0) {
      // Without the null token, Java's client reports ConnectionLoss and retries forever.
      expect(SetSASLResponse.read(reply.body)).toEqual({ token: null });
      return reply.header.err;
    }
    step = client.next(session.decodeReply('sasl', reply).response?.token ?? EMPTY);
  }
  return client.isComplete ? 0 : 1;
}

const read = async (session: RawSession, path: string): Promise<number> =>
  (await session.call('getData', { path, watch: false })).err;

describeServers('SASL authentication', (server) => {
  const running = useSharedServer(server, options);

  test('gives the client a sasl identity that protects its nodes from other clients', async () => {
    using bob = await openSession(running.port);
    using other = await openSession(running.port);
    expect(await logIn(bob, 'bob', 'secret')).toBe(0);
    const identities = (await bob.ok('whoAmI', null)).clientInfo ?? [];
    expect(identities).toContainEqual({ authScheme: 'sasl', user: 'bob' });
    await createNode(bob, '/bob', { acl: [{ perms: ALL, id: { scheme: 'auth', id: '' } }] });
    expect((await bob.ok('getACL', { path: '/bob' })).acl).toEqual([sasl('bob')]);
    expect(await read(other, '/bob')).toBe(NO_AUTH);
    expect(await logIn(other, 'alice', 'wonderland')).toBe(0);
    expect(await read(other, '/bob')).toBe(NO_AUTH);
    proves('OP-25', 'JR-18', 'JR-20', 'AU-3', 'SC-6', 'AL-10');
  });

  test.each([
    ['jürgen', 'pässwörd'],
    ['kim', 'Au0041 тест'],
    ['super', 's"uper'],
  ])('parses user %s and the password from the JAAS file as Java does', async (username, password) => {
    using session = await openSession(running.port);
    expect(await logIn(session, username, password)).toBe(0);
  });

  test.each([
    ['a wrong password', 'bob', 'Secret'],
    ["another user's password", 'bob', 'wonderland'],
    // Until 3.9.2, Apache's server accepts the password of the last authenticated user here.
    ['an unknown user', 'nobody', 'no password of anybody'],
  ])('fails with %s and closes the connection', async (_, username, password) => {
    using session = await openSession(running.port);
    expect(await logIn(session, username, password)).toBe(AUTH_FAILED);
    await session.connection.closed;
    proves('AU-5');
  });

  test('rejects a replayed response', async () => {
    using recorded = await openSession(running.port);
    const client = new DigestMd5Client(CLIENT_SERVICE, { username: 'bob', password: 'secret' }, new RealRandom());
    const challenge = (await recorded.ok('sasl', { token: EMPTY })).token as Buffer;
    const response = client.next(challenge) as Buffer;
    await recorded.ok('sasl', { token: response });
    // Replay the response, first on the authenticated connection and then on a different one.
    recorded.send('sasl', { token: response });
    expect((await recorded.reply()).header.err).toBe(AUTH_FAILED);
    await recorded.connection.closed;

    using thief = await openSession(running.port);
    await thief.ok('sasl', { token: response });
    expect(await read(thief, '/')).toBe(0);
    expect((await thief.ok('whoAmI', null)).clientInfo).toHaveLength(1);
    thief.send('sasl', { token: response });
    expect((await thief.reply()).header.err).toBe(AUTH_FAILED);
    await thief.connection.closed;
  });

  test('rejects a second login on the same connection', async () => {
    using session = await openSession(running.port);
    expect(await logIn(session, 'alice', 'wonderland')).toBe(0);
    expect(await logIn(session, 'bob', 'secret')).toBe(AUTH_FAILED);
    await session.connection.closed;
  });

  test('ignores the authorization id (authzid)', async () => {
    using session = await openSession(running.port);
    const { token } = await session.ok('sasl', { token: EMPTY });
    const nonce = /nonce="(.*?)"/.exec(String(token))?.[1];
    const secret = createHash('md5').update('bob:zk-sasl-md5:secret').digest();
    const key = createHash('md5').update(secret).update(`:${nonce}:mine:admin`).digest('hex');
    const response = md5(`${key}:${nonce}:00000001:mine:auth:${md5('AUTHENTICATE:zookeeper/zk-sasl-md5')}`);
    const step = `username="bob",realm="zk-sasl-md5",nonce="${nonce}",nc=00000001,cnonce="mine",qop=auth,digest-uri="zookeeper/zk-sasl-md5",response=${response},authzid="admin"`;
    await session.ok('sasl', { token: Buffer.from(step) });
    const identities = (await session.ok('whoAmI', null)).clientInfo ?? [];
    expect(identities.map(({ user }) => user).sort()).toEqual(['127.0.0.1', 'bob']);
  });

  test('cannot be done with an auth packet', async () => {
    using session = await openSession(running.port);
    expect((await session.call('auth', { type: 0, scheme: 'sasl', auth: Buffer.from('bob:secret') })).err).toBe(
      AUTH_FAILED,
    );
  });

  test('a superUser bypasses all ACLs, the user super matches every sasl entry, and a wildcard id matches every user', async () => {
    using bob = await openSession(running.port);
    await logIn(bob, 'bob', 'secret');
    await createNode(bob, '/private', { acl: [sasl('bob')] });
    await createNode(bob, '/digest', { acl: [{ perms: ALL, id: { scheme: 'digest', id: 'x:y' } }] });
    await createNode(bob, '/shared', { acl: [sasl('anybody')] });
    const errors = async (username: string, password: string): Promise<number[]> => {
      using session = await openSession(running.port);
      await logIn(session, username, password);
      return [await read(session, '/private'), await read(session, '/digest'), await read(session, '/shared')];
    };
    expect(await errors('admin', 'adminsecret')).toEqual([0, 0, 0]);
    expect(await errors('super', 's"uper')).toEqual([0, NO_AUTH, 0]);
    expect(await errors('alice', 'wonderland')).toEqual([NO_AUTH, NO_AUTH, 0]);
    using anonymous = await openSession(running.port);
    expect(await read(anonymous, '/shared')).toBe(NO_AUTH);
    proves('AU-4', 'SC-6', 'SC-7', 'CF-55');
  });

  test('a sasl ACL id must have the form of a Kerberos principal', async () => {
    using session = await openSession(running.port);
    for (const [id, err] of [
      ['a', 0],
      ['a/h@R', 0],
      ['a/b/c', 0],
      ['', 0],
      ['a@b@c', INVALID_ACL],
      ['a/b/c@R', INVALID_ACL],
    ] as const) {
      const { err: actualErr } = await session.call('create', { path: '/k-', data: null, acl: [sasl(id)], flags: 2 });
      expect(actualErr, id).toBe(err);
    }
  });

  describeWithPeers([peers.zkCli], "Apache's shell", () => {
    test('authenticates with the credentials in its JAAS file', async () => {
      const file = join(tempDir, 'client.conf');
      writeFileSync(
        file,
        'Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="bob" password="secret"; };\n',
      );
      const properties = { 'java.security.auth.login.config': file, 'zookeeper.fips-mode': 'false' };
      const commands = ['create /of-the-shell', 'setAcl /of-the-shell auth::cdrwa', 'getAcl /of-the-shell'];
      const { stdout } = await runZkCli({ port: running.port, properties }, commands);
      expect(stdout).toContain("'sasl,'bob\n: cdrwa\n");
      using anonymous = await openSession(running.port);
      expect(await read(anonymous, '/of-the-shell')).toBe(NO_AUTH);
      proves('AL-11');
    });
  });

  describeWithPeers([peers.kazoo], 'kazoo', () => {
    test('authenticates, and reports AUTH_FAILED for a wrong password', async () => {
      const { stdout } = await runKazoo(
        running.port,
        `
from queue import Queue
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl
def user(password):
    options = {'mechanism': 'DIGEST-MD5', 'username': 'alice', 'password': password}
    return KazooClient(hosts='127.0.0.1:%d' % port, sasl_options=options)
alice = user('wonderland')
alice.start(timeout=60)
alice.create('/of-kazoo', b'hers', acl=[make_acl('sasl', 'alice', all=True)])
say(alice.get('/of-kazoo')[0])
alice.stop()
try:
    client.get('/of-kazoo')
except NoAuthError as error:
    say(type(error).__name__)
# Only a listener sees the reason, because kazoo reports the state CLOSED immediately afterward.
wrong, reasons = user('Wonderland'), Queue()
wrong.add_listener(lambda state: state == 'LOST' and reasons.put(wrong.client_state))
wrong.start_async()
say(reasons.get())
`,
      );
      expect(stdout.split('\n')).toEqual(["b'hers'", 'NoAuthError', 'AUTH_FAILED', '']);
    });
  });
});

describeServers('a server that requires SASL authentication', (server) => {
  const running = useSharedServer(server, {
    ...options,
    properties: {
      ...options.properties,
      'zookeeper.sessionRequireClientSASLAuth': 'true',
      'zookeeper.allowSaslFailedClients': 'true',
    },
  });

  test('rejects clients that skip or fail SASL authentication', async () => {
    using bob = await openSession(running.port);
    expect(await logIn(bob, 'bob', 'secret')).toBe(0);
    expect(await read(bob, '/')).toBe(0);
    using anonymous = await openSession(running.port);
    expect((await anonymous.call('exists', { path: '/', watch: false })).err).toBe(REQUIRES_SASL);
    await anonymous.connection.closed;
    using wrong = await openSession(running.port);
    expect(await logIn(wrong, 'bob', 'wrong')).toBe(REQUIRES_SASL);
    await wrong.connection.closed;
    using digest = await openSession(running.port);
    await digest.call('auth', { type: 0, scheme: 'digest', auth: Buffer.from('bob:secret') });
    expect(await read(digest, '/')).toBe(REQUIRES_SASL);
    proves('AU-5', 'AU-6');
  });
});
