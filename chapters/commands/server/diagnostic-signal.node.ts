/**
 * Logs a diagnostic report on `kill -3`, where a JVM prints a thread dump. By default, Node.js would exit on SIGQUIT. On
 * SIGUSR1 it would open its debugger, through which every local user could run code in the server.
 *
 * The report holds only states and counts. Node's own report includes the command line and the environment, and with
 * them the passwords.
 */
import { getHeapStatistics } from 'node:v8';
import type { Log } from '#00-introduction/world.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import { formatServerStats } from '#26-monitoring/four-letter-words/server-commands.js';

export interface ReportedServer {
  /** Null while it is not serving clients. */
  readonly server: MonitoredServer | null;
  /** The state of an ensemble member. */
  readonly state?: string;
}

/** @returns a function that adds a server to the reports, once it has started */
export function reportOnSignal(log: Log): (started: ReportedServer) => void {
  let reported: ReportedServer | null = null;
  const report = (signal: NodeJS.Signals): void => {
    const lines = [...describeProcess(), ...(reported === null ? [] : describeServer(reported))];
    log.info(`diagnostic report (${signal}): ${lines.join('; ')}`);
  };
  if (process.platform !== 'win32') process.on('SIGQUIT', report).on('SIGUSR1', report);
  return (started) => {
    reported = started;
  };
}

function describeProcess(): string[] {
  const { user, system } = process.cpuUsage();
  // Unlike `process.memoryUsage`, these calls work in a process that has run out of file descriptors.
  const { used_heap_size: used, heap_size_limit: limit, external_memory: external } = getHeapStatistics();
  const peak = process.resourceUsage().maxRSS * 1024;
  const resources = new Map<string, number>();
  for (const type of process.getActiveResourcesInfo()) resources.set(type, (resources.get(type) ?? 0) + 1);
  return [
    `Process: ${process.pid} on Node.js ${process.version}`,
    `Uptime: ${process.uptime().toFixed(1)} s`,
    `CPU time: ${((user + system) / 1e6).toFixed(1)} s`,
    `Memory: heap ${mebibytes(used)} of ${mebibytes(limit)}, buffers ${mebibytes(external)}, peak RSS ${mebibytes(peak)}`,
    `Waiting for: ${[...resources].map(([type, count]) => `${count} ${type}`).join(', ')}`,
  ];
}

function describeServer({ server, state }: ReportedServer): string[] {
  if (server === null) return [`Not serving clients: ${state ?? 'stopped'}`];
  return [...formatServerStats(server).trimEnd().split('\n'), `Sessions: ${server.chain.sessions.count}`];
}

const mebibytes = (bytes: number): string => `${Math.round(bytes / 0x10_0000)} MiB`;
