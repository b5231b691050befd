/**
 * A service instance's entry in the registry: a `PersistentNode` that holds the instance as JSON. It is ephemeral, so
 * it disappears when the process dies.
 */
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { PersistentNode } from '#13-curator/nodes/persistent-node.js';
import {
  deserializeInstance,
  type ServiceInstance,
  serializeInstance,
} from '#23-load-balancing/registry/service-instance.js';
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
  private readonly node: PersistentNode;
  private requested: { readonly instance: ServiceInstance; readonly json: string };

  /** @internal */
  constructor(node: PersistentNode, instance: ServiceInstance) {
    this.node = node;
    this.path = node.path;
    this.requested = { instance, json: String(node.data) };
  }

  /** The instance as it is published, including an update that is still being written. */
  get instance(): ServiceInstance {
    const { data } = this.node;
    // The node falls back to earlier data if the server refuses an update.
    return String(data) === this.requested.json
      ? this.requested.instance
      : (deserializeInstance(data) as ServiceInstance);
  }

  /**
   * Publishes changes to the instance. Omitted fields keep their values. Does nothing after `close`.
   * @param limits end only the wait: the changes are still published once a server is reachable
   * @returns a promise that resolves once the node has been updated
   * @example
   * ```ts
   * await registration.update({ enabled: false }, { timeoutMs: 2000 }); // drain: no new calls
   * ```
   * @throws {InvalidArgumentError} if a field is invalid
   * @throws {OperationError} NodeExists if a later registration has taken over the ID; see `PersistentNode.setData`
   */
  async update(changes: InstanceChanges, limits: CallOptions = {}): Promise<void> {
    checkOptions('the instance changes', changes, INSTANCE_CHANGES);
    const before = this.instance;
    const { payload = before.payload, enabled = before.enabled } = changes;
    const instance = { ...before, payload, enabled };
    this.requested = { instance, json: serializeInstance(instance) };
    await this.node.setData(this.requested.json, limits);
  }

  /**
   * Deregisters the instance and resolves once its node is gone or the session is lost. Callers are notified slightly
   * later, so keep serving requests for a while. Idempotent.
   * @param limits end only the wait: the node is still deleted
   */
  close(limits: CallOptions = {}): Promise<void> {
    return this.node.close(limits);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
