import { beforeEach, describe, expect, test } from 'vitest';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, sessionId, zxid } from '#06-network-protocol/ids.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { create, sequenceSuffix } from '#12-request-processors/operations/create.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import { deleteContainer } from '#12-request-processors/operations/delete-container.js';
import { multi } from '#12-request-processors/operations/multi.js';
import type { Operation, WriteOperation } from '#12-request-processors/operations/operation.js';
import { closeSession, createSession } from '#12-request-processors/operations/session.js';
import { setAcl } from '#12-request-processors/operations/set-acl.js';
import { setData } from '#12-request-processors/operations/set-data.js';
import { nextVersion } from '#12-request-processors/operations/versions.js';
import { PrepRequestProcessor } from '#12-request-processors/prep-request-processor.js';
import type { Request } from '#12-request-processors/request.js';
import { createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import { newRequest, newState } from '#tests/fixtures/processor-fixtures.js';
import { proves } from '#tests/harness/proves.js';

const LAST_ZXID = zxid(0x5_0000_0007n);

let state: ReturnType<typeof newState>;
let prep: PrepRequestProcessor;
let forwarded: Request[];
let session: Session;

beforeEach(() => {
  state = newState(2);
  forwarded = [];
  session = state.openSessions[0] as Session;
  prep = new PrepRequestProcessor(state, LAST_ZXID, { process: (request) => forwarded.push(request) });
});

/** Prepares a request without applying it, so that later requests see it as an outstanding change. */
function decide(operation: Operation, record: unknown, requestingSession = session): TxnBody {
  const request = newRequest(requestingSession, operation, record, { xid: 9 });
  prep.process(request);
  return (request.txn as Transaction).body;
}

const errorOf = (body: TxnBody): number | null => (body.type === OpCode.error ? body.record.err : null);

/** The type and error code of each step of a multi. */
const stepsOf = (body: TxnBody): [number, number | null][] =>
  body.type === OpCode.multi ? body.record.steps.map((step) => [step.type, errorOf(step)]) : [];

const createStep = (path: string, flags = 0): MultiStep => ({
  type: OpCode.create,
  record: createRequest(path, { flags }),
});
const deleteStep = (path: string): MultiStep => ({ type: OpCode.delete, record: deleteRequest(path) });
const setDataStep = (path: string, version = -1): MultiStep => ({
  type: OpCode.setData,
  record: setDataRequest(path, 'x', version),
});

describe('a write', () => {
  test('gets the next zxid and the current time, even if it fails', () => {
    decide(create, createRequest('/a'));
    state.clock.nowMs += 50;
    expect(errorOf(decide(deleteNode, deleteRequest('/none')))).toBe(ErrorCode.NoNode);
    decide(create, createRequest('/b'));
    expect(forwarded.map(({ txn }) => txn?.header)).toEqual(
      [OpCode.create, OpCode.error, OpCode.create].map((type, i) => ({
        clientId: session.id,
        cxid: 9,
        zxid: LAST_ZXID + BigInt(i + 1),
        time: state.clock.wallMs() - (i === 0 ? 50 : 0),
        type,
      })),
    );
    proves('ST-11');
  });

  test('that fails leaves no outstanding changes', () => {
    const failing: WriteOperation<null> = {
      ...closeSession,
      prepare(context) {
        create.prepare(context, createRequest('/half'));
        throw KeeperException.of(ErrorCode.BadArguments);
      },
    };
    expect(errorOf(decide(failing, null))).toBe(ErrorCode.BadArguments);
    expect([state.changes.count, state.changes.find('/half')]).toEqual([0, undefined]);
    expect(errorOf(decide(create, createRequest('/half')))).toBeNull();
  });

  test('propagates an internal error and is not passed on', () => {
    const broken: WriteOperation<null> = {
      ...closeSession,
      prepare() {
        throw new TypeError('broken');
      },
    };
    expect(() => decide(broken, null)).toThrow(TypeError);
    expect(forwarded).toEqual([]);
  });

  test('sees the effects of earlier outstanding writes', () => {
    decide(create, createRequest('/a'));
    expect(errorOf(decide(create, createRequest('/a')))).toBe(ErrorCode.NodeExists);
    expect(decide(setData, setDataRequest('/a', 'x', 0))).toMatchObject({ record: { version: 1 } });
    expect(errorOf(decide(setData, setDataRequest('/a', 'y', 0)))).toBe(ErrorCode.BadVersion);
    expect(errorOf(decide(deleteNode, deleteRequest('/a', 1)))).toBeNull();
    expect(errorOf(decide(setData, setDataRequest('/a', 'z')))).toBe(ErrorCode.NoNode);
    expect(state.tree.get('/a')).toBeUndefined();
  });

  test('is checked against the ACL set by an outstanding write', () => {
    decide(create, createRequest('/a'));
    const acl = [{ perms: 31 & ~2, id: { scheme: 'world', id: 'anyone' } }];
    expect(errorOf(decide(setAcl, { path: '/a', acl, version: 0 }))).toBeNull();
    expect(errorOf(decide(setData, setDataRequest('/a', 'x')))).toBe(ErrorCode.NoAuth);
    proves('AL-16');
  });

  test("uses the parent's outstanding sequence number and child count", () => {
    decide(create, createRequest('/q'));
    const flags = CreateMode.persistentSequential;
    for (const number of ['0', '1', '2']) {
      const body = decide(create, createRequest('/q/', { flags }));
      expect(body).toMatchObject({ record: { path: `/q/000000000${number}`, parentCVersion: Number(number) + 1 } });
    }
    expect(errorOf(decide(deleteNode, deleteRequest('/q')))).toBe(ErrorCode.NotEmpty);
    decide(deleteNode, deleteRequest('/q/0000000001'));
    expect(decide(create, createRequest('/q/', { flags }))).toMatchObject({ record: { path: '/q/0000000003' } });
    proves('DT-01', 'DT-02');
  });
});

describe('a multi', () => {
  test('has one zxid, and each step sees the earlier steps', () => {
    const body = decide(multi, [
      createStep('/a'),
      createStep('/a/b'),
      setDataStep('/a', 0),
      setDataStep('/a', 1),
      deleteStep('/a/b'),
      createStep('/a/b'),
    ]);
    expect(stepsOf(body).map(([, error]) => error)).toEqual(new Array(6).fill(null));
    expect(state.changes.find('/a')).toMatchObject({ version: 2, cversion: 2, childCount: 1, zxid: LAST_ZXID + 1n });
    expect(forwarded).toHaveLength(1);
    proves('PR-04');
  });

  test('that fails partway identifies the failed step and is rolled back', () => {
    decide(create, createRequest('/a'));
    decide(setData, setDataRequest('/a', 'x'));
    const before = { ...state.changes.find('/a') };
    const body = decide(multi, [
      createStep('/new'),
      setDataStep('/a'),
      setDataStep('/a'),
      deleteStep('/a'),
      createStep('/a', CreateMode.ephemeral),
      setDataStep('/none'),
      createStep('/later'),
    ]);
    expect(stepsOf(body)).toEqual([
      [OpCode.create, null],
      [OpCode.setData, null],
      [OpCode.setData, null],
      [OpCode.delete, null],
      [OpCode.create, null],
      [OpCode.error, ErrorCode.NoNode],
      [OpCode.error, ErrorCode.RuntimeInconsistency],
    ]);
    expect(state.changes.find('/a')).toEqual(before);
    expect([state.changes.find('/new'), state.changes.find('/later')]).toEqual([undefined, undefined]);
    expect(state.changes.ephemerals(session.id)).toEqual([]);
    expect(errorOf(decide(create, createRequest('/new')))).toBeNull();
    proves('PR-04', 'MU-6', 'MU-7');
  });

  test('that fails at its first step still consumes a zxid', () => {
    const body = decide(multi, [deleteStep('/none'), createStep('/a')]);
    expect(stepsOf(body).map(([, error]) => error)).toEqual([ErrorCode.NoNode, ErrorCode.RuntimeInconsistency]);
    decide(create, createRequest('/a'));
    expect(forwarded.map(({ txn }) => txn?.header.zxid)).toEqual([LAST_ZXID + 1n, LAST_ZXID + 2n]);
    proves('MU-7');
  });

  test('without steps changes nothing', () => {
    expect(stepsOf(decide(multi, []))).toEqual([]);
    expect(state.changes.count).toBe(0);
  });
});

describe('a session', () => {
  test('that is closing or removed has all requests rejected', () => {
    decide(closeSession, null);
    expect(errorOf(decide(create, createRequest('/a')))).toBe(ErrorCode.SessionExpired);
    state.sessions.remove(session.id);
    expect(errorOf(decide(create, createRequest('/a')))).toBe(ErrorCode.SessionExpired);
    expect(errorOf(decide(createSession, null))).toBe(ErrorCode.SessionExpired);
    proves('SE-11');
  });

  test('that closes deletes its ephemeral nodes, including outstanding ones', () => {
    const flags = CreateMode.ephemeral;
    decide(create, createRequest('/a', { flags }));
    decide(create, createRequest('/p'));
    decide(create, createRequest('/p/b', { flags }));
    decide(create, createRequest('/gone', { flags }));
    decide(deleteNode, deleteRequest('/gone'));
    decide(create, createRequest('/other', { flags }), state.openSessions[1]);
    expect(decide(closeSession, null)).toEqual({ type: OpCode.closeSession, record: { paths2Delete: ['/a', '/p/b'] } });
    expect([state.changes.find('/a'), state.changes.find('/p')?.childCount]).toEqual([undefined, 0]);
    expect(state.changes.find('/other')).toBeDefined();
    expect(errorOf(decide(deleteNode, deleteRequest('/p'), state.openSessions[1]))).toBeNull();
    proves('PR-06');
  });

  test('that closes without a path list logs no digest, which Apache would misread as the list', () => {
    decide(create, createRequest('/a', { flags: CreateMode.ephemeral }));
    decide(closeSession, null);
    state = { ...state, closeSessionTxnEnabled: false };
    prep = new PrepRequestProcessor(state, LAST_ZXID, { process: (request) => forwarded.push(request) });
    decide(closeSession, null);
    decide(create, createRequest('/b'), state.openSessions[1]);
    const digests = forwarded.map(({ txn }) => txn?.digest && 'digest');
    expect(digests).toEqual(['digest', 'digest', null, 'digest']);
  });

  test('that is closed twice, by its client and by expiry, deletes nothing the second time', () => {
    decide(create, createRequest('/a', { flags: CreateMode.ephemeral }));
    decide(closeSession, null);
    expect(decide(closeSession, null)).toMatchObject({ record: { paths2Delete: [] } });
  });

  test('that is not tracked can be closed to delete its orphaned nodes', () => {
    const orphan: Session = { id: sessionId(99n), timeoutMs: 0, isClosing: true, owner: null };
    const stat = { czxid: zxid(1n), mzxid: zxid(1n), ctime: 0, mtime: 0, version: 0, cversion: 0, aversion: 0 };
    state.tree.createNode('/a', null, null, { ...stat, ephemeralOwner: orphan.id, pzxid: zxid(1n) }, -1);
    expect(decide(closeSession, null, orphan)).toMatchObject({ record: { paths2Delete: ['/a'] } });
  });

  test('is created with its timeout in the transaction', () => {
    expect(decide(createSession, null)).toEqual({ type: OpCode.createSession, record: { timeOut: 4000 } });
  });
});

test('deleteContainer needs no session, and rejects non-empty containers and ordinary nodes', () => {
  const server: Session = { id: NO_SESSION, timeoutMs: 0, isClosing: false, owner: null };
  const flags = CreateMode.container;
  const createContainerStep = (path: string): MultiStep => ({
    type: OpCode.createContainer,
    record: createRequest(path, { flags }),
  });
  decide(multi, [createContainerStep('/c'), createContainerStep('/full'), createStep('/full/x'), createStep('/plain')]);
  decide(create, createRequest('/mine', { flags: CreateMode.ephemeral }));
  decide(multi, [createStep('/c/x'), { type: OpCode.delete, record: { path: '/c/x', version: -1 } }]);
  expect(decide(deleteContainer, { path: '/c' }, server)).toEqual({
    type: OpCode.deleteContainer,
    record: { path: '/c' },
  });
  expect(errorOf(decide(deleteContainer, { path: '/c' }, server))).toBe(ErrorCode.NoNode);
  expect(errorOf(decide(deleteContainer, { path: '/full' }, server))).toBe(ErrorCode.NotEmpty);
  for (const path of ['/plain', '/mine']) {
    expect(errorOf(decide(deleteContainer, { path }, server))).toBe(ErrorCode.BadVersion);
  }
  proves('DT-13');
});

describe('sequence numbers and versions', () => {
  test.each([
    [0, '0000000000'],
    [7, '0000000007'],
    [2_147_483_647, '2147483647'],
    [-1, '-000000001'],
    [-2_147_483_648, '-2147483648'],
  ])('cversion %i gives the suffix %s', (cversion, suffix) => {
    expect(sequenceSuffix(cversion)).toBe(suffix);
    proves('DT-01');
  });

  test('nextVersion increments the version if the expected one matches or is -1', () => {
    expect([nextVersion(0, 0), nextVersion(6, -1), nextVersion(2_147_483_647, -1)]).toEqual([1, 7, -2_147_483_648]);
    expect(() => nextVersion(1, 0)).toThrow(KeeperException);
    expect(() => nextVersion(0, -2)).toThrow(KeeperException);
    proves('ST-3');
  });
});
