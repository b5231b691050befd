import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const w1 = await stage.connectRecipes(1, 'w1');
    const w2 = await stage.connectRecipes(1, 'w2');
    const operator = await stage.connect(1);
    await operator.run('create /ids');
    // Zoowalk would replace a znode that has never been written, and its versions would then differ from Curator's.
    await operator.run('set /ids ""');
    for (const worker of [w1, w2]) await worker.run('sequence /ids');
    await stage.record();
    await w1.sendAndHoldReply('next');
    await w2.run('next');
    w1.heal();
    await w1.waitFor(/ID: 101\b/);
    await w1.run('next');
  },
} satisfies Script;
