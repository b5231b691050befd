/** A renewing client on a real server, with faults that a test can inject. */
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { expireSession } from '#tests/clients/expire-session.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

export type ClientFault = 'none' | 'reset' | 'expiry';

export interface FaultyClient extends AsyncDisposable {
  readonly client: ZooKeeper;
  /** Resolves once the client is connected again. */
  inject(fault: ClientFault): Promise<void>;
}

export async function connectFaultyClient(port: number): Promise<FaultyClient> {
  const proxy = await TcpProxy.open(port);
  const client = await connect(`127.0.0.1:${proxy.port}`, { renewSession: true, retryDelayMs: 1, log: SILENT_LOG });
  return {
    client,
    inject: async (fault) => {
      if (fault === 'none') return;
      // A client that can reconnect may take its session back before `expireSession` has closed it.
      proxy.acceptAndDrop();
      await client.until('suspended');
      if (fault === 'expiry') await expireSession(`127.0.0.1:${port}`, client);
      proxy.heal();
      await client.until('connected');
    },
    [Symbol.asyncDispose]: async () => {
      await client.close();
      await proxy[Symbol.asyncDispose]();
    },
  };
}
