import type { Script } from '../scenario.js';
import { restart } from './shared/storage.js';

export default {
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /payout batch=100');
    await restart(stage, { record: true });
  },
} satisfies Script;
