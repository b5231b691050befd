/** The workloads that need the client library or a recipe. Each returns one operation per concurrent worker. */
import { PayoutWorker } from '#00-introduction/payout-worker.js';
import { generateDigest } from '#03-acl/auth-providers.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { openCache } from '#13-curator/tree-cache.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';

export type Operation = () => Promise<unknown>;

/** @param root an existing, empty znode for this round */
type ClientWorkload = (connect: () => Promise<ZooKeeper>, root: string) => Promise<Operation[]>;

const times = <T>(count: number, create: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => create(index));

export const clientWorkloads = {
  async leadership(connect) {
    let leader = await connect();
    if ((await leader.exists('/payout')) === null) await leader.create('/payout');
    await new PayoutWorker('first', leader).waitForLeadership();
    const handOver = async (): Promise<void> => {
      const next = await connect();
      await Promise.all([new PayoutWorker('next', next).waitForLeadership(), leader.close()]);
      leader = next;
    };
    return [handOver];
  },

  async watches(connect, root) {
    const [writer, ...watchers] = (await Promise.all(times(11, connect))) as [ZooKeeper, ...ZooKeeper[]];
    const paths = await Promise.all(times(10, (index) => writer.create(`${root}/${index}`)));
    return paths.map((path) => async () => {
      const registrations: Promise<unknown>[] = [];
      const events = watchers.map((each) => new Promise((watch) => registrations.push(each.exists(path, { watch }))));
      await Promise.all(registrations);
      await Promise.all([writer.setData(path, ''), ...events]);
    });
  },

  async acl(connect, root) {
    const client = await connect();
    client.addAuthInfo('digest', 'user19:secret');
    const ids = times(20, (index) => ({ scheme: 'digest', id: generateDigest(`user${index}:secret`) }));
    const path = await client.create(`${root}/private`, '', { acl: ids.map((id) => ({ perms: Perms.all, id })) });
    return times(100, () => () => client.getData(path));
  },

  async pipeline(connect, root) {
    const client = await connect();
    return times(100, () => () => client.getData(root));
  },

  async cache(connect, root) {
    const [writer, reader] = await Promise.all([connect(), connect()]);
    const paths = await Promise.all(times(1000, (index) => writer.create(`${root}/${index}`)));
    const changes = (await openCache(reader, root)).changes();
    let count = 0;
    const writeAndAwaitChange = async (): Promise<void> => {
      await writer.setData(paths[count++ % paths.length] as string, '');
      while ((await changes.next()).value?.type !== 'changed') {}
    };
    return [writeAndAwaitChange];
  },

  async lock(connect, root) {
    const clients = await Promise.all(times(10, connect));
    return clients.map((client) => async () => (await new Mutex(client, root).acquire()).release());
  },

  async ids(connect, root) {
    const sequences = (await Promise.all(times(4, connect))).map((client) => new Sequence(client, `${root}/ids`));
    return sequences.map((sequence) => () => sequence.next());
  },

  async balancer(connect, root) {
    const discovery = await openDiscovery(connect, root);
    await Promise.all(times(50, (index) => discovery.register({ name: 'payout', address: 'worker', port: index + 1 })));
    const balancer = await discovery.find('payout');
    return times(10, () => () => balancer.call(async () => {}));
  },

  async reconfiguration(connect) {
    const client = await connect();
    // The observer never starts, so nothing connects to these ports.
    const addAndRemove = async (): Promise<void> => {
      await client.reconfigure({ joining: ['server.9=127.0.0.1:1:2:observer;3'] });
      await client.reconfigure({ leaving: [9] });
    };
    return [addAndRemove];
  },
} satisfies Record<string, ClientWorkload>;

export type ClientWorkloadName = keyof typeof clientWorkloads;
