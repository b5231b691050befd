/**
 * Generates step sequences from a seed. Paths and sessions come from small pools so that requests interact: nodes exist
 * or not, versions match or not, and watches fire.
 *
 * These cases are excluded because a 3.8.0 quirk or timing would decide the outcome:
 * - a top-level `check`, which 3.8.0 never answers (DV-03); createSession and deleteContainer from a client, which
 *   3.8.0 accepts and parses at the wrong offset (OP-20);
 * - createTTL with non-TTL flags and a negative TTL, which crashes a 3.8.0 server; createContainer with ephemeral
 *   flags, whose change record counts as ephemeral until the transaction is applied (CM-5);
 * - a multi or multiRead operation with a null path: for multi, 3.8.0 consumes a zxid without a transaction (FR-08),
 *   and for multiRead it sends results after the error (MU-8); invalid or mismatched flags in a multi (CM-8);
 * - getAllChildrenNumber for the path "", where Apache also counts the root (OP-27);
 * - watches with a null path, which Apache registers under null and Zoowalk does not (WE-4);
 * - different watch modes on one connection and path, and watcher types 4 and 5 (DV-05): a session uses one mode per
 *   path for the whole sequence;
 * - auth packets pipelined with other requests: they take effect immediately, out of order;
 * - setACL pipelined with other requests: Apache checks those against the old ACL until it is applied (AL-16);
 * - quotas with pipelined requests: usage is read from the tree, which may not reflect outstanding requests yet;
 * - background deletion of container and TTL nodes, whose timing is nondeterministic. It has separate tests.
 */
import { Buffer } from 'node:buffer';
import type { ACL } from '#05-jute/records/data.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import {
  acls,
  credentials,
  edgeCasePaths,
  hotPaths,
  initialPaths,
  prefixes,
} from '#testing/differential/request-fixtures.js';
import { LONG_TIMEOUT_MS, type RequestSpec, requestSpec, type Slot, type Step } from '#testing/differential/step.js';

export interface SequenceShape {
  readonly steps: number;
  readonly sessions: number;
  /** The number of steps that wait for a session to expire. Each takes a few hundred milliseconds. */
  readonly expirations: number;
}

export function generateSequence(seed: number | string, shape: SequenceShape): Step[] {
  return new SequenceGenerator(new SeededRandom(seed), shape).sequence();
}

type WatchMode = 'standard' | 'persistent' | 'recursive';
type WeightedRequestFactories = readonly (readonly [weight: number, factory: (slot: Slot) => RequestSpec])[];

class SequenceGenerator {
  private readonly random: SeededRandom;
  private readonly shape: SequenceShape;
  /** A sequence uses either quotas or pipelined requests, never both. */
  private readonly hasQuotas: boolean;
  private readonly modesSeed: number;
  private readonly factories: WeightedRequestFactories;

  constructor(random: SeededRandom, shape: SequenceShape) {
    this.random = random;
    this.shape = shape;
    this.hasQuotas = random.withProbability(0.3);
    this.modesSeed = random.integer(1_000_000);
    this.factories = this.requestFactories();
  }

  sequence(): Step[] {
    const { steps, sessions, expirations } = this.shape;
    const sequence: Step[] = [];
    for (let slot = 0; slot < sessions; slot++) sequence.push(this.open(slot));
    for (const path of initialPaths) {
      sequence.push(singleRequestStep(0, requestSpec('create', { path, data: null, acl: [...OPEN_ACL], flags: 0 })));
    }
    if (this.hasQuotas) sequence.push(...this.quotaNodes());
    while (sequence.length < steps) sequence.push(...this.next());
    for (let i = 0; i < expirations; i++) {
      const index = sessions + this.random.integer(Math.max(1, sequence.length - sessions));
      const slot = this.slot();
      sequence.splice(index, 0, { kind: 'expire', slot }, this.reconnect(slot), this.open(slot));
    }
    return sequence;
  }

  private next(): Step[] {
    const slot = this.slot();
    const roll = this.random.integer(1000);
    if (roll < 30) return this.reconnectAndSetWatches(slot);
    if (roll < 45) return [singleRequestStep(slot, requestSpec('closeSession', null)), this.open(slot)];
    // Some of these requests make the server close the connection.
    if (roll < 60) return [singleRequestStep(slot, this.malformedRequest()), this.reconnect(slot)];
    if (roll < 80) return [singleRequestStep(slot, this.auth()), ...(this.coinFlip() ? [this.reconnect(slot)] : [])];
    if (roll < 100 && this.hasQuotas) return this.quotaNodes();
    if (roll < 160 && !this.hasQuotas) return this.burst(slot);
    return [singleRequestStep(slot, this.request(slot))];
  }

  private open(slot: Slot): Step {
    const timeoutMs = this.random.withProbability(0.1) ? this.pick([0, -1, 1, 2 ** 31 - 1]) : LONG_TIMEOUT_MS;
    // A session with a short timeout would expire unprompted.
    return { kind: 'open', slot, timeoutMs: timeoutMs < LONG_TIMEOUT_MS ? LONG_TIMEOUT_MS : timeoutMs };
  }

  private reconnect(slot: Slot): Step {
    const password = this.random.withProbability(0.1) ? 'wrong' : 'right';
    const claimedZxid = this.random.withProbability(0.1) ? 'too much' : 'true';
    return { kind: 'return', slot, timeoutMs: LONG_TIMEOUT_MS, password, claimedZxid };
  }

  /** Reconnects the session and re-registers its watches, as a client does. */
  private reconnectAndSetWatches(slot: Slot): Step[] {
    const steps: Step[] = [];
    if (this.random.withProbability(0.5)) steps.push({ kind: 'drop', slot });
    for (let i = this.random.integer(4); i > 0; i--) {
      const other = this.slot();
      if (other !== slot) steps.push(singleRequestStep(other, this.request(other)));
    }
    steps.push(this.reconnect(slot), this.reconnect(slot));
    if (this.random.withProbability(0.7)) steps.push(singleRequestStep(slot, this.setWatches(slot)));
    return steps;
  }

  private burst(slot: Slot): Step[] {
    const requests = Array.from({ length: 2 + this.random.integer(7) }, () => this.request(slot));
    return [{ kind: 'requests', slot, requests: requests.filter(({ operation }) => operation !== 'setACL') }];
  }

  // -------------------------------------------------------------------------------------- requests

  private request(slot: Slot): RequestSpec {
    let roll = this.random.integer(this.factories.reduce((sum, [weight]) => sum + weight, 0));
    for (const [weight, factory] of this.factories) {
      if (roll < weight) return factory(slot);
      roll -= weight;
    }
    throw new Error('no request factory matches the weighted roll');
  }

  private requestFactories(): WeightedRequestFactories {
    return [
      [18, () => requestSpec('create', this.create())],
      [8, () => requestSpec('create2', this.create())],
      [4, () => requestSpec('createContainer', { ...this.create(), flags: this.containerFlags() })],
      [4, () => requestSpec('createTTL', this.createTtl())],
      [10, () => requestSpec('delete', { path: this.path(), version: this.version() })],
      [14, () => requestSpec('setData', { path: this.path(), data: this.data(), version: this.version() })],
      [4, () => requestSpec('setACL', { path: this.aclTargetPath(), acl: this.acl(), version: this.version() })],
      [4, () => requestSpec('getACL', { path: this.path() })],
      [8, (slot) => this.readRequest('exists', slot)],
      [8, (slot) => this.readRequest('getData', slot)],
      [6, (slot) => this.readRequest('getChildren', slot)],
      [6, (slot) => this.readRequest('getChildren2', slot)],
      [2, () => requestSpec('getAllChildrenNumber', { path: this.path() || '/' })],
      [3, () => requestSpec('getEphemerals', { prefixPath: this.pick(prefixes) })],
      [2, () => requestSpec('sync', { path: this.path() })],
      [10, () => requestSpec('multi', this.multi())],
      [3, () => requestSpec('multiRead', this.multiRead())],
      [2, (slot) => this.setWatches(slot)],
      [6, (slot) => this.addWatch(slot)],
      [4, () => requestSpec('checkWatches', { path: this.nonNullPath(), type: this.watcherType() })],
      [5, (slot) => this.removeWatches(slot)],
      [2, () => requestSpec('whoAmI', null)],
      [1, () => requestSpec('ping', null)],
    ];
  }

  private create() {
    return { path: this.createPath(), data: this.data(), acl: this.acl(), flags: this.flags(this.commonFlags()) };
  }

  private multi(): MultiStep[] {
    if (this.coinFlip()) return this.likelyMulti();
    const steps = Array.from({ length: this.random.integer(6) }, () => this.multiStep());
    return steps.filter(({ record }) => record.path !== null);
  }

  /** Generates operations that depend on each other and usually succeed. */
  private likelyMulti(): MultiStep[] {
    const parent = this.pick(['~', '~/a', '~/b']);
    const path = `${parent}/m`;
    const created = { path, data: this.data(), acl: [...OPEN_ACL], flags: this.pick([0, 2]) };
    const child = { ...created, path: `${path}/n`, flags: this.pick([0, 1, 2, 3]) };
    const steps: MultiStep[] = [
      { type: OpCode.check, record: { path: parent, version: -1 } },
      { type: this.pick([OpCode.create, OpCode.create, OpCode.create2]), record: created },
      { type: OpCode.setData, record: { path: created.flags === 0 ? path : parent, data: this.data(), version: -1 } },
      { type: OpCode.createContainer, record: { ...created, flags: CreateMode.container, path: `${parent}/o` } },
      { type: OpCode.createTTL, record: { ...created, flags: 6, path: `${parent}/p`, ttl: 86_400_000 } },
      { type: OpCode.create, record: child },
      { type: OpCode.delete, record: { path: `${path}/n`, version: this.pick([-1, 0]) } },
      { type: OpCode.delete, record: { path, version: -1 } },
      { type: OpCode.delete, record: { path: `${parent}/o`, version: -1 } },
    ];
    return steps.filter(() => this.random.withProbability(0.7));
  }

  private multiStep(): MultiStep {
    const roll = this.random.integer(20);
    const create = { ...this.create(), flags: this.commonFlags() };
    if (roll < 6) return { type: OpCode.create, record: create };
    if (roll < 7) return { type: OpCode.create2, record: create };
    if (roll < 8) {
      return { type: OpCode.createContainer, record: { ...create, flags: CreateMode.container } };
    }
    if (roll < 9) {
      return { type: OpCode.createTTL, record: this.createTtl() };
    }
    if (roll < 13) return { type: OpCode.delete, record: { path: this.path(), version: this.version() } };
    if (roll < 17) {
      return { type: OpCode.setData, record: { path: this.path(), data: this.data(), version: this.version() } };
    }
    return { type: OpCode.check, record: { path: this.path(), version: this.version() } };
  }

  private multiRead(): MultiStep[] {
    const steps = Array.from({ length: this.random.integer(5) }, (): MultiStep => {
      const type = this.coinFlip() ? OpCode.getData : OpCode.getChildren;
      return { type, record: { path: this.path(), watch: this.coinFlip() } };
    });
    return steps.filter(({ record }) => record.path !== null);
  }

  private readRequest(operation: 'exists' | 'getData' | 'getChildren' | 'getChildren2', slot: Slot): RequestSpec {
    const path = this.path();
    return requestSpec(operation, { path, watch: this.shouldWatch(slot, path) });
  }

  private shouldWatch(slot: Slot, path: string | null): boolean {
    return this.random.withProbability(0.6) && this.watchMode(slot, path) === 'standard';
  }

  private setWatches(slot: Slot): RequestSpec {
    const samplePaths = (mode: WatchMode) =>
      hotPaths.filter((path) => this.watchMode(slot, path) === mode && this.coinFlip());
    const standard = {
      relativeZxid: { zxidBack: this.random.integer(6) },
      dataWatches: samplePaths('standard'),
      existWatches: samplePaths('standard'),
      childWatches: samplePaths('standard'),
    };
    if (this.coinFlip()) return requestSpec('setWatches', standard);
    return requestSpec('setWatches2', {
      ...standard,
      persistentWatches: samplePaths('persistent'),
      persistentRecursiveWatches: samplePaths('recursive'),
    });
  }

  private addWatch(slot: Slot): RequestSpec {
    const path = this.nonNullPath();
    const mode = this.watchMode(slot, path);
    if (mode === 'standard') return requestSpec('addWatch', { path, mode: this.pick([-1, 2]) });
    return requestSpec('addWatch', { path, mode: mode === 'persistent' ? 0 : 1 });
  }

  private removeWatches(slot: Slot): RequestSpec {
    const path = this.nonNullPath();
    const type = this.watchMode(slot, path) === 'standard' ? this.watcherType() : ANY_WATCHER;
    return requestSpec('removeWatches', { path, type });
  }

  /** Generates an unknown opcode or a truncated body. */
  private malformedRequest(): RequestSpec {
    if (this.random.withProbability(0.3)) {
      return { operation: null, opcode: this.pick([0, 10, 23, 99, 108, -1, -3, 2 ** 31 - 1]), body: Buffer.alloc(0) };
    }
    const opcode = this.pick([1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 14, 15, 17, 18, 19, 21, 22, 101, 103, 104, 105, 106]);
    const bytes = Array.from({ length: this.random.integer(12) }, () => this.random.integer(256));
    return { operation: null, opcode, body: Buffer.from(bytes) };
  }

  private auth(): RequestSpec {
    const { scheme, auth } = this.pick(credentials);
    return requestSpec('auth', { type: 0, scheme, auth: Buffer.from(auth) });
  }

  private quotaNodes(): Step[] {
    const slot = this.slot();
    const limitedPath = this.pick(['~', '~/a', '~/a/x', '~/b']);
    const create = (path: string, text: string): Step =>
      singleRequestStep(slot, requestSpec('create', { path, data: Buffer.from(text), acl: [...OPEN_ACL], flags: 0 }));
    const names = limitedPath.split('/');
    const ancestors = names.map((_name, i) => `/zookeeper/quota${names.slice(0, i + 1).join('/')}`);
    const quotaPath = `/zookeeper/quota${limitedPath}`;
    if (this.random.withProbability(0.2)) {
      const name = this.pick(['zookeeper_limits', 'zookeeper_stats']);
      return [singleRequestStep(slot, requestSpec('delete', { path: `${quotaPath}/${name}`, version: -1 }))];
    }
    const limit = (): number => this.pick([-1, 3, 6, 20]);
    const texts = [
      `count=${limit()},bytes=${limit()}`,
      `count=${limit()},bytes=${limit()}=;byteHardLimit=${limit()};countHardLimit=${limit()}`,
      `countHardLimit=${limit()}`,
    ];
    return [
      ...ancestors.map((path) => create(path, '')),
      create(`${quotaPath}/zookeeper_limits`, this.pick(texts)),
      create(`${quotaPath}/zookeeper_stats`, this.pick(['count=0,bytes=0', 'count=7,bytes=7'])),
      singleRequestStep(slot, requestSpec('getData', { path: `${quotaPath}/zookeeper_stats`, watch: false })),
    ];
  }

  // ------------------------------------------------------------------------------------------ fields

  private slot(): Slot {
    return this.random.integer(this.shape.sessions);
  }

  private path(): string | null {
    if (this.coinFlip()) return this.pick(initialPaths);
    return this.random.withProbability(0.93) ? this.pick(hotPaths) : this.pick(edgeCasePaths);
  }

  private nonNullPath(): string {
    return this.path() ?? '';
  }

  /** Avoids `/`, because an ACL that locks everyone out of the root would end the run. */
  private aclTargetPath(): string | null {
    const path = this.path();
    return path?.startsWith('/') ? '/zookeeper/config' : path;
  }

  private createPath(): string | null {
    return this.random.withProbability(0.06) ? `${this.pick(hotPaths)}/` : this.path();
  }

  private data(): Buffer | null {
    const roll = this.random.integer(10);
    if (roll === 0) return null;
    if (roll === 1) return Buffer.alloc(0);
    if (roll === 2) return Buffer.alloc(1 + this.random.integer(600), this.random.integer(256));
    return Buffer.from(`${this.random.integer(1000)}`);
  }

  private acl(): ACL[] | null {
    return this.random.withProbability(0.8) ? [...OPEN_ACL] : structuredClone(this.pick(acls));
  }

  private version(): number {
    return this.random.withProbability(0.6) ? -1 : this.pick([0, 0, 0, 1, 1, 2, 3, -2, 2 ** 31 - 1]);
  }

  private commonFlags(): number {
    return this.pick([0, 0, 0, 1, 1, 2, 3]);
  }

  private flags(commonValue: number): number {
    return this.random.withProbability(0.97) ? commonValue : this.pick([-1, 0, 1, 2, 3, 4, 5, 6, 7, 256]);
  }

  private containerFlags(): number {
    return this.random.withProbability(0.9) ? CreateMode.container : this.pick([-1, 0, 2, 5, 6, 7]);
  }

  private createTtl() {
    const flags = this.pick([CreateMode.persistentWithTtl, CreateMode.persistentSequentialWithTtl]);
    if (this.random.withProbability(0.1)) return { ...this.create(), flags: this.pick([-1, 0, 1, 2, 3, 4, 7]), ttl: 1 };
    const ttl = this.random.withProbability(0.9) ? 86_400_000 : this.pick([1, 0, -1, 2 ** 40 - 1, 2 ** 40]);
    return { ...this.create(), flags, ttl };
  }

  private watcherType(): number {
    return this.random.withProbability(0.95) ? 1 + this.random.integer(3) : this.pick([0, -1, 6]);
  }

  /** The mode is fixed for each session and path. */
  private watchMode(slot: Slot, path: string | null): WatchMode {
    const roll = new SeededRandom(`${this.modesSeed}/${slot}/${path}`).integer(10);
    if (roll < 6) return 'standard';
    return roll < 8 ? 'persistent' : 'recursive';
  }

  private coinFlip(): boolean {
    return this.random.withProbability(0.5);
  }

  private pick<T>(values: readonly T[]): T {
    return values[this.random.integer(values.length)] as T;
  }
}

const singleRequestStep = (slot: Slot, request: RequestSpec): Step => ({ kind: 'requests', slot, requests: [request] });

const ANY_WATCHER = 3;
const OPEN_ACL: readonly ACL[] = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];
