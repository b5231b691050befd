import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, sessionId, zxid } from '#06-network-protocol/ids.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { type ChangeRecord, newRecord, nextRecord } from '#12-request-processors/change-record.js';
import { create, create2, createContainer } from '#12-request-processors/operations/create.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import { multi } from '#12-request-processors/operations/multi.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import { closeSession } from '#12-request-processors/operations/session.js';
import { setAcl } from '#12-request-processors/operations/set-acl.js';
import { setData } from '#12-request-processors/operations/set-data.js';
import { OutstandingChanges } from '#12-request-processors/outstanding-changes.js';
import { PrepRequestProcessor } from '#12-request-processors/prep-request-processor.js';
import type { Request } from '#12-request-processors/request.js';
import { createRequest, deleteRequest, OPEN_ACL, setDataRequest } from '#tests/clients/requests.js';
import { describeTree } from '#tests/fixtures/model-tree.js';
import { newFinalProcessor, newRequest, newState } from '#tests/fixtures/processor-fixtures.js';
import { proves } from '#tests/harness/proves.js';

const ALICE = sessionId(1n);
const BOB = sessionId(2n);

let tree: DataTree;
let changes: OutstandingChanges;

beforeEach(() => {
  ({ tree, changes } = newState());
});

function record(id: number, path: string, overrides: Partial<ChangeRecord> = {}): ChangeRecord {
  return { ...newRecord(zxid(BigInt(id)), 0, path, null, null, NO_SESSION), version: id, ...overrides };
}

const SUCCESS_TXN: TxnBody = { type: OpCode.check, record: { path: '/', version: 0 } };

/** Prepares one transaction with these records. */
const decide = (...records: ChangeRecord[]): TxnBody =>
  changes.decide(() => {
    for (const each of records) changes.add(each);
    return SUCCESS_TXN;
  });

/** Prepares a request that adds these records, calls `meanwhile`, and then fails. */
const reject = (records: ChangeRecord[], meanwhile = () => {}): TxnBody =>
  changes.decide(() => {
    for (const each of records) changes.add(each);
    meanwhile();
    throw KeeperException.of(ErrorCode.BadVersion);
  });

const versionOf = (path: string): number | undefined => changes.find(path)?.version;

describe('find', () => {
  test("returns the tree's state if there are no outstanding changes", () => {
    expect(changes.find('/zookeeper')).toMatchObject({ exists: true, childCount: 2, version: 0, zxid: 0n });
    expect(changes.find('/none')).toBeUndefined();
    expect(() => changes.require('/none')).toThrow(KeeperException);
  });

  test('hides a node with an outstanding delete until it is re-created', () => {
    decide(record(1, '/zookeeper', { exists: false }));
    expect(changes.find('/zookeeper')).toBeUndefined();
    expect(() => changes.require('/zookeeper')).toThrow(KeeperException);
    decide(record(2, '/zookeeper'));
    expect(versionOf('/zookeeper')).toBe(2);
  });
});

test('a continuously written node does not retain its earlier records', () => {
  const tree = DataTree.fresh({ extendedTypes: false, digest: false });
  const changes = new OutstandingChanges(tree);
  for (let id = 1n; id <= 3n; id++) {
    changes.decide(() => {
      changes.add(nextRecord(changes.require('/zookeeper'), zxid(id)));
      return SUCCESS_TXN;
    });
    expect(changes.digestAfter(zxid(id))).toBeNull();
    changes.applied(zxid(id - 1n));
  }
  expect(changes.find('/zookeeper')?.previous).toBeNull();
});

describe('a rejected request', () => {
  test('is rolled back completely, even with several records for one path', () => {
    decide(record(1, '/a'), record(1, '/b'));
    const records = [
      ...[20, 21, 22].map((version) => record(2, '/a', { version })),
      record(2, '/b', { exists: false }),
      record(2, '/c'),
      record(2, '/b', { version: 23 }),
    ];
    const body = reject(records, () => {
      expect([versionOf('/a'), versionOf('/b'), versionOf('/c')]).toEqual([22, 23, 2]);
    });
    expect(body).toEqual({ type: OpCode.error, record: { err: ErrorCode.BadVersion } });
    expect([versionOf('/a'), versionOf('/b'), versionOf('/c')]).toEqual([1, 1, undefined]);
    expect(changes.count).toBe(2);
    changes.applied(zxid(1n));
    expect([versionOf('/a'), changes.count]).toEqual([undefined, 0]);
    proves('PR-04');
  });

  test('is rolled back after thousands of earlier records were applied', () => {
    for (let id = 1; id <= 5000; id++) decide(record(id, '/a'));
    changes.applied(zxid(4999n));
    reject([record(5001, '/a')]);
    expect([versionOf('/a'), changes.count]).toEqual([5000, 1]);
  });

  test('is distinguished from an internal error, which propagates', () => {
    const fault = new Error('a fault');
    const fail = (): never => {
      throw fault;
    };
    expect(() => changes.decide(fail)).toThrow(fault);
    expect(() => changes.decideSteps([1], fail)).toThrow(fault);
  });
});

describe('the steps of a multi', () => {
  /** @param steps records to add; null is a step that fails */
  const decideSteps = (...steps: (ChangeRecord | null)[]): TxnBody[] => {
    let bodies: TxnBody[] = [];
    changes.decide(() => {
      bodies = changes.decideSteps(steps, (step) => {
        if (step === null) throw KeeperException.of(ErrorCode.NoNode);
        changes.add(step);
        return SUCCESS_TXN;
      });
      return SUCCESS_TXN;
    });
    return bodies;
  };

  test('are all rolled back if one fails, and later steps are not prepared', () => {
    decide(record(1, '/a'));
    const error = (err: ErrorCode) => ({ type: OpCode.error, record: { err } });
    const { NoNode, RuntimeInconsistency } = ErrorCode;
    const after = [error(NoNode), error(RuntimeInconsistency), error(RuntimeInconsistency)];
    expect(decideSteps(record(2, '/a'), record(2, '/b'), null, null, record(2, '/c'))).toEqual([
      SUCCESS_TXN,
      SUCCESS_TXN,
      ...after,
    ]);
    expect([versionOf('/a'), versionOf('/b'), versionOf('/c')]).toEqual([1, undefined, undefined]);
    expect(changes.count).toBe(1);
    proves('PR-04');
  });
});

describe('the ephemeral nodes of a session', () => {
  const ownedByAlice = { ephemeralOwner: ALICE };
  const create = (path: string, owner = ALICE): void => {
    const stat = { czxid: zxid(1n), mzxid: zxid(1n), ctime: 0, mtime: 0, version: 0, cversion: 0, aversion: 0 };
    tree.createNode(path, null, null, { ...stat, ephemeralOwner: owner, pzxid: zxid(1n) }, -1);
  };

  test('include those in the tree and outstanding creates', () => {
    create('/a');
    decide(record(1, '/b', ownedByAlice), record(1, '/c', { ephemeralOwner: BOB }), record(1, '/d'));
    expect(changes.ephemerals(ALICE)).toEqual(['/a', '/b']);
    expect(changes.ephemerals(BOB)).toEqual(['/c']);
    proves('PR-06');
  });

  test('exclude those with an outstanding delete', () => {
    create('/a');
    decide(record(1, '/a', { ...ownedByAlice, exists: false }), record(1, '/b', ownedByAlice));
    decide(record(2, '/b', { ...ownedByAlice, exists: false }));
    expect(changes.ephemerals(ALICE)).toEqual([]);
  });

  test('change owner if another session re-creates them', () => {
    create('/a');
    decide(record(1, '/a', { ...ownedByAlice, exists: false }));
    decide(record(2, '/a', { ephemeralOwner: BOB }));
    expect([changes.ephemerals(ALICE), changes.ephemerals(BOB)]).toEqual([[], ['/a']]);
    decide(record(3, '/a', { ephemeralOwner: BOB, exists: false }));
    decide(record(4, '/a', ownedByAlice));
    expect([changes.ephemerals(ALICE), changes.ephemerals(BOB)]).toEqual([['/a'], []]);
  });

  test('exclude those of a rejected request', () => {
    reject([record(1, '/a', ownedByAlice)]);
    expect(changes.ephemerals(ALICE)).toEqual([]);
  });

  test('are correct after the outstanding records have been applied', () => {
    decide(record(1, '/a', { ...ownedByAlice, exists: false }));
    decide(record(2, '/b', ownedByAlice));
    create('/b');
    changes.applied(zxid(2n));
    expect(changes.ephemerals(ALICE)).toEqual(['/b']);
  });
});

// ------------------------------------------------------------------------------------------------------------------

interface GeneratedRequest {
  readonly operation: Operation;
  readonly record: unknown;
  /** The index of the requesting session. */
  readonly client: number;
}

const path = fc.constantFrom('/a', '/b', '/a/a', '/a/b', '/a/s', '/a/s0000000000', '/a/s0000000001', '/zookeeper');
const version = fc.constantFrom(-1, -1, -1, 0, 1);
const flags = fc.constantFrom(
  CreateMode.persistent,
  CreateMode.persistent,
  CreateMode.ephemeral,
  CreateMode.persistentSequential,
  CreateMode.ephemeralSequential,
);
const requestRecords = {
  create: fc.record({ path, flags }).map(({ path, flags }) => createRequest(path, { flags })),
  container: path.map((path) => createRequest(path, { flags: CreateMode.container })),
  delete: fc.record({ path, version }).map(({ path, version }) => deleteRequest(path, version)),
  setData: fc.record({ path, version }).map(({ path, version }) => setDataRequest(path, 'new', version)),
  check: fc.record({ path, version }),
  setAcl: fc.record({ path, version }).map(({ path, version }) => ({ path, acl: OPEN_ACL, version })),
};

const stepOf = (type: number, records: fc.Arbitrary<unknown>): fc.Arbitrary<MultiStep> =>
  records.map((record) => ({ type, record }) as MultiStep);

const step = fc.oneof(
  { arbitrary: stepOf(OpCode.create, requestRecords.create), weight: 4 },
  { arbitrary: stepOf(OpCode.delete, requestRecords.delete), weight: 3 },
  stepOf(OpCode.createContainer, requestRecords.container),
  stepOf(OpCode.setData, requestRecords.setData),
  stepOf(OpCode.check, requestRecords.check),
);

const requestOf = (operation: Operation, records: fc.Arbitrary<unknown>): fc.Arbitrary<GeneratedRequest> =>
  fc.record({ operation: fc.constant(operation), record: records, client: fc.nat(2) });

const anyRequest: fc.Arbitrary<GeneratedRequest> = fc.oneof(
  { arbitrary: requestOf(create, requestRecords.create), weight: 5 },
  requestOf(create2, requestRecords.create),
  requestOf(createContainer, requestRecords.container),
  { arbitrary: requestOf(deleteNode, requestRecords.delete), weight: 4 },
  requestOf(setData, requestRecords.setData),
  requestOf(setAcl, requestRecords.setAcl),
  { arbitrary: requestOf(multi, fc.array(step, { maxLength: 5 })), weight: 3 },
  requestOf(closeSession, fc.constant(null)),
);

/** A server on which the test controls when prepared transactions are applied. */
class SlowServer {
  readonly state = newState(3);
  private readonly outstanding: Request[] = [];
  private readonly final = newFinalProcessor(this.state);
  private readonly prep = new PrepRequestProcessor(this.state, zxid(0n), {
    process: (request) => this.outstanding.push(request),
  });

  /** Prepares a request and returns its transaction. */
  decide({ operation, record, client }: GeneratedRequest) {
    const session = this.state.openSessions[client];
    if (!session) throw new Error('no such session');
    const request = newRequest(session, operation, record);
    this.prep.process(request);
    return request.txn as Transaction;
  }

  apply(count: number): void {
    for (const request of this.outstanding.splice(0, count)) this.final.process(request);
  }
}

/** The result that applying a transaction should have: OK, or its first error. */
function expectedError({ type, record }: TxnBody): number {
  if (type === OpCode.error) return record.err;
  if (type !== OpCode.multi) return ErrorCode.OK;
  const errors = record.steps.map(expectedError);
  return errors.find((error) => error !== ErrorCode.OK) ?? ErrorCode.OK;
}

test('any request yields the same applicable transaction whether its predecessors are applied or outstanding', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(anyRequest, fc.nat(2)), { maxLength: 40 }), (requests) => {
      const quick = new SlowServer();
      const slow = new SlowServer();
      const copy = newState().tree;
      for (const [request, applied] of requests) {
        const { header, body, digest } = quick.decide(request);
        expect(slow.decide(request)).toEqual({ header, body, digest });
        if (!header || !body) throw new Error('the request produced no transaction');
        expect(applyTxn(copy, header, body).error).toBe(expectedError(body));
        // The copy computes each node's digest independently.
        expect(digest?.treeDigest ?? copy.digest?.value).toBe(copy.digest?.value);
        expect(digest === null).toBe(body.type === OpCode.error);
        quick.apply(1);
        slow.apply(applied);
      }
      slow.apply(requests.length);
      expect(describeTree(slow.state.tree)).toEqual(describeTree(quick.state.tree));
      for (const { state } of [quick, slow]) {
        expect(state.changes.count).toBe(0);
        expect(state.sessions.count).toBe(state.openSessions.filter(({ isClosing }) => !isClosing).length);
      }
    }),
    { numRuns: 500 },
  );
  proves('PR-04', 'PR-06');
});
