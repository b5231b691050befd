/**
 * Runs protocol nodes on simulated machines, each with its own disk. Any node can be crashed after any action,
 * partitioned from the others, or restarted from its log.
 *
 *     const nodes = new SimulatedNodes({ seed: 7, factories: { w1: (deps) => new Coordinator(deps), … }, formatMessage });
 *     await nodes.start();
 *     nodes.crashAfter('w1', 3);
 */

import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';
import { Journal } from '#simulator/cluster/protocols/journal.js';
import { MessageTransport } from '#simulator/cluster/protocols/message-transport.js';
import type { Transmission } from '#simulator/cluster/server/in-flight-messages.js';
import type { LocalEntry } from '#simulator/cluster/server/transcript.js';
import { IDEAL_NETWORK, type NetworkConditions } from '#simulator/world/network/network-conditions.js';
import { Simulation } from '#simulator/world/simulation.js';

/** Creates a machine's protocol node, at startup and after each crash. */
export type NodeFactory<Message, P extends ProtocolNode<Message> = ProtocolNode<Message>> = (
  deps: NodeDependencies<Message, never>,
) => P;

export interface SimulatedNodesOptions<Message> {
  readonly seed: number;
  /** Keyed by machine name. */
  readonly factories: Readonly<Record<string, NodeFactory<Message>>>;
  /** Formats a message for display, such as `PREPARE batch=7`. */
  readonly formatMessage: (message: Message) => string;
  /** Overrides for the default, `IDEAL_NETWORK`. */
  readonly network?: Partial<NetworkConditions>;
}

export type ProtocolEntry = MessageEntry | LocalEntry<'disk' | 'crash' | 'restart' | 'partition' | 'heal'>;

interface MessageEntry extends Transmission {
  readonly kind: 'protocolMessage';
}

interface Sequenced<Message> {
  readonly sequence: number;
  readonly message: Message;
}

const CONNECT_TIME_MS = 10;

export class SimulatedNodes<Message> {
  readonly simulation: Simulation;
  readonly entries: readonly ProtocolEntry[] = [];
  private readonly options: SimulatedNodesOptions<Message>;
  private readonly nodes = new Map<string, ProtocolNode<Message>>();
  /** Each machine's actions: messages sent and entries persisted. */
  private readonly actions = new Map<string, string[]>();
  private readonly crashPoints = new Map<string, number>();
  private readonly partitioned = new Set<string>();
  private readonly messages: MessageEntry[] = [];
  private readonly journals = new Map<string, Journal<never>>();
  private onEntry: (entry: ProtocolEntry) => void = () => {};

  constructor(options: SimulatedNodesOptions<Message>) {
    this.options = options;
    this.simulation = new Simulation({ seed: options.seed });
    Object.assign(this.simulation.network.conditions, IDEAL_NETWORK, options.network);
  }

  /** Sets the listener that receives all future entries. */
  listen(listener: (entry: ProtocolEntry) => void): void {
    this.onEntry = listener;
  }

  get names(): readonly string[] {
    return Object.keys(this.options.factories);
  }

  /** Returns null while the machine is down. */
  node(name: string): ProtocolNode<Message> | null {
    return this.isRunning(name) ? (this.nodes.get(name) ?? null) : null;
  }

  isRunning(name: string): boolean {
    return this.simulation.machine(name).isRunning;
  }

  /** Starts and connects all nodes. */
  async start(): Promise<void> {
    const transports: MessageTransport<Sequenced<Message>>[] = [];
    for (const name of this.names) transports.push(await this.simulation.settle(this.startNode(name)));
    for (const [index, transport] of transports.entries()) transport.connect(this.names.toSpliced(index, 1));
    await this.simulation.runFor(CONNECT_TIME_MS);
  }

  crash(name: string): void {
    if (!this.isRunning(name)) return;
    this.simulation.machine(name).crash();
    this.recordEvent(name, 'crash', 'loses power');
  }

  /** Crashes the machine as soon as it has performed `actionCount` actions in total. */
  crashAfter(name: string, actionCount: number): void {
    this.crashPoints.set(name, actionCount);
  }

  /** The entries that a machine has persisted so far, oldest first. */
  persistedBy(name: string): readonly { readonly kind: string; readonly transaction: string }[] {
    return this.journals.get(name)?.entries ?? [];
  }

  /** A machine's actions in order, such as `sends PREPARE batch=7 to bank1` or `logs commit`. */
  actionsOf(name: string): readonly string[] {
    return this.actions.get(name) ?? [];
  }

  async restart(name: string): Promise<void> {
    this.crashPoints.delete(name);
    this.simulation.machine(name).restart();
    this.recordEvent(name, 'restart', 'restarts');
    await this.startNode(name);
  }

  isPartitioned(name: string): boolean {
    return this.partitioned.has(name);
  }

  /** Partitions the named machines from the rest. They can still reach each other. */
  partition(...names: readonly string[]): void {
    const { network } = this.simulation;
    for (const name of names) {
      this.partitioned.add(name);
      for (const other of this.names) if (!names.includes(other)) network.partition(name, other);
      this.recordEvent(name, 'partition', 'is partitioned');
    }
  }

  heal(): void {
    this.simulation.network.heal();
    for (const name of this.partitioned) this.recordEvent(name, 'heal', 'is reachable again');
    this.partitioned.clear();
  }

  // --------------------------------------------------------------------------------------- node startup

  private async startNode(name: string): Promise<MessageTransport<Sequenced<Message>>> {
    const createNode = this.options.factories[name];
    if (createNode === undefined) throw new Error(`unknown node: ${name}`);
    const { network, disk, clock } = this.simulation.machine(name).world;
    const journal = new Journal<never>(disk);
    this.journals.set(name, journal);
    const transport = await MessageTransport.open<Sequenced<Message>>(network, name, (from, { sequence, message }) => {
      Object.assign(this.messages[sequence] as MessageEntry, { arrivedMs: this.simulation.nowMs });
      this.nodes.get(name)?.receive(from, message);
    });
    const deps: NodeDependencies<Message, never> = {
      name,
      clock,
      recoveredEntries: [...journal.entries],
      send: (to, message) => {
        if (!this.isRunning(name)) return;
        // A message to itself bypasses the network and is not recorded.
        if (to === name) return void clock.schedule(0, () => this.nodes.get(name)?.receive(name, message));
        const { formatMessage } = this.options;
        const { nowMs: atMs } = this.simulation;
        const entry: MessageEntry = {
          kind: 'protocolMessage',
          atMs,
          arrivedMs: null,
          from: name,
          to,
          text: formatMessage(message),
        };
        transport.send(to, { sequence: this.messages.push(entry) - 1, message });
        this.add(entry);
        this.recordAction(name, `sends ${entry.text} to ${to}`);
      },
      persist: async (entry) => {
        await journal.append(entry);
        const { kind } = entry as { readonly kind: string };
        this.recordEvent(name, 'disk', `logs ${kind}`);
        this.recordAction(name, `logs ${kind}`);
      },
    };
    this.nodes.set(name, createNode(deps));
    return transport;
  }

  private recordAction(name: string, action: string): void {
    const actions = [...this.actionsOf(name), action];
    this.actions.set(name, actions);
    if (actions.length === this.crashPoints.get(name)) this.crash(name);
  }

  private recordEvent(machine: string, kind: Exclude<ProtocolEntry, MessageEntry>['kind'], text: string): void {
    this.add({ kind, atMs: this.simulation.nowMs, machine, text });
  }

  private add(entry: ProtocolEntry): void {
    (this.entries as ProtocolEntry[]).push(entry);
    this.onEntry(entry);
  }
}
