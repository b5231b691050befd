/** An attempt with servers in a simulation. What was done is in the diagram, between the packets, at its time. */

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

/** What can be watched in an attempt. */
export interface ObservableRun {
  readonly simulation: Simulation;
  readonly transcript: { readonly entries: readonly ObservedEntry[] };
  /** Why a server has given up; null when none has. */
  readonly failure?: Error | null;
}

export class SimulatedAttempt extends Attempt {
  readonly seed: number;
  private readonly withPings: boolean;
  private observed: ObservableRun | null = null;
  private readonly notes: { readonly afterEntries: number; readonly entry: DiagramEntry }[] = [];

  /** @param withPings whether signs of life are part of the diagram */
  constructor(seed: number, withPings: boolean) {
    super();
    this.seed = seed;
    this.withPings = withPings;
  }

  /** A server, with the seed of this attempt. */
  server(options: Omit<SimulatedServerOptions, 'seed'> = {}): SimulatedServer {
    return this.observe(new SimulatedServer({ ...options, seed: this.seed }));
  }

  /**
   * Another simulation than that of one server; it should have the seed of the attempt. The diagram is drawn from it. An
   * attempt has one.
   */
  observe<T extends ObservableRun>(run: T): T {
    if (this.observed !== null) throw new Error('an attempt has one simulation');
    this.observed = run;
    return run;
  }

  /** For the choices of the check. */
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
    this.record('here the check fails');
    throw new Mismatch(subject ?? null, lastCall, expected, got);
  }

  /** @throws {Mismatch} a server has given up */
  checkServers(): void {
    const failure = this.observed?.failure;
    if (failure) this.fail('the server goes on', `it has stopped itself: ${failure.message}`);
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

  /** The server. @throws {Error} the check watches something else */
  get zoo(): SimulatedServer {
    if (this.observed instanceof SimulatedServer) return this.observed;
    throw new Error('the check has not asked for a server');
  }

  private get simulated(): ObservableRun {
    if (this.observed === null) throw new Error('the check has not asked for a server');
    return this.observed;
  }
}

/** What is left out unless it is asked for: signs of life, and of a client what its program or the check says anyway. */
function isNoise(entry: ObservedEntry): boolean {
  if (entry.kind === 'packet') return isPing(entry);
  if (entry.kind === 'quorum') return entry.text.startsWith('PING');
  if (entry.kind === 'message' || entry.kind === 'letter' || entry.kind === 'disk') return false;
  if (entry.kind === 'server' || SERVER_NAME.test(entry.machine)) return false;
  return entry.kind === 'log' ? entry.text.startsWith(INFO_PREFIX) : ['crash', 'kill', 'restart'].includes(entry.kind);
}

/** What simulated servers call their machines. */
const SERVER_NAME = /^(server|zoo\d+|zk\d+)$/;

const INFO_PREFIX = 'log info: ';

/** A client has no disk: what becomes of that is nobody's question. */
function formatEntry(entry: ObservedEntry): string {
  if (entry.kind === 'crash' && !SERVER_NAME.test(entry.machine)) return 'loses its power';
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

/** A session is easier to follow by its client than by its number. */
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
