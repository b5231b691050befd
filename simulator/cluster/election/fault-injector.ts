/** Injects the faults of a plan into a simulated cluster, and heals them. */

import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { PlannedFault } from '#simulator/cluster/election/election-plan.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import type { Simulation } from '#simulator/world/simulation.js';

/** The servers to inject faults into: those of an election, or of a full ensemble. */
export interface FaultTargetCluster {
  readonly simulation: Simulation;
  readonly servers: ReadonlyMap<ServerId, FaultTarget>;
  readonly leader: FaultTarget | null;
  /** @throws {Error} if there is no such server */
  server(id: number): FaultTarget;
}

export interface FaultTarget {
  readonly id: ServerId;
  readonly machine: SimulatedMachine;
  /** Does nothing if the server is running. */
  start(): void;
  crash(): void;
  /** Discards the current leader and all other state that is not on disk. */
  resetVolatileState(): void;
}

/** Faults may overlap: a link heals only when no fault blocks it any longer. */
export class FaultInjector {
  private readonly zoo: FaultTargetCluster;
  /** By directed link: the number of faults that block it. */
  private readonly blockCounts = new Map<string, number>();
  private readonly pendingUndos = new Set<() => void>();

  constructor(zoo: FaultTargetCluster) {
    this.zoo = zoo;
  }

  inject(fault: PlannedFault): void {
    for (const undo of this.apply(fault)) this.scheduleUndo(fault.forMs, undo);
  }

  /** Heals all links and starts all servers, except those that are permanently down. */
  healAll(permanentlyDown: readonly number[]): void {
    for (const undo of [...this.pendingUndos]) this.undo(undo);
    for (const server of this.zoo.servers.values()) {
      if (permanentlyDown.includes(Number(server.id))) server.crash();
      else server.start();
    }
  }

  /** @returns the functions that undo the fault */
  private apply(fault: PlannedFault): (() => void)[] {
    const { zoo } = this;
    switch (fault.kind) {
      case 'crash':
        return this.crash(fault.server);
      case 'crash the leader':
        return this.leaderIds().flatMap((id) => this.crash(id));
      case 'freeze':
        zoo.server(fault.server).machine.freeze(fault.forMs);
        return [];
      case 'reset':
        zoo.server(fault.server).resetVolatileState();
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
        return this.blockLink(fault.from, fault.to);
      case 'break connections':
        zoo.simulation.network.breakConnections(
          zoo.server(fault.one).machine.name,
          zoo.server(fault.other).machine.name,
        );
        return [];
      case 'slow server':
        return this.idsOutside([fault.server]).flatMap((other) => [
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

  private idsOutside(side: readonly number[]): number[] {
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

  /** Blocks all traffic between `side` and the other servers. */
  private partition(side: readonly number[]): (() => void)[] {
    return side.flatMap((one) =>
      this.idsOutside(side).flatMap((other) => [...this.blockLink(one, other), ...this.blockLink(other, one)]),
    );
  }

  private flap(side: readonly number[], everyMs: number): (() => void)[] {
    let isStopped = false;
    const cycle = (): void => {
      if (isStopped) return;
      for (const undo of this.partition(side)) this.scheduleUndo(everyMs, undo);
      this.scheduleUndo(2 * everyMs, cycle);
    };
    cycle();
    const stop = (): void => {
      isStopped = true;
    };
    return [stop];
  }

  private blockLink(from: number, to: number): (() => void)[] {
    const { network } = this.zoo.simulation;
    const [one, other] = [this.zoo.server(from).machine.name, this.zoo.server(to).machine.name];
    this.adjustBlockCount(one, other, 1);
    network.partitionOneWay(one, other);
    return [
      () => {
        if (this.adjustBlockCount(one, other, -1) > 0) return;
        // `heal` opens both directions, so the reverse one may have to be blocked again.
        network.heal(one, other);
        if (this.adjustBlockCount(other, one, 0) > 0) network.partitionOneWay(other, one);
      },
    ];
  }

  /** @returns the number of faults that still block the link */
  private adjustBlockCount(from: string, to: string, delta: number): number {
    const link = `${from} ${to}`;
    const count = (this.blockCounts.get(link) ?? 0) + delta;
    this.blockCounts.set(link, count);
    return count;
  }

  private scheduleUndo(delayMs: number, undo: () => void): void {
    this.pendingUndos.add(undo);
    this.zoo.simulation.schedule(delayMs, () => this.undo(undo));
  }

  private undo(undo: () => void): void {
    if (this.pendingUndos.delete(undo)) undo();
  }
}
