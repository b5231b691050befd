import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /config red');
    await stage.record();
    await client.run('set /config blue');
  },
} satisfies Script;
