/**
 * The folder of a local ensemble. Each member has one of its own there, with which any ZooKeeper can be this member:
 *
 *     zoowalk-ensemble/2/zoo.cfg     zkServer.sh start-foreground zoowalk-ensemble/2/zoo.cfg
 *     zoowalk-ensemble/2/data/       with the file myid
 *     zoowalk-ensemble/2/server.log
 */

import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';

export const HOST = '127.0.0.1';

export interface MemberPorts {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
  /** Of its admin server. Not there: it has none. */
  readonly admin?: number;
}

export interface MemberLayout {
  readonly id: number;
  readonly clientPort: number;
  readonly configFile: string;
  readonly dataDir: string;
  readonly logFile: string;
}

/** Few enough time for people who look on; a slow machine still has enough. */
const TIMING_DEFAULTS = { tickTime: '1000', initLimit: '20', syncLimit: '10', maxSessionTimeout: '40000' };

const DEFAULT_METRICS_PORT = '7000';

/**
 * Makes the folders of all members, or takes those that are there, and writes their configuration.
 * @param dir an absolute path
 * @param config keys of zoo.cfg for all of them
 * @throws {ConfigError} there are data of more members, or of fewer: a majority would not know what the old one has written
 */
export function createEnsembleLayout(
  dir: string,
  ports: readonly MemberPorts[],
  config: Readonly<Record<string, string>>,
): MemberLayout[] {
  const existingCount = existsSync(dir) ? readdirSync(dir).filter((name) => /^\d+$/.test(name)).length : 0;
  if (existingCount !== 0 && existingCount !== ports.length) {
    throw new ConfigError(
      `${dir} has the data of ${existingCount} members, not of ${ports.length}: start ${existingCount}, or choose another folder`,
    );
  }
  const servers = ports.map(({ quorum, election, client }, index) => {
    return [`server.${index + 1}`, `${HOST}:${quorum}:${election};${HOST}:${client}`] as const;
  });
  return ports.map(({ client: clientPort, admin }, index) => {
    const id = index + 1;
    const memberDir = join(dir, String(id));
    const [configFile, dataDir, logFile] = [
      join(memberDir, 'zoo.cfg'),
      join(memberDir, 'data'),
      join(memberDir, 'server.log'),
    ];
    const lines = {
      ...TIMING_DEFAULTS,
      '4lw.commands.whitelist': '*',
      ...(admin === undefined
        ? { 'admin.enableServer': String('admin.serverPort' in config) }
        : { 'admin.serverPort': String(admin), 'admin.serverAddress': HOST }),
      ...config,
      ...httpAddresses(config, index),
      clientPortAddress: HOST,
      clientPort: String(clientPort),
      dataDir,
      ...Object.fromEntries(servers),
    };
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, 'myid'), `${id}\n`);
    writeFileSync(configFile, formatProperties(lines));
    return { id, clientPort, configFile, dataDir, logFile };
  });
}

/** They share a machine: a port for HTTP that is asked for is that of the first member, and the others have the next ones. */
function httpAddresses(config: Readonly<Record<string, string>>, index: number): Record<string, string> {
  const address = (hostKey: string, portKey: string, basePort: string): Record<string, string> => ({
    [hostKey]: config[hostKey] ?? HOST,
    // 0 is any port, and what is no number is for the member to refuse.
    [portKey]: Number(basePort) > 0 ? String(Number(basePort) + index) : basePort,
  });
  const { 'admin.serverPort': admin, 'metricsProvider.httpPort': metrics = DEFAULT_METRICS_PORT } = config;
  return {
    ...(admin && address('admin.serverAddress', 'admin.serverPort', admin)),
    ...(config['metricsProvider.className'] &&
      address('metricsProvider.httpHost', 'metricsProvider.httpPort', metrics)),
  };
}
