/** A `Disk` wrapper for dry runs. Writes are discarded, and renames and removals are only tracked in memory. */
import type { Buffer } from 'node:buffer';
import { type Disk, DiskError, type DiskFile } from '#00-introduction/world.js';
import { InstantDisk } from '#runtime/instant-disk.js';

export class DryRunDisk extends InstantDisk implements Disk {
  private readonly disk: Disk;
  /** Maps the target of a pretended rename to the file's real path, and a pretended removal to null. */
  private readonly moved = new Map<string, string | null>();

  constructor(disk: Disk) {
    super();
    this.disk = disk;
  }

  exists(path: string): boolean {
    return this.moved.get(path) !== null && this.disk.exists(this.realPath(path));
  }

  list(directory: string): string[] {
    const names = new Set(this.disk.list(directory));
    for (const [path, real] of this.moved) {
      const name = path.slice(path.lastIndexOf('/') + 1);
      if (path !== `${directory}/${name}`) continue;
      if (real === null) names.delete(name);
      else names.add(name);
    }
    return [...names].sort();
  }

  open(path: string, mode: 'read' | 'write' | 'create'): DiskFile {
    if (mode === 'create') return new DryRunFile(path, null);
    return new DryRunFile(path, this.disk.open(this.realPath(path), 'read'));
  }

  readFile(path: string): Buffer {
    return this.disk.readFile(this.realPath(path));
  }

  gzip(bytes: Uint8Array): Promise<Uint8Array> {
    return this.disk.gzip(bytes);
  }

  remove(path: string): void {
    this.moved.set(path, null);
  }

  rename(from: string, to: string): void {
    const real = this.realPath(from);
    this.moved.set(from, null).set(to, real);
  }

  makeDirectories(): void {}

  private realPath(path: string): string {
    const real = this.moved.get(path);
    if (real === null) throw new DiskError('ENOENT', path);
    return real ?? path;
  }
}

type Contents = Pick<DiskFile, 'sizeBytes' | 'read' | 'close'>;

export class DryRunFile implements DiskFile {
  readonly path: string;
  /** Null for a file opened with `create`, which does not really exist. */
  private readonly file: Contents | null;

  constructor(path: string, file: Contents | null) {
    this.path = path;
    this.file = file;
  }

  sizeBytes(): number {
    return this.file?.sizeBytes() ?? 0;
  }

  read(into: Uint8Array, positionBytes: number): number {
    return this.file?.read(into, positionBytes) ?? 0;
  }

  async readAsync(into: Uint8Array, positionBytes: number): Promise<number> {
    return this.read(into, positionBytes);
  }

  close(): void {
    this.file?.close();
  }

  writeNow(): void {}
  async write(): Promise<void> {}
  async sync(): Promise<void> {}
  syncNow(): void {}
  truncate(): void {}
}
