import { expect, test } from 'vitest';
import { AccessControl } from '#03-acl/access-control.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';

const access = new AccessControl(withDefaults({ dataDir: '/data', clientPort: 0, juteMaxBufferBytes: 1000 }));

const entry = (scheme: string, id: string, perms: number = Perms.all): ACL => ({ perms, id: { scheme, id } });

const IDENTITIES = ['a:1', 'b:2'].map((id) => ({ scheme: 'digest', id }));

test('an auth entry expands to every authenticated identity, once per distinct set of permissions', () => {
  const requested = [entry('auth', ''), entry('auth', 'x'), entry('digest', 'a:1'), entry('auth', '', Perms.read)];
  expect(access.normalize(requested, IDENTITIES)).toEqual([
    entry('digest', 'a:1'),
    entry('digest', 'b:2'),
    entry('digest', 'a:1', Perms.read),
    entry('digest', 'b:2', Perms.read),
  ]);
});

test('the size of an ACL in bytes is limited to the maximum request size', () => {
  // Invalid UTF-8 in a request is decoded as U+FFFD, which takes three bytes.
  const aclWithCharacters = (count: number): ACL[] => [entry('digest', `${'\ufffd'.repeat(count)}:a`)];
  expect(access.normalize(aclWithCharacters(326), [])).toHaveLength(1);
  expect(() => access.normalize(aclWithCharacters(328), [])).toThrow(KeeperException.of(ErrorCode.InvalidACL));
});

test('a small request cannot expand to an oversized ACL', () => {
  const identities = Array.from({ length: 20 }, (_, index) => ({ scheme: 'digest', id: `client${index}:hash` }));
  const requested = Array.from({ length: 100 }, (_, perms) => entry('auth', '', perms));
  expect(() => access.normalize(requested, identities)).toThrow(KeeperException.of(ErrorCode.InvalidACL));
});
