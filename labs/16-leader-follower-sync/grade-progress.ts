/** A learner finishes its synchronization after a broken connection, and although the leader never goes quiet. */
import { syncFollower, syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { Simulation } from '#simulator/world/simulation.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { sendPacket } from './grade-packets.js';
import { EPOCH, type Learner, nameOf, SyncPair } from './grade-servers.js';

const FIRST_PACKETS = ['DIFF 2.1', 'TRUNC 1.2', 'SNAP 1.2 with 1.1 1.2'];
const LATER_PACKETS = ['PROPOSAL 2.1', 'COMMIT 2.1', 'PROPOSAL 2.2', 'NEWLEADER', 'COMMIT 2.2', 'PROPOSAL 2.3'];
/** The connection breaks after any number of those packets. */
const CUTS = LATER_PACKETS.length + 2;
export const REJOIN_CASES = FIRST_PACKETS.length * CUTS;
/** The leader's committed log holds 500 transactions. */
const LONG_HISTORY = 490;
const PIPELINE_DEPTH = 20;
const WRITE_INTERVAL_MS = 10;
const MAX_WRITES = 300;
/** Far longer than any exchange of the checks takes, and shorter than a connection's timeout. */
const PATIENCE_MS = 60_000;

/** Runs the simulation until a call has settled. @param event the last one that the call needs */
export async function settleAfter<T>(
  attempt: Attempt,
  { simulation }: SyncPair,
  name: string,
  call: Promise<T>,
  event: string,
): Promise<T> {
  const outcome = track(call);
  await simulation.run({ until: () => outcome.isSettled, untilMs: simulation.nowMs + PATIENCE_MS });
  if (!outcome.isSettled) attempt.fail(`it finishes after ${event}`, 'it is still waiting', name);
  return call;
}

export async function rejoinUnderLoad(attempt: SimulatedAttempt): Promise<void> {
  const first = FIRST_PACKETS[attempt.seed % FIRST_PACKETS.length] as string;
  const cut = attempt.seed % CUTS;
  const pair = attempt.observe(await SyncPair.create());
  const learner = await pair.openLearner(first.startsWith('DIFF') ? '1.1 1.2' : '1.1 1.2 1.3');
  pair.simulation.machine('learner').disk.faults.syncMs = [1, 2];
  await interrupt(attempt, pair, learner, [first, ...LATER_PACKETS].slice(0, cut));

  let committed = first.startsWith('DIFF') && cut % 4 === 0 ? LONG_HISTORY : 3;
  const names = Array.from({ length: committed }, (_, index) => `2.${index + 1}`);
  const database = await pair.open('leader', ['1.1', '1.2', ...names].join(' '));
  const { lastAppendedZxid } = learner.database;
  attempt.record(`it reconnects with last zxid ${nameOf(lastAppendedZxid)}, and the leader has 2.${committed}`);
  syncFollower(pair.leader, database, lastAppendedZxid);
  const send = (packet: string): void => void sendPacket(pair.leader, packet);
  for (let count = 1; count <= PIPELINE_DEPTH; count++) send(`PROPOSAL 2.${committed + count}`);
  send('NEWLEADER');
  const sync = syncWithLeader(pair.learner, learner, EPOCH);
  const outcome = track(sync);
  let committedAtUpToDate: number | null = null;
  for (let writes = 1; writes <= MAX_WRITES && !outcome.isSettled; writes++) {
    send(`PROPOSAL 2.${++committed + PIPELINE_DEPTH}`);
    send(`COMMIT 2.${committed}`);
    if (committedAtUpToDate === null && pair.learner.packetsSent > 0) {
      send('UPTODATE');
      committedAtUpToDate = committed;
    }
    await pair.simulation.runFor(WRITE_INTERVAL_MS);
  }
  const step = committedAtUpToDate === null ? 'acknowledges NEWLEADER' : 'acknowledges UPTODATE and returns';
  const expected = `it ${step}, although ${PIPELINE_DEPTH} proposals are always outstanding`;
  if (!outcome.isSettled) attempt.fail(expected, `it is still waiting after ${MAX_WRITES} writes`, 'the learner');
  const pendingTxns = await sync;
  if (pendingTxns === null) attempt.fail('it synchronizes on the new connection', 'it returns null', 'the learner');
  if (first.startsWith('DIFF'))
    attempt.equal(pair.sentBy('leader')[0]?.split(' ')[0], 'DIFF', "the leader's first packet");
  attempt.equal(pair.learner.packetsSent, 2, 'the number of its ACKs');
  attempt.equal(pendingTxns?.uncommitted.length, PIPELINE_DEPTH, 'the number of uncommitted proposals');
  const recovered = await pair.restartAfterPowerLoss();
  const lastZxid = nameOf(recovered.database.tree.lastProcessedZxid);
  attempt.equal(lastZxid, `2.${committedAtUpToDate}`, 'its last zxid after the ACK of UPTODATE and a power loss');
}

/** Synchronizes the learner over a connection of its own, which closes after these packets. */
async function interrupt(
  attempt: Attempt,
  pair: SyncPair,
  learner: Learner,
  packets: readonly string[],
): Promise<void> {
  const { simulation } = pair;
  const [toLearner, toLeader] = await connectAgain(simulation);
  attempt.record(`the learner receives ${packets.join(', ') || 'nothing'}, and then the connection breaks`);
  const sync = syncWithLeader(toLeader, learner, EPOCH).then(
    () => 'it returns',
    (error: unknown) => (error instanceof ChannelError ? 'it rejects with a ChannelError' : Promise.reject(error)),
  );
  track(sync);
  for (const packet of packets) await simulation.settle(sendPacket(toLearner, packet));
  await simulation.runFor(100);
  toLearner.close();
  const outcome = await settleAfter(attempt, pair, 'syncWithLeader', sync, 'the connection has closed');
  attempt.equal(outcome, 'it rejects with a ChannelError', 'syncWithLeader');
}

async function connectAgain(simulation: Simulation): Promise<[leader: QuorumChannel, learner: QuorumChannel]> {
  const [leaderWorld, learnerWorld] = [simulation.machine('leader').world, simulation.machine('learner').world];
  const [leader, learner] = [new QuorumChannel(leaderWorld.clock), new QuorumChannel(learnerWorld.clock)];
  const address = { host: 'leader', port: 2889 };
  await simulation.settle(leaderWorld.network.listen({ ...address, host: '' }, (each) => leader.attach(each)));
  await simulation.settle(learner.connect(learnerWorld.network, address));
  learner.setMaxPacketBytes(Number.MAX_SAFE_INTEGER);
  return [leader, learner];
}

function track(call: Promise<unknown>): { isSettled: boolean } {
  const outcome = { isSettled: false };
  const onSettled = (): void => {
    outcome.isSettled = true;
  };
  call.then(onSettled, onSettled);
  return outcome;
}
