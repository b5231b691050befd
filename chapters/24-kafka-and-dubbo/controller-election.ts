/**
 * Controller election and the controller epoch.
 *
 * The broker that creates `/controller` wins. The same transaction increments `/controller_epoch`, so no two
 * controllers share an epoch. The controller then makes every write conditional on that node's version, so ZooKeeper
 * rejects its writes once a successor is elected.
 *
 * @apache kafka.zk.KafkaZkClient.registerControllerAndIncrementControllerEpoch
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import {
  CONTROLLER_EPOCH_PATH,
  CONTROLLER_PATH,
  decodeEpoch,
  encodeController,
} from '#24-kafka-and-dubbo/kafka-layout.js';

/** One broker's tenure as the controller. */
export interface ControllerTerm {
  /** The controller epoch, which increases with every election. */
  readonly epoch: number;
  /** The version of `/controller_epoch`, which stays the same until the next election. */
  readonly version: number;
}

/**
 * Waits until this broker is elected controller.
 * @returns null if the client is closed first
 */
export async function becomeController(client: ZooKeeper, brokerId: number): Promise<ControllerTerm | null> {
  for await (const _ of client.changes(CONTROLLER_PATH)) {
    const term = await tryElect(client, brokerId);
    if (term) return term;
  }
  return null;
}

/** @returns null if this broker was not elected. The next event on `/controller` triggers another attempt. */
async function tryElect(client: ZooKeeper, brokerId: number): Promise<ControllerTerm | null> {
  const { data, stat } = await client.getData(CONTROLLER_EPOCH_PATH);
  const lastEpoch = decodeEpoch(data);
  const controller = await client.exists(CONTROLLER_PATH);
  if (controller) {
    if (controller.ephemeralOwner !== client.sessionId) return null;
    // We won earlier, but the reply was lost. The epoch is ours only if the same transaction wrote both nodes.
    if (controller.czxid === stat.mzxid) return { epoch: lastEpoch, version: stat.version };
    await resign(client, stat.version);
    return tryElect(client, brokerId);
  }
  const epoch = lastEpoch + 1;
  const json = encodeController(brokerId, client.world.clock.wallMs());
  try {
    const [, epochResult] = await client.multi([
      { op: 'create', path: CONTROLLER_PATH, data: json, mode: CreateMode.ephemeral },
      { op: 'setData', path: CONTROLLER_EPOCH_PATH, data: String(epoch), version: stat.version },
    ]);
    return { epoch, version: epochResult.stat.version };
  } catch (error) {
    if (hasErrorCode(error, ErrorCode.NodeExists)) return null;
    if (!hasErrorCode(error, ErrorCode.BadVersion)) throw error;
    // There is no controller, but our read of the epoch was stale.
    await client.sync(CONTROLLER_EPOCH_PATH);
    return tryElect(client, brokerId);
  }
}

/** Deletes `/controller`, unless the epoch has changed, in which case the node may be a successor's. */
async function resign(client: ZooKeeper, epochVersion: number): Promise<void> {
  try {
    await client.multi([
      { op: 'check', path: CONTROLLER_EPOCH_PATH, version: epochVersion },
      { op: 'delete', path: CONTROLLER_PATH },
    ]);
  } catch (error) {
    if (!hasErrorCode(error, ErrorCode.BadVersion) && !hasErrorCode(error, ErrorCode.NoNode)) throw error;
  }
}
