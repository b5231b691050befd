/**
 * A standalone server. It owns its client ports and its database, and commits transactions without replication.
 *
 *     prep → sync → final
 *
 * @apache server.ZooKeeperServerMain
 */
import type { Address, World } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { maxElementBytes, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { FourLetterWords } from '#07-standalone-startup/connection/four-letter-words.js';
import { SessionSecret } from '#07-standalone-startup/connection/session-secret.js';
import { type ClientNetworks, ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { auditServerEvent } from '#12-request-processors/audit/audit-log.js';
import { TunedSyncProcessor } from '#12-request-processors/flush/tuned-sync-processor.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import { PrimaryChain } from '#12-request-processors/primary-chain.js';
import type { Request } from '#12-request-processors/request.js';
import type { ChainOwner } from '#12-request-processors/request-chain.js';
import type { SnapshotFileName } from '#20-data-files/file-names.js';
import type { Database } from '#32-storage/database.js';
import { readBackup } from '#32-storage/restore/read-backup.js';
import { rejectIncompleteData } from '#32-storage/startup/data-missing.js';
import { openDatabase } from '#32-storage/startup/open-database.js';

/** The server ID, which is encoded in session IDs. */
const SERVER_ID = 1n;

export interface ServerOptions {
  /** The four-letter words that the server supports. Default: none. */
  readonly words?: FourLetterWords;
  /** Default: the world's network, without TLS. */
  readonly clientNetworks?: ClientNetworks;
}

export class StandaloneServer {
  /** Resolves when the server has shut itself down after a disk failure or an internal error. */
  readonly failed: Promise<Error>;
  private readonly world: World;
  private readonly config: ServerConfig;
  private readonly words: FourLetterWords;
  private readonly cnxns: ServerCnxnFactory;
  private database: Database | null = null;
  private zkServer: ZooKeeperServer | null = null;
  /** The request processor that writes the transaction log. */
  private syncProcessor: TunedSyncProcessor<Request> | null = null;
  /** Settles when the restore in progress, if any, has finished. */
  private pendingRestore: Promise<void> = Promise.resolve();
  private stopping: Promise<void> | null = null;
  private reportFailure!: (error: Error) => void;

  constructor(world: World, config: ServerConfig, options: ServerOptions = {}) {
    this.world = world;
    this.config = config;
    this.words = options.words ?? new Map();
    this.cnxns = new ServerCnxnFactory(world, config, options.clientNetworks);
    this.failed = new Promise((resolve) => {
      this.reportFailure = resolve;
    });
  }

  /** Null until the database is loaded. */
  get server(): ZooKeeperServer | null {
    return this.zkServer;
  }

  /** The TLS port, or `NO_PORT` if there is none. */
  get securePort(): number {
    return this.cnxns.securePort;
  }

  /**
   * Binds the client ports, loads the database and starts serving.
   *
   * @returns the bound address
   * @throws {DiskError | RecoveryError | TxnLogError | NetworkError} (as a rejection)
   */
  async start(): Promise<Address> {
    const { world, config, cnxns } = this;
    try {
      // Bind first, so that a second server accidentally started with the same configuration fails before it touches
      // the data.
      const address = await cnxns.open();
      const settings = { ...config, maxElementBytes: maxElementBytes(config) };
      const database = await openDatabase(world, settings, (found) =>
        rejectIncompleteData(world.disk, settings, found),
      );
      this.database = database;
      if (!database.atStartup.isNew) await database.takeSnapshot();
      this.startServing(database);
      auditServerEvent(world.log, config, 'serverStart', 'success');
      return address;
    } catch (error) {
      auditServerEvent(world.log, config, 'serverStart', 'failure');
      await this.stop();
      throw error;
    }
  }

  private startServing(database: Database): void {
    const { world, config, cnxns, words } = this;
    const secret = this.zkServer?.secret ?? new SessionSecret(world, config.dataDir);
    secret.persist(database.sessionTimeoutsMs.keys());
    this.zkServer = new ZooKeeperServer({
      world,
      config,
      cnxns,
      database,
      words,
      secret,
      serverId: SERVER_ID,
      createChain: (owner) => this.setupRequestProcessors(owner, database),
      onFailure: (error) => this.fail(error),
    });
    this.zkServer.start();
  }

  /**
   * Replaces the database with a snapshot. Clients are disconnected, and can resume their sessions if the snapshot
   * contains them.
   *
   * @param snapshot a file in the snapshot directory, with any name
   * @returns the last zxid of the restored database
   * @throws {RecoveryError} (as a rejection) if the snapshot is corrupt, in which case nothing changes
   */
  async restore(snapshot: SnapshotFileName): Promise<Zxid> {
    const { database, zkServer, syncProcessor, cnxns } = this;
    if (database === null || zkServer === null || this.stopping) throw new Error('the server is not running');
    const data = await readBackup(this.world, database, snapshot);
    if (this.stopping) throw new Error('the server has stopped');
    zkServer.stop();
    syncProcessor?.stop();
    cnxns.stopServing();
    try {
      this.pendingRestore = database.replaceWith(data);
      await this.pendingRestore;
      if (!this.stopping) this.startServing(database);
    } catch (error) {
      this.fail(error);
      throw error;
    }
    return data.tree.lastProcessedZxid;
  }

  /** Closes all connections and files. Every acknowledged write is already durable. */
  stop(): Promise<void> {
    this.stopping ??= this.close();
    return this.stopping;
  }

  private async close(): Promise<void> {
    if (this.zkServer !== null) auditServerEvent(this.world.log, this.config, 'serverStop', 'invoked');
    this.zkServer?.stop();
    this.syncProcessor?.stop();
    await this.cnxns.close();
    await this.pendingRestore.catch(() => {});
    // A commit in flight may be creating a log file, which must not be left without a header.
    await this.database?.whenCommitEnds();
    await this.database?.close();
  }

  private fail(error: unknown): void {
    if (this.stopping) return;
    const cause = error instanceof Error ? error : new Error(String(error));
    this.world.log.error('shutting down after a fatal error', cause);
    // Closing the files may fail too. Report the original error either way.
    const report = (): void => this.reportFailure(cause);
    this.stop().then(report, report);
  }

  private setupRequestProcessors(owner: ChainOwner, database: Database): PrimaryChain {
    const { clock, log, random } = this.world;
    const dependencies = {
      clock,
      append: ({ txn }: Request): void => {
        if (txn) database.append(txn);
      },
      onBatchDone: () => owner.onBatchDone(),
      onFailure: (error: unknown) => owner.fail(error),
    };
    const next = (final: RequestProcessor): RequestProcessor => {
      this.syncProcessor = new TunedSyncProcessor(dependencies, this.config, database, final);
      return this.syncProcessor;
    };
    return new PrimaryChain({
      mode: 'standalone',
      serverId: SERVER_ID,
      settings: this.config,
      clock,
      log,
      random,
      database,
      owner,
      next,
      lastZxid: database.tree.lastProcessedZxid,
    });
  }
}
