/** Runs a scenario of a server and its clients, step by step, to its end. */

import type { FileView, NodeView } from '#simulator/cluster/server/data-views.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { isPing, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import { ChunkRecorder, type RecordedChunk } from '#simulator/player/chunk-recorder.js';
import type { Scenario, ScenarioContext } from '#simulator/player/scenario.js';
import { ScriptedRun } from '#simulator/player/scripted-run.js';
import { type Action, applyAction } from '#simulator/player/server-actions.js';
import { createChooser, type RunOptions } from '#simulator/player/stepped-run.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

/** What is shown in its order: packets and faults, the disk's work, what programs say. */
export type RunEntry = TranscriptEntry | NoteEntry;

export interface NoteEntry {
  readonly kind: 'disk' | 'program';
  readonly atMs: number;
  readonly machine: string;
  readonly text: string;
}

/** How things stand at a moment. */
export interface Frame {
  readonly atMs: number;
  /** So many entries have happened, and chunks arrived. */
  readonly entryCount: number;
  readonly chunkCount: number;
  readonly nodes: readonly NodeView[];
  readonly files: readonly FileView[];
  readonly isServing: boolean;
}

const MAX_FRAMES = 600;
const DEFAULT_SESSION_TIMEOUT_MS = 10_000;
const DEFAULT_TAIL_MS = 20;
const IDLE_TIMEOUT_MS = 15_000;

export class ScenarioRun extends ScriptedRun<RunEntry, Frame, Action> {
  readonly scenario: Scenario;
  readonly seed: number;
  readonly zoo: SimulatedServer;
  readonly chunks: readonly RecordedChunk[] = [];
  private readonly context: ScenarioContext;
  private readonly clients = new Map<string, ZooKeeper>();
  private readonly chunkRecorder: ChunkRecorder | null;
  private transcriptOffset = 0;

  /** Runs it. @returns the whole run */
  static async of(scenario: Scenario, options: RunOptions<Action>): Promise<ScenarioRun> {
    const run = new ScenarioRun(scenario, options);
    await run.runScript(scenario.run(run.context));
    return run;
  }

  private constructor(scenario: Scenario, options: RunOptions<Action>) {
    const choice = createChooser(scenario, options);
    const zoo = new SimulatedServer({
      seed: options.seed,
      network: { ...IDEAL_NETWORK, ...scenario.network },
      config: scenario.config?.(choice) ?? {},
    });
    const { tailMs = DEFAULT_TAIL_MS } = scenario;
    super(zoo.simulation, options, { maxFrames: MAX_FRAMES, tailMs, idleTimeoutMs: IDLE_TIMEOUT_MS });
    this.scenario = scenario;
    this.seed = options.seed;
    this.zoo = zoo;
    for (const name of scenario.clients) this.zoo.simulation.machine(name);
    this.chunkRecorder = scenario.shows?.chunks ? new ChunkRecorder(this.zoo.config.clientPort) : null;
    this.zoo.simulation.onEvent((event) => this.onSimulationEvent(event));
    this.context = {
      zoo: this.zoo,
      choice,
      connect: (name) => this.connect(name),
      wait: (durationMs) => this.wait(durationMs),
      narrate: (machine, text) => this.add({ kind: 'program', atMs: this.zoo.simulation.nowMs, machine, text }),
    };
  }

  /** Everything as text, the same for the same seed and doings. */
  text(): string {
    return this.entries.map((entry) => `${entry.atMs.toFixed(3)} ${formatSource(entry)} ${entry.text}\n`).join('');
  }

  protected captureFrame(): Frame {
    const { zoo } = this;
    return {
      atMs: zoo.simulation.nowMs,
      entryCount: this.entries.length,
      chunkCount: this.chunks.length,
      nodes: zoo.nodes(),
      files: zoo.dataFiles(),
      isServing: zoo.server !== null,
    };
  }

  // ----------------------------------------------------------------------------- what plays and readers do

  protected performAction(action: Action): void {
    this.extendDeadline();
    const client = 'client' in action ? this.clients.get(action.client) : undefined;
    const work = applyAction(action, this.context, client);
    if (work === null) return;
    const machineName = 'client' in action ? action.client : 'server';
    this.track(
      work.then(
        (text) => {
          if (text !== '') this.context.narrate(machineName, text);
        },
        (error: unknown) => this.context.narrate(machineName, error instanceof Error ? error.message : String(error)),
      ),
    );
    this.isDirty = true;
  }

  private async connect(name: string): Promise<ZooKeeper> {
    const client = await this.zoo.connect(name, {
      sessionTimeoutMs: this.scenario.sessionTimeoutMs ?? DEFAULT_SESSION_TIMEOUT_MS,
    });
    this.clients.set(name, client);
    return client;
  }

  // ----------------------------------------------------------------------------------------- observing

  private onSimulationEvent(event: SimulationEvent): void {
    for (const entry of this.zoo.transcript.entries.slice(this.transcriptOffset)) {
      this.transcriptOffset++;
      if (!this.isHidden(entry)) this.add(entry);
    }
    if (event.kind === 'data') this.recordArrival(event.atMs);
    if (this.scenario.shows?.disk) this.recordDiskEvent(event);
    const chunk = this.chunkRecorder?.record(event, this.zoo.transcript.entries) ?? null;
    if (chunk !== null) {
      (this.chunks as RecordedChunk[]).push(chunk);
      this.isDirty = true;
    }
  }

  /** Signs of life, ordinary log lines, and the second half of what happens to both directions at once. */
  private isHidden(entry: TranscriptEntry): boolean {
    if (isPing(entry)) return !this.scenario.shows?.pings;
    if (entry.kind === 'log' && entry.text.startsWith('log info')) return true;
    if (entry.kind !== 'partition' && entry.kind !== 'heal') return false;
    const last = this.entries.at(-1);
    return last?.kind === entry.kind && last.atMs === entry.atMs && last.machine === entry.to;
  }

  private recordArrival(atMs: number): void {
    // The ones that arrive are among the last: nothing stays under way for long.
    for (let index = this.entries.length - 1; index >= 0; index--) {
      const entry = this.entries[index];
      if (entry?.kind === 'packet' && entry.arrivedMs === atMs) {
        this.isDirty = true;
        return;
      }
    }
  }

  private recordDiskEvent(event: SimulationEvent): void {
    if (event.kind !== 'write' && event.kind !== 'sync') return;
    if (event.machine !== 'server' || !/\/(log|snapshot)\.[0-9a-f]+$/.test(event.path)) return;
    const name = event.path.slice(event.path.lastIndexOf('/') + 1);
    this.add({ kind: 'disk', atMs: event.atMs, machine: event.machine, text: formatDiskEvent(event, name) });
  }
}

function formatDiskEvent(event: SimulationEvent & { kind: 'write' | 'sync' }, name: string): string {
  if (event.kind === 'sync') return event.error === null ? `${name} is synced` : `the sync of ${name} fails`;
  // A log is filled before it is used, so that a sync need not write its size.
  const isPreallocation = event.sizeBytes > PREALLOCATION_THRESHOLD_BYTES;
  return isPreallocation ? `fills ${name} with zeroes` : `writes ${event.sizeBytes} bytes to ${name}`;
}

/** No transaction of a play is as large as that. */
const PREALLOCATION_THRESHOLD_BYTES = 32_768;

function formatSource(entry: RunEntry): string {
  return entry.kind === 'packet' ? `${entry.from} -> ${entry.to}` : entry.machine;
}
