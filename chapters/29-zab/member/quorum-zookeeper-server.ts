/**
 * Creates the client-facing server of an ensemble member. It differs from a standalone server only in its request
 * chain.
 */
import { Buffer } from 'node:buffer';
import type { DataTree } from '#01-data-model/data-tree.js';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import { zxid } from '#06-network-protocol/ids.js';
import { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { ChainOwner, RequestChain } from '#12-request-processors/request-chain.js';
import { LocalSessions } from '#12-request-processors/sessions/local-sessions.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { epochZxid } from '#29-zab/quorum-packets.js';

/** @param onFailure called when the server can no longer acknowledge writes */
export function createQuorumZooKeeperServer(
  member: EnsembleMember,
  createChain: (owner: ChainOwner) => RequestChain,
  onFailure: (error: unknown) => void,
): ZooKeeperServer {
  const { world, serverConfig: config, cnxns, database, fourLetterWords, id: serverId } = member;
  initConfigNode(database.tree, member.verifier, world.clock.wallMs());
  const { localSessionsEnabled, localSessionsUpgradingEnabled: isUpgradingEnabled } = member.quorumSettings;
  const withLocalSessions = (owner: ChainOwner): RequestChain => {
    const { clock, log, random } = world;
    const { tickTimeMs } = config;
    const dependencies = { clock, log, random, serverId, tickTimeMs, isUpgradingEnabled, history: database, owner };
    return new LocalSessions(dependencies, createChain(owner));
  };
  const createRoleChain = localSessionsEnabled ? withLocalSessions : createChain;
  return new ZooKeeperServer({
    world,
    config,
    cnxns,
    database,
    words: fourLetterWords,
    serverId,
    epochStartZxid: epochZxid(member.epochs.current),
    createChain: createRoleChain,
    onFailure,
  });
}

/**
 * Each member writes the committed configuration into its own tree, without a transaction.
 *
 * @apache server.ZKDatabase#initConfigInZKDatabase
 */
function initConfigNode(tree: DataTree, verifier: QuorumVerifier, nowMs: number): void {
  tree.setData(CONFIG_PATH, Buffer.from(verifier.toText()), -1, zxid(verifier.version), nowMs);
}
