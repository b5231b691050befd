/** The paths, ACLs and credentials from which differential requests are generated. */
import { generateDigest } from '#03-acl/auth-providers.js';
import type { ACL } from '#05-jute/records/data.js';

/** Created first, so that many requests target existing nodes. */
export const initialPaths: readonly string[] = ['~', '~/a', '~/b', '~/a/x', '~/ä'];

/** The sequence's root node (`~`) and its likely descendants. */
export const hotPaths: readonly string[] = [
  '~',
  ...['~/a', '~/a/x', '~/a/y', '~/a/x/1', '~/a/x/2', '~/b', '~/b/x', '~/b/x/1', '~/c', '~/c/x', '~/d', '~/ä/木'],
  ...['~/ä', '~/a/x0000000000', '~/a/0000000000', '~/a/0000000001', '~/b/x0000000001'],
];

/** Paths that are invalid or outside the sequence's usual set. */
export const edgeCasePaths: readonly (string | null)[] = [
  ...[null, '', '/', 'a', '~/', '//', '~//x', '~/.', '~/..', '~/a/../b', '~/a/.', '~/...', '~/a b'],
  ...['~/\0', '~/a\u0001', '~/\u007f', '~/\u009f', '~/\ud800', '~/\uf8ff', '~/\ufff0', '~/\uffef', '~/a/x/y/z'],
  ...['/zookeeper', '/zookeeper/config', '/zookeeper/quota', '/zookeeper/nothing'],
];

export const prefixes: readonly (string | null)[] = ['/', '~', '~/a', '~/a/', '~/b/x', '', ' ', '~/nothing', null];

const digestAclEntry = (user: string, perms: number): ACL => ({
  perms,
  id: { scheme: 'digest', id: generateDigest(`${user}:password of ${user}`) },
});
const aclEntry = (scheme: string | null, id: string | null, perms: number): ACL => ({ perms, id: { scheme, id } });

/** ACLs other than the open one: restrictive, unusable and invalid. */
export const acls: readonly (ACL[] | null)[] = [
  [aclEntry('world', 'anyone', 1)],
  [aclEntry('world', 'anyone', 1 | 2), digestAclEntry('ann', 31)],
  [aclEntry('world', 'anyone', 4 | 8 | 16)],
  [digestAclEntry('ann', 31)],
  [digestAclEntry('bob', 1 | 4), aclEntry('world', 'anyone', 2 | 16)],
  [aclEntry('auth', '', 31)],
  [aclEntry('auth', 'ignored', 15), aclEntry('world', 'anyone', 16)],
  [aclEntry('ip', '127.0.0.1', 31)],
  [aclEntry('ip', '127.0.0.0/8', 31), aclEntry('ip', '10.0.0.1', 1)],
  [aclEntry('world', 'anyone', 31), aclEntry('world', 'anyone', 31), digestAclEntry('bob', 1)],
  [aclEntry('world', 'anyone', 0), digestAclEntry('ann', 31)],
  [aclEntry('world', 'anyone', 63)],
  [aclEntry('world', 'anybody', 31)],
  [aclEntry('nothing', 'x', 31)],
  [aclEntry('digest', 'without a colon', 31)],
  [aclEntry('digest', 'a:b:c', 31), aclEntry('world', 'anyone', 31)],
  [aclEntry('ip', '300.1.1.1', 31)],
  [aclEntry('ip', '127.0.0.1/33', 31)],
  [aclEntry('super', 'x', 31)],
  [aclEntry('', '', 31)],
  [aclEntry(null, 'anyone', 31)],
  [aclEntry('world', null, 31)],
  [],
  null,
];

/** Credentials for auth packets. */
export const credentials: readonly { scheme: string | null; auth: string }[] = [
  { scheme: 'digest', auth: 'ann:password of ann' },
  { scheme: 'digest', auth: 'ann:password of ann' },
  { scheme: 'digest', auth: 'bob:password of bob' },
  { scheme: 'digest', auth: 'bob:password of bob' },
  { scheme: 'digest', auth: 'bob:wrong' },
  { scheme: 'digest', auth: 'no colon' },
  { scheme: 'digest', auth: '' },
  { scheme: 'ip', auth: '' },
  { scheme: 'nothing', auth: 'x' },
  { scheme: null, auth: 'x' },
];
