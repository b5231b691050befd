/** Keeps an ephemeral node in place for the lifetime of one session, recreating it if it is deleted. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

export interface PersistentNodeOptions {
  /** The parent must already exist. */
  readonly path: string;
  readonly data: string;
  /** Stops maintaining the node, without deleting it. */
  readonly signal?: AbortSignal;
  /** Called each time the node is confirmed to exist in this session. */
  onCreated(): void;
}

/**
 * Creates the node and keeps it in place until the client is closed. If another session owns the path, waits for that
 * node to disappear: it may belong to this process's previous session, or to another process with the same name.
 * @throws {OperationError} SessionExpired when the session expires
 */
export async function maintainEphemeralNode(
  client: ZooKeeper,
  { path, data, signal, onCreated }: PersistentNodeOptions,
): Promise<void> {
  for await (const _ of client.changes(path, { ...(signal && { signal }) })) {
    const stat = await client.exists(path);
    if (stat && stat.ephemeralOwner !== client.sessionId) continue;
    try {
      if (!stat) await client.create(path, data, { mode: CreateMode.ephemeral });
      onCreated();
    } catch (error) {
      // Another client won the race, and its create triggers the next event.
      if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
    }
  }
}
