import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const creator = await stage.connect(1, { name: 'creator' });
    await creator.run('create /payout');
    await creator.run('create /payout/config batch=100');
    await stage.record();
    const client = await stage.connect(1);
    await client.run('get /payout/config');
  },
} satisfies Script;
