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
import { isCode } from '#13-curator/retry-loop.js';
import { CONTROLLER, CONTROLLER_EPOCH, controllerJson, readEpoch } from '#24-kafka-and-dubbo/kafka-layout.js';

/** The time in which one broker is the controller. */
export interface Term {
  /** Each later one has a higher number. */
  readonly epoch: number;
  /** Of `/controller_epoch`, until somebody else is elected. */
  readonly version: number;
}

/**
 * Waits until a broker is the controller.
 * @returns null when the client is closed before
 */
export async function becomeController(client: ZooKeeper, brokerId: number): Promise<Term | null> {
  for await (const _ of client.changes(CONTROLLER)) {
    const term = await stand(client, brokerId);
    if (term) return term;
  }
  return null;
}

/** @returns null when there is another one, of whom the next event tells */
async function stand(client: ZooKeeper, brokerId: number): Promise<Term | null> {
  const { data, stat } = await client.getData(CONTROLLER_EPOCH);
  const lastEpoch = readEpoch(data);
  const controller = await client.exists(CONTROLLER);
  if (controller) {
    if (controller.ephemeralOwner !== client.sessionId) return null;
    // It was elected, and the answer was lost with the connection. The number is its own if it is from the same transaction.
    if (controller.czxid === stat.mzxid) return { epoch: lastEpoch, version: stat.version };
    await client.delete(CONTROLLER);
    return null;
  }
  const epoch = lastEpoch + 1;
  const json = controllerJson(brokerId, client.world.clock.wallMs());
  try {
    const [, counted] = await client.multi([
      { op: 'create', path: CONTROLLER, data: json, mode: CreateMode.ephemeral },
      { op: 'setData', path: CONTROLLER_EPOCH, data: String(epoch), version: stat.version },
    ]);
    return { epoch, version: counted.stat.version };
  } catch (error) {
    if (isCode(error, ErrorCode.NodeExists)) return null;
    if (!isCode(error, ErrorCode.BadVersion)) throw error;
    // Nobody is the controller, but what was read is old.
    await client.sync(CONTROLLER_EPOCH);
    return stand(client, brokerId);
  }
}
