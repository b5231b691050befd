import { beforeEach, describe, expect, test } from 'vitest';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { CreateResponse, GetDataResponse, SetDataResponse } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { zxid } from '#06-network-protocol/ids.js';
import { type MultiStep, readMultiResponse } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { FinalRequestProcessor } from '#12-request-processors/final-request-processor.js';
import { create, create2 } from '#12-request-processors/operations/create.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import { multi } from '#12-request-processors/operations/multi.js';
import type { Operation, ReadOperation } from '#12-request-processors/operations/operation.js';
import { exists, getData, ping } from '#12-request-processors/operations/reads.js';
import { closeSession, createSession } from '#12-request-processors/operations/session.js';
import { setData } from '#12-request-processors/operations/set-data.js';
import { PrepRequestProcessor } from '#12-request-processors/prep-request-processor.js';
import type { Request } from '#12-request-processors/request.js';
import { createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import {
  newFinalProcessor,
  newRequest,
  newState,
  type Reply,
  TestRequester,
} from '#tests/fixtures/processor-fixtures.js';
import { proves } from '#tests/harness/proves.js';

let state: ReturnType<typeof newState>;
let session: Session;
let client: TestRequester;
let final: FinalRequestProcessor;
let prep: PrepRequestProcessor;
/** Prepared but not yet applied. */
let outstanding: Request[];
let xid: number;

beforeEach(() => {
  state = newState();
  session = state.openSessions[0] as Session;
  client = new TestRequester();
  final = newFinalProcessor(state);
  outstanding = [];
  xid = 0;
  prep = new PrepRequestProcessor(state, zxid(0n), { process: (request) => outstanding.push(request) });
});

/** Submits a request the way the server does. */
function send(operation: Operation, record: unknown, requester: TestRequester | null = client): void {
  const request = newRequest(session, operation, record, { requester, xid: ++xid });
  if (operation.kind === 'write') {
    requester?.order.add(request);
    prep.process(request);
  } else if (requester?.order.isIdle !== false) final.processRead(request);
  else requester.order.add(request);
}

/** Completes the oldest outstanding write, as if it had become durable. */
function completeOldestWrite(): void {
  const request = outstanding.shift();
  if (!request) throw new Error('there is no outstanding write');
  final.process(request);
}

function execute(operation: Operation, record: unknown): Reply {
  send(operation, record);
  while (outstanding.length > 0) completeOldestWrite();
  return client.replies.at(-1) as Reply;
}

const body = ({ body }: Reply): BinaryInputArchive => new BinaryInputArchive(body);

describe('a write', () => {
  test('is applied and answered with its zxid once it is durable', () => {
    send(create, createRequest('/a'));
    expect([state.tree.get('/a'), client.replies, state.changes.count]).toEqual([undefined, [], 2]);
    completeOldestWrite();
    expect(state.tree.require('/a').czxid).toBe(1n);
    expect(client.replies).toMatchObject([{ xid: 1, zxid: 1n, error: ErrorCode.OK }]);
    expect(CreateResponse.read(body(client.replies[0] as Reply))).toEqual({ path: '/a' });
    expect(state.changes.count).toBe(0);
    proves('FR-04');
  });

  test('that fails is answered with its error and the zxid that it consumed', () => {
    expect(execute(create, createRequest('/a/b'))).toMatchObject({ xid: 1, zxid: 1n, error: ErrorCode.NoNode });
    expect(client.replies[0]?.body.length).toBe(0);
    expect(execute(deleteNode, deleteRequest('/none'))).toMatchObject({ zxid: 2n, error: ErrorCode.NoNode });
  });

  test('that is a failed multi is answered with OK and per-operation errors', () => {
    const steps: MultiStep[] = [
      { type: OpCode.create, record: createRequest('/a') },
      { type: OpCode.delete, record: deleteRequest('/none') },
      { type: OpCode.create, record: createRequest('/b') },
    ];
    const reply = execute(multi, steps);
    expect(reply.error).toBe(ErrorCode.OK);
    expect(readMultiResponse(body(reply))).toEqual([
      { type: OpCode.error, error: ErrorCode.OK },
      { type: OpCode.error, error: ErrorCode.NoNode },
      { type: OpCode.error, error: ErrorCode.RuntimeInconsistency },
    ]);
    expect([state.tree.get('/a'), state.changes.count]).toEqual([undefined, 0]);
    proves('MU-6');
  });

  test('that is a multi returns the stat as of each operation', () => {
    const steps: MultiStep[] = [
      { type: OpCode.create2, record: createRequest('/a') },
      { type: OpCode.setData, record: setDataRequest('/a', 'x') },
      { type: OpCode.setData, record: setDataRequest('/a', 'xyz') },
    ];
    const results = readMultiResponse(body(execute(multi, steps)));
    expect(results).toMatchObject([
      { stat: { version: 0, dataLength: 0 } },
      { stat: { version: 1, dataLength: 1 } },
      { stat: { version: 2, dataLength: 3 } },
    ]);
  });

  test('that originates in the server gets no reply', () => {
    send(create, createRequest('/a'), null);
    completeOldestWrite();
    expect([client.replies, state.tree.get('/a') !== undefined]).toEqual([[], true]);
    expect(state.stats.latencies.count).toBe(0);
  });

  test('triggers watches before its reply is sent', () => {
    execute(create, createRequest('/a'));
    execute(getData, { path: '/a', watch: true });
    client.transcript.length = 0;
    execute(setData, setDataRequest('/a', 'x'));
    expect(client.transcript).toEqual([`event ${EventType.NodeDataChanged} /a`, 'reply 3']);
    proves('FR-05');
  });
});

describe("a client's replies", () => {
  test("are in request order, and a read sees the client's earlier writes", () => {
    execute(create, createRequest('/a'));
    send(setData, setDataRequest('/a', 'one'));
    send(getData, { path: '/a', watch: false });
    send(setData, setDataRequest('/a', 'two'));
    send(getData, { path: '/a', watch: false });
    expect(client.replies).toHaveLength(1);
    completeOldestWrite();
    expect(client.replies.map((reply) => reply.xid)).toEqual([1, 2, 3]);
    completeOldestWrite();
    expect(client.replies.map((reply) => reply.xid)).toEqual([1, 2, 3, 4, 5]);
    const read = (index: number) => GetDataResponse.read(body(client.replies[index] as Reply)).data?.toString();
    expect([read(2), read(4)]).toEqual(['one', 'two']);
    expect(SetDataResponse.read(body(client.replies[1] as Reply)).stat.version).toBe(1);
    proves('FR-05');
  });

  test("do not wait for another client's writes", () => {
    const other = new TestRequester();
    send(create, createRequest('/a'));
    send(exists, { path: '/a', watch: false }, other);
    expect(other.replies).toMatchObject([{ error: ErrorCode.NoNode, zxid: 0n }]);
    completeOldestWrite();
    send(exists, { path: '/a', watch: false }, other);
    expect(other.replies[1]).toMatchObject({ error: ErrorCode.OK, zxid: 1n });
  });
});

describe('a read', () => {
  test('that fails has no reply body', () => {
    const failing: ReadOperation<null> = {
      ...(ping as ReadOperation<null>),
      opcode: OpCode.getData,
      writeReply() {
        throw KeeperException.of(ErrorCode.NoAuth);
      },
    };
    expect(execute(failing, null)).toMatchObject({ error: ErrorCode.NoAuth, zxid: 0n });
  });

  test('fails if its session is closing', () => {
    state.sessions.setClosing(session.id);
    expect(execute(exists, { path: '/', watch: true }).error).toBe(ErrorCode.SessionExpired);
    expect(state.watches.data.watchCount).toBe(0);
    proves('SE-11', 'PR-05');
  });

  test('is skipped and sets no watch if its connection has closed', () => {
    send(create, createRequest('/a'));
    send(getData, { path: '/a', watch: true });
    client.isClosed = true;
    completeOldestWrite();
    expect(client.replies.map((reply) => reply.xid)).toEqual([1]);
    expect(state.watches.data.watchCount).toBe(0);
    expect(client.order.isIdle).toBe(true);
    proves('WM-9');
  });

  test('propagates an internal error instead of replying', () => {
    const broken: ReadOperation<null> = {
      ...(ping as ReadOperation<null>),
      writeReply() {
        throw new TypeError('broken');
      },
    };
    expect(() => send(broken, null)).toThrow(TypeError);
  });

  test('that is a ping is answered with the reserved ping xid', () => {
    expect(execute(ping, null).xid).toBe(-2);
    proves('XID-2');
  });
});

describe('sessions', () => {
  test('the handshake completes only once createSession is durable', () => {
    send(createSession, null);
    expect(client.transcript).toEqual([]);
    completeOldestWrite();
    expect(client.transcript).toEqual(['session 0x100']);
    proves('SE-09');
  });

  test('requests before closeSession succeed, including a read queued behind a write', () => {
    send(create, createRequest('/a'));
    send(exists, { path: '/a', watch: false });
    send(closeSession, null);
    completeOldestWrite();
    completeOldestWrite();
    expect(client.replies.map(({ error }) => error)).toEqual([ErrorCode.OK, ErrorCode.OK, ErrorCode.OK]);
    proves('PR-05');
  });

  test('closeSession deletes the ephemeral nodes, replies, and then closes the connection', () => {
    execute(create2, createRequest('/a', { flags: CreateMode.ephemeral }));
    client.transcript.length = 0;
    send(closeSession, null);
    expect(state.sessions.get(session.id)).toBe(session);
    completeOldestWrite();
    expect(client.transcript).toEqual(['reply 2', 'close']);
    expect([state.tree.get('/a'), state.sessions.get(session.id)]).toEqual([undefined, undefined]);
    proves('CS-1');
  });
});

test("latency is measured from a request's arrival until its reply is flushed", () => {
  expect(state.stats.latencies).toMatchObject({ count: 0, min: 0, max: 0, average: 0 });
  execute(create, createRequest('/a'));
  state.clock.nowMs = 1010;
  state.stats.onRepliesFlushed(state.clock);
  state.stats.onRepliesFlushed(state.clock);
  execute(getData, { path: '/a', watch: false });
  state.clock.nowMs = 1030;
  state.stats.onRepliesFlushed(state.clock);
  expect(state.stats.latencies).toMatchObject({ count: 2, min: 10, max: 30, average: 20 });
  expect(state.stats.updateLatencies).toMatchObject({ count: 1, sum: 10, lastMs: 10, lastReplyMs: 1010 });
  expect(state.stats.readLatencies).toMatchObject({ count: 1, sum: 30 });
  state.stats.reset();
  expect([state.stats.latencies.count, state.stats.reads]).toEqual([0, 0]);
});
