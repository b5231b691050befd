/**
 * Simulated tests of `QuorumCnxManager`. The servers run on the machines s1, s2 …, and the test sends raw bytes from
 * `raw`.
 */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import type { Address, Connection } from '#00-introduction/world.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { decodeInitialMessage, encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import {
  type QuorumCnxEvent,
  QuorumCnxManager,
  type QuorumCnxOptions,
} from '#15-fast-leader-election/quorum-cnx-manager.js';
import { ElectionTranscript } from '#simulator/cluster/election/election-transcript.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

const PORT = 3888;
const MAX_ID = 2n ** 63n - 1n;
const sid = (id: number): ServerId => serverId(BigInt(id));

class Fixture {
  readonly simulation = new Simulation({ seed: 1 });
  readonly transcript: ElectionTranscript;
  /** The messages that managers received, as `from->to: text`. */
  readonly received: string[] = [];
  /** The managers' events. */
  readonly events: string[] = [];
  /** The configured election addresses. */
  readonly config = new Map<ServerId, Address[]>();

  constructor(servers: number) {
    Object.assign(this.simulation.network.conditions, IDEAL_NETWORK);
    this.transcript = new ElectionTranscript(this.simulation, { electionPort: PORT });
    for (let id = 1; id <= servers; id++) this.config.set(sid(id), [{ host: `s${id}`, port: PORT }]);
    for (let id = 1; id <= servers; id++) this.simulation.machine(`s${id}`);
    this.simulation.machine('raw');
  }

  /** Creates a server's manager and waits until it is listening. */
  async manager(id: number, options: Partial<QuorumCnxOptions> = {}): Promise<QuorumCnxManager> {
    const { world } = this.simulation.machine(`s${id}`);
    const manager = new QuorumCnxManager(
      world,
      {
        id: sid(id),
        electionAddresses: [{ host: `s${id}`, port: PORT }],
        onEvent: (kind: QuorumCnxEvent, peer) => this.events.push(`${id} ${kind}: ${peer}`),
        ...options,
      },
      {
        electionAddressesOf: (peer) => this.config.get(peer) ?? [],
        received: (from, message) => this.received.push(`${from}->${id}: ${message}`),
      },
    );
    await this.simulation.settle(manager.listen());
    return manager;
  }

  /** Connects from the machine `raw`. */
  raw(to: number, ...writes: Buffer[]): RawPeer {
    const peer = new RawPeer();
    const { network } = this.simulation.machine('raw').world;
    peer.connection = network.connect({ host: `s${to}`, port: PORT }, peer);
    for (const bytes of writes) peer.connection.write(bytes);
    return peer;
  }

  /**
   * Listens on the machine `raw`.
   * @returns a list to which accepted connections are appended
   */
  async rawListener(port = PORT): Promise<RawPeer[]> {
    const accepted: RawPeer[] = [];
    const { network } = this.simulation.machine('raw').world;
    await this.simulation.settle(
      network.listen({ host: '', port }, (connection) => {
        const acceptedPeer = new RawPeer();
        acceptedPeer.connection = connection;
        connection.setHandler(acceptedPeer);
        accepted.push(acceptedPeer);
      }),
    );
    return accepted;
  }

  run(ms: number): Promise<void> {
    return this.simulation.runFor(ms);
  }

  /** The initial messages in the transcript, one per connection, as `from -> to`. */
  initialMessages(): string[] {
    return this.transcript.entries.flatMap((entry) =>
      entry.kind === 'message' && entry.text.startsWith('handshake:') ? `${entry.from} -> ${entry.to}` : [],
    );
  }

  warnings(id: number): string[] {
    const { logEntries } = this.simulation.machine(`s${id}`);
    return logEntries.filter(({ level }) => level === 'warn').map(({ message, cause }) => `${message}: ${cause}`);
  }
}

class RawPeer {
  connection: Connection | null = null;
  receivedBytes: Buffer = Buffer.alloc(0);
  isClosed = false;
  data(chunk: Buffer): void {
    this.receivedBytes = Buffer.concat([this.receivedBytes, chunk]);
  }
  closed(): void {
    this.isClosed = true;
  }
}

const initialMessage = (id: bigint | number, addresses: Address[] = [{ host: 'raw', port: PORT }]): Buffer =>
  encodeInitialMessage(serverId(BigInt(id)), addresses, addresses.length > 1);

function bareId(id: bigint | number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(id));
  return bytes;
}

function frame(text: string | Buffer): Buffer {
  const message = Buffer.from(text as string);
  const bytes = Buffer.alloc(4 + message.length);
  bytes.writeInt32BE(message.length);
  message.copy(bytes, 4);
  return bytes;
}

describe('the server with the higher ID', () => {
  test('keeps the connection that it opened', async () => {
    proves('QC-01', 'QC-05');
    const zoo = new Fixture(2);
    await zoo.manager(1);
    const two = await zoo.manager(2);
    two.send(sid(1), Buffer.from('hello'));
    await zoo.run(10);
    expect(zoo.received).toEqual(['2->1: hello']);
    expect(zoo.initialMessages()).toEqual(['s2 -> s1']);
    expect(zoo.events).toEqual([]);
  });

  test('connects back when the server with the lower ID connects to it', async () => {
    proves('QC-01', 'QC-05');
    const zoo = new Fixture(2);
    const one = await zoo.manager(1);
    const two = await zoo.manager(2);
    one.send(sid(2), Buffer.from('hello'));
    await zoo.run(10);
    expect(zoo.received).toEqual(['1->2: hello']);
    expect(zoo.initialMessages()).toEqual(['s1 -> s2', 's2 -> s1']);
    expect(zoo.events).toEqual(['1 connect-back requested: 2', '2 connecting back: 1']);
    two.send(sid(1), Buffer.from('hello yourself'));
    await zoo.run(10);
    expect(zoo.received).toEqual(['1->2: hello', '2->1: hello yourself']);
    expect(zoo.initialMessages()).toHaveLength(2);
  });

  test('owns the only surviving connection if both connect at the same time', async () => {
    proves('QC-05');
    const zoo = new Fixture(2);
    const one = await zoo.manager(1);
    const two = await zoo.manager(2);
    one.send(sid(2), Buffer.from('from 1'));
    two.send(sid(1), Buffer.from('from 2'));
    await zoo.run(50);
    expect([...new Set(zoo.received)].sort()).toEqual(['1->2: from 1', '2->1: from 2']);
    expect([one.isConnectedTo(sid(2)), two.isConnectedTo(sid(1))]).toEqual([true, true]);
    const before = zoo.initialMessages().length;
    one.send(sid(2), Buffer.from('again'));
    two.send(sid(1), Buffer.from('again'));
    await zoo.run(50);
    expect(zoo.received.slice(-2)).toEqual(['1->2: again', '2->1: again']);
    expect(zoo.initialMessages()).toHaveLength(before);
  });

  test('replaces its old connection with a new one', async () => {
    proves('QC-05');
    const zoo = new Fixture(1);
    zoo.config.set(sid(7), [{ host: 'raw', port: PORT }]);
    const one = await zoo.manager(1);
    const first = zoo.raw(1, initialMessage(7));
    await zoo.run(10);
    const second = zoo.raw(1, initialMessage(7));
    await zoo.run(10);
    expect([first.isClosed, second.isClosed, one.isConnectedTo(sid(7))]).toEqual([true, false, true]);
    one.send(sid(7), Buffer.from('hello'));
    await zoo.run(10);
    expect([first.receivedBytes.length, second.receivedBytes]).toEqual([0, frame('hello')]);
  });

  test('drops its stale connection when the server with the lower ID connects again', async () => {
    proves('QC-05', 'QC-08');
    const zoo = new Fixture(2);
    const two = await zoo.manager(2);
    const [silent] = [await zoo.rawListener()];
    zoo.config.set(sid(1), [{ host: 'raw', port: PORT }]);
    two.send(sid(1), Buffer.from('hello'));
    await zoo.run(10);
    const connectBackRequest = zoo.raw(2, initialMessage(1));
    await zoo.run(10);
    expect(silent.map(({ isClosed }) => isClosed)).toEqual([true, false]);
    expect(connectBackRequest.isClosed).toBe(true);
    // The last message is resent.
    const [first, second] = silent.map(({ receivedBytes }) => receivedBytes);
    expect(second).toEqual(first);
    expect(zoo.events).toEqual(['2 connecting back: 1', '2 last message resent: 1']);
  });
});

describe('messages', () => {
  test('replace older ones that have not been sent', async () => {
    proves('QC-07');
    const zoo = new Fixture(2);
    await zoo.manager(1);
    const two = await zoo.manager(2);
    for (const text of ['first', 'second', 'third']) two.send(sid(1), Buffer.from(text));
    expect(two.haveDelivered()).toBe(false);
    await zoo.run(10);
    expect(zoo.received).toEqual(['2->1: third']);
    expect(two.haveDelivered()).toBe(true);
  });

  test('wait under back-pressure, and only the newest is kept', async () => {
    proves('QC-07');
    const zoo = new Fixture(2);
    zoo.simulation.network.conditions.windowBytes = 64;
    await zoo.manager(1);
    const two = await zoo.manager(2);
    two.send(sid(1), Buffer.from('begin'));
    await zoo.run(10);
    zoo.simulation.network.partition('s1', 's2');
    for (const text of ['x'.repeat(200), 'second', 'third']) two.send(sid(1), Buffer.from(text));
    zoo.simulation.network.heal();
    await zoo.run(50);
    expect(zoo.received).toEqual(['2->1: begin', `2->1: ${'x'.repeat(200)}`, '2->1: third']);
  });

  test('are kept for an unreachable server', async () => {
    const zoo = new Fixture(2);
    const two = await zoo.manager(2);
    two.send(sid(1), Buffer.from('hello'));
    await zoo.run(100);
    await zoo.manager(1);
    two.connectAll();
    await zoo.run(100);
    expect(zoo.received).toEqual(['2->1: hello']);
  });

  test('are resent on the next connection', async () => {
    proves('QC-08');
    const zoo = new Fixture(2);
    await zoo.manager(1);
    const two = await zoo.manager(2);
    two.send(sid(1), Buffer.from('hello'));
    await zoo.run(10);
    zoo.simulation.network.breakConnections('s1', 's2');
    await zoo.run(10);
    expect(two.isConnectedTo(sid(1))).toBe(false);
    two.connectAll();
    await zoo.run(10);
    expect(zoo.received).toEqual(['2->1: hello', '2->1: hello']);
    expect(zoo.events).toEqual(['2 last message resent: 1']);
  });

  test('are not resent if there is a newer one', async () => {
    proves('QC-08');
    const zoo = new Fixture(2);
    await zoo.manager(1);
    const two = await zoo.manager(2);
    two.send(sid(1), Buffer.from('hello'));
    await zoo.run(10);
    zoo.simulation.network.breakConnections('s1', 's2');
    await zoo.run(10);
    two.send(sid(1), Buffer.from('news'));
    await zoo.run(10);
    expect(zoo.received).toEqual(['2->1: hello', '2->1: news']);
  });

  test('count as delivered if at least one peer has been sent its latest', async () => {
    proves('EL-04');
    const zoo = new Fixture(3);
    const three = await zoo.manager(3);
    expect(three.haveDelivered()).toBe(false);
    three.send(sid(1), Buffer.from('hello'));
    three.send(sid(2), Buffer.from('hello'));
    await zoo.run(10);
    expect(three.haveDelivered()).toBe(false);
    await zoo.manager(1);
    three.connectAll();
    await zoo.run(10);
    expect(three.haveDelivered()).toBe(true);
  });

  test('must have 1 to 524288 bytes; any other length closes the connection', async () => {
    proves('QC-06');
    const zoo = new Fixture(1);
    await zoo.manager(1);
    const longest = Buffer.alloc(524_288, 'x');
    const peer = zoo.raw(1, initialMessage(7), frame('ok'), frame(longest));
    await zoo.run(2000);
    expect(zoo.received.map((text) => text.length)).toEqual([8, 6 + 524_288]);
    expect(peer.isClosed).toBe(false);
    for (const lengthBytes of [0, -1, 524_289, 0x7fff_ffff]) {
      const length = Buffer.alloc(4);
      length.writeInt32BE(lengthBytes);
      const wrong = zoo.raw(1, initialMessage(8), length, frame('never'));
      await zoo.run(100);
      expect([lengthBytes, wrong.isClosed, zoo.received.length]).toEqual([lengthBytes, true, 2]);
    }
  });

  test('are reassembled from arbitrary chunks', async () => {
    const zoo = new Fixture(1);
    await zoo.manager(1);
    const bytes = Buffer.concat([initialMessage(7), frame('one'), frame('two')]);
    zoo.raw(1, ...Array.from(bytes, (_, index) => bytes.subarray(index, index + 1)));
    zoo.raw(1, Buffer.concat([initialMessage(8), frame('three'), frame('four')]));
    await zoo.run(500);
    expect(zoo.received.sort()).toEqual(['7->1: one', '7->1: two', '8->1: four', '8->1: three']);
  });

  test('to an unknown server are dropped', async () => {
    proves('QC-11');
    const zoo = new Fixture(1);
    const one = await zoo.manager(1);
    one.send(sid(9), Buffer.from('hello'));
    zoo.raw(1, initialMessage(9));
    await zoo.run(10);
    expect([one.isConnectedTo(sid(9)), zoo.received]).toEqual([true, []]);
    one.send(sid(9), Buffer.from('hello'));
    await zoo.run(10);
    expect(zoo.initialMessages()).toEqual(['raw -> s1']);
  });
});

describe('a connecting peer', () => {
  test('is rejected if the transport rejects the ID that it claims', async () => {
    const zoo = new Fixture(3);
    const { network } = zoo.simulation.machine('s2').world;
    const listen = network.listen.bind(network);
    network.listen = (address, accept) =>
      listen(address, (connection) => accept(Object.assign(connection, { acceptClaim: (id: ServerId) => id === 3n })));
    await zoo.manager(2);
    const peers = [1, 3, 4].map((id) => zoo.raw(2, initialMessage(id), frame('hello')));
    await zoo.run(20);
    expect(peers.map(({ isClosed }) => isClosed)).toEqual([true, false, true]);
    expect([zoo.received, zoo.events]).toEqual([['3->2: hello'], []]);
  });

  test('may send only its ID', async () => {
    proves('QC-02');
    const zoo = new Fixture(1);
    const one = await zoo.manager(1);
    const peer = zoo.raw(1, bareId(7), frame('hello'));
    await zoo.run(10);
    expect(zoo.received).toEqual(['7->1: hello']);
    one.send(sid(7), Buffer.from('you too'));
    await zoo.run(10);
    expect(peer.receivedBytes).toEqual(frame('you too'));
  });

  test('with a lower ID is connected back to at its advertised address, or else at the configured one', async () => {
    proves('QC-04', 'QC-05');
    const zoo = new Fixture(3);
    await zoo.manager(3);
    const accepted = await zoo.rawListener();
    const others = await zoo.rawListener(3889);
    for (const advertised of [
      initialMessage(1, [{ host: 'raw', port: 3889 }]),
      initialMessage(2, [{ host: '0.0.0.0', port: PORT }]),
      bareId(2),
    ]) {
      zoo.config.set(sid(2), [{ host: 'raw', port: PORT }]);
      zoo.raw(3, advertised);
      await zoo.run(20);
    }
    expect([others.length, accepted.length]).toEqual([1, 2]);
    const advertised = decodeInitialMessage(others[0]?.receivedBytes as Buffer)?.message;
    expect(advertised).toEqual({ sender: 3n, addresses: [{ host: 's3', port: PORT }] });
  });

  test('without an ID is assigned a negative one', async () => {
    proves('QC-03');
    const zoo = new Fixture(1);
    await zoo.manager(1);
    const accepted = await zoo.rawListener();
    for (const _ of [1, 2]) {
      zoo.raw(1, initialMessage(MAX_ID));
      await zoo.run(20);
    }
    expect(zoo.events).toEqual(['1 connecting back: -1', '1 connecting back: -2']);
    for (const acceptedPeer of accepted) acceptedPeer.connection?.write(frame('hello'));
    await zoo.run(20);
    expect(zoo.received).toEqual(['-1->1: hello', '-2->1: hello']);
  });

  test('that claims the ID of this server is rejected', async () => {
    const zoo = new Fixture(1);
    const one = await zoo.manager(1);
    const peer = zoo.raw(1, initialMessage(1), frame('hello'));
    await zoo.run(20);
    expect([peer.isClosed, one.isConnectedTo(sid(1)), zoo.received]).toEqual([true, false, []]);
    expect(zoo.warnings(1)[0]).toMatch(/as server 1, which is this server's ID/);
  });

  test('that sends no complete initial message is closed after the handshake timeout', async () => {
    proves('QC-09');
    const zoo = new Fixture(1);
    await zoo.manager(1, { handshakeTimeoutMs: 4000 });
    const peers = [zoo.raw(1), zoo.raw(1, initialMessage(7).subarray(0, 25)), zoo.raw(1, initialMessage(8))];
    await zoo.run(3990);
    expect(peers.map(({ isClosed }) => isClosed)).toEqual([false, false, false]);
    await zoo.run(20);
    expect(peers.map(({ isClosed }) => isClosed)).toEqual([true, true, false]);
  });

  test('that sends a malformed initial message is closed immediately', async () => {
    proves('QC-02');
    const zoo = new Fixture(1);
    await zoo.manager(1);
    const malformed = [
      bareId(-1),
      bareId(-65534),
      initialMessage(7, [{ host: 'a b', port: 1 }]),
      Buffer.from('GET / HTTP/1.1\r\n'),
    ];
    // The last one parses as a bare ID followed by an invalid length.
    const peers = malformed.map((bytes) => zoo.raw(1, bytes, frame('hello')));
    await zoo.run(20);
    expect(peers.map(({ isClosed }) => isClosed)).toEqual([true, true, true, true]);
    expect(zoo.received).toEqual([]);
  });

  test('evicts the oldest of 64 pending handshakes', async () => {
    proves('ED-09');
    const zoo = new Fixture(1);
    await zoo.manager(1);
    const peers = Array.from({ length: 70 }, () => zoo.raw(1));
    await zoo.run(20);
    expect(peers.filter(({ isClosed }) => isClosed)).toEqual(peers.slice(0, 6));
  });

  test('outside the configuration evicts the oldest of 100 such peers', async () => {
    proves('ED-09');
    const zoo = new Fixture(2);
    const one = await zoo.manager(1);
    const member = zoo.raw(1, initialMessage(2));
    const peers: RawPeer[] = [];
    for (let id = 1000; id < 1105; id++) {
      peers.push(zoo.raw(1, initialMessage(id)));
      await zoo.run(5);
    }
    expect(peers.filter(({ isClosed }) => isClosed)).toEqual(peers.slice(0, 5));
    expect(member.isClosed).toBe(false);
    // The state of a non-member is discarded with its connection.
    for (const { connection } of peers) connection?.destroy();
    await zoo.run(20);
    expect([one.isConnectedTo(sid(1050)), one.isConnectedTo(sid(2))]).toEqual([false, true]);
  });

  test('outside the configuration leaves no state behind when it disconnects', async () => {
    proves('ED-09');
    const zoo = new Fixture(2);
    const one = await zoo.manager(1);
    for (const id of [2, 9]) {
      const first = zoo.raw(1, initialMessage(id));
      await zoo.run(10);
      one.send(sid(id), Buffer.from('hello'));
      await zoo.run(10);
      expect(first.receivedBytes).toEqual(frame('hello'));
      first.connection?.destroy();
      await zoo.run(10);
    }
    const again = [2, 9].map((id) => zoo.raw(1, initialMessage(id)));
    await zoo.run(10);
    expect(again.map(({ receivedBytes }) => receivedBytes.length)).toEqual([frame('hello').length, 0]);
  });

  test('outside the configuration is connected back to only while fewer than 20 such attempts are pending', async () => {
    proves('ED-09');
    const zoo = new Fixture(1);
    zoo.config.clear();
    await zoo.manager(5000, { electionAddresses: [{ host: 's5000', port: PORT }] });
    const connectAttempts: string[] = [];
    zoo.simulation.onEvent((event) => {
      if (event.kind === 'connect' && event.from === 's5000') connectAttempts.push(event.to);
    });
    zoo.simulation.machine('hole');
    zoo.simulation.network.partition('s5000', 'hole');
    const addresses = Array.from({ length: 30 }, (_, port) => ({ host: 'hole', port: 1 + port }));
    for (let id = 1; id <= 30; id++) zoo.raw(5000, initialMessage(id, addresses));
    await zoo.run(20);
    expect(connectAttempts).toHaveLength(20);
    // Only eight of the thirty addresses that each peer advertised are tried.
    await zoo.run(20_000);
    expect(connectAttempts).toHaveLength(160);
  });
});

describe('an outgoing connection', () => {
  test('times out after 5 s and can be retried', async () => {
    proves('QC-09', 'QC-12');
    const zoo = new Fixture(2);
    await zoo.manager(1);
    const two = await zoo.manager(2);
    zoo.simulation.network.partition('s1', 's2');
    const connectAttempts: number[] = [];
    zoo.simulation.onEvent((event) => {
      if (event.kind === 'connect') connectAttempts.push(event.atMs);
    });
    for (let ms = 0; ms < 6000; ms += 100) {
      two.send(sid(1), Buffer.from(`at ${ms}`));
      await zoo.run(100);
    }
    expect(connectAttempts).toHaveLength(2);
    expect((connectAttempts[1] as number) - (connectAttempts[0] as number)).toBeGreaterThanOrEqual(5000);
    expect(zoo.warnings(2)).toEqual([
      expect.stringMatching(/cannot open an election connection to server 1: .*ETIMEDOUT/),
    ]);
    zoo.simulation.network.heal();
    await zoo.run(100);
    expect(zoo.received).toEqual(['2->1: at 5900']);
  });

  test('uses the first reachable address of a server', async () => {
    proves('QC-14', 'ED-08');
    const zoo = new Fixture(2);
    zoo.simulation.machine('s1-b');
    zoo.simulation.machine('hole');
    zoo.simulation.network.isolate('hole');
    zoo.config.set(sid(1), [
      { host: 'hole', port: PORT },
      { host: 'nowhere', port: PORT },
      { host: 's1', port: PORT },
    ]);
    await zoo.manager(1);
    const two = await zoo.manager(2);
    two.send(sid(1), Buffer.from('hello'));
    await zoo.run(1100);
    // The first address gets one second, and the second one fails immediately.
    expect(zoo.received).toEqual(['2->1: hello']);
    await zoo.run(20_000);
    expect([zoo.warnings(2), two.isConnectedTo(sid(1))]).toEqual([[], true]);
  });

  test('advertises all addresses only if multiAddress is enabled', async () => {
    proves('QC-01');
    const zoo = new Fixture(1);
    const accepted = await zoo.rawListener();
    zoo.config.set(sid(1), [{ host: 'raw', port: PORT }]);
    const electionAddresses = [
      { host: 's2', port: PORT },
      { host: '10.0.0.2', port: 3889 },
    ];
    for (const multiAddressEnabled of [false, true]) {
      const options = { electionAddresses, multiAddressEnabled, quorumListenOnAllIPs: true };
      const two = await zoo.manager(2, options);
      two.send(sid(1), Buffer.from('x'));
      await zoo.run(10);
      two.halt();
    }
    const advertised = accepted.map(({ receivedBytes }) => decodeInitialMessage(receivedBytes)?.message.addresses);
    expect(advertised).toEqual([electionAddresses.slice(0, 1), electionAddresses]);
  });
});

describe('an address that accepts connections and drops them', () => {
  async function behindProxy(): Promise<{ zoo: Fixture; attemptsMs: number[] }> {
    const zoo = new Fixture(3);
    const attemptsMs: number[] = [];
    const drop = (connection: Connection): void => {
      attemptsMs.push(zoo.simulation.nowMs);
      connection.setHandler(new RawPeer());
      connection.destroy();
    };
    await zoo.simulation.settle(zoo.simulation.machine('raw').world.network.listen({ host: '', port: PORT }, drop));
    return { zoo, attemptsMs };
  }

  async function sendFor(zoo: Fixture, manager: QuorumCnxManager, to: number, durationMs: number): Promise<void> {
    for (let ms = 0; ms < durationMs; ms += 10) {
      manager.send(sid(to), Buffer.from('hello'));
      await zoo.run(10);
    }
  }

  test.each([1, 3])('is retried with backoff (server 2 to server %i)', async (to) => {
    proves('ED-11');
    const { zoo, attemptsMs } = await behindProxy();
    zoo.config.set(sid(to), [{ host: 'raw', port: PORT }]);
    await sendFor(zoo, await zoo.manager(2), to, 8000);
    const intervalsMs = attemptsMs.slice(1).map((atMs, index) => atMs - (attemptsMs[index] as number));
    expect(intervalsMs.map((ms) => Math.round(ms / 100) * 100)).toEqual([0, 0, 100, 200, 400, 800, 1600, 2000, 2000]);
  });

  test.each([1, 3])('does not hide the second address of a server (server 2 to server %i)', async (to) => {
    proves('ED-11');
    const { zoo } = await behindProxy();
    zoo.config.get(sid(to))?.unshift({ host: 'raw', port: PORT });
    await zoo.manager(to);
    await sendFor(zoo, await zoo.manager(2), to, 50);
    expect(zoo.received).toContain(`2->${to}: hello`);
  });

  test('delays a message until the backoff has elapsed, but does not lose it', async () => {
    const { zoo } = await behindProxy();
    zoo.config.set(sid(1), [{ host: 'raw', port: PORT }]);
    await zoo.manager(1);
    const two = await zoo.manager(2);
    await sendFor(zoo, two, 1, 1000);
    zoo.config.set(sid(1), [{ host: 's1', port: PORT }]);
    await zoo.run(2000);
    expect(zoo.received).toEqual(['2->1: hello']);
  });

  test('is not retried after halt', async () => {
    const { zoo, attemptsMs } = await behindProxy();
    zoo.config.set(sid(1), [{ host: 'raw', port: PORT }]);
    const two = await zoo.manager(2);
    await sendFor(zoo, two, 1, 1000);
    two.halt();
    const attempts = attemptsMs.length;
    await zoo.run(5000);
    expect(attemptsMs).toHaveLength(attempts);
  });
});

describe('listening', () => {
  test('is retried while the port is in use', async () => {
    proves('QC-13');
    const zoo = new Fixture(1);
    const occupant = await zoo.simulation.settle(
      zoo.simulation.machine('s1').world.network.listen({ host: '', port: PORT }, () => {}),
    );
    zoo.simulation.schedule(1500, () => void occupant.close());
    const one = await zoo.manager(1);
    expect(zoo.simulation.nowMs).toBeGreaterThanOrEqual(2000);
    expect(zoo.warnings(1)).toHaveLength(2);
    expect(one.listenAddresses).toEqual([{ host: 's1', port: PORT }]);
  });

  test('fails after three attempts', async () => {
    proves('QC-13');
    const zoo = new Fixture(1);
    await zoo.simulation.settle(zoo.simulation.machine('s1').world.network.listen({ host: '', port: PORT }, () => {}));
    await expect(zoo.manager(1)).rejects.toThrow('EADDRINUSE');
    expect(zoo.simulation.nowMs).toBeLessThan(2100);
  });

  test('is retried indefinitely if bindRetries is 0', async () => {
    proves('QC-13');
    const zoo = new Fixture(1);
    const occupant = await zoo.simulation.settle(
      zoo.simulation.machine('s1').world.network.listen({ host: '', port: PORT }, () => {}),
    );
    zoo.simulation.schedule(60_500, () => void occupant.close());
    await zoo.manager(1, { bindRetries: 0 });
    expect(zoo.warnings(1).length).toBeGreaterThan(50);
  });

  test('succeeds on one address when the other is unavailable', async () => {
    proves('QC-13');
    const zoo = new Fixture(1);
    const electionAddresses = ['elsewhere', 's1'].map((host) => ({ host, port: PORT }));
    const one = await zoo.manager(1, { electionAddresses });
    await zoo.simulation.runFor(10_000);
    expect(one.listenAddresses).toEqual([{ host: 's1', port: PORT }]);
    expect(zoo.warnings(1).at(-1)).toContain('elsewhere:3888, giving up');
    await expect(zoo.manager(1, { electionAddresses: electionAddresses.slice(0, 1) })).rejects.toThrow('EADDRNOTAVAIL');
  });

  test('on all addresses binds each port once', async () => {
    proves('QC-13');
    const zoo = new Fixture(1);
    const one = await zoo.manager(1, {
      quorumListenOnAllIPs: true,
      electionAddresses: [
        { host: 'elsewhere', port: 3888 },
        { host: '10.0.0.1', port: 3888 },
        { host: '10.0.0.1', port: 3889 },
      ],
    });
    expect(one.listenAddresses.map(({ port }) => port)).toEqual([3888, 3889]);
  });
});

test('a halted manager closes all connections and sends nothing more', async () => {
  const zoo = new Fixture(3);
  await zoo.manager(1);
  const two = await zoo.manager(2);
  const peers = [zoo.raw(2), zoo.raw(2, initialMessage(3))];
  two.send(sid(1), Buffer.from('hello'));
  await zoo.run(10);
  two.halt();
  two.send(sid(1), Buffer.from('more'));
  two.connectAll();
  await zoo.run(10_000);
  expect(peers.map(({ isClosed }) => isClosed)).toEqual([true, true]);
  expect(zoo.received).toEqual(['2->1: hello']);
  const late = zoo.raw(2);
  await zoo.run(10);
  expect([late.isClosed, two.isConnectedTo(sid(1))]).toEqual([true, false]);
});
