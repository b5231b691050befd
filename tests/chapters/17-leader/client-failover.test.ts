/**
 * Third-party clients keep their sessions, ephemeral nodes and watches while the members are killed one after another.
 */
import { expect, test } from 'vitest';
import type { Stat } from '#05-jute/records/data.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startEnsemble } from '#commands/server/start-ensemble.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { openNodeClient } from '#tests/peers/node-client.node.js';
import { cClientBinary, peers, systemPython } from '#tests/peers/peers.node.js';
import { spawnZkCli } from '#tests/peers/zk-cli.node.js';
import { spawnInteractive } from '#tests/processes/interactive-process.node.js';

/** The ephemeral nodes that kazoo, cli_mt, zkCli.sh and node-zookeeper-client create. */
const NODES = ['/kazoo', '/c', '/shell', '/node'] as const;

describeWithPeers([peers.kazoo, peers.cClient, peers.zkCli], 'third-party clients', () => {
  test('keep their sessions while every member is killed once', async () => {
    await using zoo = await startEnsemble(3, { config: { tickTime: 500, maxSessionTimeout: 40_000 } });
    const verifier = await connect(zoo.connectString, { sessionTimeoutMs: 20_000 });
    const stats = async (): Promise<Stat[]> => {
      await verifier.sync('/'); // the nodes were created through other members
      return Promise.all(NODES.map(async (path) => (await verifier.getData(path)).stat));
    };

    await using kazoo = spawnInteractive(systemPython, ['-c', kazooProgram(zoo.connectString)]);
    await kazoo.waitFor(/data before\n/);
    await using cClient = spawnInteractive(cClientBinary, ['-h', zoo.connectString]);
    await cClient.waitFor(/CONNECTED_STATE\n/);
    cClient.sendLine('create +e /c');
    await cClient.waitFor(/name = \/c\n/);
    cClient.sendLine('get /c');
    await cClient.waitFor(/ephemeralOwner.*\n/);
    await using shell = spawnZkCli(zoo.connectString);
    await shell.waitFor(/state:SyncConnected type:None/);
    shell.sendLine('create -e /shell before');
    shell.sendLine('get -s -w /shell');
    await shell.waitFor(/ephemeralOwner = .*\n/);
    await using node = await openNodeClient(zoo.connectString);
    await node.create('/node', 'before', 'ephemeral');
    const event = new Promise<string>((resolve) => {
      void node.get('/node', (seen) => resolve(String(seen)));
    });
    // Replies come in order, so the watch is set once this one arrives.
    await node.exists('/node');

    const before = await stats();
    expect(new Set(before.map(({ ephemeralOwner }) => ephemeralOwner)).size).toBe(NODES.length);
    for (const member of zoo.members) {
      await member.kill();
      await zoo.leader();
      await member.restart();
      await zoo.leader();
    }
    expect(await stats()).toEqual(before);

    for (const path of NODES) await verifier.setData(path, 'after');
    await kazoo.waitFor(/data after\n/);
    await cClient.waitFor(/CHANGED_EVENT state = CONNECTED_STATE for path \/c\n/);
    await shell.waitFor(/state:SyncConnected type:NodeDataChanged path:\/shell\s/);
    expect(await event).toBe('NODE_DATA_CHANGED[3]@/node');
    await verifier.close();
  });
});

const kazooProgram = (connectString: string): string => `
import sys
from kazoo.client import KazooClient
retry = {'max_tries': -1, 'delay': 0.02, 'backoff': 1, 'max_jitter': 0.1}
client = KazooClient(hosts='${connectString}', timeout=10, connection_retry=retry, command_retry=retry)
client.start(timeout=60)
client.create('/kazoo', b'before', ephemeral=True)
@client.DataWatch('/kazoo')
def changed(data, stat):
    print('data', data.decode(), flush=True)
for line in sys.stdin:
    pass
`;
