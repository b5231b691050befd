/** Contract tests that run against both the real and the simulated `World`. */

import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { type Address, type Connection, DiskError, type DiskFile, type World } from '#00-introduction/world.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { Simulation } from '#simulator/world/simulation.js';
import { isLinux } from '#tests/harness/platform.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';

interface Environment {
  readonly world: World;
  /** An empty directory. */
  readonly dir: string;
  /** Runs the world until the promise settles. */
  readonly settle: <T>(promise: Promise<T>) => Promise<T>;
}

const ENVIRONMENTS: Record<string, () => Environment> = {
  'the real world': () => {
    const dir = testDirectory();
    return { world: realWorld({ log: SILENT_LOG }), dir, settle: (promise) => promise };
  },
  'the simulated world': () => {
    const simulation = new Simulation({ seed: 11 });
    const { world } = simulation.machine('a');
    world.disk.makeDirectories('/folder');
    return { world, dir: '/folder', settle: (promise) => simulation.settle(promise) };
  },
};

/** Returns the message of the `DiskError` that `run` throws, with the test directory removed from it. */
function failureOf({ dir }: Environment, run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof DiskError) return error.message.replaceAll(dir, '');
    throw error;
  }
  return 'no failure';
}

describe.each(Object.entries(ENVIRONMENTS))('in %s', (_name, createEnvironment) => {
  test('draws a random integer only below a bound from 1 to 2^32', () => {
    const { random } = createEnvironment().world;
    for (const bound of [0, -1, 1.5, Number.NaN, 2 ** 32 + 1])
      expect(() => random.integer(bound), `the bound ${bound}`).toThrow(RangeError);
    expect(random.integer(1)).toBe(0);
    expect(random.integer(2 ** 32)).toSatisfy((value) => Number.isInteger(value) && value >= 0 && value < 2 ** 32);
  });

  test('echoes data, and reports the close exactly once on each side', async () => {
    const { world, settle } = createEnvironment();
    const events: string[] = [];
    const { address, close } = await settle(listenForEcho(world, events));
    const reply = await settle(
      new Promise<string>((resolve) => {
        let text = '';
        const connection: Connection = world.network.connect(address, {
          opened: () => void connection.write(Buffer.from('hello')),
          data: (chunk) => {
            text += chunk.toString();
            if (text.length === 5) connection.end();
          },
          closed: (error) => {
            events.push(`client ${error}`);
            if (events.length === 2) resolve(text);
            else world.clock.schedule(50, () => resolve(text));
          },
        });
      }),
    );
    await settle(close());
    expect(reply).toBe('hello');
    expect(events.sort()).toEqual(['client null', 'server null']);
  });

  test('signals back-pressure while the peer does not read, and drained when it does', async () => {
    const { world, settle } = createEnvironment();
    const total = 4 << 20;
    let received = 0;
    let reader: Connection | undefined;
    const listener = await settle(
      world.network.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
        reader = connection;
        connection.pause();
        connection.setHandler({
          data: (chunk) => {
            received += chunk.length;
          },
          closed: () => {},
        });
      }),
    );
    const drainedWith = await settle(
      new Promise<number>((resolve) => {
        const connection: Connection = world.network.connect(listener.address, {
          opened: () => {
            expect(connection.write(Buffer.alloc(total))).toBe(false);
            expect(connection.unsentBytes).toBeGreaterThan(0);
            world.clock.schedule(5, () => reader?.resume());
          },
          data: () => {},
          drained: () => {
            resolve(connection.unsentBytes);
            connection.end();
          },
          closed: () => {},
        });
      }),
    );
    expect(drainedWith).toBe(0);
    const allReceived = new Promise<void>((resolve) => {
      const poll = (): void => {
        if (received === total) resolve();
        else world.clock.schedule(1, poll);
      };
      poll();
    });
    await settle(allReceived);
    await settle(listener.close());
  });

  test('`end` flushes pending writes and stops delivering data', async () => {
    const { world, settle } = createEnvironment();
    const total = 8 << 20;
    const events: string[] = [];
    let received = 0;
    const listener = await settle(
      world.network.listen({ host: '127.0.0.1', port: 0 }, (connection) =>
        connection.setHandler({
          data: (chunk) => {
            received += chunk.length;
            connection.write(Buffer.from('answer'));
          },
          closed: () => events.push(`server has ${received}`),
        }),
      ),
    );
    await settle(
      new Promise<void>((resolve) => {
        const connection: Connection = world.network.connect(listener.address, {
          opened: () => {
            connection.write(Buffer.alloc(total));
            connection.end();
          },
          data: () => events.push('data'),
          drained: () => events.push('drained'),
          closed: () => resolve(),
        });
      }),
    );
    const serverClosed = new Promise<void>((resolve) => {
      const poll = (): void => {
        if (events.length > 0) resolve();
        else world.clock.schedule(1, poll);
      };
      poll();
    });
    await settle(serverClosed);
    await settle(listener.close());
    expect(events).toEqual([`server has ${total}`]);
  });

  test('a side that has paused reading still delivers its final write when it ends the connection', async () => {
    const { world, settle } = createEnvironment();
    const listener = await settle(
      world.network.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
        connection.setHandler({ data: () => {}, closed: () => {} });
        connection.pause();
        world.clock.schedule(5, () => {
          connection.write(Buffer.from('last words'));
          connection.end();
          connection.pause();
        });
      }),
    );
    let text = '';
    const error = await settle(
      new Promise<Error | null>((resolve) => {
        const connection: Connection = world.network.connect(listener.address, {
          opened: () => void connection.write(Buffer.alloc(8 << 20)),
          data: (chunk) => {
            text += chunk.toString();
          },
          closed: resolve,
        });
      }),
    );
    await settle(listener.close());
    expect([text, error]).toEqual(['last words', null]);
  });

  test('network errors have the same codes and messages', async () => {
    const { world, settle } = createEnvironment();
    const listener = await settle(world.network.listen({ host: '127.0.0.1', port: 0 }, () => {}));
    const secondListen = world.network.listen({ ...listener.address }, () => {});
    await expect(settle(secondListen)).rejects.toMatchObject({ name: 'NetworkError', code: 'EADDRINUSE' });
    await settle(listener.close());
    const error = await settle(
      new Promise<Error | null>((resolve) => {
        world.network.connect(listener.address, { data: () => {}, closed: resolve });
      }),
    );
    expect(error).toMatchObject({ name: 'NetworkError', code: 'ECONNREFUSED' });
    expect(error?.message).toMatch(
      /^cannot connect to .*: connection refused; no server is listening on that port \(ECONNREFUSED\)$/,
    );
  });

  test.each([-2, 1.5, Number.NaN])('refuses %d as a port or a position', async (value) => {
    const { world, dir } = createEnvironment();
    const address = { host: 'localhost', port: value };
    await expect(async () => world.network.listen(address, () => {})).rejects.toThrow(RangeError);
    const file = world.disk.open(`${dir}/file`, 'create');
    expect(() => file.read(new Uint8Array(1), value)).toThrow(RangeError);
    file.close();
  });

  test('runs promises first, then end-of-turn callbacks, then timers', async () => {
    const { world, settle } = createEnvironment();
    const order: string[] = [];
    await settle(
      new Promise<void>((resolve) => {
        world.clock.schedule(250, () => {
          order.push('timer');
          resolve();
        });
        world.clock.atEndOfTurn(() => order.push('end of turn'));
        world.clock.atEndOfTurn(() => order.push('end of turn, second'));
        void Promise.resolve().then(() => order.push('promise'));
        world.clock.schedule(5, () => order.push('cancelled')).cancel();
      }),
    );
    expect(order).toEqual(['promise', 'end of turn', 'end of turn, second', 'timer']);
  });

  test('reads back what was written, across truncate and rename', async () => {
    const { world, dir, settle } = createEnvironment();
    const { disk } = world;
    disk.makeDirectories(`${dir}/a/b`);
    const file: DiskFile = disk.open(`${dir}/a/b/f`, 'create');
    file.writeNow(Buffer.from('hello'), 0);
    await settle(file.write(Buffer.from('world'), 7));
    await settle(file.sync());
    file.truncate(10);
    const into = Buffer.alloc(20, 1);
    expect([file.sizeBytes(), file.read(into, 4), into.toString('latin1', 0, 6)]).toEqual([10, 6, 'o\0\0wor']);
    expect(file.read(into, 10)).toBe(0);
    file.truncate(12);
    file.syncNow();
    file.close();
    disk.rename(`${dir}/a/b/f`, `${dir}/a/g`);
    disk.syncDirectory(`${dir}/a`);
    expect(disk.readFile(`${dir}/a/g`).toString('latin1')).toBe('hello\0\0wor\0\0');
    disk.open(`${dir}/a/g`, 'create').close();
    expect(disk.readFile(`${dir}/a/g`)).toHaveLength(0);
    expect([disk.list(`${dir}/a`), disk.list(`${dir}/a/b`)]).toEqual([['b', 'g'], []]);
    disk.remove(`${dir}/a/g`);
    expect([disk.exists(`${dir}/a/g`), disk.exists(`${dir}/a/b`), disk.exists(dir)]).toEqual([false, true, true]);
  });

  test('opens, renames and removes files without blocking, and fails as the blocking calls do', async () => {
    const { world, dir, settle } = createEnvironment();
    const { disk } = world;
    const file = await settle(disk.openAsync(`${dir}/f`, 'create'));
    await settle(file.write(Buffer.from('x'), 0));
    file.close();
    await settle(disk.renameAsync(`${dir}/f`, `${dir}/g`));
    await settle(disk.syncDirectoryAsync(dir));
    expect([disk.list(dir), disk.readFile(`${dir}/g`).toString()]).toEqual([['g'], 'x']);
    await settle(disk.removeAsync(`${dir}/g`));
    expect(disk.list(dir)).toEqual([]);

    const missing = `${dir}/x`;
    for (const [action, run] of [
      [`open ${missing}`, () => disk.openAsync(missing, 'read')],
      [`rename ${missing} to ${dir}/y`, () => disk.renameAsync(missing, `${dir}/y`)],
      [`remove ${missing}`, () => disk.removeAsync(missing)],
      [`sync directory ${missing}`, () => disk.syncDirectoryAsync(missing)],
    ] as const) {
      await expect(settle<unknown>(run())).rejects.toThrow(`cannot ${action}: no such file or directory (ENOENT)`);
    }
  });

  test('lists and reads without blocking, and fails as the blocking calls do', async () => {
    const { world, dir, settle } = createEnvironment();
    const { disk } = world;
    const path = `${dir}/f`;
    const file = disk.open(path, 'create');
    file.writeNow(Buffer.from('abcdef'), 0);
    const into = Buffer.alloc(4, '.');
    expect([await settle(file.readAsync(into, 4)), String(into)]).toEqual([2, 'ef..']);
    file.close();
    await expect(settle(file.readAsync(into, 0))).rejects.toMatchObject({ code: 'EBADF' });
    expect(await settle(disk.listAsync(dir))).toEqual(['f']);
    expect(await settle(disk.sizeAsync(path))).toBe(6);
    const ranges = [undefined, ...[1, 4, 9].map((startBytes) => ({ startBytes, endBytes: startBytes + 3 }))];
    const parts = await settle(Promise.all(ranges.map((range) => disk.readFileAsync(path, range))));
    expect(parts.map(String)).toEqual(['abcdef', 'bcd', 'ef', '']);

    const missing = `${dir}/x`;
    await expect(settle(disk.sizeAsync(missing))).rejects.toThrow(`cannot look up ${missing}: no such file`);
    await expect(settle(disk.listAsync(missing))).rejects.toThrow(`cannot list ${missing}: no such file`);
    await expect(settle(disk.readFileAsync(missing, ranges[1]))).rejects.toThrow(
      `cannot read ${missing}: no such file`,
    );
  });

  test('closing a file completes the in-flight write and rejects later operations', async () => {
    const { world, dir, settle } = createEnvironment();
    const file = world.disk.open(`${dir}/f`, 'create');
    const written = file.write(Buffer.from('x'), 0);
    file.close();
    file.close();
    await settle(written);
    expect(world.disk.readFile(`${dir}/f`).toString()).toBe('x');
    await expect(settle(file.sync())).rejects.toMatchObject({ name: 'DiskError', code: 'EBADF' });
    await expect(settle(file.write(Buffer.from('x'), 0))).rejects.toMatchObject({ code: 'EBADF' });
    expect(() => file.sizeBytes()).toThrow(DiskError);
  });

  // The simulator uses Linux error codes.
  test.skipIf(!isLinux)('disk errors have the same codes and messages', () => {
    const environment = createEnvironment();
    const { world, dir } = environment;
    const { disk } = world;
    disk.open(`${dir}/f`, 'create').close();
    disk.makeDirectories(`${dir}/d`);
    const failures = [
      () => disk.open(`${dir}/x`, 'read'),
      () => disk.open(`${dir}/x`, 'write'),
      () => disk.open(`${dir}/x/y`, 'create'),
      () => disk.open(`${dir}/f/y`, 'create'),
      () => disk.open(`${dir}/d`, 'create'),
      () => disk.readFile(`${dir}/x`),
      () => disk.readFile(`${dir}/d`),
      () => disk.list(`${dir}/x`),
      () => disk.list(`${dir}/f`),
      () => disk.rename(`${dir}/x`, `${dir}/y`),
      () => disk.rename(`${dir}/f`, `${dir}/x/y`),
      () => disk.rename(`${dir}/f`, `${dir}/d`),
      () => disk.remove(`${dir}/x`),
      () => disk.remove(`${dir}/d`),
      () => disk.syncDirectory(`${dir}/x`),
      () => disk.makeDirectories(`${dir}/f`),
      () => disk.makeDirectories(`${dir}/f/g`),
      () => disk.open(`${dir}/f`, 'read').writeNow(Buffer.from('x'), 0),
    ];
    expect(failures.map((run) => failureOf(environment, run))).toEqual([
      'cannot open /x: no such file or directory (ENOENT)',
      'cannot open /x: no such file or directory (ENOENT)',
      'cannot open /x/y: no such file or directory (ENOENT)',
      'cannot open /f/y: not a directory (ENOTDIR)',
      'cannot open /d: illegal operation on a directory (EISDIR)',
      'cannot read /x: no such file or directory (ENOENT)',
      'cannot read /d: illegal operation on a directory (EISDIR)',
      'cannot list /x: no such file or directory (ENOENT)',
      'cannot list /f: not a directory (ENOTDIR)',
      'cannot rename /x to /y: no such file or directory (ENOENT)',
      'cannot rename /f to /x/y: no such file or directory (ENOENT)',
      'cannot rename /f to /d: illegal operation on a directory (EISDIR)',
      'cannot remove /x: no such file or directory (ENOENT)',
      'cannot remove /d: illegal operation on a directory (EISDIR)',
      'cannot sync directory /x: no such file or directory (ENOENT)',
      'cannot make directory /f: file already exists (EEXIST)',
      'cannot make directory /f/g: not a directory (ENOTDIR)',
      'cannot write /f: bad file descriptor (EBADF)',
    ]);
    expect([disk.exists(`${dir}/f/y`), disk.exists(`${dir}/x/y`)]).toEqual([false, false]);
  });
});

async function listenForEcho(
  world: World,
  events: string[],
): Promise<{ readonly address: Address; readonly close: () => Promise<void> }> {
  const listener = await world.network.listen({ host: '127.0.0.1', port: 0 }, (connection) =>
    connection.setHandler({
      data: (chunk) => void connection.write(Buffer.from(chunk)),
      closed: (error) => events.push(`server ${error}`),
    }),
  );
  return { address: listener.address, close: () => listener.close() };
}
