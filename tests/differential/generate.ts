/**
 * Generates step sequences from a seed. Paths and sessions come from small pools so that requests interact: nodes exist
 * or not, versions match or not, and watches fire.
 *
 * These cases are excluded because a bug in Apache's server or timing would decide the outcome:
 * - createSession and deleteContainer from a client, which Apache accepts (OP-20);
 * - createTTL with non-TTL flags and a negative TTL, which crashes Apache's server; createContainer with ephemeral
 *   flags, whose change record counts as ephemeral until the transaction is applied (CM-5);
 * - a multiRead operation with a null path, where Apache sends results after the error (MU-11);
 * - a truncated write other than a multi, and a create with a null ACL in a multi, which Apache logs under the zxid of
 *   the previous transaction (FR-08);
 * - getAllChildrenNumber for the path "", where Apache also counts the root (OP-27);
 * - watches with a null path, which Apache registers under null and Zoowalk does not (WE-4);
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
} from '#tests/differential/request-fixtures.js';
import { LONG_TIMEOUT_MS, type RequestSpec, requestSpec, type Slot, type Step } from '#tests/differential/step.js';

export interface SequenceShape {
  readonly steps: number;
  readonly sessions: number;
  /** The number of steps that wait for a session to expire. Each takes a few hundred milliseconds. */
  readonly expirations: number;
}

export function generateSequence(seed: number | string, shape: SequenceShape): Step[] {
  return new SequenceGenerator(new SeededRandom(seed), shape).sequence();
}

type WeightedRequestFactories = readonly (readonly [weight: number, factory: () => RequestSpec])[];

class SequenceGenerator {
  private readonly random: SeededRandom;
  private readonly shape: SequenceShape;
  /** A sequence uses either quotas or pipelined requests, never both. */
  private readonly hasQuotas: boolean;
  private readonly factories: WeightedRequestFactories;

  constructor(random: SeededRandom, shape: SequenceShape) {
    this.random = random;
    this.shape = shape;
    this.hasQuotas = random.withProbability(0.3);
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
    return [singleRequestStep(slot, this.request())];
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
      if (other !== slot) steps.push(singleRequestStep(other, this.request()));
    }
    steps.push(this.reconnect(slot), this.reconnect(slot));
    if (this.random.withProbability(0.7)) steps.push(singleRequestStep(slot, this.setWatches()));
    return steps;
  }

  private burst(slot: Slot): Step[] {
    const requests = Array.from({ length: 2 + this.random.integer(7) }, () => this.request());
    return [{ kind: 'requests', slot, requests: requests.filter(({ operation }) => operation !== 'setACL') }];
  }

  // -------------------------------------------------------------------------------------- requests

  private request(): RequestSpec {
    let roll = this.random.integer(this.factories.reduce((sum, [weight]) => sum + weight, 0));
    for (const [weight, factory] of this.factories) {
      if (roll < weight) return factory();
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
      [8, () => this.readRequest('exists')],
      [8, () => this.readRequest('getData')],
      [6, () => this.readRequest('getChildren')],
      [6, () => this.readRequest('getChildren2')],
      [2, () => requestSpec('getAllChildrenNumber', { path: this.path() || '/' })],
      [3, () => requestSpec('getEphemerals', { prefixPath: this.pick(prefixes) })],
      [2, () => requestSpec('sync', { path: this.path() })],
      [10, () => requestSpec('multi', this.multi())],
      [3, () => requestSpec('multiRead', this.multiRead())],
      [2, () => this.setWatches()],
      [6, () => this.addWatch()],
      [4, () => requestSpec('checkWatches', { path: this.nonNullPath(), type: this.watcherType() })],
      [5, () => requestSpec('removeWatches', { path: this.nonNullPath(), type: this.watcherType() })],
      [2, () => requestSpec('whoAmI', null)],
      [1, () => requestSpec('ping', null)],
    ];
  }

  private create() {
    return { path: this.createPath(), data: this.data(), acl: this.acl(), flags: this.flags(this.commonFlags()) };
  }

  private multi(): MultiStep[] {
    if (this.coinFlip()) return this.likelyMulti();
    return Array.from({ length: this.random.integer(6) }, () => this.multiStep());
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
    const create = { ...this.create(), acl: this.acl() ?? [] };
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

  private readRequest(operation: 'exists' | 'getData' | 'getChildren' | 'getChildren2'): RequestSpec {
    const path = this.path();
    return requestSpec(operation, { path, watch: path !== null && this.coinFlip() });
  }

  private setWatches(): RequestSpec {
    const samplePaths = (): string[] => hotPaths.filter(() => this.random.withProbability(0.2));
    const standard = {
      relativeZxid: { zxidBack: this.random.integer(6) },
      dataWatches: samplePaths(),
      existWatches: samplePaths(),
      childWatches: samplePaths(),
    };
    if (this.coinFlip()) return requestSpec('setWatches', standard);
    return requestSpec('setWatches2', {
      ...standard,
      persistentWatches: samplePaths(),
      persistentRecursiveWatches: samplePaths(),
    });
  }

  private addWatch(): RequestSpec {
    const mode = this.pick(this.random.withProbability(0.9) ? [0, 1] : [-1, 2]);
    return requestSpec('addWatch', { path: this.nonNullPath(), mode });
  }

  /** Generates an unknown opcode, a `check` outside a multi, or a truncated body. */
  private malformedRequest(): RequestSpec {
    if (this.random.withProbability(0.3)) {
      return {
        operation: null,
        opcode: this.pick([0, 10, 13, 23, 99, 108, -1, -3, 2 ** 31 - 1]),
        body: Buffer.alloc(0),
      };
    }
    const opcode = this.pick([3, 4, 6, 8, 9, 12, 14, 17, 18, 22, 101, 103, 104, 105, 106]);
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
    return this.random.withProbability(0.95) ? 1 + this.random.integer(5) : this.pick([0, -1, 6]);
  }

  private coinFlip(): boolean {
    return this.random.withProbability(0.5);
  }

  private pick<T>(values: readonly T[]): T {
    return values[this.random.integer(values.length)] as T;
  }
}

const singleRequestStep = (slot: Slot, request: RequestSpec): Step => ({ kind: 'requests', slot, requests: [request] });

const OPEN_ACL: readonly ACL[] = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];
