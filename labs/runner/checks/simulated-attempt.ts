/** An attempt with servers in a simulation. What was done is in the diagram, between the packets, at its time. */

import type { PartyEntry } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import type { ElectionEntry } from '#simulator/cluster/election/election-transcript.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { SimulatedServer, type SimulatedServerOptions } from '#simulator/cluster/server/simulated-server.js';
import { isPing, type PacketEntry, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Simulation } from '#simulator/world/simulation.js';
import type { DiagramEntry, Trace } from '../grading/result.js';
import { Attempt, Mismatch } from './attempt.js';

export type SeenEntry = TranscriptEntry | ElectionEntry | QuorumEntry | PartyEntry;

/** What can be watched in an attempt. */
export interface Watchable {
  readonly simulation: Simulation;
  readonly transcript: { readonly entries: readonly SeenEntry[] };
  /** Why a server has given up; null when none has. */
  readonly failure?: Error | null;
}

export class SimulatedAttempt extends Attempt {
  readonly seed: number;
  private readonly withPings: boolean;
  private watched: Watchable | null = null;
  private readonly notes: { readonly afterEntries: number; readonly entry: DiagramEntry }[] = [];

  /** @param withPings whether signs of life are part of the diagram */
  constructor(seed: number, withPings: boolean) {
    super();
    this.seed = seed;
    this.withPings = withPings;
  }

  /** A server, with the seed of this attempt. */
  server(options: Omit<SimulatedServerOptions, 'seed'> = {}): SimulatedServer {
    return this.watch(new SimulatedServer({ ...options, seed: this.seed }));
  }

  /**
   * Another simulation than that of one server; it should have the seed of the attempt. The diagram is drawn from it. An
   * attempt has one.
   */
  watch<T extends Watchable>(zoo: T): T {
    if (this.watched !== null) throw new Error('an attempt has one simulation');
    this.watched = zoo;
    return zoo;
  }

  /** For the choices of the check. */
  get random(): SeededRandom {
    return this.simulated.simulation.random;
  }

  override did(what: string): void {
    super.did(what);
    if (this.watched === null) return;
    const { simulation, transcript } = this.watched;
    const entry = { atMs: simulation.nowMs, kind: 'note', from: '', to: '', text: what, isLost: false } as const;
    this.notes.push({ afterEntries: transcript.entries.length, entry });
  }

  override wrong(expected: string, got: string, what?: string): never {
    const { last } = this;
    this.did('here the check fails');
    throw new Mismatch(what ?? null, last, expected, got);
  }

  /** @throws {Mismatch} a server has given up */
  checkServers(): void {
    const failure = this.watched?.failure;
    if (failure) this.wrong('the server goes on', `it has stopped itself: ${failure.message}`);
  }

  override trace(): Omit<Trace, 'printed'> {
    return { ...super.trace(), seed: this.seed, diagram: this.diagram() };
  }

  private diagram(): DiagramEntry[] {
    if (this.watched === null) return [];
    const { entries } = this.watched.transcript;
    const names = new SessionNames();
    const diagram: DiagramEntry[] = [];
    const notes = [...this.notes];
    for (let index = 0; index <= entries.length; index++) {
      while (notes[0] && notes[0].afterEntries <= index) diagram.push((notes.shift() as (typeof notes)[0]).entry);
      const entry = entries[index];
      if (entry === undefined || (!this.withPings && isNoise(entry))) continue;
      if (entry.kind === 'packet') names.learn(entry);
      diagram.push(toDiagram(entry, names));
    }
    return diagram;
  }

  /** The server. @throws {Error} the check watches something else */
  get zoo(): SimulatedServer {
    if (this.watched instanceof SimulatedServer) return this.watched;
    throw new Error('the check has not asked for a server');
  }

  private get simulated(): Watchable {
    if (this.watched === null) throw new Error('the check has not asked for a server');
    return this.watched;
  }
}

/** What is left out unless it is asked for: signs of life, and of a client what its program or the check says anyway. */
function isNoise(entry: SeenEntry): boolean {
  if (entry.kind === 'packet') return isPing(entry);
  if (entry.kind === 'quorum') return entry.text.startsWith('PING');
  if (entry.kind === 'message' || entry.kind === 'letter' || entry.kind === 'disk') return false;
  if (entry.kind === 'server' || SERVER.test(entry.machine)) return false;
  return entry.kind === 'log' ? entry.text.startsWith(INFO) : ['crash', 'kill', 'restart'].includes(entry.kind);
}

/** What simulated servers call their machines. */
const SERVER = /^(server|zoo\d+|zk\d+)$/;

const INFO = 'log info: ';

/** A client has no disk: what becomes of that is nobody's question. */
function textOf(entry: SeenEntry): string {
  if (entry.kind === 'crash' && !SERVER.test(entry.machine)) return 'loses its power';
  if (entry.kind === 'kill' && !SERVER.test(entry.machine)) return 'is killed';
  return entry.text.replace(INFO, '');
}

function toDiagram(entry: SeenEntry, names: SessionNames): DiagramEntry {
  const { atMs } = entry;
  const text = names.applied(textOf(entry));
  if ('from' in entry) {
    return { atMs, kind: 'packet', from: entry.from, to: entry.to, text, isLost: entry.arrivedMs === null };
  }
  const to = 'to' in entry ? (entry.to ?? '') : '';
  return { atMs, kind: 'event', from: entry.machine, to, text, isLost: false };
}

/** A session is easier to follow by its client than by its number. */
class SessionNames {
  private readonly names = new Map<string, string>();

  learn({ text, to }: PacketEntry): void {
    const id = /^connected timeout \d+ session (0x[0-9a-f]+)/.exec(text)?.[1];
    if (id === undefined || this.names.has(id)) return;
    const count = [...this.names.values()].filter((name) => name.endsWith(` of ${to}`)).length;
    this.names.set(id, `session${count === 0 ? '' : ` ${count + 1}`} of ${to}`);
  }

  applied(text: string): string {
    return text.replace(/session (0x[0-9a-f]+)/g, (whole, id: string) => this.names.get(id) ?? whole);
  }
}
