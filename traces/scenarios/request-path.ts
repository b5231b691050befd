import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    await stage.record();
    const client = await stage.connect(1);
    await client.run('create /payout batch=100');
  },
} satisfies Script;
