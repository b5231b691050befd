/**
 * The directory layout of a local ensemble. Each member has a subdirectory that Apache ZooKeeper can also run from:
 *
 *     zoowalk-ensemble/2/zoo.cfg     zkServer.sh start-foreground zoowalk-ensemble/2/zoo.cfg
 *     zoowalk-ensemble/2/data/       contains the myid file
 *     zoowalk-ensemble/2/server.log
 */

import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { freePort } from '#runtime/node/free-port.node.js';

export const HOST = '127.0.0.1';

export interface MemberPorts {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
  /** The admin server's port. If absent, the admin server is off unless the configuration enables it. */
  readonly admin?: number;
}

export interface MemberLayout {
  readonly id: number;
  readonly clientPort: number;
  readonly configFile: string;
  readonly dataDir: string;
  readonly logFile: string;
}

/** Short enough to watch a failover, and long enough for a slow machine. */
const TIMING_DEFAULTS = { tickTime: '1000', initLimit: '20', syncLimit: '10', maxSessionTimeout: '40000' };

const DEFAULT_METRICS_PORT = '7000';

/** Offsets from the client port that give the conventional 2181, 2888 and 3888, and 4888 for the admin server. */
const PORT_OFFSETS = { client: 0, quorum: 707, election: 1707, admin: 2707 };

/** @param firstPort the first member's client port, from which all other ports follow; 0 for any free ports */
export async function allocatePorts(count: number, firstPort: number, hasAdmin: boolean): Promise<MemberPorts[]> {
  const ports: MemberPorts[] = [];
  for (let index = 0; index < count; index++) {
    const next = async (kind: keyof MemberPorts): Promise<number> =>
      firstPort === 0 ? freePort() : firstPort + index + PORT_OFFSETS[kind];
    ports.push({
      client: await next('client'),
      quorum: await next('quorum'),
      election: await next('election'),
      ...(hasAdmin && { admin: await next('admin') }),
    });
  }
  return ports;
}

/**
 * Creates or reuses the members' directories, and writes their configuration.
 * @param dir an absolute path
 * @param config zoo.cfg keys for all members
 * @throws {ConfigError} if the directory holds an ensemble of a different size, whose writes a new quorum might not
 * have
 */
export function createEnsembleLayout(
  dir: string,
  ports: readonly MemberPorts[],
  config: Readonly<Record<string, string>>,
  observerIds: readonly number[] = [],
): MemberLayout[] {
  const unknownId = observerIds.find((id) => id > ports.length);
  if (unknownId !== undefined) throw new ConfigError(`observer ${unknownId} is not one of the ${ports.length} servers`);
  const existingCount = existsSync(dir) ? readdirSync(dir).filter((name) => /^\d+$/.test(name)).length : 0;
  if (existingCount !== 0 && existingCount !== ports.length) {
    throw new ConfigError(
      `${dir} holds the data of a ${existingCount}-member ensemble and cannot be used for ${ports.length}; start ${existingCount} members or choose a different directory`,
    );
  }
  const servers = ports.map(({ quorum, election, client }, index) => {
    const role = observerIds.includes(index + 1) ? ':observer' : '';
    return [`server.${index + 1}`, `${HOST}:${quorum}:${election}${role};${HOST}:${client}`] as const;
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
      ...(config.dataLogDir && { dataLogDir: join(config.dataLogDir, String(id)) }),
      ...Object.fromEntries(servers),
    };
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, 'myid'), `${id}\n`);
    writeFileSync(configFile, formatProperties(lines));
    return { id, clientPort, configFile, dataDir, logFile };
  });
}

/** The members share a machine, so the first gets each configured HTTP port and the others get the following ports. */
function httpAddresses(config: Readonly<Record<string, string>>, index: number): Record<string, string> {
  const address = (hostKey: string, portKey: string, basePort: string): Record<string, string> => ({
    [hostKey]: config[hostKey] ?? HOST,
    // Pass through 0, which means any port, and invalid values, which the member will reject.
    [portKey]: Number(basePort) > 0 ? String(Number(basePort) + index) : basePort,
  });
  const { 'admin.serverPort': admin, 'metricsProvider.httpPort': metrics = DEFAULT_METRICS_PORT } = config;
  return {
    ...(admin && address('admin.serverAddress', 'admin.serverPort', admin)),
    ...(config['metricsProvider.className'] &&
      address('metricsProvider.httpHost', 'metricsProvider.httpPort', metrics)),
  };
}
