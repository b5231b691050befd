/** The checks for lab 06, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */
import { Buffer } from 'node:buffer';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { FrameLengthError, FrameParser, readSteps, writeSteps } from '#06-network-protocol/framing.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex, int, toHex } from '../runner/checks/bytes.js';
import { budget, compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { RawClient } from '../runner/checks/raw-client.js';
import { FRAMING_COMPARISON, FRAMING_SITUATIONS, LAST_HEADER, MAX_FRAME_BYTES } from './grade-calls.js';
import { SPLIT_SEARCH } from './grade-search.js';
import { STREAM_SITUATIONS } from './grade-stream.js';

const EVERY_FRAME = 'Every frame is delivered exactly once and in order, wherever the network splits the stream.';
const EXACT_LENGTH = 'A frame contains exactly the number of bytes that its length prefix specifies.';
const REJECTED_EARLY = 'An invalid length is rejected before any payload is buffered for it.';
const NOTHING_LOST = 'Unread bytes are preserved, even after the memory of their chunk is reused.';
const SAME_BYTES = 'Every implementation encodes the same steps as the same bytes.';
const MATCHES_CONTRACT = 'Each function does what its doc comment specifies.';
const ALL_STEPS = 'Reading returns all the steps that were written, and consumes nothing after them.';

/** All complete frames, as hex. */
function framesOf(parser: FrameParser): string[] {
  const frames: string[] = [];
  while (parser.next()) frames.push(toHex(parser.buffer.subarray(parser.start, parser.end)));
  return frames;
}

const parserOf = (attempt: Attempt): FrameParser => attempt.construct('parser', FrameParser, MAX_FRAME_BYTES);

// ------------------------------------------------------------------------------------ 06.1 finding the next frame

unit(
  { gap: '06.1', name: 'a frame that is entirely within one chunk is found', invariant: EXACT_LENGTH },
  (attempt) => {
    const parser = parserOf(attempt);
    parser.push(fromHex('00000003 610262'));
    attempt.equal(parser.next(), true);
    attempt.equal(toHex(parser.buffer.subarray(parser.start, parser.end)), '61 02 62', 'the bytes from start to end');
    attempt.equal(parser.next(), false);
  },
);

unit(
  { gap: '06.1', name: 'four frames in one chunk are found, including two empty ones', invariant: EVERY_FRAME },
  (attempt) => {
    const parser = parserOf(attempt);
    parser.push(fromHex('00000001 61 00000000 00000002 6263 00000000'));
    attempt.equal(framesOf(parser), ['61', '', '62 63', ''], 'the frames');
  },
);

unit({ gap: '06.1', name: 'a partial frame is not returned', invariant: EXACT_LENGTH }, (attempt) => {
  for (const bytes of ['', '000000', '00000003', '00000003 6102']) {
    const parser = parserOf(attempt);
    parser.push(fromHex(bytes));
    attempt.equal(parser.next(), false);
    attempt.equal(parser.next(), false);
  }
});

unit({ gap: '06.1', name: 'only lengths from 0 to the limit are accepted', invariant: REJECTED_EARLY }, (attempt) => {
  const parser = parserOf(attempt);
  parser.push(fromHex('00000064', '61'.repeat(100)));
  attempt.equal(parser.next(), true);
  for (const length of ['00000065 61', 'ffffffff 61', '80000000 61']) {
    const other = parserOf(attempt);
    other.push(fromHex(length, '61'.repeat(200)));
    attempt.throws(() => other.next(), FrameLengthError);
  }
});

// --------------------------------------------------------------------------------- 06.2 buffering a partial frame

unit({ gap: '06.2', name: 'a frame split across two chunks is reassembled', invariant: EVERY_FRAME }, (attempt) => {
  const parser = parserOf(attempt);
  parser.push(fromHex('00000003 61'));
  attempt.equal(framesOf(parser), [], 'the frames');
  parser.saveRemainder();
  attempt.equal(parser.bufferedBytes, 5);
  parser.push(fromHex('0262 00000001 63'));
  attempt.equal(framesOf(parser), ['61 02 62', '63'], 'the frames');
  parser.saveRemainder();
  attempt.equal(parser.bufferedBytes, 0);
});

unit({ gap: '06.2', name: 'a partial frame after a complete one is buffered', invariant: EVERY_FRAME }, (attempt) => {
  const parser = parserOf(attempt);
  parser.push(fromHex('00000001 61 00000002 62'));
  attempt.equal(framesOf(parser), ['61'], 'the frames');
  parser.saveRemainder();
  attempt.equal(parser.bufferedBytes, 5);
  parser.push(fromHex('63'));
  attempt.equal(framesOf(parser), ['62 63'], 'the frames');
  parser.saveRemainder();
  // `append` is private, and `push` always passes the offset 0.
  (parser as unknown as { append(chunk: Buffer, from: number): void }).append(fromHex('eeee 00000001'), 2);
  parser.push(fromHex('64'));
  attempt.equal(framesOf(parser), ['64'], 'the frames');
});

// --------------------------------------------------------------------------------------------- 06.3 writing steps

unit(
  { gap: '06.3', name: 'each step follows its header, and the terminating header comes last', invariant: SAME_BYTES },
  (attempt) => {
    const archive = new BinaryOutputArchive();
    const write = attempt.function('writeSteps', writeSteps<{ type: number; value: number }>);
    const steps = [
      { type: 1, value: 7 },
      { type: 5, value: 8 },
    ];
    const minusOne = (): number => -1;
    write(archive, steps, minusOne, (step) => archive.writeInt(step.value));
    attempt.equal(
      toHex(archive.bytes()),
      toHex(fromHex('00000001 00 ffffffff 00000007', '00000005 00 ffffffff 00000008', LAST_HEADER)),
      'the bytes',
    );
  },
);

unit({ gap: '06.3', name: 'the header of a failed step contains its error code', invariant: SAME_BYTES }, (attempt) => {
  const archive = new BinaryOutputArchive();
  const write = attempt.function('writeSteps', writeSteps<{ type: number; err: number }>);
  const errOf = ({ err }: { err: number }): number => err;
  write(archive, [{ type: -1, err: -101 }], errOf, (step) => archive.writeInt(step.err));
  attempt.equal(toHex(archive.bytes()), toHex(fromHex('ffffffff 00 ffffff9b ffffff9b', LAST_HEADER)), 'the bytes');
});

unit({ gap: '06.3', name: 'an empty list is just the terminating header', invariant: SAME_BYTES }, (attempt) => {
  const archive = new BinaryOutputArchive();
  attempt.function('writeSteps', writeSteps)(
    archive,
    [],
    () => -1,
    () => {},
  );
  attempt.equal(toHex(archive.bytes()), toHex(fromHex(LAST_HEADER)), 'the bytes');
});

// --------------------------------------------------------------------------------------------- 06.4 reading steps

unit(
  { gap: '06.4', name: 'the steps are read, and the bytes after them are left unread', invariant: ALL_STEPS },
  (attempt) => {
    const archive = new BinaryInputArchive(
      fromHex('00000001 00 ffffffff 00000007', '00000005 00 ffffffff 00000008', LAST_HEADER, '0000002a'),
    );
    const read = attempt.function('readSteps', readSteps<string>);
    const readStep = (type: number, previousSteps: readonly string[]): string =>
      `${previousSteps.length}: type ${type}, ${archive.readInt()}`;
    attempt.equal(read(archive, readStep), ['0: type 1, 7', '1: type 5, 8']);
    attempt.equal(archive.readInt(), 42, 'the int after the steps');
  },
);

// ---------------------------------------------------------------------------------------------- simulated server

simulated(
  {
    gap: '06.2',
    name: 'requests succeed on a network that splits and coalesces chunks',
    invariant: EVERY_FRAME,
    points: 2,
    seeds: 6,
  },
  async (attempt) => {
    const zoo = attempt.server({
      network: { splitProbability: 1 / 2, singleByteProbability: 1 / 8, coalesceProbability: 1 / 2 },
    });
    await zoo.settle(zoo.start());
    const alice = await zoo.settle(zoo.connect('alice'));
    const paths = Array.from({ length: 40 }, (_, index) => `/n${index}`);
    const createdPaths = await zoo.settle(Promise.all(paths.map((path) => alice.create(path, `data of ${path}`))));
    attempt.equal(createdPaths, paths, 'the replies to all creates, in order');
    const read = await zoo.settle(Promise.all(paths.map((path) => alice.getData(path))));
    attempt.equal(
      read.map(({ data }) => data?.toString('latin1')),
      paths.map((path) => `data of ${path}`),
      'the data of all nodes',
    );
  },
);

simulated(
  {
    gap: '06.1',
    name: 'an oversized length closes the connection immediately',
    invariant: REJECTED_EARLY,
    seeds: 3,
  },
  async (attempt) => {
    const zoo = attempt.server();
    await zoo.settle(zoo.start());
    const peer = new RawClient(attempt);
    peer.send(RawClient.handshake());
    await peer.expectFrames(1);
    attempt.record('the client announces a frame of 2,147,483,647 bytes and sends three of them');
    peer.send('7fffffff 616161');
    await peer.expectClosed();
  },
);

simulated(
  {
    gap: '06.2',
    name: 'large payloads survive when mixed with small requests',
    invariant: NOTHING_LOST,
    points: 2,
    seeds: 4,
  },
  async (attempt) => {
    const zoo = attempt.server({ network: { splitProbability: 1 / 2 } });
    await zoo.settle(zoo.start());
    const [alice, bob] = await zoo.settle(Promise.all([zoo.connect('alice'), zoo.connect('bob')]));
    const sizes = Array.from({ length: 8 }, () => attempt.random.integer(200_000));
    const requests = sizes.flatMap((sizeBytes, index) => [
      alice.create(`/large${index}`, Buffer.alloc(sizeBytes, 'large')),
      bob.create(`/small${index}`, 'small'),
      alice.exists('/'),
    ]);
    await zoo.settle(Promise.all(requests));
    for (const [index, sizeBytes] of sizes.entries()) {
      const { data } = await zoo.settle(bob.getData(`/large${index}`));
      attempt.equal(data?.length, sizeBytes, `the length of the data of /large${index}`);
      attempt
        .safety('committed-writes-survive')
        .assert(data?.equals(Buffer.alloc(sizeBytes, 'large')) ?? false, 'the data that was written', 'different data');
    }
  },
);

compared(
  {
    gap: '06.4',
    name: 'randomly split streams and random lists of steps',
    invariant: MATCHES_CONTRACT,
    points: 2,
    situations: FRAMING_SITUATIONS,
  },
  FRAMING_COMPARISON,
);

explored(
  {
    gap: '06.2',
    name: 'a short stream yields the same frames however it is split',
    invariant: EVERY_FRAME,
    points: 2,
    situations: Object.values(STREAM_SITUATIONS),
  },
  SPLIT_SEARCH,
);

/** Large enough to expose a buffer that grows in fixed steps of up to 1 MiB. */
const LARGE_FRAME_BYTES = 32_000_000;
const CHUNK_BYTES = 256 * 1024;
/** Admits any growth factor of at least 1.1, because the contract does not prescribe one. */
const MAX_ALLOCATION_RATIO = 13;

budget(
  {
    gap: '06.2',
    name: 'a large frame in many chunks needs few reallocations',
    invariant: 'The memory allocated for a frame is proportional to its size.',
    unit: 'bytes allocated per byte received',
    reference: 2.08,
    limit: MAX_ALLOCATION_RATIO,
  },
  (attempt) => {
    attempt.record('a frame of 32 MB arrives in chunks of 256 KiB');
    const payload = Buffer.alloc(LARGE_FRAME_BYTES, 'large');
    const frame = Buffer.concat([fromHex(int(payload.length)), payload]);
    const parser = new FrameParser(payload.length);
    let previous: Buffer = frame;
    let allocatedBytes = 0;
    let frames = 0;
    for (let offset = 0; offset < frame.length; offset += CHUNK_BYTES) {
      parser.push(frame.subarray(offset, offset + CHUNK_BYTES));
      const { buffer } = parser;
      if (buffer.buffer !== previous.buffer || buffer.byteOffset !== previous.byteOffset)
        allocatedBytes += buffer.length;
      previous = buffer;
      // A quadratic answer would take gigabytes to finish.
      if (allocatedBytes > 2 * MAX_ALLOCATION_RATIO * frame.length) return allocatedBytes / frame.length;
      if (parser.next() && payload.equals(parser.buffer.subarray(parser.start, parser.end))) frames++;
      parser.saveRemainder();
    }
    attempt.equal(frames, 1, 'the number of intact frames');
    return allocatedBytes / frame.length;
  },
);

// ---------------------------------------------------------------------------------------------------- corner cases

unit(
  {
    gap: '06.4',
    name: 'a multi can have 15,000 steps',
    invariant: ALL_STEPS,
    cornerCase: 'One recursive call for each step overflows the stack. Use a loop.',
  },
  (attempt) => {
    const stepCount = 15_000;
    attempt.record(`readSteps: ${stepCount} steps without records`);
    const large = new BinaryInputArchive(fromHex('0000000100ffffffff'.repeat(stepCount), LAST_HEADER));
    attempt.equal(readSteps(large, (type) => type).length, stepCount, 'the number of steps');
  },
);
