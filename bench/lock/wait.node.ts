/**
 * The waiters of the lock benchmark: `wait.node.ts <port> <path> <count>`. Prints `done` after each has held the lock.
 */
import { createRequire } from 'node:module';
import type * as zoowalk from '#client.node.js';

// The built package, as users run it. tsx adds work to the creation of every closure and every stack trace.
process.setSourceMapsEnabled(false);
const { connect, Mutex }: typeof zoowalk = createRequire(import.meta.url)('../../dist/client.cjs');

const [port, path = '', count] = process.argv.slice(2);
const client = await connect(`127.0.0.1:${port}`);
const acquireAndRelease = async (): Promise<void> => (await new Mutex(client, path).acquire()).release();
await Promise.all(Array.from({ length: Number(count) }, acquireAndRelease));
console.log('done');
await client.close();
