/**
 * A barrier before something that several programs do together, and one behind it. Programs with Curator and kazoo share it:
 *
 *     /migration/<a name of its own>   ephemeral, one for each that has come and not left yet
 *     /migration/ready                 is created when enough have come
 *
 * All wait for the one node `ready`, so nobody is woken who can't go on. Who leaves deletes its node and waits for the first
 * one, whose owner waits for the last one, and so is the last to go.
 *
 * @apache curator.DistributedDoubleBarrier
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { ANY_VERSION, type ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { isCode, persist, unlessGone } from '#13-curator/retry-loop.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { createNode, type Line, PlaceInLine, pathIn } from '#21-distributed-lock/lock-internals.js';
import { unlessAborted, withinLimits } from '#21-distributed-lock/support/run-with-limits.js';
import { aText, wholeNumber } from '#runtime/option-validation.js';

const READY = 'ready';

/**
 * Lets several programs begin something together, and end it together.
 * @example
 * ```ts
 * const barrier = new DoubleBarrier(client, '/migration', 3);
 * for (const step of steps) {
 *   const together = await barrier.enter(); // until three have come
 *   await run(step, together.signal);
 *   await together.leave(); // until all have done it
 * }
 * ```
 */
export class DoubleBarrier {
  private readonly client: ZooKeeper;
  private readonly count: number;
  private readonly line: Line;

  /**
   * @param path the directory of those who have come; it is created when it is needed
   * @param count how many have to come; all programs must say the same
   * @param name what stands in the node of this one, for people who look
   * @throws {InvalidArgumentError}
   */
  constructor(client: ZooKeeper, path: string, count: number, name = '') {
    checkArgument('count', count, wholeNumber(1, Number.MAX_SAFE_INTEGER));
    checkArgument('name', name, aText);
    this.client = client;
    this.count = count;
    // Its places are those of a line in which nobody waits for another one.
    this.line = { directory: checkedPath(path), name: 'member-', data: name, blocker: () => null };
  }

  /**
   * Waits until so many have come.
   * @returns the part that this one has in it. Who never leaves holds up all who want to
   * @throws {OperationError} RequestTimeout; SessionExpired. It has not come then, though others may have gone on with it
   * @throws {AbortError}
   */
  async enter(limits: CallOptions = {}): Promise<Participation> {
    checkOptions('the options of enter', limits, CALL_OPTIONS);
    const { client, line } = this;
    return withinLimits(client, { operation: 'enter', path: line.directory }, limits, async (signal) => {
      for (;;) {
        const place = new PlaceInLine(client, line, await createNode(client, line, signal));
        try {
          await this.untilReady(place, signal);
          if (await place.reachFront(signal)) return new Participation(client, line.directory, place);
          // Somebody has deleted the node: it comes once more.
          await place.leave();
        } catch (error) {
          place.leaveSoon();
          throw error;
        }
      }
    });
  }

  private async untilReady({ token }: PlaceInLine, signal: AbortSignal): Promise<void> {
    const { client, line, count } = this;
    const path = pathIn(line.directory, READY);
    for await (const { type } of client.changes(path, { signal })) {
      if (type === 'NodeCreated') return;
      const [ready, { children }] = await persist(
        client,
        () => Promise.all([client.exists(path, { signal }), client.getChildren(line.directory, { signal })]),
        signal,
      );
      // One that is older was left by others, who have ended without leaving.
      if (ready && ready.mzxid > token) return;
      if (children.filter((name) => name !== READY).length < count) continue;
      await persist(client, () => this.announce(path, signal), signal);
      return;
    }
    // The client was closed, and says so.
    await client.exists(path, { signal });
  }

  /** Whether it is there already or not, all who wait hear of it. */
  private async announce(path: string, signal: AbortSignal): Promise<void> {
    const { client } = this;
    try {
      await client.create(path, '', { signal });
    } catch (error) {
      if (!isCode(error, ErrorCode.NodeExists)) throw error;
      await client.setData(path, '', ANY_VERSION, { signal }).catch(unlessGone);
    }
  }
}

/** What somebody has who has come through a double barrier, until it leaves. */
export class Participation {
  private readonly client: ZooKeeper;
  private readonly directory: string;
  private readonly place: PlaceInLine;
  /** Who has to leave, too; known from the first look on. Others who come later belong to the next round. */
  private others: readonly string[] | null = null;
  private left: Promise<void> | null = null;

  constructor(client: ZooKeeper, directory: string, place: PlaceInLine) {
    this.client = client;
    this.directory = directory;
    this.place = place;
  }

  /** Is aborted as soon as the others may go on without this one, since its connection is lost; and when it leaves. */
  get signal(): AbortSignal {
    return this.place.signal;
  }

  /**
   * Waits until all others want to leave, too, or have ended. May be called again when it was given up.
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {AbortError}
   */
  async leave(limits: CallOptions = {}): Promise<void> {
    checkOptions('the options of leave', limits, CALL_OPTIONS);
    const { client, directory, place } = this;
    const own = place.path.slice(directory.length).replace('/', '');
    const waitFor = (name: string, signal: AbortSignal) =>
      new Barrier(client, pathIn(directory, name)).wait({ signal });
    await withinLimits(client, { operation: 'leave', path: directory }, limits, async (signal) => {
      for (;;) {
        const others = await this.look(own, signal);
        const [first, last] = [others[0], others.at(-1)];
        if (first === undefined || last === undefined) break;
        if (own < first) {
          await waitFor(last, signal);
        } else {
          await unlessAborted(this.removeOwn(), signal);
          await waitFor(first, signal);
        }
      }
      await unlessAborted(this.removeOwn(), signal);
      await persist(client, () => client.delete(pathIn(directory, READY), ANY_VERSION, { signal }), signal).catch(
        unlessGone,
      );
    });
  }

  private removeOwn(): Promise<void> {
    this.left ??= this.place.leave();
    return this.left;
  }

  /** @returns who of the others is still there, in their order */
  private async look(own: string, signal: AbortSignal): Promise<string[]> {
    const { client, directory } = this;
    const look = () => persist(client, () => client.getChildren(directory, { signal }), signal);
    // The directory goes by itself when nobody is in it any more.
    const children = (await look().catch(unlessGone))?.children ?? [];
    this.others ??= children.filter((name) => name !== READY && name !== own);
    return this.others.filter((name) => children.includes(name)).sort();
  }
}
