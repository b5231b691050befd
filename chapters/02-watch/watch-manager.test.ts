import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { WatchManager, WatchMode } from '#02-watch/watch-manager.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { zxid } from '#06-network-protocol/ids.js';
import { WatchRecorder } from '#tests/fixtures/watch-recorder.js';
import { proves } from '#tests/harness/proves.js';

const { standard, persistent, recursive } = WatchMode;
const { NodeDataChanged, NodeDeleted } = EventType;

const change = (manager: WatchManager, path: string) => manager.trigger(path, NodeDataChanged, zxid(1n), null);

const counts = ({ watchCount, pathCount, watcherCount }: WatchManager): number[] => [
  watchCount,
  pathCount,
  watcherCount,
];

describe('a standard watch', () => {
  test('fires only for its own path', () => {
    const manager = new WatchManager();
    const watcher = new WatchRecorder();
    manager.add('/a', watcher);
    for (const path of ['/', '/a/b', '/ab', '/b']) change(manager, path);
    expect(watcher.drainEvents()).toEqual([]);
  });
});

test('watchers are notified in registration order, with the zxid and the ACL', () => {
  const manager = new WatchManager();
  const notified: string[] = [];
  const watchers = ['a', 'b', 'c'].map((name) => new WatchRecorder(name));
  for (const watcher of watchers) {
    watcher.onEvent = () => notified.push(watcher.name);
    manager.add('/x', watcher);
  }
  const acl = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
  manager.trigger('/x', NodeDeleted, zxid(77n), acl);
  expect(notified).toEqual(['a', 'b', 'c']);
  expect(watchers[1]).toMatchObject({ zxids: [77n], acls: [acl] });
});

test('suppressed watchers are not notified, but their standard watches are removed', () => {
  const manager = new WatchManager();
  const [suppressed, other] = [new WatchRecorder(), new WatchRecorder()];
  manager.add('/a', suppressed);
  manager.add('/a', other);
  manager.trigger('/a', NodeDeleted, zxid(1n), null, new Set([suppressed]));
  expect([suppressed.drainEvents(), other.drainEvents()]).toEqual([[], ['NodeDeleted /a']]);
  expect(manager.watchCount).toBe(0);
});

describe('a recursive watch', () => {
  test('fires for descendants at any depth, and is not removed', () => {
    const manager = new WatchManager();
    const watcher = new WatchRecorder();
    manager.add('/a', watcher, recursive);
    for (const path of ['/a', '/a/b', '/a/b/c/d', '/', '/ab', '/b/a']) change(manager, path);
    expect(watcher.drainEvents()).toEqual(['NodeDataChanged /a', 'NodeDataChanged /a/b', 'NodeDataChanged /a/b/c/d']);
    proves('WM-4');
  });

  test('on the root fires for every path', () => {
    const manager = new WatchManager();
    const watcher = new WatchRecorder();
    manager.add('/', watcher, recursive);
    for (const path of ['/', '/a', '/a/b']) change(manager, path);
    expect(watcher.drainEvents()).toHaveLength(3);
  });

  test('combined with other watches of the same watcher notifies it once per event', () => {
    const manager = new WatchManager();
    const watcher = new WatchRecorder();
    manager.add('/', watcher, recursive);
    manager.add('/a', watcher, recursive);
    manager.add('/a', watcher, persistent);
    manager.add('/a', watcher, standard);
    change(manager, '/a');
    expect(watcher.drainEvents()).toEqual(['NodeDataChanged /a']);
    expect(manager.contains('/a', watcher, standard)).toBe(false);
    expect(manager.contains('/a', watcher, persistent)).toBe(true);
    proves('WM-4', 'WM-5');
  });

  test('does not consume standard watches on ancestors', () => {
    const manager = new WatchManager();
    const watcher = new WatchRecorder();
    manager.add('/a', watcher, recursive);
    manager.add('/a', watcher, standard);
    change(manager, '/a/b');
    expect(manager.contains('/a', watcher, standard)).toBe(true);
  });
});

describe('removing', () => {
  test('a watch or watcher that does not exist has no effect', () => {
    const manager = new WatchManager();
    expect(manager.remove('/a', new WatchRecorder())).toBe(false);
    manager.removeWatcher(new WatchRecorder());
  });

  test('a watcher during a notification keeps the tables consistent', () => {
    const manager = new WatchManager();
    const [first, second] = [new WatchRecorder(), new WatchRecorder()];
    for (const watcher of [first, second]) {
      manager.add('/a', watcher);
      manager.add('/b', watcher, persistent);
    }
    first.onEvent = () => manager.removeWatcher(second);
    change(manager, '/a');
    expect(counts(manager)).toEqual([1, 1, 1]);
    change(manager, '/b');
    expect(first.drainEvents()).toEqual(['NodeDataChanged /a', 'NodeDataChanged /b']);
  });
});

type Action = readonly [operation: 'add' | 'remove' | 'change' | 'close', path: string, watcher: number, modes: number];

test('any sequence of operations matches a model that is a list of (path, watcher, mode)', async () => {
  const path = fc.constantFrom('/', '/a', '/a/a', '/a/a/a', '/b');
  const action: fc.Arbitrary<Action> = fc.tuple(
    fc.constantFrom('add', 'add', 'remove', 'change', 'change', 'close'),
    path,
    fc.nat(2),
    fc.integer({ min: 1, max: 7 }),
  );
  await fc.assert(
    fc.property(fc.array(action), (actions) => {
      const manager = new WatchManager();
      const watchers = [new WatchRecorder(), new WatchRecorder(), new WatchRecorder()];
      let list: { watchPath: string; watcher: WatchRecorder; mode: number }[] = [];
      for (const [operation, watchPath, index, modes] of actions) {
        const watcher = watchers[index] as WatchRecorder;
        const kinds = [standard, persistent, recursive].filter((mode) => (modes & mode) !== 0);
        const isTargeted = (each: (typeof list)[number]): boolean =>
          each.watchPath === watchPath && each.watcher === watcher && kinds.includes(each.mode as never);
        const expected = new Set<WatchRecorder>();
        if (operation === 'add') {
          for (const mode of kinds) {
            manager.add(watchPath, watcher, mode);
            if (!list.some((each) => isTargeted(each) && each.mode === mode)) list.push({ watchPath, watcher, mode });
          }
        } else if (operation === 'remove') {
          expect(manager.contains(watchPath, watcher, modes)).toBe(list.some(isTargeted));
          expect(manager.remove(watchPath, watcher, modes)).toBe(list.some(isTargeted));
          list = list.filter((each) => !isTargeted(each));
        } else if (operation === 'close') {
          manager.removeWatcher(watcher);
          list = list.filter((each) => each.watcher !== watcher);
        } else {
          for (const each of list) {
            if (
              each.watchPath === watchPath ||
              (each.mode === recursive && ancestorsOf(watchPath).includes(each.watchPath))
            )
              expected.add(each.watcher);
          }
          list = list.filter((each) => each.mode !== standard || each.watchPath !== watchPath);
          change(manager, watchPath);
        }
        for (const each of watchers) expect(each.drainEvents().length).toBe(expected.has(each) ? 1 : 0);
        expect(manager.watchCount).toBe(
          new Set(list.map((each) => `${each.watchPath} ${watchers.indexOf(each.watcher)}`)).size,
        );
        expect(manager.pathCount).toBe(new Set(list.map((each) => each.watchPath)).size);
        expect(manager.watcherCount).toBe(new Set(list.map((each) => each.watcher)).size);
      }
    }),
    { numRuns: 300 },
  );
});

const ancestorsOf = (path: string): string[] =>
  path === '/' ? [] : [parentPath(path), ...ancestorsOf(parentPath(path))];
