import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /ids');
    await stage.record();
    await client.run('create -s /ids/id-');
    await client.run('delete /ids/id-0000000000');
    await client.run('create -s /ids/id-');
  },
} satisfies Script;
