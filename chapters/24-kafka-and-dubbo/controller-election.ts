/**
 * The election of a controller, and the number that goes with it.
 *
 * Whoever creates `/controller` is elected. In the same transaction it counts `/controller_epoch` up, so that no two
 * controllers ever have the same number; and who knows the version that this node has since then can ask ZooKeeper, with each
 * write, whether it is still the last one.
 *
 * @apache kafka.zk.KafkaZkClient.registerControllerAndIncrementControllerEpoch
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode } from '#13-curator/retry-loop.js';
import {
  CONTROLLER_EPOCH_PATH,
  CONTROLLER_PATH,
  decodeEpoch,
  encodeController,
} from '#24-kafka-and-dubbo/kafka-layout.js';

/** The time in which one broker is the controller. */
export interface ControllerTerm {
  /** Each later one has a higher number. */
  readonly epoch: number;
  /** Of `/controller_epoch`, until somebody else is elected. */
  readonly version: number;
}

/**
 * Waits until a broker is the controller.
 * @returns null when the client is closed before
 */
export async function becomeController(client: ZooKeeper, brokerId: number): Promise<ControllerTerm | null> {
  for await (const _ of client.changes(CONTROLLER_PATH)) {
    const term = await tryElect(client, brokerId);
    if (term) return term;
  }
  return null;
}

/** @returns null when there is another one, of whom the next event tells */
async function tryElect(client: ZooKeeper, brokerId: number): Promise<ControllerTerm | null> {
  const { data, stat } = await client.getData(CONTROLLER_EPOCH_PATH);
  const lastEpoch = decodeEpoch(data);
  const controller = await client.exists(CONTROLLER_PATH);
  if (controller) {
    if (controller.ephemeralOwner !== client.sessionId) return null;
    // It was elected, and the answer was lost with the connection. The number is its own if it is from the same transaction.
    if (controller.czxid === stat.mzxid) return { epoch: lastEpoch, version: stat.version };
    await client.delete(CONTROLLER_PATH);
    return null;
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
    // Nobody is the controller, but what was read is old.
    await client.sync(CONTROLLER_EPOCH_PATH);
    return tryElect(client, brokerId);
  }
}
