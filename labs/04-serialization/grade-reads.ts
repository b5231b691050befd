/** The reads of lab 04's differential test: arbitrary input, from a network chunk or from a file. */
import { Buffer } from 'node:buffer';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex, int, toHex } from '../runner/checks/bytes.js';
import { oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';

export type ArchiveModule = typeof import('#04-serialization/binary-archive.js');

export const READ_SITUATIONS = {
  atLimit: 'a value of exactly the maximum length',
  invalidLength: 'an invalid length or count',
  endsBeforeBuffer: 'input that ends before its buffer does',
  longValueFromFile: 'a long value from a file that is not buffered yet',
  countAboveLimit: 'a vector with more elements than the length limit',
  nullElement: 'a vector element that is read as null',
} as const;

export interface Input {
  readonly maxElementBytes: number;
  /** The length prefix of the input. */
  readonly length: number;
  /** The number of bytes between the length prefix and the end of the input. */
  readonly contentBytes: number;
  readonly isFile: boolean;
}

/** Repeated as often as necessary. As the elements of a vector, 0xff is read as null. */
const CONTENT = fromHex('77 ff c3 a9 00 31 32');
const LONG_VALUE_BYTES = 1000;

export function randomInput(random: SeededRandom): Input {
  const limit = oneOf(random, [4, 4, 4, 300, 5000]);
  const length = oneOf(random, [2, 0, -1, -2, limit - 1, limit, limit + 1, 0x7fffffff, -0x80000000]);
  const announcedBytes = Math.min(Math.max(length, 1), limit + 1);
  return {
    maxElementBytes: limit,
    length,
    contentBytes: oneOf(random, [random.integer(7), announcedBytes - 1, announcedBytes, announcedBytes + 2]),
    isFile: random.integer(3) === 0,
  };
}

export function read(module: ArchiveModule, attempt: Attempt, call: string, input: Input): unknown {
  const { maxElementBytes, length, contentBytes, isFile } = input;
  const data = Buffer.concat([fromHex(int(length)), Buffer.alloc(contentBytes, CONTENT)]);
  // A network chunk can contain other messages before and after this one.
  const memory = Buffer.concat([fromHex('ee'), data, fromHex('6161616161')]);
  if (isFile) attempt.record(`a file that is buffered on demand: ${toHex(data)}`);
  const archive = isFile
    ? attempt.construct('file', fileClass(module, data), Buffer.alloc(0), 0, 0, maxElementBytes)
    : attempt.construct('archive', module.BinaryInputArchive, memory, 1, 1 + data.length, maxElementBytes);
  try {
    const value = readValue(archive, call, input);
    // Overwrite the input, as the simulated network does.
    memory.fill(0xdb);
    return {
      value: value instanceof Uint8Array ? Buffer.from(value).toString('hex') : value,
      ...(!isFile && { position: archive.position }),
    };
  } catch (error) {
    if (!(error instanceof module.ArchiveError)) throw error;
    const { reason, message } = error;
    if (reason === 'unreasonable-length') {
      reach(READ_SITUATIONS.invalidLength);
      // The contract specifies the message only for the length of a string or buffer.
      const phrase = `Unreasonable length = ${length}`;
      if (call !== 'readVector') attempt.assert(message.includes(phrase), `a message with "${phrase}"`, `"${message}"`);
    } else if (!isFile) reach(READ_SITUATIONS.endsBeforeBuffer);
    // Only a single `consume` must leave the position unchanged.
    return { thrown: `ArchiveError ${reason}`, ...(call === 'readInt' && !isFile && { position: archive.position }) };
  }
}

function readValue(archive: BinaryInputArchive, call: string, { length, maxElementBytes, isFile }: Input): unknown {
  if (call === 'readInt') return [archive.readInt(), archive.readInt()];
  if (call === 'readVector') {
    const values = archive.readVector(function readByteOrNull(from) {
      const byte = from.readByte();
      return byte === -1 ? null : byte;
    });
    if (length > maxElementBytes) reach(READ_SITUATIONS.countAboveLimit);
    if (values?.includes(null)) reach(READ_SITUATIONS.nullElement);
    return values;
  }
  const value = call === 'readString' ? archive.readString() : archive.readBuffer();
  if (length === maxElementBytes) reach(READ_SITUATIONS.atLimit);
  if (isFile && length > LONG_VALUE_BYTES) reach(READ_SITUATIONS.longValueFromFile);
  return value;
}

/** Mimics a file reader: only the bytes that `consume` requests are buffered, in a new buffer each time. */
function fileClass({ BinaryInputArchive: Archive }: ArchiveModule, data: Buffer): typeof BinaryInputArchive {
  return class File extends Archive {
    private fetchedBytes = 0;

    protected override consume(bytes: number): number {
      const piece = Buffer.from(data.subarray(this.fetchedBytes, this.fetchedBytes + bytes));
      this.fetchedBytes += piece.length;
      this.buffer.fill(0xdb);
      this.reset(piece, 0, piece.length);
      return super.consume(bytes);
    }
  };
}
