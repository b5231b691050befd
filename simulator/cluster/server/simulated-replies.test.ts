/** Several clients send random requests for the same few nodes, and every reply must match the model. */

import { describe, expect, test } from 'vitest';
import type { Random } from '#00-introduction/world.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { checkOrder, type Exchange, extractExchanges, ReplyViolation } from '#simulator/cluster/server/exchanges.js';
import { checkReplies } from '#simulator/cluster/server/model-checker.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { FAULTY_NETWORK, type NetworkConditions } from '#simulator/world/network/network-conditions.js';

const CLIENTS = ['alice', 'bob', 'carol', 'dave'];
const REQUESTS_EACH = 120;
const MODES = Object.values(CreateMode).filter((mode) => mode <= CreateMode.ephemeralSequential);

/** Sends random valid and invalid requests, most of them pipelined. */
async function sendRandomRequests(client: ZooKeeper, random: Random, name: string): Promise<void> {
  const replies: Promise<unknown>[] = [];
  for (let i = 0; i < REQUESTS_EACH; i++) {
    const reply = request(client, random, `${name}.${i}`).catch((error: unknown) => {
      if (!(error instanceof KeeperException)) throw error;
      expect(error.code).not.toBe(ErrorCode.ConnectionLoss);
    });
    replies.push(reply);
    if (random.integer(4) === 0) await reply;
  }
  await Promise.all(replies);
  if (random.integer(2) === 0) await client.close();
}

function request(client: ZooKeeper, random: Random, data: string): Promise<unknown> {
  const path = randomPath(random);
  const version = random.integer(3) - 1;
  const mode = MODES[random.integer(MODES.length)] ?? CreateMode.persistent;
  switch (random.integer(9)) {
    case 0:
      return client.create(path, data, { mode });
    case 1:
      return client.createWithStat(path, data, { mode });
    case 2:
      return client.delete(path, version);
    case 3:
      return client.setData(path, data, version);
    case 4:
      return client.multi([
        { op: 'create', path, data },
        { op: 'check', path: '/a', version },
        { op: 'setData', path: randomPath(random), data },
        { op: 'delete', path: randomPath(random) },
      ]);
    case 5:
      return client.multi([
        { op: 'setData', path, data },
        { op: 'create', path: `${path}/m-`, mode: CreateMode.persistentSequential },
      ]);
    case 6:
      return client.exists(path);
    case 7:
      return client.getData(path);
    default:
      return client.getChildren(path);
  }
}

/** `/a`, `/b`, `/c`, or a child of one of them. */
function randomPath(random: Random): string {
  const name = () => 'abc'[random.integer(3)] as string;
  return random.integer(2) === 0 ? `/${name()}` : `/${name()}/${name()}`;
}

async function runRandomWorkload(
  seed: number,
  network: Partial<NetworkConditions>,
  isDiskSlow = false,
): Promise<Exchange[]> {
  const zoo = new SimulatedServer({ seed, network, config: { snapCount: 30 } });
  if (isDiskSlow) Object.assign(zoo.machine.disk.faults, { syncMs: [1, 200], writeMs: [1, 200] });
  await zoo.settle(zoo.start());
  const work: Promise<void>[] = [];
  for (const name of CLIENTS) {
    const client = await zoo.settle(zoo.connect(name));
    work.push(sendRandomRequests(client, zoo.simulation.random.fork(name), name));
  }
  await zoo.settle(Promise.all(work));
  return extractExchanges(zoo.transcript.entries);
}

/** Expects every reply of several runs to be correct, and the runs to cover each common result code. */
async function expectCorrectReplies(
  seeds: number,
  network: Partial<NetworkConditions>,
  isDiskSlow = false,
): Promise<void> {
  const errors = new Set<number>();
  for (let seed = 1; seed <= seeds; seed++) {
    const exchanges = await runRandomWorkload(seed, network, isDiskSlow);
    checkOrder(exchanges);
    expect(checkReplies(exchanges)).toBe(exchanges.length);
    expect(exchanges.length).toBeGreaterThanOrEqual(CLIENTS.length * REQUESTS_EACH);
    for (const { error } of exchanges) errors.add(error);
  }
  for (const code of [ErrorCode.OK, ErrorCode.NoNode, ErrorCode.NodeExists, ErrorCode.BadVersion, ErrorCode.NotEmpty])
    expect(errors).toContain(code);
}

describe('every reply matches the model', () => {
  test('on a normal network', () => expectCorrectReplies(10, {}));

  test('when data is delayed and fragmented', () =>
    expectCorrectReplies(10, {
      ...FAULTY_NETWORK,
      resetProbability: 0,
      refuseProbability: 0,
      splitProbability: 0.7,
      singleByteProbability: 0.1,
    }));

  test('when socket writes are deferred and the window is small', () =>
    expectCorrectReplies(10, { deferWriteProbability: 0.5, windowBytes: 100 }));

  test('when the disk is slow', () => expectCorrectReplies(6, {}, true));
});

describe('the checks detect an incorrect reply', () => {
  /** The exchanges of a run, with one of them altered. */
  async function withAlteredExchange(
    matches: (exchange: Exchange) => boolean,
    change: (exchange: Exchange) => Partial<Exchange>,
  ): Promise<Exchange[]> {
    const exchanges = await runRandomWorkload(1, {});
    const index = exchanges.findLastIndex(matches);
    const exchange = exchanges[index] as Exchange;
    expect(exchange).toBeDefined();
    exchanges[index] = { ...exchange, ...change(exchange) };
    return exchanges;
  }

  const isOk = (opcode: OpCode) => (exchange: Exchange) => exchange.opcode === opcode && exchange.error === 0;

  test.each([
    ['wrong data', isOk(OpCode.getData), ({ reply }: Exchange) => ({ reply: { ...reply, data: null } })],
    ['wrong children', isOk(OpCode.getChildren2), ({ reply }: Exchange) => ({ reply: { ...reply, children: ['x'] } })],
    ['a spurious error', isOk(OpCode.delete), () => ({ error: ErrorCode.NoNode })],
    [
      'wrong version',
      isOk(OpCode.setData),
      ({ reply }: Exchange) => ({ reply: { stat: { ...(reply as { stat: object }).stat, version: 77 } } }),
    ],
    ['a stale zxid', isOk(OpCode.exists), () => ({ zxid: zxid(0n) })],
    ['a node that was created twice', (e: Exchange) => e.error === ErrorCode.NodeExists, () => ({ error: 0 })],
  ])('%s', async (_description, matches, change) => {
    const exchanges = await withAlteredExchange(matches, change);
    expect(() => checkReplies(exchanges)).toThrow(ReplyViolation);
  });

  test('a read of an older state than another client has already seen', async () => {
    const isRead = ({ isWrite, zxid }: Exchange) => !isWrite && zxid > 100n;
    const exchanges = await withAlteredExchange(isRead, (exchange) => ({ zxid: zxid(exchange.zxid - 90n) }));
    expect(() => checkOrder(exchanges)).toThrow('a later request saw an older state');
  });

  test('two writes with the same zxid', async () => {
    const exchanges = await withAlteredExchange(isOk(OpCode.setData), () => ({}));
    const [first, second] = exchanges.filter(({ isWrite }) => isWrite).slice(-2);
    expect(() => checkOrder([first as Exchange, { ...(second as Exchange), zxid: (first as Exchange).zxid }])).toThrow(
      'two writes have the same zxid',
    );
  });
});
