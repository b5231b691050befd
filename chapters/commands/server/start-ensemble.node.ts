/**
 * Several servers that are one ZooKeeper, for tests of what programs do when a server is lost:
 *
 *     await using zoo = await startEnsemble(3);
 *     const client = await connect(zoo.connectString);
 *     await (await zoo.leader()).kill();
 *
 * Each member is a process, so it dies as servers do.
 */

import { type ConfigValue, checkOptions, toConfigProperties } from '#07-standalone-startup/config/embedded-config.js';
import { expireSession, type SessionOwner } from '#10-client-cnxn/session/expire-session.node.js';
import { createEnsembleLayout, HOST, type MemberPorts } from '#commands/server/ensemble/ensemble-layout.node.js';
import { LocalEnsemble } from '#commands/server/ensemble/local-ensemble.node.js';
import type { LocalMember } from '#commands/server/ensemble/local-member.node.js';
import { withCallerStack } from '#runtime/caller-stack.js';
import { markServerClosed, markServerStarted } from '#runtime/node/closed-servers.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { anything, integerInRange, type OptionSchema, type OptionValidator } from '#runtime/option-validation.js';

export interface StartEnsembleOptions {
  /**
   * The folder for the data of all members, kept afterwards. Default: a new folder that is removed at the end; since nobody
   * can read it later, writes are then not synced to the disk (`forceSync=no`).
   */
  readonly dataDir?: string;
  /** Keys of zoo.cfg, for all members. `admin.serverPort` and `metricsProvider.httpPort` are the first one's; others have the next ones. */
  readonly config?: Readonly<Record<string, ConfigValue>>;
}

const directoryOption: OptionValidator = {
  expected: 'the path of a folder',
  matches: (value) => typeof value === 'string' && value !== '',
};
const OPTIONS: OptionSchema<StartEnsembleOptions> = { dataDir: directoryOption, config: anything };
/** Of one member, `startServer` is the better one; more than nine are no test. */
const COUNT = integerInRange(2, 9);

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
  const config = toConfigProperties(options.config ?? {});
  const isTemporary = options.dataDir === undefined;
  const dataDir = options.dataDir === undefined ? createTempDirectory() : absolutePath(options.dataDir);
  const layouts = createEnsembleLayout(dataDir, await allocatePorts(count), {
    ...(isTemporary ? { forceSync: 'no' } : {}),
    ...config,
  });
  const ensemble = new LocalEnsemble(layouts);
  const members = ensemble.members.map(toRunningMember);
  const leader = async (): Promise<RunningMember> => members[(await ensemble.leader()).layout.id - 1] as RunningMember;
  const addresses = layouts.map(({ clientPort }) => ({ host: HOST, port: clientPort }));
  addresses.forEach(markServerStarted);
  const close = async (): Promise<void> => {
    addresses.forEach(markServerClosed);
    await ensemble.stop(isTemporary ? 'SIGKILL' : 'SIGTERM');
    removeTempDirectory(dataDir);
  };
  try {
    await withCallerStack(() => ensemble.start().then(leader));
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
    expireSession: (client) => withCallerStack(() => expireSession(connectString, client)),
    close,
    [Symbol.asyncDispose]: close,
  };
}

async function allocatePorts(count: number): Promise<MemberPorts[]> {
  const ports: MemberPorts[] = [];
  for (let i = 0; i < count; i++) {
    ports.push({ client: await freePort(), quorum: await freePort(), election: await freePort() });
  }
  return ports;
}

function toRunningMember(member: LocalMember): RunningMember {
  const { id, clientPort } = member.layout;
  return {
    id,
    connectString: `${HOST}:${clientPort}`,
    get pid() {
      return member.pid;
    },
    kill: () => member.kill(),
    restart: () => member.start(),
    cutOff: () => member.sendCommand('partition'),
    heal: () => member.sendCommand('heal'),
    dropClients: () => member.sendCommand('drop clients'),
  };
}
