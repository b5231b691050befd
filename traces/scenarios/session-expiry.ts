import type { Script } from '../scenario.js';

const TIMEOUT_MS = 10_000;

export default {
  async run(stage) {
    await stage.startAll();
    const w2 = await stage.connect(1, { name: 'w2' });
    await w2.run('create /payout');
    await stage.record();
    const w1 = await stage.connect(1, { name: 'w1', sessionTimeoutMs: TIMEOUT_MS });
    await w1.run('create -e /payout/leader w1');
    await w2.run('stat -w /payout/leader');
    const ping = new RegExp(`lop=PING.*to=${TIMEOUT_MS},`);
    await stage.until('w1 has sent a ping', async () => ping.test(await stage.fourLetterWord(1, 'cons')));
    await stage.kill('w1');
    await w2.waitFor(/NodeDeleted/);
    await w2.run('create -e /payout/leader w2');
  },
} satisfies Script;
