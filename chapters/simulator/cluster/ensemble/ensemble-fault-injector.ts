/** Injects the faults of a plan into a simulated ensemble, and heals them. */

import { FaultInjector, type FaultTarget } from '#simulator/cluster/election/fault-injector.js';
import type { EnsembleFault, EnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import type { SimulatedEnsemble, SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { type DiskFaults, HEALTHY_DISK } from '#simulator/world/disk/simulated-disk.js';

/** How often a pending disk wipe checks whether the servers have converged. */
const POLL_INTERVAL_MS = 500;
/** Longer than any fsync takes. */
const FINAL_RESTART_DELAY_MS = 10_000;
const MAX_FREE_BYTES = 4000;

const SLOW_DISK: Partial<DiskFaults> = { syncMs: [5, 300], writeMs: [5, 100] };

export class EnsembleFaultInjector {
  /** The number of disks that were replaced with empty ones. */
  wipedDisks = 0;
  private readonly zoo: SimulatedEnsemble;
  private readonly disks: EnsemblePlan['disks'];
  private readonly clients: readonly string[];
  private readonly isConverged: () => boolean;
  private readonly baseInjector: FaultInjector;
  private isStopped = false;

  /**
   * @param disks their speed in the absence of faults
   * @param clients the names of the client machines
   * @param isConverged whether all servers are serving and have applied the same transactions
   */
  constructor(
    zoo: SimulatedEnsemble,
    disks: EnsemblePlan['disks'],
    clients: readonly string[],
    isConverged: () => boolean,
  ) {
    this.zoo = zoo;
    this.disks = disks;
    this.clients = clients;
    for (const { machine } of zoo.members) if (disks === 'slow') Object.assign(machine.disk.faults, SLOW_DISK);
    this.isConverged = isConverged;
    const servers = new Map(zoo.members.map((member) => [member.id, toFaultTarget(member)]));
    const server = (id: number | bigint): FaultTarget => servers.get(zoo.member(id).id) as FaultTarget;
    this.baseInjector = new FaultInjector({
      simulation: zoo.simulation,
      servers,
      server,
      get leader() {
        return zoo.leader && server(zoo.leader.id);
      },
    });
  }

  inject(fault: EnsembleFault): void {
    const { zoo } = this;
    const scheduleUndo = (undo: () => void): void => {
      zoo.simulation.schedule(fault.forMs, undo);
    };
    switch (fault.kind) {
      case 'power loss':
        for (const member of zoo.members) member.crash();
        scheduleUndo(() => zoo.members.forEach(start));
        return;
      case 'lost connections':
        for (const { machine } of zoo.members) {
          for (const client of this.clients) zoo.simulation.network.breakConnections(machine.name, client);
        }
        return;
      case 'interrupted start':
        this.interruptStart(zoo.member(fault.server), fault.afterSteps);
        scheduleUndo(() => start(zoo.member(fault.server)));
        return;
      case 'wiped disk':
        this.wipe(zoo.member(fault.server));
        return;
      case 'stalled disk':
        zoo.member(fault.server).machine.stallDisk(fault.forMs);
        return;
      case 'fsync error':
      case 'full disk':
      case 'slow disk':
        this.injectDiskFault(zoo.member(fault.server), fault.kind);
        scheduleUndo(() => this.repair(zoo.member(fault.server)));
        return;
      default:
        this.baseInjector.inject(fault);
    }
  }

  healAll(): void {
    this.isStopped = true;
    this.baseInjector.healAll([]);
    for (const member of this.zoo.members) this.repair(member);
    // An fsync that is still in flight may yet fail and stop its server.
    this.zoo.simulation.schedule(FINAL_RESTART_DELAY_MS, () => this.zoo.members.forEach(start));
  }

  private injectDiskFault(
    { machine: { disk } }: SimulatedMember,
    kind: 'fsync error' | 'full disk' | 'slow disk',
  ): void {
    if (kind === 'fsync error') disk.faults.failSyncs = 1;
    else if (kind === 'slow disk') Object.assign(disk.faults, SLOW_DISK);
    else disk.faults.limitBytes = disk.usedBytes + this.zoo.simulation.random.integer(MAX_FREE_BYTES);
  }

  private interruptStart(member: SimulatedMember, afterSteps: number): void {
    member.crash();
    start(member);
    let steps = 0;
    const stopListening = this.zoo.simulation.onEvent((event) => {
      const isStep = 'path' in event && event.machine === member.machine.name;
      if (!this.isStopped && (!isStep || steps++ < afterSteps)) return;
      stopListening();
      if (!this.isStopped) member.crash();
    });
  }

  private repair(member: SimulatedMember): void {
    Object.assign(member.machine.disk.faults, HEALTHY_DISK, this.disks === 'slow' ? SLOW_DISK : {});
    start(member);
  }

  private wipe(member: SimulatedMember): void {
    if (this.isStopped) return;
    if (!this.isConverged()) {
      this.zoo.simulation.schedule(POLL_INTERVAL_MS, () => this.wipe(member));
      return;
    }
    member.crash();
    member.machine.disk.replace();
    this.wipedDisks++;
    start(member);
  }
}

function start(member: SimulatedMember): void {
  // The error is available in `member.failure`.
  if (member.peer === null) member.start().catch(() => {});
}

function toFaultTarget(member: SimulatedMember): FaultTarget {
  return {
    id: member.id,
    machine: member.machine,
    start: () => start(member),
    crash: () => member.crash(),
    resetVolatileState: () => {
      member.kill();
      start(member);
    },
  };
}
