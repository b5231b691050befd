import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.start(2);
    await stage.start(3);
    await stage.untilServing(2, 3);
    await stage.record();
    await stage.start(1);
    await stage.untilServing(1);
  },
} satisfies Script;
