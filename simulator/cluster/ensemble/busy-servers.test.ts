/** A busy server keeps the order of its replies and events, and the sessions of its clients. */
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Clock } from '#00-introduction/world.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import { LearnerThrottle } from '#17-leader/health/learner-throttle.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { setDataRequest } from '#tests/clients/requests.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';

async function startEnsemble() {
  const zoo = new SimulatedEnsemble({ seed: 1, network: IDEAL_NETWORK });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const follower = zoo.members.find(({ state }) => state === 'following') as SimulatedMember;
  return { zoo, leader: zoo.leader as SimulatedMember, follower };
}

test.each(['leader', 'follower'] as const)(
  'on a %s, all events of a long multi precede the first reply that shows its zxid, even that to a ping',
  async (role) => {
    const { zoo, ...members } = await startEnsemble();
    const writer = await new SimulatedRawClient(zoo, 'writer', members.leader.machine.name).openSession();
    const watcher = await new SimulatedRawClient(zoo, 'watcher', members[role].machine.name).openSession();
    watcher.send('addWatch', { path: '/', mode: 1 });
    await zoo.simulation.runFor(10);
    const zxidBefore = watcher.replies[0]?.zxid;
    writer.send('multi', Array(10_000).fill({ type: OpCode.setData, record: setDataRequest('/', '') }));
    for (let i = 0; i < 50; i++) {
      watcher.send('ping', null);
      watcher.send('exists', { path: '/', watch: false });
      await zoo.simulation.runFor(1);
    }
    const kinds = watcher.replies.map(({ xid, zxid }) =>
      xid === Xid.notification ? 'e' : zxid === zxidBefore ? 'o' : 'n',
    );
    expect(kinds.join(''), 'old replies, events and new replies').toMatch(/^o+e{10000}n+$/);
  },
);

test('a leader that holds back forwarded writes keeps the session of a client that waits to resume it, but not a dead one', async () => {
  const { zoo, leader, follower } = await startEnsemble();
  const connect = (name: string) => zoo.settle(zoo.connect(name, { to: Number(follower.id), sessionTimeoutMs: 4000 }));
  const [waiting, dead] = [await connect('waiting'), await connect('dead')];
  await zoo.settle(waiting.create('/waiting', '', { mode: CreateMode.ephemeral }));
  await zoo.settle(dead.create('/dead', '', { mode: CreateMode.ephemeral }));
  zoo.simulation.machine('dead').crash();
  const isFull = vi.spyOn(LearnerThrottle.prototype as unknown as { isFull: boolean }, 'isFull', 'get');
  onTestFinished(() => isFull.mockRestore());
  isFull.mockReturnValue(true);
  waiting.setData('/', '').catch(() => {});
  await zoo.simulation.runFor(40_000);
  const remaining = ['/waiting', '/dead'].filter((path) => leader.server?.tree.get(path));
  expect(remaining, 'the ephemeral znodes of the open sessions').toEqual(['/waiting']);
});

test.each([3, 4])('an ensemble keeps its guarantees if every other turn is long (seed %i)', async (seed) => {
  const random = new SeededRandom(seed);
  const { chargeSince } = TimeShare.prototype;
  vi.spyOn(TimeShare.prototype, 'chargeSince').mockImplementation(function (this: TimeShare, startMs) {
    const { clock } = this as unknown as { clock: Clock };
    const atEndOfTurn = (run: () => void) => clock.schedule(random.integer(30), run);
    Object.assign(this, { clock: Object.create(clock, { atEndOfTurn: { value: atEndOfTurn } }) });
    const nowMs = chargeSince.call(this, startMs - random.pick([0, 200]));
    Object.assign(this, { clock });
    return nowMs;
  });
  const wait = vi.spyOn(TimeShare.prototype, 'wait');
  onTestFinished(() => void vi.restoreAllMocks());
  const run = await runEnsemblePlan({
    ...createEnsemblePlan(seed, { clients: 3, faults: ['lost connections', 'crash'] }),
    features: ['lasting watches'],
  });
  expect(run.violation).toBeNull();
  expect(wait.mock.calls.length, 'work that waited for a later turn').toBeGreaterThan(0);
});
