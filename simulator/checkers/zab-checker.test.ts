import { expect, test } from 'vitest';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { encodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { ZabChecker } from '#simulator/checkers/zab-checker.js';
import type { ZabEvent } from '#simulator/checkers/zab-event.js';
import { createNode } from '#tests/fixtures/sample-log.js';

/** Transaction 3 of epoch 2 is `at(2, 3)`. */
const at = (epoch: number, count: number): Zxid => zxid((BigInt(epoch) << 32n) + BigInt(count));
const txn = (id: Zxid, dataBytes = 0): LoggedTxn => {
  const transaction = createNode(Number(id & 0xffffn), Buffer.alloc(dataBytes), null);
  return { zxid: id, bytes: encodeTransaction({ ...transaction, header: { ...transaction.header, zxid: id } }) };
};
const [one, two, three] = [1n, 2n, 3n].map(serverId) as [ZabEvent['server'], ZabEvent['server'], ZabEvent['server']];
const NOTHING = zxid(0n);

const leads = (server: ZabEvent['server'], epoch: number, last: Zxid): ZabEvent => {
  return { kind: 'leads', server, epoch: BigInt(epoch), last };
};
const proposes = (server: ZabEvent['server'], id: Zxid, previous: Zxid): ZabEvent => {
  return { kind: 'proposes', server, txn: txn(id), previous };
};
const logs = (server: ZabEvent['server'], id: Zxid, previous: Zxid, dataBytes = 0): ZabEvent => {
  return { kind: 'logs', server, txn: txn(id, dataBytes), previous };
};
const delivers = (server: ZabEvent['server'], id: Zxid, previous: Zxid): ZabEvent => {
  return { kind: 'delivers', server, zxid: id, previous };
};

/** Server 1 leads, and two transactions are committed. So far only server 2 has delivered the second. */
const BEFORE: readonly ZabEvent[] = [
  leads(one, 1, NOTHING),
  proposes(one, at(1, 1), NOTHING),
  logs(two, at(1, 1), NOTHING),
  delivers(one, at(1, 1), NOTHING),
  delivers(two, at(1, 1), NOTHING),
  proposes(one, at(1, 2), at(1, 1)),
  logs(two, at(1, 2), at(1, 1)),
  delivers(two, at(1, 2), at(1, 1)),
];

function violationOf(...events: ZabEvent[]): string | undefined {
  const checker = new ZabChecker();
  for (const event of [...BEFORE, ...events]) checker.onEvent(event);
  return checker.violation?.invariant;
}

test("a new leader may commit its predecessor's proposal", () => {
  const next = at(2, 1);
  const followed: ZabEvent = { kind: 'follows', server: three, epoch: 2n, last: at(1, 3) };
  expect(
    violationOf(
      ...[proposes(one, at(1, 3), at(1, 2)), logs(two, at(1, 3), at(1, 2)), leads(two, 2, at(1, 3)), followed],
      ...[proposes(two, next, at(1, 3)), logs(three, next, at(1, 3)), delivers(three, next, at(1, 3))],
    ),
  ).toBeUndefined();
});

test('a leader that a later epoch has overtaken needs all earlier commits, and may add none', () => {
  const later = [leads(two, 3, at(1, 2)), proposes(two, at(3, 1), at(1, 2)), delivers(two, at(3, 1), at(1, 2))];
  const overtaken = [...later, leads(three, 2, at(1, 2)), proposes(three, at(2, 1), at(1, 2))];
  expect(violationOf(...overtaken)).toBeUndefined();
  expect(violationOf(...overtaken, delivers(three, at(2, 1), at(1, 2)))).toBe('agreement');
  expect(violationOf(...later, leads(three, 2, at(1, 1)))).toBe('nothing-committed-is-lost');
});

test.each<[string, string, ZabEvent[]]>([
  ['integrity', 'a transaction that differs from its proposal', [logs(three, at(1, 1), NOTHING, 1)]],
  ['integrity', 'a transaction that was never proposed', [logs(three, at(1, 7), NOTHING)]],
  ['integrity', 'a reused zxid', [proposes(one, at(1, 2), at(1, 1))]],
  ['primary-order', 'a gap', [proposes(one, at(1, 4), at(1, 2))]],
  ['primary-order', 'a proposal from a server that is not the leader', [proposes(two, at(1, 3), at(1, 2))]],
  ['total-order', 'a gap in a log', [logs(three, at(1, 2), NOTHING)]],
  ['total-order', 'a skipped delivery', [delivers(three, at(1, 2), NOTHING)]],
  [
    'agreement',
    'a delivery that differs between servers',
    [proposes(one, at(1, 3), at(1, 2)), delivers(one, at(1, 3), at(1, 1))],
  ],
  [
    'agreement',
    'a server that serves an uncommitted transaction',
    [{ kind: 'follows', server: three, epoch: 1n, last: at(1, 3) }],
  ],
  ['one-leader-per-epoch', 'two leaders', [leads(two, 1, at(1, 2))]],
  ['nothing-committed-is-lost', 'a leader that lacks a committed transaction', [leads(three, 2, at(1, 1))]],
])('%s is violated by %s', (invariant, _, events) => {
  expect(violationOf(...events)).toBe(invariant);
});
