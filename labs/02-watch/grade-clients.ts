/**
 * The clients of lab 02's simulated checks: alice changes nodes while the others watch. The events that each one
 * receives are read from the server's packets and compared with a model of all watches.
 */

import type { ACL } from '#05-jute/records/data.js';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { shuffled } from '#runtime/shuffled.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

export type Kind = 'data' | 'exist' | 'child' | 'persistent' | 'recursive';
export const ONE_SHOT: readonly Kind[] = ['data', 'exist', 'child'];
export const PERSISTENT_KINDS: readonly Kind[] = ['persistent', 'recursive'];

/** Only a few paths, so that watches overlap. `/a` is a string prefix of `/ab` without being its ancestor. */
const PATHS = ['/a', '/ab', '/a/b', '/a/b/c', '/a/d'];
const NAMES = ['bob', 'carol', 'dave'];
const SESSION_TIMEOUT_MS = 10_000;
/** A client drops a connection after two thirds of the session timeout without a response. */
const PARTITION_MS = 8000;

export class WatchingClients {
  private readonly attempt: SimulatedAttempt;
  private readonly alice: ZooKeeper;
  private readonly watchers = new Map<string, ZooKeeper>();
  private readonly model = new WatchModel();
  private entriesSeen = 0;

  private constructor(attempt: SimulatedAttempt, alice: ZooKeeper) {
    this.attempt = attempt;
    this.alice = alice;
  }

  static async of(attempt: SimulatedAttempt): Promise<WatchingClients> {
    const zoo = attempt.server();
    await zoo.settle(zoo.start());
    const options = { sessionTimeoutMs: SESSION_TIMEOUT_MS };
    const clients = new WatchingClients(attempt, await zoo.settle(zoo.connect('alice', options)));
    for (const name of NAMES) clients.watchers.set(name, await zoo.settle(zoo.connect(name, options)));
    return clients;
  }

  /** Sets random watches of these kinds and changes random nodes, checking the notifications after each change. */
  async runRandomChanges(kinds: readonly Kind[], changes: number): Promise<void> {
    const { random } = this.attempt;
    for (let i = 0; i < changes; i++) {
      for (let count = random.integer(3); count > 0; count--) {
        await this.watch(pick(random, NAMES), pick(random, kinds), pick(random, ['/', ...PATHS]));
      }
      await this.change();
      this.compare();
    }
  }

  /**
   * Disconnects every watcher: one closes its session, one crashes, and one is partitioned until its session expires.
   */
  async disconnectAll(): Promise<void> {
    const { zoo, random } = this.attempt;
    const [closing, crashing, partitioned] = shuffled(NAMES, random) as [string, string, string];
    this.attempt.record(`${closing} closes its session`);
    await zoo.settle((this.watchers.get(closing) as ZooKeeper).close());
    this.attempt.record(`${crashing} loses power`);
    zoo.simulation.machine(crashing).crash();
    this.attempt.record(`${partitioned} is partitioned permanently`);
    zoo.simulation.network.partition(partitioned, 'server');
    await zoo.simulation.runFor(3 * SESSION_TIMEOUT_MS);
    const { data, children } = zoo.server?.watches ?? this.attempt.fail('a server', 'none');
    for (const [name, { watchCount, pathCount, watcherCount }] of Object.entries({ data, children })) {
      const left = `${watchCount} watches on ${pathCount} paths from ${watcherCount} connections`;
      this.attempt.equal(left, '0 watches on 0 paths from 0 connections', `the watches left in ${name}`);
    }
  }

  /** Partitions bob while nodes change, then lets him reconnect. */
  async reconnectAfterPartition(): Promise<void> {
    const { zoo, random } = this.attempt;
    for (const path of ['/a', '/a/b', '/ab']) await this.perform('create', path);
    for (const [kind, path] of [
      ['data', '/a'],
      ['data', '/a/b'],
      ['exist', '/a/d'],
      ['child', '/a'],
      ['persistent', '/ab'],
      ['recursive', '/a'],
    ] as const) {
      await this.watch('bob', kind, path);
    }
    this.compare();
    this.attempt.record('bob is partitioned from the server');
    zoo.simulation.network.partition('bob', 'server');
    if (random.withProbability(0.5)) zoo.simulation.network.breakConnections('bob', 'server');
    const missed = shuffled(['setData /a', 'create /a/d', 'setData /ab'] as const, random);
    for (const change of missed) {
      const [name, path] = change.split(' ') as [Change, string];
      await this.perform(name, path, { isNotified: false });
    }
    await zoo.simulation.runFor(PARTITION_MS - 1000);
    this.entriesSeen = zoo.transcript.entries.length;
    this.attempt.record("bob's partition heals");
    zoo.simulation.network.heal('bob', 'server');
    await zoo.simulation.runUntil(() => this.watchers.get('bob')?.state === 'SyncConnected' && this.hasReconnected());
    await zoo.simulation.runFor(500);
    this.model.onReconnected('bob', ['NodeDataChanged /a', 'NodeCreated /a/d', 'NodeChildrenChanged /a']);
    this.compare();
    for (const change of ['setData /a', 'setData /a/b', 'setData /a/b', 'setData /ab', 'delete /a/d']) {
      const [name, path] = change.split(' ') as [Change, string];
      await this.perform(name, path);
      this.compare();
    }
  }

  /** Creates and deletes a node that only alice may read. Only the child watch on its readable parent may fire. */
  async checkReadPermission(privateAcl: readonly ACL[]): Promise<void> {
    const { zoo } = this.attempt;
    this.alice.addAuthInfo('digest', 'alice:secret');
    await this.perform('create', '/a');
    await this.watch('bob', 'recursive', '/');
    await this.watch('carol', 'child', '/a');
    await this.watch('dave', 'exist', '/a/b');
    this.compare();
    this.attempt.record('alice creates /a/b, which only she may read');
    await zoo.settle(this.alice.create('/a/b', '', { acl: privateAcl }));
    await zoo.simulation.runFor(50);
    this.model.expect('carol', 'NodeChildrenChanged /a');
    this.model.removeWatch('carol', 'child', '/a');
    this.compare('/a/b');
    await this.watch('carol', 'child', '/a');
    this.attempt.record('alice deletes /a/b');
    await zoo.settle(this.alice.delete('/a/b'));
    await zoo.simulation.runFor(50);
    this.model.expect('carol', 'NodeChildrenChanged /a');
    this.compare('/a/b');
  }

  // ------------------------------------------------------------------------------------------------ actions

  private async watch(name: string, kind: Kind, path: string): Promise<void> {
    const client = this.watchers.get(name) as ZooKeeper;
    const watch = (): void => {};
    const request = {
      data: () => client.getData(path, { watch }),
      exist: () => client.exists(path, { watch }),
      child: () => client.getChildren(path, { watch }),
      persistent: () => client.addWatch(path, { watch }),
      recursive: () => client.addWatch(path, { watch, recursive: true }),
    }[kind]();
    const isSet = await this.attempt.zoo.settle(
      request.then(
        () => true,
        (error) => {
          if (error instanceof KeeperException) return false;
          throw error;
        },
      ),
    );
    if (isSet) this.model.watch(name, kind, path);
  }

  /** Makes a random change that is valid in the current tree. */
  private async change(): Promise<void> {
    const { random } = this.attempt;
    const validChanges = PATHS.flatMap((path) => this.model.validChanges(path).map((change) => ({ change, path })));
    const { change, path } = pick(random, validChanges);
    await this.perform(change, path);
  }

  private async perform(change: Change, path: string, { isNotified = true } = {}): Promise<void> {
    const { zoo } = this.attempt;
    const { alice } = this;
    const actions = {
      create: (): Promise<unknown> => alice.create(path),
      delete: () => alice.delete(path),
      setData: () => alice.setData(path, 'x'),
    };
    await zoo.settle(actions[change]());
    await zoo.simulation.runFor(5);
    this.model.changed(change, path, isNotified);
  }

  private hasReconnected(): boolean {
    const since = this.attempt.zoo.transcript.entries.slice(this.entriesSeen);
    return since.some((entry) => entry.kind === 'packet' && entry.to === 'bob' && entry.text.startsWith('connected'));
  }

  // ----------------------------------------------------------------------------------------------- checking

  /** @param privatePath a node that none of the watchers may read */
  private compare(privatePath: string | null = null): void {
    const { entries } = this.attempt.zoo.transcript;
    const since = entries.slice(this.entriesSeen);
    this.entriesSeen = entries.length;
    for (const name of NAMES) {
      const events = since.filter((entry) => entry.kind === 'packet' && entry.to === name && isEvent(entry.text));
      const received = events.map(({ text }) => text.slice(EVENT.length));
      const { expected, watchSummary } = this.model.drainExpected(name);
      const isLost = expected.some((event) => !received.includes(event));
      const isLeaked = received.some((event) => event.endsWith(` ${privatePath}`));
      const invariant = isLeaked ? 'acls-are-enforced' : isLost ? 'no-watch-is-lost' : undefined;
      this.attempt
        .safety(invariant)
        .equal(textOf(received), textOf(expected), `${name}'s events (${name} has ${watchSummary})`);
    }
  }
}

type Change = 'create' | 'delete' | 'setData';

const EVENT = 'event ';
const isEvent = (text: string): boolean => text.startsWith(EVENT);
const textOf = (events: readonly string[]): string => (events.length === 0 ? 'nothing' : events.join(', '));

/** A simple model of the tree and all watches, which predicts each client's events. */
class WatchModel {
  private readonly nodes = new Set(['/']);
  private watches: { readonly name: string; readonly kind: Kind; readonly path: string }[] = [];
  private readonly expected = new Map<string, string[]>();
  /** The one-shot watches that have fired, oldest first. */
  private readonly fired: string[] = [];
  /** The watches before the last change. */
  private before: WatchModel['watches'] = [];

  validChanges(path: string): Change[] {
    if (!this.nodes.has(path)) return this.nodes.has(parentOf(path)) ? ['create'] : [];
    const hasChildren = [...this.nodes].some((other) => other !== '/' && parentOf(other) === path);
    return hasChildren ? ['setData'] : ['setData', 'delete'];
  }

  watch(name: string, kind: Kind, path: string): void {
    this.removeWatch(name, kind, path);
    this.watches.push({ name, kind, path });
    this.before = this.watches;
  }

  changed(change: Change, path: string, isNotified: boolean): void {
    this.before = this.watches;
    if (change === 'create') this.nodes.add(path);
    if (change === 'delete') this.nodes.delete(path);
    if (!isNotified) return;
    const event = { create: 'NodeCreated', delete: 'NodeDeleted', setData: 'NodeDataChanged' }[change];
    const matchingKinds = new Set([
      'data',
      'exist',
      'persistent',
      'recursive',
      ...(change === 'delete' ? ['child'] : []),
    ]);
    this.notify(
      `${event} ${path}`,
      ({ kind, path: at }) => matchingKinds.has(kind) && (at === path || isRecursiveAncestor(at, kind, path)),
    );
    if (change === 'setData') return;
    const parent = parentOf(path);
    this.notify(`NodeChildrenChanged ${parent}`, ({ kind, path: at }) => at === parent && CHILD_LIST_KINDS.has(kind));
  }

  /** Expects these events after a reconnect, and removes the one-shot watches that they fire. */
  onReconnected(name: string, events: readonly string[]): void {
    this.expected.set(name, [...events]);
    for (const event of events) {
      const [type, path] = event.split(' ') as [string, string];
      for (const kind of type === 'NodeChildrenChanged' ? ['child'] : ['data', 'exist']) {
        this.removeWatch(name, kind as Kind, path);
      }
    }
  }

  expect(name: string, event: string): void {
    this.expected.set(name, [...(this.expected.get(name) ?? []), event]);
  }

  removeWatch(name: string, kind: Kind, path: string): void {
    this.watches = this.watches.filter((watch) => watch.name !== name || watch.kind !== kind || watch.path !== path);
  }

  /** The events expected for a client since the last call, and a description of its watches for the failure message. */
  drainExpected(name: string): { readonly expected: readonly string[]; readonly watchSummary: string } {
    const expected = this.expected.get(name) ?? [];
    this.expected.delete(name);
    const held = this.before.filter((watch) => watch.name === name).map(({ kind, path }) => `${kind} ${path}`);
    const fired = this.fired.filter((each) => each.startsWith(`${name} `)).slice(-MAX_FIRED_SHOWN);
    const had = fired.length === 0 ? '' : `, and had ${fired.map((each) => each.slice(name.length + 1)).join(', ')}`;
    return { expected, watchSummary: (held.length === 0 ? 'no watches' : `the watches ${held.join(', ')}`) + had };
  }

  /** Notifies each matching client once, and removes the one-shot watches that fired. */
  private notify(event: string, matches: (watch: WatchModel['watches'][number]) => boolean): void {
    const matched = this.watches.filter(matches);
    for (const name of new Set(matched.map(({ name }) => name))) this.expect(name, event);
    this.watches = this.watches.filter((watch) => !matched.includes(watch) || !ONE_SHOT.includes(watch.kind));
    for (const { name, kind, path } of matched.filter(({ kind }) => ONE_SHOT.includes(kind))) {
      this.fired.push(`${name} ${kind} ${path} until ${event}`);
    }
  }
}

const MAX_FIRED_SHOWN = 4;

/** The kinds of watch that fire on NodeChildrenChanged. */
const CHILD_LIST_KINDS: ReadonlySet<Kind> = new Set(['child', 'persistent']);

const isRecursiveAncestor = (at: string, kind: Kind, path: string): boolean =>
  kind === 'recursive' && path.startsWith(at === '/' ? '/' : `${at}/`);

const parentOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')));

const pick = <T>(random: SeededRandom, items: readonly T[]): T => items[random.integer(items.length)] as T;
