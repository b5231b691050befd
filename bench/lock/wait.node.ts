/**
 * The waiters of the lock benchmark: `wait.node.ts <port> <path> <count>`. Prints `done` after each has held the lock.
 */
import { connect } from '#10-client-cnxn/connect.node.js';
import { Mutex } from '#21-distributed-lock/mutex.js';

const [port, path = '', count] = process.argv.slice(2);
const client = await connect(`127.0.0.1:${port}`);
const acquireAndRelease = async (): Promise<void> => (await new Mutex(client, path).acquire()).release();
await Promise.all(Array.from({ length: Number(count) }, acquireAndRelease));
console.log('done');
await client.close();
