/** A scenario in which a client rereads a node after every event. It sees the last value, but may skip earlier ones. */

import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { story } from '#simulator/scenarios/02-watch/watch-and-read-again-story.js';
import { DEFAULT_NETWORK } from '#simulator/world/network/network-conditions.js';

const BATCHES = ['batch=100', 'batch=200', 'batch=300', 'batch=400', 'batch=500'];

/** A call fails only after a reader's fault, and the story tells that. */
const ignore = (): void => {};

export const watchAndReadAgain: ServerStory = {
  title: 'Watch, get notified, read again',
  description:
    'w1 sets /payout/config five times, 2 ms apart. w2 reads it with a watch and reads it again after every notification. With a one-shot watch, each read also sets a new watch.',
  clients: ['w1', 'w2'],
  choices: { watch: ['one-shot', 'persistent'] },
  network: { ...DEFAULT_NETWORK, splitProbability: 0, singleByteProbability: 0 },
  async run({ zoo, choice, connect, wait, timeFsyncs, narrate }) {
    await zoo.start();
    const [w1, w2] = await Promise.all([connect('w1'), connect('w2')]);
    await w1.create('/payout');
    await w1.create('/payout/config', 'batch=0');
    const isOneShot = choice('watch') === 'one-shot';
    let events = 0;
    const valuesRead: string[] = [];
    const readAgain = async (): Promise<void> => {
      const { data } = await w2.getData('/payout/config', isOneShot ? { watch: onChange } : {});
      valuesRead.push(String(data).slice('batch='.length));
      narrate('w2', `reads ${data}`);
    };
    const onChange = ({ type }: { readonly type: string }): void => {
      if (type === 'None') return;
      events++;
      readAgain().catch(ignore);
    };
    if (!isOneShot) await w2.addWatch('/payout/config', { watch: onChange });
    await readAgain();
    // Writes that wait for one fsync are applied together.
    timeFsyncs();
    for (const batch of BATCHES) {
      w1.setData('/payout/config', batch).catch(ignore);
      await wait(2);
    }
    await wait(50);
    return `${events} events; w2 read ${valuesRead.join(', ')}`;
  },
  story,
};
