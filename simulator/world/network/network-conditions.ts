/**
 * The configurable behavior of the simulated network. The defaults lose nothing, but exercise everything that TCP
 * leaves unspecified, such as chunk boundaries and timing.
 */

export interface NetworkConditions {
  /** The minimum and maximum one-way latency. It is sampled for each delivery. */
  latencyMs: readonly [number, number];

  /** The probability that a write is split at a random offset and delivered as two chunks. */
  splitProbability: number;

  /** The probability that the first bytes of a write are delivered one at a time. */
  singleByteProbability: number;

  /** The probability that a chunk is merged with the data that was sent after it. */
  coalesceProbability: number;

  /** The probability that `write` returns false even though the window has room, and reads the buffer only later. */
  deferWriteProbability: number;

  /** The probability that a delivery is delayed by an additional `slowMs`. */
  slowProbability: number;
  slowMs: readonly [number, number];

  /** The probability that the connection is reset, each time a chunk arrives. */
  resetProbability: number;

  /** The probability that a connection is refused even though the port has a listener. */
  refuseProbability: number;

  /** The maximum number of bytes in flight or unread, per direction. The sender has to buffer any more. */
  windowBytes: number;
}

/** The default conditions. */
export const DEFAULT_NETWORK: Readonly<NetworkConditions> = {
  latencyMs: [0.1, 2],
  splitProbability: 1 / 8,
  singleByteProbability: 1 / 64,
  coalesceProbability: 1 / 4,
  deferWriteProbability: 1 / 16,
  slowProbability: 0,
  slowMs: [5, 200],
  resetProbability: 0,
  refuseProbability: 0,
  windowBytes: 65_536,
};

/** Fixed latency, and one chunk per write. Use it for readable transcripts. */
export const IDEAL_NETWORK: Readonly<NetworkConditions> = {
  ...DEFAULT_NETWORK,
  latencyMs: [1, 1],
  splitProbability: 0,
  singleByteProbability: 0,
  coalesceProbability: 0,
  deferWriteProbability: 0,
};

/** Adds latency spikes, connection resets and refused connections. */
export const FAULTY_NETWORK: Readonly<NetworkConditions> = {
  ...DEFAULT_NETWORK,
  splitProbability: 1 / 3,
  singleByteProbability: 1 / 16,
  slowProbability: 1 / 50,
  resetProbability: 1 / 500,
  refuseProbability: 1 / 10,
};
