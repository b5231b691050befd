/**
 * The zoo.cfg and related files on the disk of a simulated member. With reconfiguration enabled, they must be read at
 * every start, because a configuration that the server has accepted outlives its process.
 */
import { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { decodeConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { type PeerConfiguration, readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { formatQuorumServer } from '#14-leader-election/servers/quorum-server.js';
import { replaceFile } from '#runtime/atomic-file.js';

export const ZOO_CFG = '/conf/zoo.cfg';
const ORACLE_FILE = '/conf/oracle';

/**
 * @param initial the configuration for the first start; its static settings apply to every start
 * @throws {ConfigError | DiskError} if the files on disk do not allow a server to start
 */
export function loadConfigurationFromDisk(disk: Disk, initial: PeerConfiguration): PeerConfiguration {
  if (!disk.exists(ZOO_CFG)) writeInitialConfig(disk, initial);
  const file = { name: ZOO_CFG, text: decodeConfigFile(disk.readFile(ZOO_CFG)) };
  rejoinAsObserver(disk, file.text, initial);
  const loaded = readConfiguration({ file }, { disk, absolutePath: (path) => path });
  if (loaded.kind !== 'peer') throw new Error('a simulated member cannot run in standalone mode');
  const { quorum, quorumOptions, lastSeenQuorum, membershipSource, configFile, server } = loaded;
  const { clientPort, clientPortAddress } = server;
  return {
    ...initial,
    quorum,
    quorumOptions,
    lastSeenQuorum,
    membershipSource,
    configFile,
    server: { ...initial.server, clientPort, clientPortAddress },
  };
}

/** Writes zoo.cfg last, so that its presence implies that the other files exist. */
export function writeInitialConfig(disk: Disk, { myId, quorum, quorumOptions, server, peer }: PeerConfiguration): void {
  const [version, ...servers] = quorum.toText().split('\n').reverse() as [string, ...string[]];
  const dynamic = `${ZOO_CFG}.dynamic.${hex(BigInt(`0x${version.replace('version=', '')}`))}`;
  const lines = [
    `dataDir=${server.dataDir}`,
    `clientPort=${server.clientPort}`,
    `initLimit=${peer.initLimitTicks}`,
    `syncLimit=${peer.syncLimitTicks}`,
    `standaloneEnabled=${peer.standaloneEnabled}`,
    'reconfigEnabled=true',
    ...(quorumOptions.askOracle ? [`oraclePath=${ORACLE_FILE}`] : []),
    `dynamicConfigFile=${dynamic}`,
  ];
  for (const directory of [server.dataDir, '/conf']) disk.makeDirectories(directory);
  disk.syncDirectory('/');
  replaceFile(disk, `${server.dataDir}/myid`, Buffer.from(`${myId}`));
  if (quorumOptions.askOracle?.()) replaceFile(disk, ORACLE_FILE, Buffer.from('1'));
  replaceFile(disk, dynamic, Buffer.from(servers.reverse().join('\n')));
  replaceFile(disk, ZOO_CFG, Buffer.from(lines.join('\n')));
}

/**
 * A removed server cannot restart if it has rewritten its dynamic file. This acts as the operator and adds it
 * back as an observer, so that it can follow the leader and wait for a later reconfiguration.
 */
function rejoinAsObserver(disk: Disk, zooCfg: string, { myId, quorum }: PeerConfiguration): void {
  const self = quorum.allMembers.get(myId);
  if (!self) return;
  const line = `server.${myId}=${formatQuorumServer({ ...self, role: 'observer' })}`;
  const [, dynamic = ''] = /^dynamicConfigFile=(.*)$/m.exec(zooCfg) ?? [];
  const list = decodeConfigFile(disk.readFile(dynamic));
  if (!list.includes(`server.${myId}=`)) replaceFile(disk, dynamic, Buffer.from(`${list.trimEnd()}\n${line}\n`));
}
