/** A leader and a learner on two simulated machines, with their databases and the connection between them. */
import { Buffer } from 'node:buffer';
import { DataTree } from '#01-data-model/data-tree.js';
import { sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, encodeTransaction } from '#06-network-protocol/txn.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { sendSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { Epochs } from '#29-zab/epochs.js';
import type { QuorumChannel } from '#29-zab/quorum-channel.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import {
  applyTransaction,
  type Database,
  type DatabaseSettings,
  openDatabase,
  type TreeAndSessions,
} from '#32-storage/database.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { connectChannelPair } from '#testing/fixtures/channel-pair.js';
import { encodeRawPacket } from '#testing/fixtures/raw-packets.js';
import { OPEN_ACL } from '#testing/fixtures/sample-log.js';
import { withDisplayName } from '../runner/report/format-value.js';

/** Parses a zxid such as `2.3`, the third transaction of epoch 2. */
export function at(name: string): Zxid {
  const [epoch = '', counter = ''] = name.split('.');
  return zxid((BigInt(epoch) << 32n) + BigInt(counter));
}

export const nameOf = (id: Zxid): string => `${id >> 32n}.${id & 0xffff_ffffn}`;

/** A transaction that creates a node named after its zxid: `/2.3`. */
export function txn(name: string): LoggedTxn {
  const id = at(name);
  const header = { clientId: sessionId(1n), cxid: 1, zxid: id, time: 0, type: OpCode.create };
  const record = { path: `/${name}`, data: Buffer.alloc(0), acl: OPEN_ACL, ephemeral: false, parentCVersion: 1 };
  const bytes = encodeTransaction({ header, body: { type: OpCode.create, record }, digest: null });
  return withDisplayName({ zxid: id, bytes }, name);
}

export const namesOf = (txns: readonly LoggedTxn[]): string => txns.map(({ zxid: id }) => nameOf(id)).join(' ');

const SETTINGS: DatabaseSettings = {
  ...withDefaults({ dataDir: '/data', clientPort: 2181, preAllocSizeBytes: 0x1000 }),
  maxElementBytes: 0x1_0000,
};
const DATA_DIR = '/data/version-2';
/** The leader's epoch, which the learner has accepted. */
export const EPOCH = 2n;
/** Slow enough that an ACK which does not wait for the fsync reaches the leader first. */
const SLOW_DISK_MS = [50, 60] as const;

export interface Learner {
  readonly database: Database;
  readonly epochs: Epochs;
  readonly world: SimulatedMachine['world'];
}

export class SyncPair {
  readonly simulation: Simulation;
  /** Each side's end of the connection. */
  readonly leader: QuorumChannel;
  readonly learner: QuorumChannel;
  /** The packets in both directions. */
  readonly transcript: QuorumTranscript;

  private constructor(
    transcript: QuorumTranscript,
    { simulation, leader, learner }: Awaited<ReturnType<typeof connectChannelPair>>,
  ) {
    this.transcript = transcript;
    this.simulation = simulation;
    this.leader = withDisplayName(leader, 'the connection to the learner');
    this.learner = withDisplayName(learner, 'the connection to the leader');
    learner.setMaxPacketBytes(Number.MAX_SAFE_INTEGER);
  }

  static async create(): Promise<SyncPair> {
    const simulation = new Simulation({ seed: 1 });
    const transcript = new QuorumTranscript(simulation, 2888);
    return new SyncPair(transcript, await connectChannelPair(simulation));
  }

  /** The packets that the leader has sent, such as `PROPOSAL 2.3`. */
  get sent(): string[] {
    return this.transcript.entries.filter(({ from }) => from === 'leader').map(({ text }) => withNames(text));
  }

  /** A server with these transactions in its log, all of them committed. */
  async open(machine: 'leader' | 'learner', history: string): Promise<Database> {
    const { world } = this.simulation.machine(machine);
    const database = await this.simulation.settle(openDatabase(world, SETTINGS));
    for (const name of history.split(' ').filter(Boolean)) {
      const logged = txn(name);
      database.appendSerialized(logged);
      database.applyCommitted(logged, decodeTransaction(logged.bytes));
    }
    database.commitNow();
    return withDisplayName(database, `a database with ${history || 'nothing'}`);
  }

  /** A learner with current epoch 1 that has accepted epoch 2. */
  async openLearner(history: string): Promise<Learner> {
    const { world, disk } = this.simulation.machine('learner');
    const database = await this.open('learner', history);
    const epochs = Epochs.load(world, DATA_DIR, at(history.split(' ').at(-1) || '0.0'));
    epochs.setAccepted(EPOCH);
    disk.faults.syncMs = SLOW_DISK_MS;
    return withDisplayName({ database, epochs, world }, `a server with ${history || 'nothing'}`);
  }

  /** Cuts the learner's power after this many disk operations, and resolves then. */
  failAfter(steps: number): Promise<void> {
    const machine = this.simulation.machine('learner');
    let done = 0;
    return new Promise((resolve) => {
      const stopListening = this.simulation.onEvent((event) => {
        if (!('path' in event) || event.machine !== machine.name || ++done < steps) return;
        stopListening();
        machine.crash();
        resolve();
      });
    });
  }

  /**
   * Cuts the learner's power if it is still running, and restarts it.
   * @returns the recovered state
   */
  async restartAfterPowerLoss(): Promise<Pick<Learner, 'database' | 'epochs'>> {
    const machine = this.simulation.machine('learner');
    if (machine.isRunning) machine.crash();
    machine.restart();
    const database = await this.simulation.settle(openDatabase(machine.world, SETTINGS));
    return { database, epochs: Epochs.load(machine.world, DATA_DIR, database.lastLoggedZxid) };
  }
}

/** `1.1 1.2, in epoch 1` */
export function formatLearner({ database, epochs }: Pick<Learner, 'database' | 'epochs'>): string {
  return `${nodesOf(database) || 'nothing'}, in epoch ${epochs.current}`;
}

/** Lists the applied transactions. */
export const nodesOf = ({ tree }: Pick<TreeAndSessions, 'tree'>): string =>
  [...tree.require('/').children]
    .filter((name) => name.includes('.'))
    .sort()
    .join(' ');

const withNames = (text: string): string =>
  text.replace(/0x([0-9a-f]+)/g, (_, digits: string) => nameOf(zxid(BigInt(`0x${digits}`)))).replace(/ create .*/, '');

// ------------------------------------------------------------------------------------------------ the leader's packets

/**
 * Sends a packet that is described as `DIFF`, `TRUNC 1.2`, `SNAP 1.3 with 1.1 1.2 1.3 2.1`, `PROPOSAL 2.1`, `COMMIT
 * 2.1`, `INFORM 2.1`, `NEWLEADER`, `UPTODATE` or `PING`.
 */
export async function sendPacket(channel: QuorumChannel, description: string): Promise<void> {
  const [type = '', name = '', , ...inTree] = description.split(' ');
  const number = name === '' ? epochZxid(EPOCH) : at(name);
  const bytes = ['PROPOSAL', 'INFORM'].includes(type) ? txn(name).bytes : null;
  channel.send(encodeRawPacket(TYPES[type] as number, number, bytes));
  if (type === 'SNAP') await sendSnapshot(channel, treeOf(inTree));
}

const TYPES = Object.fromEntries(Object.entries(PacketType).map(([name, type]) => [name.toUpperCase(), type]));

function treeOf(names: readonly string[]): TreeAndSessions {
  const data = { tree: DataTree.fresh({ extendedTypes: true, digest: true }), sessionTimeoutsMs: new Map() };
  for (const name of names) applyTransaction(data, decodeTransaction(txn(name).bytes));
  return data;
}
