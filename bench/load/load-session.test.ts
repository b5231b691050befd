/** Tests of `LoadSession` against a scripted server, which can violate the protocol on purpose. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { afterEach, describe, expect, test } from 'vitest';
import { ConnectResponse, GetDataRequest, ReplyHeader } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { FrameParser } from '#06-network-protocol/framing.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';
import { type MultiResult, writeMultiResponse } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { LatencyHistogram } from '#runtime/latency-histogram.js';
import { CertificateAuthority, type KeyAndCert } from '#tests/fixtures/certificates.node.js';
import { encodeFrame } from './frames.js';
import { type LoadCounters, openLoadSession } from './load-session.node.js';
import { multiTemplate, requestTemplate } from './request-ring.js';
import { Schedule } from './schedule.js';

const get = [requestTemplate(OpCode.getData, GetDataRequest, { path: '/a', watch: false })];
const servers: Server[] = [];

afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});

describe('LoadSession', () => {
  test('sends requests up to the limit and counts every reply', async () => {
    const { session, counts, received } = await openSessionWithFakeServer(({ socket, xids }) => reply(socket, xids));
    await session.loop(get, 16, 1000);
    expect(received).toEqual(Array.from({ length: 1000 }, (_, i) => i + 1));
    expect(counts.operations).toBe(1000);
    expect(counts.latencies.count).toBe(1000);
    expect(counts.errors).toEqual(new Map());
    session.destroy();
  });

  test('works over TLS and rejects a certificate from an unknown CA', async () => {
    const authority = new CertificateAuthority();
    const tls = { ...authority.issue('CN=zoo1'), authority: authority.cert };
    const { session, counts } = await openSessionWithFakeServer(({ socket, xids }) => reply(socket, xids), { tls });
    await session.loop(get, 16, 1000);
    expect(counts.operations).toBe(1000);
    session.destroy();
    const untrusted = { ...tls, authority: new CertificateAuthority().cert };
    await expect(openSessionWithFakeServer(() => {}, { tls: untrusted })).rejects.toThrow('certificate');
  });

  test('never has more than K requests in flight', async () => {
    const waiting: number[] = [];
    let maxInFlight = 0;
    const { session } = await openSessionWithFakeServer(({ socket, xids }) => {
      waiting.push(...xids);
      maxInFlight = Math.max(maxInFlight, waiting.length);
      // Reply to only some requests, so that the next ones are sent in groups of varying size.
      const replyToSome = () => {
        reply(socket, waiting.splice(0, 1 + (waiting.length >> 1)));
        if (waiting.length > 0) setImmediate(replyToSome);
      };
      setImmediate(replyToSome);
    });
    await session.loop(get, 7, 500);
    expect(maxInFlight).toBe(7);
    session.destroy();
  });

  test('an open loop sends only what is due, and measures from then even if the limit on requests delays it', async () => {
    const { session, counts } = await openSessionWithFakeServer(({ socket, xids }) => reply(socket, xids));
    const firstMs = performance.now() - 100_000;
    const done = session.follow(get, 4, new Schedule(firstMs, 1, { fromMs: firstMs, untilMs: firstMs + 19.5 }));
    const sentBy = (elapsedMs: number): number => {
      session.sendDue(firstMs + elapsedMs);
      return session.sent;
    };
    expect([-1, 1.5, 1.6, 10].map(sentBy)).toEqual([0, 2, 2, 4]);
    await done;
    expect(counts.latencies.count).toBe(20);
    expect(counts.latencies.percentileUs(1)).toBeGreaterThan(99e6);
    session.destroy();
  });

  test('parses replies that are split across chunks', async () => {
    // Serialize the writes, because new requests arrive while earlier replies are still being sent.
    let written = Promise.resolve();
    const { session, counts } = await openSessionWithFakeServer(({ socket, xids }) => {
      written = written.then(async () => {
        const bytes = Buffer.concat(xids.map((xid) => replyFrame(xid)));
        for (let at = 0; at < bytes.length; at += 5) {
          socket.write(bytes.subarray(at, at + 5));
          await new Promise((resolve) => setImmediate(resolve));
        }
      });
    });
    await session.loop(get, 4, 40);
    expect(counts.operations).toBe(40);
    session.destroy();
  });

  test('counts only errors while recording is off', async () => {
    const { session, counts } = await openSessionWithFakeServer(({ socket, xids }) =>
      reply(socket, xids, ErrorCode.NoNode),
    );
    counts.recording = false;
    await session.loop(get, 2, 10);
    expect(counts.operations).toBe(0);
    expect(counts.latencies.count).toBe(0);
    expect(counts.errors).toEqual(new Map([['NoNode', 10]]));
    session.destroy();
  });

  test('does not count the allowed error code as an error', async () => {
    const { session, counts } = await openSessionWithFakeServer(({ socket, xids }) =>
      reply(socket, xids, ErrorCode.NodeExists),
    );
    await session.loop(get, 2, 10, ErrorCode.NodeExists);
    expect(counts.errors).toEqual(new Map());
    session.destroy();
  });

  const failed = (...codes: number[]): MultiResult[] => codes.map((error) => ({ type: OpCode.error, error }));

  test.each<[string, MultiResult[], Record<string, number>]>([
    ['succeeds', [{ type: OpCode.delete }, { type: OpCode.delete }], {}],
    ['fails in its first step', failed(ErrorCode.NoAuth, ErrorCode.RuntimeInconsistency), { NoAuth: 3 }],
    ['fails in a later step', failed(ErrorCode.OK, ErrorCode.NoNode), { NoNode: 3 }],
    ['has no results', [], { RuntimeInconsistency: 3 }],
  ])('counts the errors in the body of a multi that %s', async (_, results, errors) => {
    const { session, counts } = await openSessionWithFakeServer(({ socket, xids: [xid = 0] }) =>
      socket.write(
        encodeFrame((archive) => {
          ReplyHeader.write(archive, { xid, zxid: zxid(1n), err: ErrorCode.OK });
          // Null data begins with -1, like a failed multi.
          if (xid % 2 === 0) archive.writeInt(-1);
          else writeMultiResponse(archive, results);
        }),
      ),
    );
    const multi = multiTemplate(['/a', '/b'].map((path) => ({ type: OpCode.delete, record: { path, version: -1 } })));
    await session.loop([multi, ...get], 1, 6);
    expect(Object.fromEntries(counts.errors)).toEqual(errors);
    session.destroy();
  });

  test('stop drains outstanding requests and sends no new ones', async () => {
    let stop = () => {};
    const { session, received } = await openSessionWithFakeServer(({ socket, xids }) => {
      if (xids.includes(50)) stop();
      reply(socket, xids);
    });
    stop = () => session.stop();
    await session.loop(get, 5);
    expect(session.sent).toBe(received.length);
    expect(session.sent).toBeGreaterThanOrEqual(50);
    session.destroy();
  });

  test.each<[string, RequestHandler, string]>([
    ['a reply with the wrong xid', ({ socket }) => reply(socket, [2]), 'reply has xid 2, expected 1'],
    ['an extra reply', ({ socket }) => reply(socket, [1, 2]), 'unexpected reply with xid 2'],
    ['a reply that is too short', ({ socket }) => socket.write(encodeFrame(() => {})), 'reply too short: 0 bytes'],
    ['a closed connection', ({ socket }) => socket.end(), 'the server closed the connection'],
  ])('%s fails the loop', async (_, onRequests, message) => {
    const { session } = await openSessionWithFakeServer(onRequests);
    await expect(session.loop(get, 1)).rejects.toThrow(message);
    await expect(session.loop(get, 1), 'later loops fail too').rejects.toThrow(message);
  });

  test('fails if the server rejects the session', async () => {
    await expect(openSessionWithFakeServer(() => {}, { sessionTimeoutMs: 0 })).rejects.toThrow(
      'the server rejected the session',
    );
  });
});

type RequestHandler = (at: { socket: Socket; xids: readonly number[] }) => unknown;

/** @param onRequests called once per chunk with the xids of its requests */
async function openSessionWithFakeServer(
  onRequests: RequestHandler,
  { sessionTimeoutMs = 40_000, tls }: { sessionTimeoutMs?: number; tls?: KeyAndCert & { authority: string } } = {},
) {
  const received: number[] = [];
  const serve = (socket: Socket): void => {
    const parser = new FrameParser(1000);
    let opened = false;
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      const xids: number[] = [];
      parser.push(chunk);
      while (parser.next()) {
        if (opened) xids.push(parser.buffer.readInt32BE(parser.start));
        else socket.write(connectResponse(sessionTimeoutMs));
        opened = true;
      }
      parser.saveRemainder();
      received.push(...xids);
      if (xids.length > 0) onRequests({ socket, xids });
    });
  };
  const server = tls ? createTlsServer(tls, serve) : createServer(serve);
  servers.push(server);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const counts: LoadCounters = { recording: true, operations: 0, latencies: new LatencyHistogram(), errors: new Map() };
  const session = await openLoadSession(
    { port: (server.address() as AddressInfo).port, caCert: tls?.authority },
    counts,
  );
  return { session, counts, received };
}

function reply(socket: Socket, xids: readonly number[], err: number = ErrorCode.OK): void {
  socket.write(Buffer.concat(xids.map((xid) => replyFrame(xid, err))));
}

function replyFrame(xid: number, err: number = ErrorCode.OK): Buffer {
  return encodeFrame((archive) => ReplyHeader.write(archive, { xid, zxid: zxid(1n), err }));
}

function connectResponse(timeOut: number): Buffer {
  const passwd = Buffer.alloc(16);
  return encodeFrame((archive) =>
    ConnectResponse.write(archive, { protocolVersion: 0, timeOut, sessionId: sessionId(1n), passwd, readOnly: false }),
  );
}
