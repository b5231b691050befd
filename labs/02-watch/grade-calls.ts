/** The differential check for lab 02: every watch operation, in random order. */
import { inspect } from 'node:util';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { TreeWatches, Watcher, WatcherType, WatchManager } from '#02-watch/watch-manager.js';
import type { ACL } from '#05-jute/records/data.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { zxid } from '#06-network-protocol/ids.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { withDisplayName } from '../runner/report/format-value.js';
import { expectNoReference, Listener, namesOf } from './grade-watchers.js';

type WatchModule = typeof import('#02-watch/watch-manager.js');

const GAPS = {
  add: '02.1',
  contains: '02.1',
  remove: '02.2',
  removeWatcher: '02.2',
  watchersOf: '02.3',
  trigger: '02.4',
  addOneShot: '02.5',
  addPersistent: '02.5',
  addRecursive: '02.5',
  removeType: '02.5',
  nodeCreated: '02.5',
  nodeDeleted: '02.5',
  dataChanged: '02.5',
} as const;
type Call = keyof typeof GAPS;

/** A call that is listed more often is chosen more often. */
const MANAGER_CALLS: readonly Call[] = [
  ...(['add', 'add', 'add', 'add', 'add', 'add', 'contains', 'remove', 'remove', 'removeWatcher'] as const),
  ...(['watchersOf', 'watchersOf', 'trigger', 'trigger'] as const),
];
const TREE_CALLS: readonly Call[] = [
  ...(['addOneShot', 'addOneShot', 'addOneShot', 'addPersistent', 'addRecursive'] as const),
  ...(['removeType', 'nodeCreated', 'nodeDeleted', 'dataChanged'] as const),
];

const NAMES = ['bob', 'carol', 'dave'];
const PATHS = ['/a', '/a/b', '/a/b/c', '/ab'];
const [STANDARD, PERSISTENT, RECURSIVE] = [1, 2, 4];
const MODES = [STANDARD, PERSISTENT, RECURSIVE];
const MODE_MASKS = [1, 2, 3, 4, 5, 6, 7];
const WATCHER_TYPES: readonly WatcherType[] = [1, 2, 3, 4, 5];

/** Each sequence concentrates on one object, and some on two paths, so that its watches overlap. */
interface Config {
  readonly calls: readonly Call[];
  readonly paths: readonly string[];
}

export const WATCH_SITUATIONS = {
  sameModeAgain: 'a recursive watch is added twice',
  someModesRemoved: "some of a watcher's modes on a path are removed, and others stay",
  absentModeRemoved: 'a removal includes the recursive mode, but the watcher has only other modes',
  severalAncestors: 'recursive watches on several ancestors match an event',
  pathAndAncestor: 'one watcher matches both on the path and on an ancestor',
  otherModeOnAncestor: 'a watcher has a one-shot and a recursive watch on an ancestor',
  suppressedOneShot: 'a suppressed watcher has a one-shot watch',
  watchedAgain: 'a watcher sets its watch again while it is being notified',
  dataAndChildWatch: 'a watcher has both a data watch and a child watch on a deleted node',
  nodeAndParent: 'a watcher watches both a deleted node and the children of its parent',
} as const;

const NODE_ACL: ACL[] = withDisplayName([], "the node's ACL");
const PARENT_ACL: ACL[] = withDisplayName([], "the parent's ACL");

interface Step {
  readonly call: Call;
  readonly path: string;
  readonly name: string;
  /** A single mode, for `add`. */
  readonly mode: number;
  /** A mask of modes, for `contains` and `remove`. */
  readonly modes: number;
  /** The watches to remove from the tree. */
  readonly type: WatcherType;
  /** The watchers to suppress in `trigger`. */
  readonly suppressed: readonly string[];
  /** Which of the tree's watch sets to use. */
  readonly set: 'data' | 'children';
}

export const WATCH_COMPARISON: ComparisonSpec<WatchModule, Fixture, Step, Config> = {
  configurations: [
    { calls: MANAGER_CALLS, paths: ['/a'] },
    { calls: MANAGER_CALLS, paths: PATHS },
    { calls: TREE_CALLS, paths: PATHS },
  ],
  sequences: 750,
  maxSteps: 32,
  setup: (module, attempt) => new Fixture(module, attempt),
  generate: (random, _index, { calls, paths }) => {
    const call = oneOf(random, calls);
    return {
      call,
      // The root is never created or deleted.
      path: oneOf(random, call.startsWith('node') ? paths : ['/', ...paths]),
      name: oneOf(random, NAMES),
      mode: oneOf(random, MODES),
      modes: oneOf(random, MODE_MASKS),
      type: oneOf(random, WATCHER_TYPES),
      suppressed: NAMES.filter(() => random.integer(4) === 0),
      set: oneOf(random, ['data', 'children']),
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => fixture.apply(step),
  observe: (fixture) => fixture.observe(),
  simplify: (step) => (step.suppressed.length === 0 ? [] : [{ ...step, suppressed: [] }]),
};

/** A standalone `WatchManager` and a `TreeWatches`. Dave sets his watch again whenever `trigger` notifies him. */
class Fixture {
  private readonly attempt: Attempt;
  private readonly watches: WatchManager;
  private readonly tree: TreeWatches;
  private readonly listeners = new Map(NAMES.map((name) => [name, new Listener(name)]));
  private events: string[] = [];
  /** The last result of `watchersOf`, which later operations must not change. */
  private lastWatchers: ReadonlySet<Watcher> = new Set();
  private lastZxid = 0n;

  constructor({ WatchManager, TreeWatches }: WatchModule, attempt: Attempt) {
    this.attempt = attempt;
    this.watches = attempt.construct('watches', WatchManager);
    this.tree = attempt.construct('tree', TreeWatches);
  }

  apply(step: Step): unknown {
    const { call, path, name, mode, modes, type, suppressed, set } = step;
    const { attempt, watches, tree } = this;
    const watcher = this.listener(name);
    const eventZxid = zxid(++this.lastZxid);
    this.events = [];
    attempt.withoutRecording(() => this.countSituations(step));
    switch (call) {
      case 'add':
        return watches.add(path, watcher, mode);
      case 'contains':
        return watches.contains(path, watcher, modes);
      case 'remove':
        return watches.remove(path, watcher, modes);
      case 'removeWatcher':
        watches.removeWatcher(watcher);
        return expectNoReference(attempt, watches, watcher);
      case 'watchersOf': {
        const previous = this.lastWatchers;
        this.lastWatchers = watches.watchersOf(path);
        attempt.assert(this.lastWatchers !== previous, 'a new set', 'the set that the previous call returned');
        return namesOf(this.lastWatchers);
      }
      case 'trigger': {
        this.recordEvents((notified) => {
          reach(WATCH_SITUATIONS.watchedAgain);
          watches.add(path, notified);
        });
        const before = new Set(suppressed.map((each) => this.listener(each)));
        return namesOf(watches.trigger(path, EventType.NodeDataChanged, eventZxid, NODE_ACL, before)).sort();
      }
      case 'addOneShot':
        attempt.record(`tree.${set}.add('${path}', ${name})`);
        return tree[set].add(path, watcher);
      case 'addPersistent':
      case 'addRecursive':
        return tree[call](path, watcher);
      case 'removeType':
        return tree.remove(path, type, watcher);
      case 'nodeCreated':
      case 'nodeDeleted':
        this.recordEvents(() => {});
        return tree[call](path, eventZxid, NODE_ACL, PARENT_ACL);
      case 'dataChanged':
        this.recordEvents(() => {});
        return tree.dataChanged(path, eventZxid, NODE_ACL);
    }
  }

  observe(): Record<string, unknown> {
    const { watchCount, pathCount, watcherCount } = this.watches;
    const registered = [...this.watches.entries()].flatMap(([path, modes]) =>
      [...modes].map(([watcher, mode]) => `${namesOf([watcher])} at ${path}: ${mode}`),
    );
    return {
      'delivered events': this.events,
      'registered watches': registered.sort(),
      'the counts': { watchCount, pathCount, watcherCount },
      'the previous result of watchersOf': namesOf(this.lastWatchers),
    };
  }

  /** Call this before the step is applied. */
  private countSituations({ call, path, name, mode, modes, suppressed }: Step): void {
    const { watches, tree } = this;
    const held = modesOf(watches, path, this.listener(name));
    if (call === 'add' && held & mode & RECURSIVE) reach(WATCH_SITUATIONS.sameModeAgain);
    if (call === 'remove' && held & modes && held & ~modes) reach(WATCH_SITUATIONS.someModesRemoved);
    if (call === 'remove' && held & modes && modes & ~held & RECURSIVE) reach(WATCH_SITUATIONS.absentModeRemoved);
    for (const watcher of this.listeners.values()) {
      if (call === 'trigger') this.countMatches(path, watcher, suppressed.includes(watcher.name));
      if (call !== 'nodeDeleted' || !tree.data.contains(path, watcher)) continue;
      if (tree.children.contains(path, watcher)) reach(WATCH_SITUATIONS.dataAndChildWatch);
      if (tree.children.contains(parentPath(path), watcher)) reach(WATCH_SITUATIONS.nodeAndParent);
    }
  }

  private countMatches(path: string, watcher: Watcher, isSuppressed: boolean): void {
    const held = modesOf(this.watches, path, watcher);
    const above = ancestorsOf(path)
      .map((ancestor) => modesOf(this.watches, ancestor, watcher))
      .filter((modes) => modes & RECURSIVE);
    if (above.length > 1) reach(WATCH_SITUATIONS.severalAncestors);
    if (above.length > 0 && held !== 0) reach(WATCH_SITUATIONS.pathAndAncestor);
    if (above.some((modes) => modes & STANDARD)) reach(WATCH_SITUATIONS.otherModeOnAncestor);
    if (isSuppressed && held & STANDARD) reach(WATCH_SITUATIONS.suppressedOneShot);
  }

  private listener(name: string): Listener {
    return this.listeners.get(name) as Listener;
  }

  /** @param rewatch what dave does when he is notified */
  private recordEvents(rewatch: (dave: Listener) => void): void {
    for (const each of this.listeners.values()) {
      each.onEvent = () => {
        this.events.push(
          `${each.name}: ${each.drainEvents()}, ${each.lastEventZxid}, with ${inspect(each.lastEventAcl)}`,
        );
        if (each.name === 'dave') rewatch(each);
      };
    }
  }
}

const modesOf = (watches: WatchManager, path: string, watcher: Watcher): number =>
  MODES.filter((mode) => watches.contains(path, watcher, mode)).reduce((all, mode) => all | mode, 0);

const ancestorsOf = (path: string): string[] =>
  path === '/' ? [] : [parentPath(path), ...ancestorsOf(parentPath(path))];
