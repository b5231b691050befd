import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.startAll();
    const w1 = await stage.connect(3, { name: 'w1' });
    const w2 = await stage.connect(1, { name: 'w2' });
    await w2.run('create /payout');
    await w2.run('create /payout/config batch=100');
    await stage.record();
    await w2.run('get -w /payout/config');
    await w1.run('set /payout/config batch=200');
    await w2.waitFor(/NodeDataChanged/);
    await w1.run('set /payout/config batch=300');
  },
} satisfies Script;
