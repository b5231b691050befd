/**
 * Tests third-party clients across a server restart (SIGTERM or SIGKILL): each keeps its session, its ephemeral nodes
 * and its watches. Runs against both Apache's server and ours.
 */
import { expect, test } from 'vitest';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { RequestHeader } from '#05-jute/records/proto.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { connectRaw } from '#tests/clients/raw-connection.node.js';
import { handshake, openSession } from '#tests/clients/raw-session.node.js';
import { setData, statOf } from '#tests/clients/requests.js';
import { describeServerProcesses, type ServerLauncher } from '#tests/harness/describe-server-processes.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { openCClient } from '#tests/peers/c-client.node.js';
import { openNodeClient } from '#tests/peers/node-client.node.js';
import { apacheHas, peers, systemPython } from '#tests/peers/peers.node.js';
import { spawnZkCli } from '#tests/peers/zk-cli.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

/** A server behind a proxy, so that the client port stays the same across a restart. */
interface ProxiedServer extends AsyncDisposable {
  /** The proxy's port. */
  readonly port: number;
  /** Kills the server and starts a new one on the same data directory. */
  restart(signal: NodeJS.Signals): Promise<void>;
}

async function startBehindProxy(launcher: ServerLauncher): Promise<ProxiedServer> {
  const first = await launcher.start();
  const proxy = await TcpProxy.open(first.port);
  const resources: AsyncDisposable[] = [first, proxy];
  return {
    port: proxy.port,
    restart: async (signal) => {
      await first.kill(signal);
      proxy.acceptAndDrop();
      const second = await launcher.start({ dataDir: first.dataDir });
      resources.unshift(second);
      proxy.targetPort = second.port;
      proxy.heal();
    },
    [Symbol.asyncDispose]: async () => {
      for (const resource of resources) await resource[Symbol.asyncDispose]();
    },
  };
}

/** Sets a node's data from a session other than the one under test. */
async function setFromOtherSession(port: number, path: string, data: string): Promise<void> {
  using session = await openSession(port);
  await setData(session, path, data);
}

/** Takes over a session and closes it. The requests are pipelined so that its client cannot reconnect in between. */
async function endSession(port: number, sessionId: bigint, password: Buffer): Promise<void> {
  using connection = await connectRaw(port);
  const connecting = handshake(connection, { sessionId: sessionId as SessionId, password });
  const closeSession = new BinaryOutputArchive();
  RequestHeader.write(closeSession, { xid: 1, type: OpCode.closeSession });
  connection.send(closeSession.bytes());
  await connecting;
  await connection.closed;
}

/** Returns the ID, in hex, of the session that owns an ephemeral node. */
async function ownerOf(port: number, path: string): Promise<string> {
  using session = await openSession(port);
  return (await statOf(session, path)).ephemeralOwner.toString(16);
}

describeWithPeers([peers.kazoo], 'the Python client', () => {
  describeServerProcesses('kazoo with', (server) => {
    function startKazoo(port: number): InteractiveProcess {
      return spawnInteractive(systemPython, ['-c', kazooProgram(port)]);
    }

    test.each(['SIGTERM', 'SIGKILL'] as const)('keeps its session across a restart after %s', async (signal) => {
      await using running = await startBehindProxy(server);
      await using kazoo = startKazoo(running.port);
      const [, session] = /session (\w+)/.exec(await kazoo.waitFor(/data before\n/)) ?? [];
      await running.restart(signal);
      const states = (await kazoo.waitFor(/state CONNECTED\n/)).match(/state \w+/g);
      expect(states).toEqual(['state SUSPENDED', 'state CONNECTED']);
      expect(await ownerOf(running.port, '/kazoo/mine')).toBe(session);
      await setFromOtherSession(running.port, '/kazoo', 'after');
      await kazoo.waitFor(/data after\n/);
      kazoo.sendLine('which session?');
      await kazoo.waitFor(new RegExp(`session ${session} `));
      proves('SE-20');
    });

    test('reports a lost session and opens a new one', async () => {
      await using running = await startBehindProxy(server);
      await using kazoo = startKazoo(running.port);
      const [, session, password] = /session (\w+) (\w+)\n/.exec(await kazoo.waitFor(/data before\n/)) ?? [];
      await endSession(running.port, BigInt(`0x${session}`), Buffer.from(password ?? '', 'hex'));
      const states = (await kazoo.waitFor(/state LOST\n[\s\S]*state CONNECTED\n/)).match(/state \w+/g);
      expect(states).toEqual(['state SUSPENDED', 'state LOST', 'state CONNECTED']);
      kazoo.sendLine('which session?');
      const [, newSession] = /session (\w+) /.exec(await kazoo.waitFor(/session \w+ \w+\n/)) ?? [];
      expect(newSession).not.toBe(session);
      using other = await openSession(running.port);
      expect((await other.call('exists', { path: '/kazoo/mine', watch: false })).err).toBe(-101);
      proves('HS-3', 'HS-6', 'OP-32');
    });
  });
});

/** A kazoo client that prints state and data changes, and prints its session for each line on stdin. */
const kazooProgram = (port: number): string => `
import sys
from kazoo.client import KazooClient
retry = {'max_tries': -1, 'delay': 0.02, 'backoff': 1, 'max_jitter': 0.1}
client = KazooClient(hosts='127.0.0.1:${port}', timeout=20, connection_retry=retry, command_retry=retry)
def say(*words):
    print(*words, flush=True)
def session():
    say('session', '%x' % client.client_id[0], client.client_id[1].hex())
client.start(timeout=60)
session()
client.add_listener(lambda state: say('state', state))
client.create('/kazoo', b'before')
client.create('/kazoo/mine', ephemeral=True)
@client.DataWatch('/kazoo')
def changed(data, stat):
    say('data', data.decode())
for line in sys.stdin:
    session()
`;

describeWithPeers([peers.cClient], "Apache's C client", () => {
  describeServerProcesses('cli_mt with', (server) => {
    test('keeps its session, ephemeral node and watch across a restart', async () => {
      await using running = await startBehindProxy(server);
      await using client = await openCClient(running.port);
      const [, session] = /new session id: 0x(\w+)\n/.exec(await client.waitFor(/new session id: .*\n/)) ?? [];
      client.sendLine('create +e /mine');
      await client.waitFor(/name = \/mine\n/);
      client.sendLine('get /mine');
      await client.waitFor(/ephemeralOwner.*\n/);
      await running.restart('SIGKILL');
      expect(await client.waitFor(/state = CONNECTED_STATE\n/)).toContain('state = CONNECTING_STATE\n');
      expect(await ownerOf(running.port, '/mine')).toBe(session);
      await setFromOtherSession(running.port, '/mine', 'after');
      const seen = await client.waitFor(/CHANGED_EVENT state = CONNECTED_STATE for path \/mine\n/);
      expect(seen).not.toContain('new session id');
      proves('SE-20');
    });
  });
});

describeWithPeers([peers.zkCli], "Apache's shell", () => {
  describeServerProcesses('zkCli.sh with', (server) => {
    test('keeps its session, ephemeral node and watch across a restart', async () => {
      await using running = await startBehindProxy(server);
      await using shell = spawnZkCli(`127.0.0.1:${running.port}`);
      await shell.waitFor(/state:SyncConnected type:None/);
      shell.sendLine('create -e /mine before');
      shell.sendLine('get -s -w /mine');
      const [, session] = /ephemeralOwner = 0x(\w+)\n/.exec(await shell.waitFor(/ephemeralOwner = .*\n/)) ?? [];
      await running.restart('SIGTERM');
      const states = (await shell.waitFor(/state:SyncConnected type:None/)).match(/state:\w+/g);
      expect(states).toEqual(['state:Disconnected', 'state:SyncConnected']);
      expect(await ownerOf(running.port, '/mine')).toBe(session);
      await setFromOtherSession(running.port, '/mine', 'after');
      await shell.waitFor(/state:SyncConnected type:NodeDataChanged path:\/mine\s/);
      shell.sendLine('get /mine');
      await shell.waitFor(/after\n/);
      proves('SE-20');
    });

    test.runIf(apacheHas('3.9.3'))('expires its own session if no server answers', async () => {
      await using running = await server.start({ config: { tickTime: '200' } });
      await using shell = spawnZkCli(`127.0.0.1:${running.port}`);
      await shell.waitFor(/state:SyncConnected type:None/);
      await running.kill();
      const states = (await shell.waitFor(/state:Expired/)).match(/state:\w+/g);
      expect(states).toEqual(['state:Disconnected', 'state:Expired']);
      proves('CL-09', 'DV-13');
    });
  });
});

describeServerProcesses('node-zookeeper-client with', (server) => {
  test('keeps its session, ephemeral node and watch across a restart', async () => {
    await using running = await startBehindProxy(server);
    await using client = await openNodeClient(running.port);
    const { sessionId } = client;
    await client.create('/mine', 'before', 'ephemeral');
    const event = new Promise<string>((resolve) => {
      void client.get('/mine', (seen) => resolve(String(seen)));
    });
    // Replies arrive in order, so the watch is registered once this returns.
    await client.exists('/mine');
    await running.restart('SIGKILL');
    await client.connected();
    expect(client.states).toEqual(['connected', 'disconnected', 'connected']);
    expect(client.sessionId).toBe(sessionId);
    expect((await client.exists('/mine'))?.ephemeralOwner).toBe(sessionId);
    await setFromOtherSession(running.port, '/mine', 'after');
    expect(await event).toBe('NODE_DATA_CHANGED[3]@/mine');
    expect((await client.get('/mine')).data).toBe('after');
    proves('SE-20');
  });
});
