/**
 * Conformance tests of the election port's wire protocol, run against Zoowalk and Apache. The server under test is
 * server 2 and is looking. The test plays the voters 1 and 3 and the observer 4.
 */
import { Buffer } from 'node:buffer';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import { decodeInitialMessage, encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { decodeNotification, encodeNotification } from '#15-fast-leader-election/notification.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { connectRaw, framed, type RawConnection } from '#tests/clients/raw-connection.node.js';
import { describeReleases, describeServers, type ServerUnderTest } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { testDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const HOST = '127.0.0.1';
const sid = (id: number | bigint): ServerId => serverId(BigInt(id));

/**
 * Two more voters that never start. Servers 2 and 3 are then no quorum, so server 2 keeps looking however server 3
 * votes.
 */
const TWO_ABSENT = {
  'server.5': `${HOST}:${await freePort()}:${await freePort()}`,
  'server.6': `${HOST}:${await freePort()}:${await freePort()}`,
};

const UNUSED_PORT = await freePort();

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

describeServers('a looking server', (server) => {
  const { name } = server;
  const startLooking = (properties = {}): Promise<LookingServer> => startLookingServer(server, properties);

  test('sends its vote to a voter with a higher ID in the expected wire format', async () => {
    proves('NF-1', 'NF-2', 'NF-3', 'NF-4', 'NF-5', 'NF-6', 'NF-7', 'EL-02', 'EL-03', 'EL-21', 'QC-05', 'QC-06');
    const looking = await startLooking();
    const three = await looking.connect(encodeInitialMessage(sid(3), [looking.addressOf(3)], false));
    const bytes = await three.receive();
    const { vote, config } = decodeNotification(bytes);
    expect(vote).toEqual({ leader: 2n, zxid: 0n, electionEpoch: 1n, peerEpoch: 0n, state: 'looking', version: 2 });
    expect(config).toBe(looking.config);
    expect(encodeNotification({ vote, config: looking.config })).toEqual(bytes);
  });

  test('accepts an initial message that is only a server ID', async () => {
    proves('QC-02');
    const looking = await startLooking();
    const bare = Buffer.alloc(8);
    bare.writeBigInt64BE(3n);
    const three = await looking.connect(bare);
    expect((await receiveVote(three)).leader).toBe(2n);
  });

  test('connects back to a server with a lower ID', async () => {
    proves('QC-01', 'QC-05');
    const looking = await startLooking();
    const listener = await listen();
    const one = await looking.connect(encodeInitialMessage(sid(1), [listener.address], false));
    await one.closed;
    const accepted = await listener.next();
    const initialMessage = await accepted.read(20);
    const { message } = decodeInitialMessage(await accepted.read(20 + initialMessage.readInt32BE(16))) ?? {};
    expect(message).toEqual({ sender: 2n, addresses: [looking.addressOf(2)] });
    expect(initialMessage.readBigInt64BE(0)).toBe(-65536n);
    const frame = await accepted.readFrame();
    expect(decodeNotification(frame).vote).toMatchObject({ leader: 2n, state: 'looking' });
  });

  test.each(['0.0.0.0', '[::]'])('connects back to the configured address if the peer advertises %s', async (host) => {
    proves('QC-04');
    const looking = await startLooking();
    const listener = await listen(looking.addressOf(1).port);
    // Nothing listens on the advertised port.
    const text = Buffer.from(`${host}:${UNUSED_PORT}`);
    const initialMessage = Buffer.alloc(20 + text.length);
    initialMessage.writeBigInt64BE(-65536n, 0);
    initialMessage.writeBigInt64BE(1n, 8);
    initialMessage.writeInt32BE(text.length, 16);
    text.copy(initialMessage, 20);
    await looking.connect(initialMessage);
    const accepted = await listener.next();
    expect((await accepted.read(16)).readBigInt64BE(8)).toBe(2n);
  });

  test('assigns a negative ID to an anonymous observer, and therefore connects back to it', async () => {
    proves('QC-03');
    const looking = await startLooking();
    const listener = await listen();
    const observer = await looking.connect(encodeInitialMessage(sid(2n ** 63n - 1n), [listener.address], false));
    await observer.closed;
    const accepted = await listener.next();
    expect((await accepted.read(16)).readBigInt64BE(8)).toBe(2n);
  });

  test.each<[string, Buffer]>([
    ['an unknown version', initialMessageWith({ version: -65534n })],
    ['no address', initialMessageWith({ lengthBytes: 0 })],
    ['an oversized address list', initialMessageWith({ lengthBytes: 2049 })],
    ['an address without a port', initialMessageWith({ text: 'somewhere' })],
  ])('rejects an initial message with %s', async (_description, initialMessage) => {
    proves('QC-02');
    const looking = await startLooking();
    const three = await looking.connect(initialMessage);
    expect(await three.receiveRemaining()).toEqual(Buffer.alloc(0));
    // The server still accepts connections.
    const next = await looking.connect(encodeInitialMessage(sid(3), [looking.addressOf(3)], false));
    expect((await receiveVote(next)).leader).toBe(2n);
  });

  test.each([0, -1, 524_289])('closes the connection on a message length of %i bytes', async (lengthBytes) => {
    proves('QC-06');
    const looking = await startLooking();
    const three = await looking.connectAs(3);
    const length = Buffer.alloc(4);
    length.writeInt32BE(lengthBytes);
    three.sendBytes(length);
    await three.closed;
  });

  test('drops malformed notifications and keeps the connection', async () => {
    proves('NF-8');
    const looking = await startLooking();
    const three = await looking.connectAs(3);
    const better = notification({ leader: 3, peerEpoch: 9n });
    for (const sizeBytes of [1, 27, 29, 36, 41, better.length - 1]) three.send(better.subarray(0, sizeBytes));
    const wrongLength = Buffer.from(better);
    wrongLength.writeInt32BE(-5, 40);
    three.send(wrongLength);
    const wrongState = Buffer.from(better);
    wrongState.writeInt32BE(7, 0);
    three.send(wrongState);
    // Send a worse vote in a later round. The reply shows that the server adopted none of the messages above.
    three.send(notification({ leader: 1, electionEpoch: 5n }));
    expect(await receiveVoteUntil(three, ({ electionEpoch }) => electionEpoch === 5n)).toMatchObject({ leader: 2n });
  });

  test('parses the notifications of older releases', async () => {
    proves('NF-8');
    const looking = await startLooking(TWO_ABSENT);
    const three = await looking.connectAs(3);
    // Without an epoch field, the zxid's epoch is used.
    three.send(notification({ leader: 3, zxid: 0x4_0000_0001n, peerEpoch: 0n }).subarray(0, 28));
    expect(await receiveVoteUntil(three, ({ leader }) => leader === 3n)).toMatchObject({ peerEpoch: 4n });
    // First without a version, then with version 1, which has no configuration.
    three.send(notification({ leader: 3, zxid: 0x5_0000_0001n, peerEpoch: 5n }).subarray(0, 40));
    expect(await receiveVoteUntil(three, ({ peerEpoch }) => peerEpoch === 5n)).toMatchObject({ leader: 3n });
    three.send(notification({ leader: 3, zxid: 0x6_0000_0001n, peerEpoch: 6n, version: 1 }).subarray(0, 44));
    expect(await receiveVoteUntil(three, ({ peerEpoch }) => peerEpoch === 6n)).toMatchObject({ leader: 3n });
  });

  test('adopts a vote only if it is better by epoch, zxid and ID', async () => {
    proves('EL-01', 'EL-05');
    const looking = await startLooking(TWO_ABSENT);
    const three = await looking.connectAs(3);
    const steps = [
      { leader: 3, zxid: 0n, peerEpoch: 0n, isBetter: true },
      { leader: 1, zxid: 1n, peerEpoch: 0n, isBetter: true },
      { leader: 3, zxid: 0n, peerEpoch: 0n, isBetter: false },
      { leader: 3, zxid: 1n, peerEpoch: 0n, isBetter: true },
      { leader: 1, zxid: 0n, peerEpoch: 1n, isBetter: true },
      { leader: 3, zxid: 9n, peerEpoch: 0n, isBetter: false },
      { leader: 2, zxid: 0n, peerEpoch: 1n, isBetter: true },
      { leader: 1, zxid: 0n, peerEpoch: 1n, isBetter: false },
      { leader: 2, zxid: 5n, peerEpoch: 1n, isBetter: true },
    ];
    let expected: { readonly leader: bigint; readonly zxid: bigint; readonly peerEpoch: bigint } | null = null;
    for (const { isBetter, ...vote } of steps) {
      three.send(notification({ ...vote, version: 2 }));
      if (isBetter) expected = { leader: BigInt(vote.leader), zxid: vote.zxid, peerEpoch: vote.peerEpoch };
      // The worst possible vote only makes the server recount. It sends nothing in response.
      three.send(notification({ leader: 1, zxid: 0n, peerEpoch: 0n }));
      if (isBetter) {
        const wanted = { ...expected };
        expect(
          await receiveVoteUntil(
            three,
            (received) => received.leader === wanted.leader && received.zxid === wanted.zxid,
          ),
        ).toMatchObject(wanted);
      }
    }
    // In a later round, the server starts from its initial vote.
    three.send(notification({ leader: 1, zxid: 0n, peerEpoch: 0n, electionEpoch: 2n }));
    const firstVote = await receiveVoteUntil(three, ({ electionEpoch }) => electionEpoch === 2n);
    expect(firstVote).toMatchObject({ leader: 2n, zxid: 0n, peerEpoch: 0n });
  });

  // Round 0 is the probe of a former leader (ED-15).
  test.each([7n, 0n])(
    'replies to a vote from the earlier round %s with its own, and does not count it',
    async (round) => {
      proves('EL-05');
      const looking = await startLooking();
      const three = await looking.connectAs(3);
      three.send(notification({ leader: 1, electionEpoch: 8n }));
      await receiveVoteUntil(three, ({ electionEpoch }) => electionEpoch === 8n);
      three.send(notification({ leader: 3, zxid: 99n, peerEpoch: 9n, electionEpoch: round }));
      expect(await receiveVote(three)).toMatchObject({ leader: 2n, zxid: 0n, electionEpoch: 8n, state: 'looking' });
    },
  );

  test('ignores a vote whose zxid is -1', async () => {
    proves('EL-05');
    const looking = await startLooking();
    const three = await looking.connectAs(3);
    three.send(notification({ leader: 3, zxid: -1n, peerEpoch: 9n, electionEpoch: 4n }));
    three.send(notification({ leader: 1, electionEpoch: 3n }));
    expect(await receiveVoteUntil(three, ({ electionEpoch }) => electionEpoch > 1n)).toMatchObject({
      electionEpoch: 3n,
    });
  });

  test('follows the candidate that a quorum voted for, and reports it to a late joiner', async () => {
    proves('EL-06', 'EL-07', 'EL-11');
    const looking = await startLooking();
    const leader = await listen(looking.quorumPortOf(3));
    const three = await looking.connectAs(3);
    three.send(notification({ leader: 3, zxid: 5n }));
    // Send nothing until it connects, because every notification restarts Apache's finalize wait (ED-02).
    await leader.next();
    for (const electionEpoch of [9n, 0n]) {
      three.send(notification({ leader: 1, electionEpoch }));
      const reply = await receiveVoteUntil(three, ({ state }) => state !== 'looking');
      expect(reply).toMatchObject({ leader: 3n, zxid: 5n, electionEpoch: 1n, peerEpoch: 0n, state: 'following' });
    }
  });

  test('joins a leader that a quorum already follows, and adopts its round', async () => {
    proves('EL-08', 'EL-09');
    const looking = await startLooking();
    const leader = await listen(looking.quorumPortOf(3));
    const listener = await listen(looking.addressOf(1).port);
    const three = await looking.connectAs(3);
    three.send(notification({ leader: 3, zxid: 5n, electionEpoch: 7n, state: 'leading' }));
    // The leader alone is not a quorum.
    three.send(notification({ leader: 1, electionEpoch: 2n }));
    await receiveVoteUntil(three, ({ electionEpoch, state }) => electionEpoch === 2n && state === 'looking');
    listener.broadcast(framed(notification({ leader: 3, zxid: 5n, electionEpoch: 7n, state: 'following' })));
    await looking.connect(encodeInitialMessage(sid(1), [listener.address], false));
    await leader.next();
    three.send(notification({ leader: 1, electionEpoch: 9n }));
    const reply = await receiveVoteUntil(three, ({ state }) => state !== 'looking');
    expect(reply).toMatchObject({ leader: 3n, electionEpoch: 7n, state: 'following' });
  });

  test('does not join a leader that has not reported LEADING itself', async () => {
    proves('EL-09');
    const looking = await startLooking();
    const listener = await listen(looking.addressOf(1).port);
    const three = await looking.connectAs(3);
    // Both claim to follow server 1, which does not report that it leads.
    three.send(notification({ leader: 1, zxid: 5n, electionEpoch: 7n, state: 'following' }));
    const following = framed(notification({ leader: 1, zxid: 5n, electionEpoch: 7n, state: 'following' }));
    listener.broadcast(Buffer.concat([following, framed(notification({ leader: 1, electionEpoch: 4n }))]));
    await looking.connect(encodeInitialMessage(sid(1), [listener.address], false));
    const reply = await receiveVoteUntil(three, ({ electionEpoch }) => electionEpoch === 4n);
    expect(reply).toMatchObject({ leader: 2n, state: 'looking' });
  });

  test('replies to an observer but does not count its vote', async () => {
    proves('EL-12');
    const looking = await startLooking();
    await looking.connectAs(3);
    const four = await looking.connect(encodeInitialMessage(sid(4), [looking.addressOf(4)], false));
    for (const leader of [2, 3]) {
      four.send(notification({ leader, zxid: 9n, peerEpoch: 9n }));
      expect(await receiveVote(four)).toMatchObject({ leader: 2n, zxid: 0n, electionEpoch: 1n, state: 'looking' });
    }
  });

  test('replies to an observer in a later round only on Apache', async () => {
    const looking = await startLooking();
    await looking.connectAs(3);
    const four = await looking.connect(encodeInitialMessage(sid(4), [looking.addressOf(4)], false));
    four.send(notification({ leader: 2, electionEpoch: 6n }));
    if (name === 'apache') {
      // An Apache observer would reply in turn, because this vote is from an earlier round.
      expect(await receiveVote(four)).toMatchObject({ electionEpoch: 1n, state: 'looking' });
    } else {
      proves('ED-03');
      four.send(notification({ leader: 2 }));
      await receiveVote(four);
      // A new connection closes this one, which shows that nothing else was sent.
      await looking.connect(encodeInitialMessage(sid(4), [looking.addressOf(4)], false));
      expect(await four.receiveRemaining()).toEqual(Buffer.alloc(0));
    }
  });

  test('survives an out-of-range port in an initial message only on Zoowalk', async () => {
    const looking = await startLooking();
    const three = await looking.connect(initialMessageWith({ text: `${HOST}:70000` }));
    if (name === 'apache') {
      await eventually('the election port is closed', () =>
        connectRaw(looking.addressOf(2).port).then(
          () => false,
          () => true,
        ),
      );
    } else {
      proves('ED-07');
      await three.closed;
      await looking.connectAs(3);
    }
  });

  test('resends its last message on a new connection', async () => {
    proves('QC-08');
    const looking = await startLooking({ ...TWO_ABSENT, 'fastleader.minNotificationInterval': '30000' });
    const first = await looking.connectAs(3);
    first.send(notification({ leader: 3, zxid: 5n }));
    await receiveVoteUntil(first, ({ leader }) => leader === 3n);
    first.destroy();
    const second = await looking.connect(encodeInitialMessage(sid(3), [looking.addressOf(3)], false));
    expect(await receiveVote(second)).toMatchObject({ leader: 3n, zxid: 5n });
  });

  test('closes its previous connection to a server that reconnects', async () => {
    proves('QC-05');
    const looking = await startLooking();
    const first = await looking.connectAs(3);
    await looking.connectAs(3);
    await first.closed;
  });
});

describeReleases('a vote with a trailing proposed configuration', (server) => {
  test('is counted like any other', async () => {
    const looking = await startLookingServer(server);
    const leader = await listen(looking.quorumPortOf(3));
    const three = await looking.connectAs(3);
    const { vote } = decodeNotification(notification({ leader: 3, zxid: 5n }));
    const proposedConfig = looking.config.replace('observer', 'participant').replace('version=0', 'version=5');
    three.send(encodeNotification({ vote, config: looking.config, proposedConfig }));
    expect(await receiveVoteUntil(three, ({ leader }) => leader === 3n)).toEqual(vote);
    // The two votes are a quorum, so the server connects to its new leader.
    await leader.next();
  });
});

// -------------------------------------------------------------------------------------------------- helpers

/**
 * Starts server 2.
 * @returns a handle for connecting to it as the other servers
 */
async function startLookingServer(
  { name, release }: ServerUnderTest,
  properties: Record<string, string> = {},
): Promise<LookingServer> {
  const ports = new Map<number, { readonly quorum: number; readonly election: number }>();
  for (const id of [1, 2, 3, 4]) ports.set(id, { quorum: await freePort(), election: await freePort() });
  const config: Record<string, string> = { tickTime: '500', initLimit: '20', syncLimit: '20', ...properties };
  for (const [id, { quorum, election }] of ports) {
    config[`server.${id}`] = `${HOST}:${quorum}:${election}:${id === 4 ? 'observer' : 'participant'}`;
  }
  // Without this file, an empty Zoowalk server would wait for every voter (ED-17).
  const dataDir = testDirectory();
  writeFileIn(dataDir, 'initialize', '');
  const options = { config, dataDir, myId: 2 };
  const server =
    name === 'apache'
      ? await startApacheServer({ ...options, release, ready: 'running' })
      : await startZoowalkProcess(options);
  cleanups.push(() => server[Symbol.asyncDispose]());
  return new LookingServer(ports);
}

interface VoteFields {
  readonly leader: number;
  readonly zxid?: bigint;
  readonly peerEpoch?: bigint;
  readonly electionEpoch?: bigint;
  readonly state?: Vote['state'];
  readonly version?: number;
}

function notification({ leader, ...fields }: VoteFields): Buffer {
  const vote = { zxid: 0n, peerEpoch: 0n, electionEpoch: 1n, state: 'looking' as const, version: 2, ...fields };
  return encodeNotification({ vote: { ...vote, leader: sid(leader), zxid: zxid(vote.zxid) }, config: '' });
}

function initialMessageWith(overrides: { version?: bigint; lengthBytes?: number; text?: string }): Buffer {
  const text = Buffer.from(overrides.text ?? `${HOST}:${UNUSED_PORT}`);
  const bytes = Buffer.alloc(20 + text.length);
  bytes.writeBigInt64BE(overrides.version ?? -65536n, 0);
  bytes.writeBigInt64BE(3n, 8);
  bytes.writeInt32BE(overrides.lengthBytes ?? text.length, 16);
  text.copy(bytes, 20);
  return bytes;
}

class LookingServer {
  private readonly ports: ReadonlyMap<number, { readonly quorum: number; readonly election: number }>;

  constructor(ports: ReadonlyMap<number, { readonly quorum: number; readonly election: number }>) {
    this.ports = ports;
  }

  /** The configuration text that servers send in notifications. */
  get config(): string {
    const lines = [...this.ports].map(([id, { quorum, election }]) => {
      return `server.${id}=${HOST}:${quorum}:${election}:${id === 4 ? 'observer' : 'participant'}\n`;
    });
    return `${lines.join('')}version=0`;
  }

  addressOf(id: number): { host: string; port: number } {
    return { host: HOST, port: this.ports.get(id)?.election as number };
  }

  quorumPortOf(id: number): number {
    return this.ports.get(id)?.quorum as number;
  }

  /** Connects to the election port of server 2, retrying until it is open, and sends `bytes`. */
  async connect(bytes: Buffer): Promise<RawConnection> {
    let connection!: RawConnection;
    await eventually('the election port is open', async () => {
      connection = await connectRaw(this.addressOf(2).port, HOST).catch(() => connection);
      return connection !== undefined;
    });
    cleanups.push(() => connection.destroy());
    connection.sendBytes(bytes);
    return connection;
  }

  /** Connects as a server with a higher ID and waits for the first notification. */
  async connectAs(id: number): Promise<RawConnection> {
    const connection = await this.connect(encodeInitialMessage(sid(id), [this.addressOf(id)], false));
    await receiveVote(connection);
    return connection;
  }
}

async function receiveVote(connection: RawConnection): Promise<Vote> {
  return decodeNotification(await connection.receive()).vote;
}

async function receiveVoteUntil(connection: RawConnection, predicate: (vote: Vote) => boolean): Promise<Vote> {
  for (;;) {
    const vote = await receiveVote(connection);
    if (predicate(vote)) return vote;
  }
}

/** A connection that the test has accepted. */
class AcceptedConnection {
  private received: Buffer = Buffer.alloc(0);
  private consumedBytes = 0;
  private wake = (): void => {};

  constructor(socket: Socket) {
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      this.received = Buffer.concat([this.received, chunk]);
      this.wake();
    });
  }

  /** Returns the first `sizeBytes` bytes of the stream. */
  async read(sizeBytes: number): Promise<Buffer> {
    while (this.received.length < sizeBytes) {
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
    this.consumedBytes = Math.max(this.consumedBytes, sizeBytes);
    return this.received.subarray(0, sizeBytes);
  }

  /** Returns the frame that follows the bytes read so far. */
  async readFrame(): Promise<Buffer> {
    const from = this.consumedBytes;
    const lengthBytes = (await this.read(from + 4)).readInt32BE(from);
    return (await this.read(from + 4 + lengthBytes)).subarray(from + 4);
  }
}

interface TestListener {
  readonly address: { readonly host: string; readonly port: number };
  next(): Promise<AcceptedConnection>;
  /**
   * Writes to all current and future connections. The server may have connected on its own just before it was asked to
   * connect back, and then replaces that connection, so the test cannot know which one it reads.
   */
  broadcast(bytes: Buffer): void;
}

async function listen(port = 0): Promise<TestListener> {
  const acceptedConnections: AcceptedConnection[] = [];
  let greeting: Buffer = Buffer.alloc(0);
  let wake = (): void => {};
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    acceptedConnections.push(new AcceptedConnection(socket));
    if (greeting.length > 0) socket.write(greeting);
    wake();
  });
  await new Promise<void>((resolve) => server.listen(port, HOST, resolve));
  cleanups.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return {
    address: { host: HOST, port: (server.address() as AddressInfo).port },
    broadcast(bytes) {
      greeting = bytes;
      for (const socket of sockets) socket.write(bytes);
    },
    async next() {
      while (acceptedConnections.length === 0) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      return acceptedConnections.shift() as AcceptedConnection;
    },
  };
}
