/**
 * From what a client asks for to the configuration that it means: all servers anew, or who leaves and who joins.
 *
 * @apache server.PrepRequestProcessor#pRequest2Txn
 */
import type { ReconfigRequest } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import { parseQuorum, parseServerId, type QuorumOptions } from '#14-leader-election/quorum-config.js';
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import { formatQuorumServer, type QuorumServer } from '#14-leader-election/quorum-server.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { applyMembershipChange } from '#25-production-ensemble/membership.js';

export interface ConfigurationRules extends QuorumOptions {
  /** Whether a single participant would run alone, and so be no ensemble. */
  readonly standaloneEnabled: boolean;
}

/** What errors call the request. */
const SOURCE_NAME = 'the request';

/**
 * @param committed what `joiningServers` and `leavingServers` change
 * @param version of the new one: the transaction that will make it
 * @throws {KeeperException} BadArguments, with what is wrong
 */
export function resolveReconfigRequest(
  { joiningServers, leavingServers, newMembers }: Omit<ReconfigRequest, 'curConfigId'>,
  committed: QuorumVerifier,
  version: Zxid,
  rules: ConfigurationRules,
): QuorumVerifier {
  try {
    const lines =
      newMembers === null
        ? incrementalServerLines(committed, splitList(joiningServers), splitList(leavingServers), rules)
        : newMembers.replaceAll(',', '\n').split('\n');
    // Of two lines with one key the last one counts.
    const next = parseQuorum([...lines, `version=${hex(version)}`].join('\n'), SOURCE_NAME, rules);
    const minVoters = rules.standaloneEnabled ? 2 : 1;
    if (next.votingMembers.size >= minVoters) return next;
    throw new ConfigError(
      `${SOURCE_NAME} leaves ${next.votingMembers.size} servers that vote, but it takes ${minVoters}`,
    );
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw new KeeperException(ErrorCode.BadArguments, undefined, error.message);
  }
}

const splitList = (text: string | null): string[] => (text ?? '').split(',').filter((item) => item.trim() !== '');

function incrementalServerLines(
  committed: QuorumVerifier,
  joining: readonly string[],
  leaving: readonly string[],
  rules: ConfigurationRules,
): string[] {
  if (committed instanceof QuorumHierarchical) {
    throw new ConfigError(
      `${SOURCE_NAME} changes servers that have groups or weights: it has to name all of them anew`,
    );
  }
  const joiners = parseQuorum(joining.join('\n'), SOURCE_NAME, rules).allMembers;
  const withoutPort = [...joiners.values()].find(({ clientAddress }) => clientAddress === null);
  if (withoutPort) {
    throw new ConfigError(
      `${SOURCE_NAME} has no port for clients of server.${withoutPort.id}; it stands behind a semicolon`,
    );
  }
  const servers = applyMembershipChange(committed.allMembers.values(), leaving.map(parseLeavingId), [
    ...joiners.values(),
  ]);
  return servers.map((server: QuorumServer) => `server.${server.id}=${formatQuorumServer(server)}`);
}

/** @throws {ConfigError} */
function parseLeavingId(text: string): ServerId {
  const id = parseServerId(text.trim());
  if (id === null)
    throw new ConfigError(`${SOURCE_NAME} has ${quoteValue(text)} among those who leave, which is no server's number`);
  return id;
}
