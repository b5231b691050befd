import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { DiskError } from '#00-introduction/world.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { isLinux } from '#tests/harness/platform.node.js';
import { thrownBy } from '#tests/harness/thrown-by.js';

const disk = new RealDisk();
let dir: string;

beforeEach(() => {
  dir = fs.mkdtempSync(join(os.tmpdir(), 'zoowalk-disk-'));
});

afterEach(() => {
  vi.restoreAllMocks();
  fs.rmSync(dir, { recursive: true });
});

const errorOf = (run: () => unknown): DiskError => thrownBy(DiskError, run);

describe('directory operations', () => {
  test('creates directories with their parents, and lists entries in sorted order', () => {
    disk.makeDirectories(join(dir, 'a/b'));
    disk.makeDirectories(join(dir, 'a/b'));
    for (const name of ['z', 'log.10', 'log.2', 'B']) disk.open(join(dir, 'a/b', name), 'create').close();
    expect(disk.list(join(dir, 'a/b'))).toEqual(['B', 'log.10', 'log.2', 'z']);
    disk.syncDirectory(join(dir, 'a/b'));
  });

  test('renames and removes a file', () => {
    disk.open(join(dir, 'one'), 'create').close();
    disk.rename(join(dir, 'one'), join(dir, 'two'));
    expect([disk.exists(join(dir, 'one')), disk.exists(join(dir, 'two'))]).toEqual([false, true]);
    disk.remove(join(dir, 'two'));
    expect(disk.list(dir)).toEqual([]);
  });

  test('exists returns false for a path that goes through a file', () => {
    disk.open(join(dir, 'file'), 'create').close();
    expect(disk.exists(join(dir, 'file/below'))).toBe(false);
  });
});

describe('file contents', () => {
  test('reads back what was written at each position', async () => {
    const file = disk.open(join(dir, 'file'), 'create');
    file.writeNow(Buffer.from('hello'), 0);
    await file.write(Buffer.from('world'), 6);
    await file.write(Buffer.alloc(0), 100);
    await file.sync();
    file.syncNow();
    expect(file.sizeBytes()).toBe(11);
    const into = Buffer.alloc(20);
    expect(file.read(into, 3)).toBe(8);
    expect(into.subarray(0, 8).toString('latin1')).toBe('lo\0world');
    expect(file.read(into, 11)).toBe(0);
    file.close();
    expect(disk.readFile(join(dir, 'file')).toString('latin1')).toBe('hello\0world');
  });

  test('mode `create` truncates a file, `write` preserves it, and `read` rejects writes', () => {
    const path = join(dir, 'file');
    fs.writeFileSync(path, 'abc');
    const writable = disk.open(path, 'write');
    writable.writeNow(Buffer.from('X'), 1);
    writable.truncate(2);
    writable.close();
    expect(fs.readFileSync(path, 'utf8')).toBe('aX');
    const readOnly = disk.open(path, 'read');
    expect(errorOf(() => readOnly.writeNow(Buffer.from('Y'), 0)).code).toBe('EBADF');
    readOnly.close();
    disk.open(path, 'create').close();
    expect(fs.readFileSync(path, 'utf8')).toBe('');
  });

  test('completes a write after short writes by the operating system', async () => {
    const { writeSync, write } = fs;
    const sizes: number[] = [];
    vi.spyOn(fs, 'writeSync').mockImplementation(((
      fd: number,
      bytes: Uint8Array,
      from: number,
      _n: number,
      at: number,
    ) => {
      sizes.push(Math.min(2, bytes.length - from));
      return writeSync(fd, bytes, from, Math.min(2, bytes.length - from), at);
    }) as typeof fs.writeSync);
    vi.spyOn(fs, 'write').mockImplementation(((
      fd: number,
      bytes: Uint8Array,
      from: number,
      _n: number,
      at: number,
      done: (error: NodeJS.ErrnoException | null, written: number, bytes: Uint8Array) => void,
    ) => {
      sizes.push(Math.min(3, bytes.length - from));
      write(fd, bytes, from, Math.min(3, bytes.length - from), at, done);
    }) as typeof fs.write);
    const file = disk.open(join(dir, 'file'), 'create');
    file.writeNow(Buffer.from('abcde'), 0);
    await file.write(Buffer.from('fghij'), 5);
    file.close();
    expect(sizes).toEqual([2, 2, 1, 3, 2]);
    expect(fs.readFileSync(join(dir, 'file'), 'utf8')).toBe('abcdefghij');
  });
});

test('closing a file waits for an in-flight write and fsync', async () => {
  const closed = vi.spyOn(fs, 'closeSync');
  const path = join(dir, 'file');
  const file = disk.open(path, 'create');
  const work = [file.write(Buffer.from('late'), 0), file.sync()];
  file.close();
  expect(closed).not.toHaveBeenCalled();
  await Promise.all(work);
  expect(closed).toHaveBeenCalledTimes(1);
  expect(fs.readFileSync(path, 'utf8')).toBe('late');
});

describe('errors', () => {
  test("name the operation, the path and the operating system's message", () => {
    const missing = join(dir, 'missing');
    const failures = {
      open: () => disk.open(missing, 'read'),
      'open ': () => disk.open(missing, 'write'),
      list: () => disk.list(missing),
      read: () => disk.readFile(missing),
      remove: () => disk.remove(missing),
      'sync directory': () => disk.syncDirectory(missing),
    };
    for (const [action, run] of Object.entries(failures)) {
      const error = errorOf(run);
      expect([error.code, error.path]).toEqual(['ENOENT', missing]);
      expect(error.message).toBe(`cannot ${action.trim()} ${missing}: no such file or directory (ENOENT)`);
    }
    const rename = errorOf(() => disk.rename(missing, join(dir, 'other')));
    expect(rename.message).toContain(`cannot rename ${missing} to ${join(dir, 'other')}: no such file`);
  });

  test('are rejections for asynchronous calls', async () => {
    const file = disk.open(join(dir, 'file'), 'create');
    file.close();
    file.close();
    for (const promise of [file.write(Buffer.from('x'), 0), file.sync()]) {
      await expect(promise).rejects.toMatchObject({ name: 'DiskError', code: 'EBADF', path: join(dir, 'file') });
    }
  });

  test.skipIf(!isLinux)('have the code ENOSPC when the disk is full', async () => {
    const device = disk.open('/dev/full', 'write');
    await expect(device.write(Buffer.from('x'), 0)).rejects.toMatchObject({ code: 'ENOSPC', path: '/dev/full' });
    expect(errorOf(() => device.writeNow(Buffer.from('x'), 0)).message).toContain('no space left on device');
    device.close();
  });
});

describe('a limited file system', () => {
  const systemError = (code: string): Error => Object.assign(new Error(code), { code, syscall: 'any' });

  function failDirectoryFsyncs(code: string): void {
    vi.spyOn(fs, 'fsync').mockImplementation((_fd, done) => done(systemError(code)));
    vi.spyOn(fs, 'fsyncSync').mockImplementation(() => {
      throw systemError(code);
    });
  }

  test.each(['EINVAL', 'ENOTSUP', 'ENOSYS', 'EACCES', 'EBADF'])(
    'may refuse a directory fsync with %s',
    async (code) => {
      failDirectoryFsyncs(code);
      disk.syncDirectory(dir);
      await expect(disk.syncDirectoryAsync(dir)).resolves.toBeUndefined();
    },
  );

  test.skipIf(!isLinux).each(['EIO', 'ENOSPC', 'EROFS'])('does not excuse %s in a directory fsync', async (code) => {
    failDirectoryFsyncs(code);
    expect(errorOf(() => disk.syncDirectory(dir)).code).toBe(code);
    await expect(disk.syncDirectoryAsync(dir)).rejects.toMatchObject({ code });
  });

  test('need not know its free space', async () => {
    vi.spyOn(fs.promises, 'statfs').mockRejectedValue(systemError('ENOSYS'));
    expect(await disk.freeBytes(dir)).toBe(Number.POSITIVE_INFINITY);
  });

  test('may fail to close a file or a directory', async () => {
    const file = await disk.openAsync(join(dir, 'file'), 'create');
    const { closeSync } = fs;
    vi.spyOn(fs, 'closeSync').mockImplementation((fd) => {
      closeSync(fd);
      throw systemError('EIO');
    });
    expect(() => file.close()).not.toThrow();
    expect(() => disk.syncDirectory(dir)).not.toThrow();
  });
});
