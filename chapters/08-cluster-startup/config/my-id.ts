/** Reads a server's ID from the first line of the `myid` file in its data directory. */
import type { Disk } from '#00-introduction/world.js';
import { ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import { parseServerId, SERVER_ID_FORMAT } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { MEMBERSHIP_FILE } from '#25-production-ensemble/reconfig/membership-file.js';
import { isMissingFile } from '#runtime/missing-file.js';

/**
 * @param sourceName the name of the server list in error messages, such as `zoo.cfg`
 * @throws {ConfigError} if the file is missing, or the ID is malformed or not in the server list
 */
export function readMyId(disk: Disk, dataDir: string, quorum: QuorumVerifier, sourceName: string): ServerId {
  const path = `${dataDir}/myid`;
  const [line = ''] = readText(disk, path).split(/\r\n|\r|\n/);
  const id = parseServerId(line.trim());
  if (id === null) throw new ConfigError(`${path}, line 1 is ${quoteValue(line)}, but must be ${SERVER_ID_FORMAT}`);
  if (quorum.allMembers.has(id)) return id;
  const configuredServers = [...quorum.allMembers.keys()].map((other) => `server.${other}`).join(', ');
  const advice = sourceName.endsWith(MEMBERSHIP_FILE)
    ? '. A reconfig removed this server; to add it again, list the current members and itself in zoo.cfg, and delete that file'
    : '';
  throw new ConfigError(
    `${path}, line 1 is ${quoteValue(line)}, but ${sourceName} has no server.${id}; it has ${configuredServers}${advice}`,
  );
}

function readText(disk: Disk, path: string): string {
  try {
    return disk.readFile(path).toString('latin1');
  } catch (error) {
    if (!isMissingFile(error)) throw error;
    throw new ConfigError(`${path} is missing: create it with this server's ID, such as 1 for server.1`);
  }
}
