/**
 * The least that a ZooKeeper server can do: split frames, log the writes, and send canned replies. It has no data tree,
 * so any `setData` fires every watch.
 *
 * Invariant: a reply is sent only once its connection's writes up to that request are durable, so replies stay in order.
 */
import { Buffer } from 'node:buffer';
import type { Duplex } from 'node:stream';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { FrameParser } from '#06-network-protocol/framing.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CONNECT_RESPONSE, cannedReplyTo, NOTIFICATION } from './canned-replies.js';
import type { Batch, GroupCommitLog } from './group-commit-log.node.js';

const MAX_FRAME_BYTES = 1 << 20;
/** A request's opcode follows its xid, and a reply's xid follows its length prefix. */
const OPCODE_OFFSET = 4;
const XID_OFFSET = 4;

interface Connection {
  readonly socket: Duplex;
  readonly parser: FrameParser;
  state: 'new' | 'open' | 'closing';
  /** The batch that holds the connection's latest write. */
  batch: Batch | undefined;
}

export class CannedServer {
  private readonly log: GroupCommitLog | null;
  /** The replies to the current chunk, which are sent in one write. */
  private readonly replies = new BinaryOutputArchive();
  private watchers = new Set<Duplex>();

  /** @param log null acknowledges writes immediately */
  constructor(log: GroupCommitLog | null) {
    this.log = log;
  }

  serve(socket: Duplex): void {
    const connection: Connection = { socket, parser: new FrameParser(MAX_FRAME_BYTES), state: 'new', batch: undefined };
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => this.read(connection, chunk));
  }

  private read(connection: Connection, chunk: Buffer): void {
    const { socket, parser } = connection;
    this.replies.reset();
    parser.push(chunk);
    while (parser.next()) {
      if (connection.state === 'new') this.openSession(connection);
      else this.answer(connection);
    }
    parser.saveRemainder();
    if (this.replies.position === 0) return;
    if (!connection.batch?.waiters) this.log?.expectOtherWork();
    const replies = Buffer.from(this.replies.bytes());
    const onSent = connection.state === 'closing' ? () => socket.destroy() : undefined;
    whenDurable(connection, () => socket.write(replies, onSent));
  }

  private openSession(connection: Connection): void {
    connection.state = 'open';
    this.log?.expectOtherWork();
    this.logFrame(connection);
    this.replies.writeRaw(CONNECT_RESPONSE);
  }

  private answer(connection: Connection): void {
    const { buffer, start, end } = connection.parser;
    const opCode = buffer.readInt32BE(start + OPCODE_OFFSET);
    const { frame, isWrite } = cannedReplyTo(opCode);
    this.replies.writeRaw(frame);
    this.replies.patchInt(this.replies.position - frame.length + XID_OFFSET, buffer.readInt32BE(start));
    if (isWrite) this.logFrame(connection);
    // The watch flag is the last field of the request.
    if (opCode === OpCode.getData && buffer[end - 1] === 1) this.watchers.add(connection.socket);
    else if (opCode === OpCode.setData && this.watchers.size > 0) this.fireWatches(connection);
    else if (opCode === OpCode.closeSession) connection.state = 'closing';
  }

  private logFrame(connection: Connection): void {
    const { buffer, start, end } = connection.parser;
    connection.batch = this.log?.append(buffer.subarray(start, end));
  }

  private fireWatches(writer: Connection): void {
    const { watchers } = this;
    this.watchers = new Set();
    whenDurable(writer, () => {
      for (const socket of watchers) socket.write(NOTIFICATION);
    });
  }
}

function whenDurable({ batch }: Connection, send: () => void): void {
  if (batch?.waiters) batch.waiters.push(send);
  else send();
}
