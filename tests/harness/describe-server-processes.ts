/**
 * A variant of `describeServers` that runs each server as a separate process, so that tests can kill and restart it.
 */

import { describeServers, type ServerUnderTest } from '#tests/harness/describe-servers.js';
import { type ApacheServer, startApacheServer } from '#tests/peers/apache-server.node.js';
import { startZoowalkProcess, type ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

export type ServerProcess = ZoowalkProcess | ApacheServer;

export interface ServerProcessOptions {
  /** The client port. Default: a free port. */
  readonly port?: number;
  /** If given, the directory is not deleted afterward. */
  readonly dataDir?: string;
  /** zoo.cfg settings. */
  readonly config?: Readonly<Record<string, string>>;
}

export interface ServerLauncher extends Pick<ServerUnderTest, 'name' | 'release' | 'version' | 'has'> {
  /** Starts a server and waits until it serves clients. Use `await using`. */
  start(options?: ServerProcessOptions): Promise<ServerProcess>;
}

/** Declares the tests once per server, with the server's name in the title. */
export function describeServerProcesses(title: string, tests: (server: ServerLauncher) => void): void {
  describeServers(title, ({ name, release, version, has }) => {
    tests({ name, release, version, has, start: name === 'apache' ? startApacheServer : startZoowalkProcess });
  });
}
