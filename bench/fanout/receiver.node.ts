/**
 * The process that holds the watching sessions of one server: `receiver.node.ts PORT SESSIONS`, started with `fork`.
 * Each message asks for a number of writes. There is one process per server, because the open-file limit is per process.
 */
import { withTimeout } from '../load/timeout.node.js';
import { Watchers } from './watchers.node.js';

export type ReceiverMessage = { readonly timesMs: readonly number[] } | { readonly error: string };

const OPEN_TIMEOUT_MS = 120_000;
const WRITE_TIMEOUT_MS = 30_000;

const watchers = new Watchers(Number(process.argv[2]));
let opened: Promise<void> | undefined;

process.on('message', async (writes: number) => {
  process.send?.(await timeWrites(writes).catch((error: Error) => ({ error: error.message })));
});
process.once('disconnect', () => process.exit());

async function timeWrites(writes: number): Promise<ReceiverMessage> {
  opened ??= withTimeout(OPEN_TIMEOUT_MS, 'sessions to open', watchers.open(Number(process.argv[3])));
  await opened;
  const timesMs: number[] = [];
  while (timesMs.length < writes) {
    timesMs.push(await withTimeout(WRITE_TIMEOUT_MS, 'every session to be notified', watchers.timeWrite()));
  }
  return { timesMs };
}
