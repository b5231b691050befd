/** What goes wrong with a simulated ensemble, and how it is mended. */

import { type FaultyServer, PlannedFaults } from '#simulator/cluster/election/fault-injector.js';
import type { EnsembleFault, EnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import type { SimulatedEnsemble, SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { type DiskFaults, SOUND_DISK } from '#simulator/world/disk/simulated-disk.js';

/** How often somebody looks whether all servers are in step. */
const LOOK_AGAIN_MS = 500;
/** Longer than any sync takes. */
const LAST_START_MS = 10_000;
const MOST_ROOM_BYTES = 4000;

const SLOW_DISK: Partial<DiskFaults> = { syncMs: [5, 300], writeMs: [5, 100] };

export class EnsembleFaults {
  /** How many disks were replaced by empty ones. */
  wipedDisks = 0;
  private readonly zoo: SimulatedEnsemble;
  private readonly disks: EnsemblePlan['disks'];
  private readonly clients: readonly string[];
  private readonly isWhole: () => boolean;
  private readonly others: PlannedFaults;
  private isOver = false;

  /**
   * @param disks as they are when nothing is wrong with them
   * @param clients the names of their machines
   * @param isWhole whether all servers serve, and know the same
   */
  constructor(
    zoo: SimulatedEnsemble,
    disks: EnsemblePlan['disks'],
    clients: readonly string[],
    isWhole: () => boolean,
  ) {
    this.zoo = zoo;
    this.disks = disks;
    this.clients = clients;
    for (const { machine } of zoo.members) if (disks === 'slow') Object.assign(machine.disk.faults, SLOW_DISK);
    this.isWhole = isWhole;
    const servers = new Map(zoo.members.map((member) => [member.id, faultyServer(member)]));
    const server = (id: number | bigint): FaultyServer => servers.get(zoo.member(id).id) as FaultyServer;
    this.others = new PlannedFaults({
      ...{ simulation: zoo.simulation, servers, server },
      get leader() {
        return zoo.leader && server(zoo.leader.id);
      },
    });
  }

  strike(fault: EnsembleFault): void {
    const { zoo } = this;
    const later = (undo: () => void): void => {
      zoo.simulation.schedule(fault.forMs, undo);
    };
    switch (fault.kind) {
      case 'power cut':
        for (const member of zoo.members) member.crash();
        later(() => zoo.members.forEach(start));
        return;
      case 'lost connections':
        for (const { machine } of zoo.members) {
          for (const client of this.clients) zoo.simulation.network.breakConnections(machine.name, client);
        }
        return;
      case 'interrupted start':
        this.interruptStart(zoo.member(fault.server), fault.afterSteps);
        later(() => start(zoo.member(fault.server)));
        return;
      case 'wiped disk':
        this.wipe(zoo.member(fault.server));
        return;
      case 'stalled disk':
        zoo.member(fault.server).machine.stallDisk(fault.forMs);
        return;
      case 'failing sync':
      case 'full disk':
      case 'slow disk':
        this.breakDisk(zoo.member(fault.server), fault.kind);
        later(() => this.mend(zoo.member(fault.server)));
        return;
      default:
        this.others.strike(fault);
    }
  }

  mendAll(): void {
    this.isOver = true;
    this.others.mendAll([]);
    for (const member of this.zoo.members) this.mend(member);
    // A sync that is under way may fail yet, and stop its server.
    this.zoo.simulation.schedule(LAST_START_MS, () => this.zoo.members.forEach(start));
  }

  private breakDisk({ machine: { disk } }: SimulatedMember, how: 'failing sync' | 'full disk' | 'slow disk'): void {
    if (how === 'failing sync') disk.faults.failSyncs = 1;
    else if (how === 'slow disk') Object.assign(disk.faults, SLOW_DISK);
    else disk.faults.limitBytes = disk.usedBytes + this.zoo.simulation.random.integer(MOST_ROOM_BYTES);
  }

  private interruptStart(member: SimulatedMember, afterSteps: number): void {
    member.crash();
    start(member);
    let steps = 0;
    const stopListening = this.zoo.simulation.onEvent((event) => {
      const isStep = 'path' in event && event.machine === member.machine.name;
      if (!this.isOver && (!isStep || steps++ < afterSteps)) return;
      stopListening();
      if (!this.isOver) member.crash();
    });
  }

  private mend(member: SimulatedMember): void {
    Object.assign(member.machine.disk.faults, SOUND_DISK, this.disks === 'slow' ? SLOW_DISK : {});
    start(member);
  }

  private wipe(member: SimulatedMember): void {
    if (this.isOver) return;
    if (!this.isWhole()) {
      this.zoo.simulation.schedule(LOOK_AGAIN_MS, () => this.wipe(member));
      return;
    }
    member.crash();
    member.machine.disk.replace();
    this.wipedDisks++;
    start(member);
  }
}

function start(member: SimulatedMember): void {
  // Why it could not is in `failure`.
  if (member.peer === null) member.start().catch(() => {});
}

function faultyServer(member: SimulatedMember): FaultyServer {
  return {
    id: member.id,
    machine: member.machine,
    start: () => start(member),
    crash: () => member.crash(),
    startOver: () => {
      member.kill();
      start(member);
    },
  };
}
