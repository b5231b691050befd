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
import { localAddress } from '#07-standalone-startup/config/value-types.js';
import { formatAddress, LOCALHOST } from '#runtime/network-error.js';
import { freePort } from '#runtime/node/free-port.node.js';

const HOST = '127.0.0.1';

export interface MemberPorts {
  readonly client: number;
  readonly quorum: number;
  readonly election: number;
  /** The admin server's port. If absent, the admin server is off unless the configuration enables it. */
  readonly admin?: number;
}

export interface MemberLayout {
  readonly id: number;
  /** The address at which local clients can reach the member. */
  readonly clientHost: string;
  readonly clientPort: number;
  readonly configFile: string;
  readonly dataDir: string;
  readonly logFile: string;
}

/** Short enough to watch a failover, and long enough for a slow machine. */
const TIMING_DEFAULTS = { tickTime: '1000', initLimit: '20', syncLimit: '10', maxSessionTimeout: '40000' };

const DEFAULT_METRICS_PORT = 7000;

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
  const host = (localAddress.parse(config.clientPortAddress ?? '') ?? LOCALHOST) || '0.0.0.0';
  const clientHost = [LOCALHOST, '0.0.0.0'].includes(host) ? HOST : host;
  const servers = ports.map(({ quorum, election, client }, index) => {
    const role = observerIds.includes(index + 1) ? ':observer' : '';
    return [
      `server.${index + 1}`,
      `${HOST}:${quorum}:${election}${role};${formatAddress({ host, port: client })}`,
    ] as const;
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
      'admin.enableServer': String(admin !== undefined || 'admin.serverPort' in config),
      'admin.serverAddress': host,
      ...(admin !== undefined && { 'admin.serverPort': String(admin) }),
      ...(config.secureClientPort && { secureClientPortAddress: LOCALHOST }),
      ...(config['metricsProvider.className'] && {
        'metricsProvider.httpHost': LOCALHOST,
        'metricsProvider.httpPort': String(DEFAULT_METRICS_PORT + index),
      }),
      ...config,
      ...consecutivePorts(config, index),
      clientPortAddress: host,
      clientPort: String(clientPort),
      dataDir,
      ...(config.dataLogDir && { dataLogDir: join(config.dataLogDir, String(id)) }),
      ...Object.fromEntries(servers),
    };
    mkdirSync(dataDir, { recursive: true, mode: 0o700 });
    writeFileSync(join(dataDir, 'myid'), `${id}\n`);
    writeFileSync(configFile, formatProperties(lines));
    return { id, clientHost, clientPort, configFile, dataDir, logFile };
  });
}

/** The members share a machine, so the first gets each configured port and the others get the following ports. */
function consecutivePorts(config: Readonly<Record<string, string>>, index: number): Record<string, string> {
  // Leave 0, which means any port, and invalid values, which the member will reject.
  const keys = ['secureClientPort', 'admin.serverPort', 'metricsProvider.httpPort'].filter(
    (key) => Number(config[key]) > 0,
  );
  return Object.fromEntries(keys.map((key) => [key, String(Number(config[key]) + index)]));
}
