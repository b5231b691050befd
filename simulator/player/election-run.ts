/** Runs an election scenario step by step, until the servers agree on a leader or time runs out. */
import { InvariantViolation } from '#00-introduction/invariant.js';
import { hex } from '#06-network-protocol/ids.js';
import type { PeerState } from '#14-leader-election/vote.js';
import type { Candidate } from '#15-fast-leader-election/election-round.js';
import { formatVoteState } from '#15-fast-leader-election/reporting/vote-format.js';
import type { ElectionEntry } from '#simulator/cluster/election/election-transcript.js';
import {
  type ElectionServer,
  SimulatedElection,
  type SimulatedElectionOptions,
} from '#simulator/cluster/election/simulated-election.js';
import { displayName } from '#simulator/player/captions/phrases.js';
import type { ElectionScenario } from '#simulator/player/election-scenario.js';
import { applyLinkAction, isLinkAction, LINK_TIMEOUT_MS, type LinkAction } from '#simulator/player/links.js';
import { PartitionTracker } from '#simulator/player/partition-tracker.js';
import { type BaseFrame, type RunOptions, SteppedRun } from '#simulator/player/stepped-run.js';

/** The actions that a reader can apply to the servers of any ensemble. */
export type ServerAction =
  /** A power loss, a restart, isolation from all other machines, and the end of that isolation. */
  | { readonly kind: 'kill' | 'start' | 'isolate' | 'heal'; readonly server: number }
  | LinkAction
  | { readonly kind: 'heal all' }
  | { readonly kind: 'wait'; readonly durationMs: number };

/** In an election scenario, a server can also be forced into a new election. */
export type ElectionAction = ServerAction | { readonly kind: 'new election'; readonly server: number };

/** The state of the run at one step. */
export interface ElectionFrame extends BaseFrame {
  readonly servers: readonly ServerFrame[];
}

/** A server as a candidate: its epoch, and the number of writes that it has logged in that epoch. */
export interface Candidacy {
  readonly id: number;
  readonly epoch: number;
  readonly writes: number;
}

/** One server's state, and the votes that it has received. */
export interface ServerFrame {
  readonly id: number;
  readonly state: PeerState | 'down';
  /** `votes 5`, `follows 5`, `leads`, `down`. */
  readonly status: string;
  /** Its election round; null if it is down. */
  readonly round: number | null;
  /** `epoch 1, zxid 0x100000005` */
  readonly log: string;
  readonly candidacy: Candidacy;
  /** The candidate that it votes for, or its leader; null if it has not voted since it started. */
  readonly vote: Candidacy | null;
  /** Whether it is synchronized with its leader, or with a quorum of followers. */
  readonly isEstablished: boolean;
  readonly isPartitioned: boolean;
  /** While it is LOOKING: the votes that it counts, as `[server, leader]`, including its own. */
  readonly receivedVotes: readonly (readonly [number, number])[];
  /** When its latest finalize wait ends or has ended; null if it has seen no quorum. */
  readonly finalizeDeadlineMs: number | null;
  /** When it will give up on a silent leader; null unless it follows. */
  readonly leaderDeadlineMs: number | null;
}

const MAX_FRAMES = 900;
/** How long the run continues after the servers agree. */
const TAIL_MS = 50;
/** How long it continues after the last action if they never agree. */
const IDLE_TIMEOUT_MS = 30_000;
/** The run continues this long past a scripted action, so that its effect is recorded. */
const ACTION_MARGIN_MS = 1;

export class ElectionRun extends SteppedRun<ElectionEntry, ElectionFrame, ElectionAction> {
  readonly zoo: SimulatedElection;
  readonly scenario: ElectionScenario;
  /** Whether the run was stopped for its length, as when a wrong election sends votes without end. */
  isCutShort = false;
  private readonly lastStartMs: number;
  private readonly partitions: PartitionTracker;
  private transcriptCursor = 0;
  private lastActionMs = 0;
  private waitsUntilMs = 0;

  /**
   * Runs the scenario to its end.
   * @param code by default, a wrong result does not stop the run, so that its story can show the consequences
   */
  static async of(
    scenario: ElectionScenario,
    options: RunOptions<ElectionAction>,
    code: SimulatedElectionOptions = { isChecked: false },
  ): Promise<ElectionRun> {
    const run = new ElectionRun(scenario, options, code);
    try {
      await run.runToEnd();
      run.isCutShort = run.frames.length === MAX_FRAMES;
    } catch (error) {
      run.isCutShort = error instanceof InvariantViolation && error.invariant === 'message-rate-is-bounded';
      if (!run.isCutShort) throw error;
    }
    return run;
  }

  private constructor(scenario: ElectionScenario, options: RunOptions<ElectionAction>, code: SimulatedElectionOptions) {
    super(scenario, options, MAX_FRAMES);
    this.scenario = scenario;
    const plan = scenario.plan(this.choice);
    this.lastStartMs = Math.max(...plan.servers.map(({ startMs }) => startMs));
    this.zoo = new SimulatedElection({ seed: options.seed, ...plan }, code);
    this.partitions = new PartitionTracker([...this.zoo.servers.values()].map(({ name }) => name));
    this.zoo.simulation.onEvent(() => this.collectEntries());
    for (const { atMs, act } of scenario.actions ?? []) this.zoo.simulation.schedule(atMs, () => act(this.zoo));
  }

  /** The final leader. */
  get outcome(): string {
    const { leader } = this.zoo;
    return leader === null ? 'no leader' : `zoo${leader.id} leads`;
  }

  /** The run as text. The same seed and actions give the same text. */
  text(): string {
    return this.zoo.transcript.text(this.entries.map(withDisplayedMachines));
  }

  // ------------------------------------------------------------------------------------------ running

  protected async runUntilDirty(): Promise<boolean> {
    const { simulation } = this.zoo;
    for (let isTail = false; !this.isDirty && !isTail;) {
      isTail = this.isSettled();
      const untilMs = isTail ? Math.max(simulation.nowMs + TAIL_MS, this.quietFromMs) : this.deadlineMs;
      await simulation.run({ until: () => this.isDirty || this.isSettled() !== isTail, untilMs });
      // The tail has ended, the servers have just settled, or they became unsettled again during the tail.
      if (isTail) isTail = this.isSettled();
      else if (!this.isSettled()) break;
    }
    return this.isDirty;
  }

  private get quietFromMs(): number {
    const actions = this.scenario.actions ?? [];
    return Math.max(this.waitsUntilMs, this.lastStartMs, ...actions.map(({ atMs }) => atMs + ACTION_MARGIN_MS));
  }

  private get deadlineMs(): number {
    return Math.max(this.lastActionMs, this.quietFromMs) + IDLE_TIMEOUT_MS;
  }

  /** Whether all running, reachable servers are a quorum, and synchronized with a leader that is one of them. */
  private isSettled(): boolean {
    const servers = [...this.zoo.servers.values()];
    const unavailable = servers.filter((server) => !server.isRunning || this.partitions.has(server.name));
    if (unavailable.length >= servers.length / 2) return false;
    const { leader } = this.zoo;
    return (
      leader !== null && !unavailable.includes(leader) && this.zoo.isSettled(unavailable.map(({ id }) => Number(id)))
    );
  }

  protected captureFrame(): ElectionFrame {
    const { simulation, servers } = this.zoo;
    return {
      atMs: simulation.nowMs,
      entryCount: this.entries.length,
      blockedLinks: simulation.network.blockedLinks,
      servers: [...servers.values()].map((server) => serverFrame(server, this.partitions.has(server.name))),
    };
  }

  // ------------------------------------------------------------------------------------ reader actions

  protected performAction(action: ElectionAction): void {
    const { zoo } = this;
    const { simulation } = zoo;
    this.lastActionMs = simulation.nowMs;
    if (action.kind === 'wait') {
      this.waitsUntilMs = simulation.nowMs + action.durationMs;
    } else if (action.kind === 'heal all') {
      simulation.network.heal();
    } else if (isLinkAction(action)) {
      this.add(applyLinkAction(simulation, action));
      this.waitsUntilMs = simulation.nowMs + LINK_TIMEOUT_MS;
    } else {
      const server = zoo.server(action.server);
      if (action.kind === 'kill') server.crash();
      else if (action.kind === 'start') server.start();
      else if (action.kind === 'new election') server.restartElection('forced by the reader');
      else if (action.kind === 'isolate') simulation.network.isolate(server.name);
      else simulation.network.heal(server.name);
    }
  }

  // --------------------------------------------------------------------------------------- observing

  private collectEntries(): void {
    const { entries } = this.zoo.transcript;
    for (; this.transcriptCursor < entries.length; this.transcriptCursor++) {
      const entry = entries[this.transcriptCursor] as ElectionEntry;
      const isLink = entry.kind === 'partition' || entry.kind === 'heal';
      const newEntries = isLink ? this.partitions.record(entry) : isHidden(entry) ? [] : [withDisplayedLeader(entry)];
      for (const newEntry of newEntries) this.add(newEntry);
    }
  }
}

export function serverFrame(server: ElectionServer, isPartitioned: boolean): ServerFrame {
  const { state, votes, candidate, isEstablished, finalizeDeadlineMs, leaderDeadlineMs } = server;
  const vote = server.vote ?? server.proposal;
  return {
    id: Number(server.id),
    state,
    status: vote === null ? 'down' : formatVoteState(vote),
    round: vote === null ? null : Number(vote.electionEpoch),
    log: `epoch ${candidate.peerEpoch}, zxid 0x${hex(candidate.zxid)}`,
    candidacy: toCandidacy(candidate),
    vote: vote === null ? null : toCandidacy(vote),
    isEstablished,
    isPartitioned,
    receivedVotes: [...votes].map(([sender, peerVote]) => [Number(sender), Number(peerVote.leader)] as const),
    finalizeDeadlineMs,
    leaderDeadlineMs,
  };
}

const toCandidacy = ({ leader, peerEpoch, zxid }: Candidate): Candidacy => ({
  id: Number(leader),
  epoch: Number(peerEpoch),
  writes: Number(BigInt.asUintN(32, zxid)),
});

/** The transcript, which the labs share, says `follows server 2`. A story says `follows zoo2`. */
const withDisplayedLeader = (entry: ElectionEntry): ElectionEntry =>
  entry.kind === 'server' ? { ...entry, text: entry.text.replace(/server \d+/, displayName) } : entry;

function withDisplayedMachines(entry: ElectionEntry): ElectionEntry {
  if (entry.kind === 'message') return { ...entry, from: displayName(entry.from), to: displayName(entry.to) };
  const peer = 'to' in entry && entry.to ? { to: displayName(entry.to) } : {};
  return { ...entry, ...peer, machine: displayName(entry.machine), text: entry.text.replace(/zk\d+/g, displayName) };
}

/** Hides handshakes, connection events, restarts and log lines, so that the votes stand out. */
function isHidden(entry: ElectionEntry): boolean {
  if (entry.kind === 'message') return entry.vote === null;
  return entry.kind === 'refused' || entry.kind === 'break' || entry.kind === 'restart' || entry.kind === 'log';
}
