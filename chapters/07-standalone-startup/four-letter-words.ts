/**
 * Four letters instead of a frame, and the server answers in plain text and closes: for people with a telnet, and for
 * scripts that look whether a server lives.
 *
 * A server is handed the words that it answers, as a table. What a word may see is here; the words are those of
 * chapter 26.
 *
 * @apache server.command.FourLetterCommands
 */
import type { Address, World } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { Watcher, WatchManager } from '#02-watch/watch-manager.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { ConnectionThrottle } from '#09-session-creation/connection-throttle.js';
import type { Session, SessionTracker } from '#11-session-buckets/session-tracker.js';
import type { RoleReport } from '#12-request-processors/request-chain.js';
import type { Latencies } from '#12-request-processors/stats/latencies.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import type { Database } from '#32-storage/database.js';

/** The words by their letters. */
export type FourLetterWords = ReadonlyMap<string, FourLetterWord>;

/** @param server who is asked; null when it serves no clients at present */
export type FourLetterWord = (server: MonitoredServer | null) => FourLetterResponse;

/** A promise if the word needs the disk. */
export type FourLetterResponse = string | Promise<string>;

/** A server that serves clients, as those see it who look after it. */
export interface MonitoredServer {
  readonly world: Pick<World, 'clock' | 'disk'>;
  readonly config: ServerConfig;
  /** Where it listens; the configuration may leave that to the system. */
  readonly clientPort: number;
  readonly secureClientPort: number;
  /** Its number in the ensemble. */
  readonly serverId: bigint;
  /** `standalone`, `leader`, `follower`, `observer` or `read-only`. */
  readonly mode: string;
  readonly isReadOnly: boolean;
  /** Since when it serves, in monotonic milliseconds. */
  readonly startedMs: number;
  readonly stats: ServerStats;
  readonly connections: readonly MonitoredConnection[];
  readonly connectionThrottle: Pick<ConnectionThrottle, 'dropProbability'>;
  /** Requests that were read and not answered yet. */
  readonly outstanding: number;
  readonly database: MonitoredDatabase;
  readonly tree: MonitoredTree;
  readonly watches: MonitoredWatches;
  readonly sessions: Pick<SessionTracker, 'buckets' | 'count'>;
  /** Those that no other server knows. */
  readonly localSessionCount: number;
  /** What a member of an ensemble has to say beyond that. */
  readonly report?: RoleReport | undefined;
}

export type MonitoredDatabase = Pick<
  Database,
  'commitTimes' | 'commitSizes' | 'snapshotTimes' | 'loadTimes' | 'replayedTxns' | 'digestMismatches'
>;

export type MonitoredTree = Pick<
  DataTree,
  | 'lastProcessedZxid'
  | 'nodeCount'
  | 'approximateDataSizeBytes'
  | 'ephemeralCount'
  | 'ephemeralOwners'
  | 'ephemerals'
  | 'digest'
>;

export interface MonitoredWatches {
  readonly data: Pick<WatchManager, 'watchCount' | 'watcherCount' | 'pathCount'> & {
    /** A learner's file of lab 2 may be older than this. */
    entries?(): Iterable<[path: string, watchers: ReadonlyMap<Watcher, number>]>;
  };
  readonly children: Pick<WatchManager, 'watchCount'>;
}

export interface MonitoredConnection extends Watcher {
  readonly remote: Address;
  /** By which port of the server it came. */
  readonly localPort: number;
  /** When it was accepted, in milliseconds since 1970. */
  readonly establishedMs: number;
  /** Null as long as it has none. */
  readonly session: Session | null;
  readonly packetsReceived: number;
  readonly packetsSent: number;
  /** Requests of this connection that were read and not answered yet. */
  readonly outstanding: number;
  /** Whether what the client sends is read now. */
  readonly isReading: boolean;
  /** Whether the client has not taken all that was sent. */
  readonly hasUnsentBytes: boolean;
  /** Of the last request that was answered: which operation, its number, and the last transaction then. */
  readonly lastOpcode: number | null;
  readonly lastXid: number | null;
  readonly lastZxid: Zxid | null;
  readonly latencies: Latencies;
  /** Counts from here on. */
  resetStats(): void;
}

/**
 * @param whitelist the words that may be answered; `*` allows all
 * @param server who is asked; null when it serves no clients at present
 * @returns null when the word is none
 */
export function runFourLetterWord(
  commands: FourLetterWords,
  whitelist: readonly string[],
  name: string,
  server: MonitoredServer | null,
): FourLetterResponse | null {
  const command = commands.get(name);
  if (!command) return null;
  if (!whitelist.includes(name) && !whitelist.includes('*')) {
    return `${name} is not executed because it is not in the whitelist.\n`;
  }
  return command(server);
}
