import type { Script } from '../scenario.js';
import { restart } from './shared/storage.js';

export default {
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await stage.record();
    await client.run('create /payout batch=7');
    await restart(stage);
  },
} satisfies Script;
