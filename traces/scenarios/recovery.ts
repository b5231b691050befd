import type { Script } from '../scenario.js';
import { restart } from './shared/storage.js';

export default {
  async run(stage) {
    await stage.startAll();
    await (await stage.connect(1)).run('create /payout batch=7');
    // A startup takes a snapshot.
    await restart(stage);
    await (await stage.connect(1)).run('set /payout batch=8');
    await restart(stage, { record: true });
  },
} satisfies Script;
