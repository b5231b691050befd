import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  config: { 'group.1': '1:2:3', 'weight.1': '1', 'weight.2': '1', 'weight.3': '3' },
  async run(stage) {
    await stage.record();
    await stage.start(3);
    await stage.untilServing(3);
    await stage.connect(3);
  },
} satisfies Script;
