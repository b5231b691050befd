/**
 * Several servers that are one ZooKeeper, for tests of what programs do when a server is lost:
 *
 *     await using zoo = await startEnsemble(3);
 *     const client = await connect(zoo.connectString);
 *     await (await zoo.leader()).kill();
 *
 * Each member is a process, so it dies as servers do.
 */

import { type ConfigValue, checkOptions, configTexts } from '#07-standalone-startup/config/embedded-config.js';
import { expireSession, type SessionOwner } from '#10-client-cnxn/session/expire-session.node.js';
import { HOST, layOut, type MemberPorts } from '#commands/server/ensemble/ensemble-layout.node.js';
import { LocalEnsemble } from '#commands/server/ensemble/local-ensemble.node.js';
import type { LocalMember } from '#commands/server/ensemble/local-member.node.js';
import { withStackOfCaller } from '#runtime/caller-stack.js';
import { noteClosed, noteStarted } from '#runtime/node/closed-servers.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { makeThrowawayFolder, removeThrowawayFolder } from '#runtime/node/temp-directory.node.js';
import { anything, type OptionKind, type OptionTable, wholeNumber } from '#runtime/option-validation.js';

export interface StartEnsembleOptions {
  /**
   * The folder for the data of all members, kept afterwards. Default: a new folder that is removed at the end; since nobody
   * can read it later, writes are then not synced to the disk (`forceSync=no`).
   */
  readonly dataDir?: string;
  /** Keys of zoo.cfg, for all members. `admin.serverPort` and `metricsProvider.httpPort` are the first one's; others have the next ones. */
  readonly config?: Readonly<Record<string, ConfigValue>>;
}

const aFolder: OptionKind = {
  allowed: 'the path of a folder',
  matches: (value) => typeof value === 'string' && value !== '',
};
const OPTIONS: OptionTable<StartEnsembleOptions> = { dataDir: aFolder, config: anything };
/** Of one member, `startServer` is the better one; more than nine are no test. */
const COUNT = wholeNumber(2, 9);

export interface RunningEnsemble {
  readonly members: readonly RunningMember[];
  /** All members, for a client. */
  readonly connectString: string;
  /** An absolute path. */
  readonly dataDir: string;
  /**
   * Waits until one member leads, and all others that run and are not cut off follow it.
   * @throws {Error} (as a rejection) when these are no majority: they will have no leader
   */
  leader(): Promise<RunningMember>;
  /**
   * Ends the session of a client as if that had been silent for too long: its ephemeral nodes go, and it is told that it has
   * expired when it connects again.
   * @param client one of `connect`, or the id and the password of another library's
   */
  expireSession(client: SessionOwner): Promise<void>;
  /** Ends all members, and removes the data folder unless the caller named it. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface RunningMember {
  /** From 1. */
  readonly id: number;
  /** `host:port`, for a client that is to talk to this member. */
  readonly connectString: string;
  /** Null while it does not run. */
  readonly pid: number | null;
  /** Ends its process without a warning, as `kill -9` does. Its data stay. */
  kill(): Promise<void>;
  /** Starts a killed member with the data that it had. */
  restart(): Promise<void>;
  /** Breaks its connections to the other members, and keeps new ones from coming about. Clients still reach it. */
  cutOff(): Promise<void>;
  /** Undoes `cutOff`. */
  heal(): Promise<void>;
  /** Breaks the connections of its clients. Nothing keeps them from connecting again at once, to this member or another. */
  dropClients(): Promise<void>;
}

/**
 * Starts an ensemble, and waits until all members serve clients.
 * @param count how many members, from 2 to 9. Default: 3
 * @throws {ConfigError} (as a rejection) for an option that is not as it should be
 * @throws {Error} a member has not started, because of a key of zoo.cfg, or of its folder: the message says why
 */
export async function startEnsemble(count = 3, options: StartEnsembleOptions = {}): Promise<RunningEnsemble> {
  checkOptions('startEnsemble', { count }, { count: COUNT });
  checkOptions('startEnsemble', options, OPTIONS);
  const config = configTexts(options.config ?? {});
  const isThrowaway = options.dataDir === undefined;
  const dataDir = options.dataDir === undefined ? makeThrowawayFolder() : absolutePath(options.dataDir);
  const folders = layOut(dataDir, await freePorts(count), { ...(isThrowaway ? { forceSync: 'no' } : {}), ...config });
  const ensemble = new LocalEnsemble(folders);
  const members = ensemble.members.map(runningMember);
  const leader = async (): Promise<RunningMember> => members[(await ensemble.leader()).folder.id - 1] as RunningMember;
  const addresses = folders.map(({ clientPort }) => ({ host: HOST, port: clientPort }));
  addresses.forEach(noteStarted);
  const close = async (): Promise<void> => {
    addresses.forEach(noteClosed);
    await ensemble.end(isThrowaway ? 'SIGKILL' : 'SIGTERM');
    removeThrowawayFolder(dataDir);
  };
  try {
    await withStackOfCaller(() => ensemble.start().then(leader));
  } catch (error) {
    await close();
    throw error;
  }
  const connectString = members.map((member) => member.connectString).join(',');
  return {
    members,
    connectString,
    dataDir,
    leader,
    expireSession: (client) => withStackOfCaller(() => expireSession(connectString, client)),
    close,
    [Symbol.asyncDispose]: close,
  };
}

async function freePorts(count: number): Promise<MemberPorts[]> {
  const ports: MemberPorts[] = [];
  for (let i = 0; i < count; i++) {
    ports.push({ client: await freePort(), quorum: await freePort(), election: await freePort() });
  }
  return ports;
}

function runningMember(member: LocalMember): RunningMember {
  const { id, clientPort } = member.folder;
  return {
    id,
    connectString: `${HOST}:${clientPort}`,
    get pid() {
      return member.pid;
    },
    kill: () => member.kill(),
    restart: () => member.start(),
    cutOff: () => member.order('cut off'),
    heal: () => member.order('heal'),
    dropClients: () => member.order('drop clients'),
  };
}
