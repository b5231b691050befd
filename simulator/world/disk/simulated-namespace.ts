/**
 * The directory tree of a simulated disk. It tracks both the entries that programs see and those that are durable. A
 * change to an entry becomes durable when its directory is fsynced.
 */
import type { PowerLossMode } from '#simulator/world/disk/power-loss.js';
import type { SimulatedFile } from '#simulator/world/disk/simulated-file.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

export type DirectoryEntry = SimulatedFile | 'directory';

type NamespaceChange =
  | { readonly kind: 'add'; readonly path: string; readonly entry: DirectoryEntry }
  | { readonly kind: 'remove'; readonly path: string }
  | { readonly kind: 'rename'; readonly path: string; readonly to: string };

export class SimulatedNamespace {
  private entries = new Map<string, DirectoryEntry>();
  private durable = new Map<string, DirectoryEntry>();
  private unsynced: NamespaceChange[] = [];

  get(path: string): DirectoryEntry | undefined {
    return path === '/' ? 'directory' : this.entries.get(path);
  }

  getDurable(path: string): DirectoryEntry | undefined {
    return this.durable.get(path);
  }

  /** Returns the sorted names of a directory's entries: those that programs see, or those that are durable. */
  list(directory: string, view: 'entries' | 'durable' = 'entries'): string[] {
    const names: string[] = [];
    for (const path of this[view].keys()) {
      if (parentOf(path) === directory) names.push(path.slice(path.lastIndexOf('/') + 1));
    }
    return names.sort();
  }

  add(path: string, entry: DirectoryEntry): void {
    this.change({ kind: 'add', path, entry });
  }

  remove(path: string): void {
    this.change({ kind: 'remove', path });
  }

  /** Atomically replaces any existing file at `to`. */
  rename(path: string, to: string): void {
    this.change({ kind: 'rename', path, to });
  }

  /** The files that programs see, by path. */
  get files(): [string, SimulatedFile][] {
    return [...this.entries].filter((pair): pair is [string, SimulatedFile] => pair[1] !== 'directory');
  }

  /** The changes that are not durable yet, oldest first. */
  get unsyncedChanges(): NamespaceChange[] {
    return [...this.unsynced];
  }

  /** An independent copy, in which the same changes are unsynced. */
  clone(): SimulatedNamespace {
    const clones = new Map<DirectoryEntry, DirectoryEntry>([['directory', 'directory']]);
    const cloneOf = (entry: DirectoryEntry): DirectoryEntry => {
      if (!clones.has(entry)) clones.set(entry, (entry as SimulatedFile).clone());
      return clones.get(entry) as DirectoryEntry;
    };
    const copy = new SimulatedNamespace();
    for (const view of ['entries', 'durable'] as const)
      for (const [path, entry] of this[view]) copy[view].set(path, cloneOf(entry));
    copy.unsynced = this.unsynced.map((each) => (each.kind === 'add' ? { ...each, entry: cloneOf(each.entry) } : each));
    return copy;
  }

  /**
   * Makes a directory's changes durable, along with the earlier changes that they depend on.
   * @param covered the changes that had been made when the fsync began
   */
  syncDirectory(directory: string, covered = this.unsyncedChanges): void {
    const paths = new Set<string>();
    const synced = new Set<NamespaceChange>();
    for (const change of covered.toReversed()) {
      const touched = pathsOf(change);
      if (!touched.some((path) => parentOf(path) === directory || paths.has(path))) continue;
      synced.add(change);
      for (const path of touched) paths.add(path);
    }
    for (const change of this.unsynced) if (synced.has(change)) apply(this.durable, change);
    this.unsynced = this.unsynced.filter((change) => !synced.has(change));
  }

  /** Any unsynced change may be lost. A change that depends on a lost one is lost too. */
  losePower(random: SeededRandom, lossMode: PowerLossMode): void {
    const survives = this.createSurvivalFilter(random, lossMode);
    const lostPaths = new Set<string>();
    for (const change of this.unsynced) {
      const touched = pathsOf(change);
      const isPersisted = survives(change);
      if (isPersisted && !touched.some((path) => lostPaths.has(path))) apply(this.durable, change);
      else for (const path of touched) lostPaths.add(path);
    }
    this.unsynced = [];
    dropOrphans(this.durable);
    for (const entry of new Set(this.durable.values())) if (entry !== 'directory') entry.losePower(random, lossMode);
    this.entries = new Map(this.durable);
  }

  private createSurvivalFilter(random: SeededRandom, lossMode: PowerLossMode): (change: NamespaceChange) => boolean {
    if (lossMode === 'any') {
      const mode = random.integer(3);
      return () => mode === 0 || (mode === 1 && random.integer(2) === 0);
    }
    const last = this.unsynced.at(-1);
    return (change) => (lossMode === 'reordered' ? change === last : lossMode !== 'lost');
  }

  private change(change: NamespaceChange): void {
    apply(this.entries, change);
    this.unsynced.push(change);
  }
}

/** For `/a/b/c`, returns `/a/b`. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf('/')));
}

function pathsOf(change: NamespaceChange): string[] {
  return change.kind === 'rename' ? [change.path, change.to] : [change.path];
}

function apply(entries: Map<string, DirectoryEntry>, change: NamespaceChange): void {
  if (change.kind === 'add') entries.set(change.path, change.entry);
  else if (change.kind === 'remove') entries.delete(change.path);
  else {
    for (const [path, entry] of [...entries]) {
      if (path !== change.path && !path.startsWith(`${change.path}/`)) continue;
      entries.delete(path);
      entries.set(change.to + path.slice(change.path.length), entry);
    }
  }
}

/** Removes the entries whose parent directory was lost. */
function dropOrphans(entries: Map<string, DirectoryEntry>): void {
  for (const path of [...entries.keys()].sort()) {
    const parent = parentOf(path);
    if (parent !== '/' && entries.get(parent) !== 'directory') entries.delete(path);
  }
}
