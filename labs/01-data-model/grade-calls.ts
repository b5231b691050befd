/**
 * The differential check for lab 01: random transactions on a tree that may be partly newer than they are, as in a
 * replay.
 */
import type { DataTree, TreeListener } from '#01-data-model/data-tree.js';
import { CONTAINER_OWNER, ttlOwner } from '#01-data-model/znode/ephemeral-owner.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { ACL } from '#05-jute/records/data.js';
import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex, NO_SESSION, sessionId } from '#06-network-protocol/ids.js';
import { CREATOR_ALL_ACL, READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, withSteps } from '../runner/checks/comparison.js';
import { countSituations, type Step } from './grade-situations.js';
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
/** A session id starts with the id of its server, so it is negative on server 128 and above. */
const NEGATIVE_SESSION = sessionId(-0x7fff_ffff_ffff_ffffn);
const SESSIONS = [ALICE, ALICE, ALICE, NEGATIVE_SESSION];
/** Marks a kind of node that this server does not know. */
const UNKNOWN_MARKER = sessionId(ttlOwner(1000) | (1n << 40n));
const OWNERS = [NO_SESSION, ...SESSIONS, CONTAINER_OWNER, ttlOwner(1000), UNKNOWN_MARKER];
const ACLS = [null, [...READ_ACL_UNSAFE], [...CREATOR_ALL_ACL]];
const MAX_INT = 2 ** 31 - 1;
/** 2^30 overflows a signed 32-bit int when `stat` doubles it. A negative count has wrapped around. */
const COUNTS = [0, 1, 2, 3, 4, 2 ** 30, MAX_INT, -MAX_INT];
const MAX_ZXID = 12;

interface Config {
  readonly extendedTypes: boolean;
  /** A tree has no listener while it is being loaded. */
  readonly hasListener: boolean;
}

interface Fixture {
  readonly attempt: Attempt;
  readonly test: TreeUnderTest;
  /** The notifications of the current step. */
  events: { readonly path: string; readonly text: string; readonly stats: string }[];
}

export const TREE_COMPARISON: ComparisonSpec<TreeModule, Fixture, Step, Config> = {
  configurations: [
    { extendedTypes: true, hasListener: true },
    { extendedTypes: false, hasListener: true },
    { extendedTypes: true, hasListener: false },
  ],
  maxSteps: 32,
  setup: ({ DataTree }, attempt, { extendedTypes, hasListener }) => {
    attempt.record(`a tree ${extendedTypes ? 'with' : 'without'} TTL nodes, and ${hasListener ? 'a' : 'no'} listener`);
    const fixture: Fixture = { attempt, test: new TreeUnderTest(attempt, DataTree, extendedTypes), events: [] };
    if (hasListener) fixture.test.tree.listener = listenerOf(fixture);
    return fixture;
  },
  generate: (random) => {
    const path = oneOf(random, [...PARENTS, ...LEAVES]);
    const listed = LEAVES.filter(() => random.withProbability(1 / 2));
    return {
      call: random.integer(4) === 0 ? 'createNode' : oneOf(random, CALLS),
      path,
      owner: LEAVES.includes(path) ? oneOf(random, OWNERS) : NO_SESSION,
      data: oneOf(random, [null, '', 'batch=100 €']),
      acl: oneOf(random, ACLS),
      at: 1 + random.integer(MAX_ZXID),
      count: oneOf(random, COUNTS),
      parentCVersion: random.integer(5) - 1,
      session: oneOf(random, SESSIONS),
      paths: oneOf(random, [null, [], listed, listed, listed.toReversed(), listed.toReversed()]),
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, generated) => {
    const step = adaptToTree(generated, fixture.test.tree);
    countSituations(step, fixture.test.tree);
    fixture.events = [];
    try {
      return applyStep(fixture, step);
    } catch (error) {
      if (error instanceof KeeperException) return errorCodeName(error.code);
      throw error;
    }
  },
  observe: ({ test: { tree }, events }) => {
    const fields: Record<string, Record<string, unknown>> = {};
    for (const [path, node] of tree.entries()) {
      if (path.startsWith('/zookeeper')) continue;
      const state = { ...tree.stat(node), data: node.data?.toString() ?? null, ACL: formatAcl(tree.acl(node)) };
      for (const [name, value] of Object.entries(state)) {
        fields[name] ??= {};
        fields[name][path] = typeof value === 'bigint' ? `0x${hex(value)}` : value;
      }
    }
    return {
      'listener events': events.map(({ text }) => text),
      ...fields,
      'cached ACLs': [...tree.acls.entries()].map(({ acl }) => formatAcl(acl)).sort(),
      approximateDataSizeBytes: tree.approximateDataSizeBytes,
    };
  },
};

const WITH_TTL_NODES: readonly Config[] = [true, true, false].map((hasListener) => ({
  extendedTypes: true,
  hasListener,
}));

/** Without wrapped counters, old logs, negative session IDs and unknown markers. */
export const ORDINARY_COMPARISON = withSteps({ ...TREE_COMPARISON, configurations: WITH_TTL_NODES }, (step) => ({
  ...step,
  count: Math.abs(step.count) < 2 ** 30 ? step.count : 5,
  parentCVersion: Math.abs(step.parentCVersion),
  owner: step.owner === NEGATIVE_SESSION || step.owner === UNKNOWN_MARKER ? BOB : step.owner,
  session: step.session === NEGATIVE_SESSION ? BOB : step.session,
}));

/** Makes a step one that a server could issue for this tree, and whose result the contract specifies. */
function adaptToTree(step: Step, tree: DataTree): Step {
  const isOwnedOrAbsent = (path: string): boolean => (tree.get(path)?.ephemeralOwner ?? step.session) === step.session;
  const isWrapping = tree.get(parentPath(step.path))?.cversion === MAX_INT;
  return {
    ...step,
    parentCVersion: isWrapping ? -MAX_INT - 1 : step.parentCVersion,
    paths: step.paths?.filter(isOwnedOrAbsent) ?? null,
  };
}

function applyStep(fixture: Fixture, step: Step): unknown {
  const { attempt, test } = fixture;
  const { call, path, owner, data, acl, at, count, parentCVersion, session, paths } = step;
  const afterChange = <T>(result: T): T => {
    for (const { path, stats } of fixture.events)
      attempt.equal(stats, formatStats(test.tree, path), 'the state of the tree when the listener was notified');
    return result;
  };
  switch (call) {
    case 'restoreNode':
      return test.restore(path, { ephemeralOwner: owner, cversion: count, pzxid: at }, data).path;
    case 'createNode':
      return afterChange(test.create(path, { data, owner, acl, parentCVersion, at }).path);
    case 'setData':
      return afterChange(test.setData(path, data, count, at).path);
    case 'setAcl':
      return test.setAcl(path, acl, count).path;
    case 'deleteNode':
      return afterChange(test.delete(path, at));
    case 'killSession': {
      const unlisted = test.killSession(session, paths, at);
      // The nodes that the transaction does not list may be deleted in any order, after the listed ones.
      const rest = fixture.events.splice(fixture.events.findLastIndex((event) => paths?.includes(event.path)) + 1);
      fixture.events.push(...rest.sort((a, b) => a.path.localeCompare(b.path)));
      return afterChange(unlisted.toSorted());
    }
  }
}

function listenerOf(fixture: Fixture): TreeListener {
  const record = (path: string, text: string): void => {
    fixture.events.push({ path, text, stats: formatStats(fixture.test.tree, path) });
  };
  return {
    nodeCreated: (path, zxid, acl, parentAcl) =>
      record(path, `created ${path}, ${zxid}: ${formatAcl(acl)}; its parent: ${formatAcl(parentAcl)}`),
    nodeDeleted: (path, zxid, acl, parentAcl) =>
      record(path, `deleted ${path}, ${zxid}: ${formatAcl(acl)}; its parent: ${formatAcl(parentAcl)}`),
    dataChanged: (path, zxid, acl) => record(path, `changed ${path}, ${zxid}: ${formatAcl(acl)}`),
  };
}

/** The stored fields that a change to this path can affect. */
function formatStats(tree: DataTree, path: string): string {
  const node = tree.get(path);
  const parent = tree.require(parentPath(path));
  const own = node
    ? `${node.dataLength} bytes, version ${node.version}, mzxid ${node.mzxid}, mtime ${node.mtime}`
    : 'no node';
  return `${own}; its parent: cversion ${parent.cversion}, pzxid ${parent.pzxid}`;
}

const formatAcl = (acl: readonly ACL[] | null): string =>
  acl === null ? 'the open ACL' : acl.map(({ perms, id }) => `${id.scheme} has ${perms}`).join(', ');
