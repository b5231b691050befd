/** Encodes a text that may not fit in memory, one piece at a time. */
import { Buffer } from 'node:buffer';

/** Of the heap. That is about what the largest source takes, so the limits on unread pieces also bound their sources. */
const PIECE_SIZE = 1 / 16;
/** Many short strings take far more memory than their bytes. */
const JOINED_CHARACTERS = 0x1_0000;

/** The last piece, which is usually the only one, is the return value. */
export function* inPieces(parts: Iterable<string>, heapBytes: number): Generator<Buffer, Buffer> {
  const chunks: Buffer[] = [];
  let lengthBytes = 0;
  let text = '';
  for (const part of parts) {
    text += part;
    if (text.length < JOINED_CHARACTERS) continue;
    chunks.push(Buffer.from(text));
    lengthBytes += Buffer.byteLength(text);
    text = '';
    if (lengthBytes < PIECE_SIZE * heapBytes) continue;
    lengthBytes = 0;
    yield Buffer.concat(chunks.splice(0));
  }
  return Buffer.concat([...chunks, Buffer.from(text)]);
}
