import type { Script } from '../scenario.js';

/** The first snapshot is due after 5 to 10 transactions. The preparation takes 4, and the script adds enough for any. */
const SNAP_COUNT = 10;
const WRITE_COUNT = 6;
const CONTAINER = '/payout/workers';

export default {
  config: { snapCount: String(SNAP_COUNT) },
  properties: { 'znode.container.checkIntervalMs': '1000' },
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /payout batch=0');
    await client.run(`create -c ${CONTAINER}`);
    await client.run(`create ${CONTAINER}/w1`);
    await stage.record();
    await client.run('get /payout');
    for (let batch = 1; batch <= WRITE_COUNT; batch++) await client.run(`set /payout batch=${batch}`);
    await client.run(`delete ${CONTAINER}/w1`);
  },
} satisfies Script;
