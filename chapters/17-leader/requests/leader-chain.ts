/**
 * Builds the leader's request processors: those of a standalone server, with Zab in place of the log between the prep and
 * the final processor.
 *
 * @apache server.quorum.LeaderZooKeeperServer#setupRequestProcessors
 */

import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import { PrimaryChain, type PrimaryChainDependencies } from '#12-request-processors/primary-chain.js';
import type { Request } from '#12-request-processors/request.js';
import type { ChainOwner } from '#12-request-processors/request-chain.js';
import type { ReconfigCoordinator } from '#17-leader/reconfig/reconfig-coordinator.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { createQuorumZooKeeperServer } from '#29-zab/member/quorum-zookeeper-server.js';
import { epochZxid } from '#29-zab/quorum-packets.js';

interface LeaderHooks
  extends Pick<PrimaryChainDependencies, 'readBarrier' | 'revalidate' | 'report' | 'expiryHorizonMs'> {
  readonly propose: (request: Request) => void;
  readonly reconfig: ReconfigCoordinator | null;
  readonly onFailure: (error: unknown) => void;
}

export function setupRequestProcessors(
  member: EnsembleMember,
  epoch: bigint,
  { propose, reconfig, onFailure, ...hooks }: LeaderHooks,
): { zkServer: ZooKeeperServer; chain: PrimaryChain; finalProcessor: RequestProcessor } {
  const { world, database } = member;
  // Both are set while the server is being constructed.
  let chain!: PrimaryChain;
  let finalProcessor!: RequestProcessor;
  const createChain = (owner: ChainOwner): PrimaryChain => {
    chain = new PrimaryChain({
      mode: 'leader',
      serverId: member.id,
      settings: member.serverConfig,
      clock: world.clock,
      log: world.log,
      random: world.random,
      database,
      owner,
      // A restored snapshot has taken the first zxid of the epoch.
      lastZxid: member.restore ? database.lastAppendedZxid : epochZxid(epoch),
      next: (final) => {
        finalProcessor = final;
        return { process: propose };
      },
      ...hooks,
      ...reconfig?.chainHooks,
    });
    return chain;
  };
  const zkServer = createQuorumZooKeeperServer(member, createChain, onFailure);
  return { zkServer, chain, finalProcessor };
}
