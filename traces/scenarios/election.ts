import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.startAll();
    await stage.kill(2);
    const client = await stage.connect(1);
    await client.run('create /config red');
    for (const process of ['client', 1, 3]) await stage.kill(process);
    await stage.record();
    await stage.start(1);
    await stage.start(2);
    await stage.untilServing(1, 2);
    await stage.start(3);
    await stage.untilServing(3);
  },
} satisfies Script;
