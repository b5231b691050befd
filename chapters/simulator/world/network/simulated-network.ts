/**
 * The network between simulated machines: who can reach whom, who listens where, and the faults that a test may ask for.
 *
 * It behaves like TCP. Bytes of a connection arrive in order and once, or the connection breaks. A partition loses no
 * bytes: they are sent again until it is healed. So nothing but a broken connection, or a time-out above, ever tells a
 * program that a machine can't be reached.
 */

import type { Connection } from '#00-introduction/world.js';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import { DEFAULT_NETWORK, type NetworkConditions } from '#simulator/world/network/network-conditions.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Timeline } from '#simulator/world/timeline.js';

/** Someone who listens on a port of a machine. */
export interface SimulatedListener {
  readonly incarnation: MachineIncarnation;
  readonly accept: (connection: Connection) => void;
}

/** One end of a connection, as far as faults need it. */
export interface ConnectionEnd {
  readonly incarnation: MachineIncarnation;
  readonly peerMachine: string;
  /** Both ends lose it. */
  break(): void;
  /** This end is gone without a word. */
  abort(): void;
}

/** Ports that nobody asked for by number are taken from here on, for listeners and for outgoing connections. */
const FIRST_EPHEMERAL_PORT = 32_768;

export class SimulatedNetwork {
  /** May be changed at any time; what is on its way already is not affected. */
  readonly conditions: NetworkConditions = { ...DEFAULT_NETWORK };
  readonly timeline: Timeline;
  readonly random: SeededRandom;
  private readonly ports = new Map<string, SimulatedListener>();
  private readonly machines = new Set<string>();
  private readonly blocked = new Set<string>();
  private readonly latencies = new Map<string, readonly [number, number]>();
  private readonly connections = new Set<ConnectionEnd>();
  private blockedDeliveries: { readonly link: string; readonly release: () => void }[] = [];
  private connectionCount = 0;
  private nextFreePort = FIRST_EPHEMERAL_PORT;

  constructor(timeline: Timeline, random: SeededRandom) {
    this.timeline = timeline;
    this.random = random;
  }

  // ------------------------------------------------------------------------------------------- faults

  /** Lets nothing pass between two machines, in both directions. */
  partition(first: string, second: string): void {
    this.partitionOneWay(first, second);
    this.partitionOneWay(second, first);
  }

  /** Lets nothing pass from one machine to another; the way back stays open. */
  partitionOneWay(from: string, to: string): void {
    this.checkMachine(from);
    this.checkMachine(to);
    if (this.blocked.has(linkKey(from, to))) return;
    this.blocked.add(linkKey(from, to));
    if (this.timeline.hasListeners) this.timeline.emit({ kind: 'partition', from, to });
  }

  /** Cuts a machine off from all that exist now. */
  isolate(name: string): void {
    for (const second of this.machines) {
      if (second !== name) this.partition(name, second);
    }
  }

  /**
   * Lets everything pass again; what was held arrives a little later.
   * @param first heals only what touches this machine
   * @param second heals only what is between the two
   */
  heal(first?: string, second?: string): void {
    for (const link of [...this.blocked]) {
      const [from, to] = link.split('\n') as [string, string];
      if (first !== undefined && from !== first && to !== first) continue;
      if (second !== undefined && from !== second && to !== second) continue;
      this.blocked.delete(link);
      if (this.timeline.hasListeners) this.timeline.emit({ kind: 'heal', from, to });
    }
    const blockedDeliveries = this.blockedDeliveries;
    this.blockedDeliveries = [];
    for (const item of blockedDeliveries) {
      if (this.blocked.has(item.link)) this.blockedDeliveries.push(item);
      else item.release();
    }
  }

  /** Breaks every connection between two machines: both ends find out, and what was on its way is lost in part. */
  breakConnections(first: string, second: string): void {
    for (const connection of [...this.connections]) {
      const machine = connection.incarnation.name;
      const { peerMachine } = connection;
      if (machine === first && peerMachine === second) connection.break();
      else if (machine === second && peerMachine === first) connection.break();
    }
  }

  /** Gives the way from one machine to another a latency of its own. */
  setLatency(from: string, to: string, latencyMs: readonly [number, number]): void {
    this.latencies.set(linkKey(from, to), latencyMs);
  }

  // ------------------------------------------------------------------------------- for the connections

  /** Draws the time that something takes. */
  sampleLatencyMs(from: string, to: string): number {
    const { conditions, random, latencies } = this;
    const linkLatencyMs = latencies.size === 0 ? undefined : latencies.get(linkKey(from, to));
    const latencyMs = random.betweenMs(linkLatencyMs ?? conditions.latencyMs);
    return random.withProbability(conditions.slowProbability)
      ? latencyMs + random.betweenMs(conditions.slowMs)
      : latencyMs;
  }

  /**
   * Runs `onArrival` at a time, or when the partition that is in the way by then is healed.
   * @param owner whose event the arrival is; null for the network's own
   */
  deliver(
    from: string,
    to: string,
    atMs: number,
    description: string,
    owner: MachineIncarnation | null,
    onArrival: () => void,
  ): void {
    if (owner?.hasEnded) return;
    this.timeline.scheduleAt(atMs, description, owner, () => {
      if (this.blocked.size === 0) return onArrival();
      const link = linkKey(from, to);
      if (!this.blocked.has(link)) return onArrival();
      const release = (): void => {
        this.deliver(from, to, this.timeline.nowMs + this.sampleLatencyMs(from, to), description, owner, onArrival);
      };
      this.blockedDeliveries.push({ link, release });
    });
  }

  listenerAt(machine: string, port: number): SimulatedListener | undefined {
    return this.ports.get(portKey(machine, port));
  }

  /** @returns false when the port is taken */
  bind(port: number, listener: SimulatedListener): boolean {
    const name = portKey(listener.incarnation.name, port);
    if (this.ports.has(name)) return false;
    this.ports.set(name, listener);
    return true;
  }

  unbind(port: number, listener: SimulatedListener): void {
    const name = portKey(listener.incarnation.name, port);
    if (this.ports.get(name) === listener) this.ports.delete(name);
  }

  freePort(machine: string): number {
    do {
      this.nextFreePort = this.nextFreePort === 65_535 ? FIRST_EPHEMERAL_PORT : this.nextFreePort + 1;
    } while (this.ports.has(portKey(machine, this.nextFreePort)));
    return this.nextFreePort;
  }

  nextConnectionNumber(): number {
    return ++this.connectionCount;
  }

  /** Notes an end of a connection that is in use … */
  register(connection: ConnectionEnd): void {
    this.connections.add(connection);
  }

  /** … and that it is not any more. */
  unregister(connection: ConnectionEnd): void {
    this.connections.delete(connection);
  }

  // ----------------------------------------------------------------------------------- for the machines

  addMachine(name: string): void {
    this.machines.add(name);
  }

  hasMachine(name: string): boolean {
    return this.machines.has(name);
  }

  /** The ports of a crashed machine are free, and its peers find their connections reset. */
  endIncarnation(incarnation: MachineIncarnation): void {
    for (const [name, listener] of [...this.ports]) {
      if (listener.incarnation === incarnation) this.ports.delete(name);
    }
    for (const connection of [...this.connections]) {
      if (connection.incarnation === incarnation) connection.abort();
    }
  }

  private checkMachine(name: string): void {
    if (!this.machines.has(name))
      throw new Error(`no machine is called ${name}; there are ${[...this.machines].join(', ')}`);
  }
}

function linkKey(from: string, to: string): string {
  return `${from}\n${to}`;
}

function portKey(machine: string, port: number): string {
  return `${machine}:${port}`;
}
