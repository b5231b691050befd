import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /payout');
    await client.run('create /payout/config batch=100');
    await stage.record();
    await client.run('set -v 0 /payout/config batch=200');
    await client.run('create -s /payout/order-');
  },
} satisfies Script;
