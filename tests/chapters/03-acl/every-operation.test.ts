/**
 * Tests every operation with every scheme, against both Zoowalk and Apache ZooKeeper. A client that has only the
 * required permission succeeds, even if everything else is denied. A client that has every other permission is denied.
 */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import type { ACL, Id } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { ANYONE_ID_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { RealRandom } from '#runtime/node/real-random.node.js';
import { CLIENT_SERVICE, DigestMd5Client } from '#security/sasl/digest-md5.js';
import type { OperationName } from '#tests/clients/operations.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, deleteRequest, OPEN_ACL, setDataRequest } from '#tests/clients/requests.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { describeServers, type ServerUnderTest, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';

// -------------------------------------------------------------------------------------------- the operations

interface Operation {
  /** Any one of these permissions is enough. 0 means that no ACL is checked. */
  readonly requiredPerms: number;
  /** The node whose ACL is checked. */
  readonly target: 'node' | 'parent';
  /** @returns the error code that the client receives */
  readonly send: (session: RawSession, path: string) => Promise<number>;
  /** The error code that a permitted client receives. Defaults to OK. */
  readonly allowed?: ErrorCode;
}

const err = async (reply: Promise<{ readonly err: number }>): Promise<number> => (await reply).err;
const onNode = (requiredPerms: number, send: Operation['send']): Operation => ({ requiredPerms, target: 'node', send });
const onParent = (requiredPerms: number, send: Operation['send']): Operation => ({
  requiredPerms,
  target: 'parent',
  send,
});
const unchecked = (send: Operation['send'], allowed?: ErrorCode): Operation => ({
  ...onNode(0, send),
  ...(allowed && { allowed }),
});

async function inMulti(session: RawSession, name: 'multi' | 'multiRead', step: MultiStep): Promise<number> {
  const [result] = await session.ok(name, [step]);
  return result?.type === OpCode.error ? result.error : ErrorCode.OK;
}

const watches = (path: string) => ({
  // The maximum zxid, so that none of the watches fires.
  relativeZxid: zxid(0x7fff_ffff_ffff_ffffn),
  dataWatches: [path],
  existWatches: [],
  childWatches: [path],
});
const membership = { joiningServers: null, leavingServers: '9', newMembers: null, curConfigId: -1n };

/** Excludes the operations that concern the connection instead of a node. */
type NodeOperationName = Exclude<OperationName, 'ping' | 'auth' | 'sasl' | 'whoAmI' | 'closeSession'>;

const operationsOf = (server: Pick<ServerUnderTest, 'has'>): Readonly<Record<NodeOperationName, Operation>> => ({
  create: onParent(Perms.create, (s, path) => err(s.call('create', createRequest(`${path}-2`)))),
  create2: onParent(Perms.create, (s, path) => err(s.call('create2', createRequest(`${path}-2`)))),
  createContainer: onParent(Perms.create, (s, path) =>
    err(s.call('createContainer', createRequest(`${path}-2`, { flags: CreateMode.container }))),
  ),
  createTTL: onParent(Perms.create, (s, path) =>
    err(s.call('createTTL', { ...createRequest(`${path}-2`, { flags: CreateMode.persistentWithTtl }), ttl: 60_000 })),
  ),
  delete: onParent(Perms.delete, (s, path) => err(s.call('delete', deleteRequest(path)))),
  exists: onNode(server.has('3.8.4/3.9.2') ? Perms.read : 0, (s, path) =>
    err(s.call('exists', { path, watch: false })),
  ),
  getData: onNode(Perms.read, (s, path) => err(s.call('getData', { path, watch: false }))),
  getChildren: onNode(Perms.read, (s, path) => err(s.call('getChildren', { path, watch: false }))),
  getChildren2: onNode(Perms.read, (s, path) => err(s.call('getChildren2', { path, watch: false }))),
  getAllChildrenNumber: onNode(Perms.read, (s, path) => err(s.call('getAllChildrenNumber', { path }))),
  getACL: onNode(Perms.read | Perms.admin, (s, path) => err(s.call('getACL', { path }))),
  setData: onNode(Perms.write, (s, path) => err(s.call('setData', setDataRequest(path, 'x')))),
  setACL: onNode(Perms.admin, (s, path) => err(s.call('setACL', { path, acl: [...OPEN_ACL], version: -1 }))),
  check: onNode(Perms.read, (s, path) => inMulti(s, 'multi', { type: OpCode.check, record: { path, version: -1 } })),
  multi: onNode(Perms.write, (s, path) =>
    inMulti(s, 'multi', { type: OpCode.setData, record: setDataRequest(path, 'x') }),
  ),
  multiRead: onNode(Perms.read, (s, path) =>
    inMulti(s, 'multiRead', { type: OpCode.getData, record: { path, watch: false } }),
  ),
  sync: unchecked((s, path) => err(s.call('sync', { path }))),
  addWatch: unchecked((s, path) => err(s.call('addWatch', { path, mode: 0 }))),
  setWatches: unchecked((s, path) => err(s.call('setWatches', watches(path)))),
  setWatches2: unchecked((s, path) =>
    err(s.call('setWatches2', { ...watches(path), persistentWatches: [path], persistentRecursiveWatches: [] })),
  ),
  checkWatches: unchecked((s, path) => err(s.call('checkWatches', { path, type: 3 })), ErrorCode.NoWatcher),
  removeWatches: unchecked((s, path) => err(s.call('removeWatches', { path, type: 3 })), ErrorCode.NoWatcher),
  getEphemerals: unchecked((s, path) => err(s.call('getEphemerals', { prefixPath: path }))),
  reconfig: unchecked((s) => err(s.call('reconfig', membership)), ErrorCode.ReconfigDisabled),
});

// ----------------------------------------------------------------------------------------------- the schemes

const authority = new CertificateAuthority();
const tempDir = suiteDirectory();

const writeTempFile = (name: string, text: string): string => writeFileIn(tempDir, name, text);

const W1 = 'CN=w1,OU=payout,O=Example';
const zoo1 = authority.issue('CN=zoo1');
const JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_w1="secret"; };';

async function loggedIn(port: number, userAndPassword: string): Promise<RawSession> {
  const session = await openSession(port);
  await session.ok('auth', { type: 0, scheme: 'digest', auth: Buffer.from(userAndPassword) });
  return session;
}

async function loggedInBySasl(port: number, username: string, password: string): Promise<RawSession> {
  const session = await openSession(port);
  const client = new DigestMd5Client(CLIENT_SERVICE, { username, password }, new RealRandom());
  for (let token: Buffer | null = Buffer.alloc(0); token !== null;) {
    const reply = await session.ok('sasl', { token });
    token = client.next(reply.token ?? Buffer.alloc(0));
  }
  return session;
}

const digest = (userAndPassword: string): Id => ({ scheme: 'digest', id: generateDigest(userAndPassword) });
const UNKNOWN_USER_ENTRY: ACL = { perms: Perms.all, id: digest('nobody:here') };

interface Scheme {
  readonly name: string;
  readonly connect: (port: number) => Promise<RawSession>;
  /** The client's identity. */
  readonly ownId: Id;
  /** A different identity of the same scheme. */
  readonly other?: Id;
}

const schemes: readonly Scheme[] = [
  { name: 'world', connect: (port) => openSession(port), ownId: ANYONE_ID_UNSAFE },
  {
    name: 'ip',
    connect: (port) => openSession(port),
    ownId: { scheme: 'ip', id: '127.0.0.0/8' },
    other: { scheme: 'ip', id: '10.0.0.0/8' },
  },
  {
    name: 'digest',
    connect: (port) => loggedIn(port, 'w1:secret'),
    ownId: digest('w1:secret'),
    other: digest('w1:another'),
  },
  {
    name: 'auth',
    connect: (port) => loggedIn(port, 'w1:secret'),
    ownId: { scheme: 'auth', id: '' },
    other: digest('w2:secret'),
  },
  {
    name: 'x509',
    connect: (port) => openSession(port, { tls: { ...authority.issue(W1), ca: authority.cert } }),
    ownId: { scheme: 'x509', id: W1 },
    other: { scheme: 'x509', id: W1.replace('w1', 'w2') },
  },
  {
    name: 'sasl',
    connect: (port) => loggedInBySasl(port, 'w1', 'secret'),
    ownId: { scheme: 'sasl', id: 'w1' },
    other: { scheme: 'sasl', id: 'w2' },
  },
];

test("the chapter's table lists the correct permission for each operation", () => {
  const rows = chapterText('03-acl').table('| Operation | Required permission | Checked on |');
  const documented = rows.flatMap(([names = '', ...columns]) =>
    [...names.matchAll(/`(\w+)`/g)].map(([, name]) => [name, columns]),
  );
  const permission = (requiredPerms: number): string =>
    Object.entries(Perms)
      .filter(([name, bit]) => name !== 'all' && (requiredPerms & bit) !== 0)
      .map(([name]) => name.toUpperCase())
      .join(' or ');
  const own = Object.entries(operationsOf({ has: () => true }))
    // The text after the table covers these two.
    .filter(([name]) => name !== 'multi' && name !== 'reconfig')
    .map(([name, { requiredPerms, target }]) => [
      name,
      requiredPerms === 0 ? ['none', 'no node'] : [permission(requiredPerms), `the ${target}`],
    ]);
  expect(Object.fromEntries(documented)).toEqual(Object.fromEntries(own));
});

let cells = 0;

/** Creates a parent and a child. The one whose ACL the operation checks gets `entries`, and the other denies access. */
async function createNodeWithAcl(session: RawSession, { target }: Operation, entries: readonly ACL[]): Promise<string> {
  const parent = `/cell-${++cells}`;
  await createNode(session, parent);
  await createNode(session, `${parent}/node`, { acl: target === 'node' ? entries : [UNKNOWN_USER_ENTRY] });
  await session.ok('setACL', {
    path: parent,
    acl: target === 'parent' ? [...entries] : [UNKNOWN_USER_ENTRY],
    version: -1,
  });
  return `${parent}/node`;
}

type Table = Record<string, { readonly allowed: number; readonly denied: number }>;

const expected = (operations: Readonly<Record<string, Operation>>): Table =>
  Object.fromEntries(
    Object.entries(operations).map(([name, { requiredPerms, allowed = ErrorCode.OK }]) => [
      name,
      { allowed, denied: requiredPerms === 0 ? allowed : ErrorCode.NoAuth },
    ]),
  );

describeServers('every operation', (server) => {
  const operations = operationsOf(server);
  const running = useSharedServer(server, {
    config: {
      forceSync: 'no',
      extendedTypesEnabled: 'true',
      'client.portUnification': 'true',
      'authProvider.sasl': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      'authProvider.x509': 'org.apache.zookeeper.server.auth.X509AuthenticationProvider',
      'ssl.keyStore.location': writeTempFile('zoo1.pem', zoo1.key + zoo1.cert),
      'ssl.trustStore.location': writeTempFile('ca.pem', authority.cert),
      'DigestAuthenticationProvider.superDigest': generateDigest('super:admin'),
    },
    properties: {
      'zookeeper.serverCnxnFactory': 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      'java.security.auth.login.config': writeTempFile('jaas.conf', JAAS),
    },
  });

  test.each(schemes)(
    'checks permissions for a client authenticated with the scheme $name',
    async ({ connect, ownId, other }) => {
      using session = await connect(running.port);
      const table: Table = {};
      for (const [name, operation] of Object.entries(operations)) {
        const { requiredPerms, send } = operation;
        const requiredOnly = [{ perms: requiredPerms || Perms.read, id: ownId }];
        const allButRequired = [
          { perms: Perms.all & ~requiredPerms, id: ownId },
          other ? { perms: Perms.all, id: other } : UNKNOWN_USER_ENTRY,
        ];
        table[name] = {
          allowed: await send(session, await createNodeWithAcl(session, operation, requiredOnly)),
          denied: await send(session, await createNodeWithAcl(session, operation, allButRequired)),
        };
      }
      expect(table).toEqual(expected(operations));
      proves('AL-01', 'AL-05', 'SC-1', 'SC-2', 'SC-3', 'SC-4', 'SC-5', 'SC-6');
    },
  );

  test('permits the super user, but not with a mistyped password', async () => {
    using admin = await loggedIn(running.port, 'super:admin');
    using mistyped = await loggedIn(running.port, 'super:adnim');
    const table: Table = {};
    for (const [name, operation] of Object.entries(operations)) {
      const path = await createNodeWithAcl(mistyped, operation, [UNKNOWN_USER_ENTRY]);
      const denied = await operation.send(mistyped, path);
      table[name] = { allowed: await operation.send(admin, path), denied };
    }
    expect(table).toEqual(expected(operations));
    proves('SC-7', 'AL-04', 'AL-13');
  });
});
