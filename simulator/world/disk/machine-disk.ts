/** The `Disk` implementation that programs on a simulated machine use. */
import { Buffer } from 'node:buffer';
import { gzipSync } from 'fflate/browser';
import { type ByteRange, type Disk, DiskError, type DiskFile } from '#00-introduction/world.js';
import { checkRange } from '#simulator/world/check-range.js';
import type { CountedFault, DiskFaults, SimulatedDisk } from '#simulator/world/disk/simulated-disk.js';
import { SimulatedFile } from '#simulator/world/disk/simulated-file.js';
import { type DirectoryEntry, parentOf, type SimulatedNamespace } from '#simulator/world/disk/simulated-namespace.js';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import type { DiskEvent } from '#simulator/world/simulation-event.js';

export class MachineDisk implements Disk {
  private readonly access: DiskAccess;

  constructor(disk: SimulatedDisk, incarnation: MachineIncarnation) {
    this.access = new DiskAccess(disk, incarnation);
  }

  exists(path: string): boolean {
    this.access.incarnation.checkAlive();
    return this.access.namespace.get(normalizePath(path)) !== undefined;
  }

  list(directory: string): string[] {
    const path = this.access.begin('list', directory, 'failReads');
    this.requireDirectory('list', path);
    return this.access.namespace.list(path);
  }

  makeDirectories(directory: string): void {
    const path = this.access.begin('make directory', directory);
    for (const prefix of pathPrefixes(path)) {
      const entry = this.access.namespace.get(prefix);
      if (entry === 'directory') continue;
      if (entry !== undefined) throw diskError(prefix === path ? 'EEXIST' : 'ENOTDIR', 'make directory', path);
      this.access.injectFault('failNameChanges', 'make directory', path);
      this.access.namespace.add(prefix, 'directory');
      this.access.emit({ kind: 'make-directory', machine: this.access.incarnation.name, path: prefix });
    }
  }

  open(path: string, mode: 'read' | 'write' | 'create'): DiskFile {
    const name = this.access.begin('open', path);
    const entry = this.access.namespace.get(name);
    if (entry === 'directory') throw diskError('EISDIR', 'open', name);
    if (entry !== undefined) {
      const file = new MachineFile(this.access, name, entry, mode !== 'read');
      if (mode === 'create') file.truncate(0);
      return file;
    }
    this.requireDirectory('open', parentOf(name), name);
    if (mode !== 'create') throw diskError('ENOENT', 'open', name);
    this.access.injectFault('failNameChanges', 'open', name);
    const created = new SimulatedFile();
    this.access.namespace.add(name, created);
    this.access.emit({ kind: 'create', machine: this.access.incarnation.name, path: name });
    return new MachineFile(this.access, name, created, true);
  }

  readFile(path: string, range?: ByteRange): Buffer {
    const name = this.access.begin('read', path, 'failReads');
    const file = this.requireFile('read', name);
    const { content } = file;
    const { startBytes, endBytes } = range ?? { startBytes: 0, endBytes: content.sizeBytes };
    checkRange('the start of a range', startBytes, endBytes);
    const bytes = Buffer.alloc(Math.max(0, Math.min(endBytes, content.sizeBytes) - startBytes));
    file.read(bytes, startBytes);
    return bytes;
  }

  rename(from: string, to: string): void {
    const path = this.access.begin('rename', from, 'failNameChanges');
    const target = normalizePath(to);
    if (this.access.namespace.get(path) === undefined)
      throw diskError('ENOENT', 'rename', path, `${path} to ${target}`);
    this.requireDirectory('rename', parentOf(target), `${path} to ${target}`);
    if (this.access.namespace.get(target) === 'directory')
      throw diskError('EISDIR', 'rename', path, `${path} to ${target}`);
    if (path === target) return;
    this.access.namespace.rename(path, target);
    this.access.emit({ kind: 'rename', machine: this.access.incarnation.name, path, to: target });
  }

  remove(path: string): void {
    const name = this.access.begin('remove', path, 'failNameChanges');
    this.requireFile('remove', name);
    this.access.namespace.remove(name);
    this.access.emit({ kind: 'remove', machine: this.access.incarnation.name, path: name });
  }

  syncDirectory(directory: string, covered?: SimulatedNamespace['unsyncedChanges']): void {
    const path = this.access.begin('sync directory', directory);
    this.requireDirectory('sync directory', path);
    const fails = this.access.disk.consumeFault('failDirectorySyncs', path);
    if (!fails) this.access.namespace.syncDirectory(path, covered);
    this.access.emit({ kind: 'sync', machine: this.access.incarnation.name, path, error: fails ? 'EIO' : null });
    if (fails) throw diskError('EIO', 'sync directory', path);
  }

  listAsync(directory: string): Promise<string[]> {
    return this.access.readAsync(directory, () => this.list(directory));
  }

  sizeAsync(path: string): Promise<number> {
    return this.access.readAsync(
      path,
      () => this.requireFile('look up', this.access.begin('look up', path)).content.sizeBytes,
    );
  }

  readFileAsync(path: string, range?: ByteRange): Promise<Buffer> {
    return this.access.readAsync(path, () => this.readFile(path, range));
  }

  openAsync(path: string, mode: 'read' | 'write' | 'create'): Promise<DiskFile> {
    return this.access.changeMetadata('open', path, () => this.open(path, mode));
  }

  renameAsync(from: string, to: string): Promise<void> {
    return this.access.changeMetadata('rename', from, () => this.rename(from, to));
  }

  removeAsync(path: string): Promise<void> {
    return this.access.changeMetadata('remove', path, () => this.remove(path));
  }

  syncDirectoryAsync(directory: string): Promise<void> {
    const covered = this.access.namespace.unsyncedChanges;
    return this.access.changeMetadata('fsync', directory, () => this.syncDirectory(directory, covered));
  }

  async gzip(bytes: Uint8Array): Promise<Uint8Array> {
    this.access.incarnation.checkAlive();
    // By default the gzip header includes the real time, which is nondeterministic.
    return gzipSync(bytes, { mtime: 0 });
  }

  private requireFile(action: string, path: string): SimulatedFile {
    const entry: DirectoryEntry | undefined = this.access.namespace.get(path);
    if (entry === undefined) throw diskError('ENOENT', action, path);
    if (entry === 'directory') throw diskError('EISDIR', action, path);
    return entry;
  }

  private requireDirectory(action: string, directory: string, target = directory): void {
    const entry = this.access.namespace.get(directory);
    if (entry === undefined) throw diskError('ENOENT', action, target);
    if (entry !== 'directory') throw diskError('ENOTDIR', action, target);
  }
}

class MachineFile implements DiskFile {
  readonly path: string;
  private readonly access: DiskAccess;
  private readonly file: SimulatedFile;
  private readonly device: DiskFaults;
  private readonly isWritable: boolean;
  private readonly syncDescription: string;
  private isOpen = true;

  constructor(access: DiskAccess, path: string, file: SimulatedFile, isWritable: boolean) {
    this.access = access;
    this.path = path;
    this.file = file;
    this.device = access.disk.deviceOf(path);
    this.isWritable = isWritable;
    this.syncDescription = `fsync ${path}`;
  }

  sizeBytes(): number {
    this.checkOpen('look up');
    return this.file.content.sizeBytes;
  }

  read(into: Uint8Array, positionBytes: number): number {
    this.checkOpen('read');
    checkRange('a position', positionBytes);
    this.access.injectFault('failReads', 'read', this.path);
    return this.file.read(into, positionBytes);
  }

  readAsync(into: Uint8Array, positionBytes: number): Promise<number> {
    return this.access.readAsync(this.path, () => this.read(into, positionBytes));
  }

  writeNow(bytes: Uint8Array, positionBytes: number): void {
    this.checkOpen('write');
    this.store(bytes, positionBytes);
  }

  write(bytes: Uint8Array, positionBytes: number): Promise<void> {
    const delayMs = this.access.disk.random.betweenMs(this.device.writeMs);
    return this.runAsync('write', delayMs, `write ${bytes.length} bytes`, () => this.store(bytes, positionBytes));
  }

  sync(): Promise<void> {
    const delayMs = this.access.disk.random.betweenMs(this.device.syncMs);
    const upToChange = this.file.changeCount;
    return this.runAsync('sync', delayMs, this.syncDescription, () => this.finishSync(upToChange));
  }

  syncNow(): void {
    this.checkOpen('sync');
    this.finishSync(this.file.changeCount);
  }

  truncate(sizeBytes: number): void {
    this.checkOpen('truncate');
    checkRange('a size', sizeBytes);
    if (!this.isWritable) throw diskError('EBADF', 'truncate', this.path);
    this.access.injectFault('failWrites', 'truncate', this.path);
    this.file.resize(sizeBytes);
    this.access.emit({ kind: 'truncate', machine: this.access.incarnation.name, path: this.path, sizeBytes });
  }

  close(): void {
    this.isOpen = false;
  }

  private store(bytes: Uint8Array, positionBytes: number): void {
    const { access, path, file } = this;
    checkRange('a position', positionBytes);
    if (!this.isWritable) throw diskError('EBADF', 'write', path);
    access.injectFault('failWrites', 'write', path);
    const { limitBytes } = this.device;
    const freeBytes = Number.isFinite(limitBytes) ? limitBytes - access.disk.usedBytesOf(this.device) : limitBytes;
    const maxEndBytes = file.content.sizeBytes + Math.max(0, freeBytes);
    const sizeBytes = Math.min(bytes.length, Math.max(0, maxEndBytes - positionBytes));
    file.write(bytes.subarray(0, sizeBytes), positionBytes);
    if (sizeBytes < bytes.length) access.fail('ENOSPC', 'write', path);
    access.emit({ kind: 'write', machine: access.incarnation.name, path, positionBytes, sizeBytes });
  }

  private finishSync(upToChange: number): void {
    const { access, path, file } = this;
    const fails = access.disk.consumeFault('failSyncs', path);
    if (fails) file.failSync(upToChange, access.disk.random);
    else file.sync(upToChange);
    access.emit({ kind: 'sync', machine: access.incarnation.name, path, error: fails ? 'EIO' : null });
    if (fails) throw diskError('EIO', 'sync', path);
  }

  private runAsync(action: string, delayMs: number, description: string, run: () => void): Promise<void> {
    if (!this.isOpen && !this.access.incarnation.hasEnded) return Promise.reject(diskError('EBADF', action, this.path));
    return this.access.runAsync(this.path, delayMs, description, run);
  }

  private checkOpen(action: string): void {
    this.access.incarnation.checkAlive();
    if (!this.isOpen) throw diskError('EBADF', action, this.path);
  }
}

/** Access to a disk by one incarnation of its machine. */
class DiskAccess {
  readonly disk: SimulatedDisk;
  readonly incarnation: MachineIncarnation;

  constructor(disk: SimulatedDisk, incarnation: MachineIncarnation) {
    this.disk = disk;
    this.incarnation = incarnation;
  }

  get namespace(): SimulatedDisk['namespace'] {
    return this.disk.namespace;
  }

  /**
   * Starts an operation: checks that the machine is alive and injects any pending fault. @returns the normalized path
   */
  begin(action: string, path: string, fault?: CountedFault): string {
    this.incarnation.checkAlive();
    const name = normalizePath(path);
    if (fault !== undefined) this.injectFault(fault, action, name);
    return name;
  }

  /** Runs an operation asynchronously, after a delay. If the machine crashes first, the promise never settles. */
  runAsync<T>(path: string, delayMs: number, description: string, run: () => T): Promise<T> {
    const { incarnation } = this;
    return new Promise((resolve, reject) => {
      const complete = (): void => {
        if (this.stallRemainingMs(path) > 0) {
          incarnation.schedule(this.stallRemainingMs(path), description, complete);
          return;
        }
        try {
          resolve(run());
        } catch (error) {
          if (!incarnation.hasEnded) reject(error);
        }
      };
      incarnation.schedule(delayMs, description, complete);
    });
  }

  /** The program learns of the change only some time after it has taken effect. */
  changeMetadata<T>(action: string, path: string, change: () => T): Promise<T> {
    const { maxMetadataMs } = this.disk.deviceOf(path);
    if (maxMetadataMs === 0) return this.runAsync(path, 0, `${action} ${path}`, change);
    const afterDelay = (run: () => T): Promise<T> =>
      this.runAsync(path, this.disk.random.betweenMs([0, maxMetadataMs]), `${action} ${path}`, run);
    return afterDelay(change).then((result) => afterDelay(() => result));
  }

  /** Runs an asynchronous read, which by default takes no time. As in `runAsync`, it never settles after a crash. */
  readAsync<T>(path: string, read: () => T): Promise<T> {
    const { maxReadMs } = this.disk.deviceOf(path);
    const result = new Promise<T>((resolve, reject) => {
      try {
        resolve(read());
      } catch (error) {
        if (!this.incarnation.hasEnded) reject(error);
      }
    });
    if (maxReadMs === 0) return result;
    const delayMs = this.disk.random.betweenMs([0, maxReadMs]);
    return result.then((value) => this.runAsync(path, delayMs, `read ${path}`, () => value));
  }

  private stallRemainingMs(path: string): number {
    return this.disk.deviceOf(path).stalledUntilMs - this.incarnation.timeline.nowMs;
  }

  injectFault(fault: CountedFault, action: string, path: string): void {
    if (this.disk.consumeFault(fault, path)) this.fail('EIO', action, path);
  }

  fail(code: keyof typeof ERROR_MESSAGES, action: string, path: string): never {
    this.emit({ kind: 'fault', machine: this.incarnation.name, path, action, error: code });
    throw diskError(code, action, path);
  }

  /** A listener may crash the machine in response to the event. In that case this throws, to stop the program. */
  emit(event: DiskEvent): void {
    // Only a blocking call can modify a stalled disk. The caller finishes its current turn and is then paused.
    const stallMs = this.stallRemainingMs(event.path);
    if (stallMs > 0) this.incarnation.freeze(stallMs);
    if (!this.incarnation.timeline.hasListeners) return;
    this.incarnation.timeline.emit(event);
    this.incarnation.checkAlive();
  }
}

function normalizePath(path: string): string {
  if (!path.startsWith('/')) throw new RangeError(`disk paths must be absolute, but got ${path}`);
  return `/${path.split('/').filter(Boolean).join('/')}`;
}

/** For `/a/b/c`, returns `/a`, `/a/b` and `/a/b/c`. */
function pathPrefixes(path: string): string[] {
  return path
    .split('/')
    .slice(1)
    .map((_, i, names) => `/${names.slice(0, i + 1).join('/')}`);
}

/** These match the messages of the real disk. */
const ERROR_MESSAGES = {
  EBADF: 'bad file descriptor',
  EEXIST: 'file already exists',
  EIO: 'i/o error',
  EISDIR: 'illegal operation on a directory',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on device',
  ENOTDIR: 'not a directory',
} as const;

function diskError(code: keyof typeof ERROR_MESSAGES, action: string, path: string, target = path): DiskError {
  return new DiskError(code, path, `cannot ${action} ${target}: ${ERROR_MESSAGES[code]} (${code})`);
}
