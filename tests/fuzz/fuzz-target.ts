/** The interface of a fuzz target, which parses untrusted bytes, and the format of its inputs. */
import type { Buffer } from 'node:buffer';

/** The input for one run. It is stored as frames, so that mutating one frame leaves the others parseable. */
export interface FuzzInput {
  readonly frames: readonly Frame[];
  /** Determines how the stream is split into chunks. 0 means a single chunk. */
  readonly chunkSeed: number;
}

export interface Frame {
  readonly body: Buffer;
  /** The length prefix to send: null for the correct length, `none` for no prefix. */
  readonly length: number | null | 'none';
}

export interface FuzzTarget {
  readonly name: string;
  /** Whether the input consists of length-prefixed frames. */
  readonly isFramed: boolean;
  /** Valid inputs, from which all others are derived. */
  readonly seeds: readonly FuzzInput[];
  /**
   * Processes the input.
   * @returns a short outcome label, for statistics
   * @throws {Error} (as a rejection) if the target misbehaves
   */
  run(input: FuzzInput): Promise<string>;
}
