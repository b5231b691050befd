/**
 * Read-only mode. A member that cannot find a leader for a while is probably partitioned. With `readonlymode.enabled`,
 * it serves possibly stale reads to clients that allow it, until it finds a leader. Its tree reflects its whole log, so
 * they can also see a write that never commits.
 *
 * @apache server.quorum.ReadOnlyZooKeeperServer
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { MissingData } from '#08-cluster-startup/extensions/missing-data.js';
import type { Election } from '#08-cluster-startup/role.js';
import { ReadOnlyChain } from '#12-request-processors/read-only/read-only-chain.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { createMemberReport } from '#29-zab/member/member-report.js';
import { createQuorumZooKeeperServer } from '#29-zab/member/quorum-zookeeper-server.js';

/** Longer than a normal election. The grace period is also at least one tick, to ride out a brief network failure. */
const MIN_GRACE_MS = 2000;

export interface ReadOnlyModePeer {
  readonly missingData: MissingData;
  member(): EnsembleMember;
  /** Called on an internal error. */
  onFailure(error: unknown): void;
}

/** Wraps an election so that a read-only server runs while it takes longer than the grace period. */
export function withReadOnlyMode(election: Election, peer: ReadOnlyModePeer): Election {
  return {
    async lookForLeader() {
      const member = peer.member();
      const graceMs = Math.max(MIN_GRACE_MS, member.serverConfig.tickTimeMs);
      let server: ZooKeeperServer | null = null;
      const timer = member.world.clock.schedule(graceMs, () => {
        if (peer.missingData.vote !== 'full' || !isConsistent(member.database.tree)) return;
        server = startReadOnlyServer(member, (error) => peer.onFailure(error));
      });
      try {
        return await election.lookForLeader();
      } finally {
        timer.cancel();
        if (server !== null) {
          member.stopServing();
          (server as ZooKeeperServer).stop();
        }
      }
    },
    shutdown: () => election.shutdown(),
  };
}

/** A fuzzy snapshot that lacks the end of its log, as Apache's server can leave it, may hold part of a multi. */
const isConsistent = ({ digest, lastProcessedZxid }: DataTree): boolean =>
  digest === null || digest.fuzzyUntilZxid <= lastProcessedZxid;

/** Its sessions are local, because it cannot reach other servers. */
function startReadOnlyServer(member: EnsembleMember, onFailure: (error: unknown) => void): ZooKeeperServer {
  const quorumSettings = { ...member.quorumSettings, localSessionsEnabled: true, localSessionsUpgradingEnabled: true };
  const { size } = member.database.sessionTimeoutsMs;
  const report = createMemberReport(member, { state: 'looking' });
  const server = createQuorumZooKeeperServer(
    { ...member, quorumSettings },
    (owner) => new ReadOnlyChain(owner, report, size),
    onFailure,
  );
  member.world.log.warn('cannot find a leader: entering read-only mode');
  server.start();
  return server;
}
