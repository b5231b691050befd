/**
 * Dispatch of four-letter words. A client sends four letters instead of a frame, and the server replies in plain text
 * and closes the connection. Operators use them through telnet or nc, and scripts use them as health checks.
 *
 * This file defines the server state that a command can see. The commands themselves are in chapter 26, and are passed
 * to the server as a table.
 *
 * @apache server.command.FourLetterCommands
 */
import type { Buffer } from 'node:buffer';
import type { Address, World } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { Watcher, WatchManager } from '#02-watch/watch-manager.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { CnxnOutput } from '#07-standalone-startup/connection/cnxn-output.js';
import type { CnxnStats } from '#07-standalone-startup/connection/cnxn-stats.js';
import type { ConnectionThrottle } from '#09-session-creation/connection-throttle.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { RequestChain } from '#12-request-processors/request-chain.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import type { Database } from '#32-storage/database.js';

/** Commands by name. */
export type FourLetterWords = ReadonlyMap<string, FourLetterWord>;

/**
 * @param server null while the server is not serving clients
 * @param argument the bytes that arrived with the word
 */
export type FourLetterWord = (server: MonitoredServer | null, argument?: Buffer) => FourLetterResponse;

/** A promise if the command needs disk I/O, and a generator if the whole text might not fit in memory. */
export type FourLetterResponse = string | Promise<string> | Generator<string>;

/** The monitoring view of a server that is serving clients. */
export interface MonitoredServer {
  readonly world: Pick<World, 'clock' | 'disk'>;
  readonly config: ServerConfig;
  readonly cnxns: {
    /** The bound port, which the operating system chooses if the configured port is 0. */
    readonly port: number;
    readonly securePort: number;
    readonly connections: readonly MonitoredConnection[];
  };
  readonly serverId: bigint;
  readonly chain: Pick<RequestChain, 'mode' | 'report' | 'sessions' | 'localSessions'>;
  readonly isReadOnly: boolean;
  /** When the server started serving, on the monotonic clock. */
  readonly startedMs: number;
  readonly stats: ServerStats;
  readonly limits: { readonly connectionThrottle: Pick<ConnectionThrottle, 'dropProbability'> };
  /** Requests received but not yet answered. */
  readonly outstanding: number;
  readonly database: MonitoredDatabase & Pick<Database, 'sessionTimeoutsMs'>;
  readonly tree: MonitoredTree;
  readonly watches: MonitoredWatches;
}

export interface MonitoredDatabase {
  readonly stats: Pick<Database['stats'], 'commitTimes' | 'commitSizes' | 'loadTimes' | 'replayedTxns' | 'slowFsyncs'>;
  readonly divergence: Pick<Database['divergence'], 'mismatches'>;
  readonly snapshotter: Pick<Database['snapshotter'], 'times' | 'last'>;
}

export type MonitoredTree = Pick<
  DataTree,
  | 'lastProcessedZxid'
  | 'nodeCount'
  | 'approximateDataSizeBytes'
  | 'ephemeralCount'
  | 'ephemeralOwners'
  | 'ephemerals'
  | 'digest'
  | 'quotas'
>;

export interface MonitoredWatches {
  readonly data: Pick<WatchManager, 'watchCount' | 'watcherCount' | 'pathCount' | 'entries'>;
  readonly children: Pick<WatchManager, 'watchCount'>;
}

export interface MonitoredConnection extends Watcher {
  readonly remote: Address;
  /** The server port on which the connection was accepted. */
  readonly localPort: number;
  /** Null until the handshake completes. */
  readonly session: Session | null;
  /** Requests received on this connection but not yet answered. */
  readonly outstanding: number;
  /** Whether the server is currently reading from the connection. */
  readonly isReading: boolean;
  readonly output: Pick<CnxnOutput, 'unsentBytes'>;
  readonly stats: CnxnStats;
}

/**
 * @param whitelist the enabled commands; `*` enables all
 * @param server null while the server is not serving clients
 * @returns null if there is no such command
 */
export function runFourLetterWord(
  commands: FourLetterWords,
  whitelist: readonly string[],
  name: string,
  server: MonitoredServer | null,
  argument?: Buffer,
): FourLetterResponse | null {
  const command = commands.get(name);
  if (!command) return null;
  if (!whitelist.includes(name) && !whitelist.includes('*')) {
    return `${name} is not executed because it is not in the whitelist.\n`;
  }
  return command(server, argument);
}
