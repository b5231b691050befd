/** The watch fan-out benchmark: the time from sending one write until the last of many watching sessions is notified. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { median } from '#runtime/median.js';
import { type Progress, pidsOf } from '../interleave.node.js';
import { column } from '../report/table.js';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import type { FanOutResult, MeasurementSeries, Settings } from '../results.js';
import { inBalancedOrder, repeatRounds, TURNS, waitUntilIdle } from '../rounds.node.js';
import { type BenchServer, startServer } from '../servers/bench-server.node.js';
import { type Competitor, isApache } from '../servers/competitors.node.js';
import type { ReceiverMessage } from './receiver.node.js';

const RECEIVER = join(repositoryRoot, 'bench/fanout/receiver.node.ts');
/** Sessions last an hour without pings, which would disturb the server that is being measured. */
const CONFIG = { minSessionTimeout: '3600000', maxSessionTimeout: '3600000' };
/** A JIT compiler counts calls, so the warm-up is a number of notifications. */
const WARM_UP_NOTIFICATIONS = { jvm: 100_000, node: 20_000 };
const MAX_WARM_UP_WRITES = 100;

interface WatchedServer {
  readonly server: BenchServer;
  readonly receiver: ChildProcess;
}

/** @throws {Error} (as a rejection) if a server fails, or does not notify each session exactly once per write */
export async function measureFanOut(
  sessions: number,
  kinds: readonly Competitor[],
  settings: Pick<Settings, 'startUpRounds'>,
  progress: Progress,
): Promise<MeasurementSeries<FanOutResult>> {
  const rounds: FanOutResult[][] = [];
  for (let round = 1; round <= settings.startUpRounds; round++) {
    progress(`fanout ${sessions}: round ${round} of ${settings.startUpRounds}`);
    rounds.push(await measureRound(round, sessions, kinds));
  }
  return { name: `${sessions} sessions`, rounds };
}

/** A server's result is the median of its turns, each of which is one write. */
async function measureRound(round: number, sessions: number, kinds: readonly Competitor[]): Promise<FanOutResult[]> {
  const watched: WatchedServer[] = [];
  try {
    const targets = await inBalancedOrder(round, kinds, async (kind) => {
      const server = await startServer(kind, { config: CONFIG });
      const receiver = fork(RECEIVER, [`${server.port}`, `${sessions}`], {
        cwd: repositoryRoot,
        execArgv: [...TSX_ARGS],
      });
      watched.push({ server, receiver });
      const notifications = WARM_UP_NOTIFICATIONS[isApache(kind) ? 'jvm' : 'node'];
      await timeWrites({ server, receiver }, Math.min(MAX_WARM_UP_WRITES, Math.ceil(notifications / sessions)));
      return { server, receiver };
    });
    const takeTurn = async (target: WatchedServer): Promise<readonly number[]> => {
      await waitUntilIdle(watched.flatMap(({ server }) => pidsOf(server)));
      return timeWrites(target, 1);
    };
    const turns = await repeatRounds(TURNS, targets, takeTurn, round);
    return targets.map((_, i) => ({ sessions, lastNotifiedMs: median(column(turns, i).flat()) }));
  } finally {
    for (const { server, receiver } of watched) {
      await server.stop();
      receiver.kill('SIGKILL');
    }
  }
}

function timeWrites({ server, receiver }: WatchedServer, writes: number): Promise<readonly number[]> {
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void =>
      reject(new Error(`fanout on ${server.kind}: ${reason}\n${server.lastOutput()}`));
    const onExit = (): void => fail('the process of the watching sessions exited');
    receiver.once('exit', onExit).once('message', (message: ReceiverMessage) => {
      receiver.off('exit', onExit);
      if ('error' in message) fail(message.error);
      else resolve(message.timesMs);
    });
    receiver.send(writes, (error) => error && onExit());
  });
}
