/** Times the data file tools: `zoowalk files` and its counterparts in Apache ZooKeeper. */
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { classPathOptions } from '#tests/peers/java.node.js';
import { javaBinary } from '#tests/peers/peers.node.js';
import type { ToolResult } from '../results.js';
import { type Competitor, isApache, type Program, programOf } from '../servers/competitors.node.js';

/** @param dir a directory that contains a snapshot and a log */
export function measureTools(kind: Competitor, dir: string): Record<string, ToolResult> {
  const names = readdirSync(dir);
  const log = join(dir, sortLogNames(names).at(-1)?.name ?? '');
  const snapshot = join(dir, sortSnapshotNames(names)[0]?.name ?? '');
  const { nodePath, bundle } = programOf(kind);
  const ours = [nodePath, bundle, 'files'];
  const apache = [javaBinary, '-Xmx4g', ...classPathOptions()];
  const server = 'org.apache.zookeeper.server';
  if (isApache(kind)) {
    return {
      'files log': timeCommand([...apache, `${server}.persistence.TxnLogToolkit`, log]),
      'files snapshot': timeCommand([...apache, `${server}.SnapshotFormatter`, snapshot]),
    };
  }
  // An early revision has no data file tools, and the report leaves its cells empty.
  if (typeof kind !== 'string' && !hasFilesCommand(kind)) return {};
  return {
    'files log': timeCommand([...ours, 'log', log]),
    'files snapshot': timeCommand([...ours, 'snapshot', snapshot]),
    'files check': timeCommand([...ours, 'check', dirname(dir)]),
  };
}

function hasFilesCommand({ nodePath, bundle }: Program): boolean {
  return /^\s+files\b/m.test(spawnSync(nodePath, [bundle, '--help'], { encoding: 'utf8' }).stdout);
}

/** Discards the command's output. */
function timeCommand(command: readonly string[]): ToolResult {
  const script = 'TIMEFORMAT="%R %U %S"; time "$@" > /dev/null';
  const { stderr, status } = spawnSync('bash', ['-c', script, 'bash', ...command], { encoding: 'utf8' });
  const times = /([\d.]+) ([\d.]+) ([\d.]+)\n$/.exec(stderr);
  if (status !== 0 || times === null) throw new Error(`${command.join(' ')} failed: ${stderr}`);
  const [seconds, userSeconds, systemSeconds] = times.slice(1).map(Number) as [number, number, number];
  return { seconds, cpuSeconds: userSeconds + systemSeconds };
}
