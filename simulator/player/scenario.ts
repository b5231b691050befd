/**
 * The type of a standalone scenario: a short script of client operations and faults for one simulated server, viewed
 * step by step. The site and the tests run the same code.
 */

import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { SimulatedServer, ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import type { Arrow, Card, Row } from '#simulator/player/story/story.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';

export interface Scenario {
  readonly title: string;
  /** One or two sentences on what the scenario shows. */
  readonly description: string;
  /** The client machines, in the diagram's order. */
  readonly clients: readonly string[];
  /** The server's label in the diagram. Default: server. */
  readonly serverLabel?: string;
  /** The reader's options, by name. The first value is the default. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  /** Overrides of Apache ZooKeeper's defaults. */
  readonly config?: (choice: Choice) => Partial<ServerConfig>;
  /** Default: an ideal network with a constant latency of 1 ms. */
  readonly network?: Partial<NetworkConditions>;
  /** What to show in addition to packets and faults. */
  readonly shows?: Readonly<Partial<Record<'disk' | 'log' | 'chunks' | 'pings', boolean>>>;
  /** The session timeout that the clients request. Default: 10 s. */
  readonly sessionTimeoutMs?: number;
  /** How long the run continues after the script ends. Default: 20 ms. */
  readonly tailMs?: number;
  /** Whether the reader lets time pass by hand. Otherwise, a run continues after a fault until its sessions have settled. */
  readonly isFreePlay?: boolean;
  /** @returns a short outcome, by which runs with different seeds are grouped and counted */
  readonly run: (context: ScenarioContext) => Promise<string>;
}

/** Returns the value that the reader selected for an option. */
export type Choice = (name: string) => string;

/** The API for a scenario's script. All waiting happens in simulated time. */
export interface ScenarioContext {
  readonly zoo: SimulatedServer;
  readonly choice: Choice;
  /** Connects a client, which the reader can then send commands through. */
  connect(name: string): Promise<ZooKeeper>;
  wait(durationMs: number): Promise<void>;
  /** From now on, an fsync of the log takes time. Until then, it is part of the step that causes it. */
  timeFsyncs(): void;
  readonly narrate: Narrate;
}

/** Adds a note to the machine's lane in the diagram. It must state only what the script has observed. */
export type Narrate = (machine: string, text: string, step?: NarratedStep) => void;

/** What a note contributes to the story. */
export interface NarratedStep {
  /** Makes the note a step, and says why it matters. */
  readonly why?: string;
  /** The step's first sentence. Default: the note's text. */
  readonly what?: string;
  /** Lets the story's plan find the step. Default: `narration`. */
  readonly kind?: string;
  /** What the client's card shows from now on. */
  readonly status?: string;
  readonly state?: Card['state'];
  /** What the client's card lists from now on. */
  readonly rows?: readonly Row[];
  /** Default: the note's machine. */
  readonly focus?: readonly string[];
  /** Default: the packets of the machines in focus since the previous narrated step. */
  readonly arrows?: readonly Arrow[];
}
