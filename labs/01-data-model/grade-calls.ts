/**
 * The differential check for lab 01: random transactions on a tree that may be partly newer than they are, as in a
 * replay.
 */
import type { DataNode } from '#01-data-model/data-node.js';
import type { TreeListener } from '#01-data-model/data-tree.js';
import { CONTAINER_OWNER, ttlOwner } from '#01-data-model/ephemeral-owner.js';
import type { ACL } from '#05-jute/records/data.js';
import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex, NO_SESSION, type SessionId } from '#06-network-protocol/ids.js';
import { CREATOR_ALL_ACL, READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { ALICE, BOB, TreeUnderTest } from './grade-trees.js';

type TreeModule = typeof import('#01-data-model/data-tree.js');

const GAPS = {
  restoreNode: '01.1',
  createNode: '01.2',
  setData: '01.3',
  setAcl: '01.3',
  deleteNode: '01.4',
  killSession: '01.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const PARENTS = ['/a', '/b'];
/** Only leaves get an owner, because an ephemeral node cannot have children. */
const LEAVES = ['/a/x', '/a/y', '/b/x', '/c'];
const OWNERS = [NO_SESSION, ALICE, ALICE, BOB, CONTAINER_OWNER, ttlOwner(1000)];
const ACLS = [null, [...READ_ACL_UNSAFE], [...CREATOR_ALL_ACL]];
/** 2^30 overflows a signed 32-bit int when `stat` doubles it. */
const COUNTS = [0, 1, 2, 3, 4, 2 ** 30];
const MAX_ZXID = 12;

interface Step {
  readonly call: keyof typeof GAPS;
  readonly path: string;
  readonly owner: SessionId;
  readonly data: string | null;
  readonly acl: ACL[] | null;
  /** The zxid of the transaction. */
  readonly at: number;
  /** A version, or the `cversion` of a node in a snapshot. */
  readonly count: number;
  readonly parentCVersion: number;
  /** The paths listed in a closeSession transaction. */
  readonly paths: readonly string[] | null;
}

interface Fixture {
  readonly test: TreeUnderTest;
  events: string[];
}

export const TREE_COMPARISON: ComparisonSpec<TreeModule, Fixture, Step> = {
  setup: ({ DataTree }, attempt) => {
    const fixture: Fixture = { test: new TreeUnderTest(attempt, DataTree), events: [] };
    fixture.test.tree.listener = listenerOf(fixture);
    return fixture;
  },
  generate: (random) => {
    const path = oneOf(random, [...PARENTS, ...LEAVES]);
    return {
      call: oneOf(random, CALLS),
      path,
      owner: LEAVES.includes(path) ? oneOf(random, OWNERS) : NO_SESSION,
      data: oneOf(random, [null, '', 'batch=100 €']),
      acl: oneOf(random, ACLS),
      at: 1 + random.integer(MAX_ZXID),
      count: oneOf(random, COUNTS),
      parentCVersion: random.integer(5) - 1,
      paths: random.integer(4) === 0 ? null : LEAVES.filter(() => random.withProbability(1 / 2)),
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => {
    fixture.events = [];
    try {
      return applyStep(fixture.test, step);
    } catch (error) {
      if (error instanceof KeeperException) return errorCodeName(error.code);
      throw error;
    }
  },
  observe: ({ test: { tree }, events }) => {
    const fields: Record<string, Record<string, unknown>> = {};
    for (const [path, node] of tree.entries()) {
      if (path.startsWith('/zookeeper')) continue;
      for (const [name, value] of Object.entries({ ...tree.stat(node), ACL: formatAcl(tree.acl(node)) })) {
        fields[name] ??= {};
        fields[name][path] = typeof value === 'bigint' ? `0x${hex(value)}` : value;
      }
    }
    const cachedAcls = [...tree.acls.entries()].map(({ acl }) => formatAcl(acl)).sort();
    return { 'listener events': events, ...fields, 'cached ACLs': cachedAcls };
  },
};

function applyStep(test: TreeUnderTest, step: Step): unknown {
  const { call, path, owner, data, acl, at, count, parentCVersion, paths } = step;
  switch (call) {
    case 'restoreNode':
      return test.restore(path, { ephemeralOwner: owner, cversion: count, pzxid: at }, data).path;
    case 'createNode':
      return test.create(path, { data: data ?? '', owner, acl, parentCVersion, at }).path;
    case 'setData':
      return test.setData(path, data, count).path;
    case 'setAcl':
      return test.setAcl(path, acl, count).path;
    case 'deleteNode':
      return test.delete(path, at);
    case 'killSession': {
      // The contract does not specify what happens if another owner's node has replaced a listed one, so skip those.
      const isOwnedOrAbsent = (node: DataNode | undefined): boolean =>
        node === undefined || node.ephemeralOwner === ALICE;
      return test.killSession(ALICE, paths?.filter((each) => isOwnedOrAbsent(test.tree.get(each))) ?? null);
    }
  }
}

const listenerOf = (fixture: Fixture): TreeListener => ({
  nodeCreated: (path, zxid, acl, parentAcl) =>
    fixture.events.push(`created ${path}, ${zxid}: ${formatAcl(acl)}; its parent: ${formatAcl(parentAcl)}`),
  nodeDeleted: (path, zxid, acl, parentAcl) =>
    fixture.events.push(`deleted ${path}, ${zxid}: ${formatAcl(acl)}; its parent: ${formatAcl(parentAcl)}`),
  dataChanged: (path, zxid, acl) => fixture.events.push(`changed ${path}, ${zxid}: ${formatAcl(acl)}`),
});

const formatAcl = (acl: readonly ACL[] | null): string =>
  acl === null ? 'the open ACL' : acl.map(({ perms, id }) => `${id.scheme} has ${perms}`).join(', ');
