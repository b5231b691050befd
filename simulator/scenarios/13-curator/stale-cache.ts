/** Scenario: a client reads its cache after learning of a write through a side channel. */

import { openCache } from '#13-curator/tree-cache.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import type { Narrate, NarratedStep } from '#simulator/player/scenario.js';
import { notesOf } from '#simulator/player/story/clients.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { pathOf } from '#simulator/player/story/ensemble/requests.js';
import { because, only } from '#simulator/player/story/moment.js';
import type { Caption, Row } from '#simulator/player/story/story.js';

const OLD = 'batch=7';
const SYNCS = 'calls sync, then getData';

export const staleCache: EnsembleStory = {
  title: 'A stale cache',
  description:
    'w2 caches /payout. w1 writes batch=8, receives the reply, and tells w2 through a side channel. What does w2 see?',
  clients: { w1: 3, w2: 1 },
  choices: {
    w2: ['reads its cache', 'reads its cache 5 ms later', SYNCS],
    "w2's connection": ['healthy', 'partitioned'],
  },
  async run({ zoo, choice, client, wait, narrate }) {
    const [w1, w2] = [client('w1'), client('w2')];
    const cache = await openCache(w2, '/payout');
    const cached = (): string => `${cache.get('/payout')?.data}`;
    narrate('w2', `the cache has ${cached()}`, { kind: 'cached', status: 'has a cache', rows: cacheRows(cached()) });
    // The cache stops if the session expires, which the reader can bring about.
    reportUpdates(cache, narrate).catch(() => {});
    await wait(0);
    if (choice("w2's connection") === 'partitioned') {
      for (const server of ['zoo1', 'zoo2', 'zoo3']) zoo.simulation.network.partition('w2', server);
    }
    await w1.setData('/payout', 'batch=8');
    await wait(0);
    narrate('w1', 'the write succeeded; tells w2 to check', TELLS);
    await wait(choice('w2') === 'reads its cache 5 ms later' ? 5 : 0);
    if (choice('w2') !== SYNCS) {
      narrate('w2', `reads ${cached()} from its cache`, cacheRead(cached()));
      return `w2 sees ${cached()}`;
    }
    try {
      const [, { data }] = await Promise.all([w2.sync('/payout'), w2.getData('/payout')]);
      const why = "sync makes w2's server catch up with the leader first, at the cost of a round trip to it.";
      narrate('w2', `bypasses its cache, calls sync, and reads ${data}`, {
        why,
        status: `read ${data}`,
        state: 'succeeded',
      });
      return `w2 sees ${data}`;
    } catch {
      const why = 'Unlike a cache, a request fails when no server answers it.';
      narrate('w2', 'bypasses its cache, calls sync, and gets an error', { why, status: 'error', state: 'failed' });
      return 'w2 gets an error instead of stale data';
    }
  },
  story: {
    question: "Once a write has succeeded, does another client's cache have it?",
    opening:
      'w2 caches the value of batch, and has asked its server to report changes (a watch). w1 will write a new value, which a majority of the servers (a quorum) must store.',
    start: (run) => notesOf(run, 'cached')[0]?.frame ?? -1,
    moments: (run) => [
      ...because(
        only(faults(run), 'partition'),
        'No notification can reach w2 now, but its cache still answers.',
        ({ focus }) => focus.includes('w2'),
      ),
      ...only(
        pathOf(
          run,
          run.calls.find(({ method }) => method === 'setData'),
        ),
        'request',
        'commit',
        'result',
      ),
    ],
    ending,
  },
};

const TELLS: NarratedStep = {
  what: 'w1 tells w2 that there is a new batch.',
  why: 'This message does not go through ZooKeeper, so it can overtake the notification of the watch.',
  focus: ['w1', 'w2'],
  arrows: [{ from: 'w1', to: 'w2', label: 'new batch!', tone: 'event', isLost: false }],
};

const cacheRows = (value: string): Row[] => [{ key: 'cache', text: `cache: ${value}`, note: '', tone: 'plain' }];

const cacheRead = (value: string): NarratedStep => ({
  arrows: [],
  status: `read ${value}`,
  ...(value === OLD
    ? { state: 'failed', why: 'That is stale. A cache answers from memory, and gives no warning that it is behind.' }
    : { state: 'succeeded', why: 'The update arrived in time, but nothing guarantees that.' }),
});

async function reportUpdates(cache: Awaited<ReturnType<typeof openCache>>, narrate: Narrate): Promise<void> {
  let last = `${cache.get('/payout')?.data}`;
  for await (const _ of cache.changes()) {
    const value = `${cache.get('/payout')?.data ?? 'nothing'}`;
    if (value === last) continue;
    last = value;
    narrate('w2', `the cache has ${value}`, {
      what: `The cache of w2 catches up, and now has ${value}.`,
      why: 'Only now has the notification arrived. It carries no data, so the cache had to read the value again.',
      rows: cacheRows(value),
      arrows: [
        { from: 'zoo1', to: 'w2', label: 'changed', tone: 'event', isLost: false },
        { from: 'w2', to: 'zoo1', label: 'read again', tone: 'request', isLost: false },
      ],
    });
  }
}

function ending({ outcome }: EnsembleRun): Caption {
  if (outcome === `w2 sees ${OLD}`)
    return {
      what: `w2 saw ${OLD} after the write of batch=8 had succeeded.`,
      why: 'A cache lags behind its server, and a server can lag behind the leader. For fresh data, ask your server to catch up (sync), and bypass the cache.',
    };
  return {
    what: `${outcome?.replace('sees', 'saw').replace('gets', 'got')}.`,
    why: 'A cache can be behind at any moment. A read that must be current has to go to a server, after a sync.',
  };
}
