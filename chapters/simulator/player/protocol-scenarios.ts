/** The scenarios of the small protocols, by the names that pages use. */

import { atomicCommit } from '#28-two-and-three-phase-commit/scenarios/atomic-commit.js';
import { oneValue } from '#30-zab-and-paxos/scenarios/paxos-scenario.js';
import { earlierTerm } from '#33-outlook/scenarios/raft-scenario.js';
import type { ProtocolStory } from '#simulator/player/story/protocol/narrator.js';

export const protocolScenarios: Readonly<Record<string, ProtocolStory>> = {
  'one-value': oneValue,
  'earlier-term': earlierTerm,
  'atomic-commit': atomicCommit,
};
