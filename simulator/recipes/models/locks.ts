/**
 * The promises of the locks and the election. They apply to a holder whose session turns out to have lasted.
 *
 * - `locks-exclude`: no more holders at a time than the lock allows.
 * - `tokens-increase`, from one exclusive holder to the next.
 * - `inspection-is-current`: a list of contenders includes any client that holds the lock throughout the call.
 * - `no-contender-stays-behind`, after a release, a timeout or an abort.
 * - `ancestors-stay`: the server never deletes a node above the recipe's directory.
 */
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
import { Semaphore } from '#21-distributed-lock/semaphore.js';
import {
  describeCall,
  ensure,
  ensureAncestorStays,
  type History,
  type Interval,
  isWithin,
  type RecipeModel,
} from '#simulator/recipes/recipe-process.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const PATH = '/locks/account';
const LEASES = 2;

type Options = { readonly holder: string; readonly format: 'curator' | 'kazoo' };

interface Lock {
  /** The methods that acquire the lock, each with the fraction of it that a holder takes. */
  readonly modes: readonly (readonly [string, number, (limits: CallOptions) => Promise<HeldLock>])[];
  contenders(limits?: CallOptions): Promise<string[]>;
}

interface Hold extends Interval {
  readonly holder: string;
  readonly share: number;
  readonly token: bigint;
}

export const LOCK_MODELS = {
  Mutex: lockModel((client, options) => {
    const mutex = new Mutex(client, PATH, options);
    return { modes: [['acquire', 1, mutex.acquire.bind(mutex)]], contenders: mutex.contenders.bind(mutex) };
  }),
  ReadWriteLock: lockModel((client, options) => {
    const lock = new ReadWriteLock(client, PATH, options);
    const modes = [
      ['read', 1 / 8, lock.read.bind(lock)],
      ['write', 1, lock.write.bind(lock)],
    ] as const;
    return { modes, contenders: lock.contenders.bind(lock) };
  }),
  Semaphore: lockModel((client, options) => {
    const leases = new Semaphore(client, PATH, LEASES, options);
    return {
      modes: [['acquire', 1 / LEASES, leases.acquire.bind(leases)]],
      contenders: leases.contenders.bind(leases),
    };
  }),
  LeaderElection: lockModel((client, { holder, format }) => {
    const election = new LeaderElection(client, PATH, { name: holder, format });
    return { modes: [['lead', 1, election.lead.bind(election)]], contenders: election.candidates.bind(election) };
  }),
};

function lockModel(open: (client: ZooKeeper, options: Options) => Lock) {
  return (history: History, random: SeededRandom): RecipeModel => {
    const format = random.pick(['curator', 'kazoo'] as const);
    const holds: Hold[] = [];
    return {
      start: (process) => async () => {
        const { client, name: holder } = process;
        const lock = open(client, { holder, format });
        if (process.random.withProbability(1 / 4)) return process.call('contenders', '', lock.contenders);
        const [operation, share, acquire] = process.random.pick(lock.modes);
        const { result: held, end: start } = await process.call(operation, '', acquire);
        if (!held) return;
        await process.pause();
        const end = history.record(process, `ends its work, with the token ${held.token}`);
        if (await process.confirmSession(held.grant.session))
          holds.push({ holder, share, token: held.token, start, end });
        return process.call('release', '', (limits) => held.release(limits));
      },
      check: async (client) => {
        for (const hold of holds) checkHold(hold, holds);
        for (const call of history.of<string[]>('contenders')) {
          const missing = holds.find((hold) => isWithin(call, hold) && call.result?.includes(hold.holder) === false);
          ensure('inspection-is-current', !missing, `${describeCall(call)} omits ${missing?.holder}`);
        }
        const left = await open(client, { holder: '', format }).contenders();
        ensure('no-contender-stays-behind', left.length === 0, `the lock still has nodes of ${left}`);
        if (holds.length > 0) await ensureAncestorStays(client, PATH);
      },
    };
  };
}

function checkHold({ holder, share, token, start }: Hold, holds: readonly Hold[]): void {
  const concurrent = holds.filter((other) => other.start <= start && start < other.end);
  const taken = concurrent.reduce((sum, other) => sum + other.share, 0);
  ensure('locks-exclude', taken <= 1, `${concurrent.map((other) => other.holder).join(' and ')} hold the lock`);
  const higher = holds.find((other) => other.end < start && other.share === 1 && other.token >= token);
  ensure('tokens-increase', share < 1 || !higher, `${holder} got the token ${token} after ${higher?.token}`);
}
