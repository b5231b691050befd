import { expect, test } from 'vitest';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import { ExtendedLeader } from '#17-leader/extensions/extended-leader.js';
import { epochZxid } from '#29-zab/quorum-packets.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { retryOnConnectionLoss } from '#tests/fixtures/retry-on-connection-loss.js';
import { proves } from '#tests/harness/proves.js';

/** The leader's private zxid counter. The test sets it directly, because four billion writes would take too long. */
interface ServerInternals {
  readonly chain: { readonly prep: { lastZxid: Zxid } };
}

test('a leader that exhausts its zxid counter steps down, and the ensemble continues in the next epoch', async () => {
  const leaders: ExtendedLeader[] = [];
  const zoo = new SimulatedEnsemble({
    seed: 1,
    roles: (peer) => ({
      ...createServerRoles(peer),
      leading: () => {
        leaders.push(new ExtendedLeader(peer.member));
        return leaders.at(-1) as ExtendedLeader;
      },
    }),
  });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const { server } = await zoo.settle((leaders[0] as ExtendedLeader).broadcastStarted.promise);
  const { prep } = (server as unknown as ServerInternals).chain;
  prep.lastZxid = zxid(epochZxid(1n) + 0xffff_fff0n);

  const client = await zoo.settle(zoo.connect('alice'));
  const zxids: bigint[] = [];
  while (zxids.length < 30) {
    const path = `/node-${zxids.length}`;
    // A write that got no zxid was never proposed, so it is safe to retry.
    const written = await zoo.settle(retryOnConnectionLoss(() => client.createWithStat(path, '')));
    zxids.push(written.stat.czxid);
  }
  const lastOfFirst = zxids.findLastIndex((czxid) => czxid >> 32n === 1n);
  expect(zxids[lastOfFirst]).toBe(0x1_ffff_fffen);
  expect(zxids.slice(lastOfFirst + 1).every((czxid) => czxid >> 32n === 2n)).toBe(true);
  expect((await zoo.settle(client.getChildren('/'))).children).toHaveLength(31);
  expect(zoo.failure).toBeNull();
  proves('ZB-32');
});
