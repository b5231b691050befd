import { beforeEach, describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { Epochs } from '#29-zab/epochs.js';
import { loadEpochs } from '#29-zab/member/load-epochs.js';
import { NewEpoch, type StateSummary } from '#29-zab/new-epoch.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

const SERVERS = ['participant', 'participant', 'participant', 'observer'].map(
  (role, index) => `server.${index + 1}=zoo${index + 1}:2888:3888:${role}`,
);
/** The last zxid of the leader, server 1. */
const LAST = zxid(0x4_0000_0007n);

let epochs: Epochs;
let newEpoch: NewEpoch;
beforeEach(() => {
  const { disk, log } = new Simulation({ seed: 1 }).machine('zoo1').world;
  disk.makeDirectories('/data');
  epochs = loadEpochs({ disk, log }, '/data', LAST);
  epochs.setAccepted(5n);
  newEpoch = new NewEpoch({
    epochs,
    database: { lastAppendedZxid: LAST },
    verifier: parseQuorum(SERVERS.join('\n'), 'servers'),
  });
});

const join = (id: bigint, accepted: bigint): Promise<bigint> => newEpoch.getEpochToPropose(serverId(id), accepted);
const ackEpoch = (id: bigint, summary: StateSummary | null): Promise<void> =>
  newEpoch.waitForEpochAck(serverId(id), summary);

/** @returns whether the promise resolves without any further input */
async function isSettled(waiting: Promise<unknown>): Promise<boolean> {
  let settled = false;
  void waiting.then(() => {
    settled = true;
  });
  await new Promise(setImmediate);
  return settled;
}

describe('the new epoch', () => {
  test('exceeds the accepted epoch of every server that connected before it was chosen', async () => {
    const leader = join(1n, 5n);
    const observer = join(4n, 9n);
    expect(await isSettled(observer)).toBe(false);
    expect(await join(2n, 3n)).toBe(10n);
    expect([await leader, await observer, epochs.accepted]).toEqual([10n, 10n, 10n]);
    proves('ZB-02');
  });

  test("exceeds the leader's own accepted epoch, even if the followers alone form a quorum", async () => {
    join(2n, 1n);
    expect(await join(3n, 1n)).toBe(6n);
  });
});

describe('ACKEPOCH', () => {
  beforeEach(() => {
    join(1n, 5n);
    join(2n, 5n);
  });

  test("from a quorum makes the new epoch the leader's current epoch", async () => {
    const leader = ackEpoch(1n, { epoch: 4n, zxid: LAST });
    expect(await isSettled(leader)).toBe(false);
    expect(epochs.current).toBe(4n);
    await ackEpoch(2n, { epoch: 4n, zxid: zxid(0n) });
    await leader;
    expect(epochs.current).toBe(6n);
    proves('ZB-29');
  });

  test('for an epoch that was already accepted does not count, but still waits for the quorum', async () => {
    ackEpoch(1n, { epoch: 4n, zxid: LAST });
    const again = ackEpoch(2n, null);
    expect(await isSettled(again)).toBe(false);
    await ackEpoch(3n, { epoch: 3n, zxid: zxid(0x3_0000_0001n) });
    await again;
    proves('ZB-04');
  });

  test.each([
    [
      'a later epoch',
      { epoch: 5n, zxid: zxid(1n) },
      'epoch 5 and zxid 0x1, the leader has epoch 4 and zxid 0x400000007',
    ],
    [
      'a later zxid',
      { epoch: 4n, zxid: zxid(LAST + 1n) },
      'epoch 4 and zxid 0x400000008, the leader has epoch 4 and zxid 0x400000007',
    ],
  ])('from a server with %s is rejected, without affecting the others', async (_description, summary, message) => {
    const leader = ackEpoch(1n, { epoch: 4n, zxid: LAST });
    await expect(ackEpoch(3n, summary)).rejects.toThrow(`is ahead of the leader: it has ${message}`);
    expect(await isSettled(leader)).toBe(false);
    await ackEpoch(2n, { epoch: 4n, zxid: LAST });
    // Once a quorum has acknowledged the epoch, a server that is ahead may join. It receives the quorum's history.
    await ackEpoch(3n, summary);
    proves('ZB-04');
  });
});
