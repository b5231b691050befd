/** What goes wrong in a planned run, and how it is mended. */

import type { ServerId } from '#14-leader-election/server-id.js';
import type { PlannedFault } from '#simulator/cluster/election/election-plan.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import type { Simulation } from '#simulator/world/simulation.js';

/** Servers that something can go wrong with: those of an election, or of a whole ensemble. */
export interface FaultyServers {
  readonly simulation: Simulation;
  readonly servers: ReadonlyMap<ServerId, FaultyServer>;
  readonly leader: FaultyServer | null;
  /** @throws {Error} there is none */
  server(id: number): FaultyServer;
}

export interface FaultyServer {
  readonly id: ServerId;
  readonly machine: SimulatedMachine;
  /** Does nothing when it runs. */
  start(): void;
  crash(): void;
  /** Forgets its leader, and what else it has not written down. */
  startOver(): void;
}

/** Faults may overlap: a link is open again when none of them holds it. */
export class PlannedFaults {
  private readonly zoo: FaultyServers;
  /** How many faults hold a link, by its two ends. */
  private readonly cuts = new Map<string, number>();
  /** What has to be undone still. */
  private readonly undoes = new Set<() => void>();

  constructor(zoo: FaultyServers) {
    this.zoo = zoo;
  }

  strike(fault: PlannedFault): void {
    for (const undo of this.begin(fault)) this.later(fault.forMs, undo);
  }

  /** Opens all links and starts all servers, but for those that are lost for good. */
  mendAll(lost: readonly number[]): void {
    for (const undo of [...this.undoes]) this.undo(undo);
    for (const server of this.zoo.servers.values()) {
      if (lost.includes(Number(server.id))) server.crash();
      else server.start();
    }
  }

  /** @returns what undoes it */
  private begin(fault: PlannedFault): (() => void)[] {
    const { zoo } = this;
    switch (fault.kind) {
      case 'crash':
        return this.crash(fault.server);
      case 'crash the leader':
        return this.leaderIds().flatMap((id) => this.crash(id));
      case 'freeze':
        zoo.server(fault.server).machine.freeze(fault.forMs);
        return [];
      case 'start over':
        zoo.server(fault.server).startOver();
        return [];
      case 'clock jump':
        zoo.server(fault.server).machine.jumpWallClock(fault.byMs);
        return [];
      case 'isolate':
        return this.partition([fault.server]);
      case 'isolate the leader':
        return this.partition(this.leaderIds());
      case 'partition':
        return this.partition(fault.side);
      case 'flapping partition':
        return this.flap(fault.side, fault.everyMs);
      case 'one-way partition':
        return this.cut(fault.from, fault.to);
      case 'break connections':
        zoo.simulation.network.breakConnections(
          zoo.server(fault.one).machine.name,
          zoo.server(fault.other).machine.name,
        );
        return [];
      case 'slow server':
        return this.othersThan([fault.server]).flatMap((other) => [
          ...this.slowDown(fault.server, other, fault.latencyMs),
          ...this.slowDown(other, fault.server, fault.latencyMs),
        ]);
      case 'slow link':
        return this.slowDown(fault.from, fault.to, fault.latencyMs);
    }
  }

  private leaderIds(): number[] {
    return this.zoo.leader ? [Number(this.zoo.leader.id)] : [];
  }

  private othersThan(side: readonly number[]): number[] {
    return [...this.zoo.servers.keys()].map(Number).filter((id) => !side.includes(id));
  }

  private crash(id: number): (() => void)[] {
    const server = this.zoo.server(id);
    server.crash();
    return [() => server.start()];
  }

  private slowDown(fromId: number, toId: number, latencyMs: number): (() => void)[] {
    const { network } = this.zoo.simulation;
    const [from, to] = [this.zoo.server(fromId).machine.name, this.zoo.server(toId).machine.name];
    network.setLatency(from, to, [latencyMs, 2 * latencyMs]);
    return [() => network.setLatency(from, to, network.conditions.latencyMs)];
  }

  /** Nothing passes between some and all others. */
  private partition(side: readonly number[]): (() => void)[] {
    return side.flatMap((one) =>
      this.othersThan(side).flatMap((other) => [...this.cut(one, other), ...this.cut(other, one)]),
    );
  }

  private flap(side: readonly number[], everyMs: number): (() => void)[] {
    let isOver = false;
    const cut = (): void => {
      if (isOver) return;
      for (const undo of this.partition(side)) this.later(everyMs, undo);
      this.later(2 * everyMs, cut);
    };
    cut();
    const stop = (): void => {
      isOver = true;
    };
    return [stop];
  }

  private cut(from: number, to: number): (() => void)[] {
    const { network } = this.zoo.simulation;
    const [one, other] = [this.zoo.server(from).machine.name, this.zoo.server(to).machine.name];
    this.hold(one, other, 1);
    network.partitionOneWay(one, other);
    return [
      () => {
        if (this.hold(one, other, -1) > 0) return;
        // It opens both ways.
        network.heal(one, other);
        if (this.hold(other, one, 0) > 0) network.partitionOneWay(other, one);
      },
    ];
  }

  /** @returns how many faults hold the link now */
  private hold(from: string, to: string, change: number): number {
    const link = `${from} ${to}`;
    const count = (this.cuts.get(link) ?? 0) + change;
    this.cuts.set(link, count);
    return count;
  }

  private later(delayMs: number, undo: () => void): void {
    this.undoes.add(undo);
    this.zoo.simulation.schedule(delayMs, () => this.undo(undo));
  }

  private undo(undo: () => void): void {
    if (this.undoes.delete(undo)) undo();
  }
}
