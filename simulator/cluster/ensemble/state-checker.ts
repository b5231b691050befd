/**
 * Checks the state of a simulated ensemble between any two events. It looks at disks and configurations, so a violation
 * shows without the further crash that would turn it into a loss:
 *
 * - `a-quorum-of-disks-holds-every-commit`, under the latest configuration.
 * - `counted-acks-are-on-disk`, unless their sender has since promised a later epoch.
 * - `acks-count-only-while-connected`, because the next synchronization may truncate them.
 * - `snapshots-hold-only-committed-data`: a tree gets no uncommitted transaction while it is being written.
 * - `no-snapshot-is-ahead-of-the-log`: the disk holds its transactions before it gets its name.
 * - `no-client-sees-part-of-a-multi`, in read-only mode either, and `digests-match`.
 * - `weightless-servers-do-not-lead`.
 * - `configurations-are-committed-jointly`: a server activates a configuration only once a quorum of it, and a quorum of
 *   the one before it, have saved it.
 * - `configurations-form-one-chain`: no server activates a configuration that the others have skipped.
 * - `reconfigs-overtake-no-write`: the transaction before a reconfig is committed when the reconfig takes effect.
 * - `no-configuration-is-skipped`: a member that holds a pending proposal has activated the configuration before it.
 * - `discarded-reconfigs-stay-discarded`: no server holds a proposal that a later epoch in its history has left out.
 * - Those of `LeaderChecker`, `LostDisks`, `RecoveryChecker`, `TxnChecker` and `ReplyChecker`.
 */
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import { parseSnapshotName } from '#20-data-files/file-names.js';
import { epochOf } from '#29-zab/epochs.js';
import type { Database } from '#32-storage/database.js';
import { UNFINISHED_PREFIX } from '#32-storage/snapshot-task.js';
import { FuzzyView } from '#32-storage/tree-view.js';
import { CommittedHistory } from '#simulator/checkers/committed-history.js';
import type { ReportViolation, Violation, ZabChecker } from '#simulator/checkers/zab-checker.js';
import { DurableState } from '#simulator/cluster/ensemble/durable-state.js';
import { LeaderChecker } from '#simulator/cluster/ensemble/leader-checker.js';
import { LostDisks } from '#simulator/cluster/ensemble/lost-disks.js';
import { RecoveryChecker } from '#simulator/cluster/ensemble/recovery-checker.js';
import { ReplyChecker } from '#simulator/cluster/ensemble/reply-checker.js';
import type { SimulatedEnsemble, SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { TWINS } from '#simulator/cluster/ensemble/tree-requests.js';
import { TxnChecker } from '#simulator/cluster/ensemble/txn-checker.js';
import { intercept } from '#simulator/cluster/ensemble/with-overrides.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

export class StateChecker {
  /** The first violation. */
  violation: Violation | null = null;
  /** The configurations that have been activated, oldest first. */
  readonly configurations: QuorumVerifier[];
  readonly replies: ReplyChecker;
  readonly leaders: LeaderChecker;
  readonly lostDisks: LostDisks;
  readonly recoveries: ReadonlyMap<SimulatedMember, RecoveryChecker>;
  readonly fail: ReportViolation = (invariant, details) => {
    this.violation ??= { invariant, details, atMs: this.zoo.simulation.nowMs };
  };
  private readonly zoo: SimulatedEnsemble;
  private readonly checker: ZabChecker;
  private readonly disks: ReadonlyMap<ServerId, DurableState>;
  /** The broadcast state of each current leader, by server ID. */
  private readonly broadcasts = new Map<ServerId, LeaderBroadcast>();
  /** The last zxid of the tree when each snapshot was begun. */
  private readonly snapshotStarts = new WeakMap<object, Zxid>();
  /** The commit that was last found on a quorum of disks; null if a disk has changed since. */
  private checkedZxid: Zxid | null = null;

  /** @param hasRestores a restore reopens sessions, so the committed history does not tell which are closed */
  constructor(zoo: SimulatedEnsemble, checker: ZabChecker, hasRestores: boolean) {
    this.zoo = zoo;
    this.checker = checker;
    this.configurations = [zoo.verifier];
    this.replies = new ReplyChecker(hasRestores ? new CommittedHistory() : checker.history, this.fail);
    this.disks = new Map(zoo.members.map((member) => [member.id, new DurableState(member, checker)]));
    this.recoveries = new Map(
      zoo.members.map((each) => [each, new RecoveryChecker(each, zoo.simulation.seed, this.fail)]),
    );
    this.leaders = new LeaderChecker(zoo, (holds) => this.serversWhere(holds), this.fail);
    this.lostDisks = new LostDisks(zoo, checker, this.fail);
    const txns = new TxnChecker(this.fail);
    for (const [member, recovery] of this.recoveries) {
      member.startListeners.push((database) => {
        recovery.onStart(database);
        if (member.peer) for (const watcher of [this.leaders, this.lostDisks]) watcher.watch(member.peer);
        intercept(database, 'apply', (apply, transaction) => {
          txns.beforeApply(database, transaction);
          return apply();
        });
      });
    }
    const members = new Map(zoo.members.map((member) => [member.machine.name, member]));
    zoo.simulation.onEvent((event) => {
      const member = 'machine' in event && members.get(event.machine);
      if (member) this.onEvent(member, event);
    });
  }

  /** Whether the ensemble must survive the loss of this server's disk: the others have their data, and a fixed membership. */
  isExpendable({ id }: SimulatedMember): boolean {
    const { members, verifier, configuration } = this.zoo;
    const haveData = members.every((other) => other.id === id || this.disks.get(other.id)?.hasSynchronized);
    // A server that is a quorum by itself would start a new history.
    return haveData && !configuration.peer.reconfigEnabled && !this.zoo.isQuorum(verifier, new Set([id]));
  }

  /** Call this before the disk is replaced. */
  onWipe(member: SimulatedMember): void {
    const holders = this.serversWhere((disk) => disk.holds(this.checker.history.lastZxid));
    this.lostDisks.add(member.id, new DurableState(member, this.checker, member.machine.disk.namespace), holders);
    this.recoveries.get(member)?.onEmptyDisk();
  }

  onBroadcastStart(id: ServerId, broadcast: LeaderBroadcast): void {
    this.leaders.onBroadcastStart(id, this.broadcasts);
    this.leaders.watchThrottle(broadcast);
    this.broadcasts.set(id, broadcast);
    if (!this.zoo.configuration.peer.reconfigEnabled && this.zoo.verifier.weightOf(id) === 0)
      this.fail('weightless-servers-do-not-lead', `server ${id} leads`);
  }

  /** Call this between events. */
  check(): void {
    for (const { id, peer, database, server } of this.zoo.members) {
      if (peer) this.checkConfiguration(id, peer.membership.committed);
      if (database) this.checkSnapshot(id, database);
      if (server) this.checkTree(id, server.database);
      if (peer?.state !== 'leading' || peer.stepDown.hasStoppedLeading) this.broadcasts.delete(id);
    }
    for (const { peer, isStarted } of this.zoo.members) if (peer && isStarted) this.checkProposal(peer);
    this.checkCommits();
    for (const [leader, { server, learners }] of this.broadcasts) {
      const { syncedIds } = learners;
      for (const [id, acked] of server.proposals.ackedZxids) {
        if (id === leader || syncedIds.includes(id)) this.checkAck(leader, id, acked);
        else this.fail('acks-count-only-while-connected', `server ${leader} counts an ACK from server ${id}`);
      }
    }
  }

  private onEvent(member: SimulatedMember, event: SimulationEvent): void {
    const disk = this.disks.get(member.id) as DurableState;
    if (event.kind === 'sync' || event.kind === 'crash' || event.kind === 'restart') {
      disk.onDiskChange();
      this.checkedZxid = null;
    } else if (event.kind === 'rename' && event.path.includes(UNFINISHED_PREFIX)) {
      const snapshot = parseSnapshotName(event.to.slice(event.to.lastIndexOf('/') + 1));
      const details = `server ${member.id} publishes ${snapshot?.name}, but its disk ends at 0x${hex(disk.lastZxid)}`;
      if (snapshot && snapshot.zxid > disk.lastZxid) this.fail('no-snapshot-is-ahead-of-the-log', details);
    }
    if ('path' in event) this.recoveries.get(member)?.onDiskStep(event);
  }

  private checkTree(id: ServerId, { tree, divergence }: Database): void {
    const [left, right] = TWINS.map((path) => tree.get(path)?.version);
    if (left !== undefined && right !== undefined && left !== right)
      this.fail('no-client-sees-part-of-a-multi', `server ${id} serves versions ${left} and ${right} of ${TWINS}`);
    if (divergence.mismatches > 0) this.fail('digests-match', `server ${id} has another digest than its leader had`);
  }

  private checkSnapshot(id: ServerId, { tree: { lastProcessedZxid, observers } }: Database): void {
    const view = [...observers].find((observer) => observer instanceof FuzzyView);
    if (view === undefined) return;
    const startZxid = this.snapshotStarts.get(view) ?? lastProcessedZxid;
    this.snapshotStarts.set(view, startZxid);
    if (lastProcessedZxid > startZxid && !this.checker.history.has(lastProcessedZxid))
      this.fail('snapshots-hold-only-committed-data', `server ${id} has applied 0x${hex(lastProcessedZxid)}`);
  }

  private checkCommits(): void {
    const { lastZxid } = this.checker.history;
    if (lastZxid === this.checkedZxid) return;
    this.checkedZxid = lastZxid;
    const holders = this.serversWhere((disk) => disk.holds(lastZxid));
    if (this.zoo.isQuorum(this.latestConfiguration, holders)) return;
    const details = `0x${hex(lastZxid)} is committed, but is only on the disks of {${[...holders].join(', ')}}`;
    this.fail('a-quorum-of-disks-holds-every-commit', details);
  }

  private checkAck(leader: ServerId, id: ServerId, acked: Zxid): void {
    const { checker } = this;
    const disk = this.disks.get(id) as DurableState;
    // The ACK of UPTODATE names no proposal, and the ACK of a committed one no longer matters.
    if (!checker.proposal(acked) || checker.history.has(acked)) return;
    if ([disk, ...this.lostDisks.of(id)].some((each) => each.holds(acked) || each.acceptedEpoch > epochOf(acked)))
      return;
    const details = `server ${leader} counts an ACK of 0x${hex(acked)} from server ${id}, whose disk ends at 0x${hex(disk.lastZxid)}`;
    this.fail('counted-acks-are-on-disk', details);
  }

  private checkConfiguration(id: ServerId, configuration: QuorumVerifier): void {
    const { version } = configuration;
    const previous = this.latestConfiguration;
    if (version === previous.version) return;
    const activation = (): string => `server ${id} has activated configuration 0x${hex(version)}`;
    if (version < previous.version) {
      if (!this.configurations.some((each) => each.version === version))
        this.fail('configurations-form-one-chain', `${activation()}, which 0x${hex(previous.version)} does not follow`);
      return;
    }
    const holders = this.serversWhere((disk) => disk.holdsConfiguration(version));
    // A server with a full disk may skip a version that changes no quorum.
    const isJoint =
      configuration.equals(previous) ||
      (this.zoo.isQuorum(previous, holders) && this.zoo.isQuorum(configuration, holders));
    if (!isJoint)
      this.fail(
        'configurations-are-committed-jointly',
        `${activation()}, which only {${[...holders].join(', ')}} have saved`,
      );
    const before = zxid(version - 1n);
    if (this.checker.proposal(before) && !this.checker.history.has(before))
      this.fail(
        'reconfigs-overtake-no-write',
        `${activation()}, but the write before it, 0x${hex(before)}, is not committed`,
      );
    this.configurations.push(configuration);
    this.checkedZxid = null;
  }

  private checkProposal({ id, membership: { committed, proposed }, database }: QuorumPeer): void {
    const latest = this.latestConfiguration;
    if (proposed === null || proposed.version <= latest.version) return;
    const details = `server ${id} holds proposal 0x${hex(proposed.version)}`;
    // A new server saves no configuration that omits it.
    if (!committed.equals(latest) && latest.allMembers.has(id))
      this.fail('no-configuration-is-skipped', `${details} without 0x${hex(latest.version)}`);
    const { lastAppendedZxid } = database;
    if (epochOf(lastAppendedZxid) > epochOf(zxid(proposed.version)) && this.checker.history.has(lastAppendedZxid))
      this.fail('discarded-reconfigs-stay-discarded', `${details}, although it has 0x${hex(lastAppendedZxid)}`);
  }

  private get latestConfiguration(): QuorumVerifier {
    return this.configurations.at(-1) as QuorumVerifier;
  }

  private serversWhere(holds: (disk: DurableState) => boolean): Set<ServerId> {
    return new Set(
      [...this.disks].flatMap(([id, disk]) => (holds(disk) || this.lostDisks.of(id).some(holds) ? [id] : [])),
    );
  }
}
