import type { Script } from '../scenario.js';
import { restart } from './shared/storage.js';

/** Enough for a log to be outdated, even if the kill leaves the newest snapshot unfinished. */
const SNAPSHOT_COUNT = 6;

export default {
  config: { snapCount: '4', 'autopurge.purgeInterval': '1' },
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /payout batch=0');
    let batch = 0;
    await stage.until(`there are ${SNAPSHOT_COUNT} snapshots`, async () => {
      await client.run(`set /payout batch=${++batch}`);
      return stage.dataFiles(1).filter((name) => name.startsWith('snapshot.')).length >= SNAPSHOT_COUNT;
    });
    await restart(stage, { record: true });
  },
} satisfies Script;
