/** The election scenarios, by the names that pages use. */

import type { ElectionStory } from '#simulator/player/story/election/narrator.js';
import { fivePeers } from '#simulator/scenarios/15-fast-leader-election/five-peers.js';
import { latestHistory } from '#simulator/scenarios/15-fast-leader-election/latest-history.js';
import { leaderIsolated } from '#simulator/scenarios/15-fast-leader-election/leader-isolated.js';

export const electionScenarios: Readonly<Record<string, ElectionStory>> = {
  'latest-history': latestHistory,
  'five-peers': fivePeers,
  'leader-isolated': leaderIsolated,
};
