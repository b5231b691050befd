/** Generates random call sequences in which transactions are prepared in order and applied after arbitrary delays. */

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

const ACTIONS = ['creates', 'creates ephemeral', 'writes', 'deletes'] as const;
/** Internal errors are rare, because each one resets the state. */
const FAULT_ONE_IN = 50;
const PATHS = ['/a', '/a/x', '/b', '/b/x', '/c'];

interface Change {
  readonly action: (typeof ACTIONS)[number] | 'hits an internal error on';
  readonly path: string;
}

interface Step {
  readonly call: keyof typeof GAPS;
  readonly client: 'alice' | 'bob';
  /** Each may fail, depending on the tree and the outstanding changes. */
  readonly changes: readonly Change[];
  /** Whether the request is rejected after all its changes have been prepared. */
  readonly isRejected: boolean;
  /** The number of transactions to apply to the tree. */
  readonly applyCount: number;
}

export const CHANGES_COMPARISON: ComparisonSpec<ChangesModule, ChangesFixture, Step> = {
  setup: (module, attempt) => new ChangesFixture(module, attempt),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    client: oneOf(random, ['alice', 'alice', 'alice', 'bob']),
    changes: Array.from({ length: 1 + random.integer(2) }, () => generateChanges(random)).flat(),
    isRejected: random.integer(4) === 0,
    applyCount: 1 + random.integer(3),
  }),
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => fixture.run(step),
  observe: (fixture) => fixture.observe(),
  simplify: (step) => [
    ...(step.changes.length > 1
      ? step.changes.map((_, i) => ({ ...step, changes: step.changes.toSpliced(i, 1) }))
      : []),
    ...(step.isRejected ? [{ ...step, isRejected: false }] : []),
    ...(step.applyCount === 1 ? [] : [{ ...step, applyCount: 1 }]),
  ],
};

function generateChanges(random: SeededRandom): readonly Change[] {
  const path = oneOf(random, PATHS);
  if (random.integer(FAULT_ONE_IN) === 0) return [{ action: 'hits an internal error on', path }];
  const action = oneOf(random, ACTIONS);
  // Re-create the node after deleting it, with the same owner or a different one.
  return action === 'deletes'
    ? [
        { action, path },
        { action: 'creates ephemeral', path },
      ]
    : [{ action, path }];
}

class Fault extends Error {
  override readonly name = 'Fault';
}

/** The `OutstandingChanges` under test, with the server state around it. */
class ChangesFixture {
  private readonly module: ChangesModule;
  private readonly attempt: Attempt;
  private state: ReturnType<typeof freshState>;
  private lastZxid = 0n;
  /** Prepared but not yet applied. */
  private outstandingTxns: Transaction[] = [];
  /** The records that `find` returned before the last transaction was prepared. Preparing it must not modify them. */
  private before: readonly FindResult[] = [];

  constructor(module: ChangesModule, attempt: Attempt) {
    this.module = module;
    this.attempt = attempt;
    this.state = freshState(module);
  }

  run(step: Step): unknown {
    const { client, applyCount } = step;
    const session = this.state.openSessions[client === 'alice' ? 0 : 1] as Session;
    if (step.call === 'applied') return this.arrive(applyCount);
    if (step.call !== 'ephemerals') return this.decide(step, session);
    this.attempt.record(`ephemerals(${client}'s session)`);
    return this.state.changes.ephemerals(session.id).sort();
  }

  observe(): Record<string, string> {
    const now = this.findAll().map(({ path, record }) => [`find('${path}')`, formatRecord(record)]);
    const before = this.before.map(({ path, record }) => [
      `the earlier result of find('${path}')`,
      formatRecord(record),
    ]);
    return Object.fromEntries([...now, ...before]);
  }

  private findAll(): FindResult[] {
    return ['/', ...PATHS].map((path) => ({ path, record: this.state.changes.find(path) }));
  }

  /** Prepares a request and describes its outcome. */
  private decide(step: Step, session: Session): string {
    this.before = this.findAll();
    const { count } = this.state.changes;
    const txnZxid = zxid(++this.lastZxid);
    this.attempt.record(`transaction ${txnZxid}: ${step.client} ${formatStep(step)}`);
    try {
      const { body, prepared } = this.bodyOf(step, {
        state: this.state,
        session,
        identities: [],
        zxid: txnZxid,
        timeMs: 0,
      });
      const header = { clientId: session.id, cxid: 0, zxid: txnZxid, time: 0, type: body.type };
      this.outstandingTxns.push({ header, body, digest: null });
      const left = hasFailed(body) ? `; it left ${this.state.changes.count - count} records` : '';
      return `${formatResult(body)} (steps prepared: ${prepared})${left}`;
    } catch (error) {
      // An `add` step runs outside `decide`, and is rejected before it adds any record.
      if (error instanceof KeeperException) return errorCodeName(error.code);
      // An internal error is fatal to a server, so start over with a new state.
      this.state = freshState(this.module);
      this.outstandingTxns = [];
      throw error;
    }
  }

  private bodyOf({ call, changes, isRejected }: Step, context: TxnContext): { body: TxnBody; prepared: number } {
    let prepared = 0;
    const prepareOne = (change: Change): TxnBody => {
      prepared++;
      return prepare(context, change);
    };
    if (call === 'add') return { body: prepareOne(changes[0] as Change), prepared };
    const outstanding = this.state.changes;
    const body = outstanding.decide(() => {
      const steps = call === 'decide' ? changes.map(prepareOne) : outstanding.decideSteps(changes, prepareOne);
      if (isRejected) throw KeeperException.of(ErrorCode.NoAuth);
      return { type: OpCode.multi, record: { steps } };
    });
    return { body, prepared };
  }

  private arrive(count: number): void {
    const applied = this.outstandingTxns.splice(0, count);
    const last = applied.at(-1);
    if (last === undefined) return;
    for (const { header, body } of applied) applyTxn(this.state.tree, header, body);
    this.attempt.record(`applied(${last.header.zxid})`);
    this.state.changes.applied(last.header.zxid);
  }
}

interface FindResult {
  readonly path: string;
  readonly record: Readonly<ChangeRecord> | undefined;
}

/** Creates a state whose tree contains `/a` and `/b`. */
function freshState({
  OutstandingChanges,
}: ChangesModule): PrimaryState & { readonly openSessions: readonly Session[] } {
  const state = newState(2);
  for (const path of ['/a', '/b']) state.tree.createNode(path, null, null, newStat(zxid(0n), 0, NO_SESSION), -1);
  return { ...state, changes: new OutstandingChanges(state.tree) };
}

/** @throws {KeeperException} if the change is rejected */
function prepare(context: TxnContext, { action, path }: Change): TxnBody {
  switch (action) {
    case 'creates':
      return create.prepare(context, createRequest(path));
    case 'creates ephemeral':
      return create.prepare(context, createRequest(path, { flags: CreateMode.ephemeral }));
    case 'writes':
      return setData.prepare(context, setDataRequest(path, ''));
    case 'deletes':
      return deleteNode.prepare(context, deleteRequest(path));
    case 'hits an internal error on':
      throw new Fault();
  }
}

function formatStep({ call, changes, isRejected }: Step): string {
  const words = changes.map(({ action, path }) => `${action} ${path}`);
  if (call === 'add') return `${words[0]}`;
  const all = call === 'decide' ? words.join(', ') : `decideSteps(${words.join(', ')})`;
  return `decide(${all}${isRejected ? ', and is then rejected' : ''})`;
}

const hasFailed = (body: TxnBody): boolean =>
  body.type === OpCode.error || (body.type === OpCode.multi && body.record.steps.some(hasFailed));

function formatResult(body: TxnBody): string {
  if (body.type === OpCode.error) return errorCodeName(body.record.err);
  return body.type === OpCode.multi ? body.record.steps.map(formatResult).join(', ') : 'ok';
}

function formatRecord(record: Readonly<ChangeRecord> | undefined): string {
  if (record === undefined) return 'no node';
  const { version, childCount, cversion, pzxid } = record;
  return `version ${version}, childCount ${childCount}, cversion ${cversion}, pzxid ${pzxid}`;
}
