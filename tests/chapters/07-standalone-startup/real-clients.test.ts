/**
 * Tests third-party clients against a server process: Apache's shell, Apache's C client and node-zookeeper-client. Each
 * must print and return the same results with Apache's server and ours. See kazoo.test.ts for kazoo, and
 * client-restart.test.ts for server restarts.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openSession } from '#tests/clients/raw-session.node.js';
import { setData } from '#tests/clients/requests.js';
import { describeServerProcesses } from '#tests/harness/describe-server-processes.js';
import { describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { openCClient, runCClient } from '#tests/peers/c-client.node.js';
import { type NodeClientError, openNodeClient } from '#tests/peers/node-client.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runZkCli, runZkCliCommand, spawnZkCli } from '#tests/peers/zk-cli.node.js';
import type { InteractiveProcess } from '#tests/processes/interactive-process.node.js';

describeWithPeers([peers.zkCli], "Apache's shell", () => {
  describeServerProcesses('zkCli.sh with', (server) => {
    const running = useSharedServer(server);

    /**
     * Runs commands and returns the output lines. Watch events are separated out, because another thread prints them.
     */
    async function shell(port: number, commands: readonly string[]) {
      const { stdout, stderr } = await runZkCli({ port }, commands);
      const lines = stdout.slice(stdout.indexOf('JLine support is disabled\n')).split('\n').slice(1);
      const isWatchOutput = (line: string) => /^(WATCHER::|WatchedEvent .*|)$/.test(line);
      return {
        printed: lines.filter((line) => !isWatchOutput(line)),
        events: lines.flatMap((line) => /type:(Node\w+ path:\S+)/.exec(line)?.[1] ?? []),
        errors: stderr.split('\n').filter((line) => line !== ''),
      };
    }

    test('creates persistent, ephemeral, sequential and container nodes and prints their stats', async () => {
      await using running = await server.start();
      const { printed, errors } = await shell(running.port, [
        'create /app v1',
        'create -s /app/item- a',
        'create -s /app/item- b',
        'create -e /app/lock c',
        'create -e -s /app/member- d',
        'create -c /app/box',
        'ls /app',
        'ls -R /',
        'set -v 0 /app v2',
        'get -s /app',
        'stat /app/lock',
      ]);
      expect(errors).toEqual([
        'Created /app',
        'Created /app/item-0000000000',
        'Created /app/item-0000000001',
        'Created /app/lock',
        'Created /app/member-0000000003',
        'Created /app/box',
      ]);
      const date = /^([cm]time) = \w{3} \w{3} +\d+ \d\d:\d\d:\d\d \w+ 20\d\d$/;
      const owner = /^ephemeralOwner = 0x[1-9a-f][\da-f]+$/;
      expect(printed.map((line) => line.replace(date, '$1').replace(owner, 'ephemeralOwner = its session'))).toEqual([
        '[box, item-0000000000, item-0000000001, lock, member-0000000003]',
        '/',
        '/app',
        '/zookeeper',
        '/app/box',
        '/app/item-0000000000',
        '/app/item-0000000001',
        '/app/lock',
        '/app/member-0000000003',
        '/zookeeper/config',
        '/zookeeper/quota',
        'v2',
        ...['cZxid = 0x2', 'ctime', 'mZxid = 0x8', 'mtime', 'pZxid = 0x7', 'cversion = 5', 'dataVersion = 1'],
        ...['aclVersion = 0', 'ephemeralOwner = 0x0', 'dataLength = 2', 'numChildren = 5'],
        ...['cZxid = 0x5', 'ctime', 'mZxid = 0x5', 'mtime', 'pZxid = 0x5', 'cversion = 0', 'dataVersion = 0'],
        ...['aclVersion = 0', 'ephemeralOwner = its session', 'dataLength = 1', 'numChildren = 0'],
      ]);
      proves('CM-1', 'CM-2', 'CM-3', 'CM-4', 'CM-5', 'DT-01', 'ST-1', 'ST-2', 'ST-6', 'ST-7', 'ST-8', 'ST-9', 'ST-10');
    });

    test('prints an error for each failed request', async () => {
      const { printed, errors } = await shell(running.port, [
        'create /wrong v1',
        'create -e /wrong/lock x',
        'create /wrong v1',
        'create /no/where x',
        'create /wrong/lock/kid x',
        'set -v 7 /wrong v3',
        'get /none',
        'delete /wrong',
        'delete -v 7 /wrong/lock',
        'setAcl -v 7 /wrong world:anyone:r',
        'setAcl /wrong nobody:knows:r',
        'get /wrong',
      ]);
      expect(errors).toEqual([
        'Created /wrong',
        'Created /wrong/lock',
        'Node already exists: /wrong',
        'Node does not exist: /no/where',
        'Ephemerals cannot have children: /wrong/lock/kid',
        'version No is not valid : /wrong',
        'Node does not exist: /none',
        'Node not empty: /wrong',
        'version No is not valid : /wrong/lock',
        'version No is not valid : /wrong',
        'Acl is not valid : /wrong',
      ]);
      expect(printed).toEqual(['v1']);
      proves('ER-14', 'ER-16', 'ER-17', 'ER-18', 'ER-19', 'ER-22', 'AL-14');
    });

    test('prints watch events', async () => {
      const { printed, events } = await shell(running.port, [
        'create /watched v1',
        'get -w /watched',
        'set /watched v2',
        // Waits for the event to be printed. `ls` prints in pieces, and the event could land between them.
        'sync /watched',
        'ls -w /watched',
        'create /watched/later x',
        'stat -w /watched/later',
        'delete /watched/later',
        'addWatch /watched',
        'create /watched/deep y',
        'set /watched/deep z',
        // Events sent before this reply have arrived by the time it returns.
        'sync /watched',
      ]);
      expect(events).toEqual([
        'NodeDataChanged path:/watched',
        'NodeChildrenChanged path:/watched',
        'NodeDeleted path:/watched/later',
        'NodeCreated path:/watched/deep',
        'NodeDataChanged path:/watched/deep',
      ]);
      expect(printed.slice(0, 3)).toEqual(['v1', 'Sync is OK', '[]']);
      expect(printed.at(-1)).toBe('Sync is OK');
      proves('WM-2', 'WM-4', 'OP-10', 'OP-29');
    });

    test('sets ACLs, deletes subtrees, and runs getAllChildrenNumber, getEphemerals and whoami', async () => {
      const { printed, errors } = await shell(running.port, [
        'create /acl v1',
        'getAcl /acl',
        'setAcl /acl world:anyone:cdrwa',
        'setAcl /acl world:anyone:cdra',
        'getAcl /acl',
        'set /acl v2',
        'create /acl/a',
        'create /acl/a/b',
        'create -e /acl/a/b2',
        'getAllChildrenNumber /acl',
        'getEphemerals /acl',
        'whoami',
        'deleteall /acl',
        'stat /acl',
      ]);
      expect(errors.at(-1)).toBe('Node does not exist: /acl');
      expect(errors).toContain('Insufficient permission : /acl');
      expect(printed).toEqual([
        "'world,'anyone",
        ': cdrwa',
        "'world,'anyone",
        ': cdra',
        '3',
        '[/acl/a/b2]',
        'Auth scheme: User',
        'ip: 127.0.0.1',
      ]);
      proves('AL-01', 'OP-07', 'OP-08', 'OP-26', 'OP-27', 'OP-30', 'ER-15');
    });

    test('reports AuthFailed once if it tries SASL on a server without SASL', async () => {
      const dir = testDirectory();
      const file = join(dir, 'jaas.conf');
      const module = 'org.apache.zookeeper.server.auth.DigestLoginModule';
      writeFileSync(file, `Client { ${module} required username="alice" password="secret"; };\n`);
      const properties = { 'java.security.auth.login.config': file, 'zookeeper.fips-mode': 'false' };
      await using client = spawnZkCli(`127.0.0.1:${running.port}`, { properties });
      const states = (await client.waitFor(/state:AuthFailed/)).match(/state:\w+/g);
      expect(states).toEqual(['state:SyncConnected', 'state:AuthFailed']);
      client.sendLine('ls /');
      expect(await client.waitFor(/Not connected|KeeperErrorCode = AuthFailed/)).not.toContain('state:');
    });

    test('runs a single command and exits with 1 if it fails', async () => {
      expect(await runZkCliCommand(running, 'create', '/single', 'x')).toMatchObject({ exitCode: 0 });
      expect(await runZkCliCommand(running, 'get', '/single')).toMatchObject({
        exitCode: 0,
        stdout: expect.stringMatching(/\nx\n$/),
      });
      expect(await runZkCliCommand(running, 'get', '/none')).toMatchObject({
        exitCode: 1,
        stderr: 'Node does not exist: /none\n',
      });
    });
  });
});

describeWithPeers([peers.cClient], "Apache's C client", () => {
  describeServerProcesses('cli_mt with', (server) => {
    /** Sends a command and returns the output up to the given pattern. */
    async function runCommand(client: InteractiveProcess, line: string, end: RegExp): Promise<string> {
      client.sendLine(line);
      return client.waitFor(end);
    }

    test('creates, reads, sets, lists and deletes nodes, and receives watch events', async () => {
      await using running = await server.start();
      await using client = await openCClient(running.port);
      const created = /name = (.*)\n/;
      const done = /rc = (-?\d+)\n/;
      expect(await runCommand(client, 'create /c', created)).toContain('[/c]: rc = 0\n\tname = /c\n');
      expect(await runCommand(client, 'create +s /c/n-', created)).toContain('name = /c/n-0000000000\n');
      expect(await runCommand(client, 'create +e /c/e', created)).toContain('name = /c/e\n');
      expect(await runCommand(client, 'create2 +es /c/both-', /ephemeralOwner = .*\n/)).toMatch(
        /name = \/c\/both-0000000002\n[\s\S]*czxid=5\n[\s\S]*mzxid=5\n\tversion=0\taversion=0\n\tephemeralOwner = [1-9a-f]\w+\n/,
      );
      // cli_mt sets a watch on every get and ls.
      expect(await runCommand(client, 'get /c', /ephemeralOwner.*\n/)).toMatch(
        /rc = 0\n value_len = 3\nnew\nStat:\n[\s\S]*czxid=2\n/,
      );
      expect(await runCommand(client, 'set /c hello', /ephemeralOwner.*\n/)).toMatch(
        /CHANGED_EVENT state = CONNECTED_STATE for path \/c\n[\s\S]*rc = 0 Stat:\n[\s\S]*czxid=2\n[\s\S]*mzxid=6\n\tversion=1\taversion=0\n\tephemeralOwner = 0\n/,
      );
      expect(await runCommand(client, 'ls2 /c', /ephemeralOwner.*\n/)).toMatch(
        /rc = 0\n(\t(both-0000000002|e|n-0000000000)\n){3}time/,
      );
      expect(await runCommand(client, 'delete /c', done)).toContain('/c: rc = -111\n');
      expect(await runCommand(client, 'delete /c/e', done)).toMatch(
        /CHILD_EVENT state = CONNECTED_STATE for path \/c\n\/c\/e: rc = 0\n/,
      );
      expect(await runCommand(client, 'get /none', done)).toContain('/none: rc = -101\n');
      expect(await runCommand(client, 'create /c', done)).toContain('rc = -110\n');
      expect(await runCommand(client, 'sync /c', created)).toContain('[/c]: rc = 0\n\tname = /c\n');
      client.sendLine('wexists /c/n-0000000000');
      expect(await runCommand(client, 'delete /c/n-0000000000', /\n.*rc = 0\n/)).toContain(
        'DELETED_EVENT state = CONNECTED_STATE for path /c/n-0000000000\n',
      );
      proves('OP-02', 'OP-03', 'OP-04', 'OP-05', 'OP-06', 'OP-10', 'OP-12', 'OP-15');
    });

    test('closes its session after a single command, which deletes its ephemeral nodes', async () => {
      await using running = await server.start();
      expect((await runCClient(running.port, 'create +e /mine')).stderr).toContain('[/mine]: rc = 0\n\tname = /mine\n');
      expect((await runCClient(running.port, 'ls /')).stderr).toContain('/: rc = 0\n\tzookeeper\ntime');
      proves('OP-32');
    });
  });
});

describeServerProcesses('node-zookeeper-client with', (server) => {
  const running = useSharedServer(server);

  async function errorOf(promise: Promise<unknown>): Promise<string> {
    return promise.then(
      () => 'OK',
      (error: NodeClientError) => error.name,
    );
  }

  test('creates, reads, sets, lists and deletes nodes', async () => {
    await using client = await openNodeClient(running.port);
    expect(await client.create('/node', 'v1')).toBe('/node');
    expect(await client.create('/node/n-', 'x', 'persistentSequential')).toBe('/node/n-0000000000');
    expect(await client.create('/node/e', '', 'ephemeral')).toBe('/node/e');
    expect(await client.create('/node/es-', '', 'ephemeralSequential')).toBe('/node/es-0000000002');
    expect(await client.children('/node')).toEqual(['e', 'es-0000000002', 'n-0000000000']);
    const { data, stat } = await client.get('/node');
    expect(data).toBe('v1');
    expect(stat).toMatchObject({ version: 0, cversion: 3, ephemeralOwner: 0n, dataLength: 2, numChildren: 3 });
    expect(await client.set('/node', 'v2!', 0)).toEqual({
      ...stat,
      mzxid: stat.pzxid + 1n,
      version: 1,
      dataLength: 3,
    });
    expect(await client.exists('/node/e')).toMatchObject({ ephemeralOwner: client.sessionId });
    expect(await client.exists('/none')).toBeNull();
    expect([
      await errorOf(client.set('/node', 'v3', 0)),
      await errorOf(client.create('/node', '')),
      await errorOf(client.create('/no/where', '')),
      await errorOf(client.create('/node/e/kid', '')),
      await errorOf(client.remove('/node')),
      await errorOf(client.get('/none')),
    ]).toEqual(['BAD_VERSION', 'NODE_EXISTS', 'NO_NODE', 'NO_CHILDREN_FOR_EPHEMERALS', 'NOT_EMPTY', 'NO_NODE']);
    // removeRecursive descends only one level.
    await client.removeRecursive('/node');
    expect(await client.exists('/node')).toBeNull();
    expect(await client.mkdirp('/dirs/a/b')).toBe('/dirs/a/b');
    expect(await client.children('/dirs/a')).toEqual(['b']);
    proves('OP-02', 'OP-03', 'OP-04', 'OP-05', 'OP-06', 'OP-12', 'ER-14', 'ER-16', 'ER-17', 'ER-18', 'ER-19');
  });

  test('receives watch events for its own changes and those of other sessions', async () => {
    await using client = await openNodeClient(running.port);
    using other = await openSession(running.port);
    const nextEvent = (watch: (watcher: (event: { toString(): string }) => void) => Promise<unknown>) => {
      const event = new Promise<string>((resolve) => {
        void watch((seen) => resolve(String(seen))).then(() => act());
      });
      let act: () => void = () => {};
      return (change: () => void): Promise<string> => {
        act = change;
        return event;
      };
    };
    await client.create('/seen', 'v1');
    const onData = nextEvent((watcher) => client.get('/seen', watcher));
    expect(await onData(() => void setData(other, '/seen', 'v2'))).toBe('NODE_DATA_CHANGED[3]@/seen');
    const onChildren = nextEvent((watcher) => client.children('/seen', watcher));
    expect(await onChildren(() => void client.create('/seen/kid', ''))).toBe('NODE_CHILDREN_CHANGED[4]@/seen');
    const onNone = nextEvent((watcher) => client.exists('/seen/later', watcher));
    expect(await onNone(() => void client.create('/seen/later', ''))).toBe('NODE_CREATED[1]@/seen/later');
    const onExists = nextEvent((watcher) => client.exists('/seen/later', watcher));
    expect(await onExists(() => void client.remove('/seen/later'))).toBe('NODE_DELETED[2]@/seen/later');
    proves('WM-2');
  });

  test('commits a multi, and reports the error when one fails', async () => {
    await using client = await openNodeClient(running.port);
    await client.create('/txn', 'v1');
    await client.transaction((steps) =>
      steps.check('/txn', 0).create('/txn/t', Buffer.from('1')).setData('/txn/t', Buffer.from('2'), -1),
    );
    expect(await client.get('/txn/t')).toMatchObject({ data: '2', stat: { version: 1 } });
    const rejected = client.transaction((steps) =>
      steps.create('/txn/u', Buffer.from('1')).remove('/txn/t', 7).setData('/txn', Buffer.from('v2'), -1),
    );
    // The client throws the error of the first failed operation. It reports -2 for the operations before that one.
    expect(await errorOf(rejected)).toBe('BAD_VERSION');
    expect(await client.children('/txn')).toEqual(['t']);
    expect((await client.get('/txn')).data).toBe('v1');
    proves('OP-14', 'MU-6');
  });

  test('gets and sets ACLs', async () => {
    await using client = await openNodeClient(running.port);
    await client.create('/guarded', 'v1');
    expect(await client.getAcl('/guarded')).toEqual(['world:anyone=31']);
    expect(await client.setAclForAnyone('/guarded', 17, 0)).toMatchObject({ aversion: 1 });
    expect(await client.getAcl('/guarded')).toEqual(['world:anyone=17']);
    expect(await errorOf(client.setAclForAnyone('/guarded', 31, 0))).toBe('BAD_VERSION');
    expect(await errorOf(client.set('/guarded', 'v2'))).toBe('NO_AUTH');
    proves('OP-07', 'OP-08', 'AL-14', 'ER-15', 'SC-1');
  });
});
