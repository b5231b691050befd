/** Sends the body of an admin server's reply: a text, a text too long to hold at once, or a file. */
import type { OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { finished, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { DiskFile } from '#00-introduction/world.js';
import { heapLimitBytes } from '#runtime/node/heap-limit.node.js';
import { REAL_CLOCK, timeoutSignal } from '#runtime/node/real-clock.node.js';
import { inPieces } from '#runtime/text-pieces.js';

const CHUNK_BYTES = 0x1_0000;
const LINGER_MS = 10_000;
const HEAP_BYTES = heapLimitBytes();

/** States the length, so that a script on a raw socket sees no chunk sizes, and HEAD has the headers of GET. */
export function reply(
  response: ServerResponse,
  status: number,
  headers: OutgoingHttpHeaders = {},
  body: string | Buffer = '',
): void {
  response.writeHead(status, { ...headers, 'Content-Length': Buffer.byteLength(body) });
  const { req: request } = response;
  if (request.complete || !request.readableDidRead) response.end(body);
  else response.write(body, () => endAfterUpload(response));
}

/** A reply that takes several pieces has no known length, so it ends with the connection. */
export async function replyInPieces(
  response: ServerResponse,
  status: number,
  headers: OutgoingHttpHeaders,
  text: Iterable<string>,
): Promise<void> {
  const pieces = inPieces(text, HEAP_BYTES);
  let piece = pieces.next();
  if (piece.done) return reply(response, status, headers, piece.value);
  response.useChunkedEncodingByDefault = false;
  response.writeHead(status, headers);
  for (; !piece.done && response.req.method !== 'HEAD'; piece = pieces.next()) {
    if (response.req.socket.destroyed) return;
    await new Promise<void>((resolve) => response.write(piece.value, () => REAL_CLOCK.atEndOfTurn(resolve)));
  }
  response.end(piece.value);
}

/** Discards the rest of a refused upload. Closing now would reset the connection before many clients read the reply. */
function endAfterUpload(response: ServerResponse): void {
  const upload = response.req.removeAllListeners('readable').on('data', () => {});
  finished(upload, { signal: timeoutSignal(LINGER_MS) }, () => response.end());
}

/** Streams the file and closes it, even if the client disconnects. */
export async function sendFile(file: DiskFile, response: ServerResponse): Promise<void> {
  try {
    await pipeline(Readable.from(readChunks(file)), response);
  } finally {
    file.close();
  }
}

async function* readChunks(file: DiskFile): AsyncGenerator<Buffer, void> {
  for (let offset = 0; ;) {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    const readBytes = await file.readAsync(chunk, offset);
    if (readBytes === 0) return;
    yield chunk.subarray(0, readBytes);
    offset += readBytes;
  }
}
