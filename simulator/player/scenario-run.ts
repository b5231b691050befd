/** Runs a scenario with a standalone server and its clients, step by step. */

import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import type { FileView } from '#simulator/cluster/server/data-views.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { isPing, type LocalEntry, sourceOf, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import { ChunkRecorder, type RecordedChunk } from '#simulator/player/chunk-recorder.js';
import type { NarratedStep, Scenario, ScenarioContext } from '#simulator/player/scenario.js';
import { type ScriptedFrame, ScriptedRun } from '#simulator/player/scripted-run.js';
import { type Action, applyAction } from '#simulator/player/server-actions.js';
import { createChooser, type RunOptions } from '#simulator/player/stepped-run.js';
import { storyDisk } from '#simulator/player/story-disk.js';
import { type LoggedTransaction, readDiskHistory } from '#simulator/player/views/disk-history.js';
import { type ServerView, ServerViewer } from '#simulator/player/views/server-view.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

/** Packets, faults, disk operations, and narration. */
export type RunEntry = TranscriptEntry | NoteEntry;

export interface NoteEntry extends LocalEntry<'disk' | 'program'> {
  readonly step?: NarratedStep | undefined;
}

/** The state of the run at one step. */
export interface Frame extends ScriptedFrame {
  /** The number of chunks up to this step. */
  readonly chunkCount: number;
  /** Null while the server is not serving. */
  readonly server: ServerView | null;
  readonly files: readonly FileView[];
  /** Empty unless the scenario shows the log. */
  readonly log: readonly LoggedTransaction[];
  /** What each running client that has connected believes about its session. */
  readonly clientStates: Readonly<Record<string, KeeperStateName>>;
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
  private readonly viewer = new ServerViewer();
  private transcriptOffset = 0;
  private lastZxid = 0n;

  /** Runs the scenario to its end. */
  static async of(scenario: Scenario, options: RunOptions<Action>): Promise<ScenarioRun> {
    const run = new ScenarioRun(scenario, options);
    await run.runScript(() => scenario.run(run.context));
    return run;
  }

  private constructor(scenario: Scenario, options: RunOptions<Action>) {
    const choice = createChooser(scenario, options);
    const zoo = new SimulatedServer({
      seed: options.seed,
      network: { ...IDEAL_NETWORK, ...scenario.network },
      config: scenario.config?.(choice) ?? {},
    });
    let isFsyncTimed = false;
    zoo.wrapDisk = (disk) => storyDisk(disk, () => isFsyncTimed);
    const { tailMs = DEFAULT_TAIL_MS } = scenario;
    super(zoo.simulation, scenario, options, { maxFrames: MAX_FRAMES, tailMs, idleTimeoutMs: IDLE_TIMEOUT_MS });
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
      timeFsyncs: () => {
        isFsyncTimed = true;
      },
      narrate: (machine, text, step) => this.add({ kind: 'program', atMs: zoo.simulation.nowMs, machine, text, step }),
    };
  }

  get sessionTimeoutMs(): number {
    return this.scenario.sessionTimeoutMs ?? DEFAULT_SESSION_TIMEOUT_MS;
  }

  /** The transactions that are in the server's log files now. */
  readLog(): LoggedTransaction[] {
    const { machine, config } = this.zoo;
    return [...readDiskHistory(machine.disk, `${config.dataLogDir}/${VERSION_DIR}`).transactions.values()];
  }

  /** The run as text. The same seed and actions give the same text. */
  text(): string {
    return this.entries.map((entry) => `${entry.atMs.toFixed(3)} ${sourceOf(entry)} ${entry.text}\n`).join('');
  }

  protected captureFrame(): Frame {
    const { zoo } = this;
    const running = [...this.clients].filter(([name]) => zoo.simulation.machine(name).isRunning);
    return {
      atMs: zoo.simulation.nowMs,
      entryCount: this.entries.length,
      chunkCount: this.chunks.length,
      blockedLinks: zoo.simulation.network.blockedLinks,
      ...this.machineStates(['server', ...this.scenario.clients]),
      server: zoo.server && this.viewer.view(zoo.server),
      files: zoo.dataFiles(),
      log: this.scenario.shows?.log ? this.readLog() : [],
      clientStates: Object.fromEntries(running.map(([name, { state }]) => [name, state])),
    };
  }

  /** A session can expire without any packet being sent. */
  protected hasStateChanged(): boolean {
    const previous = this.lastZxid;
    this.lastZxid = this.zoo.server?.lastZxid ?? previous;
    return this.lastZxid !== previous;
  }

  /** Whether each session has a client that is connected, and no znode is left of a session that has ended. */
  protected isSettled({ server, clientStates, blockedLinks }: Frame): boolean {
    if (server === null || this.scenario.isFreePlay) return true;
    const sessions = server.expiry?.buckets.flatMap(({ clients }) => clients) ?? [];
    const isConnected = (name: string): boolean =>
      server.clients.includes(name) && clientStates[name] === 'SyncConnected' && !blockedLinks.flat().includes(name);
    return (
      sessions.every(isConnected) && server.znodes.every(({ owner }) => owner === null || sessions.includes(owner))
    );
  }

  // ------------------------------------------------------------------------------ script and reader actions

  protected applyAction(action: Action): void {
    const client = 'client' in action ? this.clients.get(action.client) : undefined;
    const work = applyAction(action, this.context, client && this.typedClient(client));
    if (work === null) return;
    const machineName = 'client' in action ? action.client : 'server';
    this.track(
      work.catch((error: unknown) =>
        this.context.narrate(machineName, error instanceof Error ? error.message : String(error)),
      ),
    );
    this.isDirty = true;
  }

  private async connect(name: string): Promise<ZooKeeper> {
    this.clients.delete(name);
    const client = await this.zoo.connect(name, { sessionTimeoutMs: this.sessionTimeoutMs });
    this.clients.set(name, client);
    this.recordCallsOf(name, client);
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

  /** Hides pings, info log lines, and the second direction of a symmetric partition or heal. */
  private isHidden(entry: TranscriptEntry): boolean {
    if (isPing(entry)) return !this.scenario.shows?.pings;
    if (entry.kind === 'log' && entry.text.startsWith('log info')) return true;
    if (entry.kind !== 'partition' && entry.kind !== 'heal') return false;
    const last = this.entries.at(-1);
    return last?.kind === entry.kind && last.atMs === entry.atMs && last.machine === entry.to;
  }

  private recordArrival(atMs: number): void {
    // Search backward: packets are not in flight for long, so an arriving one is near the end.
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
  if (event.kind === 'sync') return event.error === null ? `fsync of ${name} completes` : `fsync of ${name} fails`;
  // A log is preallocated, so that an fsync does not have to update the file's size.
  const isPreallocation = event.sizeBytes > PREALLOCATION_THRESHOLD_BYTES;
  return isPreallocation ? `preallocates ${name}` : `writes ${event.sizeBytes} bytes to ${name}`;
}

/** Larger than any transaction in a scenario. */
const PREALLOCATION_THRESHOLD_BYTES = 32_768;
