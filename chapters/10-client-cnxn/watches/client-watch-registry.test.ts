import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { SetWatches, SetWatches2 } from '#05-jute/records/proto.js';
import type { EventTypeName } from '#06-network-protocol/event-types.js';
import { zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { ClientWatchRegistry, type WatchKind, watchKinds } from '#10-client-cnxn/watches/client-watch-registry.js';
import { type SetWatchesBatch, setWatchesBatches } from '#10-client-cnxn/watches/set-watches-batches.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { proves } from '#tests/harness/proves.js';

/** Creates a registry with one watcher of each kind on a path, and a map from each watcher to its kind. */
function withAllKinds(path: string): { watches: ClientWatchRegistry; kindByWatcher: Map<Watcher, string> } {
  const watches = new ClientWatchRegistry(null);
  const kindByWatcher = new Map<Watcher, string>();
  for (const kind of watchKinds) {
    const watcher = () => {};
    kindByWatcher.set(watcher, kind);
    watches.register(kind, path, watcher);
  }
  return { watches, kindByWatcher };
}

const kindsOf = (watchers: Set<Watcher>, kindByWatcher: Map<Watcher, string>) =>
  [...watchers].map((watcher) => kindByWatcher.get(watcher));

describe('an event', () => {
  test.each<[EventTypeName, WatchKind[]]>([
    ['NodeCreated', ['data', 'exist', 'persistent', 'persistentRecursive']],
    ['NodeDataChanged', ['data', 'exist', 'persistent', 'persistentRecursive']],
    ['NodeDeleted', ['data', 'exist', 'child', 'persistent', 'persistentRecursive']],
    ['NodeChildrenChanged', ['child', 'persistent']],
  ])('%s triggers %j and removes the one-shot watches', (type, expected) => {
    const { watches, kindByWatcher } = withAllKinds('/a');
    expect(kindsOf(watches.materialize(type, '/b'), kindByWatcher)).toEqual([]);
    expect(kindsOf(watches.materialize(type, '/a'), kindByWatcher)).toEqual(expected);
    const persistentKinds = expected.filter((kind) => kind.startsWith('persistent'));
    expect(kindsOf(watches.materialize(type, '/a'), kindByWatcher)).toEqual(persistentKinds);
    proves('CL-12');
  });

  test('triggers a recursive watch on any ancestor, but not on a path that is only a string prefix', () => {
    const watches = new ClientWatchRegistry(null);
    const [root, a] = [() => {}, () => {}];
    watches.register('persistentRecursive', '/', root);
    watches.register('persistentRecursive', '/a', a);
    expect(watches.materialize('NodeCreated', '/a/b/c')).toEqual(new Set([a, root]));
    expect(watches.materialize('NodeCreated', '/ab')).toEqual(new Set([root]));
    expect(watches.materialize('NodeDataChanged', '/')).toEqual(new Set([root]));
    proves('CL-12');
  });

  test('triggers a watcher once, however many times it is registered', () => {
    const watches = new ClientWatchRegistry(null);
    const watcher = () => {};
    for (const kind of watchKinds) watches.register(kind, '/a', watcher);
    watches.register('data', '/a', watcher);
    expect(watches.materialize('NodeDeleted', '/a').size).toBe(1);
    proves('CL-13');
  });

  test('about the session goes to all watchers', () => {
    const { watches, kindByWatcher } = withAllKinds('/a');
    const defaultWatcher = () => {};
    watches.defaultWatcher = defaultWatcher;
    expect(watches.all().size).toBe(kindByWatcher.size + 1);
    expect(watches.all().has(defaultWatcher)).toBe(true);
  });
});

describe('setWatchesBatches', () => {
  const bytesOf = (batch: SetWatchesBatch): Buffer => {
    const archive = new BinaryOutputArchive();
    batch.writeBody(archive);
    return Buffer.from(archive.bytes());
  };

  test('yields no request if there are no watches', () => {
    expect([...setWatchesBatches(new ClientWatchRegistry(null), zxid(1n))]).toEqual([]);
  });

  test('puts all kinds of watch in one request', () => {
    const { watches } = withAllKinds('/a');
    const batches = [...setWatchesBatches(watches, zxid(9n))];
    expect(batches.map(({ type }) => type)).toEqual([OpCode.setWatches2]);
    expect(SetWatches2.read(new BinaryInputArchive(bytesOf(batches[0] as SetWatchesBatch)))).toEqual({
      relativeZxid: 9n,
      dataWatches: ['/a'],
      existWatches: ['/a'],
      childWatches: ['/a'],
      persistentWatches: ['/a'],
      persistentRecursiveWatches: ['/a'],
    });
  });

  test('splits many watches into batches of at most 128 KiB, with each path in exactly one', () => {
    const watches = new ClientWatchRegistry(null);
    const expected: string[] = [];
    for (let i = 0; i < 4000; i++) {
      const path = `/${String(i).padStart(100, 'ü')}`;
      watches.register(i % 2 === 0 ? 'data' : 'child', path, () => {});
      expected.push(path);
    }
    const batches = [...setWatchesBatches(watches, zxid(9n))];
    const paths: (string | null)[] = [];
    for (const batch of batches) {
      expect(batch.type).toBe(OpCode.setWatches);
      const bytes = bytesOf(batch);
      expect(bytes.length).toBeLessThanOrEqual(128 * 1024);
      const { dataWatches, childWatches } = SetWatches.read(new BinaryInputArchive(bytes));
      paths.push(...(dataWatches ?? []), ...(childWatches ?? []));
    }
    expect(batches.length).toBeGreaterThan(5);
    expect(batches.length).toBeLessThan(9);
    expect(paths.sort()).toEqual(expected.sort());
    proves('CL-10');
  });
});
