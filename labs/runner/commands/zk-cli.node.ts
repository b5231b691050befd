/** Locates zkCli.sh, Apache ZooKeeper's shell. */
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const SCRIPT_NAME = 'zkCli.sh';
/** Debian's `zookeeper` package installs it here, outside PATH. */
const DEBIAN_PATH = '/usr/share/zookeeper/bin/zkCli.sh';

/** @returns the bare name if it is in PATH, otherwise its full path; null if it is not installed */
export function findZkCli(searchPath = process.env.PATH ?? '', debianPath = DEBIAN_PATH): string | null {
  const isInPath = searchPath.split(delimiter).some((dir) => dir !== '' && existsSync(join(dir, SCRIPT_NAME)));
  if (isInPath) return SCRIPT_NAME;
  return existsSync(debianPath) ? debianPath : null;
}
