/** Transactions are decided one after the other, and arrive in the tree when they like. */

import { applyTxn } from '#01-data-model/apply-txn.js';
import { newStat } from '#01-data-model/data-node.js';
import { ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/txn.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { ChangeRecord } from '#12-request-processors/change-record.js';
import { create } from '#12-request-processors/operations/create.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import type { TxnContext } from '#12-request-processors/operations/operation.js';
import { setData } from '#12-request-processors/operations/set-data.js';
import type { PrimaryState } from '#12-request-processors/server-state.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { createRequest, deleteRequest, setDataRequest } from '#testing/clients/requests.js';
import { newState } from '#testing/fixtures/processor-fixtures.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';

type ChangesModule = typeof import('#12-request-processors/outstanding-changes.js');

const GAPS = { add: '12.1', decide: '12.2', decideSteps: '12.3', applied: '12.4', ephemerals: '12.5' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/** What a client creates for itself goes with its session. */
const WHAT = ['creates', 'creates for itself', 'writes', 'deletes'] as const;
/** It seldom happens, since nothing is left of a server after it. */
const FAULT_ONE_IN = 50;
const PATHS = ['/a', '/a/x', '/b', '/b/x', '/c'];

interface Change {
  readonly what: (typeof WHAT)[number] | 'stumbles over';
  readonly path: string;
}

interface Step {
  readonly call: keyof typeof GAPS;
  readonly client: 'alice' | 'bob';
  /** Each may fail, as the tree and what is under way will have it. */
  readonly changes: readonly Change[];
  /** It is refused when all its changes are prepared. */
  readonly isRefused: boolean;
  /** So many transactions arrive in the tree. */
  readonly arrive: number;
}

export const CHANGES_GAME: ComparisonSpec<ChangesModule, Deciding, Step> = {
  setup: (module, attempt) => new Deciding(module, attempt),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    client: oneOf(random, ['alice', 'alice', 'alice', 'bob']),
    changes: Array.from({ length: 1 + random.integer(2) }, () => drawChanges(random)).flat(),
    isRefused: random.integer(4) === 0,
    arrive: 1 + random.integer(3),
  }),
  gapOf: ({ call }) => GAPS[call],
  apply: (table, step) => table.play(step),
  observe: (table) => table.look(),
  simplify: (step) => [
    ...(step.changes.length > 1
      ? step.changes.map((_, i) => ({ ...step, changes: step.changes.toSpliced(i, 1) }))
      : []),
    ...(step.isRefused ? [{ ...step, isRefused: false }] : []),
    ...(step.arrive === 1 ? [] : [{ ...step, arrive: 1 }]),
  ],
};

function drawChanges(random: SeededRandom): readonly Change[] {
  const path = oneOf(random, PATHS);
  if (random.integer(FAULT_ONE_IN) === 0) return [{ what: 'stumbles over', path }];
  const what = oneOf(random, WHAT);
  // A node that changes hands, or is made anew by its owner.
  return what === 'deletes'
    ? [
        { what, path },
        { what: 'creates for itself', path },
      ]
    : [{ what, path }];
}

class Fault extends Error {
  override readonly name = 'Fault';
}

/** The learner's records, and what a server has around them. */
class Deciding {
  private readonly module: ChangesModule;
  private readonly attempt: Attempt;
  private state: ReturnType<typeof freshState>;
  private lastZxid = 0n;
  /** Decided, and not in the tree yet. */
  private underWay: Transaction[] = [];
  /** What `find` gave before the last transaction was decided, which must not change it. */
  private before: readonly Found[] = [];

  constructor(module: ChangesModule, attempt: Attempt) {
    this.module = module;
    this.attempt = attempt;
    this.state = freshState(module);
  }

  play(step: Step): unknown {
    const { client, arrive } = step;
    const session = this.state.openSessions[client === 'alice' ? 0 : 1] as Session;
    if (step.call === 'applied') return this.arrive(arrive);
    if (step.call !== 'ephemerals') return this.decide(step, session);
    this.attempt.record(`ephemerals(the session of ${client})`);
    return this.state.changes.ephemerals(session.id).sort();
  }

  look(): Record<string, string> {
    const now = this.found().map(({ path, record }) => [`find('${path}')`, textOf(record)]);
    const before = this.before.map(({ path, record }) => [`what find('${path}') gave before`, textOf(record)]);
    return Object.fromEntries([...now, ...before]);
  }

  private found(): Found[] {
    return ['/', ...PATHS].map((path) => ({ path, record: this.state.changes.find(path) }));
  }

  /** @returns what became of it */
  private decide(step: Step, session: Session): string {
    this.before = this.found();
    const { count } = this.state.changes;
    const at = zxid(++this.lastZxid);
    this.attempt.record(`transaction ${at}: ${step.client} ${wordsOf(step)}`);
    try {
      const { body, prepared } = this.bodyOf(step, { state: this.state, session, identities: [], zxid: at, timeMs: 0 });
      const header = { clientId: session.id, cxid: 0, zxid: at, time: 0, type: body.type };
      this.underWay.push({ header, body, digest: null });
      const left = hasFailed(body) ? `; it leaves ${this.state.changes.count - count} records` : '';
      return `${resultOf(body)}, of ${prepared} that were prepared${left}`;
    } catch (error) {
      // Without `decide` it was refused before it had added anything.
      if (error instanceof KeeperException) return errorCodeName(error.code);
      // Of a server with a fault nothing is left.
      this.state = freshState(this.module);
      this.underWay = [];
      throw error;
    }
  }

  private bodyOf({ call, changes, isRefused }: Step, context: TxnContext): { body: TxnBody; prepared: number } {
    let prepared = 0;
    const prepareOne = (change: Change): TxnBody => {
      prepared++;
      return prepare(context, change);
    };
    if (call === 'add') return { body: prepareOne(changes[0] as Change), prepared };
    const outstanding = this.state.changes;
    const body = outstanding.decide(() => {
      const steps = call === 'decide' ? changes.map(prepareOne) : outstanding.decideSteps(changes, prepareOne);
      if (isRefused) throw KeeperException.of(ErrorCode.NoAuth);
      return { type: OpCode.multi, record: { steps } };
    });
    return { body, prepared };
  }

  private arrive(count: number): void {
    const arrived = this.underWay.splice(0, count);
    const last = arrived.at(-1);
    if (last === undefined) return;
    for (const { header, body } of arrived) applyTxn(this.state.tree, header, body);
    this.attempt.record(`applied(${last.header.zxid})`);
    this.state.changes.applied(last.header.zxid);
  }
}

interface Found {
  readonly path: string;
  readonly record: Readonly<ChangeRecord> | undefined;
}

/** The tree has `/a` and `/b`. */
function freshState({
  OutstandingChanges,
}: ChangesModule): PrimaryState & { readonly openSessions: readonly Session[] } {
  const state = newState(2);
  for (const path of ['/a', '/b']) state.tree.createNode(path, null, null, newStat(zxid(0n), 0, NO_SESSION), -1);
  return { ...state, changes: new OutstandingChanges(state.tree) };
}

/** @throws {KeeperException} it can not be done */
function prepare(context: TxnContext, { what, path }: Change): TxnBody {
  switch (what) {
    case 'creates':
      return create.prepare(context, createRequest(path));
    case 'creates for itself':
      return create.prepare(context, createRequest(path, { flags: CreateMode.ephemeral }));
    case 'writes':
      return setData.prepare(context, setDataRequest(path, ''));
    case 'deletes':
      return deleteNode.prepare(context, deleteRequest(path));
    case 'stumbles over':
      throw new Fault();
  }
}

function wordsOf({ call, changes, isRefused }: Step): string {
  const words = changes.map(({ what, path }) => `${what} ${path}`);
  if (call === 'add') return `${words[0]}`;
  const all = call === 'decide' ? words.join(', ') : `decideSteps(${words.join(', ')})`;
  return `decide(${all}${isRefused ? ', and is refused in the end' : ''})`;
}

const hasFailed = (body: TxnBody): boolean =>
  body.type === OpCode.error || (body.type === OpCode.multi && body.record.steps.some(hasFailed));

function resultOf(body: TxnBody): string {
  if (body.type === OpCode.error) return errorCodeName(body.record.err);
  return body.type === OpCode.multi ? body.record.steps.map(resultOf).join(', ') : 'done';
}

function textOf(record: Readonly<ChangeRecord> | undefined): string {
  if (record === undefined) return 'no node';
  const { version, childCount, cversion, pzxid } = record;
  return `version ${version}, childCount ${childCount}, cversion ${cversion}, pzxid ${pzxid}`;
}
