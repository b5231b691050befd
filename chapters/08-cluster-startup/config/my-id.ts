/** Reads a server's ID from the first line of the `myid` file in its data directory. */
import type { Disk } from '#00-introduction/world.js';
import { decodeConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import type { ServerList } from '#08-cluster-startup/config/server-list.js';
import { parseServerId, SERVER_ID_FORMAT } from '#14-leader-election/quorum-config.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { isMissingFile } from '#runtime/missing-file.js';

/** @throws {ConfigError} if the file is missing, or the ID is malformed or in no server list */
export function readMyId(disk: Disk, dataDir: string, { quorum, source }: ServerList): ServerId {
  const path = `${dataDir}/myid`;
  const [line = ''] = readText(disk, path).split(/\r\n|\r|\n/);
  const id = parseServerId(line.trim());
  if (id === null) throw new ConfigError(`${path}, line 1 is ${quoteValue(line)}, but must be ${SERVER_ID_FORMAT}`);
  const { listed, name } = source;
  // A server that only zoo.cfg lists has been removed. It runs without a vote until it is added again.
  if (quorum.allMembers.has(id) || listed.allMembers.has(id)) return id;
  const configuredServers = [...listed.allMembers.keys()].map((other) => `server.${other}`).join(', ');
  throw new ConfigError(
    `${path}, line 1 is ${quoteValue(line)}, but ${name} has no server.${id}; it has ${configuredServers}`,
  );
}

function readText(disk: Disk, path: string): string {
  try {
    return decodeConfigFile(disk.readFile(path));
  } catch (error) {
    if (!isMissingFile(error)) throw error;
    throw new ConfigError(`${path} is missing: create it with this server's ID, such as 1 for server.1`);
  }
}
