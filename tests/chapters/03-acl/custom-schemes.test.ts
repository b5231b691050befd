/**
 * Tests custom auth schemes: their decisions, request ordering during authentication, and the isolation of their
 * errors.
 */
import { Buffer } from 'node:buffer';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { type AuthScheme, createCustomProvider } from '#03-acl/schemes/auth-scheme.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, Perms } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { type RunningServer, startServer } from '#commands/server/start-server.node.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, setDataRequest } from '#tests/clients/requests.js';
import { ManualClock } from '#tests/fixtures/processor-fixtures.js';
import { siteText } from '#tests/harness/chapter-text.node.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';

const entry = (id: string, perms: number = Perms.all): ACL => ({ perms, id: { scheme: 'badge', id } });
const logIn = (session: RawSession, badge: string) =>
  session.call('auth', { type: 0, scheme: 'badge', auth: Buffer.from(badge) });

/** A fake user directory that each test can replace. */
let directory: (badge: string) => string[] | null | Promise<string[] | null>;
const badges: AuthScheme = {
  scheme: 'badge',
  authenticate: (credentials, { address }) => (address === '127.0.0.1' ? directory(String(credentials)) : null),
  isValid: (id) => /^(\w+|\*)$/.test(id),
  matches(clientId, entryId) {
    if (entryId === 'broken') throw new Error('no such department');
    return entryId === '*' || clientId === entryId;
  },
};

const logged: string[] = [];
const log = {
  info: () => {},
  warn: (message: string) => void logged.push(message),
  error: (message: string, cause?: unknown) => void logged.push(`${message}: ${cause}`),
};
let server: RunningServer;
beforeEach(async () => {
  logged.length = 0;
  directory = (badge) => [badge, 'staff'];
  server = await startServer({ authSchemes: [badges], log });
});
afterEach(() => server.close());

describe('a custom auth scheme', () => {
  test('authenticates clients, validates ids and matches ACL entries', async () => {
    using alice = await openSession(server.port);
    using guest = await openSession(server.port);
    expect((await logIn(alice, 'alice')).err).toBe(0);
    expect((await alice.ok('whoAmI', null)).clientInfo).toEqual([
      { authScheme: 'ip', user: '127.0.0.1' },
      { authScheme: 'badge', user: 'alice' },
      { authScheme: 'badge', user: 'staff' },
    ]);
    await createNode(alice, '/hers', { acl: [...CREATOR_ALL_ACL] });
    expect((await alice.ok('getACL', { path: '/hers' })).acl).toEqual([entry('alice'), entry('staff')]);
    await createNode(alice, '/all', { acl: [entry('*', Perms.read)] });
    for (const path of ['/hers', '/all']) {
      expect((await alice.call('getData', { path, watch: false })).err).toBe(0);
      expect((await guest.call('getData', { path, watch: false })).err).toBe(ErrorCode.NoAuth);
    }
    const invalidRequest = createRequest('/strange', { acl: [entry('not a name')] });
    expect((await alice.call('create', invalidRequest)).err).toBe(ErrorCode.InvalidACL);
    proves('SC-10');
  });

  test('may be asynchronous: earlier requests lack the new identity, and later ones wait for it', async () => {
    let resolveIds: (ids: string[] | null) => void = () => {};
    const lookupStarted = new Promise<void>((resolve) => {
      directory = () => {
        resolve();
        return new Promise((resolveLookup) => {
          resolveIds = resolveLookup;
        });
      };
    });
    using session = await openSession(server.port);
    await createNode(session, '/hers', { acl: [entry('alice')] });
    session.send('setData', setDataRequest('/hers', 'too early'));
    session.send('auth', { type: 0, scheme: 'badge', auth: Buffer.from('alice') });
    session.send('setData', setDataRequest('/hers', 'in time'));
    await lookupStarted;
    expect((await session.reply()).header.err).toBe(ErrorCode.NoAuth);
    using other = await openSession(server.port);
    expect((await other.call('exists', { path: '/', watch: false })).err, 'other clients must still be served').toBe(0);
    resolveIds(['alice']);
    expect((await session.reply()).header).toMatchObject({ xid: -4, err: 0 });
    expect((await session.reply()).header.err).toBe(0);
  });

  test('that throws rejects only that client, and does not log the credentials', async () => {
    directory = (badge) => JSON.parse(badge);
    using alice = await openSession(server.port);
    expect((await logIn(alice, 'hunter2')).err).toBe(ErrorCode.AuthFailed);
    await alice.connection.closed;
    expect(logged[0]).toMatch(/^authenticate of auth scheme "badge" failed; .*SyntaxError\s+at JSON\.parse/);
    expect(logged.join()).not.toContain('hunter');

    directory = () => 42 as never;
    using bob = await openSession(server.port);
    expect((await logIn(bob, 'bob')).err).toBe(ErrorCode.AuthFailed);
    expect(logged.join()).toContain('must return ids or null, not 42');
  });

  test('that throws while matching an ACL entry denies access', async () => {
    using alice = await openSession(server.port);
    await logIn(alice, 'alice');
    await createNode(alice, '/broken', { acl: [entry('broken')] });
    expect((await alice.call('getData', { path: '/broken', watch: false })).err).toBe(ErrorCode.NoAuth);
    expect(logged).toEqual([expect.stringMatching(/^matches of auth scheme "badge" .*: Error: no such department/)]);
    expect((await alice.call('getData', { path: '/', watch: false })).err).toBe(0);
  });

  test('that fails repeatedly is logged at most once per second', () => {
    const clock = new ManualClock();
    const provider = createCustomProvider({ ...badges, isValid: () => 'yes' as never }, { log, clock });
    for (let i = 0; i < 1000; i++) expect(provider.matches('alice', 'broken')).toBe(false);
    expect(logged).toHaveLength(1);
    clock.advance(1000);
    expect(provider.isValid('alice')).toBe(false);
    expect(logged[1]).toContain('it must return a boolean, not a string');
  });

  test.each([
    [64, 4],
    [2, 40_000],
  ])('cannot give a client %i identities of %i characters each', async (length, characters) => {
    directory = () => Array.from({ length }, (_, i) => String(i).padEnd(characters, 'x'));
    using session = await openSession(server.port);
    expect((await logIn(session, 'alice')).err).toBe(ErrorCode.AuthFailed);
  });
});

describe('an invalid auth scheme', () => {
  const authenticate = () => null;
  test.each([
    [{ scheme: 'world', authenticate }, 'the scheme name world is reserved'],
    [{ scheme: 'a:b', authenticate }, 'without whitespace, colons or commas'],
    [{ scheme: 'badge' }, 'authenticate must be a function, not undefined'],
    [{ ...badges, matches: true }, 'matches must be a function, not true'],
    [badges, 'scheme badge is already registered'],
  ])('%o prevents startup with an explanatory error', async (scheme, message) => {
    const authSchemes = [badges, scheme as AuthScheme];
    await expect(startServer({ authSchemes })).rejects.toThrow(message);
  });
});

describe('an auth provider module named in zoo.cfg', () => {
  const text = siteText('operations/access.md');
  const tempDir = suiteDirectory();
  const module = (name: string, source: string): string => {
    return writeFileIn(tempDir, name, source);
  };

  test('works exactly as printed in the manual', async () => {
    const source = text.fenceAfter('## Add a custom scheme', 'js').join('\n');
    const [key = '', name = ''] = text.fenceAfter('## Add a custom scheme', 'properties')[0]?.split('=./') ?? [];
    const [, token = ''] = /^addauth token (\S+)$/m.exec(text.source) ?? [];
    process.env.TOKEN_KEY = /With the key `(.*?)`/.exec(text.source)?.[1] ?? '';
    const config = { [key]: module(name, source), 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'token' };
    await using guarded = await startServer({ config });
    const w1 = await connect(guarded.connectString, { auth: [{ scheme: 'token', auth: token }] });
    await w1.create('/notes', '', { acl: [{ perms: Perms.all, id: { scheme: 'token', id: 'w1' } }] });
    expect((await w1.whoAmI()).map(({ user }) => user)).toContain('w1');
    await w1.close();
    using forger = await openSession(guarded.port);
    const forged = { type: 0, scheme: 'token', auth: Buffer.from(`w2.${token.split('.')[1]}`) };
    expect((await forger.call('auth', forged)).err).toBe(ErrorCode.AuthFailed);
  });

  test('prevents startup if it cannot be loaded', async () => {
    const start = (path: string) => startServer({ config: { 'authProvider.ldap': path } });
    await expect(start(join(tempDir, 'none.mjs'))).rejects.toThrow(
      /^config\.authProvider\.ldap is ".*none\.mjs", but .* cannot be/,
    );
    await expect(start(module('empty.mjs', ''))).rejects.toThrow('an auth scheme must be an object, not undefined');
    const failing = module('failing.mjs', "throw new Error('no directory\\nto be found')");
    await expect(start(failing)).rejects.toThrow(/failing\.mjs cannot be loaded: Error: no directory\\x0ato be found$/);
  });

  test('that is a Java class causes a warning, unless the provider is built in', async () => {
    const auth = 'org.apache.zookeeper.server.auth';
    const config = { 'authProvider.1': `${auth}.X509AuthenticationProvider`, 'authProvider.2': 'com.example.Ldap' };
    await using _ = await startServer({ config, log });
    expect(logged).toEqual([expect.stringMatching(/^config\.authProvider\.2 is "com\.example\.Ldap": .*Java classes/)]);
    proves('CF-25');
  });
});
