/** Tunes V8 for a process that runs nothing but a server. Only speed depends on it. */
import { setFlagsFromString } from 'node:v8';

/** A request passes through many small functions, and V8's default limits inline only some of them. */
const INLINING_FLAGS = ['--max-inlined-bytecode-size=1000', '--max-inlined-bytecode-size-cumulative=4000'];

/** Otherwise, a small heap gets a full collection for every 8 MB of buffers, which large values use up in milliseconds. */
const BUFFER_FLAG = '--external-memory-accounted-in-global-limit';

export function tuneV8(): void {
  for (const flag of [...INLINING_FLAGS, BUFFER_FLAG]) setFlagsFromString(flag);
}
