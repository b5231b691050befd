/**
 * A model of one server's data: a starting point and the transactions that were appended to it. It needs no files and no
 * fuzzy snapshot, so it tells what recovery from those must give.
 */
import { DataNode } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { applyTransaction, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';

export class ExpectedData {
  /** Recovery must reach at least this transaction. */
  acknowledgedZxid: Zxid;
  private readonly base: TreeAndSessions;
  private txns: Transaction[] = [];
  /** The result of the last call of `at`, from which the next one usually continues. */
  private cached: TreeAndSessions | null = null;

  constructor(base: TreeAndSessions) {
    this.base = copyOf(base);
    this.acknowledgedZxid = base.tree.lastProcessedZxid;
  }

  append(transaction: Transaction): void {
    this.txns.push(transaction);
  }

  /** Discards the transactions after `last`. */
  truncate(last: Zxid): void {
    this.txns = this.txns.filter(({ header }) => header.zxid <= last);
    this.acknowledgedZxid = last;
    this.cached = null;
  }

  /** @returns what is wrong with recovered data; null if the server has had exactly this data */
  compare(actual: TreeAndSessions): string | null {
    const { lastProcessedZxid } = actual.tree;
    const expected = this.at(lastProcessedZxid);
    if (expected.tree.lastProcessedZxid !== lastProcessedZxid) return 'it is not in the history';
    const [actualLines, expectedLines] = [describe(actual), describe(expected)];
    const extra = [...actualLines].find((line) => !expectedLines.has(line));
    const missing = [...expectedLines].find((line) => !actualLines.has(line));
    return (extra ?? missing) ? `it has ${extra ?? 'nothing'} in place of ${missing ?? 'nothing'}` : null;
  }

  private at(last: Zxid): TreeAndSessions {
    const data = this.cached && this.cached.tree.lastProcessedZxid <= last ? this.cached : copyOf(this.base);
    for (const txn of this.txns) {
      if (txn.header.zxid > data.tree.lastProcessedZxid && txn.header.zxid <= last) applyTransaction(data, txn);
    }
    this.cached = data;
    return data;
  }
}

function copyOf({ tree, sessionTimeoutsMs }: TreeAndSessions): TreeAndSessions {
  const copy = new DataTree({ extendedTypes: tree.hasExtendedTypes, digest: tree.digest !== null });
  for (const [path, node] of tree.entries())
    copy.restoreNode(path, new DataNode(node.data, copy.acls.acquire(tree.acl(node)), node));
  copy.lastProcessedZxid = tree.lastProcessedZxid;
  return { tree: copy, sessionTimeoutsMs: new Map(sessionTimeoutsMs) };
}

/** The digest covers the rest of a long value. */
const MAX_SHOWN_BYTES = 24;

/** A line for each session and node, and one for the digest. Each server writes the configuration node by itself. */
function describe({ tree, sessionTimeoutsMs }: TreeAndSessions): Set<string> {
  const sessions = [...sessionTimeoutsMs].map(([id, timeoutMs]) => `session 0x${hex(id)} of ${timeoutMs} ms`);
  const nodes = [...tree.entries()]
    .filter(([path]) => path !== CONFIG_PATH)
    .map(([path, node]) => {
      const stat = Object.entries(tree.stat(node)).map(([name, value]) => `${name} ${value}`);
      const data = node.data?.toString('latin1', 0, MAX_SHOWN_BYTES).trimEnd();
      return `${path} "${data}" (${stat.join(', ')}, ACL ${JSON.stringify(tree.acl(node))})`;
    });
  return new Set([...sessions, ...nodes, `the digest ${tree.digest?.value}`]);
}
