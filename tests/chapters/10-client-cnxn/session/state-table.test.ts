/** Generates a test from each cell of the table "Calls and events in each state" in site/the-client.md. */
import { readFileSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { withSessionRenewal } from '#10-client-cnxn/session/session-renewal.js';
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { retry } from '#13-curator/retry.js';
import { openCache } from '#13-curator/tree-cache.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { expireSession } from '#tests/clients/expire-session.node.js';
import { siteText } from '#tests/harness/chapter-text.node.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

/** A client behind a proxy, with a node of its own on which it has a watch. */
interface Subject {
  readonly client: ZooKeeper;
  readonly path: string;
  readonly proxy: TcpProxy;
  /** The server's address without the proxy. */
  readonly address: string;
  readonly first: Pick<ZooKeeper, 'sessionId' | 'sessionPassword' | 'sessionTimeoutMs'>;
}

/** Makes a call, and describes the result in the words of the table. */
type Probe = (subject: Subject) => string | Promise<string>;

const page = siteText('the-client.md').source;
const [[, ...states] = [], , ...rows] = (/^\| Call \| Connected \|.*?\n\n/ms.exec(page)?.[0] ?? '')
  .trim()
  .split('\n')
  .map((line) => line.replaceAll('`', '').slice(2, -2).split(' | '));

/** Leaves the client's next connection attempt waiting until the proxy is healed. */
async function suspend({ client, proxy }: Subject) {
  proxy.acceptAndDrop();
  proxy.heal();
  proxy.block('toTarget');
  await client.until('suspended');
}

async function expireUnnoticed(subject: Subject) {
  await suspend(subject);
  await expireSession(subject.address, subject.client);
}

async function expire(subject: Subject) {
  await expireUnnoticed(subject);
  subject.proxy.heal();
  await subject.client.until('lost');
}

const STATES: Record<string, (subject: Subject) => Promise<unknown>> = {
  Connected: async () => {},
  Suspended: suspend,
  'Expired, not yet known': expireUnnoticed,
  'Between sessions': expire,
  'Expired for good': expire,
  Closed: ({ client }) => Promise.all([client.until('lost'), client.close()]),
};

const sessionName = (isSame: boolean) => (isSame ? 'Same session' : 'New session');

const call =
  (run: (client: ZooKeeper, path: string) => Promise<unknown>): Probe =>
  async ({ client, path, first }) => {
    await run(client, path);
    return sessionName(client.sessionId === first.sessionId);
  };

/** Waits until the client is connected or has ended, and until its events have been delivered. */
async function settle(client: ZooKeeper) {
  await retry(client, () => client.sync(), { baseDelayMs: 0 }).catch(() => {});
  await setImmediate();
}

/** @param verify rejects unless the setting is in force */
const setting =
  (set: (subject: Subject) => unknown, verify: (subject: Subject) => Promise<unknown>): Probe =>
  async (subject) => {
    set(subject);
    await settle(subject.client);
    return verify(subject).then(
      () => 'Takes effect',
      () => 'No effect',
    );
  };

const events =
  (subscribe: (client: ZooKeeper, record: (name: string) => void) => unknown): Probe =>
  async ({ client }) => {
    const names: string[] = [];
    await subscribe(client, (name) => names.push(name));
    await settle(client);
    return names.join(', ') || 'No event';
  };

const property =
  (name: keyof Subject['first']): Probe =>
  ({ client, first }) =>
    sessionName(String(client[name]) === String(first[name]));

/** A standalone server refuses a reconfiguration, which is an answer too. */
function acceptRefusal(error: OperationError) {
  if (!error.isSent || error.outcome !== 'notDone') throw error;
}

const OPERATIONS: Record<string, Probe> = {
  create: call((client, path) => client.create(`${path}/a/b`, '', { createParents: true })),
  createWithStat: call((client, path) => client.createWithStat(`${path}/c`)),
  ensurePath: call((client, path) => client.ensurePath(`${path}/d/e`)),
  delete: call((client, path) => client.delete(`${path}/leaf`)),
  deleteRecursive: call((client, path) => client.deleteRecursive(`${path}/tree`)),
  setData: call((client, path) => client.setData(path, 'x')),
  setACL: call((client, path) => client.setACL(path, OPEN_ACL_UNSAFE)),
  multi: call((client, path) => client.multi([{ op: 'check', path, version: -1 }])),
  reconfigure: call((client) => client.reconfigure({ leaving: [9] }).catch(acceptRefusal)),
  exists: call((client, path) => client.exists(path)),
  getData: call((client, path) => client.getData(path)),
  getChildren: call((client, path) => client.getChildren(path)),
  getAllChildrenNumber: call((client, path) => client.getAllChildrenNumber(path)),
  getEphemerals: call((client) => client.getEphemerals()),
  getConfig: call((client) => client.getConfig()),
  getACL: call((client, path) => client.getACL(path)),
  whoAmI: call((client) => client.whoAmI()),
  sync: call((client) => client.sync()),
  addWatch: call((client, path) => client.addWatch(path, { watch: () => {} })),
  removeWatches: call((client, path) => client.removeWatches(`${path}/watched`)),
};

const PROBES: Record<string, Probe> = {
  'Any operation': (subject) => runOperations(subject),
  'An operation on currentSession': ({ client, ...rest }) => {
    const { removeWatches: _, ...operations } = OPERATIONS;
    return runOperations({ ...rest, client: client.currentSession }, operations);
  },
  retry: call((client, path) => retry(client, () => client.setData(path, 'x'), { baseDelayMs: 0 })),
  protectedCreate: call((client, path) => protectedCreate(client, `${path}/a`)),
  withSessionRenewal: call((client) => withSessionRenewal(client, (session) => session.sync())),
  openCache: call(async (client, path) => (await openCache(client, path)).close()),
  "until('connected')": call((client) => client.until('connected')),
  changes: async ({ client, path, first }) => {
    for await (const _ of client.changes(path)) return sessionName(client.sessionId === first.sessionId);
    return 'The loop ends';
  },
  'removeWatches with local': async ({ client, path }) => {
    await client.removeWatches(`${path}/watched`, { local: true });
    await expect(client.removeWatches(`${path}/watched`)).rejects.toMatchObject({ codeName: 'NoWatcher' });
    return 'Takes effect';
  },
  addAuthInfo: setting(
    ({ client }) => client.addAuthInfo('digest', 'alice:secret'),
    async ({ client }) => expect(await client.whoAmI()).toContainEqual({ authScheme: 'digest', user: 'alice' }),
  ),
  setDefaultWatcher: setting(
    ({ client }) => client.setDefaultWatcher(() => {}),
    ({ client, path }) => client.exists(path, { watch: true }),
  ),
  updateServerList: setting(
    ({ client, address }) => client.updateServerList(address),
    ({ client, proxy }) => {
      proxy.acceptAndDrop();
      return retry(client, () => client.sync(), { maxRetries: 3 });
    },
  ),
  followServerList: setting(
    ({ client }) => client.followServerList(),
    ({ client }) => client.sync().then(() => client.removeWatches('/zookeeper/config')),
  ),
  status: ({ client }) => client.status,
  state: ({ client }) => client.state,
  lost: ({ client }) => (client.lost.aborted ? 'Aborted' : 'Not aborted'),
  sessionId: property('sessionId'),
  sessionPassword: property('sessionPassword'),
  sessionTimeoutMs: property('sessionTimeoutMs'),
  'Next events of on': events(subscribeToAll),
  'Next events of onStatus': events((client, record) => client.onStatus(record)),
  'Events of close': events((client, record) => {
    subscribeToAll(client, record);
    return client.close().then(() => client.close());
  }),
};

function subscribeToAll(client: ZooKeeper, record: (name: string) => void) {
  for (const name of ['connected', 'suspended', 'lost', 'expired', 'renewed', 'close'] as const) {
    client.on(name, () => record(name));
  }
}

/** @returns the result that all operations have in common, or else the result of each */
async function runOperations(subject: Subject, operations = OPERATIONS) {
  const results = await Promise.all(Object.values(operations).map((probe) => resultOf(probe, subject)));
  const labeled = Object.keys(operations).map((name, index) => `${name}: ${results[index]}`);
  return new Set(results).size === 1 ? String(results[0]) : labeled.join(', ');
}

async function resultOf(probe: Probe, subject: Subject) {
  try {
    return await probe(subject);
  } catch (error) {
    if (error instanceof OperationError && error.codeName === 'SessionExpired' && error.outcome === 'notDone')
      return 'Fails';
    throw error;
  }
}

const cells = rows.flatMap(([names = '', ...results]) =>
  names.split(', ').flatMap((name) => states.map((state, index) => ({ name, state, expected: results[index] }))),
);

test('the table covers every state and every public member of the client', () => {
  expect(states).toEqual(Object.keys(STATES));
  expect(new Set(cells.map(({ name }) => name))).toEqual(new Set(Object.keys(PROBES)));
  const source = readFileSync(projectPath('chapters/10-client-cnxn/zookeeper.ts'), 'utf8');
  const isHidden = (name: string) =>
    new RegExp(`(@internal\\s+\\*/\\s+|private |protected override )(get )?${name}\\b`).test(source);
  const covered = new Set(Object.keys({ ...OPERATIONS, ...PROBES }).flatMap((name) => name.split(/\W/)));
  const members = Object.getOwnPropertyNames(ZooKeeper.prototype);
  expect(members.filter((name) => !isHidden(name) && !covered.has(name))).toEqual(['constructor']);
});

describeServers('the table of states', (server) => {
  const running = useSharedServer(server, { config: { forceSync: 'no' } });

  test.each(cells)('$name, $state: $expected', async ({ name, state, expected }) => {
    await using proxy = await TcpProxy.open(running.port);
    // The server shortens this timeout, so a client without a session would report another one.
    const options = { sessionTimeoutMs: 600_000, retryDelayMs: 0, log: SILENT_LOG };
    const renewSession = state !== 'Expired for good';
    await using client = await connect(`127.0.0.1:${proxy.port}`, { ...options, renewSession });
    const { sessionId, sessionPassword, sessionTimeoutMs } = client;
    const path = `/${sessionId}`;
    await client.multi([path, `${path}/leaf`, `${path}/tree`].map((path) => ({ op: 'create', path })));
    await client.exists(`${path}/watched`, { watch: () => {} });
    const first = { sessionId, sessionPassword, sessionTimeoutMs };
    const subject = { client, path, proxy, first, address: `127.0.0.1:${running.port}` };
    await STATES[state]?.(subject);
    const result = resultOf(PROBES[name] as Probe, subject);
    proxy.heal();
    expect(await result).toBe(expected);
  });
});
