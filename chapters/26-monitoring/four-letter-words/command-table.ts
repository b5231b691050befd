/**
 * The table of four-letter words, covering every command in Apache ZooKeeper 3.9.
 *
 * @apache server.command.CommandExecutor
 */

import { FULL_VERSION } from '#07-standalone-startup/config/version.js';
import type {
  FourLetterResponse,
  FourLetterWord,
  FourLetterWords,
  MonitoredServer,
} from '#07-standalone-startup/connection/four-letter-words.js';
import { connections } from '#26-monitoring/four-letter-words/connection-commands.js';
import { formatDump } from '#26-monitoring/four-letter-words/dump-command.js';
import {
  formatConfiguration,
  formatDigests,
  formatDirectorySizes,
  formatServerStats,
} from '#26-monitoring/four-letter-words/server-commands.js';
import { joinLines } from '#26-monitoring/four-letter-words/text-format.js';
import { TraceMask } from '#26-monitoring/four-letter-words/trace-mask.js';
import {
  formatWatchesByPath,
  formatWatchesBySession,
  formatWatchSummary,
} from '#26-monitoring/four-letter-words/watch-commands.js';
import { metrics, resetMetrics } from '#26-monitoring/metrics.js';
import { printable } from '#runtime/printable.js';

/** Information about the process and its host. The functions are called for every request. */
export interface ProcessView {
  /** The properties for `envi`. */
  readonly environment?: () => ReadonlyMap<string, string>;
  /** The process metrics for `mntr`. */
  readonly metrics?: () => ReadonlyMap<string, number>;
  /** A file's modification time, or undefined if it does not exist. `Disk` does not track times. */
  readonly modifiedMs?: (path: string) => Promise<number | undefined>;
  /** The time zone of the dates in `dump`. Default: UTC. */
  readonly timeZone?: () => string;
  /** Shared by the four-letter words and the admin server. */
  readonly traceMask?: TraceMask;
}

export const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests';

export function createFourLetterWords(process: ProcessView = {}): FourLetterWords {
  const { traceMask = new TraceMask() } = process;
  return new Map<string, FourLetterWord>([
    ['ruok', () => 'imok'],
    ['srvr', whenServing((server) => formatServerStats(server))],
    ['stat', whenServing((server) => formatServerStats(server, { withClients: true }))],
    ['conf', whenServing(formatConfiguration)],
    ['cons', whenServing(connections)],
    ['crst', whenServing(resetConnectionStats)],
    ['srst', whenServing(resetServerAndRoleStats)],
    ['dirs', whenServing(formatDirectorySizes)],
    ['dump', whenServing((server) => formatDump(server, process.timeZone?.()))],
    ['envi', () => environment(process)],
    ['hash', (server) => (server === null ? NOT_SERVING : formatDigests(server))],
    ['isro', (server) => (server === null ? 'null' : server.isReadOnly ? 'ro' : 'rw')],
    ['mntr', whenServing((server) => formatMntr(server, process))],
    ['wchs', whenServing(formatWatchSummary)],
    ['wchp', whenServing(formatWatchesByPath)],
    ['wchc', whenServing(formatWatchesBySession)],
    ['gtmk', () => String(traceMask.value)],
    ['stmk', (_, argument) => String(traceMask.setFromBytes(argument))],
  ]);
}

/** Wraps a command that needs a serving server, which a member without a leader does not have. */
function whenServing(handler: (server: MonitoredServer) => FourLetterResponse): FourLetterWord {
  return (server) => (server === null ? `${NOT_SERVING}\n` : handler(server));
}

function environment({ environment: entries }: ProcessView): string {
  const all = [['zookeeper.version', FULL_VERSION], ...(entries?.() ?? [])];
  return joinLines(['Environment:', ...all.map(([name, value]) => printable(`${name}=${value}`))]);
}

/** The most widely used metrics come first, because collectd reads only the first 4096 bytes. */
function formatMntr(server: MonitoredServer, process: ProcessView): string {
  const all = [
    ['version', FULL_VERSION],
    ['server_state', server.chain.mode],
    ...(server.chain.report?.metrics ?? []),
    ...metrics(server, process.metrics?.()),
  ];
  return joinLines(all.map(([name, value]) => `zk_${printable(String(name))}\t${value}`));
}

export function resetConnectionStats(server: MonitoredServer): string {
  for (const connection of server.cnxns.connections) connection.stats.reset();
  return 'Connection stats reset.\n';
}

/** Unlike the admin command, the four-letter word also resets the leader's proposal sizes. */
function resetServerAndRoleStats(server: MonitoredServer): string {
  server.chain.report?.resetStatistics?.();
  return resetServerStats(server);
}

export function resetServerStats(server: MonitoredServer): string {
  resetMetrics(server);
  return 'Server stats reset.\n';
}
