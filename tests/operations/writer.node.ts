/** The client of the operations test. It writes through any serving member, and records what the tree must contain. */
import { Buffer } from 'node:buffer';
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { ConnectionClosedError } from '#tests/clients/raw-connection.node.js';
import type { RawSession } from '#tests/clients/raw-session.node.js';
import { createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import { Violation } from '#tests/faults/violation.node.js';
import { fingerprint } from '#tests/operations/check-trees.node.js';
import type { Deployment } from '#tests/operations/deployment.node.js';
import { ExpectedTree, type Value } from '#tests/operations/expected-tree.js';

interface Write {
  readonly op: 'create' | 'setData' | 'delete';
  readonly path: string;
  readonly sizeBytes: number;
}

const SMALL_BYTES = 50;
const LARGE_BYTES = 1_000_000;
const BATCH_SIZE = 50;
/** The background load slows down during a step, so that it overlaps a short one and does not flood a long one. */
const LOAD_BATCH_SIZE = 3;
const LOAD_SLOWDOWN_MS = 4;

export class Writer {
  expected = new ExpectedTree();
  acknowledgedWrites = 0;
  private readonly deployment: Deployment;
  private readonly random = new SeededRandom('writer');
  private backupInProgress: ExpectedTree | null = null;
  private serial = 0;

  constructor(deployment: Deployment) {
    this.deployment = deployment;
  }

  writeSmall(count: number): Promise<void> {
    return this.inSession(async (session) => {
      for (let left = count; left > 0; left -= BATCH_SIZE)
        await this.send(session, this.smallWrites(Math.min(left, BATCH_SIZE)));
    });
  }

  /** A small write accompanies each large one, so that losing any part of the log leaves a trace in the tree. */
  writeLarge(count: number, target: 'one znode' | 'new znodes'): Promise<void> {
    return this.inSession(async (session) => {
      let path = '';
      for (let index = 0; index < count; index++) {
        const op = index === 0 || target === 'new znodes' ? 'create' : 'setData';
        if (op === 'create') path = `/large${this.serial++}`;
        await this.send(session, [{ op, path, sizeBytes: LARGE_BYTES }, ...this.smallWrites(1)]);
      }
    });
  }

  /** Runs an action under load. It begins while the first writes are in flight, unless no member is serving. */
  async writeDuring(action: () => Promise<void>): Promise<void> {
    const done = new AbortController();
    const load = this.writeUntil(done.signal, await this.connectIfPossible());
    const tasks = [action().finally(() => done.abort()), load];
    await Promise.allSettled(tasks);
    await Promise.all(tasks);
  }

  /** A backup must have the writes that were acknowledged before it began, and may have those sent before it ended. */
  async expectedOf(backUp: () => Promise<void>): Promise<ExpectedTree> {
    const expected = new ExpectedTree(this.expected);
    this.backupInProgress = expected;
    await backUp();
    this.backupInProgress = null;
    return expected;
  }

  private async writeUntil(done: AbortSignal, firstSession: RawSession | null): Promise<void> {
    let session = firstSession;
    for (let pauseMs = 0; !done.aborted; pauseMs += LOAD_SLOWDOWN_MS) {
      try {
        session ??= await this.connectIfPossible();
        if (session) await this.send(session, this.smallWrites(LOAD_BATCH_SIZE));
      } catch (error) {
        if (!(error instanceof ConnectionClosedError)) throw error;
        session = null;
      }
      await sleep(pauseMs);
    }
    session?.connection.destroy();
  }

  private async inSession(write: (session: RawSession) => Promise<void>): Promise<void> {
    await this.deployment.waitForLeader();
    using session = await this.deployment.connect(this.take(this.deployment.running) as number);
    await write(session);
    await session.close();
  }

  private async connectIfPossible(): Promise<RawSession | null> {
    const id = this.take([...this.deployment.serving]);
    return id === undefined ? null : this.deployment.connect(id).catch(() => null);
  }

  /** The writes go to distinct znodes. Only leaves are deleted, so each write must succeed. */
  private smallWrites(count: number): Write[] {
    const settled = this.expected.settledPaths();
    const parents = settled.filter((path) => /parent\d+$/.test(path));
    const leaves = settled.filter((path) => /leaf\d+$/.test(path));
    return Array.from({ length: count }, (): Write => {
      const path = this.random.withProbability(0.5) ? this.take(leaves) : undefined;
      if (path) return { op: this.random.withProbability(0.5) ? 'setData' : 'delete', path, sizeBytes: SMALL_BYTES };
      const name = `${this.random.withProbability(0.05) ? 'parent' : 'leaf'}${this.serial++}`;
      return { op: 'create', path: `${this.take(['', ...parents])}/${name}`, sizeBytes: SMALL_BYTES };
    });
  }

  private async send(session: RawSession, writes: readonly Write[]): Promise<void> {
    const sent = writes.map((write) => ({ ...write, value: this.sendOne(session, write) }));
    for (const { op, path, value } of sent) {
      const { err } = (await session.reply()).header;
      if (err !== 0)
        throw new Violation('data', `${op} ${path} failed with error ${err}, contradicting earlier replies`);
      this.expected.onAcknowledged(path, value);
      this.acknowledgedWrites++;
    }
  }

  private sendOne(session: RawSession, { op, path, sizeBytes }: Write): Value {
    const data = String(this.serial++).padEnd(sizeBytes, '.');
    const value = op === 'delete' ? null : fingerprint(Buffer.from(data).toString('base64'));
    this.expected.onSent(path, value);
    this.backupInProgress?.onSent(path, value);
    if (op === 'create') session.send(op, createRequest(path, { data }));
    else if (op === 'setData') session.send(op, setDataRequest(path, data));
    else session.send(op, deleteRequest(path));
    return value;
  }

  /** Removes a random item. */
  private take<T>(items: T[]): T | undefined {
    return items.length === 0 ? undefined : items.splice(this.random.integer(items.length), 1)[0];
  }
}
