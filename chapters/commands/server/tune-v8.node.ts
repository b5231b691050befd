/** Tunes V8 for a process that runs nothing but a server. Only speed depends on it. */
import { setFlagsFromString } from 'node:v8';

/** A request passes through many small functions, and V8's default limits inline only some of them. */
const INLINING_FLAGS = ['--max-inlined-bytecode-size=1000', '--max-inlined-bytecode-size-cumulative=4000'];

export function tuneV8(): void {
  for (const flag of INLINING_FLAGS) setFlagsFromString(flag);
}
