/** How long the tools for data files take, ours beside those of Apache ZooKeeper that do the same. */
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { sortLogNames, sortSnapshotNames } from '#20-data-files/file-names.js';
import { javaBinary, zookeeperJar } from '#testing/peers/peers.node.js';
import { repository } from '../repository.node.js';
import type { ServerKind, ToolResult } from '../results.js';

/** @param folder with a snapshot and a log */
export function measureTools(kind: ServerKind, folder: string): Record<string, ToolResult> {
  const names = readdirSync(folder);
  const log = join(folder, sortLogNames(names).at(-1)?.name ?? '');
  const snapshot = join(folder, sortSnapshotNames(names)[0]?.name ?? '');
  const ours = [process.execPath, join(repository, 'dist/zoowalk.js'), 'files'];
  const apache = [javaBinary, '-Xmx4g', '-cp', zookeeperJar];
  const server = 'org.apache.zookeeper.server';
  if (kind === 'apache') {
    return {
      'files log': timed([...apache, `${server}.persistence.TxnLogToolkit`, log]),
      'files snapshot': timed([...apache, `${server}.SnapshotFormatter`, snapshot]),
    };
  }
  return {
    'files log': timed([...ours, 'log', log]),
    'files snapshot': timed([...ours, 'snapshot', snapshot]),
    'files check': timed([...ours, 'check', dirname(folder)]),
  };
}

/** What it prints is thrown away. */
function timed(command: readonly string[]): ToolResult {
  const script = 'TIMEFORMAT="%R %U %S"; time "$@" > /dev/null';
  const { stderr, status } = spawnSync('bash', ['-c', script, 'bash', ...command], { encoding: 'utf8' });
  const times = /([\d.]+) ([\d.]+) ([\d.]+)\n$/.exec(stderr);
  if (status !== 0 || times === null) throw new Error(`${command.join(' ')} failed: ${stderr}`);
  const [seconds, userSeconds, systemSeconds] = times.slice(1).map(Number) as [number, number, number];
  return { seconds, cpuSeconds: userSeconds + systemSeconds };
}
