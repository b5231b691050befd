/**
 * Fuzzes a whole server: handshake, framing, four-letter words and every operation. After each input, a well-behaved
 * canary client must still get correct replies, and any connection that the server dropped must appear in its log.
 */
import { Buffer } from 'node:buffer';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ConnectRequest, GetDataResponse, ReplyHeader } from '#05-jute/records/proto.js';
import { FrameParser } from '#06-network-protocol/framing.js';
import { NO_SESSION, NO_ZXID, type SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { generateSequence } from '#tests/differential/generate.js';
import { encodeRequest, type RequestSpec, requestSpec, type Step } from '#tests/differential/step.js';
import { type DirectConnection, DirectWorld } from '#tests/fuzz/direct-world.js';
import { encodeRecord } from '#tests/fuzz/encode-record.js';
import type { Frame, FuzzInput, FuzzTarget } from '#tests/fuzz/fuzz-target.js';
import { chunksOf } from '#tests/fuzz/input-bytes.js';

const PORT = 2181;
/** Sessions and nodes accumulate, so the server is replaced after this many inputs. */
const INPUTS_PER_SERVER = 2000;
const CANARY_DATA = 'alive';
const MAX_REPLY_BYTES = 0x100_0000;

export class ServerTarget implements FuzzTarget {
  readonly name = 'server';
  readonly isFramed = true;
  readonly seeds = serverSeeds();
  private running: RunningServer | null = null;
  private inputsLeft = 0;

  async run(input: FuzzInput): Promise<string> {
    if (this.running === null || this.inputsLeft-- === 0) {
      await this.running?.server.stop();
      this.running = await start();
      this.inputsLeft = INPUTS_PER_SERVER;
    }
    const { world, server } = this.running;
    const connection = world.connect(PORT);
    for (const chunk of chunksOf(input)) {
      connection.feed(chunk);
      await world.settle();
    }
    const outcome = classifyOutcome(connection, world);
    connection.closeFromRemote();
    await world.settle();
    assertNoLeaks(server);
    await checkCanary(this.running);
    return outcome;
  }
}

interface RunningServer {
  readonly world: DirectWorld;
  readonly server: ZooKeeperServer;
  readonly canary: DirectConnection;
}

async function start(): Promise<RunningServer> {
  const world = new DirectWorld();
  const config = { dataDir: '/data', clientPort: PORT, maxClientCnxns: 0, preAllocSizeBytes: 0, snapCount: 1_000_000 };
  const allowed = { fourLetterWordsWhitelist: ['*'], enforceQuota: true, extendedTypesEnabled: true };
  const standalone = new StandaloneServer(world, withDefaults({ ...config, ...allowed }), {
    words: createFourLetterWords(),
  });
  void standalone.failed.then((error) => world.log.error('the server has failed', error));
  await standalone.start();
  const server = standalone.server as ZooKeeperServer;
  const canary = world.connect(PORT);
  const acl = [{ perms: 31, id: { scheme: 'auth', id: '' } }];
  const flags = 0;
  send(canary, connectFrame(NO_SESSION, Buffer.alloc(16)));
  await world.settle();
  const auth = requestSpec('auth', { type: 0, scheme: 'digest', auth: Buffer.from('canary:canary') });
  const create = (path: string, data: string) =>
    requestSpec('create', { path, data: Buffer.from(data), acl: path === '/r' ? OPEN_ACL : acl, flags });
  for (const part of [auth, create('/canary', CANARY_DATA), create('/r', '')]) send(canary, request(part, 1));
  await world.settle();
  canary.drainWritten();
  return { world, server, canary };
}

/** Checks that the response consists of valid frames and is consistent with the log, and returns an outcome label. */
function classifyOutcome(connection: DirectConnection, world: DirectWorld): string {
  const lines = world.lines.splice(0);
  const error = lines.find(({ level }) => level === 'error');
  if (error) throw new Error(`the server logged an error: ${error.text}`);
  const written = connection.drainWritten();
  const wasDropped = connection.state === 'destroyed';
  const warning = lines.find(({ level, text }) => level === 'warn' && /^(closing|refusing)/.test(text));
  if (wasDropped && !warning) throw new Error('the server dropped the connection without logging a reason');
  if (wasDropped) return `dropped: ${normalizeReason(warning?.text ?? '')}`;
  if (connection.state === 'ended' && isText(written)) return 'four-letter word reply';
  const replies = parseReplies(written);
  if (replies.length === 0) return 'no reply';
  if (connection.state === 'ended') return 'closed after replies';
  const errors = replies.slice(1).map(({ err }) => err);
  return `replied, last result: ${errors.at(-1) ?? 'session opened'}`;
}

/** Strips the parts that vary between inputs. */
const normalizeReason = (text: string): string =>
  text
    .replace(/^.*? at 10\.0\.0\.1:2181: /, '')
    .replace(/^refusing .*/, 'client zxid is ahead of the server')
    .replace(/-?\d+/g, 'n');

interface ParsedReply {
  readonly xid: number;
  readonly err: number;
}

/** @throws {Error} if the bytes are not complete frames with reply headers */
function parseReplies(bytes: Buffer): ParsedReply[] {
  const parser = new FrameParser(MAX_REPLY_BYTES);
  parser.push(bytes);
  const replies: ParsedReply[] = [];
  let readBytes = 0;
  while (parser.next()) {
    readBytes = parser.end;
    if (replies.length === 0) {
      replies.push({ xid: 0, err: 0 });
      continue;
    }
    const { xid, err } = ReplyHeader.read(new BinaryInputArchive(parser.buffer, parser.start, parser.end));
    replies.push({ xid, err });
  }
  if (readBytes !== bytes.length)
    throw new Error(`the response has ${bytes.length - readBytes} bytes outside any frame`);
  return replies;
}

/** A four-letter word reply has no length prefix. */
const isText = (bytes: Buffer): boolean => bytes.length > 0 && (bytes[0] as number) >= 0x20;

function assertNoLeaks(server: ZooKeeperServer): void {
  const { outstanding, watches } = server;
  const { connections } = server.cnxns;
  const remaining = { connections: connections.length, outstanding, watchers: watches.data.watcherCount };
  if (remaining.connections !== 1 || remaining.outstanding !== 0 || remaining.watchers !== 0) {
    throw new Error(`resources leaked after the connection closed: ${JSON.stringify(remaining)}`);
  }
}

/** Checks that the well-behaved client still gets correct replies. */
async function checkCanary({ world, canary }: RunningServer): Promise<void> {
  send(canary, request(requestSpec('ping', null), Xid.ping));
  send(canary, request(requestSpec('getData', { path: '/canary', watch: false }), 7));
  await world.settle();
  const bytes = canary.drainWritten();
  const parser = new FrameParser(MAX_REPLY_BYTES);
  parser.push(bytes);
  const actual: string[] = [];
  while (parser.next()) {
    const archive = new BinaryInputArchive(parser.buffer, parser.start, parser.end);
    const { xid, err } = ReplyHeader.read(archive);
    const data = xid === 7 && err === 0 ? GetDataResponse.read(archive).data?.toString() : '';
    actual.push(`${xid} ${err} ${data}`);
  }
  const expected = ['-2 0 ', `7 0 ${CANARY_DATA}`];
  if (actual.join() !== expected.join()) throw new Error(`the canary client received ${actual.join() || 'nothing'}`);
}

const OPEN_ACL = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];

function send(connection: DirectConnection, body: Buffer): void {
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length);
  connection.feed(Buffer.concat([length, body]));
}

const request = (part: RequestSpec, xid: number): Buffer => encodeRequest(part, xid, '/r', 0n);

// -------------------------------------------------------------------------------------------- inputs

const framed = (body: Buffer): Frame => ({ body, length: null });
const unframed = (text: string): Frame => ({ body: Buffer.from(text, 'latin1'), length: 'none' });

function connectFrame(sessionId: SessionId, passwd: Buffer): Buffer {
  const record = { protocolVersion: 0, lastZxidSeen: NO_ZXID, timeOut: 30_000, sessionId, passwd, readOnly: false };
  return encodeRecord((archive) => ConnectRequest.write(archive, record));
}

/** Builds the seed inputs: short slices of a differential sequence, handshake variants and four-letter words. */
function serverSeeds(): FuzzInput[] {
  const connect = framed(connectFrame(NO_SESSION, Buffer.alloc(16)));
  const parts = generateSequence('fuzz', { steps: 700, sessions: 1, expirations: 0 }).flatMap(requestsOf);
  const seeds: FuzzInput[] = [];
  for (let at = 0; at < parts.length; at += 5) {
    const requests = parts.slice(at, at + 5).map((part, i) => framed(Buffer.from(request(part, i + 1))));
    seeds.push({ frames: [connect, ...requests], chunkSeed: at % 3 });
  }
  const olderConnect = framed(connect.body.subarray(0, connect.body.length - 1));
  const unknownSessionConnect = framed(connectFrame(0x1234n as SessionId, Buffer.alloc(16, 1)));
  for (const first of [olderConnect, unknownSessionConnect])
    seeds.push({ frames: [first, ...(seeds[0]?.frames.slice(1) ?? [])], chunkSeed: 0 });
  for (const command of ['ruok', 'srvr', 'stat', 'envi', 'wchs', 'none', 'conf', 'mntr', 'dump', '\xff\xf4\xff\xfd']) {
    seeds.push({ frames: [unframed(command)], chunkSeed: 0 });
  }
  return seeds;
}

const requestsOf = (step: Step): readonly RequestSpec[] =>
  step.kind === 'requests' ? step.requests.filter(({ opcode }) => opcode !== OpCode.closeSession) : [];
