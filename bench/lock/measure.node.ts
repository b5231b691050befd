/**
 * The lock contention benchmark, run with the lock recipes of several clients. All waiters queue behind one holder. The
 * holder releases the lock, and each waiter acquires and releases it in turn. The server's packet counters give the
 * cost of a handover.
 */
import { setTimeout } from 'node:timers/promises';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';
import type { Progress } from '../interleave.node.js';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import type { LockResult, MeasurementSeries, Settings } from '../results.js';
import { repeatRounds } from '../rounds.node.js';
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

/** kazoo needs `extra_lock_patterns` to recognize the lock node of the initial holder, which is our `Mutex`. */
const kazooProgram = ({ path, count }: Waiters): string => `
import threading
acquired = []
def acquire_and_release():
    with client.Lock('${path}', extra_lock_patterns=['-lock-']):
        acquired.append(1)
threading.stack_size(256 * 1024)
threads = [threading.Thread(target=acquire_and_release) for i in range(${count})]
for thread in threads: thread.start()
for thread in threads: thread.join()
assert len(acquired) == ${count}
say('done')
`;

/** Each program runs all of its waiters in one session. */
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

/** The installed clients, ours first. */
export const lockClients: readonly string[] = Object.keys(programs);

/** @throws {Error} (as a rejection) if a program fails; the message includes its output */
export async function measureLock(
  count: number,
  { rounds }: Settings,
  progress: Progress,
): Promise<MeasurementSeries<LockResult>> {
  const server = await startServer('ours');
  const port = server.members[0]?.port ?? 0;
  const measured = await repeatRounds(rounds, lockClients, (client, round) => {
    progress(`lock: round ${round} of ${rounds}, ${client}`);
    return measureHandovers(client, { port, path: `/${client}-${round}`, count });
  });
  await server.stop();
  return { name: `${count} for one lock`, rounds: measured };
}

async function measureHandovers(name: string, waiters: Waiters): Promise<LockResult> {
  const { port, path, count } = waiters;
  const client = await connect(`127.0.0.1:${port}`);
  const first = await new Mutex(client, path).acquire();
  await using program = programs[name]?.(waiters) as InteractiveProcess;
  const finished = program.waitFor(/done\n/);
  // Avoids an unhandled rejection. A failure is reported when `finished` is awaited.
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
    // Every sent packet that is not a reply is a watch notification.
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
 * Waits until every waiter has found its predecessor and set a watch on it.
 * @returns the packet counts once all waiters are idle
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
