/**
 * An ephemeral node that is created again whenever it disappears, so that it exists for as long as its process does.
 *
 * Invariant: while the process is alive and can reach ZooKeeper, the node exists and the latest data has been written
 * to it, unless a successor has the path. When a session is lost, its node is either deleted or lingers for a while. In
 * both cases the next session creates its own.
 *
 * @apache curator.PersistentNode
 */
import { Buffer } from 'node:buffer';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions, pickLimits, withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import {
  checkCreate,
  checkedAcl,
  checkOptions,
  type Data,
  toDataBuffer,
  toRequiredDataBuffer,
} from '#10-client-cnxn/requests/request-arguments.js';
import { runInSessions, type SessionProvider } from '#10-client-cnxn/session/session-renewal.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { NodeClaim } from '#13-curator/nodes/node-claim.js';
import { type NodeLayout, NodeWriter, type Revision, type WriteResult } from '#13-curator/nodes/node-writer.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { Emitter } from '#runtime/emitter.js';
import type { OptionSchema, OptionValidator } from '#runtime/option-validation.js';

/** Options for the recipes that keep a node in place. `signal` and `timeoutMs` limit only the call that opens one. */
export interface NodeOptions extends CallOptions {
  /** The ACL of every node that the recipe creates, including missing parents. Default: the client's `defaultAcl`. */
  readonly acl?: readonly ACL[];
}

/** Options for `openPersistentNode`. */
export interface PersistentNodeOptions extends NodeOptions {
  /**
   * `CreateMode.ephemeral` (the default) or `CreateMode.ephemeralSequential`. A sequential node is named as by
   * `protectedCreate`, and keeps its name when it is created again.
   */
  readonly mode?: typeof CreateMode.ephemeral | typeof CreateMode.ephemeralSequential;
}

/** The events of `PersistentNode.on`, with the arguments of their listeners. */
export interface PersistentNodeEvents {
  /** The node has been created again. */
  created: [path: string];
  /** The node could not be created again. If the last session has ended, `close` follows. */
  error: [error: Error];
  /** The node is no longer maintained. */
  close: [];
}

export const NODE_OPTIONS: OptionSchema<NodeOptions> = {
  acl: { expected: 'a non-empty array', matches: (value) => Array.isArray(value) && value.length > 0 },
  ...CALL_OPTIONS,
};
export const NAME_OPTION: OptionValidator = {
  expected: 'a non-empty string without a slash',
  matches: (value) => typeof value === 'string' && /^[^/]+$/.test(value),
};
const TAKEN_OVER =
  'another process has taken over this node, or this one has opened it again; waiting until the path is free';
const PERSISTENT_NODE_OPTIONS: OptionSchema<PersistentNodeOptions> = {
  mode: {
    expected: 'CreateMode.ephemeral or CreateMode.ephemeralSequential',
    matches: (value) => value === CreateMode.ephemeral || value === CreateMode.ephemeralSequential,
  },
  ...NODE_OPTIONS,
};

/**
 * Creates an ephemeral node, and creates it again whenever it is deleted. With `renewSession`, it does so in each new
 * session too. Missing parents are created, and an existing node at the path is replaced. If a later call takes
 * the path over, in this process or another, this node waits until the path is free.
 * @returns the node, once it exists. If the call fails, the node does not stay.
 * @example
 * ```ts
 * await using node = await openPersistentNode(client, '/workers/w1', 'idle');
 * await node.setData('busy');
 * ```
 * @throws {InvalidArgumentError} (as a rejection) if an argument is invalid
 * @throws {OperationError} NoAuth, SessionExpired, AuthFailed or RequestTimeout
 */
export async function openPersistentNode(
  client: ZooKeeper,
  path: string,
  data?: Data,
  options: PersistentNodeOptions = {},
): Promise<PersistentNode> {
  checkOptions('openPersistentNode options', options, PERSISTENT_NODE_OPTIONS);
  const { mode = CreateMode.ephemeral, acl } = options;
  checkCreate(path, { mode });
  const node = new PersistentNode(client, path, data, { acl, isSequential: mode === CreateMode.ephemeralSequential });
  await node.start('openPersistentNode', options);
  return node;
}

/** An ephemeral node that is kept in place until it is closed. Use `openPersistentNode` to create one. */
export class PersistentNode extends Emitter<PersistentNodeEvents> implements AsyncDisposable {
  private readonly sessions: SessionProvider;
  private readonly writer: NodeWriter;
  private readonly stopController = new AbortController();
  private readonly claim: NodeClaim;
  private desired: Revision;
  /** The data to fall back to if the server refuses newer data. */
  private accepted: Revision;
  private hasYielded = false;
  private lastPublish: Promise<unknown> = Promise.resolve();
  /** A publish that has not started yet, which further changes can share. */
  private queuedPublish: Promise<WriteResult> | null = null;
  private closing: { readonly deleted: Promise<void>; readonly wasConnected: boolean } | null = null;

  /** @internal */
  constructor(sessions: SessionProvider, path: string, data: Data | undefined, layout: NodeLayout) {
    super(sessions.world.log);
    this.sessions = sessions;
    this.desired = { data: copyOf(toDataBuffer(data)) };
    this.accepted = this.desired;
    this.claim = new NodeClaim(sessions, () => void this.restore(sessions.currentSession));
    const { signal } = this.stopController;
    this.writer = new NodeWriter({
      ...layout,
      path,
      claim: this.claim,
      acl: layout.acl && checkedAcl(layout.acl),
      signal,
    });
  }

  /** The node's actual path, which never changes. */
  get path(): string {
    return this.writer.path;
  }

  /** The data that the node is created with, including a `setData` that is still being written. */
  get data(): Buffer | null {
    return this.desired.data;
  }

  /**
   * Creates the node and starts to maintain it. A failure closes it.
   * @internal
   */
  async start(operation: string, limits: CallOptions): Promise<void> {
    try {
      await withinLimits(this.sessions.world, { operation, path: this.path }, limits, () => this.publish());
    } catch (error) {
      this.closeInBackground();
      throw error;
    }
    this.maintainNode().then(
      () => this.stop(null),
      (error: unknown) => this.stop(error),
    );
  }

  /**
   * Replaces the node's data, now and whenever the node is created again. Resolves once this data, or that of a later
   * call, has been written. Does nothing after `close`.
   * @param limits end only the wait: the data is still written once a server is reachable
   * @throws {OperationError} (as a rejection) if the server refuses the data, in which case the earlier data stays
   * @throws {OperationError} NodeExists if a successor has the path. The data is kept for when the path is free.
   * @throws {AbortError} if `close` is called while no server is reachable
   */
  async setData(data: Data, limits: CallOptions = {}): Promise<void> {
    checkOptions('setData options', limits, CALL_OPTIONS);
    const buffer = copyOf(toRequiredDataBuffer(data));
    if (this.closing) return;
    const call = { operation: 'setData', path: this.path, isSent: false, outcome: 'notDone' } as const;
    if (this.stopController.signal.aborted) throw new OperationError(ErrorCode.SessionExpired, call);
    const result = await withinLimits(this.sessions.world, call, limits, () => {
      this.desired = { data: buffer };
      // The deletion supersedes a write that it overtakes.
      return this.publish().catch((error: unknown) => {
        if (!this.closing?.wasConnected) throw error;
      });
    });
    if (result === 'yielded')
      throw new OperationError(ErrorCode.NodeExists, { ...call, outcome: 'unknown' }, TAKEN_OVER);
  }

  /**
   * Stops maintaining the node and deletes it. Resolves once the node is gone or the session is lost. Idempotent.
   * @param options end only the wait: the node is still deleted
   */
  async close(options: CallOptions = {}): Promise<void> {
    const limits = pickLimits(options);
    checkOptions('close options', limits, CALL_OPTIONS);
    const deleted = this.beginClose();
    await withinLimits(this.sessions.world, { operation: 'close', path: this.path }, limits, () => deleted);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal */
  closeInBackground(): void {
    this.beginClose().catch((error: unknown) => this.sessions.world.log.warn(`cannot delete ${this.path}`, error));
  }

  private beginClose(): Promise<void> {
    if (this.closing) return this.closing.deleted;
    const deleted = this.lastPublish
      .catch(() => {})
      .then(() => this.writer.deleteNode())
      .finally(() => this.claim.release());
    // A caller whose signal is already aborted never sees the result.
    deleted.catch(() => {});
    this.closing = { deleted, wasConnected: this.sessions.status === 'connected' };
    this.stop(null);
    return deleted;
  }

  private stop(error: unknown): void {
    if (this.stopController.signal.aborted) return;
    this.stopController.abort();
    if (!this.closing) this.claim.release();
    if (error && this.sessions.state !== 'Closed') this.report(`stopped maintaining ${this.path}`, error);
    this.emit('close');
  }

  private report(message: string, error: unknown): void {
    if (!this.emit('error', error as Error)) this.sessions.world.log.error(message, error);
  }

  /** Checks the node whenever it changes, after each reconnect, and in each new session. */
  private maintainNode(): Promise<void> {
    const { signal } = this.stopController;
    const inSession = async (session: ZooKeeper): Promise<void> => {
      for await (const _ of session.changes(this.path, { signal })) await this.restore(session);
    };
    return runInSessions(this.sessions, inSession, signal);
  }

  private async restore(session: ZooKeeper): Promise<void> {
    const { signal } = this.stopController;
    await this.publish().catch((error: unknown) => {
      // `maintainNode` reports the end of the session. After any other error, the next event is another chance.
      const isEnding = signal.aborted || session.status === 'lost' || hasErrorCode(error, ErrorCode.SessionExpired);
      if (!isEnding) this.report(`cannot restore ${this.path}`, error);
    });
  }

  /** Publishes are serialized because each reads the node before it writes. */
  private publish(): Promise<WriteResult> {
    this.queuedPublish ??= this.lastPublish.catch(() => {}).then(() => this.write());
    this.lastPublish = this.queuedPublish;
    return this.queuedPublish;
  }

  private async write(): Promise<WriteResult> {
    const { signal } = this.stopController;
    this.queuedPublish = null;
    const requested = this.desired;
    let sent = requested;
    const inSession = (session: ZooKeeper): Promise<WriteResult> => {
      const attempt = (): Promise<WriteResult> => {
        sent = this.desired;
        return this.writer.writeNode(session, sent);
      };
      return withRetry(session, attempt, signal);
    };
    try {
      const result = await runInSessions(this.sessions, inSession, signal);
      if (result !== 'yielded') this.accepted = sent;
      else if (!this.hasYielded) this.sessions.world.log.warn(`${this.path}: ${TAKEN_OVER}`);
      this.hasYielded = result === 'yielded';
      if (result === 'created') this.emit('created', this.path);
      return result;
    } catch (error) {
      // Later data has its own publish, which would otherwise report success for the earlier data.
      if (this.desired === requested) this.desired = this.accepted;
      throw error;
    }
  }
}

/** The caller may reuse its buffer, but the data is needed for as long as the node is maintained. */
const copyOf = (data: Buffer | null): Buffer | null => data && Buffer.from(data);
