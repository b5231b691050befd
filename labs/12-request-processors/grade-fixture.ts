/** Runs the steps of the differential test with the server's own operations, and counts the situations that they reach. */

import { applyTxn } from '#01-data-model/apply-txn.js';
import { newStat } from '#01-data-model/data-node.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import { ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { ChangeRecord } from '#12-request-processors/change-record.js';
import { create } from '#12-request-processors/operations/create.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import type { TxnContext } from '#12-request-processors/operations/operation.js';
import type { PrimaryState } from '#12-request-processors/operations/replica-state.js';
import { setData } from '#12-request-processors/operations/set-data.js';
import { createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import { newState } from '#tests/fixtures/processor-fixtures.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { reach } from '../runner/checks/situations.js';

export type ChangesModule = typeof import('#12-request-processors/outstanding-changes.js');

export const PATHS = ['/a', '/a/x', '/b', '/b/x', '/c'];

export const CHANGES_SITUATIONS = {
  rollbackOverOutstanding: 'a request fails after changing a node that has an outstanding change',
  rollbackOverDelete: 'a request fails after re-creating a node that has an outstanding delete',
  sameParentTwice: "one transaction changes a node's children twice",
  stepFailsAfterAdding: 'a step fails after adding its records',
  stepsSkipped: 'a step fails before the last one',
  secondRollback: 'a multi with a failed step is then rejected',
  emptyMulti: 'a multi without steps',
  internalError: 'an error that is not a KeeperException',
  partlyApplied: 'a transaction is applied while later ones are outstanding',
  highEpoch: 'outstanding zxids that a JavaScript number cannot distinguish',
  ephemeralWritten: "a session's node in the tree has an outstanding write",
  ephemeralDeleted: "a session's node in the tree has an outstanding delete",
  ephemeralReplaced: "a session's node in the tree is replaced by one that it does not own",
} as const;

export interface Change {
  readonly action: 'creates' | 'creates ephemeral' | 'writes' | 'deletes' | 'hits an internal error on';
  readonly path: string;
  /** Whether the change is rejected after its records have been added, as when a multi's ACLs are too large. */
  readonly isRejected?: boolean;
}

export interface Step {
  readonly call: 'add' | 'decide' | 'decideSteps' | 'applied' | 'ephemerals';
  readonly client: 'alice' | 'bob';
  /** Each may fail, depending on the tree and the outstanding changes. */
  readonly changes: readonly Change[];
  /** Whether the request is rejected after all its changes have been prepared. */
  readonly isRejected: boolean;
  /** The number of transactions to apply to the tree. */
  readonly applyCount: number;
}

/** Has a `code`, like a KeeperException and like Node's own errors. */
class Fault extends Error {
  override readonly name = 'Fault';
  readonly code = 'ERR_INTERNAL_ASSERTION';
}

/** The `OutstandingChanges` under test, with the server state around it. */
export class ChangesFixture {
  private readonly module: ChangesModule;
  private readonly attempt: Attempt;
  private state: ReturnType<typeof freshState>;
  private lastZxid: bigint;
  /** Prepared but not yet applied. */
  private outstandingTxns: Transaction[] = [];
  /** The records that `find` returned before the last transaction was prepared. Preparing it must not modify them. */
  private before: readonly FindResult[] = [];

  constructor(module: ChangesModule, attempt: Attempt, initialZxid: Zxid) {
    this.module = module;
    this.lastZxid = initialZxid;
    this.attempt = attempt;
    this.state = freshState(module);
  }

  run(step: Step): unknown {
    const { client, applyCount } = step;
    const session = this.state.openSessions[client === 'alice' ? 0 : 1] as Session;
    if (step.call === 'applied') return this.applyOldest(applyCount);
    if (step.call !== 'ephemerals') return this.decide(step, session);
    this.attempt.record(`ephemerals(${client}'s session)`);
    for (const path of this.state.tree.ephemerals(session.id)) {
      const record = this.state.changes.find(path);
      if (record === undefined) reach(CHANGES_SITUATIONS.ephemeralDeleted);
      else if (record.ephemeralOwner !== session.id) reach(CHANGES_SITUATIONS.ephemeralReplaced);
      else if (record.mzxid > this.state.tree.lastProcessedZxid) reach(CHANGES_SITUATIONS.ephemeralWritten);
    }
    return this.state.changes.ephemerals(session.id).toSorted();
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
      // The provided digest code reads `records`, `head` and each record's `previous`.
      const digest = body.type === OpCode.error ? null : this.state.changes.digestAfter(txnZxid);
      const outcome = `${formatResult(body)} (steps prepared: ${prepared})${left}`;
      return digest === null ? outcome : `${outcome}; digestAfter: ${digest.treeDigest}`;
    } catch (error) {
      // An internal error is fatal to a server, so start over with a new state.
      this.state = freshState(this.module);
      this.outstandingTxns = [];
      throw error;
    }
  }

  private bodyOf({ call, changes, isRejected }: Step, context: TxnContext): { body: TxnBody; prepared: number } {
    const outstanding = this.state.changes;
    const recorded: Change[] = [];
    let prepared = 0;
    const prepareOne = (change: Change): TxnBody => {
      prepared++;
      const body = prepare(context, change);
      recorded.push(change);
      if (!change.isRejected) return body;
      reach(CHANGES_SITUATIONS.stepFailsAfterAdding);
      throw KeeperException.of(ErrorCode.InvalidACL);
    };
    const body = outstanding.decide(() => {
      // An `add` step needs no rollback, so that a bug in the rollback is not attributed to gap 12.1.
      if (call === 'add') return orErrorTxn(() => prepareOne(changes[0] as Change));
      const steps = call === 'decide' ? changes.map(prepareOne) : outstanding.decideSteps(changes, prepareOne);
      if (steps.length === 0) reach(CHANGES_SITUATIONS.emptyMulti);
      if (prepared < steps.length) reach(CHANGES_SITUATIONS.stepsSkipped);
      if (isRejected && steps.some(hasFailed)) reach(CHANGES_SITUATIONS.secondRollback);
      if (isRejected) throw KeeperException.of(ErrorCode.NoAuth);
      return { type: OpCode.multi, record: { steps } };
    });
    this.countSituations(recorded, hasFailed(body));
    return { body, prepared };
  }

  /** @param recorded the changes of one request that added records */
  private countSituations(recorded: readonly Change[], isRolledBack: boolean): void {
    const { tree } = this.state;
    const parents = recorded.filter(({ action }) => action !== 'writes').map(({ path }) => parentPath(path));
    if (new Set(parents).size < parents.length) reach(CHANGES_SITUATIONS.sameParentTwice);
    if (!isRolledBack) return;
    for (const { path, record } of this.before) {
      if (!recorded.some((change) => change.path === path)) continue;
      if (record === undefined && tree.get(path) !== undefined) reach(CHANGES_SITUATIONS.rollbackOverDelete);
      if (record && record.zxid > tree.lastProcessedZxid) reach(CHANGES_SITUATIONS.rollbackOverOutstanding);
    }
  }

  private applyOldest(count: number): void {
    const applied = this.outstandingTxns.splice(0, count);
    const last = applied.at(-1);
    if (last === undefined) return;
    for (const { header, body } of applied) applyTxn(this.state.tree, header, body);
    if (this.outstandingTxns.length > 0) {
      reach(CHANGES_SITUATIONS.partlyApplied);
      if (last.header.zxid > Number.MAX_SAFE_INTEGER) reach(CHANGES_SITUATIONS.highEpoch);
    }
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
      reach(CHANGES_SITUATIONS.internalError);
      throw new Fault();
  }
}

function orErrorTxn(run: () => TxnBody): TxnBody {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof KeeperException)) throw error;
    return { type: OpCode.error, record: { err: error.code } };
  }
}

function formatStep({ call, changes, isRejected }: Step): string {
  const words = changes.map((each) => `${each.action} ${each.path}${each.isRejected ? ' and then fails' : ''}`);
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
