import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /payout');
    await stage.record();
    await client.run('create /payout/config batch=100');
  },
} satisfies Script;
