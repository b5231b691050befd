/** A takeover, followed by the expiry of each side, on Apache's server and on ours. */
import { expect, onTestFinished, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { expireSession } from '#tests/clients/expire-session.node.js';
import { NODE_PATH, NODE_RECIPES, valueIn } from '#tests/fixtures/node-recipes.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

describeServers('a takeover', (server) => {
  const running = useSharedServer(server);

  test.each(Object.entries(NODE_RECIPES))("%s leaves its successor's node alone", async (_, recipe) => {
    const servers = `127.0.0.1:${running.port}`;
    await using admin = await connect(servers);
    const read = () =>
      admin.getData(NODE_PATH).then(
        ({ data }) => valueIn(data),
        () => null,
      );
    const start = async (value: string) => {
      const proxy = await TcpProxy.open(running.port);
      let client: ZooKeeper;
      const open = await recipe(async (renewSession) => {
        client = await connect(`127.0.0.1:${proxy.port}`, { renewSession, retryDelayMs: 10 });
        return client;
      });
      const node = await open(value);
      onTestFinished(async () => {
        await node.close();
        await client.close();
        await proxy[Symbol.asyncDispose]();
      });
      /** Expires the session, and lets the client reconnect once the node holds `expected`. */
      const expire = async (expected: string): Promise<void> => {
        proxy.acceptAndDrop();
        await expireSession(servers, client);
        await expect.poll(read, { timeout: HANG_TIMEOUT_MS }).toBe(expected);
        proxy.heal();
      };
      return { node, expire };
    };
    const [first, second] = [await start('a1'), await start('b1')];
    await first.expire('b1');
    await expect(first.node.setData('a2')).rejects.toMatchObject({ code: ErrorCode.NodeExists });
    await second.node.setData('b2');
    expect(await read()).toBe('b2');
    await second.expire('a2');
    await expect(second.node.setData('b3')).rejects.toMatchObject({ code: ErrorCode.NodeExists });
    await second.node.close();
    expect(await read()).toBe('a2');
  });
});
