/**
 * Encodes and decodes the notification, the election's only message. It names the sender's candidate or established
 * leader.
 *
 *     offset  field
 *      0      int   sender's state: 0 looking, 1 following, 2 leading, 3 observing
 *      4      long  proposed leader
 *     12      long  its last zxid
 *     20      long  round (electionEpoch)
 *     28      long  its epoch (peerEpoch)       absent from the oldest, 28-byte format
 *     36      int   message version             read only if more data follows
 *     40      int   configuration length        since version 2
 *     44      …     sender's configuration text
 *      …      …     proposed configuration      Zoowalk only, for or about a joining server; Apache ignores it
 *
 * The formats are distinguished by length, because the first message goes to servers whose release is unknown.
 *
 * @apache quorum.FastLeaderElection.Notification
 */
import { Buffer } from 'node:buffer';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';

export interface Notification {
  /** Includes the sender's state. */
  readonly vote: Vote;
  /** The text of the sender's configuration; null in formats without one. */
  readonly config: string | null;
  /** The text of the proposed configuration, if the candidate or the recipient has a vote only in that one. */
  readonly proposedConfig?: string | undefined;
}

/** A malformed notification. It is dropped, but the connection stays open. */
export class NotificationError extends Error {
  override readonly name = 'NotificationError';
}

/** Indexed by their wire values. */
const STATES: readonly PeerState[] = ['looking', 'following', 'leading', 'observing'];

/** The size of the format before 3.4, which has no epoch. */
const WITHOUT_EPOCH_BYTES = 28;
/** The size of the format that ends with its version. Since 3.5, that version is not read and counts as 0. */
const ENDS_WITH_VERSION_BYTES = 40;
const CONFIG_OFFSET = 44;
const FIRST_VERSION_WITH_CONFIG = 2;

/** @apache quorum.FastLeaderElection#buildMsg */
export function encodeNotification({
  vote,
  config,
  proposedConfig = '',
}: Notification & { readonly config: string }): Buffer {
  const configBytes = Buffer.from(config, 'utf8');
  const bytes = Buffer.alloc(CONFIG_OFFSET + configBytes.length);
  bytes.writeInt32BE(STATES.indexOf(vote.state), 0);
  bytes.writeBigInt64BE(vote.leader, 4);
  bytes.writeBigInt64BE(vote.zxid, 12);
  bytes.writeBigInt64BE(vote.electionEpoch, 20);
  bytes.writeBigInt64BE(vote.peerEpoch, 28);
  bytes.writeInt32BE(vote.version, 36);
  bytes.writeInt32BE(configBytes.length, 40);
  configBytes.copy(bytes, CONFIG_OFFSET);
  return proposedConfig === '' ? bytes : Buffer.concat([bytes, Buffer.from(proposedConfig, 'utf8')]);
}

/** @throws {NotificationError} if the message is too short, has inconsistent lengths, or has an unknown state */
export function decodeNotification(bytes: Buffer): Notification {
  if (bytes.length < WITHOUT_EPOCH_BYTES) {
    throw new NotificationError(`the message has ${bytes.length} bytes, but the minimum is ${WITHOUT_EPOCH_BYTES}`);
  }
  const state = STATES[bytes.readInt32BE(0)];
  if (state === undefined) throw new NotificationError(`${bytes.readInt32BE(0)} is not a valid server state`);
  const lastZxid = zxid(bytes.readBigInt64BE(12));
  const version = versionOf(bytes);
  const vote: Vote = {
    leader: serverId(bytes.readBigInt64BE(4)),
    zxid: lastZxid,
    electionEpoch: bytes.readBigInt64BE(20),
    peerEpoch: bytes.length === WITHOUT_EPOCH_BYTES ? epochOf(lastZxid) : bytes.readBigInt64BE(28),
    state,
    version,
  };
  return version < FIRST_VERSION_WITH_CONFIG ? { vote, config: null } : { vote, ...configsOf(bytes) };
}

function versionOf(bytes: Buffer): number {
  if (bytes.length === WITHOUT_EPOCH_BYTES || bytes.length === ENDS_WITH_VERSION_BYTES) return 0;
  if (bytes.length < ENDS_WITH_VERSION_BYTES) {
    throw new NotificationError(`the message has ${bytes.length} bytes and ends in the middle of a field`);
  }
  return bytes.readInt32BE(36);
}

function configsOf(bytes: Buffer): Omit<Notification, 'vote'> {
  const availableBytes = bytes.length - CONFIG_OFFSET;
  const configBytes = availableBytes < 0 ? -1 : bytes.readInt32BE(40);
  if (configBytes < 0 || configBytes > availableBytes) {
    throw new NotificationError(`the configuration length is invalid for a message of ${bytes.length} bytes`);
  }
  const end = CONFIG_OFFSET + configBytes;
  const config = bytes.toString('utf8', CONFIG_OFFSET, end);
  return end === bytes.length ? { config } : { config, proposedConfig: bytes.toString('utf8', end) };
}

/** The epoch in which a transaction was proposed. */
const epochOf = (lastZxid: Zxid): bigint => lastZxid >> 32n;

/** Extracts the version from a configuration text. It is 0 if absent, as in a static configuration file. */
export function configVersionOf(config: string): bigint {
  const version = /^version=([0-9a-f]{1,16})\s*$/im.exec(config)?.[1];
  return version === undefined ? 0n : BigInt(`0x${version}`);
}
