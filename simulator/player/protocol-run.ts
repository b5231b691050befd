/** Runs a scenario of a small protocol (2PC, 3PC, Paxos or Raft) step by step, until it finishes or is blocked. */

import type { ProtocolEntry, SimulatedNodes } from '#simulator/cluster/protocols/simulated-nodes.js';
import { sourceOf } from '#simulator/cluster/server/transcript.js';
import { applyLinkAction, isLinkAction, type LinkAction } from '#simulator/player/links.js';
import { type BaseFrame, type RunOptions, SteppedRun } from '#simulator/player/stepped-run.js';

export type ProtocolAction =
  /** Power loss, restart, and isolation from all other nodes. */
  | { readonly kind: 'kill' | 'start' | 'isolate'; readonly name: string }
  | LinkAction
  | { readonly kind: 'heal all' }
  | { readonly kind: 'wait'; readonly durationMs: number };

export interface ProtocolFrame extends BaseFrame {
  readonly nodes: readonly {
    readonly name: string;
    readonly status: string;
    readonly isRunning: boolean;
    readonly isPartitioned: boolean;
    /** What it has persisted, oldest first. Each protocol has its own kinds. */
    readonly records: readonly { readonly kind: string }[];
  }[];
  /** The writes that a client has been told are committed. */
  readonly acknowledged: readonly string[];
}

export type NodeFrame = ProtocolFrame['nodes'][number];

export interface ProtocolScenario {
  readonly title: string;
  /** One or two sentences on what the scenario shows. */
  readonly description: string;
  /** The reader's options, by name. The first value is the default. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  readonly run: (choice: (name: string) => string, seed: number) => ScenarioInstance;
}

export interface ScenarioInstance {
  // The message type does not matter to the player.
  readonly nodes: Omit<SimulatedNodes<never>, 'node'> & { node(name: string): { readonly status: string } | null };
  start(): Promise<void>;
  /** Whether the protocol has terminated. */
  isFinished(): boolean;
  /** A short description of the result. */
  outcome(): string;
  /** The writes that a client has been told are committed, if the protocol has clients. */
  acknowledged?(): readonly string[];
}

const MAX_FRAMES = 300;
/** How long the run continues after the protocol finishes. */
const TAIL_MS = 20;
/** How long it continues after the last action if the protocol never finishes. */
const IDLE_TIMEOUT_MS = 3000;

export class ProtocolRun extends SteppedRun<ProtocolEntry, ProtocolFrame, ProtocolAction> {
  private readonly instance: ScenarioInstance;
  private quietFromMs = 0;

  /** Runs the scenario to its end. */
  static async of(scenario: ProtocolScenario, options: RunOptions<ProtocolAction>): Promise<ProtocolRun> {
    const run = new ProtocolRun(scenario, options);
    run.instance.nodes.listen((entry) => run.add(entry));
    await run.instance.start();
    // Starting already sends the first messages, and may crash the sender.
    const first = run.captureFrame();
    const nodes = first.nodes.map((node) => ({ ...node, status: '', isRunning: true }));
    run.opening = { ...first, entryCount: 0, nodes };
    await run.runToEnd();
    return run;
  }

  private constructor(scenario: ProtocolScenario, options: RunOptions<ProtocolAction>) {
    super(scenario, options, MAX_FRAMES);
    this.instance = scenario.run(this.choice, options.seed);
  }

  get outcome(): string {
    return this.instance.outcome();
  }

  /** The run as text. The same seed and actions give the same text. */
  text(): string {
    return this.entries
      .map((entry) => `${entry.atMs.toFixed(3).padStart(10)} ms  ${sourceOf(entry).padEnd(16)}  ${entry.text}\n`)
      .join('');
  }

  protected async runUntilDirty(): Promise<boolean> {
    const { nodes } = this.instance;
    const { simulation } = nodes;
    const isFinished = this.instance.isFinished();
    const untilMs = Math.max(
      simulation.nowMs + (isFinished ? TAIL_MS : 0),
      this.quietFromMs + (isFinished ? 0 : IDLE_TIMEOUT_MS),
    );
    const hasJustFinished = (): boolean => !isFinished && this.instance.isFinished();
    await simulation.run({ until: () => this.isDirty || hasJustFinished(), untilMs });
    return this.isDirty || (hasJustFinished() && simulation.nowMs < untilMs && this.runUntilDirty());
  }

  protected captureFrame(): ProtocolFrame {
    const { nodes } = this.instance;
    return {
      atMs: nodes.simulation.nowMs,
      entryCount: this.entries.length,
      blockedLinks: nodes.simulation.network.blockedLinks,
      nodes: nodes.names.map((name) => ({
        name,
        status: nodes.node(name)?.status ?? 'is down',
        isRunning: nodes.isRunning(name),
        isPartitioned: nodes.isPartitioned(name),
        records: [...nodes.persistedBy(name)],
      })),
      acknowledged: this.instance.acknowledged?.() ?? [],
    };
  }

  protected performAction(action: ProtocolAction): void {
    const { nodes } = this.instance;
    this.quietFromMs = nodes.simulation.nowMs + (action.kind === 'wait' ? action.durationMs : 0);
    if (action.kind === 'heal all') nodes.heal();
    else if (isLinkAction(action)) this.addLinkEntry(action);
    else if (action.kind === 'kill') nodes.crash(action.name);
    else if (action.kind === 'start') void nodes.restart(action.name);
    else if (action.kind === 'isolate') nodes.partition(action.name);
  }

  private addLinkEntry(action: LinkAction): void {
    const { kind, atMs, machine, text } = applyLinkAction(this.instance.nodes.simulation, action);
    this.add({ kind, atMs, machine, text });
  }
}
