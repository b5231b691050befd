import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.start(1);
    await stage.start(3);
    await stage.untilServing(1, 3);
    await (await stage.connect(3)).run('create /config red');
    for (const process of ['client', 1, 3]) await stage.kill(process);
    stage.initialize(2);
    await stage.record();
    await stage.start(1);
    await stage.start(2);
    await stage.untilServing(1, 2);
    const client = await stage.connect(1);
    await stage.pause(2);
    client.send('create /undecided');
    await stage.until('zoo1 has logged the write', () => stage.hasLogged(1, '/undecided'));
    await stage.kill(2);
  },
} satisfies Script;
