/** The real `World`: Node's clock, sockets, file system and random numbers. */

import type { Log, World } from '#00-introduction/world.js';
import { heapLimitBytes } from '#runtime/node/heap-limit.node.js';
import { RealClock } from '#runtime/node/real-clock.node.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { RealNetwork } from '#runtime/node/real-network.node.js';
import { RealRandom } from '#runtime/node/real-random.node.js';

/** The heap of an idle server. */
const PROGRAM_BYTES = 0x100_0000;

export interface RealWorldOptions {
  /** Default: a `RealLog` that writes to standard error. */
  readonly log?: Log;
}

export function realWorld(options: RealWorldOptions = {}): World {
  const log = options.log ?? new RealLog();
  const limitBytes = heapLimitBytes();
  return {
    clock: new RealClock(),
    network: new RealNetwork(log),
    disk: new RealDisk(),
    random: new RealRandom(),
    log,
    heapBytes: Math.max(limitBytes - PROGRAM_BYTES, limitBytes / 4),
  };
}
