import type { Script } from '../scenario.js';

export default {
  // The only value that leaves the threshold no room to be random.
  config: { snapCount: '2' },
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await stage.until('no snapshot is in progress', async () => {
      const metrics = await stage.fourLetterWord(1, 'mntr');
      // Both servers take one at startup, and Zoowalk another after the session's transaction.
      const dueCount = /^zk_version\t.*zoowalk/m.test(metrics) ? 2 : 1;
      return Number(/^zk_cnt_snapshottime\t(\d+)/m.exec(metrics)?.[1]) >= dueCount;
    });
    await stage.record();
    await client.run('create /payout batch=7');
    await client.run('set /payout batch=8');
  },
} satisfies Script;
