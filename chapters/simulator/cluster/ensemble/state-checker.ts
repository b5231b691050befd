/**
 * Checks the state of a simulated ensemble between any two events. It looks at disks and configurations, so a violation
 * shows without the further crash that would turn it into a loss:
 *
 * - `a-quorum-of-disks-holds-every-commit`, under the latest configuration.
 * - `counted-acks-are-on-disk`, unless their sender has since promised a later epoch.
 * - `acks-count-only-while-connected`, because the next synchronization may truncate them.
 * - `snapshots-hold-only-committed-data`: a tree gets no uncommitted transaction while it is being written.
 * - `weightless-servers-do-not-lead`.
 * - `configurations-are-committed-jointly`: a server activates a configuration only once a quorum of it, and a quorum of
 *   the one before it, have saved it.
 * - `configurations-form-one-chain`: no server activates a configuration that the others have skipped.
 * - `reconfigs-overtake-no-write`: the transaction before a reconfig is committed when the reconfig takes effect.
 * - `expired-sessions-are-closed`: a server reports an expiry only once the close is committed.
 * - `closed-sessions-are-not-served`: no request succeeds on a server that has applied the close of its session.
 */
import type { ConnectRequest, ConnectResponse, ReplyHeader } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { hex, type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import { epochOf } from '#29-zab/epochs.js';
import type { Violation, ZabChecker } from '#29-zab/simulation/zab-checker.js';
import type { Database } from '#32-storage/database.js';
import { DurableState } from '#simulator/cluster/ensemble/durable-state.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';

export class StateChecker {
  /** The first violation. */
  violation: Violation | null = null;
  /** The configurations that have been activated, oldest first. */
  readonly configurations: QuorumVerifier[];
  private readonly zoo: SimulatedEnsemble;
  private readonly checker: ZabChecker;
  private readonly disks: ReadonlyMap<ServerId, DurableState>;
  /** Of each server that leads. */
  private readonly broadcasts = new Map<ServerId, LeaderBroadcast>();
  /** The last zxid of the tree when each snapshot was begun. */
  private readonly snapshotStarts = new WeakMap<object, Zxid>();
  /** The session of each client connection, if it was open when the client asked for it. */
  private readonly sessions = new Map<number, SessionId>();
  /** The commit that was last found on a quorum of disks; null if a disk has changed since. */
  private checkedZxid: Zxid | null = null;

  constructor(zoo: SimulatedEnsemble, checker: ZabChecker) {
    this.zoo = zoo;
    this.checker = checker;
    this.configurations = [zoo.verifier];
    this.disks = new Map(zoo.members.map((member) => [member.id, new DurableState(member, checker)]));
    const diskByMachine = new Map(zoo.members.map(({ id, machine }) => [machine.name, this.disks.get(id)]));
    zoo.simulation.onEvent((event) => {
      if (event.kind !== 'sync' && event.kind !== 'crash' && event.kind !== 'restart') return;
      diskByMachine.get(event.machine)?.onDiskChange();
      this.checkedZxid = null;
    });
  }

  /** Whether every server has exactly the committed history on its disk, and the ensemble would survive without any one. */
  get isAnyDiskExpendable(): boolean {
    const { members, verifier } = this.zoo;
    const isStatic = this.configurations.length === 1 && !this.zoo.configuration.peer.reconfigEnabled;
    const { lastZxid } = this.checker.history;
    const isDurable = members.every(
      ({ id, peer }) => peer?.database.lastAppendedZxid === lastZxid && this.disks.get(id)?.lastZxid === lastZxid,
    );
    // A server that is a quorum by itself would start a new history.
    const hasSoleQuorum = members.some(({ id }) => this.zoo.isQuorum(verifier, new Set([id])));
    return isStatic && isDurable && verifier.failuresTolerated > 0 && !hasSoleQuorum;
  }

  onBroadcastStart(id: ServerId, broadcast: LeaderBroadcast): void {
    this.broadcasts.set(id, broadcast);
    if (!this.zoo.configuration.peer.reconfigEnabled && this.zoo.verifier.weightOf(id) === 0)
      this.fail('weightless-servers-do-not-lead', `server ${id} leads`);
  }

  /** Call this between events. */
  check(): void {
    for (const { id, peer, isStarted } of this.zoo.members) {
      if (peer) this.checkConfiguration(id, peer.membership.committed);
      if (peer && isStarted) this.checkSnapshot(id, peer.database);
      if (peer?.state !== 'leading' || peer.stepDown.hasStoppedLeading) this.broadcasts.delete(id);
    }
    this.checkCommits();
    for (const [leader, { server, learners }] of this.broadcasts) {
      const { syncedIds } = learners;
      for (const [id, acked] of server.proposals.ackedZxids) {
        if (id === leader || syncedIds.includes(id)) this.checkAck(leader, id, acked);
        else this.fail('acks-count-only-while-connected', `server ${leader} counts an ACK from server ${id}`);
      }
    }
  }

  /** Call this with each packet between a client and a server, when it is sent. */
  onPacket({ packet, connection, from }: PacketEntry): void {
    const { history } = this.checker;
    const { header, record } = packet.details;
    if (packet.kind === 'connectRequest') {
      const { sessionId } = record as ConnectRequest;
      if (history.isOpen(sessionId)) this.sessions.set(connection, sessionId);
      return;
    }
    const response = packet.kind === 'connectResponse' ? (record as ConnectResponse) : null;
    if (response && response.timeOut > 0) this.sessions.set(connection, response.sessionId);
    const session = this.sessions.get(connection);
    if (session === undefined) return;
    const reply = packet.kind === 'reply' ? (header as ReplyHeader) : null;
    const isExpiry = response ? response.timeOut <= 0 : reply?.err === ErrorCode.SessionExpired;
    if (isExpiry && history.isOpen(session))
      this.fail(
        'expired-sessions-are-closed',
        `${from} reports that session 0x${hex(session)} has expired, but it is open`,
      );
    const close = history.closes.get(session);
    if (close && reply?.err === ErrorCode.OK && reply.zxid >= close.zxid && reply.xid !== close.cxid)
      this.fail('closed-sessions-are-not-served', `${from} answers xid ${reply.xid} of session 0x${hex(session)}`);
  }

  private checkSnapshot(id: ServerId, { snapshotter, tree: { lastProcessedZxid } }: Database): void {
    const { inProgress } = snapshotter as unknown as { inProgress: object | null };
    if (inProgress === null) return;
    const startZxid = this.snapshotStarts.get(inProgress) ?? lastProcessedZxid;
    this.snapshotStarts.set(inProgress, startZxid);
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
    if (disk.holds(acked) || disk.acceptedEpoch > epochOf(acked)) return;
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

  private get latestConfiguration(): QuorumVerifier {
    return this.configurations.at(-1) as QuorumVerifier;
  }

  private serversWhere(holds: (disk: DurableState) => boolean): Set<ServerId> {
    return new Set([...this.disks].flatMap(([id, disk]) => (holds(disk) ? [id] : [])));
  }

  private fail(invariant: string, details: string): void {
    this.violation ??= { invariant, details, atMs: this.zoo.simulation.nowMs };
  }
}
