/**
 * The echo server, which measures the maximum throughput of the load generator. It has no state: it accepts every
 * session and immediately answers each request with a prebuilt reply the size of a 100 B getData response.
 *
 *     node --import tsx echo-server.node.ts PORT
 */
import { Buffer } from 'node:buffer';
import { createServer, type Socket } from 'node:net';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ConnectResponse, ReplyHeader } from '#05-jute/records/proto.js';
import { FrameParser } from '#06-network-protocol/framing.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';

const MAX_FRAME_BYTES = 1 << 20;
/** A length prefix and a request header. */
const MIN_REQUEST_BYTES = 12;
const XID_OFFSET = 4;
/** A length-prefixed buffer of 100 bytes, and a Stat. */
const BODY_BYTES = 4 + 100 + 68;

const connectResponse = encodeFrame((archive) =>
  ConnectResponse.write(archive, {
    protocolVersion: 0,
    timeOut: 40_000,
    sessionId: sessionId(1n),
    passwd: Buffer.alloc(16),
    readOnly: false,
  }),
);
const reply = encodeFrame((archive) => {
  ReplyHeader.write(archive, { xid: 0, zxid: zxid(1n), err: 0 });
  archive.writeRaw(Buffer.alloc(BODY_BYTES));
});

createServer({ noDelay: true }, serve).listen(Number(process.argv[2]), '127.0.0.1');

function serve(socket: Socket): void {
  const parser = new FrameParser(MAX_FRAME_BYTES);
  let isSessionOpen = false;
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk) => {
    parser.push(chunk);
    if (!isSessionOpen) isSessionOpen = parser.next() && socket.write(connectResponse);
    const replies = Buffer.allocUnsafe((1 + Math.ceil(chunk.length / MIN_REQUEST_BYTES)) * reply.length);
    let end = 0;
    while (parser.next()) {
      reply.copy(replies, end);
      parser.buffer.copy(replies, end + XID_OFFSET, parser.start, parser.start + 4);
      end += reply.length;
    }
    parser.saveRemainder();
    if (end > 0) socket.write(replies.subarray(0, end));
  });
}

function encodeFrame(write: (archive: BinaryOutputArchive) => void): Buffer {
  const archive = new BinaryOutputArchive();
  archive.writeInt(0);
  write(archive);
  archive.patchInt(0, archive.position - 4);
  return Buffer.from(archive.bytes());
}
