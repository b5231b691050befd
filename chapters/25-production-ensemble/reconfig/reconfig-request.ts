/**
 * Turns a reconfig request into the new configuration. The request either lists all members, or the joining and leaving
 * servers.
 *
 * @apache server.PrepRequestProcessor#pRequest2Txn
 */
import type { ReconfigRequest } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import { parseQuorum, parseServerId, type QuorumOptions } from '#14-leader-election/quorum-config.js';
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { formatQuorumServer, type QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { applyMembershipChange } from '#25-production-ensemble/membership.js';

export interface ConfigurationRules extends QuorumOptions {
  /** Whether a single participant would run standalone, so that an ensemble needs at least two. */
  readonly standaloneEnabled: boolean;
}

/** The name of the source in error messages. */
const SOURCE_NAME = 'the request';

/**
 * @param committed the configuration to which `joiningServers` and `leavingServers` apply
 * @param version the version of the new configuration, which is the zxid of the reconfig transaction
 * @throws {KeeperException} BadArguments, with the reason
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
    // If a key appears twice, the last line wins.
    const next = parseQuorum([...lines, `version=${hex(version)}`].join('\n'), SOURCE_NAME, rules);
    const minVoters = rules.standaloneEnabled ? 2 : 1;
    if (next.votingMembers.size >= minVoters) return next;
    throw new ConfigError(
      `${SOURCE_NAME} leaves ${next.votingMembers.size} voting servers, but the minimum is ${minVoters}`,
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
      `${SOURCE_NAME} is incremental, but the configuration has groups or weights; specify the full membership instead`,
    );
  }
  const joiners = parseQuorum(joining.join('\n'), SOURCE_NAME, rules).allMembers;
  const withoutPort = [...joiners.values()].find(({ clientAddress }) => clientAddress === null);
  if (withoutPort) {
    throw new ConfigError(
      `${SOURCE_NAME} has no client port for server.${withoutPort.id}; add it after a semicolon, as in ;2181`,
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
    throw new ConfigError(`${SOURCE_NAME} lists ${quoteValue(text)} as leaving, but that is not a valid server ID`);
  return id;
}
