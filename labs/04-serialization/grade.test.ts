/**
 * The checks for lab 4, in the order of the lab's text. Each unit check depends only on its own gap and earlier ones.
 */
import { Buffer } from 'node:buffer';
import {
  ArchiveError,
  BinaryInputArchive,
  BinaryOutputArchive,
  juteStringByteLength,
  writeJuteString,
} from '#04-serialization/binary-archive.js';
import { CreateRequest } from '#05-jute/records/proto.js';
import { errorCodeName } from '#06-network-protocol/error-codes.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { SourceInputArchive } from '#20-data-files/io/source-input-archive.js';
import { fromHex, int, text, toHex } from '../runner/checks/bytes.js';
import { budget, compared, simulated, unit } from '../runner/checks/checks.js';
import { withSteps } from '../runner/checks/comparison.js';
import { host } from '../runner/checks/host.js';
import { MAX_ALLOCATION_RATIO, measureAllocations } from './grade-budget.js';
import { ARCHIVE_COMPARISON, ARCHIVE_SITUATIONS, SURROGATE_SITUATIONS } from './grade-calls.js';
import { ForeignClient, type Reply } from './grade-foreign-client.js';

const OUTPUT_IS_PRESERVED = 'Later writes never change or reorder the bytes already written.';
const LINEAR_COST = 'The cost of writing a message is linear in its length.';
const SAME_BYTES = 'Every implementation encodes a value as the same bytes.';
const NO_READ_PAST_END = 'A reader never reads past the end of its message.';
const LENGTHS_ARE_VALIDATED = 'An untrusted length is validated before it is used.';
const NULL_IS_NOT_EMPTY = 'Null and empty values remain distinct.';
const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';
const NOT_UTF_8 =
  "Jute differs from UTF-8 only for surrogates, such as the two halves of 💰: each takes three bytes. Node's encoder combines them, so encode each `charCodeAt` yourself.";
const ROUND_TRIP = 'Reading returns the values that were written.';

// ------------------------------------------------------------------------------------- 04.1 grow the buffer

unit({ gap: '04.1', name: 'growing the buffer preserves its contents', invariant: OUTPUT_IS_PRESERVED }, (attempt) => {
  const archive = attempt.construct('archive', BinaryOutputArchive, 4);
  archive.writeInt(1);
  archive.writeInt(2);
  archive.writeByte(3);
  attempt.equal(toHex(archive.bytes()), '00 00 00 01 00 00 00 02 03');
});

unit(
  { gap: '04.1', name: 'a buffer with enough capacity is not replaced', invariant: OUTPUT_IS_PRESERVED },
  (attempt) => {
    const archive = attempt.construct('archive', BinaryOutputArchive, 16);
    for (let value = 1; value <= 4; value++) archive.writeInt(value);
    attempt.equal(archive.capacityBytes, 16);
    attempt.equal(archive.position, 16, 'archive.position');
  },
);

unit(
  { gap: '04.1', name: 'the buffer is reallocated rarely, not on every write', invariant: LINEAR_COST },
  (attempt) => {
    const archive = new BinaryOutputArchive(16);
    attempt.record('call writeInt up to 100,000 times on an archive with an initial capacity of 16 bytes');
    const capacities = new Set<number>();
    for (let value = 0; value < 100_000 && capacities.size <= 150; value++) {
      archive.writeInt(value);
      capacities.add(archive.capacityBytes);
    }
    attempt.assert(capacities.size <= 150, 'at most 150 different buffer sizes', `${capacities.size}`);
  },
);

// ------------------------------------------------------------------- 04.2 write strings, buffers and vectors

unit({ gap: '04.2', name: "a string's length is counted in bytes", invariant: SAME_BYTES }, (attempt) => {
  const byteLength = attempt.function('juteStringByteLength', juteStringByteLength);
  attempt.equal(byteLength('w1'), 2);
  attempt.equal(byteLength('é'), 2);
  attempt.equal(byteLength('€'), 3);
  attempt.equal(byteLength('\u007f\u0080'), 3);
  attempt.equal(byteLength('\u07ff\u0800'), 5);
  attempt.equal(byteLength(''), 0);
});

unit(
  { gap: '04.2', name: 'each UTF-16 code unit is encoded separately', invariant: SAME_BYTES, cornerCase: NOT_UTF_8 },
  (attempt) => {
    const write = attempt.function('writeJuteString', writeJuteString);
    const encode = (value: string, lengthBytes: number): string => {
      const memory = Buffer.alloc(lengthBytes + 2, 0xee);
      write(memory, 1, value);
      return toHex(memory);
    };
    attempt.equal(encode('w1', 2), 'ee 77 31 ee');
    attempt.equal(encode('\u007f\u0080', 3), 'ee 7f c2 80 ee');
    attempt.equal(encode('\u07ff\u0800', 5), 'ee df bf e0 a0 80 ee');
    attempt.equal(encode('é€', 5), 'ee c3 a9 e2 82 ac ee');
    attempt.equal(encode('💰', 6), 'ee ed a0 bd ed b2 b0 ee');
    attempt.equal(attempt.function('juteStringByteLength', juteStringByteLength)('💰'), 6);
    const archive = attempt.construct('archive', BinaryOutputArchive, 8);
    archive.writeString('w1');
    archive.writeString('é💰');
    attempt.equal(toHex(archive.bytes()), '00 00 00 02 77 31 00 00 00 08 c3 a9 ed a0 bd ed b2 b0');
  },
);

unit(
  { gap: '04.2', name: 'a string is written as its length followed by its bytes', invariant: SAME_BYTES },
  (attempt) => {
    const archive = attempt.construct('archive', BinaryOutputArchive, 8);
    archive.writeString('w1');
    archive.writeString('é€€');
    attempt.equal(toHex(archive.bytes()), '00 00 00 02 77 31 00 00 00 08 c3 a9 e2 82 ac e2 82 ac');
  },
);

unit(
  { gap: '04.2', name: 'a null buffer is written differently from an empty one', invariant: NULL_IS_NOT_EMPTY },
  (attempt) => {
    const archive = attempt.construct('archive', BinaryOutputArchive);
    archive.writeBuffer(fromHex('ff 00 c3'));
    archive.writeBuffer(Buffer.alloc(0));
    archive.writeBuffer(null);
    attempt.equal(toHex(archive.bytes()), '00 00 00 03 ff 00 c3 00 00 00 00 ff ff ff ff');
  },
);

unit(
  { gap: '04.2', name: 'a vector is written as its count followed by its elements', invariant: SAME_BYTES },
  (attempt) => {
    const archive = attempt.construct('archive', BinaryOutputArchive);
    const writeInt = (to: BinaryOutputArchive, value: number): void => to.writeInt(value);
    archive.writeVector([5, 6], writeInt);
    archive.writeVector([], writeInt);
    archive.writeVector(null, writeInt);
    attempt.equal(toHex(archive.bytes()), '00 00 00 02 00 00 00 05 00 00 00 06 00 00 00 00 ff ff ff ff');
  },
);

// --------------------------------------------------------------------------------------- 04.3 consume bytes

unit(
  { gap: '04.3', name: 'values are read in the order in which they were written', invariant: ROUND_TRIP },
  (attempt) => {
    const archive = attempt.construct('archive', BinaryInputArchive, fromHex('ff 00000064 0000000100000002 01'));
    attempt.equal(archive.readByte(), -1);
    attempt.equal(archive.readInt(), 100);
    attempt.equal(archive.readLong(), 0x1_0000_0002n);
    attempt.equal(archive.readBoolean(), true);
    attempt.equal(archive.remainingBytes, 0);
  },
);

unit({ gap: '04.3', name: 'a truncated value throws an ArchiveError', invariant: NO_READ_PAST_END }, (attempt) => {
  const archive = attempt.construct('archive', BinaryInputArchive, fromHex('00000064 0000'));
  attempt.equal(archive.readInt(), 100);
  attempt.equal(
    reasonOf(() => archive.readInt()),
    'end-of-data',
    'the reason of the error from readInt()',
  );
  attempt.equal(archive.remainingBytes, 2);
});

// ---------------------------------------------------------------------------- 04.4 read strings and buffers

unit({ gap: '04.4', name: 'strings and buffers are decoded', invariant: ROUND_TRIP }, (attempt) => {
  const archive = attempt.construct(
    'archive',
    BinaryInputArchive,
    fromHex(text('w1'), '00000002 c3a9', '00000003 ff00c3'),
  );
  attempt.equal(archive.readString(), 'w1');
  attempt.equal(archive.readString(), 'é');
  attempt.equal(archive.readBuffer(), fromHex('ff 00 c3'));
  attempt.equal(archive.remainingBytes, 0);
});

unit({ gap: '04.4', name: 'null is read as null, and empty as empty', invariant: NULL_IS_NOT_EMPTY }, (attempt) => {
  const archive = attempt.construct('archive', BinaryInputArchive, fromHex('ffffffff 00000000 ffffffff 00000000'));
  attempt.equal(archive.readString(), null);
  attempt.equal(archive.readString(), '');
  attempt.equal(archive.readBuffer(), null);
  attempt.equal(archive.readBuffer(), Buffer.alloc(0));
});

unit({ gap: '04.4', name: 'an out-of-range length is rejected', invariant: LENGTHS_ARE_VALIDATED }, (attempt) => {
  for (const length of [-2, -2_147_483_648, 101, 2_147_483_647]) {
    const bytes = fromHex(int(length), '00'.repeat(200));
    const archive = attempt.construct('archive', BinaryInputArchive, bytes, 0, bytes.length, 100);
    attempt.equal(
      reasonOf(() => archive.readString()),
      'unreasonable-length',
      'the reason of the error from readString()',
    );
    archive.reset(bytes, 0, bytes.length);
    attempt.equal(
      reasonOf(() => archive.readBuffer()),
      'unreasonable-length',
      'the reason of the error from readBuffer()',
    );
  }
});

unit(
  { gap: '04.4', name: 'a length that exceeds the remaining data is an error', invariant: NO_READ_PAST_END },
  (attempt) => {
    for (const read of ['readString', 'readBuffer'] as const) {
      const archive = attempt.construct('archive', BinaryInputArchive, fromHex('00000005 62617463'));
      attempt.equal(
        reasonOf(() => archive[read]()),
        'end-of-data',
        `the reason of the error from ${read}()`,
      );
    }
  },
);

// ---------------------------------------------------------------------------------------- 04.5 read vectors

unit(
  { gap: '04.5', name: 'vectors are decoded, including null and empty ones', invariant: NULL_IS_NOT_EMPTY },
  (attempt) => {
    const bytes = fromHex('00000002', text('w1'), text('w2'), '00000000', 'ffffffff');
    const archive = attempt.construct('archive', BinaryInputArchive, bytes);
    const readString = (from: BinaryInputArchive): string | null => from.readString();
    attempt.equal(archive.readVector(readString), ['w1', 'w2']);
    attempt.equal(archive.readVector(readString), []);
    attempt.equal(archive.readVector(readString), null);
  },
);

unit(
  {
    gap: '04.5',
    name: 'a truncated or invalid vector is an error, but one that is not fully buffered is not',
    invariant: NO_READ_PAST_END,
  },
  (attempt) => {
    const archive = attempt.construct('archive', BinaryInputArchive, fromHex('00000003 00000001 00000002'));
    attempt.equal(
      reasonOf(() => archive.readVector((from) => from.readInt())),
      'end-of-data',
      'the reason of the error from readVector()',
    );
    const invalid = attempt.construct('archive', BinaryInputArchive, fromHex('00000001 fffffffe'));
    attempt.equal(
      reasonOf(() => invalid.readVector((from) => from.readString())),
      'unreasonable-length',
      "the reason of the error from readVector(), if an element's length is invalid",
    );
    attempt.record('call readVector with a readElement that throws a RangeError');
    const reject = (): never => {
      throw new RangeError('invalid element');
    };
    attempt.throws(() => new BinaryInputArchive(fromHex('00000001 00')).readVector(reject), RangeError);
    attempt.record('call readVector on a file that is buffered 8 bytes at a time');
    const file = bufferSource('file', fromHex('00000014', '01'.repeat(20)));
    const fromFile = new SourceInputArchive(file, undefined, 8);
    attempt.equal(fromFile.readVector((from) => from.readByte())?.length, 20);
  },
);

unit(
  {
    gap: '04.5',
    name: "the chapter's create request is an error if it is truncated anywhere",
    invariant: NO_READ_PAST_END,
  },
  (attempt) => {
    attempt.record('call CreateRequest.read on the first 0, 1, … 61 bytes');
    for (let length = 0; length < SAMPLE_REQUEST.length; length++) {
      const archive = new BinaryInputArchive(SAMPLE_REQUEST.subarray(0, length));
      attempt.equal(
        reasonOf(() => CreateRequest.read(archive)),
        'end-of-data',
        `the reason of the error with ${length} bytes`,
      );
    }
    const request = CreateRequest.read(new BinaryInputArchive(SAMPLE_REQUEST));
    attempt.equal(request.path, '/payout/config', 'the path read from all 62 bytes');
    attempt.equal(
      request.acl,
      [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }],
      'the ACL read from all 62 bytes',
    );
  },
);

/** The body of `create('/payout/config', 'batch=100')`, as real clients send it. */
const SAMPLE_REQUEST = fromHex(
  text('/payout/config'),
  text('batch=100'),
  int(1) + int(31) + text('world') + text('anyone'),
  int(0),
);

/**
 * Returns the reason of the `ArchiveError` that `read` throws. Other errors propagate, so that the learner sees them.
 */
function reasonOf(read: () => unknown): string {
  try {
    read();
  } catch (error) {
    if (error instanceof ArchiveError) return error.reason;
    throw error;
  }
  return 'no error';
}

// ----------------------------------------------------------------------------------------- simulated checks

simulated(
  { gap: '04.4', name: 'data that clients store is read back unchanged', invariant: ROUND_TRIP, points: 2, seeds: 6 },
  async (attempt) => {
    const zoo = attempt.server();
    await zoo.settle(zoo.start());
    const [alice, bob] = await zoo.settle(Promise.all([zoo.connect('alice'), zoo.connect('bob')]));
    const stored = new Map<string, string>();
    for (let index = 0; index < 12; index++) {
      const client = attempt.random.withProbability(0.5) ? alice : bob;
      const [path, data] = [`/n${index}`, `batch=${attempt.random.integer(1000)}`];
      stored.set(path, data);
      await zoo.settle(client.create(path, data));
    }
    for (const [path, data] of stored) {
      const { data: actual } = await zoo.settle(bob.getData(path));
      attempt.equal(actual && toHex(actual), toHex(Buffer.from(data)), `the data of ${path}`);
    }
  },
);

simulated(
  {
    gap: '04.1',
    name: 'a mix of large and small values round-trips',
    invariant: OUTPUT_IS_PRESERVED,
    points: 2,
    seeds: 4,
  },
  async (attempt) => {
    const zoo = attempt.server();
    await zoo.settle(zoo.start());
    const alice = await zoo.settle(zoo.connect('alice'));
    for (const sizeBytes of [10, 900_000, 3, 20_000 + attempt.random.integer(100_000), 300_000]) {
      const path = `/of-${sizeBytes}-bytes`;
      const data = Buffer.alloc(sizeBytes, 'batch=100;');
      await zoo.settle(alice.create(path, data));
      const { data: actual } = await zoo.settle(alice.getData(path));
      attempt.equal(actual?.length, sizeBytes, `the length of the data of ${path}`);
      attempt
        .safety('committed-writes-survive')
        .assert(actual?.equals(data) ?? false, `the data written to ${path}`, 'different data');
    }
  },
);

simulated(
  { gap: '04.4', name: 'a restarted server recovers its data from disk', invariant: ROUND_TRIP, points: 2, seeds: 4 },
  async (attempt) => {
    const zoo = attempt.server({ config: { snapCount: 10 } });
    await zoo.settle(zoo.start());
    const alice = await zoo.settle(zoo.connect('alice'));
    const payloads = Array.from({ length: 14 }, (_, index) =>
      Buffer.alloc((index === 2 ? 400_000 : 30_000) + attempt.random.integer(60_000), `data ${index};`),
    );
    for (const [index, data] of payloads.entries())
      await zoo.settle(alice.create(`/payout-${'x'.repeat(index)}`, data));
    const longId = `payout:${'x'.repeat(300_000)}`;
    await zoo.settle(alice.create('/guarded', '', { acl: [{ perms: 1, id: { scheme: 'digest', id: longId } }] }));
    attempt.record('the server stops and restarts');
    await zoo.settle(zoo.stop());
    const warnings: string[] = [];
    zoo.simulation.onEvent((event) => {
      if (event.kind === 'log' && event.level === 'warn' && event.machine === zoo.machine.name)
        warnings.push(event.cause === null ? event.message : `${event.message} (${event.cause})`);
    });
    await zoo.settle(zoo.restart());
    attempt.assert(warnings.length === 0, 'a recovery without warnings', `a warning: ${warnings[0]}`);
    for (const [index, data] of payloads.entries()) {
      const path = `/payout-${'x'.repeat(index)}`;
      const actual = zoo.server?.tree.get(path)?.data;
      attempt
        .safety('committed-writes-survive')
        .assert(actual?.equals(data) ?? false, `${path} with its data`, actual ? 'different data' : 'no such znode');
    }
  },
);

simulated(
  {
    gap: '04.5',
    name: 'an inflated vector count does not allocate memory',
    invariant: LENGTHS_ARE_VALIDATED,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const zoo = attempt.server();
    await zoo.settle(zoo.start());
    const client = await ForeignClient.open(attempt);
    // The largest count comes last, because filling such an array takes many seconds to exhaust the heap.
    for (const count of [...new Array<number>(8).fill(30_000_000), 2_000_000_000]) {
      attempt.record(`send a create request that claims ${count} ACL entries but contains none`);
      const before = host().heapUsedBytes();
      const [reply] = await client.call(client.create('/lie', text('batch=100'), int(count)));
      attempt.equal(outcomeOf(reply), 'MarshallingError', 'the reply');
      if (before === null) continue;
      const allocatedMb = Math.round(((host().heapUsedBytes() ?? before) - before) / 1e6);
      attempt.assert(allocatedMb < 100, 'almost no memory allocated for the request', `${allocatedMb} MB`);
    }
    const [last] = await client.call(client.create('/good', text('batch=100')));
    attempt.equal(outcomeOf(last), 'OK', 'the reply to a subsequent valid request');
  },
);

compared(
  {
    gap: '04.5',
    name: 'random writes and reads match the reference implementation',
    invariant: MATCHES_CONTRACT,
    situations: ARCHIVE_SITUATIONS,
  },
  withSteps(ARCHIVE_COMPARISON, (step) => ({ ...step, text: step.text.replace(/[\ud800-\udfff]/g, '€') })),
);

budget(
  {
    gap: '04.1',
    name: 'a long message of small values needs few reallocations',
    invariant: LINEAR_COST,
    unit: 'bytes allocated per byte written',
    reference: 2.1,
    limit: MAX_ALLOCATION_RATIO,
  },
  measureAllocations,
);

/** Returns the name of the reply's error code, which is more readable than the number. */
const outcomeOf = (reply: Reply | undefined): string => (reply ? errorCodeName(reply.error) : 'none');

// ---------------------------------------------------------------------------------------------------- corner cases

compared(
  {
    gap: '04.2',
    name: 'random strings with surrogates',
    invariant: MATCHES_CONTRACT,
    situations: Object.values(SURROGATE_SITUATIONS),
    cornerCase: NOT_UTF_8,
  },
  ARCHIVE_COMPARISON,
);
