/** Locates zkCli.sh, Apache ZooKeeper's shell. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const SCRIPT_NAME = 'zkCli.sh';
/** The default is where Debian's `zookeeper` package installs it, outside PATH. */
const FALLBACK_PATH = join(process.env.ZOOWALK_APACHE_HOME || '/usr/share/zookeeper', 'bin', SCRIPT_NAME);

/** @returns the bare name if it is in PATH, otherwise its full path; null if it is not installed */
export function findZkCli(searchPath = process.env.PATH ?? '', fallbackPath = FALLBACK_PATH): string | null {
  const isInPath = searchPath.split(delimiter).some((dir) => dir !== '' && existsSync(join(dir, SCRIPT_NAME)));
  if (isInPath) return SCRIPT_NAME;
  return existsSync(fallbackPath) ? fallbackPath : null;
}
