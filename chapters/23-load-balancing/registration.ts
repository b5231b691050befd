/**
 * A service instance's entry in the registry. It is an ephemeral node, so it disappears when the process dies.
 *
 * Invariant: while the process is alive and can reach ZooKeeper, the node exists and holds the latest data. When a
 * session is lost, its node is either deleted or lingers for a while. In both cases the next session creates its own.
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode, ignoreNoNode, withRetry } from '#13-curator/retry-loop.js';
import type { RenewingSession } from '#23-load-balancing/renewing-session.js';
import { type ServiceInstance, serializeInstance } from '#23-load-balancing/service-instance.js';
import { aBoolean, type OptionSchema } from '#runtime/option-validation.js';

/** The fields of an instance that can change while it is registered. */
export interface InstanceChanges {
  /** Application metadata for callers, stored as JSON. Must not be an array, which Curator cannot read. */
  readonly payload?: unknown;
  /** Whether the instance accepts new calls. */
  readonly enabled?: boolean;
}

export const INSTANCE_CHANGES: OptionSchema<InstanceChanges> = {
  payload: { expected: 'a string, a number or an object, not an array', matches: (value) => !Array.isArray(value) },
  enabled: aBoolean,
};

/**
 * The handle returned by `ServiceDiscovery.register`. It keeps the instance registered, across session loss, until it
 * is closed.
 */
export class Registration implements AsyncDisposable {
  /** The path of the instance's ephemeral node. */
  readonly path: string;
  private readonly session: RenewingSession;
  private readonly closeController = new AbortController();
  private desired: ServiceInstance;
  /** The client whose session may own the node. */
  private owner: ZooKeeper | null = null;
  /** The data that this registration is known to have written, or null if that is uncertain. */
  private lastWrittenJson: string | null = null;
  private publishChain: Promise<void> = Promise.resolve();

  /** @internal */
  constructor(session: RenewingSession, directory: string, instance: ServiceInstance) {
    this.session = session;
    this.path = `${directory}/${instance.id}`;
    this.desired = instance;
  }

  /** The instance as it is published, including an update that is still being written. */
  get instance(): ServiceInstance {
    return this.desired;
  }

  /** @internal */
  async begin(): Promise<void> {
    await this.publish();
    this.maintainNode().catch((error: unknown) => {
      const { session, closeController, path } = this;
      if (!closeController.signal.aborted && !session.isClosed)
        session.world.log.error(`stopped maintaining the registration ${path}`, error);
    });
  }

  /**
   * Publishes changes to the instance. Omitted fields keep their values.
   * @returns a promise that resolves once the node has been updated
   * @example
   * ```ts
   * await registration.update({ enabled: false }); // drain: no new calls, while those in flight finish
   * ```
   * @throws {InvalidArgumentError} if a field is invalid
   */
  async update(changes: InstanceChanges): Promise<void> {
    checkOptions('the instance changes', changes, INSTANCE_CHANGES);
    const { payload = this.desired.payload, enabled = this.desired.enabled } = changes;
    this.desired = { ...this.desired, payload, enabled };
    await this.publish();
  }

  /**
   * Deregisters the instance and resolves once its node is gone. Callers are notified slightly later, so keep serving
   * requests for a while. Idempotent.
   */
  async close(): Promise<void> {
    if (this.closeController.signal.aborted) return;
    this.closeController.abort();
    const { currentClient } = this.session;
    try {
      if (currentClient === this.owner) await withRetry(currentClient, () => this.unregister(currentClient));
    } catch (error) {
      if (currentClient.status !== 'lost') throw error;
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Deletes the node only if this session owns it. A successor at the same address may have taken it over. */
  private async unregister(client: ZooKeeper): Promise<void> {
    const stat = await client.exists(this.path);
    if (stat?.ephemeralOwner === client.sessionId) await client.delete(this.path).catch(ignoreNoNode);
  }

  /** Republishes the node whenever it changes, and again in each new session. */
  private async maintainNode(): Promise<void> {
    const { signal } = this.closeController;
    await this.session.runWithRetry(async (client) => {
      for await (const _ of client.changes(this.path, { signal })) await this.publish();
    });
  }

  /** Publishes are serialized because each reads the node before it writes. */
  private publish(): Promise<void> {
    this.publishChain = this.publishChain
      .catch(() => {})
      .then(() => this.session.runWithRetry((client) => this.writeNode(client)));
    return this.publishChain;
  }

  private async writeNode(client: ZooKeeper): Promise<void> {
    const { path } = this;
    const stat = await client.exists(path);
    // There is no await between this check and the write, so the node cannot be recreated after `close` deletes it.
    if (this.closeController.signal.aborted) return;
    const json = serializeInstance(this.desired);
    const mode = CreateMode.ephemeral;
    const isOwnedBySession = stat?.ephemeralOwner === client.sessionId;
    if (isOwnedBySession && this.lastWrittenJson === json) return;
    if (stat && !isOwnedBySession && this.owner === client) {
      // If we took the node back, the two processes would keep replacing each other's node forever.
      client.world.log.warn(`${path}: another process has registered the same instance ID; leaving its node in place`);
      return;
    }
    const { owner } = this;
    this.lastWrittenJson = null;
    this.owner = client;
    try {
      if (isOwnedBySession) await client.setData(path, json);
      else if (!stat) await client.create(path, json, { mode });
      else
        await client.multi([
          { op: 'delete', path },
          { op: 'create', path, data: json, mode },
        ]);
      this.lastWrittenJson = json;
    } catch (error) {
      // Either we lost a race, or this is the service's first instance and the parent is missing.
      if (!hasErrorCode(error, ErrorCode.NodeExists) && !hasErrorCode(error, ErrorCode.NoNode)) throw error;
      await client.ensurePath(path.slice(0, path.lastIndexOf('/')), { mode: CreateMode.container });
      this.owner = owner;
      await this.writeNode(client);
    }
  }
}
