/**
 * The Playground's run: servers and two shells, in a simulation that advances as the reader's time passes.
 *
 * The same actions at the same times give the same run, however the time between them is divided into calls of
 * `runUntil`. Calls must not overlap.
 */
import { PacketType } from '#29-zab/quorum-packets.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import {
  CLIENT_PORT,
  QUORUM_PORT,
  SimulatedEnsemble,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { isPing, Transcript } from '#simulator/cluster/server/transcript.js';
import type { EnsembleEntry } from '#simulator/player/ensemble-run.js';
import { isCut } from '#simulator/player/story/moment.js';
import { storyDisk } from '#simulator/player/story-disk.js';
import { isServing } from '#simulator/player/views/ensemble-logs.js';
import { type ServerView, ServerViewer } from '#simulator/player/views/server-view.js';
import { LivePicture } from '#simulator/playground/live-picture.js';
import {
  type Action,
  MAX_RUN_MS,
  PAUSE_MS,
  type PlaygroundLink,
  SHELLS,
  serverNames,
  type TimedAction,
} from '#simulator/playground/playground-link.js';
import { type CommandCall, type Completion, Terminal, type TerminalLine } from '#simulator/playground/terminal.js';

export interface PlaygroundView {
  readonly atMs: number;
  readonly servers: readonly ServerState[];
  readonly shells: readonly ShellState[];
  /** When each session expires, unless the servers hear from its client. */
  readonly sessions: readonly { readonly client: string; readonly dueInMs: number }[];
  readonly actions: readonly TimedAction[];
  /** Whether the run has reached a limit, and no longer changes. */
  readonly isOver: boolean;
}

export interface MachineState {
  readonly name: string;
  readonly isRunning: boolean;
  readonly isPaused: boolean;
  /** Whether all the links that a partition cuts are cut. */
  readonly isPartitioned: boolean;
}

export interface ServerState extends MachineState {
  /** What its clients can read; null if it is not serving. */
  readonly view: ServerView | null;
}

export interface ShellState extends MachineState, Pick<Terminal, 'prompt' | 'host' | 'isBusy' | 'server'> {
  readonly lines: readonly TerminalLine[];
  /** The servers that would accept its connection now. */
  readonly available: readonly string[];
}

const STANDALONE_SEED = 7;
/** A client picks one of its hosts at random. With this seed, w1 picks zoo1 and w2 picks zoo2, as the exercises assume. */
const ENSEMBLE_SEED = 9;
const WARMUP_MS = 3000;
/** An action takes time in these steps, so that a command gets its reply even while the reader has paused the clock. */
const STEP_MS = 50;
const MAX_STEPS = 10;
/** These bound the time and the memory that a run takes. An idle hour needs about a third of the events. */
const MAX_EVENTS = 150_000;
const MAX_ACTIONS = 1000;
const MAX_PACKETS = 200;

export class Playground {
  readonly picture: LivePicture;
  private readonly zoo: SimulatedEnsemble;
  private readonly terminals: readonly Terminal[];
  private readonly clientTranscript: Transcript;
  private readonly quorumTranscript: QuorumTranscript;
  private readonly viewer = new ServerViewer("'s old session");
  private readonly actions: TimedAction[] = [];
  private startMs = 0;

  /** Starts the servers and the shells, and repeats the link's actions. */
  static async open(link: Pick<PlaygroundLink, 'servers' | 'actions' | 'atMs'>): Promise<Playground> {
    const playground = new Playground(link.servers);
    await playground.start();
    for (const { atMs, ...action } of link.actions) {
      await playground.runUntil(atMs);
      await playground.act(action);
    }
    await playground.runUntil(link.atMs);
    return playground;
  }

  private constructor(servers: number) {
    const server = { enforceQuota: true, extendedTypesEnabled: true };
    const seed = servers > 1 ? ENSEMBLE_SEED : STANDALONE_SEED;
    this.zoo = new SimulatedEnsemble({ seed, participants: servers, isStandalone: servers === 1, server });
    const { simulation, members } = this.zoo;
    for (const member of members) member.wrapDisk = storyDisk;
    const addresses = serverNames(servers).map((name) => `${name}:${CLIENT_PORT}`);
    this.terminals = SHELLS.map((name) => new Terminal(simulation, name, addresses));
    this.clientTranscript = new Transcript(simulation, CLIENT_PORT);
    this.quorumTranscript = new QuorumTranscript(simulation, QUORUM_PORT);
    const transcripts = [this.clientTranscript, this.quorumTranscript, this.zoo.transcript];
    this.picture = new LivePicture(this.zoo, this.terminals, transcripts);
  }

  /** A whole number of milliseconds since the shells connected. */
  get nowMs(): number {
    return Math.round(this.zoo.simulation.nowMs - this.startMs);
  }

  async runUntil(atMs: number): Promise<void> {
    const untilMs = this.startMs + Math.min(Math.round(atMs), MAX_RUN_MS);
    await this.zoo.simulation.run({ untilMs, until: () => this.isOver });
  }

  /** @returns the result of a `complete`; otherwise no candidates */
  async act(action: Action): Promise<Completion> {
    let completion: Completion = [[], ''];
    if (this.isOver) return completion;
    // The viewer learns whose a session is only while its client is connected.
    this.view();
    this.picture.logs.update();
    const atMs = this.nowMs;
    const terminal = this.terminals.find(({ machine }) => machine.name === action.machine);
    if (action.kind !== 'complete') this.apply(action, terminal);
    else terminal?.complete(action.text, (result) => (completion = result));
    for (let step = 1; step < MAX_STEPS && terminal?.isBusy; step++) await this.runUntil(this.nowMs + STEP_MS);
    await this.runUntil(this.nowMs + STEP_MS);
    this.actions.push({ ...action, atMs });
    return completion;
  }

  view(): PlaygroundView {
    // One server's view can name a session that the viewer learns from another's connections.
    for (const member of this.zoo.members) this.serverState(member);
    const servers = this.zoo.members.map((member) => this.serverState(member));
    // A deposed leader may not know it yet, but its successor has a higher zxid.
    const [primary] = this.zoo.members
      .map(({ server }, index) => ({ zxid: server?.lastZxid ?? 0n, expiry: servers[index]?.view?.expiry }))
      .filter(({ expiry }) => expiry)
      .sort((a, b) => Number(b.zxid - a.zxid));
    const buckets = primary?.expiry?.buckets ?? [];
    return {
      servers,
      atMs: this.nowMs,
      shells: this.terminals.map((terminal) => this.shellState(terminal, servers)),
      sessions: buckets.flatMap(({ clients, dueInMs }) => clients.map((client) => ({ client, dueInMs }))),
      actions: this.actions,
      isOver: this.isOver,
    };
  }

  /** The packets that were sent while a command ran or just after it, without pings. Times count from its start. */
  packetsOf({ startMs, endMs }: CommandCall): EnsembleEntry[] {
    const lastMs = (endMs ?? Number.POSITIVE_INFINITY) + STEP_MS / 2;
    return [
      ...this.clientTranscript.entries.filter((entry) => entry.kind === 'packet').filter((entry) => !isPing(entry)),
      ...this.quorumTranscript.entries.filter(({ type }) => type !== PacketType.ping),
    ]
      .filter(({ atMs }) => atMs >= startMs && atMs <= lastMs)
      .sort((a, b) => a.atMs - b.atMs)
      .slice(0, MAX_PACKETS)
      .map(({ atMs, arrivedMs, ...entry }) => ({
        ...entry,
        atMs: atMs - startMs,
        arrivedMs: arrivedMs === null ? null : arrivedMs - startMs,
      }));
  }

  private get isOver(): boolean {
    const { eventCount } = this.zoo.simulation;
    return eventCount >= MAX_EVENTS || this.actions.length >= MAX_ACTIONS || this.nowMs >= MAX_RUN_MS;
  }

  private async start(): Promise<void> {
    await this.zoo.settle(this.zoo.startAll());
    await this.runUntil(WARMUP_MS);
    for (const terminal of this.terminals) {
      terminal.start();
      await this.runUntil(this.nowMs + STEP_MS);
    }
    this.startMs = this.nowMs;
  }

  /** @param terminal undefined if the action is for a server */
  private apply({ kind, machine: name, text }: Action, terminal: Terminal | undefined): void {
    const { simulation, members } = this.zoo;
    const { network } = simulation;
    const machine = simulation.machine(name);
    const member = members.find((each) => each.machine === machine);
    if (kind === 'type') terminal?.type(text);
    else if (kind === 'interrupt') terminal?.interrupt();
    else if (kind === 'kill') (terminal ?? member)?.kill();
    else if (kind === 'start' && terminal) terminal.start(text);
    else if (kind === 'start' && member?.process === null) void member.start();
    else if (kind === 'pause' && machine.isRunning) machine.freeze(PAUSE_MS);
    else if (kind === 'partition') for (const other of this.peersOf(name)) network.partition(name, other);
    else if (kind === 'heal') for (const other of this.peersOf(name)) network.heal(name, other);
    else if (kind === 'cut') network.partition(name, text);
    else if (kind === 'join') network.heal(name, text);
  }

  /** The machines that a partition separates it from. A member of an ensemble keeps its clients. */
  private peersOf(name: string): readonly string[] {
    const servers = serverNames(this.zoo.members.length).filter((other) => other !== name);
    return servers.length > 0 ? servers : SHELLS;
  }

  private machineState(name: string): MachineState {
    const { simulation } = this.zoo;
    const { isRunning, isFrozen: isPaused } = simulation.machine(name);
    const blocked = simulation.network.blockedLinks.filter(([from]) => from === name).map(([, to]) => to);
    return { name, isRunning, isPaused, isPartitioned: this.peersOf(name).every((other) => blocked.includes(other)) };
  }

  private shellState(terminal: Terminal, servers: readonly ServerState[]): ShellState {
    const { machine, prompt, host, isBusy, lines, server } = terminal;
    const available = servers
      .filter(
        ({ name, view, isPaused }) => view && !isPaused && !isCut(this.zoo.simulation.network, machine.name, name),
      )
      .map(({ name }) => name);
    return {
      ...this.machineState(machine.name),
      isRunning: prompt !== null,
      prompt,
      host,
      isBusy,
      lines,
      server,
      available,
    };
  }

  private serverState(member: SimulatedMember): ServerState {
    const { machine, process, peer, server } = member;
    const view = server && (peer === null || isServing(member)) ? this.viewer.view(server) : null;
    return { ...this.machineState(machine.name), isRunning: process !== null, view };
  }
}
