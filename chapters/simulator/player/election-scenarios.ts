/** The election scenarios, by the names that pages use. */
import { fivePeers } from '#15-fast-leader-election/scenarios/five-peers.js';
import { latestHistory } from '#15-fast-leader-election/scenarios/latest-history.js';
import { leaderIsolated } from '#15-fast-leader-election/scenarios/leader-isolated.js';
import type { ElectionStory } from '#simulator/player/story/election/narrator.js';

export const electionScenarios: Readonly<Record<string, ElectionStory>> = {
  'latest-history': latestHistory,
  'five-peers': fivePeers,
  'leader-isolated': leaderIsolated,
};
