/**
 * The identity of one call to `DoubleBarrier.enter`. The node of a call that has failed, or of a session that the client
 * has given up, can stay on the server for a while, where everyone would count it as a further member.
 *
 * Invariant: a client deletes all such nodes of its own before it registers a member.
 */
import type { World } from '#00-introduction/world.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { randomUuid } from '#13-curator/protected-create.js';
import { catchUp } from '#13-curator/retries/catch-up.js';
import { guaranteedDelete } from '#13-curator/retries/retry-loop.js';
import { makePath } from '#21-distributed-lock/lock-internals.js';
import { listChildren } from '#21-distributed-lock/support/contenders.js';
import { abortable } from '#21-distributed-lock/support/run-with-limits.js';

/** The UUIDs of one client's members share this many characters. All sessions of a client have one `World`. */
const PREFIX_LENGTH = 18;
const prefixes = new WeakMap<World, string>();
/** The members of each session that are entering or have entered. */
const activeMembers = new WeakMap<ZooKeeper, Set<BarrierMember>>();

export class BarrierMember {
  /** The part of the node's name that identifies this member. */
  readonly name: string;
  private readonly client: ZooKeeper;
  private readonly prefix: string;
  private active = new Set<BarrierMember>();

  constructor(client: ZooKeeper) {
    const uuid = randomUuid(client.world.random);
    this.client = client;
    this.prefix = prefixes.get(client.world) ?? uuid.slice(0, PREFIX_LENGTH);
    prefixes.set(client.world, this.prefix);
    this.name = `${this.prefix}${uuid.slice(PREFIX_LENGTH)}-member-`;
  }

  /** Called before each attempt to create the member's node in the client's current session. */
  async activate(session: ZooKeeper, directory: string, signal: AbortSignal): Promise<void> {
    const { currentSession } = this.client;
    this.deactivate();
    this.active = activeMembers.get(currentSession) ?? new Set();
    activeMembers.set(currentSession, this.active);
    await catchUp(session, signal);
    const abandoned = (await listChildren(session, directory, signal)).filter(
      (child) => child.includes(this.prefix) && ![...this.active].some(({ name }) => child.includes(name)),
    );
    for (const child of abandoned) await abortable(guaranteedDelete(session, makePath(directory, child)), signal);
    this.active.add(this);
  }

  deactivate(): void {
    this.active.delete(this);
  }
}
