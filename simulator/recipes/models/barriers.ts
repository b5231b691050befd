/**
 * The promises of the barriers.
 *
 * - `a-set-barrier-blocks`: no `wait` returns while the barrier is set throughout the call.
 * - `the-last-write-decides` whether the barrier is set.
 * - `enter-waits-for-all`: a member passes only with enough other clients, each of which counts once.
 * - `leave-waits-for-all`: it does not return while a member of its round is still at work.
 */
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { DoubleBarrier, type Participation } from '#21-distributed-lock/double-barrier.js';
import {
  type Call,
  describeCall,
  ensure,
  type History,
  type Interval,
  isWithin,
  LONG_TIMEOUT,
  type RecipeModel,
  type RecipeProcess,
} from '#simulator/recipes/recipe-process.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const PATH = '/jobs/barrier';

/** The processes take turns to write. After a write with an unknown outcome, which may apply at any time, none does. */
export function barrierModel(history: History): RecipeModel {
  const writes = (): Call[] => history.of('set', 'remove').filter(({ outcome }) => outcome !== 'notDone');
  return {
    start: (process) => {
      const barrier = new Barrier(process.client, PATH);
      return () => {
        const last = writes().at(-1);
        if (last?.outcome === 'unknown' || process.random.withProbability(1 / 3))
          return process.call('wait', '', (limits) => barrier.wait(limits), { timeoutMs: 200 });
        const operation = last?.operation === 'set' ? 'remove' : 'set';
        return process.call(operation, '', (limits) => barrier[operation](limits), LONG_TIMEOUT);
      };
    },
    check: async (client) => {
      for (const wait of history.of('wait').filter(({ outcome }) => outcome === 'ok')) {
        const last = writes().findLast(({ start }) => start < wait.end);
        const isSet = last?.operation === 'set' && last.outcome === 'ok' && last.end < wait.start;
        ensure('a-set-barrier-blocks', !isSet, `${describeCall(wait)} passed a barrier that was set`);
      }
      const last = writes().at(-1);
      if (last?.outcome !== 'ok') return;
      const isAsWritten = ((await client.exists(PATH)) !== null) === (last.operation === 'set');
      ensure('the-last-write-decides', isAsWritten, `${describeCall(last)} had no lasting effect`);
    },
  };
}

/** A barrier for four never fills, unless crashed processes count. */
export function doubleBarrierModel(history: History, random: SeededRandom): RecipeModel {
  const count = random.pick([2, 3, 3, 4]);
  /** When the node of each call to `enter` was certainly gone. */
  const goneAt = new Map<Call, number>();
  /** From `enter` to `leave`, and from there to its return, for the members whose session lasted. */
  const [working, leaving]: [Interval[], Interval[]] = [[], []];
  const participate = async (process: RecipeProcess, enter: Call<Participation>, session: ZooKeeper): Promise<void> => {
    await process.pause();
    const start = history.record(process, 'ends its work');
    if (await process.confirmSession(session)) working.push({ start: enter.end, end: start });
    let leave: Call;
    do leave = await process.call('leave', '', async (limits) => enter.result?.leave(limits));
    while (leave.outcome !== 'ok' && process.isAlive);
    if (leave.outcome !== 'ok' || !(await process.confirmSession(session))) return;
    goneAt.set(enter, leave.end);
    leaving.push({ start, end: leave.end });
  };
  return {
    start: (process) => async () => {
      const { client } = process;
      const session = client.currentSession;
      const enter = await process.call('enter', count, (limits) =>
        new DoubleBarrier(client, PATH, count).enter(limits),
      );
      if (enter.result) await participate(process, enter, session);
    },
    check: async () => {
      const enters = history.of('enter');
      for (const enter of enters.filter(({ outcome }) => outcome === 'ok')) {
        const present = enters.filter(
          (other) => other.start < enter.end && (goneAt.get(other) ?? enter.end) > enter.start,
        );
        const { size } = new Set(present.map(({ process }) => process));
        ensure('enter-waits-for-all', size >= count, `${describeCall(enter)} passed with ${size} members`);
      }
      const early = leaving.find((leave) => working.some((work) => isWithin(leave, work)));
      ensure('leave-waits-for-all', !early, `too early:${history.lines[(early?.end ?? 0) - 1]}`);
    },
  };
}
