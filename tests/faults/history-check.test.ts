import { Buffer } from 'node:buffer';
import { beforeAll, describe, expect, test } from 'vitest';
import type { ReplyHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, encodeTransaction } from '#06-network-protocol/transactions/txn.js';
import { extractExchanges } from '#simulator/cluster/server/exchanges.js';
import type { PacketEntry, TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import { waitForRecovery } from '#tests/faults/availability.node.js';
import { FaultyEnsemble, SERVER_IDS } from '#tests/faults/faulty-ensemble.node.js';
import { checkHistory, countHistory, type LogRecord } from '#tests/faults/history-check.js';
import { LogCollector } from '#tests/faults/log-collector.node.js';
import { RecordedClients } from '#tests/faults/recorded-clients.node.js';
import { programArguments } from '#tests/processes/zoowalk-process.node.js';

describe('a history recorded from real servers', () => {
  let entries: readonly TranscriptEntry[];
  let records: readonly LogRecord[];

  beforeAll(async () => {
    await using ensemble = await FaultyEnsemble.plan(programArguments());
    using clients = new RecordedClients(ensemble.servers);
    await ensemble.startMissing();
    await waitForRecovery({ ensemble, clients });
    const client = await clients.connect('alice', SERVER_IDS, {});
    await client.create('/a', 'old');
    await client.setData('/a', 'new');
    await client.getData('/a');
    entries = [...clients.transcript.entries];
    const { committed } = await waitForRecovery({ ensemble, clients });
    await ensemble.kill(...SERVER_IDS);
    const logs = new LogCollector(ensemble.servers);
    await logs.collectAfterStop(committed);
    records = logs.records;
  });

  const lastReplyTo = (opcode: OpCode): PacketEntry =>
    extractExchanges(entries).findLast((exchange) => exchange.opcode === opcode)?.entry as PacketEntry;
  const zxidOfWrite = (): bigint => (lastReplyTo(OpCode.setData).packet.details.header as ReplyHeader).zxid;

  function withChangedRead(change: Partial<PacketEntry['packet']['details']>): TranscriptEntry[] {
    const reply = lastReplyTo(OpCode.getData);
    const packet = { ...reply.packet, details: { ...reply.packet.details, ...change } };
    return entries.with(entries.indexOf(reply), { ...reply, packet });
  }

  test('is accepted and counted', () => {
    expect(checkHistory(entries, records)).toBeNull();
    const { reads, acknowledgedWrites } = countHistory(entries, records);
    expect(reads).toBe(1);
    expect(acknowledgedWrites).toBeGreaterThanOrEqual(SERVER_IDS.length + 2);
  });

  test('is rejected when the logs end before an acknowledged write', () => {
    const truncated = records.filter(({ txn }) => txn.zxid < zxidOfWrite());
    expect(checkHistory(entries, truncated)?.invariant).toBe('no-acknowledged-write-is-lost');
  });

  test('is rejected when every log skips a transaction', () => {
    const withGap = records.filter(({ txn }) => txn.zxid !== zxidOfWrite());
    expect(checkHistory(entries, withGap)?.invariant).toBe('primary-order');
  });

  test('is rejected when two servers logged different transactions under one zxid', () => {
    const original = records.findLast(({ txn }) => txn.zxid === zxidOfWrite()) as LogRecord;
    const transaction = decodeTransaction(original.txn.bytes);
    const bytes = encodeTransaction({ ...transaction, header: { ...transaction.header, cxid: 999 } });
    const diverged = records.with(records.indexOf(original), { ...original, txn: { ...original.txn, bytes } });
    expect(checkHistory(entries, diverged)?.invariant).toBe('integrity');
  });

  test('is rejected when a read returns stale data', () => {
    const record = { ...lastReplyTo(OpCode.getData).packet.details.record, data: Buffer.from('old') };
    expect(checkHistory(withChangedRead({ record }), records)?.invariant).toBe('reads-return-committed-data');
  });

  test('is rejected when a reply belongs to another request', () => {
    const header = { ...(lastReplyTo(OpCode.getData).packet.details.header as ReplyHeader), xid: 999 };
    expect(checkHistory(withChangedRead({ header }), records)?.invariant).toBe('fifo-client-order');
  });
});
