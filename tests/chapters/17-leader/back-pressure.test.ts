/** Large writes must wait in the clients' sockets while the ensemble cannot commit them, and all complete afterward. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';

/** It fails its version check. The servers hold such a request just as long, although its transaction is tiny. */
const WRITE = { path: '/', data: Buffer.alloc(1_000_000), version: 99 };
/** How many of those it takes to use up 16 MiB and 32 MiB. */
const CLIENT_BUDGET = 17;
const FORWARDED_BUDGET = 34;

async function servingEnsemble(options: Partial<SimulatedEnsembleOptions> = {}) {
  const zoo = new SimulatedEnsemble({ seed: 1, network: { windowBytes: 0x4_0000, latencyMs: [0.1, 0.1] }, ...options });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const inState = (state: string) => zoo.members.filter((member) => member.state === state);
  const clients: SimulatedRawClient[] = [];
  const connect = async ({ machine }: SimulatedMember) => {
    const client = new SimulatedRawClient(zoo, `client${clients.length}`, machine.name);
    clients.push(client);
    return client.openSession();
  };
  const stallQuorum = () => {
    for (const { machine } of inState('following')) machine.stallDisk(4000);
  };
  const untilReplies = async (count: number) => {
    await zoo.simulation.runUntil(() => clients.flatMap(({ replies }) => replies).length === count, {
      withinMs: 20_000,
    });
    for (const { replies } of clients) expect(replies.map(({ xid }) => xid)).toEqual(replies.map((_, i) => i + 1));
  };
  return { zoo, leader: zoo.leader as SimulatedMember, inState, clients, connect, stallQuorum, untilReplies };
}

const repeat = (count: number, write = WRITE) => Array.from({ length: count }, () => write);
const uncommitted = ({ peer }: SimulatedMember) =>
  (peer?.metrics.proposalCount ?? 0) - (peer?.metrics.commitCount ?? 0);

test.each([
  { state: 'leading', clientCount: 1 },
  { state: 'leading', clientCount: 24 },
  { state: 'following', clientCount: 1 },
])(
  'a $state server reads 16 MiB from $clientCount clients, and still answers others',
  async ({ state, clientCount }) => {
    const { zoo, leader, inState, clients, connect, stallQuorum, untilReplies } = await servingEnsemble();
    const member = inState(state)[0] as SimulatedMember;
    const reader = await connect(member);
    for (let i = 0; i < clientCount; i++) await connect(member);
    stallQuorum();
    for (const client of clients.slice(1)) client.send('setData', ...repeat(24 / clientCount));
    await zoo.simulation.runFor(2000);
    reader.send('exists', { path: '/', watch: false });
    await untilReplies(1);
    expect(uncommitted(leader)).toBe(CLIENT_BUDGET);
    await untilReplies(25);
  },
);

test.each(['leading', 'following'])('a multi through a %s server counts the memory of its steps', async (state) => {
  const { zoo, leader, inState, connect, stallQuorum, untilReplies } = await servingEnsemble();
  const member = inState(state)[0] as SimulatedMember;
  const client = await connect(member);
  stallQuorum();
  const steps = Array.from({ length: 1000 }, () => ({ type: OpCode.check, record: { path: '/', version: -1 } }));
  client.send('multi', steps);
  await zoo.simulation.runUntil(() => uncommitted(leader) === 1);
  expect(member.peer?.server?.state.inProcess.sizeBytes).toBeGreaterThan(500_000);
  await untilReplies(1);
  expect(member.peer?.server?.state.inProcess.sizeBytes).toBe(0);
});

test('the writes of clients that have disconnected count until they commit', async () => {
  const { zoo, leader, clients, connect, stallQuorum, untilReplies } = await servingEnsemble();
  for (let i = 0; i < 20; i++) await connect(leader);
  stallQuorum();
  for (const client of clients) {
    client.send('setData', WRITE);
    await zoo.simulation.runFor(50);
    client.close();
  }
  expect(uncommitted(leader)).toBe(CLIENT_BUDGET);
  (await connect(leader)).send('setData', WRITE);
  await untilReplies(1);
  expect(leader.peer?.server?.state.inProcess.sizeBytes).toBe(0);
});

test('clients that stop in the middle of a request do not block the others', async () => {
  const { connect, leader, untilReplies } = await servingEnsemble();
  for (let i = 0; i < 20; i++) (await connect(leader)).sendBytes(Buffer.from('000f0000', 'hex'));
  (await connect(leader)).send('setData', WRITE);
  await untilReplies(1);
});

test.each([
  { observers: 3, observerMasterPort: 0 },
  { observers: 6, observerMasterPort: 2191 },
])(
  'the leader proposes 32 MiB for its learners (observerMasterPort=$observerMasterPort)',
  async ({ observers, observerMasterPort }) => {
    const options = { participants: 2, observers, peer: { observerMasterPort } };
    const { zoo, leader, inState, clients, connect, stallQuorum, untilReplies } = await servingEnsemble(options);
    for (const observer of inState('observing')) await connect(observer);
    stallQuorum();
    for (const client of clients) client.send('setData', ...repeat(12));
    await zoo.simulation.runFor(2000);
    expect(uncommitted(leader)).toBe(FORWARDED_BUDGET);
    await untilReplies(observers * 12);
  },
);

test('an observer master stops reading from its observers while the leader does not read', async () => {
  const options = { participants: 2, observers: 4, peer: { observerMasterPort: 2191 } };
  const { zoo, leader, inState, clients, connect, untilReplies } = await servingEnsemble(options);
  for (const observer of inState('observing')) await connect(observer);
  leader.machine.freeze(3000);
  for (const client of clients) client.send('setData', ...repeat(10));
  await zoo.simulation.runFor(2000);
  const observers = inState('following')[0]?.peer?.metrics.listObservers?.() ?? [];
  const writes = observers.reduce((sum, { requestsReceived }) => sum + requestsReceived, -clients.length);
  expect(writes).toBe(FORWARDED_BUDGET);
  await untilReplies(40);
});

test.each(['leading', 'following'])('a burst through a %s server does not outrun the leader’s log', async (state) => {
  const { zoo, leader, inState, connect, untilReplies } = await servingEnsemble();
  const client = await connect(inState(state)[0] as SimulatedMember);
  leader.machine.stallDisk(5000);
  client.send('setData', ...repeat(9, { ...WRITE, version: -1 }));
  await untilReplies(9);
  for (const { machine } of inState('following')) machine.stallDisk(1000);
  client.send('setData', ...repeat(3));
  await zoo.simulation.runFor(500);
  expect(uncommitted(leader)).toBe(1);
  await untilReplies(12);
});
