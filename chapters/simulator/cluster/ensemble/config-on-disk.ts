/**
 * A zoo.cfg on the disk of a simulated member, and what belongs to it. Where clients may change the ensemble it has to be read
 * from there at each start: what this server has agreed to outlives its process.
 */
import { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { decodeConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { type PeerConfiguration, readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { formatQuorumServer } from '#14-leader-election/quorum-server.js';
import { replaceFile } from '#runtime/atomic-file.js';

const ZOO_CFG = '/conf/zoo.cfg';

/**
 * @param initial what the member begins with; of what clients can't change it counts at each start
 * @throws {ConfigError | DiskError} no server can start with what is there
 */
export function loadConfigurationFromDisk(disk: Disk, initial: PeerConfiguration): PeerConfiguration {
  if (!disk.exists(ZOO_CFG)) writeInitialConfig(disk, initial);
  const file = { name: ZOO_CFG, text: decodeConfigFile(disk.readFile(ZOO_CFG)) };
  rejoinAsObserver(disk, file.text, initial);
  const loaded = readConfiguration({ file }, { disk, absolutePath: (path) => path });
  if (loaded.kind !== 'peer') throw new Error("a simulated member can't run alone");
  const { quorum, lastSeenQuorum, configFile, server } = loaded;
  const { clientPort, clientPortAddress } = server;
  return {
    ...initial,
    quorum,
    lastSeenQuorum,
    configFile,
    server: { ...initial.server, clientPort, clientPortAddress },
  };
}

/** @param initial zoo.cfg comes last: with it, all is there */
export function writeInitialConfig(disk: Disk, { myId, quorum, server, peer }: PeerConfiguration): void {
  const [version, ...servers] = quorum.toText().split('\n').reverse() as [string, ...string[]];
  const dynamic = `${ZOO_CFG}.dynamic.${hex(BigInt(`0x${version.replace('version=', '')}`))}`;
  const lines = [
    `dataDir=${server.dataDir}`,
    `clientPort=${server.clientPort}`,
    `initLimit=${peer.initLimitTicks}`,
    `syncLimit=${peer.syncLimitTicks}`,
    `standaloneEnabled=${peer.standaloneEnabled}`,
    'reconfigEnabled=true',
    `dynamicConfigFile=${dynamic}`,
  ];
  for (const directory of [server.dataDir, '/conf']) disk.makeDirectories(directory);
  disk.syncDirectory('/');
  replaceFile(disk, `${server.dataDir}/myid`, Buffer.from(`${myId}`));
  replaceFile(disk, dynamic, Buffer.from(servers.reverse().join('\n')));
  replaceFile(disk, ZOO_CFG, Buffer.from(lines.join('\n')));
}

/**
 * A server that had to go does not start again by itself: its list does not name it. Here somebody adds it, as one that observes,
 * so that it can follow and wait for what others decide.
 */
function rejoinAsObserver(disk: Disk, zooCfg: string, { myId, quorum }: PeerConfiguration): void {
  const [, dynamic = ''] = /^dynamicConfigFile=(.*)$/m.exec(zooCfg) ?? [];
  const list = decodeConfigFile(disk.readFile(dynamic));
  const self = quorum.allMembers.get(myId);
  if (!self || list.includes(`server.${myId}=`)) return;
  const line = `server.${myId}=${formatQuorumServer({ ...self, role: 'observer' })}`;
  replaceFile(disk, dynamic, Buffer.from(`${list.trimEnd()}\n${line}\n`));
}
