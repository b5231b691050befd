/** The four-letter words for server statistics, configuration, disk usage and digests. */

import type { Disk } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { FULL_VERSION } from '#07-standalone-startup/config/version.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { formatBriefConnections } from '#26-monitoring/four-letter-words/connection-commands.js';
import { formatDecimal, joinLines } from '#26-monitoring/four-letter-words/text-format.js';
import { printable } from '#runtime/printable.js';

/**
 * Formats the reply to `srvr`, or with `withClients` to `stat`.
 *
 * @apache server.command.StatCommand
 */
export function formatServerStats(server: MonitoredServer, { withClients = false } = {}): string {
  const { stats, cnxns, outstanding, tree } = server;
  const { mode, report } = server.chain;
  const { min, average, max } = stats.latencies;
  return (
    joinLines([`Zookeeper version: ${FULL_VERSION}`]) +
    (server.isReadOnly ? joinLines(['READ-ONLY mode; serving only read-only clients']) : '') +
    (withClients ? `Clients:\n${formatBriefConnections(server)}` : '') +
    joinLines([
      `Latency min/avg/max: ${Math.floor(min)}/${formatDecimal(average)}/${Math.ceil(max)}`,
      `Received: ${stats.packetsReceived}`,
      `Sent: ${stats.packetsSent}`,
      `Connections: ${cnxns.connections.length}`,
      `Outstanding: ${outstanding}`,
      `Zxid: 0x${hex(tree.lastProcessedZxid)}`,
      `Mode: ${mode}`,
      `Node count: ${tree.nodeCount}`,
      ...(report?.statistics ?? []),
    ])
  );
}

/** @apache server.ZooKeeperServer#dumpConf */
export async function formatConfiguration(server: MonitoredServer): Promise<string> {
  const { config } = server;
  const { port: clientPort, securePort: secureClientPort } = server.cnxns;
  const { mode, report } = server.chain;
  const { data, log } = dataDirs(config);
  const { dataBytes, logBytes } = await directorySizes(server);
  // A standalone server reports ID 0, although its session IDs use server ID 1.
  const serverId = mode === 'standalone' ? 0 : server.serverId;
  const settings = joinLines([
    `clientPort=${clientPort}`,
    `secureClientPort=${secureClientPort}`,
    `dataDir=${printable(data)}`,
    `dataDirSize=${dataBytes}`,
    `dataLogDir=${printable(log)}`,
    `dataLogSize=${logBytes}`,
    `tickTime=${config.tickTimeMs}`,
    `maxClientCnxns=${config.maxClientCnxns}`,
    `minSessionTimeout=${config.minSessionTimeoutMs}`,
    `maxSessionTimeout=${config.maxSessionTimeoutMs}`,
    `clientPortListenBacklog=${config.clientPortListenBacklog}`,
    `serverId=${serverId}`,
  ]);
  // Apache ends the membership without a newline.
  return settings + (report?.configuration ?? []).join('\n');
}

/** @apache server.command.DirsCommand */
export async function formatDirectorySizes(server: MonitoredServer): Promise<string> {
  const { dataBytes, logBytes } = await directorySizes(server);
  return joinLines([`datadir_size: ${dataBytes}`, `logdir_size: ${logBytes}`]);
}

/**
 * Formats the reply to `hash`: the tree digest after every 128th transaction, which shows when two replicas diverged.
 *
 * @apache server.command.DigestCommand
 */
export function formatDigests({ tree }: MonitoredServer): string {
  const history = tree.digest?.history ?? [];
  return joinLines(history.map(({ zxid, digest }) => `${hex(zxid)}: ${BigInt.asIntN(64, digest)}`));
}

export const dataDirs = ({ dataDir, dataLogDir }: ServerConfig) => ({
  data: `${dataDir}/${VERSION_DIR}`,
  log: `${dataLogDir}/${VERSION_DIR}`,
});

export async function directorySizes({
  config,
  world,
}: MonitoredServer): Promise<{ dataBytes: number; logBytes: number }> {
  const { data, log } = dataDirs(config);
  const dataBytes = await directorySizeBytes(world.disk, data);
  return { dataBytes, logBytes: log === data ? dataBytes : await directorySizeBytes(world.disk, log) };
}

/** As in Apache's server, what is unreadable or has just been deleted counts as empty. */
async function directorySizeBytes(disk: Disk, dir: string): Promise<number> {
  const names = await disk.listAsync(dir).catch(() => []);
  let sum = 0;
  for (const name of names) sum += await disk.sizeAsync(`${dir}/${name}`).catch(() => 0);
  return sum;
}
