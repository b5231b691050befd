import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import { describe, expect, expectTypeOf, test } from 'vitest';
import * as errors from '#06-network-protocol/error-codes.js';
import * as events from '#06-network-protocol/event-types.js';
import * as acls from '#06-network-protocol/znode/acls.js';
import * as modes from '#06-network-protocol/znode/create-mode.js';
import * as zoowalk from '#client.node.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { runJava } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';

const { AddWatchMode, CreateMode, ErrorCode, Event, Perms, State, WatcherType, ZooDefs } = zoowalk;

/** Evaluates an expression such as `CreateMode.EPHEMERAL` without the compiler's checks. */
const read = (expression: string): unknown =>
  expression.split('.').reduce<object>((object, name) => Reflect.get(object, name), zoowalk);

describeWithPeers([peers.apacheServer, peers.jdk], 'the Java client', () => {
  test('has no constant that is missing or means something else here', async () => {
    const { stdout, stderr } = await runJava([fileURLToPath(new URL('./ListConstants.java', import.meta.url))]);
    const lines = stdout.trim().split(/\r?\n/);
    expect(lines.length, stderr).toBeGreaterThan(90);
    const expressions = lines.map((line) => line.split(' ')[0] ?? '');
    expect(expressions.map((expression) => `${expression} ${JSON.stringify(read(expression))}`)).toEqual(lines);
  });
});

test.each<[string, (theirs: never) => unknown]>([
  ['CreateMode', Number],
  ['Permission', Number],
  ['Exception', Number],
  ['Id', (id: object) => id],
  ['ACL', (acl: { permission: number; id: object }[]) => acl.map(({ permission, id }) => ({ perms: permission, id }))],
  ['Event', events.eventTypeName],
  // That client has the wrong code for EXPIRED.
  [
    'State',
    ({ code }: { code: number }) =>
      Object.entries({ ...events.KeeperState, Expired: -122 }).find(([, ours]) => ours === code)?.[0],
  ],
])("has every constant of node-zookeeper-client's %s", (group, convert) => {
  expect.hasAssertions();
  for (const [name, value] of Object.entries(createRequire(import.meta.url)('node-zookeeper-client')[group])) {
    if (typeof value !== 'function') expect(read(`${group}.${name}`), name).toEqual(convert(value as never));
  }
});

test('the other spellings have exact types', () => {
  expectTypeOf(CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL).toEqualTypeOf<6>();
  expectTypeOf(ErrorCode.API_ERROR).toEqualTypeOf<-100>();
  expectTypeOf(ErrorCode.INVALID_ACL).toEqualTypeOf<-114>();
  expectTypeOf(zoowalk.KeeperException.Code.NONODE).toEqualTypeOf<-101>();
  expectTypeOf<(typeof ErrorCode)[keyof typeof ErrorCode]>().toEqualTypeOf<zoowalk.ErrorCode>();
});

test.each([
  ['CreateMode.EPHEMERL', 'CreateMode.EPHEMERL does not exist. Did you mean EPHEMERAL?'],
  ['CreateMode.ephemral', 'Did you mean ephemeral?'],
  ['CreateMode.ephemeral_sequential', 'Did you mean ephemeralSequential?'],
  ['CreateMode.sequential', 'valid names are persistent, ephemeral, '],
  ['Perms.WRIT', 'Did you mean WRITE?'],
  ['ErrorCode.NoNod', 'Did you mean NoNode?'],
  ['Event.NODE_DELETE', 'Did you mean NODE_DELETED?'],
  ['KeeperState.expired', 'Did you mean Expired?'],
  ['WatcherType.Child', 'valid names are Children, '],
  ['AddWatchMode.RECURSIVE', 'valid names are persistent, persistentRecursive'],
  ['ZooDefs.Ids.CREATOR_ALL_ACLS', 'Did you mean CREATOR_ALL_ACL?'],
  ['ZooDefs.CREATOR_ALL_ACL', 'valid names are Perms, Ids'],
])('%s throws', (expression, message) => {
  expect(() => read(expression)).toThrow(message);
});

describe.each<[string, object, object]>([
  ['CreateMode', CreateMode, modes.CreateMode],
  ['Perms', Perms, acls.Perms],
  ['ErrorCode', ErrorCode, errors.ErrorCode],
])('%s', (_, exported, plain) => {
  test('is enumerated, printed, cloned and compared like a plain object', async () => {
    const forIn = (object: object): string[] => {
      const names = [];
      for (const name in object) names.push(name);
      return names;
    };
    const uses: ((object: object) => unknown)[] = [
      forIn,
      Object.entries,
      inspect,
      String,
      JSON.stringify,
      structuredClone,
    ];
    for (const use of uses) expect(use(exported)).toEqual(use(plain));
    expect(await exported).toStrictEqual(plain);
    expect(() => expect(exported).toEqual({})).toThrow('to deeply equal {}');
  });

  test.each(['__esModule', 'default', '-101', 'undefined', 'Unknown'])('has no %s', (name) => {
    expect([name in exported, Reflect.get(exported, name)]).toEqual([false, undefined]);
  });
});

describeServers("other clients' spellings", (server) => {
  const running = useSharedServer(server);

  test('work in requests, events and errors', async () => {
    await using client = await zoowalk.connect(`127.0.0.1:${running.port}`);
    const seen: zoowalk.WatchedEvent[] = [];
    await client.addWatch('/', { watch: (event) => seen.push(event), recursive: AddWatchMode.PERSISTENT_RECURSIVE });
    await client.create('/lock', '', { mode: CreateMode.EPHEMERAL, acl: ZooDefs.Ids.READ_ACL_UNSAFE });
    expect(await client.getEphemerals()).toEqual(['/lock']);
    expect(seen).toEqual([{ type: Event.NODE_CREATED, state: State.SYNC_CONNECTED, path: '/lock' }]);
    await expect(client.setData('/lock', '')).rejects.toMatchObject({ code: ErrorCode.NO_AUTH });
    await client.removeWatches('/', { type: WatcherType.PersistentRecursive });
    for (const type of Object.values(WatcherType)) {
      await expect(client.removeWatches('/', { type })).rejects.toMatchObject({ code: ErrorCode.NOWATCHER });
    }
  });

  test('a forwarded undefined selects the default', async () => {
    await using client = await zoowalk.connect(`127.0.0.1:${running.port}`, { tls: undefined } as never);
    const { stat } = await client.createWithStat('/default', '', { mode: undefined, acl: undefined } as never);
    expect(stat.ephemeralOwner).toBe(0n);
  });
});
