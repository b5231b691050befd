/**
 * A client workload that verifies durability. It records which writes it sent and which were acknowledged, and after
 * every connection loss it compares that record with the server's tree.
 *
 * It is the only writer below its root. The server must therefore have applied all acknowledged writes, followed by a
 * prefix of the unacknowledged ones, which may be empty or complete. Any other state means that a write was lost,
 * invented, duplicated or reordered.
 */
import type { Clock, Random } from '#00-introduction/world.js';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { ZooKeeper } from '#simulator/cluster/server/simulated-server.js';

/** The observed state cannot be explained by the writes that were sent. */
export class GuaranteeViolation extends Error {
  override readonly name = 'GuaranteeViolation';
}

/** One write request; a multi if it has several steps. */
type Write = readonly Step[];

type Step =
  | { readonly op: 'create' | 'setData'; readonly path: string; readonly data: string }
  | { readonly op: 'delete'; readonly path: string };

interface ExpectedNode {
  readonly data: string;
  readonly version: number;
  readonly czxid: ZxidRange;
  readonly mzxid: ZxidRange;
}

/** Inclusive bounds, which are equal once a reply has revealed the zxid. */
type ZxidRange = readonly [bigint, bigint];

interface ExpectedTree {
  readonly nodes: ReadonlyMap<string, ExpectedNode>;
  /** The number of creates and deletes of the root's children. */
  readonly childChanges: number;
}

/** The stats in a reply, with their paths. */
type Stats = readonly (readonly [string, Stat])[];

const NAMES = ['a', 'b', 'c', 'd', 'e'];
const MAX_BURST_SIZE = 8;
const MAX_PAUSE_MS = 20;
const DEFAULT_MAX_DATA_BYTES = 1500;

export class DurabilityWorkload {
  /** The number of acknowledged writes. */
  acknowledged = 0;
  /** The number of writes that got no reply, and how many of those were applied anyway. */
  unacknowledged = 0;
  appliedUnacknowledged = 0;
  private readonly zooKeeper: ZooKeeper;
  private readonly root: string;
  private readonly random: Random;
  private readonly clock: Clock;
  private readonly maxDataBytes: number;
  /** The result of all acknowledged writes. */
  private confirmed: ExpectedTree = { nodes: new Map(), childChanges: 0 };
  /** Writes that got no reply, so their outcome is unknown. */
  private indeterminate: Write[] = [];
  private lastZxid = 0n;
  private count = 0;

  /**
   * @param root a path that no other client writes to; the workload creates it
   * @param random chooses the writes
   * @param clock the clock of the client's machine
   * @param maxDataBytes the maximum data size; for comparison, a disk sector has 512 bytes
   */
  constructor(zooKeeper: ZooKeeper, root: string, random: Random, clock: Clock, maxDataBytes = DEFAULT_MAX_DATA_BYTES) {
    this.zooKeeper = zooKeeper;
    this.root = root;
    this.random = random;
    this.clock = clock;
    this.maxDataBytes = maxDataBytes;
  }

  /**
   * Sends `writes` writes in pipelined bursts.
   * @throws {GuaranteeViolation} (as a rejection)
   * @throws {KeeperException} on any error other than ConnectionLoss
   */
  async run(writes: number): Promise<void> {
    await retryOnConnectionLoss(() => this.createRoot());
    for (const endCount = this.count + writes; this.count < endCount; ) {
      await this.burst(Math.min(endCount - this.count, 1 + this.random.integer(MAX_BURST_SIZE)));
      await new Promise<void>((resolve) => this.clock.schedule(this.random.integer(MAX_PAUSE_MS), resolve));
    }
    await this.verify();
  }

  /**
   * Compares the server's tree with the expected one.
   * @throws {GuaranteeViolation} (as a rejection)
   */
  async verify(): Promise<void> {
    await retryOnConnectionLoss(async () => {
      // A barrier: once this write is acknowledged, no earlier one is still in flight.
      await this.zooKeeper.setData(this.root, '');
      const actual = await this.readTree();
      const { length } = this.indeterminate;
      for (let appliedCount = 0; appliedCount <= length; appliedCount++) {
        const expected = this.indeterminate
          .slice(0, appliedCount)
          .reduce((tree, write) => applyWrite(tree, write, this.lastZxid), this.confirmed);
        if (!this.matchesExpected(actual, expected)) continue;
        this.confirmed = actual;
        this.indeterminate = [];
        this.unacknowledged += length;
        this.appliedUnacknowledged += appliedCount;
        return;
      }
      throw new GuaranteeViolation(this.describe(actual));
    });
  }

  private async createRoot(): Promise<void> {
    try {
      await this.zooKeeper.create(this.root);
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
    }
  }

  /** Pipelines several writes, and reads back the results of some. */
  private async burst(size: number): Promise<void> {
    const writes: Write[] = [];
    const replies: Promise<Stats>[] = [];
    const reads: Promise<void>[] = [];
    let planned = this.confirmed;
    for (let i = 0; i < size; i++) {
      const write = this.randomWrite(planned);
      planned = applyWrite(planned, write, this.lastZxid);
      this.count++;
      writes.push(write);
      replies.push(this.send(write));
      if (this.random.integer(4) === 0) reads.push(this.readBack(planned));
    }
    // Await both together: a read may fail while a write is still in flight.
    const [writeResults, readResults] = await Promise.all([Promise.allSettled(replies), Promise.allSettled(reads)]);
    for (const [i, result] of writeResults.entries()) {
      const write = writes[i] as Write;
      if (result.status === 'fulfilled') this.recordAck(write, result.value);
      else this.recordConnectionLoss(write, result.reason);
    }
    for (const result of readResults) {
      if (result.status === 'rejected' && !hasErrorCode(result.reason, ErrorCode.ConnectionLoss)) throw result.reason;
    }
    if (this.indeterminate.length > 0) await this.verify();
  }

  private send(write: Write): Promise<Stats> {
    const [first] = write;
    return first && write.length === 1 ? this.sendStep(first) : this.sendMulti(write);
  }

  private async sendStep(step: Step): Promise<Stats> {
    if (step.op === 'create') return [[step.path, (await this.zooKeeper.createWithStat(step.path, step.data)).stat]];
    if (step.op === 'setData') return [[step.path, await this.zooKeeper.setData(step.path, step.data)]];
    await this.zooKeeper.delete(step.path);
    return [];
  }

  private async sendMulti(steps: Write): Promise<Stats> {
    const results = await this.zooKeeper.multi(steps);
    return results.flatMap((result, i) => (result.op === 'setData' ? [[(steps[i] as Step).path, result.stat]] : []));
  }

  private recordAck(write: Write, stats: Stats): void {
    if (this.indeterminate.length > 0)
      throw new GuaranteeViolation(`${this.root}: a write was acknowledged although the previous one got no reply`);
    this.acknowledged++;
    this.confirmed = applyWrite(this.confirmed, write, this.lastZxid);
    for (const [path, stat] of stats) this.recordStat(path, stat);
    this.lastZxid = stats[0]?.[1].mzxid ?? this.lastZxid;
  }

  private recordConnectionLoss(write: Write, reason: unknown): void {
    if (!hasErrorCode(reason, ErrorCode.ConnectionLoss)) throw reason;
    this.indeterminate.push(write);
  }

  private recordStat(path: string, stat: Stat): void {
    const node = this.confirmed.nodes.get(path);
    const matchesExpected =
      node !== undefined &&
      node.version === stat.version &&
      isInRange(stat.czxid, node.czxid) &&
      isInRange(stat.mzxid, node.mzxid);
    if (!matchesExpected) throw new GuaranteeViolation(`${path}: the reply to a write has an impossible stat`);
    const nodes = new Map(this.confirmed.nodes).set(path, {
      ...node,
      czxid: exactZxid(stat.czxid),
      mzxid: exactZxid(stat.mzxid),
    });
    this.confirmed = { ...this.confirmed, nodes };
  }

  /** Checks read-your-writes. */
  private async readBack(planned: ExpectedTree): Promise<void> {
    for (const [path, { data, version }] of planned.nodes) {
      const actual = await this.zooKeeper.getData(path);
      if (actual.data?.toString() !== data || actual.stat.version !== version)
        throw new GuaranteeViolation(`${path}: read ${actual.data?.toString()} right after writing ${data}`);
      return;
    }
  }

  private async readTree(): Promise<ExpectedTree> {
    const { children, stat } = await this.zooKeeper.getChildren(this.root);
    const paths = children.map((name) => `${this.root}/${name}`).sort();
    const actual = await Promise.all(paths.map((path) => this.zooKeeper.getData(path)));
    const nodes = actual.map(({ data, stat: { version, czxid, mzxid } }, i): [string, ExpectedNode] => {
      return [paths[i] as string, { data: String(data), version, czxid: exactZxid(czxid), mzxid: exactZxid(mzxid) }];
    });
    return { nodes: new Map(nodes), childChanges: stat.cversion };
  }

  private matchesExpected(actual: ExpectedTree, expected: ExpectedTree): boolean {
    if (actual.childChanges !== expected.childChanges || actual.nodes.size !== expected.nodes.size) return false;
    return [...actual.nodes].every(([path, { data, version, czxid, mzxid }]) => {
      const node = expected.nodes.get(path);
      return (
        node !== undefined &&
        node.data === data &&
        node.version === version &&
        isInRange(czxid[0], node.czxid) &&
        isInRange(mzxid[0], node.mzxid)
      );
    });
  }

  private randomWrite({ nodes }: ExpectedTree): Write {
    const steps: Step[] = [];
    const names = [...NAMES];
    for (let remaining = this.random.integer(5) === 0 ? 2 : 1; remaining > 0; remaining--) {
      const [name] = names.splice(this.random.integer(names.length), 1);
      const path = `${this.root}/${name}`;
      const data = this.randomData(steps.length);
      if (!nodes.has(path)) steps.push({ op: 'create', path, data });
      else if (this.random.integer(3) === 0) steps.push({ op: 'delete', path });
      else steps.push({ op: 'setData', path, data });
    }
    return steps;
  }

  /** Unique, and occasionally long. */
  private randomData(step: number): string {
    const text = `${this.count}.${step}`;
    return this.random.integer(4) === 0 ? text.padEnd(this.random.integer(this.maxDataBytes), '-') : text;
  }

  private describe(actual: ExpectedTree): string {
    const writes = this.indeterminate.map((steps) => steps.map((step) => `${step.op} ${step.path}`).join(' + '));
    return (
      `${this.root}: the server has ${formatTree(actual)}. The acknowledged writes produce ${formatTree(this.confirmed)}, ` +
      `and the unacknowledged writes were, in order: ${writes.join(', ') || 'none'}.`
    );
  }
}

/** Retries the operation for as long as it fails with ConnectionLoss. */
export async function retryOnConnectionLoss<T>(operation: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await operation();
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.ConnectionLoss)) throw error;
    }
  }
}

function hasErrorCode(error: unknown, code: ErrorCode): boolean {
  return error instanceof KeeperException && error.code === code;
}

const exactZxid = (zxid: bigint): ZxidRange => [zxid, zxid];
const isInRange = (zxid: bigint, [min, max]: ZxidRange): boolean => zxid >= min && zxid <= max;
const MAX_ZXID = 2n ** 63n - 1n;

/** The expected tree after a write whose zxid is greater than `afterZxid`. */
function applyWrite(tree: ExpectedTree, steps: Write, afterZxid: bigint): ExpectedTree {
  const nodes = new Map(tree.nodes);
  const later: ZxidRange = [afterZxid + 1n, MAX_ZXID];
  let { childChanges } = tree;
  for (const step of steps) {
    if (step.op !== 'setData') childChanges++;
    const before = nodes.get(step.path);
    if (step.op === 'delete') nodes.delete(step.path);
    else if (before) nodes.set(step.path, { ...before, data: step.data, version: before.version + 1, mzxid: later });
    else nodes.set(step.path, { data: step.data, version: 0, czxid: later, mzxid: later });
  }
  return { nodes, childChanges };
}

function formatTree({ nodes, childChanges }: ExpectedTree): string {
  const texts = [...nodes].map(([path, { data, version, czxid, mzxid }]) => {
    return `${path}=${data.replace(/-+$/, '…')} version ${version} czxid ${formatRange(czxid)} mzxid ${formatRange(mzxid)}`;
  });
  return `[${texts.join(', ')}] after ${childChanges} creates and deletes`;
}

const formatRange = ([min, max]: ZxidRange): string => (min === max ? `${min}` : `${min} or more`);
