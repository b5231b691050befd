/**
 * Permission bits and the predefined ACLs.
 *
 * @apache ZooDefs.Perms, ZooDefs.Ids
 */
import type { ACL, Id } from '#05-jute/records/data.js';

/** The bits of an entry's `perms`. */
export const Perms = {
  read: 1,
  write: 2,
  create: 4,
  delete: 8,
  admin: 16,
  all: 31,
} as const;

/** The letter for each permission, in the conventional order. */
export const PERMISSION_LETTERS = {
  c: Perms.create,
  d: Perms.delete,
  r: Perms.read,
  w: Perms.write,
  a: Perms.admin,
} as const;

/** Formats permissions as letters, such as `cdrwa` for all of them. */
export const formatPerms = (perms: number): string =>
  Object.entries(PERMISSION_LETTERS)
    .filter(([, bit]) => (perms & bit) !== 0)
    .map(([letter]) => letter)
    .join('');

/** Matches every client. */
export const ANYONE_ID_UNSAFE: Readonly<Id> = { scheme: 'world', id: 'anyone' };

/** Stands for all authenticated identities of the client that sets the ACL. */
export const AUTH_IDS: Readonly<Id> = { scheme: 'auth', id: '' };

/** Grants all permissions to every client. */
export const OPEN_ACL_UNSAFE: readonly ACL[] = [{ perms: Perms.all, id: ANYONE_ID_UNSAFE }];

/** Grants READ to every client. */
export const READ_ACL_UNSAFE: readonly ACL[] = [{ perms: Perms.read, id: ANYONE_ID_UNSAFE }];

/** Grants all permissions to the node's creator and none to other clients. */
export const CREATOR_ALL_ACL: readonly ACL[] = [{ perms: Perms.all, id: AUTH_IDS }];
