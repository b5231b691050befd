import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { DataNode } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import type { ACL } from '#05-jute/records/data.js';
import type { TxnHeader } from '#05-jute/records/txn.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { sessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import {
  describeTree,
  type ModelNodeKind,
  type ModelOperation,
  ModelTree,
  operationArbitrary,
} from '#tests/fixtures/model-tree.js';
import { proves } from '#tests/harness/proves.js';

const EXTENDED = { extendedTypes: true };

const apply = (tree: DataTree, { header, body }: Transaction) => applyTxn(tree, header, body);

describe('a sequence of transactions', () => {
  test('produces the same tree as the reference model after every transaction', async () => {
    await fc.assert(
      fc.property(fc.array(operationArbitrary, { maxLength: 40 }), (operations) => {
        const model = new ModelTree();
        const tree = DataTree.fresh(EXTENDED);
        for (const operation of operations) {
          apply(tree, model.next(operation));
          expect(describeTree(tree)).toEqual(model.describe());
        }
      }),
      { numRuns: 200 },
    );
  });
});

/** A snapshot that copies a few nodes at a time while the tree keeps changing. */
class FuzzySnapshot {
  private readonly tree: DataTree;
  /** The last processed zxid when the snapshot started. */
  readonly zxid: DataTree['lastProcessedZxid'];
  private readonly acls: { id: number; acl: ACL[] }[];
  private readonly nodes: [string, DataNode][] = [];
  private readonly pendingPaths = ['/'];

  constructor(tree: DataTree) {
    this.tree = tree;
    this.zxid = tree.lastProcessedZxid;
    this.acls = [...tree.acls.entries()];
  }

  /** Copies up to `count` more nodes, parents before children. */
  advance(count: number): void {
    for (let i = 0; i < count;) {
      const path = this.pendingPaths.pop();
      if (path === undefined) return;
      const node = this.tree.get(path);
      if (!node) continue;
      for (const name of node.children) this.pendingPaths.push(path === '/' ? `/${name}` : `${path}/${name}`);
      this.nodes.push([path, new DataNode(node.data, node.aclId, node)]);
      i++;
    }
  }

  restore(): DataTree {
    this.advance(Number.POSITIVE_INFINITY);
    const tree = new DataTree(EXTENDED);
    for (const { id, acl } of this.acls) tree.acls.restore(id, acl);
    for (const [path, node] of this.nodes) tree.restoreNode(path, node);
    tree.createReservedNodes();
    tree.acls.purgeUnused();
    tree.lastProcessedZxid = this.zxid;
    return tree;
  }
}

describe('a fuzzy snapshot', () => {
  /** A tree and the transactions that produced it. */
  class Run {
    readonly model = new ModelTree();
    readonly tree = DataTree.fresh(EXTENDED);
    private readonly transactions: Transaction[] = [];

    execute(...operations: ModelOperation[]): void {
      for (const operation of operations) {
        const transaction = this.model.next(operation);
        apply(this.tree, transaction);
        this.transactions.push(transaction);
      }
    }

    /** Asserts that replaying the later transactions over the snapshot reproduces the live tree. */
    expectReplayMatches(snapshot: FuzzySnapshot): void {
      const restored = snapshot.restore();
      for (const transaction of this.transactions) {
        if (transaction.header.zxid > snapshot.zxid) apply(restored, transaction);
      }
      expect(describeTree(restored)).toEqual(describeTree(this.tree));
    }
  }

  const create = (path: string, kind: ModelNodeKind = 'persistent', acl = 0): ModelOperation => ({
    does: 'create',
    path,
    kind,
    data: 'new',
    acl,
  });
  const closeSession: ModelOperation = { does: 'closeSession', client: 0 };
  const ephemeral: ModelNodeKind = { ephemeralOf: 0 };

  test('plus a replay of the later transactions reproduces the tree, even if it already contains some of them', async () => {
    const later = fc.array(fc.tuple(operationArbitrary, fc.constantFrom(0, 0, 0, 1, 2)), { maxLength: 40 });
    await fc.assert(
      fc.property(fc.array(operationArbitrary, { maxLength: 20 }), later, fc.nat(4), (before, during, firstCount) => {
        const run = new Run();
        run.execute(...before);
        const snapshot = new FuzzySnapshot(run.tree);
        snapshot.advance(firstCount);
        for (const [operation, count] of during) {
          run.execute(operation);
          snapshot.advance(count);
        }
        run.expectReplayMatches(snapshot);
      }),
      { numRuns: 2000 },
    );
    proves('SN-13', 'DT-08');
  });

  test('preserves the ACLs of nodes created while it was in progress', () => {
    const run = new Run();
    const snapshot = new FuzzySnapshot(run.tree);
    run.execute(create('/a', 'persistent', 2), create('/b', 'persistent', 3), create('/c', 'persistent', 2));
    run.expectReplayMatches(snapshot);
  });

  test('may contain a node whose ACL id is assigned to a different ACL during replay', () => {
    const run = new Run();
    run.execute(create('/a'));
    const snapshot = new FuzzySnapshot(run.tree);
    run.execute(create('/b', 'persistent', 2), { does: 'setAcl', path: '/a', acl: 3 }, { does: 'delete', path: '/b' });
    snapshot.advance(Number.POSITIVE_INFINITY);
    run.execute({ does: 'setAcl', path: '/a', acl: 4 }, create('/b', 'persistent', 3));
    run.expectReplayMatches(snapshot);
  });

  test('may contain children of a node that the replay deletes and recreates', () => {
    const run = new Run();
    run.execute(create('/a'));
    const snapshot = new FuzzySnapshot(run.tree);
    snapshot.advance(1);
    run.execute({ does: 'delete', path: '/a' }, create('/a'), create('/a/b'), create('/a/b/c', ephemeral));
    run.expectReplayMatches(snapshot);
  });

  test('may lack an ephemeral node whose deletion is not yet reflected in its parent', () => {
    const run = new Run();
    run.execute(create('/a', ephemeral));
    const snapshot = new FuzzySnapshot(run.tree);
    snapshot.advance(1);
    run.execute(closeSession);
    run.expectReplayMatches(snapshot);
    expect(run.tree.require('/').pzxid).toBe(2n);
  });
});

const header = (zxid: bigint, type: number): TxnHeader => ({
  clientId: sessionId(1n),
  cxid: 0,
  zxid: zxid as TxnHeader['zxid'],
  time: Number(zxid),
  type,
});

const applyBody = (tree: DataTree, zxid: bigint, body: TxnBody) => applyTxn(tree, header(zxid, body.type), body);

const createBody = (path: string, parentCVersion = 1): TxnBody => ({
  type: OpCode.create,
  record: { path, data: null, acl: null, ephemeral: false, parentCVersion },
});
const deleteBody = (path: string): TxnBody => ({ type: OpCode.delete, record: { path } });
const multiBody = (...steps: TxnBody[]): TxnBody => ({ type: OpCode.multi, record: { steps } });
const errorBody = (err: ErrorCode): TxnBody => ({ type: OpCode.error, record: { err } });

describe('the result of a transaction', () => {
  test('every create returns the path, and all but the plain create also return the stat', () => {
    const tree = DataTree.fresh(EXTENDED);
    expect(applyBody(tree, 1n, createBody('/a'))).toMatchObject({ type: OpCode.create, path: '/a', stat: null });
    const record = { path: '/b', data: null, acl: null, parentCVersion: 2 };
    const newer: TxnBody[] = [
      { type: OpCode.create2, record: { ...record, ephemeral: false } },
      { type: OpCode.createContainer, record: { ...record, path: '/c', parentCVersion: 3 } },
      { type: OpCode.createTTL, record: { ...record, path: '/d', parentCVersion: 4, ttl: 5 } },
    ];
    newer.forEach((body, i) => {
      const result = applyBody(tree, BigInt(i + 2), body);
      expect(result).toMatchObject({ type: body.type, error: ErrorCode.OK, stat: { czxid: BigInt(i + 2) } });
    });
  });

  test('a missing node yields NoNode and an existing node yields NodeExists', () => {
    const tree = DataTree.fresh(EXTENDED);
    expect(applyBody(tree, 1n, deleteBody('/none'))).toMatchObject({ type: OpCode.delete, error: ErrorCode.NoNode });
    expect(applyBody(tree, 2n, createBody('/none/a'))).toMatchObject({ error: ErrorCode.NoNode });
    expect(applyBody(tree, 3n, createBody('/zookeeper'))).toMatchObject({ error: ErrorCode.NodeExists });
    expect(tree.lastProcessedZxid).toBe(3n);
    proves('SN-13');
  });

  test('a create of an existing node still updates the parent', () => {
    const tree = DataTree.fresh(EXTENDED);
    expect(applyBody(tree, 7n, createBody('/zookeeper', 5))).toMatchObject({ error: ErrorCode.NodeExists });
    expect(tree.require('/')).toMatchObject({ cversion: 5, pzxid: 7n });
    proves('DT-08');
  });

  test('an error transaction returns its error code', () => {
    const result = applyBody(DataTree.fresh(EXTENDED), 1n, errorBody(ErrorCode.BadVersion));
    expect(result).toMatchObject({ type: OpCode.error, error: ErrorCode.BadVersion });
  });

  test('a multi returns one result per step', () => {
    const tree = DataTree.fresh(EXTENDED);
    const steps = [createBody('/a'), createBody('/a/b'), deleteBody('/a/b')];
    const result = applyBody(tree, 1n, multiBody(...steps));
    expect(result).toMatchObject({ type: OpCode.multi, error: ErrorCode.OK });
    expect(result.steps.map(({ type, error }) => [type, error])).toEqual(steps.map(({ type }) => [type, 0]));
    expect([tree.get('/a')?.czxid, tree.get('/a/b')]).toEqual([1n, undefined]);
  });

  test('a multi that contains an error changes nothing and reports the error', () => {
    const tree = DataTree.fresh(EXTENDED);
    const failed = [errorBody(ErrorCode.NotEmpty), errorBody(ErrorCode.RuntimeInconsistency)];
    const result = applyBody(tree, 1n, multiBody(createBody('/a'), ...failed));
    expect(result.error).toBe(ErrorCode.NotEmpty);
    expect(result.steps.map(({ type, error }) => [type, error])).toEqual([
      [OpCode.error, ErrorCode.OK],
      [OpCode.error, ErrorCode.NotEmpty],
      [OpCode.error, ErrorCode.RuntimeInconsistency],
    ]);
    expect(tree.get('/a')).toBeUndefined();
    expect(tree.lastProcessedZxid).toBe(1n);
    proves('MU-7');
  });

  test('a nested multi throws', () => {
    const tree = DataTree.fresh(EXTENDED);
    expect(() => applyBody(tree, 1n, multiBody(multiBody(createBody('/a'))))).toThrow(
      'a multi cannot contain another multi',
    );
  });
});

describe('lastProcessedZxid', () => {
  test('never decreases', () => {
    const tree = DataTree.fresh(EXTENDED);
    applyBody(tree, 9n, createBody('/a'));
    applyBody(tree, 5n, createBody('/b', 2));
    expect(tree.lastProcessedZxid).toBe(9n);
  });

  test('advances only after the whole transaction has been applied', () => {
    const tree = DataTree.fresh(EXTENDED);
    const seen: bigint[] = [];
    const recordZxid = () => seen.push(tree.lastProcessedZxid);
    tree.listener = { nodeCreated: recordZxid, nodeDeleted: recordZxid, dataChanged: recordZxid };
    applyBody(tree, 1n, multiBody(createBody('/a'), createBody('/b', 2)));
    expect([...seen, tree.lastProcessedZxid]).toEqual([0n, 0n, 1n]);
  });
});

describe('transactions written by older servers', () => {
  test("a create without parentCVersion increments the parent's cversion", () => {
    const tree = DataTree.fresh(EXTENDED);
    applyBody(tree, 1n, createBody('/a', 7));
    applyBody(tree, 2n, createBody('/b', -1));
    expect(tree.require('/')).toMatchObject({ cversion: 8, pzxid: 2n });
  });

  test("a closeSession without a path list deletes all of the session's ephemeral nodes", () => {
    const tree = DataTree.fresh(EXTENDED);
    for (const [i, path] of ['/a', '/b'].entries()) {
      const record = { path, data: null, acl: null, ephemeral: true, parentCVersion: i + 1 };
      applyBody(tree, BigInt(i + 1), { type: OpCode.create, record });
    }
    applyBody(tree, 3n, { type: OpCode.closeSession, record: null });
    expect([tree.get('/a'), tree.get('/b'), tree.ephemeralCount]).toEqual([undefined, undefined, 0]);
  });
});
