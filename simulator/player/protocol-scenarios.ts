/** The scenarios of the small protocols, by the names that pages use. */

import type { ProtocolStory } from '#simulator/player/story/protocol/narrator.js';
import { atomicCommit } from '#simulator/scenarios/28-two-and-three-phase-commit/atomic-commit.js';
import { oneValue } from '#simulator/scenarios/30-zab-and-paxos/paxos-scenario.js';
import { earlierTerm } from '#simulator/scenarios/33-outlook/raft-scenario.js';

export const protocolScenarios: Readonly<Record<string, ProtocolStory>> = {
  'one-value': oneValue,
  'earlier-term': earlierTerm,
  'atomic-commit': atomicCommit,
};
