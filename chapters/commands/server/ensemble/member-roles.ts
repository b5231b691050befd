/** The roles that an ensemble member runs. This is a module of its own so that the capstone lab can substitute its roles. */
export { createServerRoles as createMemberRoles } from '#08-cluster-startup/quorum-peer.js';
