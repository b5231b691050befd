import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, test } from 'vitest';
import type { Connection, ConnectionHandler } from '#00-introduction/world.js';
import { IDEAL_NETWORK, type NetworkConditions } from '#simulator/world/network/network-conditions.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

let simulation: Simulation;
let events: SimulationEvent[];

beforeEach(() => reset(1));

function reset(seed: number, conditions: Partial<NetworkConditions> = {}): void {
  simulation = new Simulation({ seed });
  Object.assign(simulation.network.conditions, IDEAL_NETWORK, conditions);
  events = [];
  simulation.onEvent((event) => events.push(event));
}

/** A handler that records each callback with its simulated time. */
class Recorder implements ConnectionHandler {
  readonly calls: string[] = [];
  readonly chunks: Buffer[] = [];
  error: Error | null = null;
  opened(): void {
    this.record('opened');
  }
  data(chunk: Buffer): void {
    this.chunks.push(Buffer.from(chunk));
    this.record(`data ${chunk.length}`);
  }
  drained(): void {
    this.record('drained');
  }
  closed(error: Error | null): void {
    this.error = error;
    this.record('closed');
  }
  get text(): string {
    return Buffer.concat(this.chunks).toString('latin1');
  }
  get kinds(): string[] {
    return this.calls.map((line) => line.replace(/^[^ ]+ /, '').replace(/ .*/, ''));
  }
  private record(description: string): void {
    this.calls.push(`${simulation.nowMs} ${description}`);
  }
}

interface Pair {
  readonly client: Connection;
  readonly clientHandler: Recorder;
  readonly server: Connection;
  readonly serverHandler: Recorder;
}

/** Returns both ends of a connection from the machine `client` to the machine `server`. */
async function pair(): Promise<Pair> {
  const clientHandler = new Recorder();
  const serverHandler = new Recorder();
  const accepted: Connection[] = [];
  await simulation.machine('server').world.network.listen({ host: '', port: 2181 }, (connection) => {
    accepted.push(connection);
    connection.setHandler(serverHandler);
  });
  const client = simulation.machine('client').world.network.connect({ host: 'server', port: 2181 }, clientHandler);
  await simulation.runUntil(() => clientHandler.kinds.includes('opened'));
  return { client, clientHandler, server: accepted[0] as Connection, serverHandler };
}

/** Returns the byte sequence 0, 1, 2, …, which repeats every 251 bytes. */
function pattern(length: number): Buffer {
  return Buffer.from(Array.from({ length }, (_, i) => i % 251));
}

describe('a connection', () => {
  test('is accepted after one hop and open after a round trip, and each message takes one hop', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    client.write(Buffer.from('ping'));
    await simulation.runFor(1);
    server.write(Buffer.from('pong'));
    await simulation.runFor(10);
    client.end();
    await simulation.runFor(10);
    expect(clientHandler.calls).toEqual(['2 opened', '4 data 4', '13 closed']);
    expect(serverHandler.calls).toEqual(['3 data 4', '14 closed']);
    expect([serverHandler.text, clientHandler.text, serverHandler.error, clientHandler.error]).toEqual([
      'ping',
      'pong',
      null,
      null,
    ]);
    const kinds = events.map((event) => event.kind);
    expect(kinds).toEqual(['listen', 'connect', 'open', 'send', 'data', 'send', 'data', 'close', 'close']);
    expect(events[4]).toEqual({
      atMs: 3,
      kind: 'data',
      connection: 1,
      from: 'client',
      to: 'server',
      bytes: Buffer.from('ping'),
    });
  });

  test('uses machine names as its addresses', async () => {
    const { client, server } = await pair();
    expect(client.remote).toEqual({ host: 'server', port: 2181 });
    expect(server.local).toEqual(client.remote);
    expect(server.remote).toEqual(client.local);
    expect(server.remote.host).toBe('client');
  });

  test('can reach the local machine by any of its names', async () => {
    const { network } = simulation.machine('a').world;
    const serverHandler = new Recorder();
    const listener = await network.listen({ host: '127.0.0.1', port: 0 }, (connection) =>
      connection.setHandler(serverHandler),
    );
    for (const host of ['localhost', '127.0.0.1', '::1', 'a']) {
      network.connect({ host, port: listener.address.port }, new Recorder()).write(Buffer.from(`${host} `));
    }
    await simulation.runFor(10);
    expect(serverHandler.text.split(' ').sort()).toEqual(['', '127.0.0.1', '::1', 'a', 'localhost']);
  });

  test('to a closed port is refused asynchronously', async () => {
    const recorder = new Recorder();
    simulation.machine('server');
    simulation.machine('client').world.network.connect({ host: 'server', port: 1 }, recorder);
    expect(recorder.calls).toEqual([]);
    await simulation.runFor(10);
    expect(recorder.calls).toEqual(['2 closed']);
    expect(recorder.error).toMatchObject({ name: 'NetworkError', code: 'ECONNREFUSED' });
    expect(recorder.error?.message).toContain('cannot connect to server:1: connection refused');
    expect(events.map(({ kind }) => kind)).toEqual(['connect', 'refused', 'close']);
  });

  test('to a machine that does not exist fails', async () => {
    const recorder = new Recorder();
    simulation.machine('client').world.network.connect({ host: 'nowhere', port: 1 }, recorder);
    await simulation.runFor(10);
    expect(recorder.error).toMatchObject({ code: 'ENOTFOUND' });
  });

  test('to a listening port is refused according to refuseProbability', async () => {
    await pair();
    simulation.network.conditions.refuseProbability = 1;
    const recorder = new Recorder();
    simulation.machine('client').world.network.connect({ host: 'server', port: 2181 }, recorder);
    await simulation.runFor(10);
    expect(recorder.error).toMatchObject({ code: 'ECONNREFUSED' });
  });

  test('delivers data written before it was established, but not data written after `end`', async () => {
    const serverHandler = new Recorder();
    const clientHandler = new Recorder();
    await simulation.machine('server').world.network.listen({ host: '', port: 1 }, (c) => c.setHandler(serverHandler));
    const client = simulation.machine('client').world.network.connect({ host: 'server', port: 1 }, clientHandler);
    expect(client.write(Buffer.from('early'))).toBe(false);
    expect(client.unsentBytes).toBe(5);
    client.end();
    expect(client.write(Buffer.from('late'))).toBe(true);
    await simulation.runFor(20);
    expect([serverHandler.text, serverHandler.kinds, clientHandler.kinds]).toEqual([
      'early',
      ['data', 'closed'],
      ['closed'],
    ]);
  });

  test('that is ended before it is established, with no data, closes cleanly', async () => {
    const serverHandler = new Recorder();
    const clientHandler = new Recorder();
    await simulation.machine('server').world.network.listen({ host: '', port: 1 }, (c) => c.setHandler(serverHandler));
    simulation.machine('client').world.network.connect({ host: 'server', port: 1 }, clientHandler).end();
    await simulation.runFor(20);
    expect([serverHandler.kinds, clientHandler.kinds, serverHandler.error]).toEqual([['closed'], ['closed'], null]);
  });

  test('that is destroyed before it is established closes without an error', async () => {
    const clientHandler = new Recorder();
    await simulation.machine('server').world.network.listen({ host: '', port: 1 }, () => {
      throw new Error('accepted');
    });
    simulation.machine('client').world.network.connect({ host: 'server', port: 1 }, clientHandler).destroy();
    expect(clientHandler.calls).toEqual([]);
    await simulation.runFor(20);
    expect([clientHandler.calls, clientHandler.error]).toEqual([['0 closed'], null]);
    expect(events.map(({ kind }) => kind)).toEqual(['listen', 'connect', 'close']);
  });

  test('calls only `closed` after `destroy`, and the peer still receives what was already sent', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    server.write(Buffer.from('on its way'));
    client.write(Buffer.from('sent'));
    client.destroy();
    await simulation.runFor(20);
    expect(clientHandler.kinds).toEqual(['opened', 'closed']);
    expect(serverHandler.text).toBe('sent');
    expect(serverHandler.kinds).toEqual(['data', 'closed']);
  });

  test('that is destroyed with unread data resets the peer', async () => {
    const { client, server, serverHandler } = await pair();
    client.pause();
    server.write(Buffer.from('unread'));
    await simulation.runFor(5);
    client.destroy();
    await simulation.runFor(5);
    expect(serverHandler.error).toMatchObject({ code: 'ECONNRESET' });
  });

  test('that was destroyed resets a peer that keeps writing', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      reset(seed, { latencyMs: [1, 5] });
      const { client, server, serverHandler } = await pair();
      client.destroy();
      server.write(Buffer.alloc(100_000));
      await simulation.runFor(50);
      expect(serverHandler.kinds).toEqual(['closed']);
      expect(serverHandler.error).toMatchObject({ code: 'ECONNRESET' });
      expect(server.unsentBytes).toBe(0);
    }
  });

  test('that was ended discards further data from the peer', async () => {
    const { client, server, serverHandler, clientHandler } = await pair();
    server.write(Buffer.alloc(100_000));
    client.end();
    await simulation.runFor(50);
    expect([serverHandler.kinds, serverHandler.error]).toEqual([['closed'], null]);
    expect([clientHandler.kinds, clientHandler.error]).toEqual([['opened', 'closed'], null]);
  });

  test('that was ended with unsent data keeps reading, so it does not block the peer', async () => {
    const { client, server, clientHandler } = await pair();
    client.pause();
    server.pause();
    client.write(pattern(100_000));
    server.write(pattern(100_000));
    await simulation.runFor(50);
    server.end();
    await simulation.runFor(50);
    expect(clientHandler.kinds).toEqual(['opened', 'drained']);
  });

  test('must be given a handler when accepted, unless it is closed immediately', async () => {
    const { network } = simulation.machine('server').world;
    await network.listen({ host: '', port: 1 }, (connection) => connection.destroy());
    await network.listen({ host: '', port: 2 }, () => {});
    const recorder = new Recorder();
    simulation.machine('client').world.network.connect({ host: 'server', port: 1 }, recorder);
    await simulation.runFor(10);
    expect(recorder.kinds).toEqual(['opened', 'closed']);
    simulation.machine('client').world.network.connect({ host: 'server', port: 2 }, new Recorder());
    await expect(simulation.runFor(10)).rejects.toThrow('accepted-connection-has-a-handler');
  });
});

describe('listening', () => {
  test("fails on a port that is in use, and on another machine's address", async () => {
    const { network } = simulation.machine('a').world;
    simulation.machine('b');
    const listener = await network.listen({ host: '::', port: 5 }, () => {});
    expect(listener.address).toEqual({ host: 'a', port: 5 });
    await expect(network.listen({ host: 'a', port: 5 }, () => {})).rejects.toMatchObject({ code: 'EADDRINUSE' });
    await expect(network.listen({ host: 'b', port: 6 }, () => {})).rejects.toMatchObject({ code: 'EADDRNOTAVAIL' });
    expect(events.filter(({ kind }) => kind === 'bind-failure')).toMatchObject([
      { machine: 'a', port: 5 },
      { machine: 'a', port: 6 },
    ]);
    await listener.close();
    await (await network.listen({ host: 'a', port: 5 }, () => {})).close();
  });

  test('on port 0 picks a free port each time', async () => {
    const { network } = simulation.machine('a').world;
    const ports = new Set<number>();
    for (let i = 0; i < 5; i++) ports.add((await network.listen({ host: '', port: 0 }, () => {})).address.port);
    expect(ports.size).toBe(5);
  });

  test('stops without closing accepted connections', async () => {
    const { network } = simulation.machine('a').world;
    const serverHandler = new Recorder();
    const listener = await network.listen({ host: '', port: 5 }, (connection) => connection.setHandler(serverHandler));
    const client = network.connect({ host: 'a', port: 5 }, new Recorder());
    await simulation.runFor(10);
    await listener.close();
    client.write(Buffer.from('still here'));
    const refused = new Recorder();
    network.connect({ host: 'a', port: 5 }, refused);
    await simulation.runFor(10);
    expect(serverHandler.text).toBe('still here');
    expect(refused.error).toMatchObject({ code: 'ECONNREFUSED' });
  });
});

describe('chunks', () => {
  /** Sends 2,000 bytes in small writes, and returns the sizes of the chunks that arrive. */
  async function sizesOf(conditions: Partial<NetworkConditions>): Promise<number[]> {
    reset(5, conditions);
    const { client, serverHandler } = await pair();
    const bytes = pattern(2000);
    for (let at = 0; at < bytes.length; at += 20) client.write(bytes.subarray(at, at + 20));
    await simulation.runFor(1000);
    expect(Buffer.concat(serverHandler.chunks).equals(bytes)).toBe(true);
    return serverHandler.chunks.map((chunk) => chunk.length);
  }

  test('match the writes on an ideal network', async () => {
    expect(await sizesOf({})).toEqual(Array.from({ length: 100 }, () => 20));
  });

  test('can be split at random offsets', async () => {
    const sizes = await sizesOf({ splitProbability: 1 });
    expect(sizes).toHaveLength(200);
    expect(new Set(sizes).size).toBeGreaterThan(10);
  });

  test('can be single bytes', async () => {
    expect(await sizesOf({ singleByteProbability: 1 })).toEqual(Array.from({ length: 2000 }, () => 1));
  });

  test('can be coalesced', async () => {
    const sizes = await sizesOf({ coalesceProbability: 0.9 });
    expect(sizes.length).toBeLessThan(50);
    expect(Math.max(...sizes)).toBeGreaterThan(100);
  });

  test('arrive in order regardless of their latency', async () => {
    await sizesOf({
      latencyMs: [0, 50],
      slowProbability: 0.2,
      splitProbability: 0.5,
      coalesceProbability: 0.5,
      deferWriteProbability: 0.5,
    });
  });

  test('are delayed by a latency spike', async () => {
    reset(1, { slowProbability: 1, slowMs: [500, 600] });
    const { client, serverHandler } = await pair();
    const sentAtMs = simulation.nowMs;
    client.write(Buffer.from('x'));
    await simulation.runUntil(() => serverHandler.text === 'x');
    expect(simulation.nowMs - sentAtMs).toBeGreaterThanOrEqual(501);
  });

  test('are overwritten after the `data` callback returns', async () => {
    const { client, server } = await pair();
    const retained: Buffer[] = [];
    const other = simulation.machine('server').world.network;
    await other.listen({ host: '', port: 9 }, (connection) =>
      connection.setHandler({ data: (chunk) => void retained.push(chunk), closed: () => {} }),
    );
    simulation
      .machine('client')
      .world.network.connect({ host: 'server', port: 9 }, new Recorder())
      .write(Buffer.from('abc'));
    await simulation.runFor(10);
    expect(retained.map((chunk) => chunk.toString('hex'))).toEqual(['dbdbdb']);
    client.destroy();
    server.destroy();
  });

  test('use the latency configured for their direction of the link', async () => {
    const { client, server, serverHandler, clientHandler } = await pair();
    simulation.network.setLatency('client', 'server', [30, 30]);
    const startMs = simulation.nowMs;
    client.write(Buffer.from('x'));
    server.write(Buffer.from('y'));
    await simulation.runFor(100);
    expect(serverHandler.calls).toEqual([`${startMs + 30} data 1`]);
    expect(clientHandler.calls[1]).toBe(`${startMs + 1} data 1`);
  });
});

describe('buffer ownership and flow control', () => {
  test('a buffer may be reused after `write` returns true, and reuse after false corrupts the data', async () => {
    reset(1, { deferWriteProbability: 0.5 });
    const { client, serverHandler } = await pair();
    const memory = Buffer.alloc(1);
    const results: boolean[] = [];
    for (let i = 0; i < 40; i++) {
      memory[0] = i;
      results.push(client.write(memory));
      await simulation.runFor(i % 4 === 0 ? 10 : 0);
    }
    memory[0] = 99;
    await simulation.runFor(100);
    const arrived = [...Buffer.concat(serverHandler.chunks)];
    expect(new Set(results).size).toBe(2);
    results.forEach((wasAccepted, i) => {
      if (wasAccepted) expect(arrived[i]).toBe(i);
    });
    expect(arrived.filter((byte, i) => byte !== i).length).toBeGreaterThan(0);
  });

  test('deferred writes are flushed, and then `drained` is called', async () => {
    reset(1, { deferWriteProbability: 1 });
    const { client, clientHandler, serverHandler } = await pair();
    expect(client.write(Buffer.from('abc'))).toBe(false);
    expect(client.write(Buffer.from('def'))).toBe(false);
    expect(client.unsentBytes).toBe(6);
    await simulation.runFor(10);
    expect([client.unsentBytes, serverHandler.text, clientHandler.kinds]).toEqual([0, 'abcdef', ['opened', 'drained']]);
  });

  test('a paused reader makes the writer buffer everything beyond the window', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    server.pause();
    const bytes = pattern(200_000);
    for (let at = 0; at < bytes.length; at += 20_000) client.write(bytes.subarray(at, at + 20_000));
    await simulation.runFor(100);
    expect(serverHandler.kinds).toEqual([]);
    expect(client.unsentBytes).toBe(200_000 - 65_536);
    server.resume();
    await simulation.runFor(100);
    expect(client.unsentBytes).toBe(0);
    expect(clientHandler.kinds).toEqual(['opened', 'drained']);
    expect(Buffer.concat(serverHandler.chunks).equals(bytes)).toBe(true);
  });

  test.each(['socket', 'process'])('a paused %s gets its backlog in one chunk', async (paused) => {
    reset(1, { coalesceProbability: 0 });
    const { client, server, serverHandler } = await pair();
    if (paused === 'socket') server.pause();
    else simulation.machine('server').freeze(50);
    for (const text of ['a', 'b', 'c']) client.write(Buffer.from(text));
    await simulation.runFor(50);
    server.resume();
    await simulation.runFor(10);
    expect(serverHandler.chunks.map(String)).toEqual(['abc']);
  });

  test('a reader may pause and resume inside `data`', async () => {
    reset(4, { splitProbability: 1, latencyMs: [0, 1] });
    const chunks: Buffer[] = [];
    const { clock, network } = simulation.machine('server').world;
    await network.listen({ host: '', port: 1 }, (connection) =>
      connection.setHandler({
        data: (chunk) => {
          chunks.push(Buffer.from(chunk));
          connection.pause();
          clock.schedule(3, () => connection.resume());
        },
        closed: () => {},
      }),
    );
    const client = simulation.machine('client').world.network.connect({ host: 'server', port: 1 }, new Recorder());
    for (let i = 0; i < 20; i++) client.write(pattern(10_000));
    client.end();
    await simulation.runUntilIdle();
    expect(Buffer.concat(chunks)).toHaveLength(200_000);
    expect(simulation.nowMs).toBeGreaterThan(3 * chunks.length);
  });

  test('`end` flushes all data even if the window is full', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    server.pause();
    client.write(pattern(150_000));
    client.end();
    await simulation.runFor(100);
    expect(clientHandler.kinds).toEqual(['opened']);
    server.resume();
    await simulation.runFor(100);
    expect(serverHandler.chunks.reduce((sum, chunk) => sum + chunk.length, 0)).toBe(150_000);
    expect([clientHandler.kinds.at(-1), serverHandler.kinds.at(-1)]).toEqual(['closed', 'closed']);
  });
});

describe('connection resets', () => {
  test('close both ends once with an error, and deliver only a prefix of the in-flight data', async () => {
    const lengths = new Set<number>();
    for (let seed = 1; seed <= 30; seed++) {
      reset(seed);
      const { client, clientHandler, serverHandler } = await pair();
      for (let i = 0; i < 10; i++) client.write(Buffer.from([i]));
      simulation.network.breakConnections('server', 'client');
      simulation.network.breakConnections('server', 'client');
      client.write(Buffer.from('lost'));
      await simulation.runFor(100);
      for (const recorder of [clientHandler, serverHandler]) {
        expect(recorder.kinds.filter((kind) => kind === 'closed')).toHaveLength(1);
        expect(recorder.kinds.at(-1)).toBe('closed');
        expect(recorder.error).toMatchObject({ code: 'ECONNRESET' });
      }
      const arrived = [...Buffer.concat(serverHandler.chunks)];
      expect(arrived).toEqual(Array.from({ length: arrived.length }, (_, i) => i));
      expect(arrived.length).toBeLessThanOrEqual(10);
      lengths.add(arrived.length);
      expect(events.filter(({ kind }) => kind === 'break')).toHaveLength(1);
    }
    expect(lengths.size).toBeGreaterThan(4);
  });

  test.each(['resumes', 'writes'])('are reported to a paused reader only when it %s', async (action) => {
    for (let seed = 1; seed <= 20; seed++) {
      reset(seed);
      const { client, server, serverHandler } = await pair();
      server.pause();
      for (let i = 0; i < 5; i++) client.write(Buffer.from('unread'));
      await simulation.runFor(10);
      simulation.network.breakConnections('client', 'server');
      await simulation.runFor(10);
      expect(serverHandler.kinds).toEqual([]);
      if (action === 'resumes') server.resume();
      else server.write(Buffer.from('in vain'));
      await simulation.runFor(10);
      expect(serverHandler.error).toMatchObject({ code: 'ECONNRESET' });
    }
  });

  test('during the handshake do not reach the listener', async () => {
    const recorder = new Recorder();
    await simulation.machine('server').world.network.listen({ host: '', port: 1 }, () => {
      throw new Error('accepted');
    });
    simulation.machine('client').world.network.connect({ host: 'server', port: 1 }, recorder);
    simulation.network.breakConnections('client', 'server');
    await simulation.runFor(10);
    expect(recorder.kinds).toEqual(['closed']);
    expect(recorder.error).toMatchObject({ code: 'ECONNRESET' });
    expect(simulation.isIdle).toBe(true);
  });

  test('occur at random according to resetProbability', async () => {
    reset(1, { resetProbability: 0.1 });
    const { client, clientHandler, serverHandler } = await pair();
    const keepWriting = (): void => {
      client.write(Buffer.from('x'));
      simulation.schedule(1, keepWriting);
    };
    keepWriting();
    await simulation.runUntil(() => clientHandler.kinds.includes('closed') && serverHandler.kinds.includes('closed'));
    expect(serverHandler.error).toMatchObject({ code: 'ECONNRESET' });
  });

  test('never leave a gap: nothing arrives after a lost chunk, and the close reports an error', async () => {
    let losses = 0;
    for (let seed = 1; seed <= 60; seed++) {
      reset(seed, { resetProbability: 0.1, latencyMs: [0.1, 2] });
      const { client, clientHandler, server, serverHandler } = await pair();
      for (let i = 0; i < 20; i++) {
        client.write(Buffer.from([i]));
        server.write(Buffer.from([i]));
      }
      // A side that has ended the connection ignores further input, so only its peer is checked.
      if (seed % 2 === 0) client.end();
      await simulation.runFor(100);
      for (const recorder of seed % 2 === 0 ? [serverHandler] : [clientHandler, serverHandler]) {
        const arrived = [...Buffer.concat(recorder.chunks)];
        expect(arrived).toEqual(Array.from({ length: arrived.length }, (_, i) => i));
        if (arrived.length === 20) continue;
        losses++;
        expect(recorder.error).toMatchObject({ code: 'ECONNRESET' });
      }
    }
    expect(losses).toBeGreaterThan(30);
  });
});

describe('a partition', () => {
  test('blocks data in both directions until it is healed', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    client.write(Buffer.from('before '));
    simulation.network.partition('client', 'server');
    client.write(Buffer.from('during'));
    server.write(Buffer.from('back'));
    await simulation.runFor(60_000);
    expect([serverHandler.text, clientHandler.text]).toEqual(['', '']);
    simulation.network.heal();
    await simulation.runFor(10);
    expect([serverHandler.text, clientHandler.text]).toEqual(['before during', 'back']);
    const faultEvents = events.filter(({ kind }) => kind === 'partition' || kind === 'heal');
    expect(faultEvents.map(({ kind }) => kind)).toEqual(['partition', 'partition', 'heal', 'heal']);
  });

  test('that is one-way does not block the other direction', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    simulation.network.partitionOneWay('client', 'server');
    client.write(Buffer.from('held'));
    server.write(Buffer.from('passes'));
    await simulation.runFor(100);
    expect([serverHandler.text, clientHandler.text]).toEqual(['', 'passes']);
  });

  test('blocks a new connection, which opens once the partition is healed', async () => {
    await pair();
    simulation.network.isolate('server');
    const recorder = new Recorder();
    simulation.machine('client').world.network.connect({ host: 'server', port: 2181 }, recorder);
    await simulation.runFor(60_000);
    expect(recorder.calls).toEqual([]);
    simulation.network.heal('server');
    await simulation.runFor(10);
    expect(recorder.kinds).toEqual(['opened']);
  });

  test('that is healed for one pair of machines remains for the others', async () => {
    const { client, serverHandler } = await pair();
    simulation.machine('third');
    simulation.network.isolate('client');
    simulation.network.heal('client', 'third');
    client.write(Buffer.from('held'));
    await simulation.runFor(100);
    expect(serverHandler.text).toBe('');
    simulation.network.heal('server', 'client');
    await simulation.runFor(100);
    expect(serverHandler.text).toBe('held');
  });

  test('delays a connection reset until it is healed', async () => {
    const { clientHandler, serverHandler } = await pair();
    simulation.network.partition('client', 'server');
    simulation.network.breakConnections('client', 'server');
    await simulation.runFor(1000);
    expect([clientHandler.kinds, serverHandler.kinds]).toEqual([['opened'], []]);
    simulation.network.heal();
    await simulation.runFor(10);
    expect([clientHandler.kinds, serverHandler.kinds]).toEqual([['opened', 'closed'], ['closed']]);
  });

  test('that names an unknown machine throws', () => {
    simulation.machine('a');
    expect(() => simulation.network.partition('a', 'x')).toThrow('unknown machine x; the machines are: a');
  });
});

describe('stalled connections', () => {
  test('hold back data in one direction, and deliver it once and in order when released', async () => {
    const { client, clientHandler, server, serverHandler } = await pair();
    const release = simulation.network.stallConnections('client', 'server');
    client.write(Buffer.from('held '));
    client.write(Buffer.from('back'));
    server.write(Buffer.from('passes'));
    await simulation.runFor(60_000);
    expect([serverHandler.text, clientHandler.text]).toEqual(['', 'passes']);
    release();
    release();
    await simulation.runFor(10);
    expect(serverHandler.text).toBe('held back');
  });

  test('are overtaken by a later connection', async () => {
    const { client, serverHandler } = await pair();
    const release = simulation.network.stallConnections('client', 'server');
    client.write(Buffer.from('old'));
    const later = simulation.machine('client').world.network.connect({ host: 'server', port: 2181 }, new Recorder());
    later.write(Buffer.from('new '));
    await simulation.runFor(100);
    release();
    await simulation.runFor(10);
    expect(serverHandler.text).toBe('new old');
  });

  test('stay half-open after the sender has crashed, until they are released', async () => {
    const { serverHandler } = await pair();
    const release = simulation.network.stallConnections('client', 'server');
    simulation.machine('client').crash();
    await simulation.runFor(60_000);
    expect(serverHandler.kinds).toEqual([]);
    release();
    await simulation.runFor(10);
    expect(serverHandler.kinds).toEqual(['closed']);
  });
});
