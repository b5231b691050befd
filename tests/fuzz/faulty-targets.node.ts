/** Deliberately faulty fuzz targets, used to verify that the fuzzer detects each kind of failure. */
import { Buffer } from 'node:buffer';
import { fuzzInThread } from '#tests/fuzz/fuzz-in-thread.node.js';
import type { FuzzTarget } from '#tests/fuzz/fuzz-target.js';

/** A target fails only if this first byte is mutated. */
const SEED_BYTE = 0x40;

const faultyTarget = (name: string, misbehave: () => Promise<void>): FuzzTarget => ({
  name,
  isFramed: false,
  seeds: [{ frames: [{ body: Buffer.of(SEED_BYTE, 1, 2, 3), length: 'none' }], chunkSeed: 0 }],
  async run({ frames }) {
    if (frames[0]?.body[0] !== SEED_BYTE) await misbehave();
    return 'ok';
  },
});

const throws = async (): Promise<void> => {
  throw new RangeError('injected failure');
};
const hangs = async (): Promise<void> => {
  for (;;) {
    /* Spin forever. */
  }
};
const floods = async (): Promise<void> => {
  const retained: number[][] = [];
  for (;;) retained.push(new Array<number>(100_000).fill(0.5));
};
const leaks = async (): Promise<void> => {
  setImmediate(() => {
    throw new RangeError('uncaught outside the promise');
  });
  await new Promise(() => {});
};

fuzzInThread({
  throws: () => faultyTarget('throws', throws),
  hangs: () => faultyTarget('hangs', hangs),
  floods: () => faultyTarget('floods', floods),
  leaks: () => faultyTarget('leaks', leaks),
});
