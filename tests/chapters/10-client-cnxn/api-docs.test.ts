/** Checks that the API table in site/the-client.md lists exactly the public members of the client. */
import { expect, test } from 'vitest';
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { ClientFixture } from '#tests/fixtures/client-fixture.js';
import { siteText } from '#tests/harness/chapter-text.node.js';

test('the API table lists every public method and property of the client', async () => {
  const page = siteText('the-client.md').source;
  const table = page.split('## Equivalents in the Java client and kazoo')[1] ?? '';
  const documented = [...table.matchAll(/`client\.(\w+)`/g)].map(([, name]) => name);
  const { zk } = await new ClientFixture().connectedPair();
  const instanceFields = new Set(Object.keys(zk));
  const members = Object.getOwnPropertyNames(ZooKeeper.prototype).filter((name) => !instanceFields.has(name));
  const helpers = [
    'constructor',
    'world',
    'willRenew',
    'untilRenewed',
    'onEnd',
    'onState',
    'onListenersChanged',
    'cnxn',
    'submit',
    'submitWithin',
    'watcherOf',
  ];
  expect([...new Set(documented)].sort()).toEqual(members.filter((name) => !helpers.includes(name)).sort());
});
