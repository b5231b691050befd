import { expect, onTestFinished, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import { measureRestarts, snapshotZxids } from './measure.node.js';
import { updatedPath, verifyRecovery } from './verify.node.js';

test('creates exactly the requested znodes, and updates them through two snapshots before the restart', async () => {
  const { rounds } = await measureRestarts(1003, ['ours'], { rounds: 1 }, () => {});
  expect(rounds).toMatchObject([[{ nodes: 1003, creates: { operations: 1003 } }]]);
  // With the default `snapCount`, snapshots are at least 50,000 transactions apart.
  expect(rounds[0]?.[0]?.updates.operations).toBeGreaterThan(98_000);
});

test('a snapshot counts from when it begins, under either of its names', () => {
  expect(snapshotZxids(['log.1', 'snapshot.0', 'unfinished.snapshot.1f', 'snapshot.1f'])).toEqual(['0', '1f', '1f']);
});

test('verification detects a missing znode and a lost update', async () => {
  const server = await startZoowalkProcess();
  const client = await connect(`${server.host}:${server.port}`);
  onTestFinished(async () => {
    await client.close();
    await server[Symbol.asyncDispose]();
  });
  for (const path of ['/bench', '/bench/create', '/bench/create/00', updatedPath(0, '00')]) await client.create(path);
  await client.setData(updatedPath(0, '00'), '');

  await verifyRecovery(server.port, 1, [1]);
  await expect(verifyRecovery(server.port, 2, [1])).rejects.toThrow('has 1 of 2 znodes');
  await expect(verifyRecovery(server.port, 1, [101])).rejects.toThrow('has version 1 instead of 2');
});
