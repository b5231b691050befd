import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const writer = await stage.connect(1, { name: 'writer' });
    await writer.run('create /config');
    await writer.run('create /config/color red');
    const client = await stage.connectRecipes(1, 'client');
    await client.run('cache /config');
    await stage.record();
    client.disconnect();
    await client.waitFor(/status: suspended/);
    await writer.run('set /config/color blue');
    client.heal();
    await client.waitFor(/changed: \/config\/color/);
  },
} satisfies Script;
