/** Scalability checks for lab 01: the cost of tree operations in a large tree. */

import { Buffer } from 'node:buffer';
import { newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import { slope } from '../runner/checks/bench-checks.js';

/** The number of sessions to close, which is the same at every tree size. */
const CLOSED_SESSIONS = 500;
const DATA = Buffer.from('batch=100');
/** A session that owns nodes and stays open. */
const LIVE_SESSION = sessionId(0x200000000000001n);

class TreeBuilder {
  readonly tree = DataTree.fresh({ extendedTypes: false });
  private lastZxid = 0n;

  create(path: string, owner: SessionId = NO_SESSION): void {
    this.tree.createNode(path, DATA, null, newStat(zxid(++this.lastZxid), 0, owner), -1);
  }

  setData(path: string): void {
    this.tree.setData(path, DATA, 1, zxid(++this.lastZxid), 0);
  }

  delete(path: string): void {
    this.tree.deleteNode(path, zxid(++this.lastZxid));
  }

  closeSession(owner: SessionId): void {
    // Every other transaction has no list of paths.
    const paths = owner % 2n === 0n ? [...this.tree.ephemerals(owner)] : null;
    this.tree.killSession(owner, paths, zxid(++this.lastZxid));
  }
}

const pathsOf = (count: number): string[] => Array.from({ length: count }, (_, index) => `/payout/order${index}`);

/**
 * Returns a prepopulated tree. Trees are reused because the garbage collector moves new objects, which distorts the
 * timing.
 */
function builderWith(paths: readonly string[], owner: SessionId): TreeBuilder {
  const key = `${paths.length} ${owner}`;
  const builder = builders.get(key) ?? new TreeBuilder();
  if (!builders.has(key)) for (const path of ['/payout', ...paths]) builder.create(path, owner);
  builders.set(key, builder);
  return builder;
}

const builders = new Map<string, TreeBuilder>();

export default [
  slope({
    gap: '01.4',
    name: 'creating, updating and deleting a node takes the same time however many siblings it has',
    invariant: 'The cost of an operation on one node does not depend on the number of other nodes.',
    points: 2,
    unit: 'nodes',
    sizes: [250, 1000, 4000],
    limit: 1.5,
    prepare: (size) => {
      const builder = builderWith(pathsOf(size), NO_SESSION);
      const paths = pathsOf(size).map((path) => `${path}-new`);
      return () => {
        for (const path of paths) {
          builder.create(path);
          builder.setData(path);
          builder.delete(path);
        }
      };
    },
  }),
  slope({
    gap: '01.5',
    name: 'closing a session takes the same time however many nodes other sessions own',
    invariant: 'The cost of closing a session does not depend on the number of nodes that it does not own.',
    points: 2,
    unit: 'nodes of other sessions',
    sizes: [250, 2000, 16_000],
    limit: 0.5,
    prepare: (size) => {
      const builder = builderWith(pathsOf(size), LIVE_SESSION);
      const owners = Array.from({ length: CLOSED_SESSIONS }, (_, index) =>
        sessionId(LIVE_SESSION + 1n + BigInt(index)),
      );
      return () => {
        for (const owner of owners) {
          for (const name of ['a', 'b']) builder.create(`/payout/${owner}${name}`, owner);
          builder.closeSession(owner);
        }
      };
    },
  }),
];
