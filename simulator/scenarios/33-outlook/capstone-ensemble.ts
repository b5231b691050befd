/** An interactive scenario in which the servers run the capstone's Zab instead of Zoowalk's leader and follower. */

import { createMemberRoles } from '#33-outlook/capstone/roles.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { threeServers } from '#simulator/scenarios/08-cluster-startup/three-servers.js';

export const capstoneEnsemble: EnsembleStory = {
  ...threeServers,
  title: "Three servers with the capstone's Zab",
  roles: () => createMemberRoles,
};
