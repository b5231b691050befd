/** An ephemeral node that is there as long as its program is, as far as one session can see to that. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';

export interface PersistentNodeOptions {
  /** Its parent is there. */
  readonly path: string;
  readonly data: string;
  /** Ends the care for it, and leaves it where it is. */
  readonly signal?: AbortSignal;
  /** Is called when it is there. */
  onCreated(): void;
}

/**
 * Keeps a node. What another session has at its path is left alone until that session ends: it may be this program's last one,
 * or another program with the same name.
 * @throws {OperationError} SessionExpired, in the end. It returns when the client is closed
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
      // The next event tells of whoever was quicker.
      if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
    }
  }
}
