/** The client workload of the simulated checks, and a model of the Stat that it should see. */

import type { Stat } from '#05-jute/records/data.js';
import { hex } from '#06-network-protocol/ids.js';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode, isEphemeral, isSequential, isTtl } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

/** The Stat fields except the two timestamps. */
type StatFields = { -readonly [name in Exclude<keyof Stat, 'ctime' | 'mtime'>]: Stat[name] };

const MODES = [
  CreateMode.persistent,
  CreateMode.persistent,
  CreateMode.persistentSequential,
  CreateMode.ephemeral,
  CreateMode.ephemeralSequential,
  CreateMode.container,
  CreateMode.persistentWithTtl,
];
const MODE_NAMES = Object.fromEntries(Object.entries(CreateMode).map(([name, mode]) => [mode, name]));
const DATA = [null, '', 'batch=100', 'batch=200'];

/** Runs random operations from one client, and compares every Stat that it receives with the model. */
export async function randomOperations(attempt: SimulatedAttempt, count: number): Promise<void> {
  const { zoo, random } = attempt;
  const client = await zoo.settle(zoo.connect('alice'));
  const model = new StatModel(attempt, client);
  for (let i = 0; i < count; i++) {
    const leaf = model.randomPath((_, { numChildren }) => numChildren === 0);
    switch (random.integer(5)) {
      case 0:
      case 1:
        await model.create(pick(random, MODES), pick(random, DATA));
        break;
      case 2:
        if (leaf) await model.delete(leaf);
        break;
      case 3:
        if (leaf) await model.setData(leaf, pick(random, DATA));
        break;
      default:
        if (leaf) await model.setAcl(leaf);
    }
  }
  await model.checkAll();
}

/** Issues requests and tracks the expected Stat of every node. */
class StatModel {
  private readonly attempt: SimulatedAttempt;
  private readonly client: ZooKeeper;
  private readonly nodes = new Map<string, StatFields>();
  /** The paths of ephemeral nodes, which cannot have children. */
  private readonly childless = new Set<string>();
  private creates = 0;

  constructor(attempt: SimulatedAttempt, client: ZooKeeper) {
    this.attempt = attempt;
    this.client = client;
  }

  randomPath(predicate: (path: string, fields: StatFields) => boolean): string | undefined {
    const paths = [...this.nodes].filter(([path, fields]) => predicate(path, fields)).map(([path]) => path);
    return paths.length === 0 ? undefined : pick(this.attempt.random, paths);
  }

  async create(mode: CreateMode, data: string | null): Promise<void> {
    const { zoo } = this.attempt;
    const parent = this.randomPath((path) => !this.childless.has(path)) ?? '';
    const requestedPath = `${parent}/n${++this.creates}${isSequential(mode) ? '-' : ''}`;
    const options = isTtl(mode) ? { mode, ttlMs: 1_000_000 } : { mode };
    const { path, stat } = await zoo.settle(this.client.createWithStat(requestedPath, data, options));
    if (isEphemeral(mode)) this.childless.add(path);
    const zxid = this.lastZxid;
    this.nodes.set(path, {
      czxid: zxid,
      mzxid: zxid,
      pzxid: zxid,
      version: 0,
      cversion: 0,
      aversion: 0,
      numChildren: 0,
      ephemeralOwner: isEphemeral(mode) ? this.client.sessionId : (0n as Stat['ephemeralOwner']),
      dataLength: data?.length ?? 0,
    });
    this.childrenChanged(path, 1);
    this.compare(path, stat, `after its create (${MODE_NAMES[mode]})`);
    await this.check(parent, `after the create of ${path}`);
  }

  async delete(path: string): Promise<void> {
    await this.attempt.zoo.settle(this.client.delete(path));
    this.nodes.delete(path);
    this.childrenChanged(path, -1);
    await this.check(parentOf(path), `after the delete of ${path}`);
  }

  async setData(path: string, data: string | null): Promise<void> {
    const stat = await this.attempt.zoo.settle(this.client.setData(path, data));
    const fields = this.nodes.get(path) as StatFields;
    fields.version++;
    fields.mzxid = this.lastZxid;
    fields.dataLength = data?.length ?? 0;
    this.compare(path, stat, `after setData to ${data === null ? 'null' : `'${data}'`}`);
    await this.check(parentOf(path), `after setData of ${path}`);
  }

  async setAcl(path: string): Promise<void> {
    const stat = await this.attempt.zoo.settle(this.client.setACL(path, OPEN_ACL_UNSAFE));
    (this.nodes.get(path) as StatFields).aversion++;
    this.compare(path, stat, 'after setACL');
  }

  async checkAll(): Promise<void> {
    for (const path of this.nodes.keys()) await this.check(path, 'at the end of the run');
  }

  private get lastZxid(): Stat['czxid'] {
    return this.attempt.zoo.server?.tree.lastProcessedZxid ?? (0n as Stat['czxid']);
  }

  private childrenChanged(path: string, difference: 1 | -1): void {
    const parent = this.nodes.get(parentOf(path));
    if (!parent) return;
    parent.numChildren += difference;
    parent.cversion++;
    parent.pzxid = this.lastZxid;
  }

  private async check(path: string, when: string): Promise<void> {
    if (!this.nodes.has(path)) return;
    const stat = await this.attempt.zoo.settle(this.client.exists(path));
    if (stat === null) this.attempt.fail(`${path} to exist`, 'no node', `${path} ${when}`);
    this.compare(path, stat, when);
  }

  private compare(path: string, stat: Stat, when: string): void {
    const expected = this.nodes.get(path) as StatFields;
    const mismatched = (Object.keys(expected) as (keyof StatFields)[]).filter((name) => stat[name] !== expected[name]);
    if (mismatched.length === 0) return;
    const text = (fields: StatFields): string =>
      mismatched.map((name) => `${name} ${formatField(fields[name])}`).join(', ');
    this.attempt.fail(text(expected), text(stat), `the Stat of ${path} ${when}`);
  }
}

/** Formats zxids and session ids in hex, as the diagram does. */
export const formatField = (value: bigint | number): string =>
  typeof value === 'bigint' ? `0x${hex(value)}` : String(value);

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

export const pick = <T>(random: SeededRandom, items: readonly T[]): T => items[random.integer(items.length)] as T;
