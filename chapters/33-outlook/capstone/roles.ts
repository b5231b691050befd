/** The roles of a server that runs the capstone's Zab. Under the import condition `lab-33`, they replace the real ones. */
import { createServerRoles, type QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import type { Roles } from '#08-cluster-startup/role.js';
import { FollowerRole } from '#33-outlook/capstone/follower-role.js';
import { LeaderRole } from '#33-outlook/capstone/leader-role.js';
import { createFollower, createLeader } from '#33-outlook/zab.js';

const zab = { createLeader, createFollower };

export const createMemberRoles = (peer: Pick<QuorumPeer, 'member'>): Roles => ({
  ...createServerRoles(peer),
  leading: () => new LeaderRole(peer.member, zab),
  following: ({ leader }) => new FollowerRole(peer.member, leader, zab),
});
