/**
 * Conformance tests for protocol violations: Zoowalk and Apache ZooKeeper respond the same way, and other clients are
 * not affected.
 */
import { Buffer } from 'node:buffer';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { ConnectionClosedError, connectRaw, framed, type RawConnection } from '#tests/clients/raw-connection.node.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, setDataRequest, statOf } from '#tests/clients/requests.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

/** Parses hex digits, ignoring spaces. */
const bytes = (...hex: string[]): Buffer => Buffer.from(hex.join('').replaceAll(' ', ''), 'hex');
const int = (value: number): string => (value >>> 0).toString(16).padStart(8, '0');
const string = (text: string): string => int(Buffer.byteLength(text)) + Buffer.from(text).toString('hex');
const NULL = int(-1);
const NO_WATCH = '00';
const openAcl = `${int(1)} ${int(31)} ${string('world')} ${string('anyone')}`;
const create = (path: string, acl = openAcl, flags = 0): string => `${path} ${string('x')} ${acl} ${int(flags)}`;
const step = (type: number, body: string): string => `${int(type)} 00 ffffffff ${body}`;
const endOfSteps = `${int(-1)} 01 ffffffff`;

/** These errors close the connection. Apache's server may answer a few more requests first. */
const CLOSING = [-6, -115];

/** Sends a request and returns the reply's error code, or `closed` if the server closed the connection instead. */
async function outcomeOf(session: RawSession, opcode: number, body: string): Promise<string> {
  session.sendRaw(opcode, bytes(body), 77);
  try {
    const { header } = await session.reply();
    if (header.xid !== 77) return `a reply to ${header.xid}`;
    if (CLOSING.includes(header.err)) {
      await session.connection.closed;
      return `${header.err}, closed`;
    }
    await session.call('ping', null);
    return String(header.err);
  } catch (error) {
    if (!(error instanceof ConnectionClosedError)) throw error;
    return 'closed';
  }
}

describeServers('a client that violates the protocol', (server) => {
  const running = useSharedServer(server);
  const isZoowalk = server.name === 'zoowalk';
  let bystander: RawSession;

  beforeAll(async () => {
    bystander = await openSession(running.port, { timeoutMs: 40_000 });
    await createNode(bystander, '/there', { data: 'data' });
    await createNode(bystander, '/seen');
    await bystander.ok('getData', { path: '/seen', watch: true });
  });

  /** The bystander's session and watch must have survived. */
  afterAll(async () => {
    using other = await openSession(running.port);
    await other.ok('setData', setDataRequest('/seen', 'x'));
    expect((await bystander.drainNotifications()).map(({ path }) => path)).toEqual(['/seen']);
    expect(await statOf(bystander, '/there')).toMatchObject({ version: 0, numChildren: 0 });
    bystander[Symbol.dispose]();
  });

  type Case = readonly [description: string, opcode: number, body: string, outcome: string];

  const strings: readonly Case[] = [
    ['a path of -2 bytes', OpCode.getData, `${int(-2)} ${NO_WATCH}`, '-5'],
    ['a path of 2^31 - 1 bytes', OpCode.getData, `${int(0x7fffffff)} ${NO_WATCH}`, '-5'],
    ['a path longer than its frame', OpCode.getData, `${int(3)} 2f61`, '-5'],
    ['a path with invalid UTF-8', OpCode.getData, `${int(3)} 2fff41 ${NO_WATCH}`, '-101'],
    ['a create with invalid UTF-8 in its path', OpCode.create, create(`${int(3)} 2fff41`), '-8'],
    ['data of -2 bytes', OpCode.setData, `${string('/there')} ${int(-2)} ${int(-1)}`, '-5'],
    ['data of 2^31 - 1 bytes', OpCode.setData, `${string('/there')} ${int(0x7fffffff)} ${int(-1)}`, '-5'],
    ['an ACL with 2^31 - 1 entries', OpCode.create, create(string('/acl'), int(0x7fffffff)), '-5'],
    ['an ACL with -2 entries', OpCode.create, create(string('/acl'), int(-2)), isZoowalk ? '-5' : '-114'],
    ['a null ACL', OpCode.create, create(string('/acl'), NULL), '-114'],
    [
      'an ACL entry with a null scheme and id',
      OpCode.create,
      create(string('/acl'), `${int(1)} ${int(31)} ${NULL} ${NULL}`),
      '-114',
    ],
    ['a boolean with the value 7', OpCode.exists, `${string('/there')} 07`, '0'],
    ['trailing bytes after the request', OpCode.getChildren, `${string('/there')} ${NO_WATCH} 01020304`, '0'],
    ['a body on a request that takes none', OpCode.whoAmI, '01020304', '0'],
  ];
  for (const [description, opcode, body, outcome] of strings) {
    test(`${description} (opcode ${opcode}): ${outcome}`, async () => {
      using session = await openSession(running.port);
      expect(await outcomeOf(session, opcode, body)).toBe(outcome);
      proves('JU-03', 'JU-05', 'FR-08');
    });
  }

  const withoutPath: readonly Case[] = [
    ['create', OpCode.create, create(NULL), '-5'],
    ['create2', OpCode.create2, create(NULL), '-5'],
    ['createContainer', OpCode.createContainer, create(NULL, openAcl, 4), '-5'],
    ['delete', OpCode.delete, `${NULL} ${int(-1)}`, '-5'],
    ['exists', OpCode.exists, `${NULL} ${NO_WATCH}`, '-5'],
    ['getData', OpCode.getData, `${NULL} ${NO_WATCH}`, '-5'],
    ['setData', OpCode.setData, `${NULL} ${NULL} ${int(-1)}`, '-8'],
    ['getACL', OpCode.getACL, NULL, '-5'],
    ['setACL', OpCode.setACL, `${NULL} ${openAcl} ${int(-1)}`, '-8'],
    ['getChildren', OpCode.getChildren, `${NULL} ${NO_WATCH}`, '-5'],
    ['getChildren2', OpCode.getChildren2, `${NULL} ${NO_WATCH}`, '-5'],
    ['getAllChildrenNumber', OpCode.getAllChildrenNumber, NULL, '-5'],
    ['getEphemerals', OpCode.getEphemerals, NULL, '0'],
    ['sync', OpCode.sync, NULL, '0'],
    ['addWatch', OpCode.addWatch, `${NULL} ${int(0)}`, '0'],
    ['checkWatches', OpCode.checkWatches, `${NULL} ${int(2)}`, server.has('3.9.0') ? '-121' : '-5'],
    ['removeWatches', OpCode.removeWatches, `${NULL} ${int(2)}`, '-121'],
    ['setWatches', OpCode.setWatches, `${int(0)}${int(0)} ${int(1)} ${NULL} ${int(0)} ${int(0)}`, '-5'],
    ['check in a multi', OpCode.multi, `${step(OpCode.check, `${NULL} ${int(-1)}`)} ${endOfSteps}`, '-5'],
  ];
  for (const [description, opcode, body, outcome] of withoutPath) {
    test(`${description} with a null path: ${outcome}`, async () => {
      using session = await openSession(running.port);
      expect(await outcomeOf(session, opcode, body)).toBe(outcome);
      proves('PA-4');
    });
  }

  const lists: readonly Case[] = [
    ['a null list of data watches', OpCode.setWatches, `${int(0)}${int(0)} ${NULL} ${int(0)} ${int(0)}`, '-5'],
    ['a null list of child watches', OpCode.setWatches, `${int(0)}${int(0)} ${int(0)} ${int(0)} ${NULL}`, '-5'],
    ['-2 data watches', OpCode.setWatches, `${int(0)}${int(0)} ${int(-2)} ${int(0)} ${int(0)}`, isZoowalk ? '-5' : '0'],
    [
      'a null list of persistent watches',
      OpCode.setWatches2,
      `${int(0)}${int(0)} ${int(0).repeat(3)} ${NULL} ${int(0)}`,
      '-5',
    ],
    ['a truncated request', OpCode.setWatches2, `${int(0)}${int(0)} ${int(0).repeat(3)}`, '-5'],
  ];
  for (const [description, opcode, body, outcome] of lists) {
    test(`setWatches with ${description}: ${outcome}`, async () => {
      using session = await openSession(running.port);
      expect(await outcomeOf(session, opcode, body)).toBe(outcome);
    });
  }

  test('setWatches processes the paths before a null path, so the notification precedes error -5', async () => {
    using session = await openSession(running.port);
    const seenBefore = `${int(0)}${int(0)} ${int(2)} ${string('/there')} ${NULL} ${int(0)} ${int(0)}`;
    session.sendRaw(OpCode.setWatches, bytes(seenBefore), 5);
    expect((await session.reply()).header).toMatchObject({ xid: 5, err: -5 });
    expect(session.transcript).toEqual(['event /there', 'reply 5']);
  });

  const multis: readonly Case[] = [
    ['a nested multi', OpCode.multi, `${step(OpCode.multi, endOfSteps)} ${endOfSteps}`, '-5'],
    [
      'a multi without the terminating header',
      OpCode.multi,
      step(OpCode.delete, `${string('/none')} ${int(-1)}`),
      '-5',
    ],
    ['a multi with an empty body', OpCode.multi, '', '-5'],
    ['a multi with a truncated step', OpCode.multi, step(OpCode.delete, string('/none')), '-5'],
    [
      'a multi that contains only reads',
      OpCode.multi,
      `${step(OpCode.getData, `${string('/there')} ${NO_WATCH}`)} ${endOfSteps}`,
      '-5',
    ],
    [
      'a multiRead that contains a write',
      OpCode.multiRead,
      `${step(OpCode.delete, `${string('/none')} ${int(-1)}`)} ${endOfSteps}`,
      '-5',
    ],
    ['a multiRead without steps', OpCode.multiRead, endOfSteps, '0'],
  ];
  for (const [description, opcode, body, outcome] of multis) {
    test(`${description}: ${outcome}`, async () => {
      using session = await openSession(running.port);
      expect(await outcomeOf(session, opcode, body)).toBe(outcome);
      proves('MU-2');
    });
  }

  const missingContainer = server.has('3.9.0') ? '-101' : '-8';
  // Internal opcodes are treated as unknown when a client sends them; see chapter 06's facts.md.
  const unknown: readonly Case[] = [
    ['notification', OpCode.notification, '', '-6, closed'],
    ['error', OpCode.error, '', '-6, closed'],
    ['10 (unassigned)', 10, '', '-6, closed'],
    ['2^31 - 1', 0x7fffffff, '', '-6, closed'],
    ['-100', -100, '', '-6, closed'],
    ['deleteContainer', OpCode.deleteContainer, string('/missing'), isZoowalk ? '-6, closed' : missingContainer],
    ['createSession', OpCode.createSession, int(5000), isZoowalk ? '-6, closed' : 'a reply to 0'],
    ['sasl without a token', OpCode.sasl, NULL, isZoowalk ? '0' : 'closed'],
    ['sasl with a truncated token', OpCode.sasl, int(5), 'closed'],
  ];
  for (const [description, opcode, body, outcome] of unknown) {
    test(`opcode ${description}: ${outcome}`, async () => {
      using session = await openSession(running.port);
      expect(await outcomeOf(session, opcode, body)).toBe(outcome);
    });
  }

  const auths: readonly Case[] = [
    ['that is truncated', OpCode.auth, int(0), 'closed'],
    ['with a null scheme', OpCode.auth, `${int(0)} ${NULL} ${NULL}`, '-115, closed'],
    ['with an unknown scheme', OpCode.auth, `${int(0)} ${string('magic')} ${string('x')}`, '-115, closed'],
    ['with null digest credentials', OpCode.auth, `${int(0)} ${string('digest')} ${NULL}`, '-115, closed'],
    ['with digest credentials that lack a colon', OpCode.auth, `${int(0)} ${string('digest')} ${string('x')}`, '0'],
    ['with the world scheme', OpCode.auth, `${int(0)} ${string('world')} ${string('anyone')}`, '-115, closed'],
    ['with the ip scheme', OpCode.auth, `${int(0)} ${string('ip')} ${string('127.0.0.1')}`, '0'],
    ['with a nonzero type', OpCode.auth, `${int(99)} ${string('digest')} ${string('a:b')}`, '0'],
  ];
  for (const [description, opcode, body, outcome] of auths) {
    test(`an auth packet ${description}: ${outcome}`, async () => {
      using session = await openSession(running.port);
      expect(await outcomeOf(session, opcode, body)).toBe(outcome);
    });
  }

  test('a second ConnectRequest is parsed as opcode 0, gets error -6 and closes the connection', async () => {
    using session = await openSession(running.port);
    session.connection.send(bytes(int(0), int(0), int(0), int(30000), int(0), int(0), int(16), '00'.repeat(16), '00'));
    expect((await session.reply()).header).toMatchObject({ xid: 0, err: -6 });
    expect(await session.connection.receiveRemaining()).toHaveLength(0);
  });

  test('requests after closeSession are not executed: they get error -112 or no reply', async () => {
    using session = await openSession(running.port);
    const { zxid } = await session.call('ping', null);
    session.send('closeSession', null);
    for (let i = 0; i < 3; i++) session.send('create', { path: '/late', data: null, acl: [], flags: 0 });
    session.send('getData', { path: '/there', watch: false });
    // Closing a socket with unread requests resets the connection, which may discard the replies.
    const replies = await session.connection.receiveRemaining();
    for (let offset = 0; offset < replies.length; offset += 4 + replies.readInt32BE(offset)) {
      const [xid, error] = [replies.readInt32BE(offset + 4), replies.readInt32BE(offset + 16)];
      expect(error).toBe(xid === 1 ? 0 : -112);
    }
    expect(zxid).toBeGreaterThan(0n);
  });

  // ------------------------------------------------------------------------------------------ first frames

  const connect = (...parts: string[]): Buffer => framed(bytes(...parts));
  const zero = int(0).repeat(2);

  async function connectWith(first: Buffer): Promise<{ connection: RawConnection; outcome: Buffer | null }> {
    const connection = await connectRaw(running.port);
    connection.sendBytes(first);
    const outcome = await connection.receive().catch((error) => {
      if (!(error instanceof ConnectionClosedError)) throw error;
      return null;
    });
    return { connection, outcome };
  }

  const passwd = `${int(16)}${'00'.repeat(16)}`;
  const firstFrames: readonly (readonly [
    description: string,
    bytes: Buffer,
    outcome: 'session' | 'refused' | 'closed',
  ])[] = [
    ['with another protocol version', connect(int(7), zero, int(5000), zero, passwd, '00'), 'session'],
    ['without a password', connect(int(0), zero, int(5000), zero, NULL, '00'), 'session'],
    ['with a password of 3 bytes', connect(int(0), zero, int(5000), zero, int(3), '010203', '00'), 'session'],
    ['with a password of -2 bytes', connect(int(0), zero, int(5000), zero, int(-2), '00'), 'closed'],
    ['with a password of 2^31 - 1 bytes', connect(int(0), zero, int(5000), zero, int(0x7fffffff), '00'), 'closed'],
    ['with a timeout of -1', connect(int(0), zero, int(-1), zero, passwd, '00'), 'session'],
    ['with trailing bytes', connect(int(0), zero, int(5000), zero, passwd, '00', '0102030405'), 'session'],
    ['with lastZxidSeen -1', connect(int(0), int(-1).repeat(2), int(5000), zero, passwd, '00'), 'session'],
    ['for session -1', connect(int(0), zero, int(5000), int(-1).repeat(2), passwd, '00'), 'refused'],
    ['for a session, without a password', connect(int(0), zero, int(5000), int(1).repeat(2), NULL, '00'), 'refused'],
    ['with readOnly set', connect(int(0), zero, int(5000), zero, passwd, '01'), 'session'],
    ['that is empty', connect(''), 'closed'],
    ['of one byte', connect('00'), 'closed'],
    ['that is HTTP', Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'), 'closed'],
    ['that is TLS', bytes('16030100c8010000c40303'), 'closed'],
  ];
  for (const [description, first, expected] of firstFrames) {
    test(`a first frame ${description}: ${expected}`, async () => {
      const { connection, outcome } = await connectWith(first);
      using _ = connection;
      const isSession = outcome !== null && outcome.readInt32BE(4) > 0;
      expect(outcome === null ? 'closed' : isSession ? 'session' : 'refused').toBe(expected);
      if (expected === 'session') return;
      expect(await connection.receiveRemaining()).toHaveLength(0);
    });
  }

  test('requests sent before the handshake completes are processed after it', async () => {
    using connection = await connectRaw(running.port);
    const ping = framed(bytes(int(-2), int(OpCode.ping)));
    const data = framed(bytes(int(4), int(OpCode.getData), string('/there'), NO_WATCH));
    connection.sendBytes(Buffer.concat([connect(int(0), zero, int(5000), zero, passwd, '00'), ping, data, ping]));
    expect((await connection.receive()).length).toBe(37);
    const xids: number[] = [];
    for (let i = 0; i < 3; i++) xids.push((await connection.receive()).readInt32BE(0));
    expect(xids).toEqual([-2, 4, -2]);
    proves('HS-8');
  });

  test('a four-letter word may arrive one byte at a time, and anything after it is ignored', async () => {
    using connection = await connectRaw(running.port);
    for (const letter of 'ruok') connection.sendBytes(Buffer.from(letter));
    expect((await connection.receiveRemaining()).toString()).toBe('imok');
    using longer = await connectRaw(running.port);
    longer.sendBytes(Buffer.from('ruok\r\nstat\n'));
    expect((await longer.receiveRemaining()).toString()).toBe('imok');
  });

  test('repeated violations do not leak connections', async () => {
    const connections = async (): Promise<number> =>
      Number(/Connections: (\d+)/.exec(await sendFourLetterWord(running.port, 'srvr'))?.[1]);
    // The bystander and the query itself, once the server has noticed that the earlier tests' clients are gone.
    await expect.poll(connections, { timeout: HANG_TIMEOUT_MS }).toBe(2);
    for (let i = 0; i < 20; i++) {
      const connection = await connectRaw(running.port);
      connection.sendBytes(i % 2 === 0 ? bytes('7fffffff') : connect('0000'));
      await connection.closed;
    }
    expect(await connections()).toBe(2);
  });
});
