/** Discovery among five voters, while the learners' connections keep failing at every step. */

import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { NewEpoch } from '#29-zab/new-epoch.js';
import { EPOCH_ALREADY_ACCEPTED } from '#29-zab/quorum-packets.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { oneOf } from '../runner/checks/comparison.js';
import { majorityOf, sid } from '../runner/checks/quorum-kinds.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { ackEpoch, EpochFiles, PENDING, runMicrotasks, ScriptedPeer, startLeading, stateOf } from './grade-epochs.js';

const STATE = stateOf(4, 7);
const FAILED_CONNECTIONS = 120;

interface Connection {
  readonly name: string;
  readonly peer: ScriptedPeer;
  outcome: string;
}

/** Servers 1, 2 and 3 are the only quorum, so the leader needs server 2 although it keeps reconnecting. */
export async function discoverWithReconnects(attempt: SimulatedAttempt): Promise<void> {
  const random = new SeededRandom(attempt.seed);
  const newEpoch = startLeading(attempt, NewEpoch, new EpochFiles(4, 4), STATE, majorityOf(5));
  let count = 0;
  const connect = async (id: number, acceptedEpoch: bigint): Promise<Connection> => {
    const peer = new ScriptedPeer(attempt, `server ${id}`);
    const connection = { name: `connection ${++count}, from server ${id}`, peer, outcome: PENDING };
    newEpoch.negotiateEpoch(peer.channel, sid(id), acceptedEpoch).then(
      ({ epoch }) => (connection.outcome = `it returns epoch ${epoch}`),
      (error: unknown) =>
        (connection.outcome = error instanceof ChannelError ? `rejected: ${error.message}` : `${error}`),
    );
    await runMicrotasks();
    return connection;
  };
  /** The leader notices some of the failures. The other connections stay open, and deliver nothing. */
  const flap = async (acceptedEpoch: bigint): Promise<void> => {
    for (let left = oneOf(random, [1, 3, FAILED_CONNECTIONS]); left > 0; left--) {
      const { peer } = await connect(2, acceptedEpoch);
      if (random.integer(3) > 0) peer.send(null);
    }
  };
  const reply = async (connection: Connection, currentEpoch: number, { zxid } = STATE): Promise<Connection> => {
    const { name, peer, outcome } = connection;
    if (peer.received.length === 0)
      attempt.fail('it is sent LEADERINFO', outcome === PENDING ? 'nothing' : outcome, name);
    peer.send(ackEpoch(zxid, currentEpoch));
    await runMicrotasks();
    return connection;
  };
  const expectJoined = ({ name, outcome }: Connection): void => {
    if (outcome !== 'it returns epoch 5')
      attempt.fail('it returns epoch 5, which a quorum has promised', outcome, name);
  };

  // The rejections of the leader's own calls surface in those of the learners.
  newEpoch
    .getEpochToPropose(sid(1), 4n)
    .then(() => newEpoch.waitForEpochAck(sid(1), STATE))
    .catch(() => {});
  await flap(4n);
  const steady = await connect(3, 4n);
  await flap(4n);
  await reply(await connect(2, 4n), 4);
  attempt.record('server 2 has promised the epoch, and loses its connection');
  await flap(5n);
  const returning = await reply(await connect(2, 5n), EPOCH_ALREADY_ACCEPTED);
  expectJoined(await reply(steady, 4));
  expectJoined(returning);
  await flap(5n);
  attempt.record('server 2 has logged transactions of the new epoch, and reconnects');
  expectJoined(await reply(await connect(2, 5n), EPOCH_ALREADY_ACCEPTED, stateOf(5, 3)));
  expectJoined(await reply(await connect(4, 4n), 4));
}
