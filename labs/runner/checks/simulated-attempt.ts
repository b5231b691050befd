/** An attempt that runs servers in a simulation. Recorded steps appear in the sequence diagram, between the packets. */

import type { ProtocolEntry } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import type { ElectionEntry } from '#simulator/cluster/election/election-transcript.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { SimulatedServer, type SimulatedServerOptions } from '#simulator/cluster/server/simulated-server.js';
import { isPing, type PacketEntry, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Simulation } from '#simulator/world/simulation.js';
import type { DiagramEntry, Trace } from '../grading/result.js';
import { Attempt, Mismatch } from './attempt.js';

export type ObservedEntry = TranscriptEntry | ElectionEntry | QuorumEntry | ProtocolEntry;

/** A simulation that an attempt can observe. */
export interface ObservableRun {
  readonly simulation: Simulation;
  readonly transcript: { readonly entries: readonly ObservedEntry[] };
  /** The error that stopped a server; null if none stopped. */
  readonly failure?: Error | null;
}

export class SimulatedAttempt extends Attempt {
  readonly seed: number;
  private readonly withPings: boolean;
  private observed: ObservableRun | null = null;
  private readonly notes: { readonly afterEntries: number; readonly entry: DiagramEntry }[] = [];

  /** @param withPings whether the diagram includes pings */
  constructor(seed: number, withPings: boolean) {
    super();
    this.seed = seed;
    this.withPings = withPings;
  }

  /** Creates a server with this attempt's seed. */
  server(options: Omit<SimulatedServerOptions, 'seed'> = {}): SimulatedServer {
    return this.observe(new SimulatedServer({ ...options, seed: this.seed }));
  }

  /** Draws the diagram from a custom simulation, which should use the attempt's seed. An attempt observes only one. */
  observe<T extends ObservableRun>(run: T): T {
    if (this.observed !== null) throw new Error('an attempt can observe only one simulation');
    this.observed = run;
    return run;
  }

  /** The source of randomness for the check's own choices. */
  get random(): SeededRandom {
    return this.simulated.simulation.random;
  }

  override record(description: string): void {
    super.record(description);
    if (this.observed === null) return;
    const { simulation, transcript } = this.observed;
    const entry = { atMs: simulation.nowMs, kind: 'note', from: '', to: '', text: description, isLost: false } as const;
    this.notes.push({ afterEntries: transcript.entries.length, entry });
  }

  override fail(expected: string, got: string, subject?: string): never {
    const { lastCall } = this;
    this.record('the check fails here');
    throw new Mismatch(subject ?? null, lastCall, expected, got);
  }

  /** @throws {Mismatch} if a server has stopped with an error */
  checkServers(): void {
    const failure = this.observed?.failure;
    if (failure) this.fail('the server keeps running', `it stopped with an error: ${failure.message}`);
  }

  override trace(): Omit<Trace, 'printed'> {
    return { ...super.trace(), seed: this.seed, diagram: this.diagram() };
  }

  private diagram(): DiagramEntry[] {
    if (this.observed === null) return [];
    const { entries } = this.observed.transcript;
    const names = new SessionNames();
    const diagram: DiagramEntry[] = [];
    const notes = [...this.notes];
    for (let index = 0; index <= entries.length; index++) {
      while (notes[0] && notes[0].afterEntries <= index) diagram.push((notes.shift() as (typeof notes)[0]).entry);
      const entry = entries[index];
      if (entry === undefined || (!this.withPings && isNoise(entry))) continue;
      if (entry.kind === 'packet') names.register(entry);
      diagram.push(toDiagramEntry(entry, names));
    }
    return diagram;
  }

  /** The simulated server. @throws {Error} if the check observes another kind of simulation */
  get zoo(): SimulatedServer {
    if (this.observed instanceof SimulatedServer) return this.observed;
    throw new Error('the check has not called attempt.server()');
  }

  private get simulated(): ObservableRun {
    if (this.observed === null) throw new Error('the check has not started a simulation');
    return this.observed;
  }
}

/** Entries hidden by default: pings, and client events that the client's program or the check reports anyway. */
function isNoise(entry: ObservedEntry): boolean {
  if (entry.kind === 'packet') return isPing(entry);
  if (entry.kind === 'quorum') return entry.text.startsWith('PING');
  if (entry.kind === 'message' || entry.kind === 'protocolMessage' || entry.kind === 'disk') return false;
  if (entry.kind === 'server' || SERVER_NAME.test(entry.machine)) return false;
  return entry.kind === 'log' ? entry.text.startsWith(INFO_PREFIX) : ['crash', 'kill', 'restart'].includes(entry.kind);
}

/** The machine names of simulated servers. */
const SERVER_NAME = /^(server|zoo\d+|zk\d+)$/;

const INFO_PREFIX = 'log info: ';

/** A client has no disk, so its crash omits the details about lost writes. */
function formatEntry(entry: ObservedEntry): string {
  if (entry.kind === 'crash' && !SERVER_NAME.test(entry.machine)) return 'loses power';
  if (entry.kind === 'kill' && !SERVER_NAME.test(entry.machine)) return 'is killed';
  return entry.text.replace(INFO_PREFIX, '');
}

function toDiagramEntry(entry: ObservedEntry, names: SessionNames): DiagramEntry {
  const { atMs } = entry;
  const text = names.substitute(formatEntry(entry));
  if ('from' in entry) {
    return { atMs, kind: 'packet', from: entry.from, to: entry.to, text, isLost: entry.arrivedMs === null };
  }
  const to = 'to' in entry ? (entry.to ?? '') : '';
  return { atMs, kind: 'event', from: entry.machine, to, text, isLost: false };
}

/** Replaces session IDs with client names, which are easier to follow. */
class SessionNames {
  private readonly names = new Map<string, string>();

  register({ text, to }: PacketEntry): void {
    const id = /^connected timeout \d+ session (0x[0-9a-f]+)/.exec(text)?.[1];
    if (id === undefined || this.names.has(id)) return;
    const count = [...this.names.values()].filter((name) => name.endsWith(` of ${to}`)).length;
    this.names.set(id, `session${count === 0 ? '' : ` ${count + 1}`} of ${to}`);
  }

  substitute(text: string): string {
    return text.replace(/session (0x[0-9a-f]+)/g, (match, id: string) => this.names.get(id) ?? match);
  }
}
