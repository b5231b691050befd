/** Platform differences that tests must handle on macOS and Windows. */
import { mkdtempSync, realpathSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { absolutePath } from '#runtime/node/real-disk.node.js';

/** Only Linux has /dev/full, and loopback addresses other than 127.0.0.1 on every machine. */
export const isLinux: boolean = process.platform === 'linux';

/** Windows has no permission bits and no bash, and a process there cannot handle a signal from another process. */
export const isWindows: boolean = process.platform === 'win32';

/** A container often lacks `::1`, although a server in it can listen on `::`. */
export const hasIpv6: boolean = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.address === '::1');

/** The exit status of a server that was sent SIGINT or SIGTERM. */
export const exitStatusAfter = (signal: NodeJS.Signals): { exitCode: number | null; signal: NodeJS.Signals | null } =>
  isWindows ? { exitCode: null, signal } : { exitCode: 0, signal: null };

/** Like `join`, but with the forward slashes that the server uses in its messages. */
export const diskPath = (...parts: string[]): string => absolutePath(join(...parts));

/** Creates a temporary directory and returns its path as the server would report it. The caller removes it. */
export const temporaryDirectory = (prefix: string): string =>
  diskPath(realpathSync(mkdtempSync(join(tmpdir(), prefix))));
