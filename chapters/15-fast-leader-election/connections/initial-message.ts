/**
 * Encodes and decodes the first message on an election connection, which carries the sender's ID and addresses.
 *
 *     long  version: -65536 for one address; -65535 for several, separated by | (multiAddress.enabled)
 *     long  sender's ID
 *     int   length of the addresses, 1 to 2048
 *     …     host:port, or host:port|host:port; IPv6 in brackets
 *
 * Servers before 3.5 send only their ID. An ID is never negative, so it cannot be mistaken for a version.
 *
 * @apache quorum.QuorumCnxManager.InitialMessage
 */
import { Buffer } from 'node:buffer';
import type { Address } from '#00-introduction/world.js';
import { formatAddress } from '#14-leader-election/servers/quorum-server.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { isWildcard } from '#runtime/network-error.js';

export interface InitialMessage {
  readonly sender: ServerId;
  /** Where to connect back to. Empty if the sender advertised no addresses, or only wildcard ones. */
  readonly addresses: readonly Address[];
}

/** A malformed initial message. The connection must be closed. */
export class InitialMessageError extends Error {
  override readonly name = 'InitialMessageError';
}

const PROTOCOL_VERSION_V1 = -65536n;
const PROTOCOL_VERSION_V2 = -65535n;

const LONG_BYTES = 8;
const ADDRESSES_OFFSET = 2 * LONG_BYTES + 4;
const MAX_ADDRESSES_BYTES = 2048;

export const MAX_INITIAL_MESSAGE_BYTES = ADDRESSES_OFFSET + MAX_ADDRESSES_BYTES;

/** @param multiAddress whether to send all addresses, or only the first, in the format that older servers understand */
export function encodeInitialMessage(sender: ServerId, addresses: readonly Address[], multiAddress: boolean): Buffer {
  const sent = multiAddress ? addresses : addresses.slice(0, 1);
  const text = Buffer.from(sent.map(formatAddress).join('|'), 'utf8');
  const bytes = Buffer.alloc(ADDRESSES_OFFSET + text.length);
  bytes.writeBigInt64BE(multiAddress ? PROTOCOL_VERSION_V2 : PROTOCOL_VERSION_V1, 0);
  bytes.writeBigInt64BE(sender, LONG_BYTES);
  bytes.writeInt32BE(text.length, 2 * LONG_BYTES);
  text.copy(bytes, ADDRESSES_OFFSET);
  return bytes;
}

/**
 * Decodes an initial message from the start of the bytes received so far.
 * @returns the message and its size; null if it is incomplete
 * @throws {InitialMessageError} if the bytes cannot be the prefix of a valid message
 */
export function decodeInitialMessage(bytes: Buffer): { message: InitialMessage; sizeBytes: number } | null {
  if (bytes.length < LONG_BYTES) return null;
  const version = bytes.readBigInt64BE(0);
  if (version >= 0n) return { message: { sender: serverId(version), addresses: [] }, sizeBytes: LONG_BYTES };
  if (version !== PROTOCOL_VERSION_V1 && version !== PROTOCOL_VERSION_V2) {
    throw new InitialMessageError(`unknown election protocol version ${version}`);
  }
  if (bytes.length < ADDRESSES_OFFSET) return null;
  const addressesBytes = bytes.readInt32BE(2 * LONG_BYTES);
  if (addressesBytes < 1 || addressesBytes > MAX_ADDRESSES_BYTES) {
    throw new InitialMessageError(`${addressesBytes} bytes of addresses; 1 to ${MAX_ADDRESSES_BYTES} are allowed`);
  }
  const sizeBytes = ADDRESSES_OFFSET + addressesBytes;
  if (bytes.length < sizeBytes) return null;
  const addresses = bytes.toString('utf8', ADDRESSES_OFFSET, sizeBytes).split('|').map(parseAddress);
  const usable = addresses.filter(({ host }) => !isWildcard(host));
  return { message: { sender: serverId(bytes.readBigInt64BE(LONG_BYTES)), addresses: usable }, sizeBytes };
}

/** The maximum length of an invalid address that is quoted in an error. */
const MAX_EXCERPT_CHARS = 100;

const ADDRESS_PATTERN = /^(?:\[(?<ipv6>[0-9a-fA-F:.]+(?:%[^\]\s]+)?)\]|(?<host>[^:[\]\s]+)):(?<port>\d{1,5})$/;

function parseAddress(text: string): Address {
  const groups = ADDRESS_PATTERN.exec(text)?.groups;
  const port = Number(groups?.port);
  if (groups === undefined || port > 65_535) {
    const excerpt = JSON.stringify(text.slice(0, MAX_EXCERPT_CHARS));
    throw new InitialMessageError(`${excerpt} is not a valid address; expected host:port or [host]:port`);
  }
  return { host: groups.ipv6 ?? (groups.host as string), port };
}
