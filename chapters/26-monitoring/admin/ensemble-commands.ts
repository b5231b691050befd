/**
 * Admin commands that report this member's view of the ensemble, without querying other members. A read-only member is
 * not part of a quorum and responds like a standalone server.
 *
 * @apache server.admin.Commands
 */

import type { Address } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { NO_PORT } from '#07-standalone-startup/config/server-config.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import type { LearnerStats } from '#12-request-processors/request-chain.js';
import { formatAddress, type QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { Membership } from '#25-production-ensemble/membership.js';
import { type AdminCommand, type CommandResponse, command, type Fields } from '#26-monitoring/admin/admin-command.js';
import { formatJavaAddress } from '#26-monitoring/four-letter-words/text-format.js';
import { epochOf } from '#29-zab/epochs.js';

/** Both fields are absent on a standalone server. */
export interface QuorumPeerView {
  /** The committed configuration. */
  readonly membership?: Pick<Membership, 'committed'>;
  /** The vote for the current leader. Null in the LOOKING state. */
  readonly currentVote?: Vote | null;
}

const EMPTY_ZAB_STATE = { voting: false, zabstate: '' };

export function ensembleCommands(member: QuorumPeerView): readonly AdminCommand[] {
  return [
    { names: ['leader', 'lead'], method: 'GET', run: (server) => leader(server, member) },
    command(['voting_view'], (server) => votingView(server, member)),
    {
      ...command(['zabstate'], (server) => zabState(server, member)),
      runWhenNotServing: () => ({ fields: EMPTY_ZAB_STATE }),
    },
    command(['observers', 'obsr'], ({ chain: { report }, tree }) => {
      const observers = report?.observers ?? [];
      return {
        synced_observers: observers.length,
        observers: observers.map((observer) => observerFields(observer, tree.lastProcessedZxid)),
      };
    }),
    command(['observer_connection_stat_reset', 'orst'], ({ chain: { report } }) => {
      for (const observer of report?.observers ?? []) observer.resetStats();
      return {};
    }),
  ];
}

function leader(
  { chain: { mode, report } }: MonitoredServer,
  { membership, currentVote }: QuorumPeerView,
): CommandResponse {
  if (!membership || !currentVote) return { fields: { error: 'server is not initialized' } };
  // An observer reports the server that it syncs from, which may be a follower (its observer master).
  const id = serverId(BigInt(report?.metrics?.get('observer_master_id') ?? currentVote.leader));
  const hosts = membership.committed.allMembers.get(id)?.addresses.map(({ quorum }) => quorum.host) ?? [];
  return { fields: { is_leader: mode === 'leader', leader_id: id, leader_ip: [...new Set(hosts)].join('|') } };
}

function votingView(server: MonitoredServer, { membership, currentVote }: QuorumPeerView): Fields {
  const voters = membership && currentVote ? [...membership.committed.votingMembers.values()] : [];
  const describe = (voter: QuorumServer): Fields =>
    voterFields(
      voter.id === server.serverId
        ? { ...voter, clientAddress: voter.clientAddress ?? staticClientAddress(server) }
        : voter,
    );
  return { current_config: new Map(voters.map((voter) => [voter.id, describe(voter)])) };
}

/** The address from the `clientPort` and `clientPortAddress` keys. */
const staticClientAddress = ({ config, cnxns: { port } }: MonitoredServer): Address | null =>
  port === NO_PORT ? null : { host: config.clientPortAddress || '0.0.0.0', port };

const voterFields = ({ addresses, clientAddress, role }: QuorumServer): Fields => ({
  server_addresses: addresses.map(({ quorum }) => formatAddress(quorum)),
  election_addresses: addresses.map(({ election }) => formatAddress(election)),
  client_address: clientAddress === null ? '' : formatAddress(clientAddress),
  learner_type: role,
});

function zabState(server: MonitoredServer, { membership, currentVote }: QuorumPeerView): Fields {
  if (!membership || !currentVote) return EMPTY_ZAB_STATE;
  const { tree } = server;
  const { mode } = server.chain;
  const id = serverId(server.serverId);
  // A server that a reconfiguration has removed has no entry.
  const { addresses = [], clientAddress } = membership.committed.allMembers.get(id) ?? {};
  const client = clientAddress ?? staticClientAddress(server);
  return {
    myid: id,
    is_leader: mode === 'leader',
    quorum_address: addressFields(addresses.map(({ quorum }) => quorum)),
    election_address: addressFields(addresses.map(({ election }) => election)),
    client_address: client && formatJavaAddress(client),
    voting: membership.committed.votingMembers.has(id),
    last_zxid: `0x${hex(tree.lastProcessedZxid)}`,
    zab_epoch: epochOf(tree.lastProcessedZxid),
    zab_counter: BigInt.asUintN(32, tree.lastProcessedZxid),
    // The command runs only while the server is serving, which implies the broadcast phase.
    zabstate: 'broadcast',
  };
}

/**
 * These are the member's own addresses, so all count as reachable.
 *
 * @apache server.quorum.MultipleAddresses
 */
function addressFields(all: readonly Address[]): Fields {
  const texts = all.map(formatJavaAddress);
  const [one = null] = texts;
  return {
    empty: all.length === 0,
    reachable_or_one: one,
    all_addresses: texts,
    all_host_strings: [...new Set(all.map(({ host }) => host))],
    all_ports: [...new Set(all.map(({ port }) => port))],
    all_reachable_addresses_or_all: texts,
    wildcard_addresses: [...new Set(all.map(({ port }) => `0.0.0.0:${port}`))],
    reachable_address: one,
    all_reachable_addresses: texts,
    one,
  };
}

/** @apache server.quorum.LearnerHandler#getLearnerHandlerInfo */
const observerFields = (observer: LearnerStats, lastZxid: bigint): Fields => ({
  remote_socket_address: `/${observer.channel.remoteText}`,
  sid: observer.id,
  established: Math.floor(observer.establishedMs),
  queued_packets: observer.channel.queuedPackets,
  queued_packets_size: observer.channel.unsentBytes,
  packets_received: observer.packetsReceived,
  packets_sent: observer.channel.packetsSent,
  requests: observer.requestsReceived,
  // Every commit is forwarded to a synchronized observer at once, and pings repeat the zxid.
  last_zxid: observer.channel.packetsSent === 0 ? -1 : lastZxid,
});
