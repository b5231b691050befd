/** The driver for Node.js clients: `drive.node.ts <client> <port> <workload as JSON>`. Prints its metrics as JSON. */
import { createRequire } from 'node:module';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { type BenchClient, type ClientWorkload, work } from './client-workload.js';

const require = createRequire(import.meta.url);
/** A native addon that must be compiled, so it is not a dependency. It is measured only if it is installed. */
const NATIVE_CLIENT = 'zookeeper';

/** Third-party clients are used as shown in their own examples. */
const clients: Readonly<Record<string, (port: number) => Promise<BenchClient>>> = {
  async ours(port) {
    const client = await connect(`127.0.0.1:${port}`);
    return {
      get: (path) => client.getData(path),
      set: (path, data) => client.setData(path, data),
      create: (path, data) => client.create(path, data),
      watch: (path) => client.exists(path, { watch: () => {} }),
    };
  },

  async 'node-zookeeper-client'(port) {
    const { createClient } = require('node-zookeeper-client') as { createClient(host: string): NodeZooKeeperClient };
    const client = createClient(`127.0.0.1:${port}`);
    await new Promise<void>((resolve) => {
      client.once('connected', resolve);
      client.connect();
    });
    const toPromise = (invoke: (callback: (error: Error | null) => void) => void): Promise<void> =>
      new Promise((resolve, reject) => invoke((error) => (error ? reject(error) : resolve())));
    return {
      get: (path) => toPromise((callback) => client.getData(path, callback)),
      set: (path, data) => toPromise((callback) => client.setData(path, data, callback)),
      create: (path, data) => toPromise((callback) => client.create(path, data, callback)),
      watch: (path) => toPromise((callback) => client.exists(path, () => {}, callback)),
    };
  },

  async zookeeper(port) {
    const { Promise: Client } = require(NATIVE_CLIENT) as { Promise: new () => NativeClient };
    const client = new Client();
    await new Promise<void>((resolve) => {
      client.once('connect', () => resolve());
      client.init({ connect: `127.0.0.1:${port}`, timeout: 30_000, debug_level: 1, host_order_deterministic: false });
    });
    return {
      get: (path) => client.get(path, false),
      set: (path, data) => client.set(path, data, -1),
      create: (path, data) => client.create(path, data, 0),
      // This client reports a nonexistent node as an error, whose message begins with the code.
      watch: (path) =>
        client
          .w_exists(path, () => {})
          .catch((error: Error) => error.message.startsWith(`${ErrorCode.NoNode} `) || Promise.reject(error)),
    };
  },
};

interface NodeZooKeeperClient {
  once(event: 'connected', listener: () => void): void;
  connect(): void;
  getData(path: string, callback: (error: Error | null) => void): void;
  setData(path: string, data: Buffer, callback: (error: Error | null) => void): void;
  create(path: string, data: Buffer, callback: (error: Error | null) => void): void;
  exists(path: string, watcher: () => void, callback: (error: Error | null) => void): void;
}

interface NativeClient {
  once(event: 'connect', listener: () => void): void;
  init(options: object): void;
  get(path: string, watch: boolean): Promise<unknown>;
  set(path: string, data: Buffer, version: number): Promise<unknown>;
  create(path: string, data: Buffer, flags: number): Promise<unknown>;
  w_exists(path: string, watcher: () => void): Promise<unknown>;
}

const [name = '', port, workloadJson = ''] = process.argv.slice(2);
const client = await clients[name]?.(Number(port));
if (client === undefined) throw new Error(`unknown client ${name}`);
process.stdout.write(`${JSON.stringify(await work(client, JSON.parse(workloadJson) as ClientWorkload))}\n`);
// Some clients keep the event loop alive indefinitely.
process.exit(0);
