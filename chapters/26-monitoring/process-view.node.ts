/**
 * Information about the host and the process, under Apache's names. JVM-specific properties are omitted.
 *
 * @apache Environment, server.util.OSMXBean
 */
import { readdirSync, readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { arch, freemem, homedir, hostname, platform, release, tmpdir, totalmem, userInfo } from 'node:os';
import type { ProcessView } from '#26-monitoring/four-letter-words/command-table.js';
import { memoryMetrics } from '#26-monitoring/memory/memory-monitor.node.js';

const MEBIBYTE = 0x10_0000;

export const processView: ProcessView = {
  environment,
  metrics: () => new Map([...fileDescriptorMetrics(), ...memoryMetrics()]),
  modifiedMs: async (path) => (await stat(path).catch(() => undefined))?.mtimeMs,
};

function environment(): ReadonlyMap<string, string> {
  const formatMebibytes = (bytes: number): string => `${Math.round(bytes / MEBIBYTE)}MB`;
  return new Map([
    ['host.name', hostname()],
    ['node.version', process.version],
    ['os.name', platform()],
    ['os.arch', arch()],
    ['os.version', release()],
    ['os.tmpdir', tmpdir()],
    ['user.name', tryOrNull(() => userInfo().username) ?? String(process.getuid?.() ?? 'unknown')],
    ['user.home', tryOrNull(homedir) ?? 'unknown'],
    ['user.dir', process.cwd()],
    ['os.memory.free', formatMebibytes(freemem())],
    ['os.memory.total', formatMebibytes(totalmem())],
  ]);
}

/** In a container, the UID may have no passwd entry, and therefore no user name or home directory. */
function tryOrNull(lookup: () => string): string | null {
  try {
    return lookup();
  } catch {
    return null;
  }
}

/** Available on Linux only. */
function fileDescriptorMetrics(): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  try {
    counts.set('open_file_descriptor_count', readdirSync('/proc/self/fd').length);
    const limit = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'));
    if (limit) counts.set('max_file_descriptor_count', Number(limit[1]));
  } catch {
    // Other operating systems have no /proc.
  }
  return counts;
}
