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
    // h2load does not see gRPC errors, so check etcd's metrics. Only requests in flight at the end of a run may fail.
    const metrics = await (await fetch(`http://127.0.0.1:${etcd.members[0]?.clientPort}/metrics`)).text();
    const failures = [...metrics.matchAll(/^grpc_server_handled_total\{grpc_code="(?!OK).* (\d+)$/gm)];
    expect(failures.reduce((sum, [, count]) => sum + Number(count), 0)).toBeLessThanOrEqual(3 * 2 * 4);

    await fillEtcd(etcd, 300);
    const keys = await etcd.ctl('get', '--prefix', '--keys-only', '/bench/keys/');
    expect(keys.split('\n').filter((key) => key !== '')).toHaveLength(300);
  });
});
