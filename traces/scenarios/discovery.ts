import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const worker = await stage.connectRecipes(1, 'worker');
    const shop = await stage.connectRecipes(1, 'shop');
    await stage.record();
    await worker.run('register payout');
    // A round trip, after which the registration has set up its watch.
    await worker.run('find payout');
    worker.disconnect();
    worker.heal();
    await worker.waitFor(/status: connected/);
    await shop.run('find payout');
    for (let call = 0; call < 3; call++) await shop.run('fail');
  },
} satisfies Script;
