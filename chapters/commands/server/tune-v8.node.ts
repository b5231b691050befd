/** Tunes V8 for a process that runs nothing but a server. Only speed depends on it. */
import { Socket } from 'node:net';
import { setFlagsFromString } from 'node:v8';

/** A request passes through many small functions, and V8's default limits inline only some of them. */
const INLINING_FLAGS = ['--max-inlined-bytecode-size=1000', '--max-inlined-bytecode-size-cumulative=4000'];
const OPTION_SHAPES = 32;

export function tuneV8(): void {
  for (const flag of INLINING_FLAGS) setFlagsFromString(flag);
  // Node's Socket copies its options and adds to the copy. On Node.js 20, that creates new hidden classes for every
  // connection, until the copy has seen so many shapes that V8 falls back to its generic code, which reuses them.
  for (let i = 0; i < OPTION_SHAPES; i++) new Socket({ [`shape${i}`]: true });
}
