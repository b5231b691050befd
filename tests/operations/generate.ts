/**
 * Generates a sequence of operator actions from a seed. Data is lost by combinations of steps, which uniformly random steps would
 * rarely produce. The generator therefore draws whole procedures, and varies their members, sizes, order and optional steps.
 *
 * Invariant: between two procedures, every voter is running. The observer may stay away across several.
 */

import { shuffled } from '#runtime/shuffled.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { OBSERVER, quorumSize, SPARE, type Step, type StepName, VOTERS, votersAmong } from '#tests/operations/steps.js';

const PROCEDURES_PER_SEQUENCE = 5;
/** More than the 500 transactions that a leader keeps in memory for a DIFF. */
const MANY_WRITES = 600;
/** The number of logs that `keep-newest` leaves. */
const KEPT_LOGS = 3;

export function generateSteps(seed: number): Step[] {
  return new SequenceBuilder(seed).build();
}

class SequenceBuilder {
  private readonly steps: Step[] = [];
  private readonly random: SeededRandom;
  private readonly members: number[] = [...VOTERS, OBSERVER];
  private readonly stopped = new Set<number>(this.members);
  private readonly onApache = new Set<number>();
  /** Each start begins a log, and Apache's follower takes no snapshot when it starts. */
  private readonly logsSinceSnapshot = new Map<number, number>();
  private lastBackup: StepName | null = null;
  private snapCount: number | null = null;
  private isLoadOn = false;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }

  build(): Step[] {
    const weights: [number, () => void][] = [
      [5, () => this.restore()],
      [4, () => this.outage()],
      [4, () => this.cleanUp()],
      [2, () => this.replaceMember('swap')],
      [1, () => this.replaceMember('wipe')],
      [1, () => this.backUp()],
      [1, () => this.restartSome()],
      [1, () => this.restartAll()],
      [1, () => this.addMember()],
      [1, () => (this.stopped.has(OBSERVER) ? this.start([OBSERVER]) : this.stop([OBSERVER]))],
    ];
    const procedures = weights.flatMap(([weight, procedure]) => Array.from({ length: weight }, () => procedure));
    this.setUp();
    for (let count = 0; count < PROCEDURES_PER_SEQUENCE; count++) {
      this.setLoad(this.chance(0.75));
      this.emit('write', this.pick([10, 50, 200]));
      this.pick(procedures)();
      this.emit('check');
    }
    // Until a restart, a member's memory hides what its files lack.
    this.restartAll();
    this.start([...this.stopped]);
    this.emit('check');
    return this.steps;
  }

  private setUp(): void {
    if (this.chance(0.35)) this.emit('separate-logs');
    if (this.chance(0.3)) {
      this.snapCount = this.pick([100, 400]);
      this.emit('set', `snapCount=${this.snapCount}`);
    }
    if (this.chance(0.2)) this.emit('set', 'autopurge.purgeInterval=1');
    if (this.chance(0.3)) this.emit('set', 'reconfigEnabled=true');
    if (this.chance(0.3)) this.emit('quorum-tls');
    if (this.chance(0.25)) this.swap(this.chance(0.5) ? VOTERS : this.some(this.members));
    this.start(this.members);
    // Zoowalk throttles the snapshots of a tree above 16 MiB differently.
    if (this.chance(0.08)) this.emit('grow', 18);
  }

  /** A voter misses writes and catches up. It may then lead, and synchronize an observer that has been away for longer. */
  private outage(): void {
    const id = this.chance(0.5) ? Math.max(...this.voters) : this.pick(this.voters);
    if (this.chance(0.8)) this.stop([OBSERVER]);
    this.stop([id]);
    this.emit('write', this.pick([20, MANY_WRITES, MANY_WRITES]));
    if (this.chance(0.4)) this.emit('large', 2);
    // The two servers leave different files behind after a synchronization, so one often inherits them from the other.
    const nextLeader = Math.max(...votersAmong(this.running));
    const toApache = this.pick([[], [id], [nextLeader], [id, nextLeader], [id, nextLeader], [id, nextLeader]]);
    const restarted = this.chance(0.8) ? this.running : [];
    if (this.chance(0.8)) this.setLoad(false);
    this.stop(restarted);
    this.swap(toApache.filter((other) => this.stopped.has(other) && !this.onApache.has(other)));
    this.start([...restarted, id]);
    this.emit('write', 10);
    if (this.chance(0.85)) {
      this.stop(this.running);
      this.swap([...this.onApache].filter(() => this.chance(0.85)));
      // Among equal histories the highest ID wins, so the voter starts with the lowest ones.
      this.start([id, ...this.voters.filter((other) => other !== id)]);
    }
    this.start([...this.stopped]);
  }

  private cleanUp(): void {
    const script = this.pick<StepName>(['keep-newest', 'keep-newest', 'keep-needed', 'purge']);
    const ids = this.chance(0.6) ? this.running : this.some(this.running);
    for (let count = this.pick(script === 'keep-newest' ? [0, 0, 4] : [1, 4]); count > 0; count--) {
      this.snapshot(ids);
      this.emit('write', 20);
    }
    // Otherwise the script would destroy Apache's data too.
    if (script === 'keep-newest') this.snapshot(ids.filter((id) => (this.logsSinceSnapshot.get(id) ?? 0) > KEPT_LOGS));
    if (this.chance(script === 'keep-newest' ? 0.7 : 0.2)) this.emit('large', this.pick([20, 60, 70]));
    this.emit(script, ids);
    if (this.chance(0.7)) this.restartAll();
  }

  private backUp(): void {
    this.lastBackup = this.pick<StepName>(['backup-download', 'backup-download', 'backup-files', 'backup-newest']);
    if (this.lastBackup === 'backup-newest') {
      this.setLoad(false);
      this.restartAll();
      this.emit(this.lastBackup, 'leader');
    } else this.emit(this.lastBackup, this.pick(this.running));
  }

  private restore(): void {
    if (this.lastBackup === null || this.chance(0.5)) {
      this.backUp();
      this.emit('write', 20);
    }
    const ways: StepName[] = [
      'restore-zero',
      'restore-zero',
      'restore-zero',
      'restore-files',
      'restore-each',
      'restore-leader',
    ];
    const way = this.lastBackup === 'backup-files' ? 'restore-files' : this.pick(ways);
    const order = [...shuffled(this.voters, this.random), OBSERVER];
    this.setLoad(this.chance(0.4));
    if (way === 'restore-each' || way === 'restore-leader') {
      const isNewEnsemble = this.chance(0.5);
      if (isNewEnsemble) this.emit('reset');
      this.start(isNewEnsemble ? order : [...this.stopped]);
      this.emit(way);
    } else {
      this.emit(way, this.chance(0.5) ? order : order.slice(0, quorumSize(order)));
      this.start(order);
    }
    // A backup can bring any number of logs with it.
    for (const id of order) this.logsSinceSnapshot.set(id, Number.POSITIVE_INFINITY);
    if (this.chance(0.4)) return;
    this.emit('check');
    if (this.chance(0.7)) {
      // A periodic snapshot is fuzzy, so zxids that have gone back affect it differently than a requested one.
      if (way === 'restore-zero' && this.snapCount !== null) this.emit('write', this.snapCount);
      else this.snapshot(this.running);
    }
    this.restartAll();
  }

  private replaceMember(change: 'swap' | 'wipe'): void {
    const id = this.pick(this.members);
    this.stop([id]);
    if (change === 'swap') this.swap([id]);
    else this.emit('wipe', id);
    this.start([id]);
  }

  private addMember(): void {
    if (this.members.includes(SPARE)) return;
    if (this.chance(0.3)) this.swap([SPARE]);
    this.start([...this.stopped]);
    this.members.push(SPARE);
    this.emit('add');
    this.countStart(this.members);
    if (this.chance(0.4)) return;
    for (const name of ['remove', 'add'] as const) {
      this.emit(name);
      this.countStart(this.members);
    }
  }

  private restartSome(): void {
    this.emit('restart', 'leader');
    this.countStart(this.voters);
    for (const id of this.some(this.running)) {
      this.stop([id]);
      this.start([id]);
    }
  }

  private restartAll(): void {
    const { running } = this;
    this.stop(running);
    this.start(shuffled(running, this.random));
  }

  private start(ids: readonly number[]): void {
    this.emit('start', ids);
    this.countStart(ids);
    for (const id of ids) this.stopped.delete(id);
  }

  private countStart(ids: readonly number[]): void {
    for (const id of ids) this.logsSinceSnapshot.set(id, (this.logsSinceSnapshot.get(id) ?? 0) + 1);
  }

  private stop(ids: readonly number[]): void {
    const running = ids.filter((id) => !this.stopped.has(id));
    this.emit(this.chance(0.3) ? 'kill' : 'stop', running);
    for (const id of running) this.stopped.add(id);
  }

  private swap(ids: readonly number[]): void {
    this.emit('swap', ids);
    for (const id of ids) if (!this.onApache.delete(id)) this.onApache.add(id);
  }

  private snapshot(ids: readonly number[]): void {
    this.emit('snapshot', ids);
    for (const id of ids) this.logsSinceSnapshot.set(id, 1);
  }

  private setLoad(isOn: boolean): void {
    if (isOn !== this.isLoadOn) this.emit('load', isOn ? 'on' : 'off');
    this.isLoadOn = isOn;
  }

  /** Leaves out a step that has no members to act on. */
  private emit(name: StepName, argument: string | number | readonly number[] = ''): void {
    if (!Array.isArray(argument) || argument.length > 0) this.steps.push({ name, argument: String(argument) });
  }

  private get running(): number[] {
    return this.members.filter((id) => !this.stopped.has(id));
  }

  private get voters(): number[] {
    return votersAmong(this.members);
  }

  private chance(probability: number): boolean {
    return this.random.withProbability(probability);
  }

  private pick<T>(items: readonly T[]): T {
    return items[this.random.integer(items.length)] as T;
  }

  private some(ids: readonly number[]): number[] {
    return shuffled(ids, this.random).slice(this.random.integer(ids.length));
  }
}
