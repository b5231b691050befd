/** Checks the figures in this chapter's text against the simulated runs that they come from. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import type { DataTree } from '#01-data-model/data-tree.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { sortSnapshotNames } from '#20-data-files/file-names.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { applyAll, DataDirFixture, newTree } from '#tests/fixtures/data-dir-fixture.js';
import { chapterText, formatThousands } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('32-storage');
const WRITES_EACH = 20;

test('group commit: writes per second', async () => {
  const rates: string[] = [];
  for (const count of [1, 100]) {
    const zoo = new SimulatedServer({ seed: 7 });
    zoo.machine.disk.faults.syncMs = [5, 5];
    zoo.machine.disk.faults.writeMs = [0, 0];
    await zoo.settle(zoo.start());
    const names = Array.from({ length: count }, (_, index) => `w${index + 1}`);
    const clients = await zoo.settle(Promise.all(names.map((name) => zoo.connect(name))));
    await zoo.settle((clients[0] as ZooKeeper).create('/payout'));
    const startMs = zoo.simulation.nowMs;
    const work = clients.map(async (client) => {
      for (let write = 0; write < WRITES_EACH; write++) {
        await client.getData('/payout');
        await client.setData('/payout', 'batch=8');
      }
    });
    await zoo.settle(Promise.all(work));
    const writes = WRITES_EACH * count;
    const perSecond = Math.round((1000 * writes) / (zoo.simulation.nowMs - startMs));
    rates.push(formatThousands(perSecond));
  }
  TEXT.says`one client achieves ${rates[0]} writes per second, and a hundred clients together achieve ${rates[1]}. Each`;
});

test('a fuzzy snapshot holds a state that never existed', async () => {
  const fixture = new DataDirFixture();
  let last = 0n;
  const txn = (body: TxnBody): Transaction => {
    const header = { clientId: NO_SESSION, cxid: 0, zxid: zxid(++last), time: 0, type: body.type };
    return { header, body, digest: null };
  };
  const create = (path: string, data: Buffer | null): Transaction =>
    txn({ type: OpCode.create, record: { path, data, acl: [], ephemeral: false, parentCVersion: 1 } });
  const set = (path: string, text: string) =>
    ({ type: OpCode.setData, record: { path, data: Buffer.from(text), version: 1 } }) as const;
  // The large node fills a slice, so w1 and w2 are written in different slices.
  const before = [
    create('/payout', null),
    create('/payout/w1', Buffer.from('100')),
    create('/payout/w1-notes', Buffer.alloc(300_000)),
    create('/payout/w2', Buffer.from('0')),
  ];
  const tree = applyAll(newTree(), before);
  const ordersIn = (of: DataTree): number[] =>
    ['/payout/w1', '/payout/w2'].map((path) => Number(`${of.get(path)?.data}`));
  expect(ordersIn(tree)).toEqual([100, 0]);
  const move = txn({ type: OpCode.multi, record: { steps: [set('/payout/w1', '40'), set('/payout/w2', '60')] } });
  const stop = fixture.simulation.onEvent((event) => {
    if (event.kind !== 'write') return;
    stop();
    applyAll(tree, [move]);
  });
  await fixture.writeSnapshot(tree);
  expect(ordersIn(tree)).toEqual([40, 60]);
  const [savedW1 = 0, savedW2 = 0] = ordersIn(fixture.recover().tree);
  expect([savedW1, savedW2]).toEqual([100, 60]);
  TEXT.says`but to ${savedW1 + savedW2} in the file. (0:${Number(move.header.zxid)} is zxid`;
  fixture.writeLog(...before, move);
  expect(ordersIn(fixture.recover().tree)).toEqual([40, 60]);
});

const DATA_DIR = '/data/version-2';

/** Returns a crashed server that has logged fifty writes. */
async function fiftyWrites(): Promise<{ zoo: SimulatedServer; names: string[]; newest: string }> {
  // With this seed, the files have the names that missing-log.svg shows.
  const zoo = new SimulatedServer({ seed: 610, config: { snapCount: 20 } });
  await zoo.settle(zoo.start());
  const w1 = await zoo.settle(zoo.connect('w1'));
  await zoo.settle(w1.create('/payout'));
  for (let batch = 1; batch <= 50; batch++) await zoo.settle(w1.setData('/payout', `batch=${batch}`));
  await zoo.simulation.runFor(100);
  zoo.crash();
  zoo.machine.restart();
  const names = zoo.machine.world.disk.list(DATA_DIR);
  return { zoo, names, newest: sortSnapshotNames(names)[0]?.name ?? '' };
}

function flipBit(zoo: SimulatedServer, name: string): void {
  const file = zoo.machine.world.disk.open(`${DATA_DIR}/${name}`, 'write');
  const byte = Buffer.alloc(1);
  file.read(byte, 100);
  file.writeNow(Buffer.from([(byte[0] as number) ^ 1]), 100);
  file.syncNow();
  file.close();
}

test('the directory listing, and recovery from a corrupt snapshot', async () => {
  const { zoo, names, newest } = await fiftyWrites();
  TEXT.hasFence('fifty writes leave these files', [names.join(' ')]);
  flipBit(zoo, newest);
  const logged = zoo.machine.logEntries.length;
  await zoo.settle(zoo.start());
  TEXT.says`If one bit of \`${newest}\` is flipped`;
  expect(zoo.machine.logEntries[logged]?.message).toContain(
    `skipping an unusable snapshot: ${DATA_DIR}/${newest}: checksum mismatch`,
  );
  const w2 = await zoo.settle(zoo.connect('w2'));
  expect((await zoo.settle(w2.getData('/payout'))).data?.toString()).toBe('batch=50');
});

test('recovery fails with a corrupt snapshot and a missing log', async () => {
  const { zoo, names, newest } = await fiftyWrites();
  flipBit(zoo, newest);
  const lastLog = names.findLast((name) => name.startsWith('log.'));
  zoo.machine.world.disk.remove(`${DATA_DIR}/${lastLog}`);
  TEXT.says`a corrupt \`${newest}\` without \`${lastLog}\` prevents startup`;
  await expect(zoo.settle(zoo.start())).rejects.toThrow('committed transactions are missing');
});
