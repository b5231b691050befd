import { Buffer } from 'node:buffer';
import callbackDns from 'node:dns';
import net from 'node:net';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Connection, type ConnectionHandler, type Listener, NetworkError } from '#00-introduction/world.js';
import { REAL_CLOCK } from '#runtime/node/real-clock.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { RealNetwork } from '#runtime/node/real-network.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { hasIpv6, isLinux } from '#tests/harness/platform.node.js';

type LookupCallback = (error: Error | null, addresses: readonly { address: string; family: number }[]) => void;

const entries: string[] = [];
const network = new RealNetwork(new RealLog({ write: (entry) => entries.push(entry) }));
const listeners: Listener[] = [];

afterEach(async () => {
  for (const listener of listeners.splice(0)) await listener.close();
});

async function listen(accept: (connection: Connection) => void, host = '127.0.0.1'): Promise<Listener> {
  const listener = await network.listen({ host, port: 0 }, accept);
  listeners.push(listener);
  return listener;
}

/** A handler that records its callbacks and lets a test wait for them. */
class Recorder implements ConnectionHandler {
  readonly events: string[] = [];
  readonly chunks: Buffer[] = [];
  error: Error | null = null;
  private waiting: { condition: () => boolean; resolve: () => void }[] = [];

  opened(): void {
    this.record('opened');
  }
  data(chunk: Buffer): void {
    this.chunks.push(Buffer.from(chunk));
    this.record('data');
  }
  drained(): void {
    this.record('drained');
  }
  closed(error: Error | null): void {
    this.error = error;
    this.record('closed');
  }
  get text(): string {
    return Buffer.concat(this.chunks).toString();
  }
  get receivedBytes(): number {
    return this.chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  }
  until(condition: () => boolean): Promise<void> {
    if (condition()) return Promise.resolve();
    return new Promise((resolve) => this.waiting.push({ condition, resolve }));
  }
  waitFor(event: string): Promise<void> {
    return this.until(() => this.events.includes(event));
  }
  private record(event: string): void {
    this.events.push(event);
    this.waiting = this.waiting.filter(({ condition, resolve }) => {
      if (!condition()) return true;
      resolve();
      return false;
    });
  }
}

/** Returns both ends of an established connection. */
async function pair(): Promise<{
  client: Connection;
  clientHandler: Recorder;
  server: Connection;
  serverHandler: Recorder;
}> {
  const clientHandler = new Recorder();
  const serverHandler = new Recorder();
  const accepted: Connection[] = [];
  const listener = await listen((connection) => {
    connection.setHandler(serverHandler);
    accepted.push(connection);
    serverHandler.opened();
  });
  const client = network.connect(listener.address, clientHandler);
  expect(clientHandler.events).toEqual([]);
  await Promise.all([clientHandler.waitFor('opened'), serverHandler.waitFor('opened')]);
  return { client, clientHandler, server: accepted[0] as Connection, serverHandler };
}

/**
 * Mocks host name lookups until the test ends. IP addresses, which Node also looks up when it listens, pass through.
 */
function mockLookup(respond: (callback: LookupCallback) => void): void {
  const { lookup } = callbackDns;
  const mock = vi
    .spyOn(callbackDns, 'lookup')
    .mockImplementation(((host: string, ...rest: [unknown, LookupCallback]) =>
      net.isIP(host) ? Reflect.apply(lookup, callbackDns, [host, ...rest]) : respond(rest[1])) as never);
  onTestFinished(() => mock.mockRestore());
}

test('binds the IPv4 address of a dual-stack name, as Java does', async () => {
  // As on a machine whose /etc/hosts lists ::1 before 127.0.0.1 for localhost.
  const addresses = [
    { address: '::1', family: 6 },
    { address: '127.0.0.1', family: 4 },
  ];
  mockLookup((callback) => callback(null, addresses));
  const { address } = await listen((connection) => connection.destroy(), 'localhost');
  expect(address.host).toBe('127.0.0.1');
});

test.skipIf(!isLinux)(
  'looks a name up on every attempt, and eventually connects to each of its addresses',
  async () => {
    let lookups = 0;
    const addresses = ['127.0.0.1', '127.0.0.2', '127.0.0.3'].map((address) => ({ address, family: 4 }));
    const lookup = vi.spyOn(callbackDns, 'lookup').mockImplementation(((
      _: string,
      __: unknown,
      callback: LookupCallback,
    ) => {
      lookups++;
      callback(null, [...addresses, { address: '::1', family: 6 }]);
    }) as never);
    onTestFinished(() => lookup.mockRestore());
    const reached = new Set<string>();
    const listener = await listen((connection) => {
      reached.add(connection.local.host);
      connection.destroy();
    }, '');
    let attempts = 0;
    while (reached.size < addresses.length) {
      attempts++;
      const recorder = new Recorder();
      network.connect({ host: 'three.test', port: listener.address.port }, recorder);
      await recorder.waitFor('closed');
    }
    expect([...reached].sort()).toEqual(addresses.map(({ address }) => address));
    expect(lookups).toBe(attempts);
  },
);

test('a name that has been resolved once can be listened on and connected to while DNS fails or hangs', async () => {
  let respond = (callback: LookupCallback): void => callback(null, [{ address: '127.0.0.1', family: 4 }]);
  mockLookup((callback) => respond(callback));
  await listen(() => {}, 'zoo1.test');
  const hanging: LookupCallback[] = [];
  onTestFinished(() => hanging.pop()?.(new Error('timed out'), []));
  for (respond of [
    (callback: LookupCallback) => callback(new Error('no resolver'), []),
    (callback: LookupCallback) => void hanging.push(callback),
  ]) {
    const { address } = await listen((connection) => connection.destroy(), 'zoo1.test');
    const recorder = new Recorder();
    network.connect({ host: 'zoo1.test', port: address.port }, recorder);
    await recorder.waitFor('closed');
    expect(recorder.events).toEqual(['opened', 'closed']);
  }
  expect(hanging).toHaveLength(1);
});

test('aborts an attempt on a last known address when a slow lookup shows that the host has moved', async () => {
  const callbacks: LookupCallback[] = [];
  mockLookup((callback) => {
    if (callbacks.push(callback) === 1) callback(null, [{ address: '127.0.0.1', family: 4 }]);
  });
  const { address } = await listen((connection) => connection.destroy(), 'moved.test');
  class SlowNetwork extends RealNetwork {
    // DNS answers after the socket has been given the old address, and before its handshake is complete.
    protected override dial(target: net.TcpNetConnectOpts): net.Socket {
      return super.dial(target).once('lookup', () => callbacks[1]?.(null, [{ address: '127.0.0.2', family: 4 }]));
    }
  }
  const recorder = new Recorder();
  new SlowNetwork(SILENT_LOG).connect({ host: 'moved.test', port: address.port }, recorder);
  await recorder.waitFor('closed');
  expect(recorder.error).toMatchObject({ code: 'EHOSTMOVED' });
});

test('listening on an unknown host name fails', async () => {
  const code = 'ENOTFOUND';
  mockLookup((callback) => callback(Object.assign(new Error('unknown host'), { code }), []));
  await expect(listen(() => {}, 'no-such-machine.invalid')).rejects.toMatchObject({ name: 'NetworkError', code });
});

describe('a connection', () => {
  test('carries data in both directions, and reports the close last and exactly once on each side', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    expect(client.write(Buffer.from('ping'))).toBe(true);
    await serverHandler.until(() => serverHandler.text === 'ping');
    server.write(Buffer.from('pong'));
    await clientHandler.until(() => clientHandler.text === 'pong');
    client.end();
    await Promise.all([clientHandler.waitFor('closed'), serverHandler.waitFor('closed')]);
    expect(clientHandler.events).toEqual(['opened', 'data', 'closed']);
    expect(serverHandler.events).toEqual(['opened', 'data', 'closed']);
    expect([clientHandler.error, serverHandler.error]).toEqual([null, null]);
  });

  test('reports its local and remote addresses', async () => {
    const { client, server } = await pair();
    expect(client.remote).toEqual(server.local);
    expect(client.local).toEqual(server.remote);
    expect(server.remote.host).toBe('127.0.0.1');
    client.destroy();
    server.destroy();
    expect(server.remote.host).toBe('127.0.0.1');
  });

  test('`end` flushes pending writes of any size', async () => {
    const { client, server, serverHandler, clientHandler } = await pair();
    server.pause();
    const bytes = Buffer.alloc(8 << 20, 7);
    expect(client.write(bytes)).toBe(false);
    client.end();
    expect(client.write(Buffer.from('too late'))).toBe(true);
    server.resume();
    await Promise.all([serverHandler.waitFor('closed'), clientHandler.waitFor('closed')]);
    expect(serverHandler.receivedBytes).toBe(bytes.length);
    expect([clientHandler.error, serverHandler.error]).toEqual([null, null]);
  });

  test('`destroy` closes immediately, and only `closed` is called afterward', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    server.write(Buffer.from('on its way'));
    client.destroy();
    client.destroy();
    expect(client.write(Buffer.from('gone'))).toBe(true);
    expect(client.unsentBytes).toBe(0);
    expect(clientHandler.events).toEqual(['opened']);
    await Promise.all([clientHandler.waitFor('closed'), serverHandler.waitFor('closed')]);
    expect(clientHandler.events).toEqual(['opened', 'closed']);
    expect(clientHandler.error).toBeNull();
  });

  test('buffers writes while the peer does not read, and reports when they have drained', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    server.pause();
    const bytes = Buffer.alloc(8 << 20, 1);
    expect(client.write(bytes)).toBe(false);
    expect(client.unsentBytes).toBe(bytes.length);
    expect(client.write(Buffer.from('x'))).toBe(false);
    expect(client.unsentBytes).toBe(bytes.length + 1);
    server.resume();
    await clientHandler.waitFor('drained');
    expect(client.unsentBytes).toBe(0);
    await serverHandler.until(() => serverHandler.receivedBytes === bytes.length + 1);
    expect(client.write(Buffer.from('y'))).toBe(true);
    await serverHandler.until(() => serverHandler.receivedBytes === bytes.length + 2);
    expect(clientHandler.events).toEqual(['opened', 'drained']);
    client.destroy();
  });

  test('lets the caller reuse a buffer after `write` returns true', async () => {
    const { client, serverHandler } = await pair();
    const memory = Buffer.alloc(1);
    for (let i = 0; i < 100; i++) {
      memory[0] = i;
      expect(client.write(memory)).toBe(true);
    }
    await serverHandler.until(() => serverHandler.receivedBytes === 100);
    expect([...Buffer.concat(serverHandler.chunks)]).toEqual(Array.from({ length: 100 }, (_, i) => i));
    client.destroy();
  });

  test('closes with an error when the peer resets it', async () => {
    const serverHandler = new Recorder();
    const listener = await listen((connection) => connection.setHandler(serverHandler));
    const socket = net.connect(listener.address.port, '127.0.0.1');
    socket.write('x');
    await serverHandler.waitFor('data');
    socket.resetAndDestroy();
    await serverHandler.waitFor('closed');
    expect(serverHandler.error).toBeInstanceOf(NetworkError);
    expect(serverHandler.error).toMatchObject({ code: 'ECONNRESET' });
    expect(serverHandler.error?.message).toMatch(/^lost the connection to 127\.0\.0\.1:\d+: connection reset by peer/);
  });

  test('replies to a peer that has half-closed, then closes', async () => {
    const serverHandler = new Recorder();
    const listener = await listen((connection) => {
      connection.setHandler({
        data: (chunk) => {
          serverHandler.data(chunk);
          connection.write(Buffer.from('answer'));
        },
        closed: (error) => serverHandler.closed(error),
      });
    });
    const socket = net.connect({ port: listener.address.port, host: '127.0.0.1', allowHalfOpen: true });
    socket.end('question');
    const chunks: Buffer[] = [];
    for await (const chunk of socket) chunks.push(chunk as Buffer);
    expect(Buffer.concat(chunks).toString()).toBe('answer');
    await serverHandler.waitFor('closed');
    expect(serverHandler.error).toBeNull();
  });
});

test('an ended connection waits for the peer to close, up to the linger timeout', async () => {
  const timeouts = vi.spyOn(REAL_CLOCK, 'schedule');
  const serverHandler = new Recorder();
  const listener = await listen((connection) => {
    connection.setHandler(serverHandler);
    connection.end();
    connection.pause();
  });
  const socket = net.connect({ port: listener.address.port, host: '127.0.0.1', allowHalfOpen: true });
  await new Promise((resolve) => socket.once('end', resolve).resume());
  socket.write('not handed on');
  const lingering = (): (() => void) | undefined => timeouts.mock.calls.find(([delayMs]) => delayMs === 2000)?.[1];
  while (lingering() === undefined) await new Promise((resolve) => setImmediate(resolve));
  expect(serverHandler.events).toEqual([]);
  lingering()?.();
  timeouts.mockRestore();
  await serverHandler.waitFor('closed');
  expect([serverHandler.events, serverHandler.error]).toEqual([['closed'], null]);
  socket.destroy();
});

describe('connecting', () => {
  test('to a closed port is refused asynchronously', async () => {
    const listener = await network.listen({ host: '127.0.0.1', port: 0 }, () => {});
    await listener.close();
    const recorder = new Recorder();
    const connection = network.connect(listener.address, recorder);
    expect(connection.remote).toEqual(listener.address);
    expect(recorder.events).toEqual([]);
    await recorder.waitFor('closed');
    expect(recorder.events).toEqual(['closed']);
    expect(recorder.error).toMatchObject({ name: 'NetworkError', code: 'ECONNREFUSED' });
    expect(recorder.error?.message).toMatch(
      /^cannot connect to 127\.0\.0\.1:\d+: connection refused; no server is listening/,
    );
  });

  test('to an invalid port fails asynchronously', async () => {
    const recorder = new Recorder();
    network.connect({ host: '127.0.0.1', port: 70_000 }, recorder);
    expect(recorder.events).toEqual([]);
    await recorder.waitFor('closed');
    expect(recorder.error).toMatchObject({ code: 'ERR_SOCKET_BAD_PORT' });
  });

  test('does not call `opened` if the connection has already been ended', async () => {
    const serverHandler = new Recorder();
    const clientHandler = new Recorder();
    const listener = await listen((connection) => connection.setHandler(serverHandler));
    network.connect(listener.address, clientHandler).end();
    await Promise.all([clientHandler.waitFor('closed'), serverHandler.waitFor('closed')]);
    expect([clientHandler.events, serverHandler.events]).toEqual([['closed'], ['closed']]);
    expect([clientHandler.error, serverHandler.error]).toEqual([null, null]);
  });

  test('can be aborted before the connection is established', async () => {
    const listener = await listen((connection) => connection.setHandler(new Recorder()));
    const recorder = new Recorder();
    network.connect(listener.address, recorder).destroy();
    await recorder.waitFor('closed');
    expect(recorder.events).toEqual(['closed']);
    expect(recorder.error).toBeNull();
  });

  test('buffers writes until the connection is established', async () => {
    const serverHandler = new Recorder();
    const listener = await listen((connection) => connection.setHandler(serverHandler));
    const connection = network.connect(listener.address, new Recorder());
    expect(connection.write(Buffer.from('early'))).toBe(false);
    await serverHandler.until(() => serverHandler.text === 'early');
    connection.destroy();
  });
});

describe('listening', () => {
  test('on a port that is in use fails with EADDRINUSE', async () => {
    const listener = await listen(() => {});
    const secondListen = network.listen(listener.address, () => {});
    await expect(secondListen).rejects.toBeInstanceOf(NetworkError);
    await expect(secondListen).rejects.toMatchObject({ code: 'EADDRINUSE' });
    await expect(secondListen).rejects.toThrow(/^cannot listen on 127\.0\.0\.1:\d+: address already in use/);
  });

  test('stops without closing established connections, and releases the port', async () => {
    const { client, server, clientHandler } = await pair();
    const [listener] = listeners;
    await listener?.close();
    const secondListen = await network.listen(listener?.address ?? { host: '', port: 0 }, () => {});
    await secondListen.close();
    await secondListen.close();
    server.write(Buffer.from('still here'));
    await clientHandler.until(() => clientHandler.text === 'still here');
    client.destroy();
  });

  test('passes the backlog to the operating system', async () => {
    const listening = vi.spyOn(net.Server.prototype, 'listen');
    listeners.push(await network.listen({ host: '127.0.0.1', port: 0 }, () => {}, 3));
    expect(listening).toHaveBeenCalledWith({ host: '127.0.0.1', port: 0, backlog: 3 });
    listening.mockRestore();
  });

  test.runIf(hasIpv6)('on localhost accepts both loopback addresses, and needs and releases both', async () => {
    const remotes: string[] = [];
    const listener = await listen((connection) => {
      remotes.push(connection.remote.host);
      connection.destroy();
    }, 'localhost');
    const { port } = listener.address;
    for (const host of ['127.0.0.1', '::1']) {
      const recorder = new Recorder();
      network.connect({ host, port }, recorder);
      await recorder.waitFor('closed');
    }
    expect(remotes).toEqual(['127.0.0.1', '::1']);
    await listener.close();
    listeners.push(await network.listen({ host: '::1', port }, () => {}));
    await expect(network.listen({ host: 'localhost', port }, () => {})).rejects.toMatchObject({ code: 'EADDRINUSE' });
    listeners.push(await network.listen({ host: '127.0.0.1', port }, () => {}));
  });

  test.each([
    ['the machine has no IPv6', 'EADDRNOTAVAIL'],
    ['the first free port is taken on ::1', 'EADDRINUSE'],
  ])('on localhost starts although %s', async (_description, code) => {
    const original = net.Server.prototype.listen;
    using _listening = vi
      .spyOn(net.Server.prototype, 'listen')
      .mockImplementationOnce(original)
      .mockImplementationOnce(function (this: net.Server) {
        queueMicrotask(() => this.emit('error', Object.assign(new Error(code), { code })));
        return this;
      });
    const accept = vi.fn((connection: Connection) => connection.destroy());
    const listener = await listen(accept, 'localhost');
    const recorder = new Recorder();
    network.connect(listener.address, recorder);
    await recorder.waitFor('closed');
    expect(accept).toHaveBeenCalledOnce();
  });

  test('on all addresses reports an IPv4 peer as IPv4, and accepts IPv6 if it is available', async () => {
    const remotes: string[] = [];
    const listener = await listen((connection) => {
      remotes.push(connection.remote.host);
      connection.destroy();
    }, '');
    for (const host of hasIpv6 ? ['127.0.0.1', '::1'] : ['127.0.0.1']) {
      const recorder = new Recorder();
      network.connect({ host, port: listener.address.port }, recorder);
      await recorder.waitFor('closed');
      expect(remotes.pop()).toBe(host);
    }
  });
});
