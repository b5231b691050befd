/**
 * Restart checks for lab 01. A fuzzy snapshot is written while clients keep writing, so it captures different nodes at
 * different times. The server is then killed and restarted: it loads the snapshot and replays the log from where the
 * snapshot started. Every node must end up as it was before the restart.
 */

import type { Stat } from '#05-jute/records/data.js';
import { hex } from '#06-network-protocol/ids.js';
import { opCodeName } from '#06-network-protocol/opcodes.js';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { parseLogName } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { shuffled } from '#runtime/shuffled.js';
import type { NodeView } from '#simulator/cluster/server/data-views.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { formatField, pick } from './grade-clients.js';

/** A snapshot starts after between half this many and this many transactions. */
const SNAP_COUNT = 60;
/** Too large for one disk write, so the nodes before and after such a node are captured at different times. */
const LARGE_BYTES = 300_000;
const EARLY = ['/early0', '/early1', '/early2'];
const LATE = ['/late0', '/late1', '/late2'];
/** The snapshot's first write holds its parent, whose children never change otherwise. The node itself comes last. */
const ONLY_CHILD = '/large0/only';

export type Workload = (stage: WorkloadContext) => Promise<void>;

interface WorkloadContext {
  readonly attempt: SimulatedAttempt;
  /** The writers. Each may own ephemeral nodes under all six parents. */
  readonly clients: readonly ZooKeeper[];
  isSnapshotStarted(): boolean;
  isSnapshotPartlyWritten(): boolean;
  isSnapshotDone(): boolean;
}

export async function expectSameTreeAfterRestart(attempt: SimulatedAttempt, workload: Workload): Promise<void> {
  const zoo = attempt.server({ config: { snapCount: SNAP_COUNT, dataLogDir: '/datalog' } });
  // The log has a disk of its own, so that writes stay fast while the snapshot is slow.
  zoo.machine.disk.mount('/datalog');
  let snapshot: 'none' | 'begun' | 'done' = 'none';
  let isPartlyWritten = false;
  await zoo.settle(zoo.start());
  const clients = await zoo.settle(Promise.all(['alice', 'bob', 'carol'].map((name) => zoo.connect(name))));
  const [alice] = clients as [ZooKeeper];
  for (const path of [...EARLY, '/large0', '/large1', '/large2', ...LATE]) {
    await zoo.settle(alice.create(path, path.startsWith('/large') ? new Uint8Array(LARGE_BYTES) : ''));
  }
  attempt.record(`alice has created ${EARLY.join(', ')}, three large nodes, and then ${LATE.join(', ')}`);
  zoo.machine.disk.faults.writeMs = [10, 40];
  // Track only the first snapshot. A second may start immediately, but is incomplete when the server is killed.
  zoo.simulation.onEvent((event) => {
    if (snapshot === 'none' && event.kind === 'create' && event.path.includes('unfinished.snapshot')) {
      snapshot = 'begun';
      attempt.record('a snapshot starts');
    }
    if (event.kind === 'write' && event.path.includes('unfinished.snapshot')) isPartlyWritten = true;
    if (snapshot === 'begun' && event.kind === 'rename' && event.path.includes('unfinished.snapshot')) {
      snapshot = 'done';
      attempt.record('the snapshot completes');
    }
  });
  await workload({
    attempt,
    clients,
    isSnapshotStarted: () => snapshot !== 'none',
    isSnapshotPartlyWritten: () => isPartlyWritten,
    isSnapshotDone: () => snapshot === 'done',
  });
  const before = zoo.nodes();
  attempt.record('the server is killed and restarts: it loads the snapshot and replays the log on top of it');
  await zoo.settle(zoo.restart());
  compare(attempt, before, zoo.nodes());
}

/** All clients create, update and delete nodes under all six parents, in bursts, until the snapshot completes. */
export async function busyWriters({
  attempt,
  clients,
  isSnapshotPartlyWritten,
  isSnapshotDone,
}: WorkloadContext): Promise<void> {
  const { zoo, random } = attempt;
  const [alice] = clients as [ZooKeeper];
  await zoo.settle(alice.create(ONLY_CHILD));
  let hasOnlyChild = true;
  for (let burst = 0; burst < MAX_BURSTS && !isSnapshotDone(); burst++) {
    // Under a busy parent, a later write would repair the pzxid that the replay of such a delete missed.
    if (hasOnlyChild && isSnapshotPartlyWritten()) {
      attempt.record(`alice deletes ${ONLY_CHILD}. The snapshot has its parent already, and will not have the node`);
      await zoo.settle(alice.delete(ONLY_CHILD));
      hasOnlyChild = false;
    }
    const requests: Promise<unknown>[] = [];
    for (const client of clients) for (let i = 0; i < 3; i++) requests.push(write(client));
    await zoo.settle(Promise.allSettled(requests));
    await zoo.simulation.runFor(1);
  }
  if (!isSnapshotDone()) throw new Error('no snapshot was taken');

  function write(client: ZooKeeper): Promise<unknown> {
    const parent = pick(random, [...EARLY, ...LATE]);
    const path = `${parent}/${pick(random, ['a', 'b', 'c'])}`;
    switch (random.integer(6)) {
      case 0:
        return client.setData(path, 'x'.repeat(random.integer(5)));
      case 1:
        return client.setData(parent, 'x'.repeat(random.integer(5)));
      case 2:
        return client.setACL(path, OPEN_ACL_UNSAFE);
      case 3:
      case 4:
        return client.create(path);
      default:
        return client.delete(path);
    }
  }
}

/** Closes sessions one after another during the snapshot. Each owns a node under all six parents. */
export async function closingSessions({
  attempt,
  clients,
  isSnapshotStarted,
  isSnapshotDone,
}: WorkloadContext): Promise<void> {
  const { zoo, random } = attempt;
  const [alice, ...others] = clients as [ZooKeeper, ...ZooKeeper[]];
  const parents = [...EARLY, ...LATE];
  for (const [index, client] of others.entries()) {
    for (const parent of shuffled(parents, random)) {
      await zoo.settle(client.create(`${parent}/worker${index}`, '', { mode: CreateMode.ephemeral }));
    }
  }
  for (let i = 0; !isSnapshotStarted() && i < SNAP_COUNT; i++) await zoo.settle(alice.setData('/early0', ''));
  if (!isSnapshotStarted()) throw new Error('no snapshot was started');
  for (const client of others) {
    await zoo.simulation.runFor(1 + random.integer(15));
    attempt.record('a client that owns a node under each of the six parents closes its session');
    await zoo.settle(client.close());
  }
  await zoo.simulation.runUntil(isSnapshotDone);
}

const MAX_BURSTS = 400;

function compare(attempt: SimulatedAttempt, before: readonly NodeView[], after: readonly NodeView[]): void {
  const paths = (nodes: readonly NodeView[]): string[] => nodes.map(({ path }) => path);
  const durable = attempt.safety('committed-writes-survive');
  durable.equal(paths(after), paths(before), 'the paths after the restart');
  for (const [index, { path, stat, data }] of before.entries()) {
    const now = after[index] as NodeView;
    const mismatched = (Object.keys(stat) as (keyof Stat)[]).filter((name) => stat[name] !== now.stat[name]);
    const text = (fields: Stat): string => mismatched.map((name) => `${name} ${formatField(fields[name])}`).join(', ');
    if (mismatched.length > 0) {
      const detail = mismatched.includes('pzxid') ? ` (transaction ${transaction(attempt, stat.pzxid)})` : '';
      durable.fail(text(stat) + detail, text(now.stat), `the Stat of ${path} after the restart`);
    }
    durable.equal(now.data?.length, data?.length, `the data of ${path} after the restart`);
  }
}

/** Describes a transaction in the log, such as `0x4e was delete /late1/b`. */
function transaction({ zoo }: SimulatedAttempt, zxid: bigint): string {
  const { disk } = zoo.machine;
  for (const { path } of zoo.dataFiles()) {
    const bytes = parseLogName(path.slice(path.lastIndexOf('/') + 1)) ? disk.currentBytes(path) : null;
    if (bytes === null) continue;
    for (const { transaction: txn } of readTxnLog(bufferSource(path, bytes))) {
      if (txn.header.zxid !== zxid) continue;
      const { type, record } = txn.body;
      const subject = record !== null && 'path' in record ? record.path : `of session 0x${hex(txn.header.clientId)}`;
      return `0x${hex(zxid)} was ${opCodeName(type)} ${subject}`;
    }
  }
  return `0x${hex(zxid)}`;
}
