import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.startAll();
    const client = await stage.openSession(1);
    await client.create('/config', 'red');
    await stage.record();
    await Promise.all([client.setData('/config', 'blue'), client.getData('/config')]);
  },
} satisfies Script;
