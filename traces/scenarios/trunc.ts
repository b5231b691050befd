import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.start(2);
    await stage.start(3);
    await stage.untilServing(2, 3);
    const client = await stage.connect(3);
    await client.run('create /config red');
    await stage.pause(2);
    client.send('create /lost');
    await stage.until('zoo3 has logged the write', () => stage.hasLogged(3, '/lost'));
    for (const process of ['client', 3, 2]) await stage.kill(process);
    stage.initialize(1);
    await stage.start(1);
    await stage.start(2);
    await stage.untilServing(1, 2);
    await stage.record();
    await stage.start(3);
    await stage.untilServing(3);
  },
} satisfies Script;
