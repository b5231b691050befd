import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  config: { reconfigEnabled: 'true' },
  properties: { 'zookeeper.skipACL': 'yes' },
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(3);
    await stage.record();
    client.send('reconfig -remove 3');
  },
} satisfies Script;
