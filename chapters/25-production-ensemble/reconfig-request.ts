/**
 * From what a client asks for to the configuration that it means: all servers anew, or who leaves and who joins.
 *
 * @apache server.PrepRequestProcessor#pRequest2Txn
 */
import type { ReconfigRequest } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { ConfigError, quoted } from '#07-standalone-startup/config/config-entry.js';
import { parseQuorum, type QuorumOptions, readId } from '#14-leader-election/quorum-config.js';
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import { formatQuorumServer, type QuorumServer } from '#14-leader-election/quorum-server.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { serversAfter } from '#25-production-ensemble/membership.js';

export interface ConfigurationRules extends QuorumOptions {
  /** Whether a single participant would run alone, and so be no ensemble. */
  readonly standaloneEnabled: boolean;
}

/** What errors call the request. */
const REQUEST = 'the request';

/**
 * @param inForce what `joiningServers` and `leavingServers` change
 * @param version of the new one: the transaction that will make it
 * @throws {KeeperException} BadArguments, with what is wrong
 */
export function requestedConfiguration(
  { joiningServers, leavingServers, newMembers }: Omit<ReconfigRequest, 'curConfigId'>,
  inForce: QuorumVerifier,
  version: Zxid,
  rules: ConfigurationRules,
): QuorumVerifier {
  try {
    const lines =
      newMembers === null
        ? changedLines(inForce, listOf(joiningServers), listOf(leavingServers), rules)
        : newMembers.replaceAll(',', '\n').split('\n');
    // Of two lines with one key the last one counts.
    const next = parseQuorum([...lines, `version=${hex(version)}`].join('\n'), REQUEST, rules);
    const fewest = rules.standaloneEnabled ? 2 : 1;
    if (next.votingMembers.size >= fewest) return next;
    throw new ConfigError(`${REQUEST} leaves ${next.votingMembers.size} servers that vote, but it takes ${fewest}`);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new KeeperException(ErrorCode.BadArguments, undefined, error.message);
  }
}

const listOf = (text: string | null): string[] => (text ?? '').split(',').filter((item) => item.trim() !== '');

function changedLines(
  inForce: QuorumVerifier,
  joining: readonly string[],
  leaving: readonly string[],
  rules: ConfigurationRules,
): string[] {
  if (inForce instanceof QuorumHierarchical) {
    throw new ConfigError(`${REQUEST} changes servers that have groups or weights: it has to name all of them anew`);
  }
  const newcomers = parseQuorum(joining.join('\n'), REQUEST, rules).allMembers;
  const withoutPort = [...newcomers.values()].find(({ clientAddress }) => clientAddress === null);
  if (withoutPort) {
    throw new ConfigError(
      `${REQUEST} has no port for clients of server.${withoutPort.id}; it stands behind a semicolon`,
    );
  }
  const servers = serversAfter(inForce.allMembers.values(), leaving.map(idOf), [...newcomers.values()]);
  return servers.map((server: QuorumServer) => `server.${server.id}=${formatQuorumServer(server)}`);
}

/** @throws {ConfigError} */
function idOf(text: string): ServerId {
  const id = readId(text.trim());
  if (id === null)
    throw new ConfigError(`${REQUEST} has ${quoted(text)} among those who leave, which is no server's number`);
  return id;
}
