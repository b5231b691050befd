import { expect, test } from 'vitest';
import { MAX_ACL_ENTRIES } from '#03-acl/bounded-access-control.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const aclOf = (length: number): ACL[] =>
  Array.from({ length }, (_, i) => ({
    perms: Perms.all,
    id: i === 0 ? { scheme: 'world', id: 'anyone' } : { scheme: 'ip', id: `10.0.${i >> 8}.${i & 0xff}` },
  }));

test('a server accepts an ACL at the limit and rejects a longer one', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const client = await zoo.settle(zoo.connect('client', { to: 1 }));
  await zoo.settle(client.create('/full', null, { acl: aclOf(MAX_ACL_ENTRIES) }));
  const acl = aclOf(MAX_ACL_ENTRIES + 1);
  const invalid = { code: ErrorCode.InvalidACL };
  await expect(zoo.settle(client.create('/over', null, { acl }))).rejects.toMatchObject(invalid);
  await expect(zoo.settle(client.setACL('/full', acl))).rejects.toMatchObject(invalid);
});
