/**
 * The promises of the barriers.
 *
 * - `a-set-barrier-blocks`: no `wait` returns while the barrier is set throughout the call.
 * - `waiters-make-progress`: a `wait` that has found the barrier set ends with the next removal. An `enter` waits only for
 *   missing members, and a `leave` only for those at work.
 * - `the-last-write-decides` whether the barrier is set.
 * - `enter-waits-for-all`: a member passes only with enough other clients, each of which counts once.
 * - `leave-waits-for-all`: it does not return while a member of its round is still at work.
 */
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { DoubleBarrier, type Participation } from '#21-distributed-lock/double-barrier.js';
import {
  type Call,
  describeCall,
  ensure,
  type History,
  type Interval,
  isWithin,
  NO_LIMITS,
  type RecipeModel,
  type RecipeProcess,
} from '#simulator/recipes/recipe-process.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const PATH = '/jobs/barrier';
/** The new process enters while the others are still in the old one's round. */
const RESTART_PROBABILITY = 1 / 10;

/** The processes take turns to write. After a write with an unknown outcome, which may apply at any time, none does. */
export function barrierModel(history: History): RecipeModel {
  const writes = (): Call[] => history.of('set', 'remove').filter(({ outcome }) => outcome !== 'notDone');
  /** When the current `wait` of each process first watched the barrier, which shows that it had found it set. */
  const foundAt = new Map<RecipeProcess, number>();
  const hasMissedRemoval = ({ operation, process }: Call): boolean => {
    const since = foundAt.get(process) ?? Number.POSITIVE_INFINITY;
    return operation === 'wait' && history.of('remove').some(({ start, outcome }) => start > since && outcome === 'ok');
  };
  const wait = (process: RecipeProcess, barrier: Barrier): Promise<Call> => {
    const session = process.client.currentSession;
    foundAt.delete(process);
    session.changes = (...args) => {
      if (!foundAt.has(process)) foundAt.set(process, history.record(process, 'finds the barrier set'));
      return ZooKeeper.prototype.changes.apply(session, args);
    };
    // Only the first process waits without limits, so that another can remove the barrier.
    return process.call('wait', '', (limits) => barrier.wait(limits), process.isFirst ? NO_LIMITS : { timeoutMs: 200 });
  };
  return {
    start: (process) => {
      const barrier = new Barrier(process.client, PATH);
      return () => {
        const last = writes().at(-1);
        const operation = last?.operation === 'set' ? 'remove' : 'set';
        // A second removal would hide a lost wakeup.
        const mayWrite =
          last?.outcome !== 'unknown' && (operation === 'set' || !history.pending.some(hasMissedRemoval));
        if (!mayWrite || process.random.withProbability(1 / 3)) return wait(process, barrier);
        return process.call(operation, '', (limits) => barrier[operation](limits), NO_LIMITS);
      };
    },
    mayWait: async (call, client) =>
      call.operation === 'wait' && !hasMissedRemoval(call) && (await client.exists(PATH)) !== null,
    check: async (client) => {
      const final = writes().at(-1);
      if (final?.outcome === 'ok') {
        const isAsWritten = ((await client.exists(PATH)) !== null) === (final.operation === 'set');
        ensure('the-last-write-decides', isAsWritten, `${describeCall(final)} had no lasting effect`);
      }
      for (const wait of history.of('wait').filter(({ outcome }) => outcome === 'ok')) {
        const last = writes().findLast(({ start }) => start < wait.end);
        const isSet = last?.operation === 'set' && last.outcome === 'ok' && last.end < wait.start;
        ensure('a-set-barrier-blocks', !isSet, `${describeCall(wait)} passed a barrier that was set`);
      }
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
    if (process.random.withProbability(RESTART_PROBABILITY)) {
      history.record(process, 'restarts instead of leaving');
      return process.client.close();
    }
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
    mayWait: async ({ operation }) => operation === 'enter' && history.pending.length < count,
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
