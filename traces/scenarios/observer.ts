import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 3], observers: [4], observerMaster: 1 },
  async run(stage) {
    await stage.start(1);
    await stage.start(3);
    await stage.untilServing(1, 3);
    const client = await stage.openSession(1);
    await client.create('/config', 'red');
    await stage.record();
    await stage.start(4);
    await stage.untilServing(4);
    await client.setData('/config', 'blue');
  },
} satisfies Script;
