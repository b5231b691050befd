/**
 * Information about the host and the process, under Apache's names. JVM-specific properties are omitted.
 *
 * @apache Environment, server.util.OSMXBean
 */

import { readdirSync, readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { arch, homedir, hostname, release, tmpdir, type, userInfo } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { ProcessView } from '#26-monitoring/four-letter-words/command-table.js';
import { TraceMask } from '#26-monitoring/four-letter-words/trace-mask.js';
import { memoryMetrics } from '#26-monitoring/memory/memory-monitor.node.js';

const MEBIBYTE = 0x10_0000;
const JAVA_ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', arm64: 'aarch64' };

export const processView: ProcessView = {
  environment,
  metrics: () => new Map([...fileDescriptorMetrics(), ...memoryMetrics()]),
  modifiedMs: async (path) => (await stat(path).catch(() => undefined))?.mtimeMs,
  timeZone: () => new Intl.DateTimeFormat().resolvedOptions().timeZone,
  traceMask: new TraceMask(),
};

function environment(): ReadonlyMap<string, string> {
  const formatMebibytes = (bytes: number): string => `${Math.round(bytes / MEBIBYTE)}MB`;
  const heap = getHeapStatistics();
  return new Map([
    ['host.name', hostname()],
    ['node.version', process.version],
    ['os.name', type()],
    ['os.arch', JAVA_ARCHITECTURES[arch()] ?? arch()],
    ['os.version', release()],
    ['os.tmpdir', tmpdir()],
    ['user.name', tryOrNull(() => userInfo().username) ?? String(process.getuid?.() ?? 'unknown')],
    ['user.home', tryOrNull(homedir) ?? 'unknown'],
    ['user.dir', process.cwd()],
    ['os.memory.free', formatMebibytes(heap.total_heap_size - heap.used_heap_size)],
    ['os.memory.max', formatMebibytes(heap.heap_size_limit)],
    ['os.memory.total', formatMebibytes(heap.total_heap_size)],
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
