/**
 * Traffic by namespace, which is the first component of a path. It shows which application causes the load.
 *
 * @apache server.DataTree#updateReadStat, server.DataTree#updateWriteStat
 */
import type { DataTree, TreeListener } from '#01-data-model/data-tree.js';
import { Summary } from '#runtime/summary.js';

/** Clients choose the names, and each one adds lines to every scrape, even after its znode is deleted. */
export const MAX_NAMESPACES = 1000;
const MAX_NAMESPACE_CHARACTERS = 128;
/** Stands for all namespaces beyond those limits. */
const OTHER_NAMESPACES = '__other__';
const STAT_BYTES = 68;
const SLASH = 0x2f;

/** One summary for each namespace. */
export class NamespaceSummaries {
  readonly byNamespace = new Map<string, Summary>();
  /** Consecutive requests usually share a namespace, and then need neither a substring nor a lookup. */
  private lastNamespace = '';
  private lastSummary: Summary | null = null;

  /** The root belongs to no namespace. */
  add(path: string, value: number): void {
    if (path.length <= 1) return;
    if (this.lastSummary === null || !isInNamespace(path, this.lastNamespace)) {
      const end = path.indexOf('/', 1);
      this.lastNamespace = path.slice(1, end === -1 ? path.length : end);
      this.lastSummary = this.byNamespace.get(this.lastNamespace) ?? this.register(this.lastNamespace);
    }
    this.lastSummary.add(value);
  }

  reset(): void {
    for (const summary of this.byNamespace.values()) summary.reset();
  }

  private register(namespace: string): Summary {
    const fits = this.byNamespace.size < MAX_NAMESPACES && namespace.length <= MAX_NAMESPACE_CHARACTERS;
    // A copy, because a substring keeps its whole path in memory.
    const key = fits ? [...namespace].join('') : OTHER_NAMESPACES;
    const summary = this.byNamespace.get(key) ?? new Summary();
    this.byNamespace.set(key, summary);
    return summary;
  }
}

export class NamespaceStats {
  /** The approximate size of each successful read and write. */
  readonly reads = new NamespaceSummaries();
  readonly writes = new NamespaceSummaries();
  /** One sample for each write that a hard quota rejected. */
  readonly quotaErrors = new NamespaceSummaries();

  /** @param contentBytes the length of the data, or of the children's names */
  recordRead(path: string, contentBytes: number): void {
    this.reads.add(path, path.length + contentBytes + STAT_BYTES);
  }

  /** Returns a listener that records each change to the tree and passes it on. */
  recordWrites(tree: Pick<DataTree, 'get'>, next: TreeListener): TreeListener {
    const record = (path: string): void => this.writes.add(path, path.length + (tree.get(path)?.dataLength ?? 0));
    return {
      nodeCreated(path, zxid, acl, parentAcl) {
        record(path);
        next.nodeCreated(path, zxid, acl, parentAcl);
      },
      nodeDeleted: (path, zxid, acl, parentAcl) => {
        this.writes.add(path, path.length);
        next.nodeDeleted(path, zxid, acl, parentAcl);
      },
      dataChanged(path, zxid, acl) {
        record(path);
        next.dataChanged(path, zxid, acl);
      },
    };
  }

  reset(): void {
    for (const summaries of [this.reads, this.writes, this.quotaErrors]) summaries.reset();
  }
}

function isInNamespace(path: string, namespace: string): boolean {
  const end = 1 + namespace.length;
  const endsThere = path.length === end || (path.length > end && path.charCodeAt(end) === SLASH);
  return endsThere && path.startsWith(namespace, 1);
}
