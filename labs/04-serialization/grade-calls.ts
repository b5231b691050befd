/**
 * Generates random archive calls for comparison with the reference: sequences of writes, and reads of arbitrary input.
 */
import { Buffer } from 'node:buffer';
import type { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex, int, toHex } from '../runner/checks/bytes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';

type ArchiveModule = typeof import('#04-serialization/binary-archive.js');

const GAPS = {
  writeByte: '04.1',
  writeInt: '04.1',
  writeLong: '04.1',
  writeRaw: '04.1',
  patchInt: '04.1',
  juteStringByteLength: '04.2',
  writeJuteString: '04.2',
  writeString: '04.2',
  writeBuffer: '04.2',
  writeVector: '04.2',
  readInt: '04.3',
  readString: '04.4',
  readBuffer: '04.4',
  readVector: '04.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/** Includes the boundaries between one-, two- and three-byte code units, and a surrogate pair. */
const STRINGS = ['w1', '', '\0', '\u007f\u0080', '\u07ff\u0800', '💰', 'é'.repeat(9), 'a'.repeat(40)];
const BUFFERS = ['00ff', '', '61'.repeat(9), '62'.repeat(40)];
const LISTS: readonly (readonly (number | null)[])[] = [[1], [], [1, null, 3], Array.from({ length: 20 }, () => 5)];
const NULL_ELEMENT_BYTE = 7;

const MAX_ELEMENT_BYTES = 4;
const LENGTHS = [2, 0, -1, -2, MAX_ELEMENT_BYTES, MAX_ELEMENT_BYTES + 1, 0x7fffffff, -0x80000000];
const CONTENT = fromHex('77 31 c3 a9 00 ff');

interface Step {
  readonly call: keyof typeof GAPS;
  readonly text: string;
  readonly bytes: string;
  readonly list: readonly (number | null)[];
  readonly isNull: boolean;
  /** The length prefix of the input. */
  readonly length: number;
  /** The number of bytes between the length prefix and the end of the input. */
  readonly contentBytes: number;
  readonly isFile: boolean;
}

interface Fixture {
  readonly module: ArchiveModule;
  readonly attempt: Attempt;
  archive: BinaryOutputArchive | null;
}

export const ARCHIVE_COMPARISON: ComparisonSpec<ArchiveModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, attempt, archive: null }),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    text: oneOf(random, STRINGS),
    bytes: oneOf(random, BUFFERS),
    list: oneOf(random, LISTS),
    isNull: random.integer(4) === 0,
    length: oneOf(random, LENGTHS),
    contentBytes: random.integer(CONTENT.length + 1),
    isFile: random.integer(3) === 0,
  }),
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => (step.call.startsWith('read') ? read(fixture, step) : write(fixture, step)),
  observe: ({ archive }) => (archive ? { 'archive.bytes()': formatHex(archive.bytes()) } : {}),
  simplify: simplifyToward<Step>({
    text: 'w1',
    bytes: '00ff',
    list: [1],
    isNull: false,
    contentBytes: 2,
    isFile: false,
  }),
};

function write(fixture: Fixture, { call, text, bytes, list, isNull }: Step): unknown {
  const { module, attempt } = fixture;
  if (call === 'juteStringByteLength') return attempt.function(call, module.juteStringByteLength)(text);
  if (call === 'writeJuteString') {
    const memory = Buffer.alloc(48, 0xee);
    const end = attempt.function(call, module.writeJuteString)(memory, 1, text);
    return { memory: toHex(memory), end };
  }
  fixture.archive ??= attempt.construct('archive', module.BinaryOutputArchive, 8);
  const { archive } = fixture;
  if (call === 'writeByte') archive.writeByte(1);
  if (call === 'writeInt') archive.writeInt(2);
  if (call === 'writeLong') archive.writeLong(3n);
  if (call === 'writeRaw') archive.writeRaw(fromHex(bytes));
  if (call === 'patchInt' && archive.position >= 4) archive.patchInt(archive.position - 4, 4);
  if (call === 'writeString') archive.writeString(isNull ? null : text);
  if (call === 'writeBuffer') archive.writeBuffer(isNull ? null : fromHex(bytes));
  if (call === 'writeVector')
    archive.writeVector(isNull ? null : list, function writeElement(to, value) {
      to.writeByte(value ?? NULL_ELEMENT_BYTE);
    });
  return undefined;
}

function read({ module, attempt }: Fixture, { call, length, contentBytes, isFile }: Step): unknown {
  const data = fromHex(int(length), toHex(CONTENT.subarray(0, contentBytes)));
  // A network chunk can contain other messages before and after this one.
  const memory = Buffer.concat([fromHex('ee'), data, fromHex('6161616161')]);
  const archive = isFile
    ? attempt.construct('file', fileClass(module, data), EMPTY_BUFFER, 0, 0, MAX_ELEMENT_BYTES)
    : attempt.construct('archive', module.BinaryInputArchive, memory, 1, 1 + data.length, MAX_ELEMENT_BYTES);
  try {
    if (call === 'readInt') return [archive.readInt(), archive.readInt()];
    if (call === 'readString') return archive.readString();
    if (call === 'readVector')
      return archive.readVector(function readByte(from) {
        return from.readByte();
      });
    const buffer = archive.readBuffer();
    // Overwrite the input, as the simulated network does.
    memory.fill(0xdb);
    return buffer && toHex(buffer);
  } catch (error) {
    if (!(error instanceof module.ArchiveError)) throw error;
    const { reason, message } = error;
    // The contract specifies the error message only for the length of a string or buffer.
    const isLengthError = reason === 'unreasonable-length' && call !== 'readVector';
    return { thrown: `ArchiveError ${reason}${isLengthError ? `, ${message}` : ''}` };
  }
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

const EMPTY_BUFFER = Buffer.alloc(0);

const formatHex = (bytes: Buffer): string => bytes.toString('hex').replace(/..(?=.)/g, '$& ');
