/** What the tests check of every deployment: its sockets, and that the wiretaps agree with the servers. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { Deployment } from '#tests/case-studies/deployment.node.js';
import { readMetric } from '#tests/clients/four-letter-word.node.js';

/** Returns the distinct local and remote addresses of the running JVMs' sockets, without ports. Linux only. */
export function socketAddresses({ processes }: Deployment): string[] {
  const addresses = processes
    .filter(({ isRunning }) => isRunning)
    .flatMap(({ pid }) => {
      const files = new Set(readdirSync(`/proc/${pid}/fd`).map((fd) => linkTarget(`/proc/${pid}/fd/${fd}`)));
      const tables = readdirSync(`/proc/${pid}/net`).filter((name) => /^(?:tcp|udp)6?$/.test(name));
      const rows = tables.flatMap((name) => readFileSync(`/proc/${pid}/net/${name}`, 'utf8').split('\n'));
      return rows.flatMap((row) => {
        const [, local = '', remote = '', , , , , , , inode] = row.trim().split(/ +/);
        // A listening socket has the remote port 0.
        return files.has(`socket:[${inode}]`) ? [local, ...(remote.endsWith(':0000') ? [] : [remote])] : [];
      });
    });
  return [...new Set(addresses.map(formatAddress))];
}

/** Waits until the wiretaps have as many watches as the servers report, and returns that number. */
export async function agreedWatchCount(deployment: Deployment): Promise<number> {
  const tappedCount = (): number => deployment.processes.flatMap(({ tap }) => tap.watches).length;
  await deployment.until('the wiretaps count as many watches as mntr', async () => {
    const ports = deployment.ensemble.members.map(({ connectString }) => Number(connectString.split(':')[1]));
    const counts = await Promise.all(ports.map((port) => readMetric(port, 'zk_watch_count')));
    return counts.reduce((sum, count) => sum + count) === tappedCount();
  });
  return tappedCount();
}

/** The file may have been closed since it was listed. */
function linkTarget(path: string): string | null {
  try {
    return readlinkSync(path);
  } catch {
    return null;
  }
}

/** The kernel prints an address in hexadecimal, in little-endian order. */
function formatAddress(address: string): string {
  const bytes = address.split(':')[0]?.match(/../g) ?? [];
  return bytes
    .map((byte) => Number.parseInt(byte, 16))
    .reverse()
    .join('.');
}
