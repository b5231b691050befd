/** Injects the faults of a plan into a simulated ensemble, and heals them. */

import { FaultInjector, type FaultTarget } from '#simulator/cluster/election/fault-injector.js';
import { DiskFaultInjector } from '#simulator/cluster/ensemble/disk-fault-injector.js';
import type { Stall } from '#simulator/cluster/ensemble/ensemble-fault.js';
import { aimAt, MAX_FAULT_MS, skewedMs } from '#simulator/cluster/ensemble/ensemble-fault.js';
import type { EnsembleFault, EnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { IO_STEP, type Occurrence } from '#simulator/cluster/ensemble/protocol-events.js';
import {
  ELECTION_PORT,
  type SimulatedEnsemble,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

/** How often a pending disk wipe checks whether it may proceed. */
const POLL_INTERVAL_MS = 500;
/** Longer than any fsync takes. */
const FINAL_RESTART_DELAY_MS = 10_000;
const MAX_BRIEF_PAUSE_MS = 100;
const GRADUAL_FAILURE_MS = 1000;
const SLOW_CLIENT_MS = [50, 600] as const;
/** About the time that a new connection's handshake takes. */
const MAX_OVERTAKEN_MS = 8;

type StepFault = Extract<EnsembleFault, { readonly kind: `${string} at a disk step` }>;
type ClientFault = Extract<EnsembleFault, { readonly client: number }>;

export class EnsembleFaultInjector {
  /** The number of disks that were replaced with empty ones. */
  wipedDisks = 0;
  /** The number of times that a server refused to start until its files were repaired. */
  refusalCount = 0;
  /** The number of times that a trigger has fired. */
  triggeredCount = 0;
  /** Whether anything worse has struck a server than the brief pauses that every machine has. */
  hasStruck = false;
  /** The servers that have crashed for good. */
  readonly lostServers = new Set<SimulatedMember>();
  /** Restarts the process on a client machine. */
  restartClient: (name: string) => void = () => {};
  /** Called just before a server's disk is replaced. */
  onWipe: (member: SimulatedMember) => void = () => {};
  private readonly zoo: SimulatedEnsemble;
  private readonly disks: ReadonlyMap<SimulatedMember, DiskFaultInjector>;
  private readonly clients: readonly string[];
  private readonly mayWipe: (member: SimulatedMember) => boolean;
  private readonly baseInjector: FaultInjector;
  /** The faults that wait for their trigger, each with the number of occurrences so far. */
  private readonly armed = new Map<EnsembleFault, number>();
  /** The number of the machine that each of them has struck last. */
  private readonly victims = new Map<EnsembleFault, number | undefined>();
  /** The ends of the partitions that wait for a session to expire. */
  private readonly expiryWaiters: (() => void)[] = [];
  private isStopped = false;

  /**
   * @param disks their speed in the absence of faults
   * @param clients the names of the client machines
   * @param mayWipe whether the ensemble must survive the loss of this server's disk
   */
  constructor(
    zoo: SimulatedEnsemble,
    disks: EnsemblePlan['disks'],
    clients: readonly string[],
    mayWipe: (member: SimulatedMember) => boolean,
  ) {
    this.zoo = zoo;
    const { random } = zoo.simulation;
    this.disks = new Map(zoo.members.map((each) => [each, new DiskFaultInjector(each, random, disks === 'slow')]));
    this.clients = clients;
    this.mayWipe = mayWipe;
    const servers = new Map(zoo.members.map((member) => [member.id, this.toFaultTarget(member)]));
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
    if (fault.trigger) this.armed.set(fault, 0);
    else this.strike(fault);
  }

  /** Fires the triggers that wait for this step of the protocol. */
  onOccurrence(occurrence: Occurrence | null): void {
    if (occurrence?.event === 'a session expires') for (const heal of this.expiryWaiters.splice(0)) heal();
    for (const [fault, count] of this.armed) {
      const { trigger } = fault;
      if (occurrence === null || trigger?.event !== occurrence.event) continue;
      const machine = 'client' in fault ? occurrence.client : occurrence.server;
      if (trigger.hasOneVictim && (this.victims.get(fault) ?? machine) !== machine) continue;
      if (count + 1 < trigger.every * trigger.times) this.armed.set(fault, count + 1);
      else this.armed.delete(fault);
      if ((count + 1) % trigger.every !== 0) continue;
      this.triggeredCount++;
      this.victims.set(fault, machine);
      const { simulation } = this.zoo;
      // With one duration, every repetition would lead to the same race.
      const forMs = trigger.times > 1 ? skewedMs(simulation.random, fault.forMs + 1) : fault.forMs;
      const strike = (): unknown => this.isStopped || this.strike({ ...aimAt(fault, occurrence), forMs });
      // A timer could not strike between two blocking calls.
      if (trigger.event === IO_STEP) strike();
      // Without a delay, this still precedes the end of the server's turn, in which its packets leave.
      else simulation.schedule(trigger.delayMs, strike);
    }
  }

  /** Ends all faults. Lost servers stay down. */
  healAll(): void {
    this.isStopped = true;
    this.armed.clear();
    this.baseInjector.healAll([]);
    for (const member of this.zoo.members) this.repair(member);
    // An fsync that is still in flight may yet fail and stop its server.
    this.zoo.simulation.schedule(FINAL_RESTART_DELAY_MS, () => this.startAll());
    this.reviveUntilQuorum();
  }

  /** A slow disk can make a busy learner miss syncLimit, so an ensemble that has one need not be stable. */
  speedUpDisks(): void {
    for (const disk of this.disks.values()) disk.speedUp();
  }

  private strike(fault: EnsembleFault): void {
    if ('client' in fault) this.strikeClient(fault);
    else this.strikeServers(fault);
  }

  private strikeServers(fault: Exclude<EnsembleFault, ClientFault>): void {
    this.hasStruck ||= fault.kind !== 'freeze' || fault.forMs > MAX_BRIEF_PAUSE_MS;
    const { zoo } = this;
    const { network } = zoo.simulation;
    const scheduleUndo = (undo: () => void): void => {
      zoo.simulation.schedule(fault.forMs, undo);
    };
    switch (fault.kind) {
      case 'power loss':
        for (const member of zoo.members) member.crash();
        scheduleUndo(() => this.startAll());
        return;
      case 'lost connections':
        for (const { machine } of zoo.members) {
          for (const client of this.clients) network.breakConnections(machine.name, client);
        }
        return;
      case 'interrupted start':
        zoo.member(fault.server).crash();
        this.interruptStart(zoo.member(fault.server), fault.afterSteps);
        scheduleUndo(() => this.start(zoo.member(fault.server)));
        return;
      case 'kill':
        zoo.member(fault.server).kill();
        scheduleUndo(() => this.start(zoo.member(fault.server)));
        return;
      case 'crash at a disk step':
      case 'kill at a disk step':
        this.interruptStep(zoo.member(fault.server), fault);
        return;
      case 'rotten byte':
        this.diskOf(fault.server).rot();
        return;
      case 'permanent crash':
        this.lose(zoo.member(fault.server));
        return;
      case 'gradual failure':
        this.failGradually(zoo.member(fault.server));
        return;
      case 'silent crash':
      case 'stalled connections':
      case 'half-open connections': {
        const { name } = zoo.member(fault.server).machine;
        this.stall(name, fault);
        if (fault.kind === 'silent crash') this.baseInjector.inject({ ...fault, kind: 'crash' });
        if (fault.kind === 'half-open connections')
          for (const peer of this.machines) network.breakConnections(name, peer);
        return;
      }
      case 'deserted leader':
        if (zoo.leader) this.desert(zoo.leader, fault);
        return;
      case 'wrong leader':
        for (const id of [fault.rival, fault.server]) zoo.member(id).mislead(zoo.member(fault.rival).id);
        return;
      case 'wiped disk':
        this.wipe(zoo.member(fault.server));
        return;
      case 'stalled disk':
        this.diskOf(fault.server).stall(fault.forMs);
        return;
      case 'other disks stalled':
        for (const [{ id }, disk] of this.disks) if (Number(id) !== fault.server) disk.stall(fault.forMs);
        return;
      case 'fsync error':
      case 'write error':
      case 'directory fsync error':
      case 'metadata error':
      case 'full disk':
      case 'slow disk':
        this.diskOf(fault.server).inject(fault.kind);
        scheduleUndo(() => this.repair(zoo.member(fault.server)));
        return;
      default:
        this.baseInjector.inject(fault);
    }
  }

  private strikeClient(fault: ClientFault): void {
    const { simulation, members } = this.zoo;
    const { network } = simulation;
    const client = this.clients[fault.client - 1] as string;
    const setLatencies = (latencyMs: readonly [number, number]): void => {
      for (const { machine } of members) network.setLatency(client, machine.name, latencyMs);
    };
    if ('stallMs' in fault) this.stall(client, fault);
    if (fault.kind === 'client crash' || fault.kind === 'silent client crash') this.restartClient(client);
    else if (fault.kind === 'client partition') {
      network.isolate(client);
      simulation.schedule(fault.forMs, () => network.heal(client));
    } else if (fault.kind === 'partition until an expiry') {
      network.isolate(client);
      simulation.machine(client).freeze(MAX_FAULT_MS);
      this.expiryWaiters.push(() => simulation.schedule(fault.forMs, () => network.heal(client)));
      simulation.schedule(MAX_FAULT_MS, () => network.heal(client));
    } else if (fault.kind === 'slow client') {
      setLatencies(SLOW_CLIENT_MS);
      simulation.schedule(fault.forMs, () => setLatencies(network.conditions.latencyMs));
    }
  }

  private lose(member: SimulatedMember): void {
    this.lostServers.add(member);
    member.crash();
  }

  private failGradually(member: SimulatedMember): void {
    const { simulation } = this.zoo;
    const { machine } = member;
    for (const device of machine.disk.devices) machine.stallDisk(GRADUAL_FAILURE_MS, device);
    for (const peer of this.machines) {
      const silence = (): void => {
        simulation.schedule(MAX_FAULT_MS, simulation.network.stallConnections(machine.name, peer));
      };
      // At once, it also holds back the packet that has triggered the fault.
      if (simulation.random.withProbability(1 / 3)) silence();
      else simulation.schedule(simulation.random.integer(GRADUAL_FAILURE_MS), silence);
    }
    simulation.schedule(GRADUAL_FAILURE_MS, () => this.isStopped || this.lose(member));
  }

  /** The others elect a new leader at once, so both lead for a while. */
  private desert(leader: SimulatedMember, { atMs, forMs }: EnsembleFault): void {
    const { simulation, members } = this.zoo;
    for (const { machine } of members) {
      simulation.schedule(forMs, simulation.network.stallConnections(machine.name, leader.machine.name));
      simulation.network.breakConnections(machine.name, leader.machine.name);
    }
    // The resets reach the others first.
    const isolation = { kind: 'isolate', server: Number(leader.id), atMs, forMs } as const;
    simulation.schedule(
      simulation.network.conditions.latencyMs[1] + 1,
      () => this.isStopped || this.baseInjector.inject(isolation),
    );
  }

  private stall(from: string, { stallMs, endsWhenOvertaken }: Stall): void {
    const { simulation } = this.zoo;
    const releases = new Map(this.machines.map((to) => [to, simulation.network.stallConnections(from, to)]));
    const stopListening = simulation.onEvent((event) => {
      if (!endsWhenOvertaken || event.kind !== 'open' || event.from !== from || event.port === ELECTION_PORT) return;
      simulation.schedule(simulation.random.betweenMs([0, MAX_OVERTAKEN_MS]), () => releases.get(event.to)?.());
    });
    simulation.schedule(stallMs, () => {
      stopListening();
      for (const release of releases.values()) release();
    });
  }

  private get machines(): string[] {
    return [...this.zoo.members.map(({ machine }) => machine.name), ...this.clients];
  }

  /** Restarts lost servers while those of the rest that have data are not a quorum of every configuration in use. */
  private reviveUntilQuorum(): void {
    const [lost] = this.lostServers;
    if (lost === undefined) return;
    const remaining = this.zoo.members.filter((member) => !this.lostServers.has(member));
    const ids = new Set(remaining.filter(({ peer }) => peer?.missingData.vote !== 'restricted').map(({ id }) => id));
    const peers = remaining.flatMap(({ peer, isStarted }) => (peer && isStarted ? peer : []));
    const verdicts = peers.map(({ membership: { committed, proposed }, epochs }) => {
      // A proposal that a later epoch has left behind must not block the ensemble.
      const isAbandoned = peers.some(
        (other) => other.epochs.current > epochs.current && committed.weightOf(other.id) > 0,
      );
      return (
        this.zoo.isQuorum(committed, ids) && (proposed === null || isAbandoned || this.zoo.isQuorum(proposed, ids))
      );
    });
    if (remaining.length === 0 || verdicts.includes(false)) {
      this.lostServers.delete(lost);
      this.start(lost);
    }
    this.zoo.simulation.schedule(POLL_INTERVAL_MS, () => this.reviveUntilQuorum());
  }

  private diskOf(id: number | bigint): DiskFaultInjector {
    return this.disks.get(this.zoo.member(id)) as DiskFaultInjector;
  }

  private interruptStart(member: SimulatedMember, afterSteps: number): void {
    this.start(member);
    this.afterDiskSteps(member, afterSteps, () => member.crash());
  }

  private interruptStep(member: SimulatedMember, fault: StepFault): void {
    const { simulation } = this.zoo;
    const recoverySteps = fault.kind === 'kill at a disk step' ? fault.recoverySteps : null;
    const restart = (): void => {
      if (recoverySteps !== null)
        this.afterDiskSteps(member, recoverySteps, () => stop('crash', () => this.start(member)));
      this.start(member);
    };
    const stop = (how: 'kill' | 'crash', next: () => void): void => {
      simulation.schedule(fault.forMs, next);
      member[how]();
    };
    this.afterDiskSteps(member, fault.afterSteps, () =>
      stop(fault.kind === 'kill at a disk step' ? 'kill' : 'crash', restart),
    );
  }

  /** Strikes in the middle of a blocking sequence of disk calls too, which a timer cannot. */
  private afterDiskSteps({ machine }: SimulatedMember, count: number, strike: () => void): void {
    let steps = 0;
    const stopListening = this.zoo.simulation.onEvent((event) => {
      const isStep = 'path' in event && event.machine === machine.name;
      if (!this.isStopped && (!isStep || steps++ < count)) return;
      stopListening();
      if (!this.isStopped) strike();
    });
  }

  private repair(member: SimulatedMember): void {
    this.diskOf(member.id).repair();
    this.start(member);
  }

  private wipe(member: SimulatedMember): void {
    if (this.isStopped) return;
    if (!this.mayWipe(member)) {
      this.zoo.simulation.schedule(POLL_INTERVAL_MS, () => this.wipe(member));
      return;
    }
    member.crash();
    this.onWipe(member);
    member.machine.disk.replace();
    this.wipedDisks++;
    this.start(member);
  }

  private startAll(): void {
    for (const member of this.zoo.members) this.start(member);
  }

  private start(member: SimulatedMember): void {
    if (member.process !== null || this.lostServers.has(member)) return;
    // Any other error is available in `member.failure`.
    member.start().catch((error) => {
      if (member.failure !== error || !this.diskOf(member.id).repairFiles(error)) return;
      this.refusalCount++;
      this.start(member);
    });
  }

  private toFaultTarget(member: SimulatedMember): FaultTarget {
    return {
      id: member.id,
      machine: member.machine,
      start: () => this.start(member),
      crash: () => member.crash(),
      resetVolatileState: () => {
        member.kill();
        this.start(member);
      },
    };
  }
}
