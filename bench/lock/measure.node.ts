/**
 * Many who wait for one lock, with the recipes of several clients. All stand in line behind one that has it; then that one lets
 * it go, and each holds it for a moment. The server counts what that takes.
 */
import { setTimeout } from 'node:timers/promises';
import { connect } from '#10-client-cnxn/connect.node.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { sendFourLetterWord } from '#testing/clients/four-letter-word.node.js';
import { spawnCurator } from '#testing/peers/curator.node.js';
import { spawnKazoo } from '#testing/peers/kazoo.node.js';
import { peers } from '#testing/peers/peers.node.js';
import { type InteractiveProcess, spawnInteractive } from '#testing/processes/interactive-process.node.js';
import type { Progress } from '../interleave.node.js';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import type { LockResult, MeasurementSeries, Settings } from '../results.js';
import { startServer } from '../servers/bench-server.node.js';

interface Waiters {
  readonly port: number;
  readonly path: string;
  readonly count: number;
}

const curatorProgram = ({ path, count }: Waiters): string => `
    var threads = new Thread[${count}];
    for (int i = 0; i < threads.length; i++) {
      threads[i] = new Thread(() -> {
        try {
          var lock = new InterProcessMutex(client, "${path}");
          lock.acquire();
          lock.release();
        } catch (Exception error) {
          error.printStackTrace();
          System.exit(1);
        }
      });
      threads[i].start();
    }
    for (var thread : threads) thread.join();
    System.out.println("done");
`;

/** It has to be told to wait for the one that has the lock. */
const kazooProgram = ({ path, count }: Waiters): string => `
import threading
had = []
def wait_for_it():
    with client.Lock('${path}', extra_lock_patterns=['-lock-']):
        had.append(1)
threading.stack_size(256 * 1024)
threads = [threading.Thread(target=wait_for_it) for i in range(${count})]
for thread in threads: thread.start()
for thread in threads: thread.join()
assert len(had) == ${count}
say('done')
`;

/** Each is a program with one session. */
const programs: Readonly<Record<string, (waiters: Waiters) => InteractiveProcess>> = {
  ours: ({ port, path, count }) =>
    spawnInteractive(process.execPath, [
      ...TSX_ARGS,
      `${repositoryRoot}/bench/lock/wait.node.ts`,
      `${port}`,
      path,
      `${count}`,
    ]),
  ...(peers.curator.isInstalled() && {
    curator: (waiters: Waiters) => spawnCurator(waiters.port, curatorProgram(waiters)),
  }),
  ...(peers.kazoo.isInstalled() && {
    kazoo: (waiters: Waiters) => spawnKazoo(waiters.port, kazooProgram(waiters)),
  }),
};

/** Those that are installed here, ours first. */
export const lockClients: readonly string[] = Object.keys(programs);

/** @throws {Error} (as a rejection) when a program fails: the message has what it printed */
export async function measureLock(
  count: number,
  { rounds }: Settings,
  progress: Progress,
): Promise<MeasurementSeries<LockResult>> {
  const server = await startServer('ours');
  const port = server.members[0]?.port ?? 0;
  const measured: LockResult[][] = [];
  for (let round = 0; round < rounds; round++) {
    const results: LockResult[] = [];
    for (const client of lockClients) {
      results.push(await measureHandovers(client, { port, path: `/${client}-${round}`, count }));
    }
    measured.push(results);
    progress(`lock, round ${round + 1} of ${rounds}`);
  }
  await server.stop();
  return { name: `${count} for one lock`, rounds: measured };
}

async function measureHandovers(name: string, waiters: Waiters): Promise<LockResult> {
  const { port, path, count } = waiters;
  const client = await connect(`127.0.0.1:${port}`);
  const first = await new Mutex(client, path).acquire();
  await using program = programs[name]?.(waiters) as InteractiveProcess;
  const finished = program.waitFor(/done\n/);
  // That one has failed is told when it is waited for.
  finished.catch(() => {});
  for await (const _ of client.changes(path)) {
    if (((await client.exists(path))?.numChildren ?? 0) > count) break;
  }
  const before = await waitUntilAllWatching(port, count);
  const startMs = performance.now();
  await first.release();
  await finished;
  const seconds = (performance.now() - startMs) / 1000;
  const after = await fetchPacketCounts(port);
  await client.close();
  const received = after.received - before.received;
  return {
    client: name,
    count,
    seconds,
    requestsPerHandover: received / count,
    // All that is sent beside the answers.
    eventsPerHandover: (after.sent - before.sent - received) / count,
  };
}

interface PacketCounts {
  readonly received: number;
  readonly sent: number;
}

async function fetchPacketCounts(port: number): Promise<PacketCounts> {
  const text = await sendFourLetterWord(port, 'srvr');
  const numberOf = (name: string): number => Number(new RegExp(`^${name}: (\\d+)$`, 'm').exec(text)?.[1]);
  return { received: numberOf('Received'), sent: numberOf('Sent') };
}

/**
 * Those who stand in line still look who is before them, and watch that one.
 * @returns what was counted when all of them did nothing but wait
 */
async function waitUntilAllWatching(port: number, count: number): Promise<PacketCounts> {
  let last = await fetchPacketCounts(port);
  for (;;) {
    await setTimeout(500);
    const watched = Number(/watching (\d+) paths/.exec(await sendFourLetterWord(port, 'wchs'))?.[1]);
    const now = await fetchPacketCounts(port);
    if (watched >= count && now.received - last.received < 5) return now;
    last = now;
  }
}
