/** An interactive scenario in which the servers run the capstone's Zab instead of Zoowalk's leader and follower. */
import { threeServers } from '#08-cluster-startup/scenarios/three-servers.js';
import { createMemberRoles } from '#33-outlook/capstone/roles.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';

export const capstoneEnsemble: EnsembleStory = {
  ...threeServers,
  title: "Three servers with the capstone's Zab",
  roles: () => createMemberRoles,
};
