/**
 * Generates random archive calls for comparison with the reference: sequences of writes, and reads of arbitrary input.
 */
import { Buffer } from 'node:buffer';
import type { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex } from '../runner/checks/bytes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { type ArchiveModule, type Input, READ_SITUATIONS, randomInput, read } from './grade-reads.js';

const GAPS = {
  writeByte: '04.1',
  writeInt: '04.1',
  writeLong: '04.1',
  writeRaw: '04.1',
  patchInt: '04.1',
  reset: '04.1',
  replaceMemory: '04.1',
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

const SITUATIONS = {
  exactlyFull: 'a write that fills the buffer exactly',
  doublingIsNotEnough: 'a value that needs more than twice the capacity',
  growsInVector: 'a buffer that grows while a vector is written',
} as const;
export const SURROGATE_SITUATIONS = {
  longText: 'a long string with code units of every width',
  unpairedSurrogate: 'an unpaired surrogate',
} as const;
export const ARCHIVE_SITUATIONS = [...Object.values(SITUATIONS), ...Object.values(READ_SITUATIONS)];

const LONG_TEXT = `${'a'.repeat(200)}${'é€💰'.repeat(20)}`;
const UNPAIRED_SURROGATES = '\udc00a\ud83d';
/** Includes the boundaries between one-, two- and three-byte code units, and a surrogate pair. */
const STRINGS = [
  ...['w1', '', '\0', '\u007f\u0080', '\u07ff\u0800', '\uffff', '💰', 'é'.repeat(9), '€'.repeat(9), 'a'.repeat(40)],
  UNPAIRED_SURROGATES,
  LONG_TEXT,
];
const BUFFERS = ['00ff', '', '61'.repeat(9), '62'.repeat(40)];
const LISTS: readonly (readonly (number | null)[])[] = [[1], [], [1, null, 3], Array.from({ length: 20 }, () => 5)];
const NULL_ELEMENT_BYTE = 7;

interface Step extends Input {
  readonly call: keyof typeof GAPS;
  readonly text: string;
  readonly bytes: string;
  readonly list: readonly (number | null)[];
  readonly isNull: boolean;
}

interface Fixture {
  readonly module: ArchiveModule;
  readonly attempt: Attempt;
  readonly capacityBytes: number;
  archive: BinaryOutputArchive | null;
}

export const ARCHIVE_COMPARISON: ComparisonSpec<ArchiveModule, Fixture, Step, number> = {
  // The initial capacity of the output archive.
  configurations: [8, 5, 64],
  setup: (module, attempt, capacityBytes) => ({ module, attempt, capacityBytes, archive: null }),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    text: oneOf(random, STRINGS),
    bytes: oneOf(random, BUFFERS),
    list: oneOf(random, LISTS),
    isNull: random.integer(4) === 0,
    ...randomInput(random),
  }),
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) =>
    step.call.startsWith('read') ? read(fixture.module, fixture.attempt, step.call, step) : write(fixture, step),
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
  if (call === 'writeString' && !isNull) {
    if (text === LONG_TEXT) reach(SURROGATE_SITUATIONS.longText);
    if (text === UNPAIRED_SURROGATES) reach(SURROGATE_SITUATIONS.unpairedSurrogate);
  }
  if (call === 'juteStringByteLength') return attempt.function(call, module.juteStringByteLength)(text);
  if (call === 'writeJuteString') {
    const memory = Buffer.alloc(3 * text.length + 2, 0xee);
    const end = attempt.function(call, module.writeJuteString)(memory, 1, text);
    return { memory: formatHex(memory), end };
  }
  fixture.archive ??= attempt.construct('archive', module.BinaryOutputArchive, fixture.capacityBytes);
  const { archive } = fixture;
  const capacityBytes = attempt.withoutRecording(() => archive.capacityBytes);
  if (call === 'reset') archive.reset();
  if (call === 'replaceMemory') archive.replaceMemory(fixture.capacityBytes);
  if (call === 'writeByte') archive.writeByte(1);
  if (call === 'writeInt') archive.writeInt(2);
  if (call === 'writeLong') archive.writeLong(3n);
  if (call === 'writeRaw') archive.writeRaw(fromHex(bytes));
  if (call === 'patchInt' && archive.position >= 4) archive.patchInt(archive.position - 4, 4);
  if (call === 'writeString') archive.writeString(isNull ? null : text);
  if (call === 'writeBuffer') archive.writeBuffer(isNull ? null : viewOf(bytes));
  if (call === 'writeVector')
    archive.writeVector(isNull ? null : list, function writeElement(to, value) {
      to.writeByte(value ?? NULL_ELEMENT_BYTE);
    });
  const newCapacityBytes = attempt.withoutRecording(() => archive.capacityBytes);
  if (archive.position > 2 * capacityBytes) reach(SITUATIONS.doublingIsNotEnough);
  if (archive.position === newCapacityBytes) reach(SITUATIONS.exactlyFull);
  if (call === 'writeVector' && newCapacityBytes > capacityBytes) reach(SITUATIONS.growsInVector);
  return undefined;
}

/** Returns a plain `Uint8Array` that covers only part of its memory. */
const viewOf = (hex: string): Uint8Array => Uint8Array.from(fromHex('ee', hex, 'ee')).subarray(1, -1);

const formatHex = (bytes: Buffer): string => bytes.toString('hex').replace(/..(?=.)/g, '$& ');
