/** An attempt that runs servers in a simulation. Recorded steps and prints appear in the diagram, between the packets. */

import type { ElectionEntry } from '#simulator/cluster/election/election-transcript.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import type { ProtocolEntry } from '#simulator/cluster/protocols/simulated-nodes.js';
import { SimulatedServer, type SimulatedServerOptions } from '#simulator/cluster/server/simulated-server.js';
import { isPing, type PacketEntry, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Simulation } from '#simulator/world/simulation.js';
import { END_OF_TURN } from '#simulator/world/timeline.js';
import type { DiagramEntry, Trace } from '../grading/result.js';
import type { SafetyInvariant } from '../grading/safety.js';
import { Attempt, Mismatch } from './attempt.js';
import type { Position, Step } from './step-log.js';

export type ObservedEntry = TranscriptEntry | ElectionEntry | QuorumEntry | ProtocolEntry;

/** A simulation that an attempt can observe. */
export interface ObservableRun {
  readonly simulation: Simulation;
  readonly transcript: { readonly entries: readonly ObservedEntry[] };
  /** The error that stopped a server; null if none stopped. */
  readonly failure?: Error | null;
  /** The time at which the diagram ends, if the run went on. */
  readonly endMs?: number | undefined;
  /** The servers, if the run only wraps them. The player shows their state. */
  readonly zoo?: object;
}

/** A step of a simulated run: an entry of its transcript, a note from the check, or a print. */
export interface SimulatedStep {
  readonly source: ObservedEntry | Step;
  readonly entry: DiagramEntry;
  /** The tick in which it happened, and the one in which the machine began the work that led to it. */
  readonly tick: number;
  readonly causeTick: number;
}

export class SimulatedAttempt extends Attempt {
  readonly seed: number;
  observed: ObservableRun | null = null;
  /** Calls up to this tick precede the simulation, and are not part of its diagram. */
  private observedTick = 0;
  /** In a replay, one for each entry of the transcript. */
  private readonly entryTicks: Pick<SimulatedStep, 'tick' | 'causeTick'>[] = [];

  /** @param isReplay whether the diagram includes pings, and each step has a tick */
  constructor(seed: number, isReplay: boolean) {
    super();
    this.seed = seed;
    this.log.isReplay = isReplay;
  }

  /** Creates a server with this attempt's seed. */
  server(options: Omit<SimulatedServerOptions, 'seed'> = {}): SimulatedServer {
    return this.observe(new SimulatedServer({ ...options, seed: this.seed }));
  }

  /** Draws the diagram from a custom simulation, which should use the attempt's seed. An attempt observes only one. */
  observe<T extends ObservableRun>(run: T): T {
    if (this.observed !== null) throw new Error('an attempt can observe only one simulation');
    this.observed = run;
    this.observedTick = this.tick;
    if (this.log.isReplay) this.countEvents(run.simulation);
    return run;
  }

  /** A server sends its packets at the end of a turn, so their cause is its previous event. */
  private countEvents(simulation: Simulation): void {
    const causes = new Map<string | null, number>();
    simulation.beforeEachEvent((machine, description) => {
      this.nextTick();
      if (description !== END_OF_TURN) causes.set(machine, this.tick);
      this.causeTick = causes.get(machine) ?? this.tick;
    });
  }

  protected override nextTick(): void {
    if (this.log.isReplay) this.assignTicks();
    super.nextTick();
  }

  private assignTicks(): void {
    const { entryTicks, tick, causeTick } = this;
    const entryCount = this.observed?.transcript.entries.length ?? 0;
    while (entryTicks.length < entryCount) entryTicks.push({ tick, causeTick });
  }

  override position(): Position {
    if (this.observed === null) return super.position();
    const { simulation, transcript } = this.observed;
    const machine = simulation.runningMachine ?? '';
    return { tick: this.tick, machine, atMs: simulation.nowMs, afterEntries: transcript.entries.length };
  }

  /** The source of randomness for the check's own choices. */
  get random(): SeededRandom {
    return this.simulated.simulation.random;
  }

  override fail(expected: string, got: string, subject?: string): never {
    const { lastCall } = this;
    this.record('the check fails here');
    throw new Mismatch(subject ?? null, lastCall, expected, got);
  }

  /** A server that has stopped, as it does at an unwritten gap, loses its nodes and sessions without being unsafe. */
  override safety(invariant: SafetyInvariant | undefined): ReturnType<Attempt['safety']> {
    return super.safety(this.observed?.failure ? undefined : invariant);
  }

  /** @throws {Mismatch} if a server has stopped with an error */
  checkServers(): void {
    const failure = this.observed?.failure;
    if (failure) this.fail('the server keeps running', `it stopped with an error: ${failure.message}`);
  }

  override trace(): Trace {
    const steps = this.simulatedSteps();
    const trace = { ...super.trace(), seed: this.seed, diagram: steps.map(({ entry }) => entry) };
    if (steps.length === 0) return trace;
    const stopTicks = [this.startTick, ...steps.map(({ causeTick }) => causeTick)];
    return { ...trace, isPlayable: true, ...(this.log.isReplay && { stopTicks }) };
  }

  /** Merges the recorded steps into the transcript. */
  simulatedSteps(): SimulatedStep[] {
    if (this.observed === null) return [];
    this.assignTicks();
    const { transcript, endMs = Number.POSITIVE_INFINITY } = this.observed;
    const names = new SessionNames();
    const recorded = this.log.steps
      .filter(({ kind, tick }) => kind === 'print' || tick > this.observedTick)
      .map((step) => ({ order: step.afterEntries - 0.5, step: fromRecorded(step) }));
    const observed = transcript.entries.flatMap((source, order) => {
      if (!this.log.isReplay && isNoise(source)) return [];
      if (source.kind === 'packet') names.register(source);
      const ticks = this.entryTicks[order] as (typeof this.entryTicks)[number];
      return [{ order, step: { source, entry: toDiagramEntry(source, names), ...ticks } }];
    });
    return [...recorded, ...observed]
      .sort((a, b) => a.order - b.order)
      .map(({ step }) => step)
      .filter(({ entry }) => entry.kind === 'note' || entry.atMs <= endMs);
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
export function isNoise(entry: ObservedEntry): boolean {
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

function fromRecorded(source: Step): SimulatedStep {
  const { kind, atMs, machine, text, tick } = source;
  const origin = kind === 'print' ? ({ kind, from: machine } as const) : ({ kind: 'note', from: '' } as const);
  return { source, entry: { atMs, ...origin, to: '', text, isLost: false }, tick, causeTick: tick };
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
