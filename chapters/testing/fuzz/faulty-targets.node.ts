/** Targets that do not bear what they are given, each in its own way: to see that this is noticed. */
import { Buffer } from 'node:buffer';
import { fuzzInThread } from '#testing/fuzz/fuzz-in-thread.node.js';
import type { FuzzTarget } from '#testing/fuzz/fuzz-target.js';

/** The first byte has to be changed to get there. */
const SEED_BYTE = 0x40;

const faultyTarget = (name: string, misbehave: () => Promise<void>): FuzzTarget => ({
  name,
  isFramed: false,
  seeds: [{ frames: [{ body: Buffer.of(SEED_BYTE, 1, 2, 3), length: 'none' }], chunkSeed: 0 }],
  async run({ frames }) {
    if (frames[0]?.body[0] !== SEED_BYTE) await misbehave();
    return 'borne';
  },
});

const throws = async (): Promise<void> => {
  throw new RangeError('not borne');
};
const hangs = async (): Promise<void> => {
  for (;;) {
    /* for ever */
  }
};
const floods = async (): Promise<void> => {
  const retained: number[][] = [];
  for (;;) retained.push(Array.from({ length: 10_000 }, Math.random));
};
const leaks = async (): Promise<void> => {
  setImmediate(() => {
    throw new RangeError('thrown past the promise');
  });
  await new Promise(() => {});
};

fuzzInThread({
  throws: () => faultyTarget('throws', throws),
  hangs: () => faultyTarget('hangs', hangs),
  floods: () => faultyTarget('floods', floods),
  leaks: () => faultyTarget('leaks', leaks),
});
