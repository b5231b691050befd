/**
 * An entry in the list of those who offer a service: an ephemeral node, so that it goes when the program does.
 *
 * Invariant: as long as the program lives and reaches ZooKeeper, the node is there, with what the program last said. A session
 * that was lost takes its node along, or leaves it there for a while; in both cases the next session puts its own there.
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode, ignoreNoNode, withRetry } from '#13-curator/retry-loop.js';
import type { RenewingSession } from '#23-load-balancing/renewing-session.js';
import { type ServiceInstance, serializeInstance } from '#23-load-balancing/service-instance.js';
import { aBoolean, type OptionSchema } from '#runtime/option-validation.js';

/** What may change while a program is registered. */
export interface InstanceChanges {
  /** Whatever else callers should know, as JSON; no array, which Curator could not read. */
  readonly payload?: unknown;
  /** Whether it wants to be called. */
  readonly enabled?: boolean;
}

export const INSTANCE_CHANGES: OptionSchema<InstanceChanges> = {
  payload: { expected: 'a text, a number or an object, not an array', matches: (value) => !Array.isArray(value) },
  enabled: aBoolean,
};

/** What `register` gives: the entry of this program, until it is closed. */
export class Registration implements AsyncDisposable {
  /** The node. */
  readonly path: string;
  private readonly session: RenewingSession;
  private readonly closeController = new AbortController();
  private desired: ServiceInstance;
  /** In its session the node may be there. */
  private owner: ZooKeeper | null = null;
  /** What the node has for certain, of this program. */
  private lastWrittenJson: string | null = null;
  private publishChain: Promise<void> = Promise.resolve();

  /** @internal */
  constructor(session: RenewingSession, directory: string, instance: ServiceInstance) {
    this.session = session;
    this.path = `${directory}/${instance.id}`;
    this.desired = instance;
  }

  /** What callers read, or will in a moment. */
  get instance(): ServiceInstance {
    return this.desired;
  }

  /** @internal */
  async begin(): Promise<void> {
    await this.publish();
    this.maintainNode().catch((error: unknown) => {
      const { session, closeController, path } = this;
      if (!closeController.signal.aborted && !session.isClosed)
        session.world.log.error(`${path} is not kept up any more`, error);
    });
  }

  /**
   * Tells callers something else from now on.
   * @returns when the node has it
   * @example
   * ```ts
   * await registration.update({ enabled: false }); // no new calls; what is under way comes to its end
   * ```
   * @throws {InvalidArgumentError}
   */
  async update(changes: InstanceChanges): Promise<void> {
    checkOptions('the changes of an instance', changes, INSTANCE_CHANGES);
    const { payload = this.desired.payload, enabled = this.desired.enabled } = changes;
    this.desired = { ...this.desired, payload, enabled };
    await this.publish();
  }

  /** Leaves the list. Callers hear of it a moment later: so go on answering for a while. @returns when the node is gone */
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

  /** The node may be that of a successor by now, which has the same address. */
  private async unregister(client: ZooKeeper): Promise<void> {
    const stat = await client.exists(this.path);
    if (stat?.ephemeralOwner === client.sessionId) await client.delete(this.path).catch(ignoreNoNode);
  }

  /** Looks after the node whenever something happens to it, in each session anew. */
  private async maintainNode(): Promise<void> {
    const { signal } = this.closeController;
    await this.session.runWithRetry(async (client) => {
      for await (const _ of client.changes(this.path, { signal })) await this.publish();
    });
  }

  /** One after the other, since each looks before it writes. */
  private publish(): Promise<void> {
    this.publishChain = this.publishChain
      .catch(() => {})
      .then(() => this.session.runWithRetry((client) => this.writeNode(client)));
    return this.publishChain;
  }

  private async writeNode(client: ZooKeeper): Promise<void> {
    const { path } = this;
    const stat = await client.exists(path);
    // From here to the request nobody else has a turn: what `close` deletes is not created afterwards.
    if (this.closeController.signal.aborted) return;
    const json = serializeInstance(this.desired);
    const mode = CreateMode.ephemeral;
    const isOwnedBySession = stat?.ephemeralOwner === client.sessionId;
    if (isOwnedBySession && this.lastWrittenJson === json) return;
    if (stat && !isOwnedBySession && this.owner === client) {
      // Two that take it from each other would never come to an end.
      client.world.log.warn(`${path}: another program has registered with the same id, and keeps it`);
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
      // Somebody was quicker, or it is the first instance of the service.
      if (!hasErrorCode(error, ErrorCode.NodeExists) && !hasErrorCode(error, ErrorCode.NoNode)) throw error;
      await client.ensurePath(path.slice(0, path.lastIndexOf('/')), { mode: CreateMode.container });
      this.owner = owner;
      await this.writeNode(client);
    }
  }
}
