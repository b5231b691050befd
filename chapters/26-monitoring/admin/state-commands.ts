/**
 * Admin commands that report a server's state: the content of the four-letter words as JSON, with Apache's field names.
 *
 * @apache server.admin.Commands
 */

import { hex, NO_SESSION } from '#06-network-protocol/ids.js';
import { FULL_VERSION } from '#07-standalone-startup/config/version.js';
import type { MonitoredConnection, MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import {
  type AdminCommand,
  type AdminRequest,
  type CommandResponse,
  command,
  type Fields,
} from '#26-monitoring/admin/admin-command.js';
import { Decimal } from '#26-monitoring/admin/format-json.js';
import {
  type ProcessView,
  resetConnectionStats,
  resetServerStats,
} from '#26-monitoring/four-letter-words/command-table.js';
import { interestOps, operationName } from '#26-monitoring/four-letter-words/connection-commands.js';
import { dataDirs, directorySizes } from '#26-monitoring/four-letter-words/server-commands.js';
import { formatJavaAddress } from '#26-monitoring/four-letter-words/text-format.js';
import { TraceMask } from '#26-monitoring/four-letter-words/trace-mask.js';
import { groupWatchesByPath, groupWatchesBySession } from '#26-monitoring/four-letter-words/watch-commands.js';
import { type MetricsSource, memberMetrics, metrics } from '#26-monitoring/metrics.js';
import { groupByKey } from '#runtime/group-by-key.js';

const EXPOSES_PASSWORDS_ERROR =
  'Not supported, because it would expose passwords without authentication: use the configuration command instead';

export function stateCommands(process: ProcessView, source: MetricsSource): readonly AdminCommand[] {
  const { traceMask = new TraceMask() } = process;
  return [
    command(['ruok'], () => ({})),
    command(['is_read_only', 'isro'], ({ isReadOnly }) => ({ read_only: isReadOnly })),
    command(['server_stats', 'srvr'], serverStats),
    command(['stats', 'stat'], async (server) => ({
      ...(await serverStats(server)),
      ...connections(server, briefConnectionFields),
    })),
    command(['connections', 'cons'], (server) => connections(server, fullConnectionFields)),
    command(['configuration', 'conf', 'config'], configuration),
    alwaysAvailable(['monitor', 'mntr'], () => ({ fields: monitor(source, process) })),
    alwaysAvailable(['environment', 'env', 'envi'], () => ({
      fields: { 'zookeeper.version': FULL_VERSION, ...Object.fromEntries(process.environment?.() ?? []) },
    })),
    command(['dirs'], async (server) => {
      const { dataBytes, logBytes } = await directorySizes(server);
      return { datadir_size: dataBytes, logdir_size: logBytes };
    }),
    command(['last_snapshot', 'lsnp'], (server) => lastSnapshot(server, process)),
    command(['dump'], dump),
    command(['hash'], ({ tree }) => ({
      digests: (tree.digest?.history ?? []).map(({ zxid, digest }) => ({
        zxid,
        digest: BigInt.asIntN(64, digest),
        digest_version: 2,
      })),
    })),
    command(['watch_summary', 'wchs'], ({ watches: { data } }) => ({
      num_connections: data.watcherCount,
      num_paths: data.pathCount,
      num_total_watches: data.watchCount,
    })),
    command(['watches', 'wchc'], (server) => ({ session_id_to_watched_paths: groupWatchesBySession(server) })),
    command(['watches_by_path', 'wchp'], (server) => ({ path_to_session_ids: groupWatchesByPath(server) })),
    command(['connection_stat_reset', 'crst'], (server) => {
      resetConnectionStats(server);
      return {};
    }),
    command(['stat_reset', 'srst'], (server) => {
      resetServerStats(server);
      return {};
    }),
    alwaysAvailable(['get_trace_mask', 'gtmk'], () => ({ fields: { tracemask: traceMask.value } })),
    alwaysAvailable(['set_trace_mask', 'stmk'], ({ parameters }) => ({
      fields: setTraceMask(traceMask, parameters.get('traceMask')),
    })),
    alwaysAvailable(['initial_configuration', 'icfg'], () => ({ error: EXPOSES_PASSWORDS_ERROR })),
    alwaysAvailable(['system_properties', 'sysp'], () => ({ error: EXPOSES_PASSWORDS_ERROR })),
  ];
}

/** Defines a command that also works while the server is not serving. */
const alwaysAvailable = (
  names: AdminCommand['names'],
  run: (request: AdminRequest) => CommandResponse,
): AdminCommand => ({
  names,
  method: 'GET',
  run: (_, request) => run(request),
  runWhenNotServing: run,
});

function setTraceMask(mask: TraceMask, text: string | null): Fields {
  const error = 'setTraceMask requires long traceMask argument';
  if (text === null) return { error };
  return mask.setFromText(text) ? { tracemask: mask.value } : { error: `${error}, got ${text}` };
}

function monitor({ server, metrics: peerMetrics }: MetricsSource, process: ProcessView): Fields {
  const processMetrics = process.metrics?.();
  const all = server
    ? [
        ['server_state', server.chain.mode] as const,
        ...(server.chain.report?.metrics ?? []),
        ...metrics(server, processMetrics),
      ]
    : [...(processMetrics ?? []), ...(peerMetrics ? memberMetrics(peerMetrics) : [])];
  return { version: FULL_VERSION, ...Object.fromEntries(all.map(toNumericEntry)) };
}

/** Converts decimals, which `metrics` formats as strings for text output, back to JSON numbers. */
const toNumericEntry = ([name, value]: readonly [string, string | number]): [string, unknown] => [
  name,
  typeof value === 'string' && /^-?\d+(\.\d+)?$/.test(value) ? parseNumber(value) : value,
];

const parseNumber = (text: string): Decimal | bigint => (text.includes('.') ? new Decimal(Number(text)) : BigInt(text));

async function serverStats(server: MonitoredServer): Promise<Fields> {
  const { dataBytes, logBytes } = await directorySizes(server);
  const { stats, tree, world, outstanding } = server;
  const { mode } = server.chain;
  const { min, average, max } = stats.latencies;
  const clientResponse = {
    last_buffer_size: stats.lastResponseBytes,
    min_buffer_size: stats.minResponseBytes,
    max_buffer_size: stats.maxResponseBytes,
  };
  return {
    version: FULL_VERSION,
    read_only: server.isReadOnly,
    server_stats: {
      packets_sent: stats.packetsSent,
      packets_received: stats.packetsReceived,
      fsync_threshold_exceed_count: server.database.stats.slowFsyncs,
      client_response_stats: clientResponse,
      outstanding_requests: outstanding,
      min_latency: Math.floor(min),
      avg_latency: new Decimal(average),
      max_latency: Math.ceil(max),
      auth_failed_count: stats.authFailures,
      non_mtlslocal_conn_count: stats.nonMtlsConnections.local,
      non_mtlsremote_conn_count: stats.nonMtlsConnections.remote,
      data_dir_size: dataBytes,
      log_dir_size: logBytes,
      last_processed_zxid: tree.lastProcessedZxid,
      server_state: mode,
      num_alive_client_connections: server.cnxns.connections.length,
      uptime: Math.floor(world.clock.monotonicMs() - server.startedMs),
      provider_null: false,
    },
    client_response: clientResponse,
    ...(mode === 'leader' && { proposal_stats: proposalStats(server) }),
    node_count: tree.nodeCount,
  };
}

const proposalStats = ({ chain: { report } }: MonitoredServer): Fields => ({
  last_buffer_size: report?.metrics?.get('last_proposal_size'),
  min_buffer_size: report?.metrics?.get('min_proposal_size'),
  max_buffer_size: report?.metrics?.get('max_proposal_size'),
});

/** An unknown value is reported as -1, which for the zxid is in hex. */
async function lastSnapshot({ config, database }: MonitoredServer, process: ProcessView): Promise<Fields> {
  const { last } = database.snapshotter;
  const writtenMs = last ? await process.modifiedMs?.(`${dataDirs(config).data}/${last.name}`) : undefined;
  return {
    zxid: last ? hex(last.zxid) : 'ffffffffffffffff',
    timestamp: writtenMs === undefined ? -1 : Math.floor(writtenMs / 1000),
  };
}

function configuration({ config, cnxns: { port: clientPort }, chain: { mode }, serverId }: MonitoredServer): Fields {
  const { data, log } = dataDirs(config);
  return {
    client_port: clientPort,
    data_dir: data,
    data_log_dir: log,
    tick_time: config.tickTimeMs,
    max_client_cnxns: config.maxClientCnxns,
    min_session_timeout: config.minSessionTimeoutMs,
    max_session_timeout: config.maxSessionTimeoutMs,
    server_id: mode === 'standalone' ? 0 : serverId,
    client_port_listen_backlog: config.clientPortListenBacklog,
  };
}

/** Lists the connections to the secure client port separately. */
function connections(server: MonitoredServer, describe: (connection: MonitoredConnection) => Fields): Fields {
  const isSecure = ({ localPort }: MonitoredConnection): boolean => localPort === server.cnxns.securePort;
  const plain = server.cnxns.connections.filter((connection) => !isSecure(connection));
  return {
    connections: plain.map(describe),
    secure_connections: server.cnxns.connections.filter(isSecure).map(describe),
  };
}

const briefConnectionFields = (connection: MonitoredConnection): Fields => ({
  remote_socket_address: formatJavaAddress(connection.remote),
  interest_ops: interestOps(connection),
  outstanding_requests: connection.outstanding,
  packets_received: connection.stats.packetsReceived,
  packets_sent: connection.stats.packetsSent,
});

function fullConnectionFields(connection: MonitoredConnection): Fields {
  const { session } = connection;
  const { latencies } = connection.stats;
  return {
    ...briefConnectionFields(connection),
    session_id: session?.id ?? NO_SESSION,
    last_operation: operationName(connection.stats.lastOpcode),
    established: Math.floor(connection.stats.establishedMs),
    session_timeout: session?.timeoutMs ?? 0,
    last_cxid: connection.stats.lastXid ?? -1,
    last_zxid: connection.stats.lastZxid ?? -1n,
    last_response_time: Math.floor(latencies.lastReplyMs),
    last_latency: Math.floor(latencies.lastMs),
    min_latency: Math.floor(latencies.min),
    avg_latency: Math.floor(latencies.average),
    max_latency: Math.ceil(latencies.max),
  };
}

function dump({ chain: { sessions, localSessions }, tree, world: { clock } }: MonitoredServer): Fields {
  const originMs = clock.wallMs() - clock.monotonicMs();
  const buckets = [...(localSessions?.buckets() ?? []), ...sessions.buckets()].sort(([a], [b]) => a - b);
  const expiring = buckets.flatMap(([dueMs, due]) =>
    [...due].map(({ id }) => [Math.floor(originMs + dueMs), id] as const),
  );
  const owners = [...tree.ephemeralOwners()].map((owner) => [owner, [...tree.ephemerals(owner)]] as const);
  return { expiry_time_to_session_ids: groupByKey(expiring), session_id_to_ephemeral_paths: new Map(owners) };
}
