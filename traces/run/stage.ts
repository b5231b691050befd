/** What a scenario's script can do. The same script runs on Apache ZooKeeper and on Zoowalk. Server `n` is `zoo<n>`. */
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

export interface Stage {
  /** For a script that expects different outcomes from the two implementations. */
  readonly isApache: boolean;

  /** Ends the preparation. Everything after this call is traced. */
  record(): Promise<void>;

  /** Starts a server on its existing data, and does not wait for it. */
  start(id: number): Promise<void>;
  /** Lets an empty server help to elect one that has data. Apache's does so anyway. */
  initialize(id: number): void;
  untilServing(...ids: readonly number[]): Promise<void>;
  /** @returns the ID of the leader */
  untilOneLeads(...ids: readonly number[]): Promise<number>;
  /** Starts all servers but the joining ones, and waits until they serve. The voter with the highest ID leads. */
  startAll(): Promise<void>;
  /** Kills a server or a client, which gets no chance to clean up. */
  kill(process: number | string): Promise<void>;
  /** Suspends a server until it is killed. Its connections stay open. */
  pause(id: number): Promise<void>;
  stall(id: number, part: SlowPart): Promise<EndStall>;
  /** Routes a follower's connections to this leader through a proxy. Call it before the follower starts. */
  link(followerId: number, leaderId: number): Promise<Link>;

  /** Starts the implementation's own shell, and waits until it has a session on the server. */
  connect(id: number, options?: ClientOptions): Promise<Client>;
  /** Opens a session with Zoowalk's client library, which is not traced. Unlike a shell, it can pipeline requests. */
  openSession(id: number): Promise<ZooKeeper>;
  /** Starts a client that runs Curator's recipes or ours (../clients/), and waits until it has a session. */
  connectRecipes(id: number, name: string): Promise<RecipeClient>;
  fourLetterWord(id: number, word: string): Promise<string>;
  /** Invokes a JMX operation on each of the server's MBeans that has it. On Zoowalk, which has no JMX, it does nothing. */
  invokeMBeans(id: number, operation: string): Promise<void>;
  /** The names of the server's logs and snapshots. */
  dataFiles(id: number): string[];
  /** Whether one of the server's transaction logs contains the text, such as a znode's path. */
  hasLogged(id: number, text: string): boolean;

  /** Polls until the condition holds. @param description completes "waiting until" */
  until(description: string, condition: () => boolean | Promise<boolean>): Promise<void>;
}

/**
 * A stalled `disk` keeps the next log entries from becoming durable. A stalled `commit thread` keeps committed writes from
 * being applied. Zoowalk has no such thread, so nothing stalls there.
 */
export type SlowPart = 'disk' | 'commit thread';

export type EndStall = () => Promise<void> | void;

/** A follower's connection to its leader. Votes use other connections, and are not affected. */
export interface Link {
  /** Holds back what the leader sends, starting with this packet. The connection stays open. */
  stallAt(packet: PacketHeader): void;
  /** Whether either end has sent the packet since the last `disconnect`, even if it is held back. */
  hasSent(packet: PacketHeader): boolean;
  untilSent(packet: PacketHeader): Promise<void>;
  /** Closes the connection, and loses what was held back. The follower can connect again. */
  disconnect(): void;
  /** Like `disconnect`, but the leader's end stays open, as it does if the network loses the FIN. */
  disconnectUnnoticed(): void;
}

export interface PacketHeader {
  /** A `PacketType`. */
  readonly type: number;
  readonly zxid: bigint;
}

export interface ClientOptions {
  /** The process's name in the steps. Default: `client`. */
  readonly name?: string;
  /** Default: long enough that the session never expires. */
  readonly sessionTimeoutMs?: number;
  /** More servers for the connect string. A client picks at random, so start them only once it is connected. */
  readonly otherServers?: readonly number[];
}

export interface Client {
  /** Runs a command to its end, whether it succeeds or fails. @returns its output */
  run(command: string): Promise<string>;
  /** Starts a command, and does not wait for it. */
  send(command: string): void;
  /** Waits for output after that of the last `run` or `waitFor`, such as a watch notification. */
  waitFor(pattern: RegExp): Promise<string>;
}

/** Its connection goes through a proxy, so that a script can delay or lose a reply. */
export interface RecipeClient extends Client {
  /** Starts a command, and holds back everything from the server until `heal`. Resolves when something is held. */
  sendAndHoldReply(command: string): Promise<void>;
  /** Closes the connection, and every new one until `heal`. A held reply is lost. */
  disconnect(): void;
  heal(): void;
}
