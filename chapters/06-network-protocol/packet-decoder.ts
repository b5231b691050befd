/**
 * Decodes the packets of one client connection from the bytes captured in both directions. A reply does not identify
 * its operation, so the decoder tracks outstanding requests.
 *
 * Malformed input yields an `undecodable` packet, never an exception. After an invalid frame length, that direction
 * cannot be parsed any further and the rest of it is ignored.
 */
import { Buffer } from 'node:buffer';
import { ArchiveError, BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ReplyHeader, RequestHeader, WatcherEvent } from '#05-jute/records/proto.js';
import { packetRecords } from '#06-network-protocol/decoder/packet-records.js';
import {
  connectRequestSummary,
  connectResponseSummary,
  eventSummary,
  formatData,
  replySummary,
  requestSummary,
} from '#06-network-protocol/decoder/packet-summary.js';
import { errorCodeName } from '#06-network-protocol/error-codes.js';
import { FrameLengthError, FrameParser } from '#06-network-protocol/framing.js';
import { readConnectRequest, readConnectResponse } from '#06-network-protocol/handshake.js';
import { MultiTypeError } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';

export interface Packet {
  readonly kind:
    | 'connectRequest'
    | 'connectResponse'
    | 'request'
    | 'reply'
    | 'event'
    | 'fourLetterWord'
    | 'fourLetterAnswer'
    | 'undecodable';
  readonly direction: 'toServer' | 'toClient';
  /** A one-line description. */
  readonly summary: string;
  /** The header and record as plain objects, or null if absent. */
  readonly details: { readonly header: RequestHeader | ReplyHeader | null; readonly record: object | null };
  /** The size on the wire, including the length prefix of a frame. */
  readonly sizeBytes: number;
}

/** Larger than any frame that a server accepts by default. */
const MAX_FRAME_BYTES = 64 * 1024 * 1024;

/** The maximum number of outstanding requests to track. */
const MAX_PENDING = 100_000;

const LENGTH_BYTES = 4;

export class PacketDecoder {
  private readonly client: StreamDecoder;
  private readonly server: StreamDecoder;
  private readonly pending: RequestHeader[] = [];
  /** Buffers the client's first bytes until they distinguish a four-letter word from a frame. */
  private start: Buffer | null = Buffer.alloc(0);
  private isFourLetterWord = false;

  constructor() {
    this.client = new StreamDecoder('toServer', decodeConnectRequest, (archive, sizeBytes) =>
      this.readRequest(archive, sizeBytes),
    );
    this.server = new StreamDecoder('toClient', decodeConnectResponse, (archive, sizeBytes) =>
      this.readReply(archive, sizeBytes),
    );
  }

  /** Decodes bytes sent by the client. Does not retain the chunk. */
  feedClientBytes(chunk: Buffer): Packet[] {
    if (this.isFourLetterWord) return [];
    if (this.start === null) return this.client.feed(chunk);
    const bytes = Buffer.concat([this.start, chunk]);
    if (bytes.length < LENGTH_BYTES) {
      this.start = bytes;
      return [];
    }
    this.start = null;
    const word = bytes.toString('latin1', 0, LENGTH_BYTES);
    if (!/^[a-z]{4}$/.test(word)) return this.client.feed(bytes);
    this.isFourLetterWord = true;
    return [textPacket('fourLetterWord', 'toServer', word, bytes.length)];
  }

  /** Decodes bytes sent by the server. Feed the corresponding requests first. Does not retain the chunk. */
  feedServerBytes(chunk: Buffer): Packet[] {
    if (!this.isFourLetterWord) return this.server.feed(chunk);
    return [textPacket('fourLetterAnswer', 'toClient', `answer ${formatData(chunk)}`, chunk.length)];
  }

  private readRequest(archive: BinaryInputArchive, sizeBytes: number): Packet {
    const header = RequestHeader.read(archive);
    if (header.type !== OpCode.ping && header.type !== OpCode.auth) {
      this.pending.push(header);
      if (this.pending.length > MAX_PENDING) this.pending.shift();
    }
    const records = packetRecords(header.type);
    const record = records?.readRequest?.(archive) ?? null;
    const summary = requestSummary(header.type, record);
    if (!records) return undecodable('toServer', `${summary} is not a valid request`, sizeBytes);
    return { kind: 'request', direction: 'toServer', summary, details: { header, record }, sizeBytes };
  }

  private readReply(archive: BinaryInputArchive, sizeBytes: number): Packet {
    const header = ReplyHeader.read(archive);
    if (header.xid === Xid.notification) {
      const event = WatcherEvent.read(archive);
      const details = { header, record: event };
      return { kind: 'event', direction: 'toClient', summary: eventSummary(event), details, sizeBytes };
    }
    if (header.xid === Xid.ping || header.xid === Xid.auth) {
      const result = header.err === 0 ? '' : ` ${errorCodeName(header.err)}`;
      const summary = `${header.xid === Xid.ping ? 'pong' : 'auth reply'}${result}`;
      return { kind: 'reply', direction: 'toClient', summary, details: { header, record: null }, sizeBytes };
    }
    const request = this.dequeueRequest(header.xid);
    if (!request) return undecodable('toClient', `reply #${header.xid} matches no request`, sizeBytes);
    const record = header.err === 0 ? (packetRecords(request.type)?.readReply?.(archive) ?? null) : null;
    const summary = replySummary(header, request.type, record);
    return { kind: 'reply', direction: 'toClient', summary, details: { header, record }, sizeBytes };
  }

  /**
   * Replies arrive in request order, so the oldest match is the right one, and earlier requests will never get a reply.
   */
  private dequeueRequest(xid: number): RequestHeader | undefined {
    const index = this.pending.findIndex((header) => header.xid === xid);
    return index === -1 ? undefined : this.pending.splice(0, index + 1).at(-1);
  }
}

type ReadFrame = (archive: BinaryInputArchive, sizeBytes: number) => Packet;

/** Decodes the frames of one direction. The first frame is the handshake and has its own format. */
class StreamDecoder {
  private readonly direction: Packet['direction'];
  private readonly readRest: ReadFrame;
  private readonly parser = new FrameParser(MAX_FRAME_BYTES);
  private readNext: ReadFrame;
  private isBroken = false;

  constructor(direction: Packet['direction'], readFirst: ReadFrame, readRest: ReadFrame) {
    this.direction = direction;
    this.readNext = readFirst;
    this.readRest = readRest;
  }

  feed(chunk: Buffer): Packet[] {
    if (this.isBroken) return [];
    const packets: Packet[] = [];
    const { parser } = this;
    parser.push(chunk);
    try {
      while (parser.next()) packets.push(this.read(parser.buffer, parser.start, parser.end));
      parser.saveRemainder();
    } catch (error) {
      if (!(error instanceof FrameLengthError)) throw error;
      this.isBroken = true;
      packets.push(undecodable(this.direction, error.message, chunk.length));
    }
    return packets;
  }

  private read(buffer: Buffer, start: number, end: number): Packet {
    const sizeBytes = LENGTH_BYTES + end - start;
    const archive = new BinaryInputArchive(buffer, start, end, MAX_FRAME_BYTES);
    const read = this.readNext;
    this.readNext = this.readRest;
    try {
      const packet = escapeControlCharacters(read(archive, sizeBytes));
      if (archive.remainingBytes === 0 || packet.kind === 'undecodable') return packet;
      return undecodable(this.direction, `${packet.summary}: ${archive.remainingBytes} trailing bytes`, sizeBytes);
    } catch (error) {
      if (!(error instanceof ArchiveError || error instanceof MultiTypeError)) throw error;
      return undecodable(this.direction, error.message, sizeBytes);
    }
  }
}

function decodeConnectRequest(archive: BinaryInputArchive, sizeBytes: number): Packet {
  const { request } = readConnectRequest(archive);
  const details = { header: null, record: request };
  const summary = connectRequestSummary(request);
  return { kind: 'connectRequest', direction: 'toServer', summary, details, sizeBytes };
}

function decodeConnectResponse(archive: BinaryInputArchive, sizeBytes: number): Packet {
  const response = readConnectResponse(archive);
  const details = { header: null, record: response };
  const summary = connectResponseSummary(response);
  return { kind: 'connectResponse', direction: 'toClient', summary, details, sizeBytes };
}

/** A malicious peer can put any character in a path. */
function escapeControlCharacters(packet: Packet): Packet {
  if (!/\p{Cc}/u.test(packet.summary)) return packet;
  const escapeCharacter = (character: string) => JSON.stringify(character).slice(1, -1);
  return { ...packet, summary: packet.summary.replace(/\p{Cc}/gu, escapeCharacter) };
}

function textPacket(kind: Packet['kind'], direction: Packet['direction'], summary: string, sizeBytes: number): Packet {
  return { kind, direction, summary, details: { header: null, record: null }, sizeBytes };
}

function undecodable(direction: Packet['direction'], reason: string, sizeBytes: number): Packet {
  return textPacket('undecodable', direction, `undecodable: ${reason}`, sizeBytes);
}
