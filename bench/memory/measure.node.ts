/**
 * The memory benchmark: measures the footprint of idle sessions and of watches. Each measurement starts a fresh server
 * and samples its memory before and after.
 *
 * The resident set size is what matters for sizing a machine, but it includes memory that the server has not yet
 * returned to the operating system. For Apache's server, `jcmd` therefore also reports the live heap after garbage
 * collection.
 */
import { execFile } from 'node:child_process';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ExistsRequest } from '#05-jute/records/proto.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { FrameParser } from '#06-network-protocol/framing.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { rssBytesOf } from '#tests/processes/process-stat.node.js';
import type { Progress } from '../interleave.node.js';
import { encodeRequest } from '../load/frames.js';
import { assertSessionOpened, connectFrame } from '../load/handshake.js';
import { ERR_OFFSET } from '../load/load-session.node.js';
import { assertCanOpen } from '../load/open-files.node.js';
import type { FootprintResult, MemoryResult } from '../results.js';
import { type BenchMember, type BenchServer, startServer } from '../servers/bench-server.node.js';
import { type Competitor, isApache, nameOf } from '../servers/competitors.node.js';

const SESSIONS = 10_000;
const WATCHES = 1_000_000;
const WATCHING_SESSIONS = 100;

/** The number of sessions opened concurrently. */
const OPEN_BATCH_SIZE = 100;
/** The number of requests in flight per session. */
const OUTSTANDING = 500;
/** Well below the session timeout. */
const PING_INTERVAL_MS = 10_000;
/** The resident set size is steady once it changes by less than this fraction in one polling interval. */
const STEADY_TOLERANCE = 0.01;
const STEADY_POLL_INTERVAL_MS = 2_000;
const STEADY_TIMEOUT_MS = 30_000;

/** @throws {Error} (as a rejection) if the server fails to start, rejects a session or a watch, or closes a connection */
export async function measureMemory(kind: Competitor, progress: Progress): Promise<MemoryResult> {
  assertCanOpen(SESSIONS);
  const sessions = await measureFootprint(kind, 'idle sessions', SESSIONS, progress, (port, idle) =>
    openSessions(port, SESSIONS, idle),
  );
  const watches = await measureFootprint(kind, 'watches', WATCHES, progress, async (port, watching) => {
    await openSessions(port, WATCHING_SESSIONS, watching);
    const watchesPerSession = WATCHES / WATCHING_SESSIONS;
    await Promise.all(watching.map((session, i) => session.watch(i * watchesPerSession, watchesPerSession)));
  });
  return { sessions, watches };
}

/** The server is standalone, so it has exactly one member. */
const memberOf = ({ members }: BenchServer): BenchMember => members[0] as BenchMember;

async function measureFootprint(
  kind: Competitor,
  description: string,
  count: number,
  progress: Progress,
  populate: (port: number, sessions: IdleSession[]) => Promise<void>,
): Promise<FootprintResult> {
  progress(`memory: starting ${nameOf(kind)} for ${count} ${description}`);
  const server = await startServer(kind);
  const before = await sampleMemory(server);
  const sessions: IdleSession[] = [];
  const pings = setInterval(() => {
    for (const session of sessions) session.ping();
  }, PING_INTERVAL_MS);
  const startMs = performance.now();
  await populate(memberOf(server).port, sessions);
  const seconds = (performance.now() - startMs) / 1000;
  const after = await sampleMemory(server);
  clearInterval(pings);
  const lost = sessions.filter(({ isClosed }) => isClosed).length;
  for (const session of sessions) session.close();
  await server.stop();
  if (lost > 0) throw new Error(`${nameOf(kind)} closed the connections of ${lost} sessions`);
  const heapBytes = before.heapBytes === null || after.heapBytes === null ? null : after.heapBytes - before.heapBytes;
  return { count, seconds, rssBytes: after.rssBytes - before.rssBytes, heapBytes };
}

/** Forces a garbage collection first if the server supports it. */
async function sampleMemory(server: BenchServer): Promise<{ rssBytes: number; heapBytes: number | null }> {
  const { pid } = memberOf(server);
  const heapBytes = isApache(server.kind) ? await javaHeapBytes(pid) : null;
  return { rssBytes: await steadyRssBytes(pid), heapBytes };
}

export async function steadyRssBytes(pid: number): Promise<number> {
  let rssBytes = rssBytesOf([pid]) ?? Number.NaN;
  for (let waitedMs = 0; waitedMs < STEADY_TIMEOUT_MS; waitedMs += STEADY_POLL_INTERVAL_MS) {
    await sleep(STEADY_POLL_INTERVAL_MS);
    const now = rssBytesOf([pid]) ?? Number.NaN;
    const isSteady = Math.abs(now - rssBytes) < STEADY_TOLERANCE * rssBytes;
    rssBytes = now;
    if (isSteady) break;
  }
  return rssBytes;
}

/** Returns the size of the live heap after garbage collection, or null if `jcmd` is unavailable. */
async function javaHeapBytes(pid: number): Promise<number | null> {
  try {
    const { stdout } = await promisify(execFile)('jcmd', [String(pid), 'GC.class_histogram'], { maxBuffer: 1 << 26 });
    const total = /^Total\s+\d+\s+(\d+)$/m.exec(stdout);
    return total ? Number(total[1]) : null;
  } catch {
    return null;
  }
}

async function openSessions(port: number, count: number, sessions: IdleSession[]): Promise<void> {
  while (sessions.length < count) {
    const opening = Array.from(
      { length: Math.min(OPEN_BATCH_SIZE, count - sessions.length) },
      () => new IdleSession(port),
    );
    await Promise.all(opening.map((session) => session.opened));
    sessions.push(...opening);
  }
}

const PING = encodeRequest(Xid.ping, OpCode.ping);

/** A session that only pings, and may set watches. */
export class IdleSession {
  readonly opened: Promise<void>;
  isClosed = false;
  private readonly socket: Socket;
  private readonly parser = new FrameParser(1 << 20);
  private isOpen = false;
  private onReply: (code: number) => void = () => {};

  constructor(port: number) {
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.opened = new Promise((resolve, reject) => {
      this.onReply = () => resolve();
      this.socket.on('error', reject);
      this.socket.on('close', () => {
        this.isClosed = true;
        reject(new Error('the server closed the connection'));
      });
    });
    this.opened.catch(() => {});
    this.socket.on('data', (chunk: Buffer) => this.read(chunk));
    this.socket.write(connectFrame());
  }

  /** Sets watches on `count` nonexistent nodes. */
  watch(firstIndex: number, count: number): Promise<void> {
    return new Promise((resolve, reject) => {
      let sent = 0;
      let replyCount = 0;
      const send = (): void => {
        const frames: Buffer[] = [];
        for (; sent < count && sent - replyCount < OUTSTANDING; sent++)
          frames.push(existsFrame(sent + 1, firstIndex + sent));
        if (frames.length > 0) this.socket.write(Buffer.concat(frames));
      };
      this.socket.once('close', () => reject(new Error('the server closed the connection')));
      this.onReply = (code) => {
        replyCount++;
        // A refused request sets no watch, and so would seem to cost no memory.
        const isWatching = code === ErrorCode.OK || code === ErrorCode.NoNode;
        if (!isWatching) reject(new Error(`the server returned ${errorCodeName(code)}`));
        else if (replyCount === count) resolve();
        else if (sent - replyCount < OUTSTANDING / 2) send();
      };
      send();
    });
  }

  ping(): void {
    this.socket.write(PING);
  }

  close(): void {
    this.socket.removeAllListeners('close');
    this.socket.on('close', () => {});
    this.socket.destroy();
  }

  private read(chunk: Buffer): void {
    this.parser.push(chunk);
    while (this.parser.next()) {
      if (!this.isOpen) assertSessionOpened(this.parser);
      this.isOpen = true;
      const { buffer, start } = this.parser;
      if (buffer.readInt32BE(start) !== Xid.ping) this.onReply(buffer.readInt32BE(start + ERR_OFFSET));
    }
    this.parser.saveRemainder();
  }
}

function existsFrame(xid: number, number: number): Buffer {
  const path = `/bench/watches/node-${String(number).padStart(7, '0')}`;
  return encodeRequest(xid, OpCode.exists, (archive) => ExistsRequest.write(archive, { path, watch: true }));
}
