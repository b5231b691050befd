/**
 * A member that has looked for a leader for a while without finding one is probably cut off. With `readonlymode.enabled` it
 * then serves clients that are content with reading what it knows, until it has found one.
 *
 * @apache server.quorum.ReadOnlyZooKeeperServer
 */
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { Election } from '#08-cluster-startup/role.js';
import { ReadOnlyChain } from '#12-request-processors/read-only-chain.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { createMemberReport } from '#29-zab/member/member-report.js';
import { createQuorumZooKeeperServer } from '#29-zab/member/quorum-zookeeper-server.js';

/** An ordinary election takes less, and a tick is what the network may need to come back. */
const MIN_GRACE_MS = 2000;

export interface ReadOnlyModePeer {
  member(): EnsembleMember;
  /** Told when something is wrong with the program itself. */
  onFailure(error: unknown): void;
}

/** @param election is what it was, besides */
export function withReadOnlyMode(election: Election, peer: ReadOnlyModePeer): Election {
  return {
    async lookForLeader() {
      const member = peer.member();
      const graceMs = Math.max(MIN_GRACE_MS, member.serverConfig.tickTimeMs);
      let server: ZooKeeperServer | null = null;
      const timer = member.world.clock.schedule(graceMs, () => {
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

/** No other server is there to know of its sessions. */
function startReadOnlyServer(member: EnsembleMember, onFailure: (error: unknown) => void): ZooKeeperServer {
  const quorumConfig = { ...member.quorumConfig, localSessionsEnabled: true, localSessionsUpgradingEnabled: true };
  const { size } = member.database.sessionTimeoutsMs;
  const report = createMemberReport(member, { state: 'looking' });
  const server = createQuorumZooKeeperServer(
    { ...member, quorumConfig },
    (owner) => new ReadOnlyChain(owner, report, size),
    onFailure,
  );
  member.world.log.warn('no leader is to be found: serving clients that are content with reading');
  server.start();
  return server;
}
