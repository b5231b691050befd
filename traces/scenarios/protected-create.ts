import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const client = await stage.connectRecipes(1, 'client');
    const loseReply = async (command: string, name: string): Promise<void> => {
      await client.sendAndHoldReply(command);
      await stage.until(`${name} exists`, async () => (await stage.fourLetterWord(1, 'dump')).includes(name));
      client.disconnect();
      client.heal();
    };
    await client.run('create /jobs');
    await stage.record();
    await loseReply('protect /jobs/job-', 'job-0000000000');
    await client.waitFor(/create: done/);
    await loseReply('protect-once /jobs/job-', 'job-0000000001');
    await client.waitFor(/create: abandoned/);
  },
} satisfies Script;
