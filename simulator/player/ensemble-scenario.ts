/**
 * The type of an ensemble scenario: a short script of client operations and faults that starts from a synchronized
 * ensemble.
 */

import type { QuorumPeerOptions } from '#08-cluster-startup/quorum-peer.js';
import type { SimulatedEnsemble, ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';
import type { Choice, Narrate } from '#simulator/player/scenario.js';

export interface EnsembleScenario {
  readonly title: string;
  /** One or two sentences on what the scenario shows. */
  readonly description: string;
  /** The server that each client connects to, in the diagram's order. With `any`, it picks one, and can fail over. */
  readonly clients: Readonly<Record<string, number | 'any'>>;
  /** Default: the client's default. */
  readonly sessionTimeoutMs?: number;
  /** The number of voters. One is enough for a scenario about clients. Default: 3. */
  readonly servers?: number;
  /** The number of observers, with the ids after the voters'. Default: 0. */
  readonly observers?: number;
  /** The reader's options, by name. The first value is the default. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  /** Creates the role for each server state. Default: the real leader, follower and observer. */
  readonly roles?: (choice: Choice) => QuorumPeerOptions['roles'];
  /** How many voters a commit needs, if `roles` demands more than a majority. */
  readonly quorumSize?: (choice: Choice) => number | undefined;
  /** How long the run continues after the script ends. Default: 20 ms. */
  readonly tailMs?: number;
  /** @returns a short outcome, by which runs with different seeds are grouped and counted */
  readonly run: (context: EnsembleScenarioContext) => Promise<string>;
}

/** The API for a scenario's script. All waiting happens in simulated time. */
export interface EnsembleScenarioContext {
  readonly zoo: SimulatedEnsemble;
  readonly choice: Choice;
  /** Returns a client that was connected during the setup. */
  client(name: string): ZooKeeper;
  wait(durationMs: number): Promise<void>;
  /** Waits until all running servers agree on a leader and are serving. */
  untilAgreed(): Promise<void>;
  /** The packets between clients and servers so far, without pings. */
  packets(): readonly PacketEntry[];
  readonly narrate: Narrate;
}
