/** Fixtures for the checks: a server's epoch files, and a scripted peer. */
import type { Buffer } from 'node:buffer';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import { ACCEPTED_EPOCH, CURRENT_EPOCH, readEpochFile } from '#20-data-files/epoch-file.js';
import { Epochs } from '#29-zab/epochs.js';
import type { NewEpoch, StateSummary } from '#29-zab/new-epoch.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import { formatQuorumPacket } from '#simulator/cluster/ensemble/quorum-transcript.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { encodeInt, encodeRawPacket } from '#testing/fixtures/raw-packets.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { formatValue, withDisplayName } from '../runner/report/format-value.js';

export const sid = (id: number): ServerId => serverId(BigInt(id));

const ENSEMBLE_TEXT = '3 voters and an observer';

/** Servers 1, 2 and 3 vote, server 4 does not. */
export const ENSEMBLE: QuorumVerifier = withDisplayName(
  parseQuorum(
    [1, 2, 3, 4].map((id) => `server.${id}=zoo${id}:2888:3888:${id < 4 ? 'participant' : 'observer'}`).join('\n'),
    ENSEMBLE_TEXT,
  ),
  ENSEMBLE_TEXT,
);

/** The state of a server with this current epoch, whose last zxid is that many transactions into `inEpoch`. */
export function stateOf(epoch: number, transactions: number, inEpoch = epoch): StateSummary {
  const last = zxid((BigInt(inEpoch) << 32n) + BigInt(transactions));
  const summary = { epoch: BigInt(epoch), zxid: last };
  return withDisplayName(summary, formatState(summary));
}

/** A server's epoch files on a simulated disk. */
export class ServerUnderTest {
  readonly epochs: Epochs;
  private readonly machine: SimulatedMachine;

  constructor(accepted: number, current: number) {
    this.machine = new Simulation({ seed: 1 }).machine('zoo1');
    const { disk } = this.machine.world;
    disk.makeDirectories(DATA_DIR);
    this.epochs = new Epochs(disk, DATA_DIR, { accepted: BigInt(accepted), current: BigInt(current) });
    this.epochs.setAccepted(BigInt(accepted));
    this.epochs.setCurrent(BigInt(current));
    withDisplayName(this.epochs, `accepted epoch ${accepted}, current epoch ${current}`);
  }

  get epochsText(): string {
    const [accepted, current] = [ACCEPTED_EPOCH, CURRENT_EPOCH].map((name) =>
      readEpochFile(this.machine.world.disk, `${DATA_DIR}/${name}`),
    );
    return `accepted ${accepted}, current ${current}`;
  }

  /** Makes the next fsync fail. */
  breakDisk(): void {
    this.machine.disk.faults.failSyncs = 1;
  }

  /** @returns whether anything has failed since `breakDisk` */
  repairDisk(): boolean {
    const { faults } = this.machine.disk;
    const hasFailed = faults.failSyncs === 0;
    faults.failSyncs = 0;
    return hasFailed;
  }

  /** Creates the `NewEpoch` of this server as the elected leader. */
  lead(attempt: Attempt, Class: typeof NewEpoch, own: StateSummary): NewEpoch {
    const leader = { epochs: this.epochs, database: { lastLoggedZxid: own.zxid }, verifier: ENSEMBLE };
    const words = `server 1 of ${ENSEMBLE_TEXT}, with accepted epoch ${this.epochs.accepted} and state ${formatState(own)}`;
    return attempt.construct('newEpoch', Class, withDisplayName(leader, words));
  }
}

const DATA_DIR = '/data';
const formatState = ({ epoch, zxid: last }: StateSummary): string => `(epoch ${epoch}, zxid 0x${hex(last)})`;

/** The other end of a connection. It sends one scripted packet and records those that it receives. */
export class ScriptedPeer {
  readonly received: string[] = [];
  private readonly attempt: Attempt;
  private readonly name: string;
  private readonly scriptedPacket: Buffer;
  private readonly annotate: () => string;

  /** @param annotate returns a note to record with each received packet */
  constructor(attempt: Attempt, name: string, scriptedPacket: Buffer, annotate = (): string => '') {
    this.attempt = attempt;
    this.name = name;
    this.scriptedPacket = scriptedPacket;
    this.annotate = annotate;
  }

  get channel(): { readPacket: () => Promise<QuorumPacket>; send: (bytes: Uint8Array) => void } {
    return withDisplayName(
      {
        readPacket: () => {
          const packet = readPacket(this.scriptedPacket);
          this.attempt.record(`${this.name} sends ${formatQuorumPacket(packet)}${dataText(packet)}`);
          return Promise.resolve(packet);
        },
        send: (bytes: Uint8Array) => {
          const packet = readPacket(bytes as Buffer);
          const text = `${formatQuorumPacket(packet)}${dataText(packet)}${this.annotate()}`;
          this.attempt.record(`${this.name} receives ${text}`);
          this.received.push(text);
        },
      },
      `the connection to ${this.name}`,
    );
  }
}

const readPacket = (bytes: Buffer): QuorumPacket => QuorumPacket.read(new BinaryInputArchive(bytes));

/** Every payload in the discovery phase is one integer. */
const dataText = ({ data }: QuorumPacket): string => (data?.length === 4 ? `, data ${data.readInt32BE()}` : '');

export const leaderInfo = (epoch: number): Buffer =>
  encodeRawPacket(PacketType.leaderInfo, epochZxid(BigInt(epoch)), encodeInt(0x1_0000));

export const ackEpoch = (last: Zxid, epoch: number): Buffer =>
  encodeRawPacket(PacketType.ackEpoch, last, encodeInt(epoch));

/** Valid packets of a later phase, which only the type check of the code under test can reject. */
export const newLeader = (epoch: number): Buffer => encodeRawPacket(PacketType.newLeader, epochZxid(BigInt(epoch)));
export const ack = (last: Zxid): Buffer => encodeRawPacket(PacketType.ack, last);

export const PENDING = 'pending';

/** Returns the result of a call once all microtasks have run, or `PENDING`. */
export function peek<T>(call: Promise<T>): Promise<T | typeof PENDING> {
  const later = new Promise<typeof PENDING>((resolve) => setImmediate(resolve, PENDING));
  return Promise.race([call, later]);
}

/** Expects a call to be rejected with a ChannelError. */
export async function expectRejected(attempt: Attempt, call: Promise<unknown>): Promise<void> {
  let result: unknown;
  try {
    result = await peek(call);
  } catch (error) {
    if (error instanceof ChannelError) return;
    throw error;
  }
  attempt.fail(
    'it is rejected with a ChannelError',
    result === PENDING ? PENDING : `it returns ${formatValue(result)}`,
  );
}
