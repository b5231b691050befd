import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { peers } from '#tests/peers/peers.node.js';
import { createScratchDir } from '../scratch-dir.node.js';
import { fillEtcd, loadEtcd, startEtcd } from './etcd.node.js';
import { successorRows } from './measure.node.js';

test('the table in chapter 33 has the rows that the benchmark measures', () => {
  const text = chapterText('33-outlook');
  const header = text.source.split('\n').find((line) => line.startsWith('| Measurement | Apache ZooKeeper 3')) ?? '';
  expect(text.table(header).map(([name]) => name)).toEqual(successorRows);
});

describeWithPeers([peers.etcd, peers.h2load], 'etcd under load', () => {
  test('keeps its data where the other servers do', async () => {
    await using etcd = await startEtcd();
    expect(etcd.logText()).toContain(dirname(createScratchDir('other')));
  });

  test('executes the requests of every workload', async () => {
    await using etcd = await startEtcd();
    const load = { sessions: 2, outstanding: 4 };
    for (const workload of ['set', 'get', 'latest'] as const) {
      expect(await loadEtcd(etcd, workload, load, 0, 300)).toBeGreaterThan(0);
    }
    expect(await etcd.ctl('get', '/bench/data')).toBe(`/bench/data\n${'zoowalk '.repeat(12)}zoow\n`);

    await fillEtcd(etcd, 300);
    const keys = await etcd.ctl('get', '--prefix', '--keys-only', '/bench/keys/');
    expect(keys.split('\n').filter((key) => key !== '')).toHaveLength(300);
  });

  test('fails the run if it refuses the requests', async () => {
    await using etcd = await startEtcd();
    await etcd.ctl('user', 'add', 'root:secret');
    await etcd.ctl('auth', 'enable');
    await expect(loadEtcd(etcd, 'set', { sessions: 1, outstanding: 1 }, 0, 1000)).rejects.toThrow(/failed \d+ Put/);
  });
});
