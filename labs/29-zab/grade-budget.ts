/** The workload of the budget: five servers establish an epoch, and then every follower reconnects twice. */
import { acceptEpoch, NewEpoch } from '#29-zab/new-epoch.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { majorityOf, sid } from '../runner/checks/quorum-kinds.js';
import { withDisplayName } from '../runner/report/format-value.js';
import { EpochFiles, Inbox, peek, startLeading, stateOf, toRecord } from './grade-epochs.js';

const STATE = stateOf(4, 7);
const ROUNDS = 3;

/** @returns how many epoch files all servers have written */
export async function countEpochWrites(attempt: Attempt): Promise<number> {
  const leader = new EpochFiles(4, 4);
  const followers = Array.from({ length: 4 }, () => new EpochFiles(4, 4));
  const newEpoch = startLeading(attempt, NewEpoch, leader, STATE, majorityOf(5));
  const connect = async (files: EpochFiles, index: number): Promise<bigint> => {
    const [toLeader, toFollower] = [new Inbox(), new Inbox()];
    const [epoch] = await Promise.all([
      acceptEpoch(channelOf(toFollower, toLeader), files, STATE.zxid),
      newEpoch.negotiateEpoch(channelOf(toLeader, toFollower), sid(index + 2), files.accepted),
    ]);
    return epoch;
  };
  const leading = newEpoch.getEpochToPropose(sid(1), 4n).then(() => newEpoch.waitForEpochAck(sid(1), STATE));
  for (let round = 0; round < ROUNDS; round++) {
    const epochs = await peek(Promise.all([leading, ...followers.map(connect)]).then(([, ...results]) => results));
    attempt.equal(epochs, [5n, 5n, 5n, 5n], "the followers' epochs");
  }
  attempt.equal(leader.text, 'accepted 5, current 5', "the epochs on the leader's disk");
  return [leader, ...followers].reduce((sum, { writeCount }) => sum + writeCount, 0);
}

const channelOf = (incoming: Inbox, outgoing: Inbox): Parameters<typeof acceptEpoch>[0] =>
  withDisplayName(
    { readPacket: incoming.readPacket, send: (bytes: Uint8Array) => outgoing.deliver(toRecord(bytes)) },
    'a connection',
  );
