import { expect, test } from 'vitest';
import type { ReplyHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { checkSessions } from '#simulator/checkers/session-checker.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { type Exchange, extractExchanges } from '#simulator/cluster/server/exchanges.js';
import type { PacketEntry, TranscriptEntry } from '#simulator/cluster/server/transcript.js';

const { transcript, checker, violation } = await runEnsemblePlan(createEnsemblePlan(1, { script: [] }));
const { entries } = transcript;
const exchanges = extractExchanges(entries);

const violationWith = (changed: readonly TranscriptEntry[]): string | undefined =>
  checkSessions(changed, checker.history)?.invariant;

/** Returns the transcript with one reply altered. */
function withReply({ entry }: Exchange, header: Partial<ReplyHeader>, record: object = {}): TranscriptEntry[] {
  const { packet } = entry;
  const details = { header: { ...packet.details.header, ...header }, record: { ...packet.details.record, ...record } };
  const changed = { ...entry, packet: { ...packet, details } } as PacketEntry;
  return entries.map((other) => (other === entry ? changed : other));
}

/** Finds the last matching exchange, so that as much of the run as possible can contradict it. */
const last = (matches: (exchange: Exchange) => boolean): Exchange =>
  exchanges.findLast((exchange) => exchange.error === 0 && matches(exchange)) as Exchange;
const isOf = (opcode: OpCode) => (exchange: Exchange) => exchange.opcode === opcode;

test('an unaltered run has no violation', () => {
  expect(violation).toBeNull();
  expect(exchanges.length).toBeGreaterThan(200);
  expect(violationWith(entries)).toBeUndefined();
});

test('detects an acknowledged write that is not in the history', () => {
  const write = last(isOf(OpCode.setData));
  expect(violationWith(withReply(write, { zxid: (checker.history.lastZxid + 1n) as Exchange['zxid'] }))).toBe(
    'no-acknowledged-write-is-lost',
  );
});

test('detects a write that is ordered before one that completed earlier', () => {
  const write = last(isOf(OpCode.setData));
  expect(violationWith(withReply(write, { zxid: exchanges[0]?.zxid as Exchange['zxid'] }))).toBe(
    'writes-are-linearizable',
  );
});

test('detects a read of data that was never committed', () => {
  const read = last(isOf(OpCode.getData));
  expect(violationWith(withReply(read, {}, { data: Buffer.from('something else') }))).toBe(
    'reads-return-committed-data',
  );
});

test('detects a sync that misses an acknowledged write', () => {
  const followsWrite = ({ zxid, sentMs }: Exchange): boolean =>
    exchanges.some((write) => write.isWrite && write.zxid === zxid && (write.repliedMs ?? sentMs) < sentMs);
  const sync = last((exchange) => isOf(OpCode.sync)(exchange) && followsWrite(exchange));
  const before = (sync.zxid - 1n) as Exchange['zxid'];
  expect(violationWith(withReply(sync, { zxid: before }))).toBe('reads-after-sync-are-up-to-date');
});

/** Replaces a read's reply with the correct one for a server that has applied up to `zxid`. */
function asOf(read: Exchange, zxid: Exchange['zxid']): TranscriptEntry[] {
  const { path } = read.request as { path: string };
  const state = checker.history.nodeAt(path, zxid);
  const { stat } = read.reply as { stat: object };
  return withReply(read, { zxid }, { data: state?.data, stat: { ...stat, mzxid: state?.zxid } });
}

test('detects violations of read-your-writes and monotonic reads', () => {
  const index = exchanges.findIndex(
    (exchange, i) =>
      i > 100 &&
      isOf(OpCode.getData)(exchange) &&
      exchanges[i - 1]?.isWrite &&
      exchanges[i - 1]?.session === exchange.session,
  );
  const [write, read] = [exchanges[index - 1], exchanges[index]] as [Exchange, Exchange];
  expect(violationWith(asOf(read, (write.zxid - 1n) as Exchange['zxid']))).toBe('read-your-writes');
  const later = exchanges.findIndex(
    (exchange, i) =>
      isOf(OpCode.getData)(exchange) &&
      !exchanges[i - 1]?.isWrite &&
      exchanges[i - 1]?.session === exchange.session &&
      lastWriteOf(exchange, i) < exchange.zxid,
  );
  const reread = exchanges[later] as Exchange;
  expect(violationWith(asOf(reread, lastWriteOf(reread, later)))).toBe('monotonic-reads');
});

const lastWriteOf = ({ session }: Exchange, before: number): Exchange['zxid'] =>
  exchanges.slice(0, before).findLast((exchange) => exchange.isWrite && exchange.session === session)?.zxid ??
  (0n as Exchange['zxid']);

test('detects a lost watch event', () => {
  const event = entries.find((entry) => entry.kind === 'packet' && entry.packet.kind === 'event');
  expect(violationWith(entries.filter((entry) => entry !== event))).toBe('no-watch-is-lost');
});

/** The entry of the request that an exchange answers. */
const requestOf = ({ request }: Exchange): PacketEntry =>
  entries.find((entry) => entry.kind === 'packet' && entry.packet.details.record === request) as PacketEntry;

test('detects a reply that reports the result of another request with the same xid', () => {
  const request = requestOf(last(isOf(OpCode.setData)));
  const { packet } = request;
  const details = { ...packet.details, record: { ...packet.details.record, data: Buffer.from('something else') } };
  const changed = { ...request, packet: { ...packet, details } } as PacketEntry;
  expect(violationWith(entries.map((entry) => (entry === request ? changed : entry)))).toBe(
    'replies-belong-to-their-requests',
  );
});

test('detects unanswered writes that commit in another order than they were sent', () => {
  const later = last(isOf(OpCode.setData));
  const earlier = last((other) => other.isWrite && other.session === later.session && other.zxid < later.zxid);
  const [first, second] = [requestOf(earlier), requestOf(later)];
  // Without the replies, only the history shows the order.
  const unanswered = entries.filter((entry) => entry.kind !== 'packet' || entry.packet.kind !== 'reply');
  const swapped = unanswered.map((entry) => (entry === first ? second : entry === second ? first : entry));
  expect([violationWith(unanswered), violationWith(swapped)]).toEqual([undefined, 'writes-commit-in-the-order-sent']);
});
