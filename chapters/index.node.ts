/**
 * The entry point of the `zoowalk` package: a ZooKeeper server that can be embedded in a program or a test, and a
 * client for any ZooKeeper server.
 *
 *     import { connect, startServer } from 'zoowalk';
 *
 * These exports are the public API. Everything else is internal and may change.
 */

// Add exports of the client and the recipes to client.node.ts. This file lists only those of the server.

export * from '#client.node.js';

// The API page lists named exports before those of `export *`. These two are repeated so that it starts with them.

export { connect, ZooKeeper } from '#client.node.js';

// Servers and ensembles.

export {
  type RunningEnsemble,
  type RunningMember,
  type StartEnsembleOptions,
  startEnsemble,
} from '#commands/server/start-ensemble.node.js';
export {
  type RunningServer,
  type StartServerOptions,
  startServer,
} from '#commands/server/start-server.node.js';

// Parameter, result and error types.

export { DiskError } from '#00-introduction/world.js';
export type { AuthClient, AuthIds, AuthScheme } from '#03-acl/schemes/auth-scheme.js';
export { ConfigError } from '#07-standalone-startup/config/config-entry.js';
export type { SessionOwner } from '#commands/server/expire-session.node.js';
export type { EnsembleMemberStatus, EnsembleStatus, MemberState, ServerStatus } from '#commands/server/status.js';
