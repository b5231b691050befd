import { expect, test } from 'vitest';
import type { ACL } from '#05-jute/records/data.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const aclOf = (length: number): ACL[] =>
  Array.from({ length }, (_, i) => ({
    perms: Perms.all,
    id: i === 0 ? { scheme: 'world', id: 'anyone' } : { scheme: 'ip', id: `10.0.${i >> 8}.${i & 0xff}` },
  }));

test('a server accepts an ACL with thousands of entries', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const client = await zoo.settle(zoo.connect('client', { to: 1 }));
  await zoo.settle(client.create('/full', null, { acl: aclOf(3000) }));
  expect((await zoo.settle(client.getACL('/full'))).acl).toHaveLength(3000);
});
