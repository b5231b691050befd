/** A scenario with an ensemble: a short play of clients and faults around servers that are in step when it begins. */

import type { QuorumPeerOptions } from '#08-cluster-startup/quorum-peer.js';
import type { SimulatedEnsemble, ZooKeeper } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';
import type { Choice } from '#simulator/player/scenario.js';

export interface EnsembleScenario {
  readonly title: string;
  /** What there is to see, in a sentence or two. */
  readonly description: string;
  /** To which server each client is connected, in the order in which a figure shows them. */
  readonly clients: Readonly<Record<string, number>>;
  /** Default: as long as a client asks for when it is not told. */
  readonly sessionTimeoutMs?: number;
  /** One is enough where the play is about clients. Default: 3. */
  readonly servers?: number;
  /** Servers that don't vote, after those. Default: none. */
  readonly observers?: number;
  /** What the reader may choose, by name; the first value is the default. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  /** What the servers do in their states; may depend on the choices. Default: they lead, follow and observe. */
  readonly roles?: (choice: Choice) => QuorumPeerOptions['roles'];
  /** So much time is shown after the play is over. Default: 20 ms. */
  readonly tailMs?: number;
  /** @returns how it went, in a few words, so that runs with different seeds can be counted */
  readonly run: (stage: EnsembleScenarioContext) => Promise<string>;
}

/** What a play is handed. Everything it waits for happens in simulated time. */
export interface EnsembleScenarioContext {
  readonly zoo: SimulatedEnsemble;
  readonly choice: Choice;
  /** A client that was connected when the play began. */
  client(name: string): ZooKeeper;
  /** Lets time pass. */
  wait(durationMs: number): Promise<void>;
  /** Waits until all servers that run are under one leader, and serve. */
  untilAgreed(): Promise<void>;
  /** What clients and servers have said to each other so far, signs of life left out. */
  packets(): readonly PacketEntry[];
  /** Shows what a program thinks or does. */
  narrate(machine: string, text: string): void;
}
