/** The tabs that a standalone server and an ensemble have in common. */
import { findQueuePaths, viewQueue } from '@simulator/player/views/queue-view.js';
import type { ServerView } from '@simulator/player/views/server-view.js';
import type { Tab } from '../Tabs';
import Buckets from './Buckets';
import Queues from './Queues';

/**
 * @param current the servers that are serving at this step
 * @param all their views at every step, so that the Queue tab does not come and go during a run
 */
export function sessionTabs(current: readonly ServerView[], all: readonly ServerView[], atMs: number): Tab[] {
  const leaderFirst = [...current].sort((a, b) => Number(b.expiry !== null) - Number(a.expiry !== null));
  const queues = findQueuePaths(all).map((path) => viewQueue(path, leaderFirst));
  return [
    { id: 'sessions', label: 'Sessions', content: <Buckets expiry={leaderFirst[0]?.expiry ?? null} atMs={atMs} /> },
    ...(queues.length === 0 ? [] : [{ id: 'queue', label: 'Queue', content: <Queues queues={queues} /> }]),
  ];
}
