import type { Script } from '../scenario.js';

export default {
  async run(stage) {
    await stage.startAll();
    const w1 = await stage.connectRecipes(1, 'w1');
    const w2 = await stage.connectRecipes(1, 'w2');
    await w1.run('acquire /lock');
    // Zoowalk's holder also watches its own znode.
    const countWatches = async (): Promise<number> =>
      (await stage.fourLetterWord(1, 'wchc')).match(/lock-0000000000/g)?.length ?? 0;
    const watchCount = await countWatches();
    await stage.record();
    w2.send('acquire /lock');
    await stage.until("w2 watches w1's znode", async () => (await countWatches()) > watchCount);
    await w1.run('release');
    await w2.run('release');
  },
} satisfies Script;
