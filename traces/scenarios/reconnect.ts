import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /config red');
    await stage.record();
    await client.run('get -w /config');
    await stage.kill(1);
    await client.waitFor(/state:Disconnected/);
    await stage.startAll();
    const writer = await stage.connect(1, { name: 'writer' });
    await writer.run('set /config blue');
    await client.waitFor(/NodeDataChanged/);
  },
} satisfies Script;
