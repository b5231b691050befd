/**
 * How well the simulated network behaves. Its defaults are those of an ordinary network seen with suspicion: nothing is
 * lost, but everything that TCP leaves open (how bytes are cut into chunks, how long they take) is made use of.
 */

export interface NetworkConditions {
  /** The time that anything takes from one machine to another, drawn anew each time; least and most. */
  latencyMs: readonly [number, number];

  /** How often what is sent is cut in two at a random place, to arrive separately. */
  splitProbability: number;

  /** How often the first bytes of what is sent arrive one by one. */
  singleByteProbability: number;

  /** How often what arrives brings along what was sent after it. */
  coalesceProbability: number;

  /** How often `write` returns false though there is room, and reads the memory only some time later. */
  deferWriteProbability: number;

  /** How often something takes much longer, and how much longer then. */
  slowProbability: number;
  slowMs: readonly [number, number];

  /** How often a connection breaks when bytes arrive, of all times that bytes arrive. */
  resetProbability: number;

  /** How often a connection is refused although someone listens. */
  refuseProbability: number;

  /** Bytes that are on the way or wait to be read, per direction; a writer has to hold what goes beyond. */
  windowBytes: number;
}

/** The default. */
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

/** Each write arrives as one chunk, after the same time: for transcripts that people read. */
export const IDEAL_NETWORK: Readonly<NetworkConditions> = {
  ...DEFAULT_NETWORK,
  latencyMs: [1, 1],
  splitProbability: 0,
  singleByteProbability: 0,
  coalesceProbability: 0,
  deferWriteProbability: 0,
};

/** Long waits, broken and refused connections, too. */
export const FAULTY_NETWORK: Readonly<NetworkConditions> = {
  ...DEFAULT_NETWORK,
  splitProbability: 1 / 3,
  singleByteProbability: 1 / 16,
  slowProbability: 1 / 50,
  resetProbability: 1 / 500,
  refuseProbability: 1 / 10,
};
