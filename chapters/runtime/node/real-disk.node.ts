/**
 * The `Disk` implementation backed by the local file system. Every system error becomes a `DiskError` that names the
 * operation, the path and the operating system's message.
 */
import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import { dirname, resolve, sep } from 'node:path';
import { promisify, types } from 'node:util';
import { gzip } from 'node:zlib';
import { type ByteRange, type Disk, DiskError, type DiskFile, type Permissions } from '#00-introduction/world.js';
import { ignoreUnsupported } from '#runtime/disk-errors.js';
import { ignoreMissingFile } from '#runtime/missing-file.js';
import { isExternallyManaged } from '#runtime/node/externally-managed.node.js';
import { WriteThrough } from '#runtime/node/write-through.node.js';

/** Converts a path to the form that a `Disk` expects: absolute, with forward slashes even on Windows. */
export const absolutePath = (path: string): string => resolve(path).replaceAll(sep, '/');

const OPEN_FLAGS = { read: 'r', write: 'r+', create: 'w+' } as const;
/** Windows cannot fsync a directory, and persists directory entries without one. */
const CAN_SYNC_DIRECTORIES = process.platform !== 'win32';

const permissionsLike = (template: fs.Stats | null): number => ((template?.mode ?? 0) & 0o066) | 0o600;

export class RealDisk implements Disk {
  exists(path: string): boolean {
    try {
      return fs.statSync(path, { throwIfNoEntry: false }) !== undefined;
    } catch (error) {
      if (isSystemError(error) && error.code === 'ENOTDIR') return false;
      throw toDiskError('look up', path, error);
    }
  }

  list(directory: string): string[] {
    return withDiskError('list', directory, () => fs.readdirSync(directory).sort());
  }

  makeDirectories(directory: string): void {
    withDiskError('make directory', directory, () => makeDirectoryTree(directory));
  }

  open(path: string, mode: 'read' | 'write' | 'create', permissions?: Permissions): DiskFile {
    const fd = withDiskError('open', path, () => {
      if (permissions === undefined) return fs.openSync(path, OPEN_FLAGS[mode]);
      const template = permissions === 'owner-only' ? null : fs.statSync(permissions.like);
      // An existing file would keep its permissions.
      if (this.exists(path)) this.remove(path);
      return fs.openSync(path, 'wx+', permissionsLike(template));
    });
    return new RealDiskFile(path, fd, null);
  }

  readFile(path: string): Buffer {
    return withDiskError('read', path, () => fs.readFileSync(path));
  }

  rename(from: string, to: string): void {
    withDiskError('rename', from, () => fs.renameSync(from, to), `${from} to ${to}`);
  }

  remove(path: string): void {
    withDiskError('remove', path, () => fs.unlinkSync(path));
  }

  syncDirectory(directory: string): void {
    try {
      const fd = fs.openSync(directory, 'r');
      try {
        if (CAN_SYNC_DIRECTORIES) fs.fsyncSync(fd);
      } finally {
        closeQuietly(fd);
      }
    } catch (error) {
      ignoreUnsupported(toDiskError('sync directory', directory, error));
    }
  }

  listAsync(directory: string): Promise<string[]> {
    return withDiskErrorAsync('list', directory, async () => (await fs.promises.readdir(directory)).sort());
  }

  sizeAsync(path: string): Promise<number> {
    return withDiskErrorAsync('look up', path, async () => (await fs.promises.stat(path)).size);
  }

  async freeBytes(directory: string): Promise<number> {
    const stats = await fs.promises.statfs(directory).catch(() => null);
    // A file system without a fixed size reports no blocks, or does not support the call.
    return stats?.blocks ? stats.bavail * stats.bsize : Number.POSITIVE_INFINITY;
  }

  readFileAsync(path: string, range?: ByteRange): Promise<Buffer> {
    return withDiskErrorAsync('read', path, () => (range ? readRange(path, range) : fs.promises.readFile(path)));
  }

  async openAsync(path: string, mode: 'read' | 'write' | 'create', permissions?: Permissions): Promise<DiskFile> {
    const fd = await withDiskErrorAsync('open', path, async () => {
      if (permissions === undefined) return promisify(fs.open)(path, OPEN_FLAGS[mode]);
      const template = permissions === 'owner-only' ? null : await promisify(fs.stat)(permissions.like);
      await this.removeAsync(path).catch(ignoreMissingFile);
      return promisify(fs.open)(path, 'wx+', permissionsLike(template));
    });
    return new RealDiskFile(path, fd, mode === 'create' ? await WriteThrough.open(path) : null);
  }

  renameAsync(from: string, to: string): Promise<void> {
    return withDiskErrorAsync('rename', from, () => promisify(fs.rename)(from, to), `${from} to ${to}`);
  }

  removeAsync(path: string): Promise<void> {
    return withDiskErrorAsync('remove', path, () => promisify(fs.unlink)(path));
  }

  async syncDirectoryAsync(directory: string): Promise<void> {
    await withDiskErrorAsync('sync directory', directory, async () => {
      const fd = await promisify(fs.open)(directory, 'r');
      try {
        if (CAN_SYNC_DIRECTORIES) await promisify(fs.fsync)(fd);
      } finally {
        closeQuietly(fd);
      }
    }).catch(ignoreUnsupported);
  }

  isExternallyManaged(path: string): Promise<boolean> {
    return withDiskErrorAsync('look up', path, () => isExternallyManaged(path));
  }

  gzip(bytes: Uint8Array): Promise<Uint8Array> {
    return gzipInThread(bytes);
  }
}

async function readRange(path: string, { startBytes, endBytes }: ByteRange): Promise<Buffer> {
  const file = await fs.promises.open(path, 'r');
  try {
    const bytes = Buffer.allocUnsafe(endBytes - startBytes);
    let filledBytes = 0;
    while (filledBytes < bytes.length) {
      const { bytesRead } = await file.read(bytes, filledBytes, bytes.length - filledBytes, startBytes + filledBytes);
      if (bytesRead === 0) break;
      filledBytes += bytesRead;
    }
    return bytes.subarray(0, filledBytes);
  } finally {
    await file.close();
  }
}

const gzipInThread = promisify(gzip) as (bytes: Uint8Array) => Promise<Buffer>;

class RealDiskFile implements DiskFile {
  readonly path: string;
  private readonly fd: number;
  private readonly writeThrough: WriteThrough | null;
  private open = true;
  private inFlight = 0;

  constructor(path: string, fd: number, writeThrough: WriteThrough | null) {
    this.path = path;
    this.fd = fd;
    this.writeThrough = writeThrough;
  }

  sizeBytes(): number {
    return withDiskError('look up', this.path, () => fs.fstatSync(this.openFd()).size);
  }

  read(into: Uint8Array, positionBytes: number): number {
    return withDiskError('read', this.path, () => fs.readSync(this.openFd(), into, 0, into.length, positionBytes));
  }

  async readAsync(into: Uint8Array, positionBytes: number): Promise<number> {
    let readBytes = 0;
    await this.runAsync('read', (done) => {
      fs.read(this.openFd(), into, 0, into.length, positionBytes, (error, count) => {
        readBytes = count;
        done(error);
      });
    });
    return readBytes;
  }

  writeNow(bytes: Uint8Array, positionBytes: number): void {
    this.writeThrough?.onChanged(positionBytes + bytes.length);
    withDiskError('write', this.path, () => {
      const fd = this.openFd();
      let done = 0;
      // The operating system may perform a short write, especially when the disk is nearly full.
      while (done < bytes.length) {
        done += fs.writeSync(fd, bytes, done, bytes.length - done, positionBytes + done);
      }
    });
  }

  write(bytes: Uint8Array, positionBytes: number): Promise<void> {
    return this.runAsync('write', (done) => {
      const { writeThrough } = this;
      const endBytes = positionBytes + bytes.length;
      const ordinaryFd = this.openFd();
      const fd = writeThrough?.accepts(endBytes) ? writeThrough.fd : ordinaryFd;
      const finish = (error: Error | null): void => {
        if (error !== null || fd === ordinaryFd) writeThrough?.onChanged(endBytes);
        done(error);
      };
      const writeFrom = (start: number): void => {
        fs.write(fd, bytes, start, bytes.length - start, positionBytes + start, (error, written) => {
          if (error !== null || start + written === bytes.length) finish(error);
          else writeFrom(start + written);
        });
      };
      writeFrom(0);
    });
  }

  sync(): Promise<void> {
    if (this.open && this.writeThrough?.isDurable) return Promise.resolve();
    const onSynced = this.writeThrough?.onSyncStart();
    return this.runAsync('sync', (done) =>
      fs.fdatasync(this.openFd(), (error) => {
        if (error === null) onSynced?.();
        done(error);
      }),
    );
  }

  syncNow(): void {
    withDiskError('sync', this.path, () => fs.fdatasyncSync(this.openFd()));
  }

  truncate(sizeBytes: number): void {
    this.writeThrough?.onChanged(sizeBytes);
    withDiskError('truncate', this.path, () => fs.ftruncateSync(this.openFd(), sizeBytes));
  }

  /** The descriptor is closed only after in-flight operations have completed. */
  close(): void {
    if (!this.open) return;
    this.open = false;
    if (this.inFlight === 0) this.release();
  }

  /** A closed descriptor may have been reused for another file, and writing to it would corrupt that file. */
  private openFd(): number {
    if (!this.open) throw new DiskError('EBADF', this.path, `cannot use ${this.path}: the file is closed (EBADF)`);
    return this.fd;
  }

  private runAsync(action: string, start: (done: (error: Error | null) => void) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      start((error) => {
        this.inFlight--;
        if (!this.open && this.inFlight === 0) this.release();
        if (error === null) resolve();
        else reject(toDiskError(action, this.path, error));
      });
      this.inFlight++;
    });
  }

  private release(): void {
    if (this.writeThrough) closeQuietly(this.writeThrough.fd);
    closeQuietly(this.fd);
  }
}

/** Durability rests on the fsync before a close, and even a failed close releases the descriptor. */
function closeQuietly(fd: number): void {
  try {
    fs.closeSync(fd);
  } catch {}
}

function withDiskError<T>(action: string, path: string, run: () => T, target = path): T {
  try {
    return run();
  } catch (error) {
    throw toDiskError(action, path, error, target);
  }
}

async function withDiskErrorAsync<T>(action: string, path: string, run: () => Promise<T>, target = path): Promise<T> {
  try {
    return await run();
  } catch (error) {
    throw toDiskError(action, path, error, target);
  }
}

/**
 * Extracts the operating system's message from Node's, which looks like `ENOENT: no such file or directory, open '/a'`.
 */
function toDiskError(action: string, path: string, error: unknown, target = path): unknown {
  if (!isSystemError(error)) return error;
  const text = /^\w+: ([^,]+)/.exec(error.message)?.[1] ?? error.message;
  return new DiskError(error.code, path, `cannot ${action} ${target}: ${text} (${error.code})`);
}

/**
 * Other errors, such as an invalid argument, are bugs in the caller and are rethrown unchanged. This avoids `instanceof
 * Error`, which is false for Node's errors in a separate realm such as Jest's test sandbox.
 */
function isSystemError(error: unknown): error is Error & { code: string } {
  return types.isNativeError(error) && 'syscall' in error && 'code' in error && typeof error.code === 'string';
}

/**
 * Creates one level at a time, because Node's recursive mkdir loops forever on some paths, such as those under /proc.
 */
function makeDirectoryTree(directory: string): void {
  if (fs.statSync(directory, { throwIfNoEntry: false })?.isDirectory()) return;
  const parent = dirname(directory);
  // If the parent is a file, mkdir reports ENOTDIR.
  if (parent !== directory && !fs.existsSync(parent)) makeDirectoryTree(parent);
  try {
    fs.mkdirSync(directory, 0o700);
  } catch (error) {
    // Another process may have created it concurrently.
    if (!fs.statSync(directory, { throwIfNoEntry: false })?.isDirectory()) throw error;
  }
}
