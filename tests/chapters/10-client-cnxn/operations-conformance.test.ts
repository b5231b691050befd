/** Conformance tests of the less common operations: counting, recursion, administration and watch removal. */
import { expect, onTestFinished, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

describeServers('operations', (server) => {
  const running = useSharedServer(server);

  async function open(chroot = '', options: ConnectOptions = {}): Promise<ZooKeeper> {
    const client = await connect(`${running.host}:${running.port}${chroot}`, options);
    onTestFinished(() => client.close());
    return client;
  }

  test('getAllChildrenNumber and getEphemerals respect the chroot', async () => {
    const outside = await open();
    await outside.create('/count');
    const zk = await open('/count');
    const modes = [CreateMode.ephemeral, CreateMode.persistent, CreateMode.ephemeral];
    await Promise.all(modes.map((mode, i) => zk.create(`/n${i}`, '', { mode })));
    await zk.create('/n1/below', '', { mode: CreateMode.ephemeral });
    expect(await zk.getAllChildrenNumber('/')).toBe(4);
    expect(await outside.getAllChildrenNumber('/count/n1')).toBe(1);
    expect((await zk.getEphemerals()).sort()).toEqual(['/n0', '/n1/below', '/n2']);
    expect(await zk.getEphemerals('/n1')).toEqual(['/n1/below']);
    expect(await outside.getEphemerals()).toEqual([]);
    proves('CL-22');
  });

  test('ensurePath creates missing ancestors, and deleteRecursive deletes a subtree', async () => {
    const outside = await open();
    await outside.create('/trees');
    const zk = await open('/trees');
    await Promise.all([zk.ensurePath('/a/b/c'), zk.ensurePath('/a/b/d')]);
    await zk.ensurePath('/a/b/c', { acl: READ_ACL_UNSAFE });
    expect((await zk.getChildren('/a/b')).children.sort()).toEqual(['c', 'd']);
    await Promise.all(Array.from({ length: 1500 }, (_, i) => zk.create(`/a/b/c/${i}`)));
    const deleting = zk.deleteRecursive('/a/b');
    // This create lands after the first listing and before the first delete.
    await zk.create('/a/b/late');
    await deleting;
    expect((await zk.getChildren('/a')).children).toEqual([]);
    await expect(zk.deleteRecursive('/a/b')).rejects.toMatchObject({ code: ErrorCode.NoNode, path: '/a/b' });
    await expect(outside.deleteRecursive('/')).rejects.toThrow('cannot delete the root');
    await zk.create('/locked', '', { acl: READ_ACL_UNSAFE });
    await expect(zk.ensurePath('/locked/x/y')).rejects.toMatchObject({ code: ErrorCode.NoAuth, path: '/locked/x' });
    await zk.deleteRecursive('/');
    expect(await outside.exists('/trees')).toBeNull();
    proves('CL-22');
  });

  test('whoAmI, getConfig, reconfigure', async () => {
    const outside = await open();
    await outside.create('/who');
    const zk = await open('/who', { auth: [{ scheme: 'digest', auth: 'ann:secret' }] });
    expect(await zk.whoAmI()).toContainEqual({ authScheme: 'digest', user: 'ann' });
    expect((await zk.getConfig()).stat).toEqual((await outside.getData('/zookeeper/config')).stat);
    await expect(zk.reconfigure({ leaving: [1] })).rejects.toMatchObject({
      code: ErrorCode.ReconfigDisabled,
      operation: 'reconfigure',
    });
    proves('CL-22');
  });

  test('removeWatches notifies the removed watcher and leaves the others in place', async () => {
    const outside = await open();
    await outside.create('/taken');
    const zk = await open('/taken');
    const seen: string[] = [];
    const ann = ({ type, path }: WatchedEvent) => void seen.push(`ann ${type} ${path}`);
    const bob = ({ type, path }: WatchedEvent) => void seen.push(`bob ${type} ${path}`);
    await Promise.all([ann, bob].map((watch) => zk.getData('/', { watch })));
    await zk.getChildren('/', { watch: ann });
    await zk.removeWatches('/', { watch: ann, type: 'data' });
    await zk.setData('/', '1');
    await zk.sync();
    expect(seen).toEqual(['ann DataWatchRemoved /', 'bob NodeDataChanged /']);
    await expect(zk.removeWatches('/', { type: 'data' })).rejects.toMatchObject({ code: ErrorCode.NoWatcher });
    await zk.removeWatches('/');
    await zk.create('/child');
    await zk.sync();
    expect(seen.slice(2)).toEqual(['ann ChildWatchRemoved /']);
    proves('CL-23');
  });

  test('an addWatch pipelined after removeWatches stays registered', async () => {
    const zk = await open();
    const seen: string[] = [];
    const watch = ({ type }: WatchedEvent) => void seen.push(type);
    await zk.addWatch('/again', { watch });
    await Promise.all([zk.removeWatches('/again'), zk.addWatch('/again', { watch })]);
    await zk.create('/again');
    await zk.sync();
    expect(seen).toEqual(['PersistentWatchRemoved', 'NodeCreated']);
    proves('CL-23');
  });

  test('changes iterates over the events of a subtree', async () => {
    const outside = await open();
    await outside.create('/loop');
    const zk = await open('/loop');
    const seen: string[] = [];
    for await (const { type, path } of zk.changes('/a', { recursive: true })) {
      seen.push(`${type} ${path}`);
      if (type === 'None') await outside.create('/loop/a');
      if (type === 'NodeCreated') await outside.create('/loop/a/b').catch(() => outside.delete('/loop/a/b'));
      if (type === 'NodeDeleted') break;
    }
    expect(seen).toEqual(['None null', 'NodeCreated /a', 'NodeCreated /a/b', 'NodeDeleted /a/b']);
    await zk.sync();
    await expect(zk.removeWatches('/a')).rejects.toMatchObject({ code: ErrorCode.NoWatcher });
  });
});
