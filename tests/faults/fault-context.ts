/** The interface of an injectable fault, and the context that it runs in. */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Cluster } from '#tests/faults/availability.node.js';
import type { Workload } from '#tests/faults/workload.node.js';

/** The ensemble is healthy when a fault starts. */
export interface FaultContext extends Cluster {
  readonly workload: Workload;
  readonly random: SeededRandom;
  readonly leader: number;
  /** One of the followers, chosen by the seed. */
  readonly follower: number;
  /** Ends the fault and waits for recovery. The round calls it if the fault does not. */
  heal(): Promise<void>;
  /** Reports that a check was inconclusive. */
  inconclusive(reason: string): void;
}

export interface Fault {
  /** For `--help`. */
  readonly summary: string;
  /**
   * Injects the fault, and returns when it has lasted long enough.
   * @throws {Violation} (as a rejection) if the ensemble does not react as required
   */
  inject(context: FaultContext): Promise<void>;
}
