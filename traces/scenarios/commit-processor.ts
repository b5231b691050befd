import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [2, 3] },
  async run(stage) {
    await stage.startAll();
    const [writer, reader] = [await stage.openSession(3), await stage.openSession(3)];
    await writer.create('/config', 'red');
    await stage.record();
    await Promise.all([reader.getData('/config'), writer.setData('/config', 'blue'), writer.getData('/config')]);
  },
} satisfies Script;
