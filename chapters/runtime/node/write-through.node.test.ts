import { Buffer } from 'node:buffer';
import fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { isLinux } from '#tests/harness/platform.node.js';

let dir: string;

beforeEach(() => {
  dir = createTempDirectory();
});

afterEach(() => {
  vi.restoreAllMocks();
  removeTempDirectory(dir);
});

const openLog = () => new RealDisk().openAsync(join(dir, 'log'), 'create');

/** Asks the kernel. */
const hasDsync = (fd: number) =>
  (Number.parseInt(/flags:\s+(\d+)/.exec(fs.readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8'))?.[1] ?? '', 8) &
    fs.constants.O_DSYNC) !==
  0;

const EIO = Object.assign(new Error('EIO: i/o error, write'), { code: 'EIO', syscall: 'write' });

describe.skipIf(!isLinux)('on Linux', () => {
  test('an entry in a preallocated log takes one call, and any other write an ordinary write and an fsync', async () => {
    const file = await openLog();
    const [write, fdatasync] = [vi.spyOn(fs, 'write'), vi.spyOn(fs, 'fdatasync')];
    const commit = async (text: string, positionBytes: number) => {
      vi.clearAllMocks();
      await file.write(Buffer.from(text), positionBytes);
      await file.sync();
      const writes = write.mock.calls.map(([fd]) => (hasDsync(fd) ? 'O_DSYNC' : 'write'));
      return [...writes, ...fdatasync.mock.calls.map(() => 'fdatasync')].join(', ');
    };
    expect(await commit('....', 0)).toBe('write, fdatasync');
    expect(await commit('ab', 0)).toBe('O_DSYNC');
    expect(await commit('cd', 2)).toBe('O_DSYNC');
    expect(await commit('ef', 4)).toBe('write, fdatasync');
    await file.write(Buffer.from('....'), 6);
    expect(await commit('gh', 6)).toBe('write, fdatasync');
    expect(await commit('ij', 8)).toBe('O_DSYNC');
    file.close();
    expect(fs.readFileSync(file.path, 'utf8')).toBe('abcdefghij');
    expect(() => fs.fstatSync(write.mock.calls[0]?.[0] as number)).toThrow('EBADF');
    await expect(file.sync()).rejects.toMatchObject({ code: 'EBADF' });
  });

  test('after a sync, every earlier change is durable, in whatever order the calls complete or fail', async () => {
    /** The calls on the thread pool, which the test completes. */
    let pending: ((error: Error | null) => void)[] = [];
    let volatile = new Set<object>();
    let throughCount = 0;
    vi.spyOn(fs, 'write').mockImplementation(((fd, _bytes, _start, length, _at, done) => {
      const isThrough = hasDsync(fd);
      if (isThrough) throughCount++;
      pending.push((error) => {
        if (error || !isThrough) volatile.add({});
        done(error, length);
      });
    }) as (
      ...args: [number, Buffer, number, number, number, (error: Error | null, n: number) => void]
    ) => void as never);
    vi.spyOn(fs, 'fdatasync').mockImplementation((_fd, done) => {
      const covered = [...volatile];
      pending.push((error) => {
        if (!error) for (const change of covered) volatile.delete(change);
        done(error);
      });
    });

    for (let seed = 1; seed <= 100; seed++) {
      const random = new SeededRandom(seed);
      const file = await openLog();
      const calls: Promise<unknown>[] = [];
      const lost: object[] = [];
      [pending, volatile] = [[], new Set([{}])];
      const complete = () => pending.splice(random.integer(pending.length), 1)[0]?.(random.integer(6) ? null : EIO);
      for (let step = 0; step < 60; step++) {
        const choice = random.integer(pending.length > 0 ? 24 : 10);
        if (choice >= 10) complete();
        else if (choice >= 6) calls.push(file.write(Buffer.from('x'), random.integer(8)).catch(() => {}));
        else if (choice >= 2) {
          const earlier = [...volatile];
          const check = () => lost.push(...earlier.filter((change) => volatile.has(change)));
          calls.push(file.sync().then(check, () => {}));
        } else {
          if (choice === 0) file.writeNow(Buffer.from('x'), random.integer(8));
          else file.truncate(random.integer(8));
          volatile.add({});
        }
        await Promise.resolve();
      }
      file.close();
      while (pending.length > 0) complete();
      await Promise.all(calls);
      expect(lost, `seed ${seed}`).toEqual([]);
    }
    expect(throughCount).toBeGreaterThan(100);
  });
});
