/** The server of the clients of a member of an ensemble. It differs from one that is alone in its chain. */
import { Buffer } from 'node:buffer';
import type { DataTree } from '#01-data-model/data-tree.js';
import { CONFIG_PATH } from '#01-data-model/reserved-paths.js';
import { zxid } from '#06-network-protocol/ids.js';
import { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { ChainOwner, RequestChain } from '#12-request-processors/request-chain.js';
import { LocalSessions } from '#12-request-processors/sessions/local-sessions.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

/** @param failed is called when nothing can be acknowledged any more */
export function memberServer(
  member: EnsembleMember,
  makeChain: (owner: ChainOwner) => RequestChain,
  failed: (error: unknown) => void,
): ZooKeeperServer {
  const { world, server: config, cnxns, database, words, id: serverId } = member;
  showConfiguration(database.tree, member.verifier, world.clock.wallMs());
  const { localSessionsEnabled, localSessionsUpgradingEnabled: isUpgradingEnabled } = member.limits;
  const withLocalSessions = (owner: ChainOwner): RequestChain => {
    const { clock, log } = world;
    const { tickTimeMs } = config;
    const parts = { clock, log, serverId, tickTimeMs, isUpgradingEnabled, history: database, owner };
    return new LocalSessions(parts, makeChain(owner));
  };
  const chainOfRole = localSessionsEnabled ? withLocalSessions : makeChain;
  return new ZooKeeperServer({ world, config, cnxns, database, words, serverId, makeChain: chainOfRole, failed });
}

/**
 * Each member writes the configuration in force into its own tree, without a transaction.
 * @apache server.ZKDatabase#initConfigInZKDatabase
 */
function showConfiguration(tree: DataTree, verifier: QuorumVerifier, nowMs: number): void {
  tree.setData(CONFIG_PATH, Buffer.from(verifier.toText()), -1, zxid(verifier.version), nowMs);
}
