/**
 * A few machines that speak a small protocol, in a simulation: each with a disk of its own, and letters between them. Any of them can
 * die at any moment of what it does, be cut off, and come back with what it has kept.
 *
 *     const parties = new SimulatedNodes({ seed: 7, cast: { w1: (place) => new Coordinator(place), … }, formatMessage });
 *     await parties.start();
 *     parties.crashAfter('w1', 3);
 */

import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';
import { Journal } from '#28-two-and-three-phase-commit/simulation/journal.js';
import { MessageTransport } from '#28-two-and-three-phase-commit/simulation/message-transport.js';
import { IDEAL_NETWORK, type NetworkConditions } from '#simulator/world/network/network-conditions.js';
import { Simulation } from '#simulator/world/simulation.js';

/** Makes who lives on a machine, at its start and after each crash. */
export type NodeFactory<Message, P extends ProtocolNode<Message> = ProtocolNode<Message>> = (
  deps: NodeDependencies<Message, never>,
) => P;

export interface SimulatedNodesOptions<Message> {
  readonly seed: number;
  /** By the names of their machines. */
  readonly factories: Readonly<Record<string, NodeFactory<Message>>>;
  /** A letter, as people read it: `PREPARE batch=7`. */
  readonly formatMessage: (message: Message) => string;
  /** Default: a calm one. */
  readonly network?: Partial<NetworkConditions>;
}

export type ProtocolEntry =
  | {
      readonly kind: 'letter';
      readonly atMs: number;
      /** Null: not yet, or never. */
      readonly arrivedMs: number | null;
      readonly from: string;
      readonly to: string;
      readonly text: string;
    }
  | {
      readonly kind: 'disk' | 'crash' | 'restart' | 'partition' | 'heal';
      readonly atMs: number;
      readonly machine: string;
      readonly text: string;
    };

type MessageEntry = Extract<ProtocolEntry, { kind: 'letter' }>;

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
  /** What was done on each machine: letters sent, and entries kept. */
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

  /** Is told of everything from now on. */
  listen(listener: (entry: ProtocolEntry) => void): void {
    this.onEntry = listener;
  }

  get names(): readonly string[] {
    return Object.keys(this.options.factories);
  }

  /** Null while its machine is dead. */
  node(name: string): ProtocolNode<Message> | null {
    return this.isRunning(name) ? (this.nodes.get(name) ?? null) : null;
  }

  isRunning(name: string): boolean {
    return this.simulation.machine(name).isRunning;
  }

  /** All of them. */
  async start(): Promise<void> {
    const transports: MessageTransport<Sequenced<Message>>[] = [];
    for (const name of this.names) transports.push(await this.simulation.settle(this.startNode(name)));
    for (const [index, transport] of transports.entries()) transport.connect(this.names.toSpliced(index, 1));
    await this.simulation.runFor(CONNECT_TIME_MS);
  }

  crash(name: string): void {
    if (!this.isRunning(name)) return;
    this.simulation.machine(name).crash();
    this.recordEvent(name, 'crash', 'loses its power');
  }

  /** Its machine dies as soon as it has done so many things, from its start on. */
  crashAfter(name: string, actionCount: number): void {
    this.crashPoints.set(name, actionCount);
  }

  /** All that a machine has on its disk by now, oldest first. */
  persistedBy(name: string): readonly { readonly kind: string; readonly transaction: string }[] {
    return this.journals.get(name)?.entries ?? [];
  }

  /** What a machine has done, in its order: `sends PREPARE batch=7 to bank1`, `keeps commit`. */
  actionsOf(name: string): readonly string[] {
    return this.actions.get(name) ?? [];
  }

  async restart(name: string): Promise<void> {
    this.crashPoints.delete(name);
    this.simulation.machine(name).restart();
    this.recordEvent(name, 'restart', 'starts again');
    await this.startNode(name);
  }

  isPartitioned(name: string): boolean {
    return this.partitioned.has(name);
  }

  /** These reach each other, and nobody else. */
  partition(...names: readonly string[]): void {
    const { network } = this.simulation;
    for (const name of names) {
      this.partitioned.add(name);
      for (const other of this.names) if (!names.includes(other)) network.partition(name, other);
      this.recordEvent(name, 'partition', 'is cut off');
    }
  }

  heal(): void {
    this.simulation.network.heal();
    for (const name of this.partitioned) this.recordEvent(name, 'heal', 'can be reached again');
    this.partitioned.clear();
  }

  // ------------------------------------------------------------------------------------------ a machine

  private async startNode(name: string): Promise<MessageTransport<Sequenced<Message>>> {
    const createNode = this.options.factories[name];
    if (createNode === undefined) throw new Error(`nobody is called ${name}`);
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
        // What one says to itself needs no post, and nobody sees it.
        if (to === name) return void clock.schedule(0, () => this.nodes.get(name)?.receive(name, message));
        const { formatMessage } = this.options;
        const { nowMs: atMs } = this.simulation;
        const entry: MessageEntry = {
          kind: 'letter',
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
        this.recordEvent(name, 'disk', `keeps ${kind}`);
        this.recordAction(name, `keeps ${kind}`);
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
