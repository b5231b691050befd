/**
 * The four-letter words that a server answers: all that Apache ZooKeeper 3.9 has.
 *
 * @apache server.command.CommandExecutor
 */
import type {
  FourLetterWord,
  FourLetterWords,
  MonitoredServer,
  WordAnswer,
} from '#07-standalone-startup/four-letter-words.js';
import { FULL_VERSION } from '#07-standalone-startup/version.js';
import { connections } from '#26-monitoring/four-letter-words/connection-commands.js';
import { dump } from '#26-monitoring/four-letter-words/dump-command.js';
import { configuration, digests, folderSizes, serverText } from '#26-monitoring/four-letter-words/server-commands.js';
import { watchesByPath, watchesBySession, watchSummary } from '#26-monitoring/four-letter-words/watch-commands.js';
import { metrics } from '#26-monitoring/metrics.js';
import { lines } from '#26-monitoring/text-format.js';

/** What the words say of the process and its machine; each is asked anew every time. */
export interface ProcessView {
  /** Names and values for `envi`. */
  readonly environment?: () => ReadonlyMap<string, string>;
  /** Names and values for `mntr`. */
  readonly metrics?: () => ReadonlyMap<string, number>;
  /** When a file was last written to, if it is there: the disk of a world keeps no times. */
  readonly writtenMs?: (path: string) => Promise<number | undefined>;
}

export function fourLetterWords(process: ProcessView = {}): FourLetterWords {
  return new Map<string, FourLetterWord>([
    ['ruok', () => 'imok'],
    ['srvr', whenServing((server) => serverText(server))],
    ['stat', whenServing((server) => serverText(server, { withClients: true }))],
    ['conf', whenServing(configuration)],
    ['cons', whenServing(connections)],
    ['crst', whenServing(resetConnections)],
    ['srst', whenServing(resetServer)],
    ['dirs', whenServing(folderSizes)],
    ['dump', whenServing(dump)],
    ['envi', () => environment(process)],
    ['hash', whenServing(digests)],
    ['isro', (server) => (server === null ? 'null' : server.isReadOnly ? 'ro' : 'rw')],
    ['mntr', whenServing((server) => monitor(server, process))],
    ['wchs', whenServing(watchSummary)],
    ['wchp', whenServing(watchesByPath)],
    ['wchc', whenServing(watchesBySession)],
    // The mask says what is traced in the log. Here nothing is, and nobody can change that.
    ['gtmk', () => '0'],
    ['stmk', () => '0'],
  ]);
}

/** A member of an ensemble that has no leader yet has nothing to say to most words. */
function whenServing(answer: (server: MonitoredServer) => WordAnswer): FourLetterWord {
  return (server) => (server === null ? 'This ZooKeeper instance is not currently serving requests\n' : answer(server));
}

function environment({ environment: entries }: ProcessView): string {
  const all = [['zookeeper.version', FULL_VERSION], ...(entries?.() ?? [])];
  return lines('Environment:', ...all.map(([name, value]) => `${name}=${value}`));
}

/** The best known come first: collectd reads 4096 bytes, and no more. */
function monitor(server: MonitoredServer, process: ProcessView): string {
  const all = [
    ['version', FULL_VERSION],
    ['server_state', server.mode],
    ...(server.report?.metrics ?? []),
    ...metrics(server, process.metrics?.()),
  ];
  return lines(...all.map(([name, value]) => `zk_${name}\t${value}`));
}

export function resetConnections(server: MonitoredServer): string {
  for (const connection of server.connections) connection.resetStats();
  return 'Connection stats reset.\n';
}

export function resetServer({ stats, database }: MonitoredServer): string {
  stats.reset();
  for (const summary of [database.commitTimes, database.commitSizes, database.snapshotTimes]) summary.reset();
  return 'Server stats reset.\n';
}
