/**
 * `startEnsemble`: runs a local ensemble, for testing how applications handle server failures.
 *
 *     await using zoo = await startEnsemble(3);
 *     const client = await connect(zoo.connectString);
 *     await (await zoo.leader()).kill();
 *
 * Each member is a separate process, so killing one is a real crash.
 */

import { type ConfigValue, checkOptions, toConfigProperties } from '#07-standalone-startup/config/embedded-config.js';
import type { MemberCommand } from '#08-cluster-startup/status/member-status.js';
import { allocatePorts, createEnsembleLayout } from '#commands/server/ensemble/ensemble-layout.node.js';
import { memberState } from '#commands/server/ensemble/ensemble-table.js';
import { LocalEnsemble } from '#commands/server/ensemble/local-ensemble.node.js';
import type { LocalMember } from '#commands/server/ensemble/local-member.node.js';
import { expireSession, type SessionOwner } from '#commands/server/expire-session.node.js';
import type { EnsembleStatus } from '#commands/server/status.js';
import { withCallerStack } from '#runtime/caller-stack.js';
import { formatAddress } from '#runtime/network-error.js';
import { markServerClosed, markServerStarted } from '#runtime/node/closed-servers.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { restoreNextTick } from '#runtime/node/real-timers.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { anything, integerInRange, type OptionSchema, type OptionValidator } from '#runtime/option-validation.js';

export interface StartEnsembleOptions {
  /**
   * The parent directory for all members' data, which is kept after `close`. Default: a temporary directory that
   * `close` removes, with fsync disabled (`forceSync=no`).
   */
  readonly dataDir?: string;
  /**
   * zoo.cfg keys for all members. `secureClientPort`, `admin.serverPort` and `metricsProvider.httpPort` apply to the
   * first member, and the others use the following ports.
   */
  readonly config?: Readonly<Record<string, ConfigValue>>;
}

const directoryOption: OptionValidator = {
  expected: 'a directory path',
  matches: (value) => typeof value === 'string' && value !== '',
};
const OPTIONS: OptionSchema<StartEnsembleOptions> = { dataDir: directoryOption, config: anything };
/** For a single server, use `startServer`. Tests have no need for more than nine. */
const COUNT = integerInRange(2, 9);

export interface RunningEnsemble {
  readonly members: readonly RunningMember[];
  /** The connect string that lists all members. */
  readonly connectString: string;
  /** An absolute path. */
  readonly dataDir: string;
  /**
   * Waits until a leader is elected and all running, unpartitioned members follow it.
   * @throws {Error} (as a rejection) if those members are too few for a quorum
   */
  leader(): Promise<RunningMember>;
  /**
   * Expires a client's session as if it had timed out. Its ephemeral nodes are deleted, and the client learns of the
   * expiry when it reconnects.
   * @param client a client from `connect`, or the session ID of another library's client
   * @throws {Error} (as a rejection) if the running, unpartitioned members are too few for a quorum
   */
  expireSession(client: SessionOwner | bigint): Promise<void>;
  /** Reports the current state of every member. It does not wait for a leader. */
  status(): Promise<EnsembleStatus>;
  /** Stops all members, and removes the data directory if it is temporary. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface RunningMember {
  /** The server ID, starting at 1. */
  readonly id: number;
  /** `host:port`, for connecting to this member only. */
  readonly connectString: string;
  /** Null while the member is not running. */
  readonly pid: number | null;
  /** Kills the process with SIGKILL. Its data is kept. */
  kill(): Promise<void>;
  /** Restarts a killed member with its existing data. */
  restart(): Promise<void>;
  /**
   * Partitions the member from the others by closing its connections to them and blocking new ones. Clients can still
   * reach it.
   */
  isolate(): Promise<void>;
  /** Undoes `isolate`. */
  heal(): Promise<void>;
  /** Closes all client connections. The clients may reconnect immediately, to this member or another. */
  dropClients(): Promise<void>;
}

/**
 * Starts an ensemble and waits until all members are serving clients.
 * @param count the number of members, from 2 to 9. Default: 3
 * @throws {ConfigError} (as a rejection) if an option is invalid
 * @throws {Error} if a member fails to start, for example because of a zoo.cfg key or its directory; the message has
 * the reason
 */
export async function startEnsemble(count = 3, options: StartEnsembleOptions = {}): Promise<RunningEnsemble> {
  checkOptions('startEnsemble', { count }, { count: COUNT });
  checkOptions('startEnsemble', options, OPTIONS);
  restoreNextTick();
  return launchEnsemble(count, options, 0);
}

/**
 * `startEnsemble` with the additional settings of `zoowalk ensemble --test`.
 * @param firstPort the first member's client port, or 0 for any free ports
 */
export async function launchEnsemble(
  count: number,
  options: StartEnsembleOptions,
  firstPort: number,
  onLog?: (memberId: number, line: string) => void,
): Promise<RunningEnsemble> {
  const config = toConfigProperties(options.config ?? {});
  const isTemporary = options.dataDir === undefined;
  const dataDir = options.dataDir === undefined ? createTempDirectory() : absolutePath(options.dataDir);
  const layouts = createEnsembleLayout(dataDir, await allocatePorts(count, firstPort, false), {
    ...(isTemporary ? { forceSync: 'no' } : {}),
    ...config,
  });
  const ensemble = new LocalEnsemble(layouts, onLog);
  const members = ensemble.members.map(toRunningMember);
  const leader = async (): Promise<RunningMember> => members[(await ensemble.leader()).layout.id - 1] as RunningMember;
  const addresses = layouts.map(({ clientHost, clientPort }) => ({ host: clientHost, port: clientPort }));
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
    expireSession: (client) => withCallerStack(() => expireSession(client, (id) => ensemble.requestExpiry(id))),
    status: () => readStatus(ensemble),
    close,
    [Symbol.asyncDispose]: close,
  };
}

async function readStatus({ members }: LocalEnsemble): Promise<EnsembleStatus> {
  const reports = await Promise.all(members.map((member) => member.sendCommand('report')));
  // A partitioned member may still list sessions that have ended.
  const sessionIds = reports.flatMap((report) => (report?.isPartitioned ? [] : (report?.sessionIds ?? [])));
  const statuses = members.map(({ layout: { id }, pid, status }) => ({
    id,
    state: memberState({ pid, status }),
    isPartitioned: status?.isPartitioned ?? false,
    connections: status?.connections ?? 0,
    pid,
  }));
  const leader = statuses.find(({ state, isPartitioned }) => state === 'leader' && !isPartitioned)?.id ?? null;
  return { leader, members: statuses, sessionIds: [...new Set(sessionIds)] };
}

function toRunningMember(member: LocalMember): RunningMember {
  const { id, clientHost, clientPort } = member.layout;
  const send = async (command: MemberCommand): Promise<void> => void (await member.sendCommand(command));
  return {
    id,
    connectString: formatAddress({ host: clientHost, port: clientPort }),
    get pid() {
      return member.pid;
    },
    kill: () => member.kill(),
    restart: () => member.start(),
    isolate: () => send('partition'),
    heal: () => send('heal'),
    dropClients: () => send('drop clients'),
  };
}
