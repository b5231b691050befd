/** A leader and a learner on two simulated machines, with their databases and the connection between them. */
import { Buffer } from 'node:buffer';
import { sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, encodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { Epochs } from '#29-zab/epochs.js';
import { loadEpochs } from '#29-zab/member/load-epochs.js';
import type { DatabaseSettings } from '#32-storage/database/database-settings.js';
import type { Database } from '#32-storage/database.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import type { TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { connectChannelPair } from '#tests/fixtures/channel-pair.js';
import { OPEN_ACL } from '#tests/fixtures/sample-log.js';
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
export const DATA_DIR = '/data/version-2';
/** The leader's epoch, which the learner has accepted. */
export const EPOCH = 2n;
/** Slow enough that an ACK which does not wait for the fsync reaches the leader first. */
const SLOW_DISK_MS = [50, 60] as const;

export interface Learner {
  readonly database: Database;
  readonly epochs: Epochs;
  readonly world: SimulatedMachine['world'];
}

type Side = 'leader' | 'learner';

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

  /** The packets that one side has sent, such as `PROPOSAL 2.3`. */
  sentBy(side: Side): string[] {
    return this.transcript.entries.filter(({ from }) => from === side).map(({ text }) => withNames(text));
  }

  open(side: Side, history: string): Promise<Database> {
    return openWithHistory(this.simulation, side, history);
  }

  openLearner(history: string): Promise<Learner> {
    return openLearner(this.simulation, history);
  }

  /** Cuts the learner's power after this many disk operations, and resolves then, unless it has been cut before. */
  failAfter(steps: number): Promise<void> {
    const machine = this.simulation.machine('learner');
    let done = 0;
    return new Promise((resolve) => {
      const stopListening = this.simulation.onEvent((event) => {
        if (event.kind === 'crash') stopListening();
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
  restartAfterPowerLoss(): Promise<Pick<Learner, 'database' | 'epochs'>> {
    const machine = this.simulation.machine('learner');
    if (machine.isRunning) machine.crash();
    machine.restart();
    return recoverLearner(this.simulation);
  }
}

/** A database with these transactions in its log, all of them committed. */
async function openWithHistory(simulation: Simulation, side: Side, history: string): Promise<Database> {
  const database = await simulation.settle(openDatabase(simulation.machine(side).world, SETTINGS));
  for (const name of history.split(' ').filter(Boolean)) {
    const logged = txn(name);
    database.appendSerialized(logged);
    database.applyCommitted(logged, decodeTransaction(logged.bytes));
  }
  database.commitNow();
  return withDisplayName(database, `a database with ${history || 'nothing'}`);
}

/** A learner that has accepted `EPOCH`. Its current epoch is that of its last transaction. */
export async function openLearner(simulation: Simulation, history: string): Promise<Learner> {
  const { world, disk } = simulation.machine('learner');
  const database = await openWithHistory(simulation, 'learner', history);
  const epochs = loadEpochs(world, DATA_DIR, database.lastAppendedZxid);
  epochs.setAccepted(EPOCH);
  disk.faults.syncMs = SLOW_DISK_MS;
  return withDisplayName({ database, epochs, world }, `a server with ${history || 'nothing'}`);
}

/** @throws {EpochFileError} (as a rejection) if the learner refuses to start */
export async function recoverLearner(simulation: Simulation): Promise<Pick<Learner, 'database' | 'epochs'>> {
  const { world } = simulation.machine('learner');
  const database = await simulation.settle(openDatabase(world, SETTINGS));
  return { database, epochs: loadEpochs(world, DATA_DIR, database.lastAppendedZxid) };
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
