import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.start(1);
    await stage.start(3);
    await stage.untilServing(1, 3);
    const client = await stage.connect(3);
    // Without zoo2, this write needs zoo1's ACK, so it is certainly in zoo1's log.
    await client.run('create /config red');
    await stage.start(2);
    await stage.untilServing(2);
    await stage.kill(1);
    await client.run('set /config blue');
    await stage.record();
    await stage.start(1);
    await stage.untilServing(1);
  },
} satisfies Script;
