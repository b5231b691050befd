/** Runs a scenario of an ensemble and its clients, step by step, to its end. */

import type { PeerState } from '#14-leader-election/vote.js';
import { doingText } from '#15-fast-leader-election/vote-format.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { type QuorumEntry, QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import {
  CLIENT_PORT,
  QUORUM_PORT,
  SimulatedEnsemble,
  type SimulatedMember,
  type ZooKeeper,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { isPing, type PacketEntry, Transcript, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import type { ServerAction } from '#simulator/player/election-run.js';
import type { EnsembleScenario, EnsembleStage } from '#simulator/player/ensemble-scenario.js';
import { type Operation, parseOperation } from '#simulator/player/operation-parser.js';
import { CutOffs } from '#simulator/player/partition-tracker.js';
import type { NoteEntry } from '#simulator/player/scenario-run.js';
import { PlayedRun } from '#simulator/player/scripted-run.js';
import { lastOnDisk, nodesOf } from '#simulator/player/server-summary.js';
import { withShortNames } from '#simulator/player/short-names.js';
import { chooser, type RunOptions } from '#simulator/player/stepped-run.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

export type EnsembleAction =
  | ServerAction
  /** It stands still for a while. */
  | { readonly kind: 'freeze'; readonly server: number; readonly forMs: number }
  | { readonly kind: 'operation'; readonly client: string; readonly line: string };

/** What clients and servers say to each other, what befell machines, and what servers and programs did. */
export type EnsembleEntry = TranscriptEntry | QuorumEntry | NoteEntry | RoleEntry;

/** A server has another role, or begins to serve in it. */
export interface RoleEntry {
  readonly kind: 'role';
  readonly atMs: number;
  readonly machine: string;
  readonly text: string;
}

/** How things stand at a moment. */
export interface EnsembleFrame {
  readonly atMs: number;
  /** So many entries have happened. */
  readonly entryCount: number;
  readonly servers: readonly MemberFrame[];
}

export interface MemberFrame {
  readonly id: number;
  readonly state: PeerState | 'down';
  /** `leads`, `follows 3`, `looks for a leader`, `down`. */
  readonly doing: string;
  /** It has clients, or would take them. */
  readonly isServing: boolean;
  readonly isCutOff: boolean;
  /** The last transaction in its log that a power cut would leave there: `0x100000003 setData /payout`. */
  readonly onDisk: string;
  /** What its clients can read: `/payout batch=7`. None when it serves nobody. */
  readonly nodes: readonly string[];
}

const LIMITS = { maxFrames: 900, patienceMs: 30_000 };
const DEFAULT_TAIL_MS = 20;
/** All are in step by then, and quiet. */
const BEGINS_MS = 3000;
const DATA_FOLDER = '/data/version-2';

export class EnsembleRun extends PlayedRun<EnsembleEntry, EnsembleFrame, EnsembleAction> {
  readonly zoo: SimulatedEnsemble;
  private readonly scenario: EnsembleScenario;
  private readonly stage: EnsembleStage;
  private readonly clients = new Map<string, ZooKeeper>();
  private readonly conversations: Transcript;
  private readonly quorum: QuorumTranscript;
  private readonly cutOffs: CutOffs;
  private readonly onDisk = new Map<SimulatedMember, string>();
  private readonly lastTold = new Map<SimulatedMember, string>();
  private readonly whenAgreed: (() => void)[] = [];
  private told = 0;
  private quorumTold = 0;
  private beginsMs = 0;

  /** Runs it. @returns the whole run, told from the beginning of the play */
  static async of(scenario: EnsembleScenario, options: RunOptions<EnsembleAction>): Promise<EnsembleRun> {
    const run = new EnsembleRun(scenario, options);
    await run.prepare();
    await run.playToEnd(scenario.play(run.stage));
    run.tellFromBeginning();
    return run;
  }

  private constructor(scenario: EnsembleScenario, options: RunOptions<EnsembleAction>) {
    const choice = chooser(scenario, options);
    const zoo = new SimulatedEnsemble({
      seed: options.seed,
      participants: scenario.servers ?? 3,
      observers: scenario.observers ?? 0,
      roles: scenario.roles?.(choice),
    });
    const { simulation, members } = zoo;
    super(simulation, options, { ...LIMITS, tailMs: scenario.tailMs ?? DEFAULT_TAIL_MS });
    this.scenario = scenario;
    this.zoo = zoo;
    this.conversations = new Transcript(simulation, CLIENT_PORT);
    this.quorum = new QuorumTranscript(simulation, QUORUM_PORT);
    this.cutOffs = new CutOffs(members.map(({ machine }) => machine.name));
    this.stage = {
      zoo,
      choice,
      client: (name) => this.client(name),
      wait: (durationMs) => this.wait(durationMs),
      agreed: () => this.agreed(),
      packets: () => this.conversations.entries.filter(isSaid),
      say: (machine, text) => this.tell('program', machine, text),
    };
  }

  /** Everything as text, the same for the same seed and doings. */
  text(): string {
    return this.entries
      .map((entry) => `${entry.atMs.toFixed(3)} ${whoOf(entry)} ${withShortNames(entry.text)}\n`)
      .join('');
  }

  // ------------------------------------------------------------------------------- before and after the play

  private async prepare(): Promise<void> {
    const { zoo, scenario } = this;
    const { simulation } = zoo;
    const options = scenario.sessionTimeoutMs === undefined ? {} : { sessionTimeoutMs: scenario.sessionTimeoutMs };
    await zoo.settle(zoo.startAll());
    await simulation.runFor(BEGINS_MS - simulation.nowMs);
    for (const [name, to] of Object.entries(scenario.clients)) {
      this.clients.set(name, await zoo.settle(zoo.connect(name, { to, ...options })));
    }
    const [first] = this.clients.values();
    if (first) await zoo.settle(first.create('/payout', 'batch=7'));
    await simulation.runFor(100);
    this.beginsMs = simulation.nowMs;
    this.told = this.conversations.entries.length;
    this.quorumTold = this.quorum.entries.length;
    for (const member of zoo.members) {
      this.onDisk.set(member, lastOnDisk(member.machine.disk, DATA_FOLDER));
      this.lastTold.set(member, toldOf(member));
    }
    simulation.onEvent((event) => this.note(event));
  }

  private tellFromBeginning(): void {
    const { beginsMs } = this;
    const entries = this.entries as EnsembleEntry[];
    for (const [index, entry] of entries.entries()) {
      const atMs = entry.atMs - beginsMs;
      if (!('arrivedMs' in entry)) entries[index] = { ...entry, atMs };
      else entries[index] = { ...entry, atMs, arrivedMs: entry.arrivedMs === null ? null : entry.arrivedMs - beginsMs };
    }
  }

  // --------------------------------------------------------------------------------------- what is shown

  protected frame(): EnsembleFrame {
    return {
      atMs: this.simulation.nowMs - this.beginsMs,
      entryCount: this.entries.length,
      servers: this.zoo.members.map((member) => ({
        id: Number(member.id),
        state: member.state,
        doing: doingOf(member),
        isServing: isServing(member),
        isCutOff: this.cutOffs.has(member.machine.name),
        onDisk: this.onDisk.get(member) ?? '',
        nodes: isServing(member) && member.peer ? nodesOf(member.peer.database.tree) : [],
      })),
    };
  }

  private note(event: SimulationEvent): void {
    for (const entry of this.conversations.entries.slice(this.told)) {
      this.told++;
      if (entry.kind === 'partition' || entry.kind === 'heal')
        for (const news of this.cutOffs.note(entry)) this.add(news);
      else if (!isLeftOut(entry)) this.add(entry);
    }
    for (const entry of this.quorum.entries.slice(this.quorumTold)) {
      this.quorumTold++;
      if (entry.type !== PacketType.ping) this.add(entry);
    }
    if ('machine' in event) this.noteDisk(event);
    for (const member of this.zoo.members) this.noteDoing(member);
    this.lookWhetherAgreed();
  }

  /** What it has changes when a log was synced, when a snapshot gets its name, and when the power fails. */
  private noteDisk(event: SimulationEvent & { readonly machine: string }): void {
    const isSynced = event.kind === 'sync' && event.error === null && event.path.includes('/log.');
    const isWritten = isSynced || event.kind === 'rename';
    if (!isWritten && event.kind !== 'crash') return;
    const member = this.zoo.members.find(({ machine }) => machine.name === event.machine);
    if (member === undefined) return;
    const last = lastOnDisk(member.machine.disk, DATA_FOLDER);
    if (isWritten && last !== this.onDisk.get(member)) this.tell('disk', event.machine, `has ${last} on disk`);
    this.onDisk.set(member, last);
  }

  private noteDoing(member: SimulatedMember): void {
    const doing = toldOf(member);
    if (doing === this.lastTold.get(member)) return;
    this.lastTold.set(member, doing);
    // That it is down was told by what brought it down.
    if (member.peer !== null) this.tell('role', member.machine.name, doing);
  }

  private tell(kind: (NoteEntry | RoleEntry)['kind'], machine: string, text: string): void {
    this.add({ kind, atMs: this.simulation.nowMs, machine, text });
  }

  // --------------------------------------------------------------------------------- what plays and readers do

  private client(name: string): ZooKeeper {
    const client = this.clients.get(name);
    if (client === undefined) throw new Error(`the scenario has no client ${name}`);
    return client;
  }

  private agreed(): Promise<void> {
    return new Promise((resolve) => {
      this.whenAgreed.push(resolve);
      this.lookWhetherAgreed();
    });
  }

  /** All that run and can be reached are under one leader, and serve; and they are a quorum. */
  private lookWhetherAgreed(): void {
    if (this.whenAgreed.length === 0) return;
    const { zoo, cutOffs } = this;
    const members = zoo.members.filter(({ peer, machine }) => peer !== null && !cutOffs.has(machine.name));
    if (!zoo.verifier.containsQuorum(new Set(members.map(({ id }) => id)))) return;
    if (!members.every(isServing) || !zoo.isAgreed(members)) return;
    for (const resolve of this.whenAgreed.splice(0)) resolve();
  }

  protected act(action: EnsembleAction): void {
    this.doesSomethingIn();
    if (action.kind === 'wait') this.finish(this.wait(action.durationMs));
    else if (action.kind === 'operation') this.operate(action.client, parseOperation(action.line));
    else if (action.kind === 'heal all') this.simulation.network.heal();
    else this.actOn(this.zoo.member(action.server), action);
  }

  private actOn(member: SimulatedMember, action: EnsembleAction & { readonly server: number }): void {
    const { network } = this.simulation;
    if (action.kind === 'kill') member.crash();
    else if (action.kind === 'start') this.finish(member.start());
    else if (action.kind === 'freeze') member.machine.freeze(action.forMs);
    else if (action.kind === 'cut off') network.isolate(member.machine.name);
    else network.heal(member.machine.name);
    this.finish(this.agreed());
  }

  private operate(name: string, operation: Operation): void {
    const say = (text: string): void => this.tell('program', name, text);
    const failed = (error: unknown): void => say(error instanceof Error ? error.message : String(error));
    this.finish(operation(this.client(name), say).then(say, failed));
  }
}

const isServing = ({ peer }: SimulatedMember): boolean => !!peer?.currentVote && peer.report.isServing;

function doingOf({ peer }: SimulatedMember): string {
  if (peer === null) return 'down';
  return peer.currentVote === null ? 'looks for a leader' : doingText(peer.currentVote);
}

const toldOf = (member: SimulatedMember): string =>
  isServing(member) ? `${doingOf(member)}, and serves` : doingOf(member);

/** What a client says to show that it lives, ordinary log lines, and connections that find nobody. */
function isLeftOut(entry: TranscriptEntry): boolean {
  return isPing(entry) || entry.kind === 'log' || entry.kind === 'refused' || entry.kind === 'break';
}

const isSaid = (entry: TranscriptEntry): entry is PacketEntry => entry.kind === 'packet' && !isPing(entry);

function whoOf(entry: EnsembleEntry): string {
  return 'arrivedMs' in entry ? `${entry.from} -> ${entry.to}` : entry.machine;
}
