/**
 * Every order in which a learner's packets arrive and its disk operations complete or fail. After each disk operation
 * and each ACK, the search also cuts the power, and checks what a restart would find.
 */
import { Buffer } from 'node:buffer';
import { DiskError } from '#00-introduction/world.js';
import { syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { DiskEvent } from '#simulator/world/simulation-event.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SearchSpec } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { captureImage, type DiskImage, recoverImage } from './grade-disk-images.js';
import { bytesOf } from './grade-packets.js';
import { DATA_DIR, EPOCH, type Learner, openLearner } from './grade-servers.js';

export const SEARCH_SITUATIONS = {
  historyWithoutEpoch: 'the power fails with the history durable, and the epoch not yet',
  logAhead: "the power fails with the new epoch's transactions on disk before NEWLEADER",
  packetDuringFsync: 'a packet arrives during a disk operation',
  diskFails: 'a disk operation fails',
  leaderFails: 'the connection is lost',
} as const;

interface Scenario {
  /** The learner's log. */
  readonly history: string;
  /** The part of it that the leader shares, which the learner may have acknowledged to an earlier leader. */
  readonly common: string;
  /** What the leader sends before and after NEWLEADER. */
  readonly before: readonly string[];
  readonly after?: readonly string[];
  /** Whether the transactions count as so large that `LogSyncTarget` writes each one at once. */
  readonly isLarge?: boolean;
}

/** The leader's history at the start of its epoch. */
const INITIAL_HISTORY = '1.1 1.2';
const SCENARIOS: readonly Scenario[] = [
  { history: '1.1', common: '1.1', before: ['DIFF 1.2', 'PROPOSAL 1.2', 'COMMIT 1.2'] },
  { history: '1.1 1.2 1.3', common: '1.1 1.2', before: ['TRUNC 1.2', 'PROPOSAL 2.1'], after: ['COMMIT 2.1'] },
  { history: '1.1', common: '1.1', before: ['DIFF 2.1', 'INFORM 1.2', 'INFORM 2.1'], isLarge: true },
  { history: '1.1', common: '1.1', before: ['DIFF 2.1', 'INFORM 1.2', 'INFORM 2.1'] },
  { history: '1.1 1.2 2.1', common: '1.1 1.2 2.1', before: ['DIFF 2.2', 'INFORM 2.2'] },
  {
    history: '1.1 1.2',
    common: '1.1 1.2',
    before: ['DIFF 1.2'],
    after: ['PROPOSAL 2.1', 'PROPOSAL 2.2', 'COMMIT 2.1'],
  },
  // This learner is two epochs behind, so even the initial history is ahead of its current epoch.
  { history: '', common: '', before: ['DIFF 1.2', 'INFORM 1.1', 'INFORM 1.2'] },
  { history: '1.1', common: '1.1', before: ['SNAP 1.2 with 1.1 1.2'], after: ['INFORM 2.1'] },
  { history: '1.1 1.2 1.3', common: '1.1 1.2', before: ['SNAP 1.2 with 1.1 1.2 2.1', 'INFORM 2.1'] },
];
/** Longer than any disk operation. */
const DISK_TIMEOUT_MS = 1000;

type Step = 'packet' | 'disk' | 'diskFails' | 'disconnect';

/** A point at which the power can fail. */
interface Moment {
  readonly description: string;
  readonly acks: number;
  readonly durable: DiskImage;
  readonly current: DiskImage;
}

class Synchronization {
  private readonly attempt: Attempt;
  private readonly scenario: Scenario;
  private readonly simulation: Simulation;
  private readonly machine: SimulatedMachine;
  private readonly channel: QuorumChannel;
  private readonly packets: readonly string[];
  private readonly paths: Set<string>;
  private readonly moments: Moment[] = [];
  private delivered = 0;
  private diskEvents = 0;
  private diskSteps = 0;
  private acks = 0;
  private fault: typeof DiskError | typeof ChannelError | null = null;
  private outcome: 'running' | 'done' | { readonly error: unknown } = 'running';

  static async start(attempt: Attempt, scenario: Scenario): Promise<Synchronization> {
    const simulation = new Simulation({ seed: 1 });
    const learner = await openLearner(simulation, scenario.history);
    if (scenario.isLarge) Object.defineProperty(learner.database, 'pendingBytes', { value: 2 ** 30 });
    attempt.record(
      `a learner with ${scenario.history || 'nothing'} joins epoch ${EPOCH}, which began with ${INITIAL_HISTORY}`,
    );
    if (scenario.isLarge) attempt.record('the transactions are too large to be buffered until NEWLEADER');
    return new Synchronization(attempt, scenario, simulation, learner);
  }

  private constructor(attempt: Attempt, scenario: Scenario, simulation: Simulation, learner: Learner) {
    this.attempt = attempt;
    this.scenario = scenario;
    this.simulation = simulation;
    this.machine = simulation.machine('learner');
    this.packets = [...scenario.before, 'NEWLEADER', ...(scenario.after ?? []), 'UPTODATE'];
    this.paths = new Set(learner.world.disk.list(DATA_DIR).map((name) => `${DATA_DIR}/${name}`));
    simulation.onEvent((event) => {
      if ('path' in event) this.onDiskEvent(event);
    });
    this.channel = new QuorumChannel(learner.world.clock);
    this.channel.setMaxPacketBytes(Number.MAX_SAFE_INTEGER);
    this.channel.send = () => {
      this.acks++;
      this.addMoment('the learner sends an ACK');
    };
    syncWithLeader(this.channel, learner, EPOCH).then(
      () => {
        this.outcome = 'done';
      },
      (error: unknown) => {
        this.outcome = { error };
      },
    );
  }

  get enabledSteps(): Step[] {
    const isDiskBusy = !this.simulation.isIdle;
    if (this.fault !== null || this.outcome !== 'running') return isDiskBusy ? ['disk'] : [];
    const next = this.packets[this.delivered];
    const canDeliver = next !== undefined && (next !== 'UPTODATE' || this.acks > 0);
    if (isDiskBusy) return canDeliver ? ['packet', 'disk', 'diskFails'] : ['disk', 'diskFails'];
    return canDeliver ? ['packet', 'disconnect'] : [];
  }

  get fingerprint(): string {
    // After a fault, nothing reads the packets that have arrived.
    const delivered = this.fault === DiskError ? -1 : this.delivered;
    return [delivered, this.diskSteps, this.diskEvents, this.acks, this.fault?.name].join();
  }

  async apply(step: Step): Promise<void> {
    await this.checkMoments();
    if (step === 'packet') await this.deliver();
    else if (step === 'disconnect') this.disconnect();
    else await this.completeDiskOperation(step === 'diskFails');
    // Lets the learner's promise callbacks run, without any event.
    await this.simulation.run({ until: () => true });
    await this.checkMoments();
    this.checkOutcome();
  }

  private async deliver(): Promise<void> {
    const packet = this.packets[this.delivered++] as string;
    this.attempt.record(`${packet} arrives`);
    if (!this.simulation.isIdle) reach(SEARCH_SITUATIONS.packetDuringFsync);
    this.channel.data(Buffer.from(await bytesOf(packet)));
  }

  private disconnect(): void {
    this.attempt.record('the leader closes the connection');
    reach(SEARCH_SITUATIONS.leaderFails);
    this.fault = ChannelError;
    this.channel.closed(null);
  }

  private async completeDiskOperation(fails: boolean): Promise<void> {
    const { faults } = this.machine.disk;
    const eventsBefore = this.diskEvents;
    this.diskSteps++;
    faults.failSyncs = fails ? 1 : 0;
    const untilMs = this.simulation.nowMs + DISK_TIMEOUT_MS;
    await this.simulation.run({ until: () => this.diskEvents > eventsBefore, untilMs });
    if (fails && faults.failSyncs === 0) {
      reach(SEARCH_SITUATIONS.diskFails);
      this.fault = DiskError;
    }
    faults.failSyncs = 0;
  }

  private onDiskEvent(event: DiskEvent): void {
    this.diskEvents++;
    this.paths.add(event.path);
    if (event.kind === 'rename') this.paths.add(event.to);
    const target = event.kind === 'rename' ? ` to ${fileName(event.to)}` : '';
    const result = 'error' in event && event.error !== null ? ` fails with ${event.error}` : '';
    this.addMoment(`  disk: ${event.kind === 'sync' ? 'fsync' : event.kind} ${fileName(event.path)}${target}${result}`);
  }

  private addMoment(description: string): void {
    const { machine, paths, acks } = this;
    const [durable, current] = [captureImage(machine, paths, 'durable'), captureImage(machine, paths, 'current')];
    this.moments.push({ description, acks, durable, current });
  }

  private async checkMoments(): Promise<void> {
    for (const { description, acks, durable, current } of this.moments.splice(0)) {
      this.attempt.record(description);
      await this.checkPowerLoss(durable, acks, 'everything that was not fsynced is lost');
      await this.checkPowerLoss(current, acks, 'everything that was written survives');
    }
  }

  private async checkPowerLoss(image: DiskImage, acks: number, effect: string): Promise<void> {
    const recovery = await recoverImage(image);
    const fail: (expected: string, got: string, subject: string) => never = (expected, got, subject) => {
      this.attempt.record(`the power fails, and ${effect}`);
      // A server that refuses to restart is unavailable, but has lost nothing.
      return this.attempt
        .safety('error' in recovery ? undefined : 'committed-writes-survive')
        .fail(expected, got, subject);
    };
    if ('error' in recovery) fail('the server restarts', recovery.error, 'after the power loss');
    const { history, epoch } = recovery;
    const { common, before, after = [] } = this.scenario;
    if (!history.startsWith(common)) fail(`${common}, which it may have acknowledged`, history, 'its history');
    const hasInitialHistory = `${history} 2.`.startsWith(`${INITIAL_HISTORY} 2.`);
    if (epoch === EPOCH && !hasInitialHistory)
      fail(`the history with which epoch ${EPOCH} began, ${INITIAL_HISTORY}`, history, 'what its current epoch claims');
    if (epoch < EPOCH && hasInitialHistory) reach(SEARCH_SITUATIONS.historyWithoutEpoch);
    if (history !== this.scenario.history && history.includes('2.') && this.delivered <= before.length)
      reach(SEARCH_SITUATIONS.logAhead);
    if (acks === 0) return;
    const committed = (acks === 1 ? before : [...before, ...after]).flatMap(
      (packet) => /^(?:COMMIT|INFORM) (.*)/.exec(packet)?.[1] ?? [],
    );
    if (epoch !== EPOCH) fail(`epoch ${EPOCH}`, `epoch ${epoch}`, 'what its ACK claims');
    const lost = committed.find((name) => !history.split(' ').includes(name));
    if (lost !== undefined) fail(`a history with ${lost}`, history, 'what its ACK claims');
  }

  private checkOutcome(): void {
    const { attempt, outcome, fault } = this;
    const requests = this.packets.slice(0, this.delivered).filter((packet) => /^(NEWLEADER|UPTODATE)/.test(packet));
    if (this.acks > requests.length) attempt.fail('one each for NEWLEADER and UPTODATE', 'an early one', 'its ACKs');
    if (typeof outcome === 'object' && !(fault !== null && outcome.error instanceof fault)) throw outcome.error;
    if (this.enabledSteps.length > 0 || typeof outcome === 'object') return;
    const got = outcome === 'done' ? `it returns after ${this.acks} ACKs` : `it waits forever after ${this.acks} ACKs`;
    if (fault !== null) attempt.fail(`it rejects with a ${fault.name}`, got, 'syncWithLeader');
    if (outcome !== 'done' || this.acks < 2) attempt.fail('it returns after 2 ACKs', got, 'syncWithLeader');
  }
}

const fileName = (path: string): string => (path === DATA_DIR ? 'the directory' : path.replace(`${DATA_DIR}/`, ''));

export const SYNC_SEARCH: SearchSpec<Synchronization, Step, Scenario> = {
  configurations: SCENARIOS,
  setup: (attempt, scenario) => Synchronization.start(attempt, scenario),
  enabledSteps: (system) => system.enabledSteps,
  apply: (system, step) => system.apply(step),
  fingerprint: (system) => system.fingerprint,
  maxSteps: 30,
  maxStates: 400,
};
