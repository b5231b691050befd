/** Tests against data files written by Apache ZooKeeper 3.8.0. See chapters/20-data-files/golden/README.md. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ACL } from '#05-jute/records/data.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { opCodeName } from '#06-network-protocol/opcodes.js';
import { type ByteSource, bufferSource } from '#20-data-files/io/byte-source.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { isPlausibleSnapshot, isValidSnapshotTail } from '#20-data-files/snapshot-format.js';
import { readSnapshot, type SnapshotSections } from '#20-data-files/snapshot-reader.js';
import { type SnapshotTrailer, SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import { encodeEntry, txnLogHeader } from '#20-data-files/txn-log-format.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { golden } from '#tests/harness/project-files.node.js';
import { proves } from '#tests/harness/proves.js';

/** Reads a snapshot and serializes its contents again in the same order. */
function copySnapshot(source: ByteSource) {
  const sessions = new Map<SessionId, number>();
  const acls = new Map<bigint, ACL[]>();
  const nodes: Parameters<SnapshotWriter['writeNode']>[] = [];
  const sections = readSnapshot(source, {
    session: (id, timeoutMs) => sessions.set(id, timeoutMs),
    acl: (aclId, acl) => acls.set(aclId, acl),
    node: (...node) => nodes.push(node),
  });
  const writer = new SnapshotWriter();
  writer.writeHeader(sessions, acls);
  for (const node of nodes) writer.writeNode(...node);
  writer.finish(toTrailer(sections));
  return { sessions, nodes, sections, bytes: writer.drain() };
}

function toTrailer({ digest, lastProcessedZxid }: SnapshotSections): SnapshotTrailer {
  return { ...(digest && { digest }), ...(lastProcessedZxid !== null && { lastProcessedZxid }) };
}

describe("Apache's log", () => {
  it('round-trips byte for byte', () => {
    const bytes = readFileSync(golden('log.1'));
    const log = readTxnLog(bufferSource('log.1', bytes), { isLastLog: true });
    const archive = new BinaryOutputArchive();
    archive.writeRaw(txnLogHeader());
    const types: string[] = [];
    for (const { transaction, startBytes, endBytes } of log) {
      expect(archive.position).toBe(startBytes);
      encodeEntry(archive, transaction);
      expect(archive.bytes().subarray(startBytes).equals(bytes.subarray(startBytes, endBytes))).toBe(true);
      types.push(opCodeName(transaction.body.type));
    }
    expect(log.end).toEqual({ reason: 'padding', endBytes: 4946, needsTruncation: false });
    expect(types).toHaveLength(27);
    expect(new Set(types)).toEqual(
      new Set(
        'createSession create error setData setACL delete multi closeSession createContainer createTTL'.split(' '),
      ),
    );
    proves('TL-01', 'TL-02', 'TL-03', 'TL-04');
  });
});

describe("Apache's snapshots", () => {
  it.each(['snapshot.0', 'snapshot.1b', 'no-digest/snapshot.1b'])('%s round-trips byte for byte', (name) => {
    const file = new RealDisk().open(golden(name), 'read');
    expect(isValidSnapshotTail(file)).toBe(true);
    expect(copySnapshot(file).bytes.equals(readFileSync(golden(name)))).toBe(true);
    file.close();
    proves('SN-02', 'SN-03');
  });

  it('contain the tree that the log produces', () => {
    const { sessions, nodes, sections } = copySnapshot(bufferSource('s', readFileSync(golden('snapshot.1b'))));
    expect([...sessions.values()]).toEqual([10_000]);
    const byPath = new Map(nodes.map((node) => [node[0], node]));
    expect([...byPath.keys()].sort()).toEqual(
      [
        '/',
        '/container',
        '/empty',
        '/eph',
        '/multi',
        '/nodata',
        '/plain',
        '/plain/Żołw-水',
        '/queue-0000000004',
        '/queue-0000000005',
        '/secret',
        '/ttl',
        '/zookeeper',
        '/zookeeper/config',
        '/zookeeper/quota',
        '/zookeeper/quota/plain',
        '/zookeeper/quota/plain/zookeeper_limits',
        '/zookeeper/quota/plain/zookeeper_stats',
      ].sort(),
    );
    expect(byPath.get('/plain')?.[1]?.toString()).toBe('other data');
    expect(byPath.get('/empty')?.[1]?.length).toBe(0);
    expect(byPath.get('/nodata')?.[1]).toBeNull();
    expect(byPath.get('/eph')?.[3].ephemeralOwner).toBe([...sessions.keys()][0]);
    expect(sections).toEqual({ digest: { zxid: 0x1bn, version: 2, digest: 0x4ba2fe626n }, lastProcessedZxid: null });
    proves('SN-04', 'SN-11');
  });

  it.each(['gz', 'snappy'] as const)('have the same contents when compressed with %s', (compression) => {
    const file = new RealDisk().open(golden(`snapshot.1b.${compression}`), 'read');
    expect(isPlausibleSnapshot(file)).toBe(true);
    const { nodes } = copySnapshot(decompress(file));
    file.close();
    expect(nodes).toEqual(copySnapshot(bufferSource('s', readFileSync(golden('snapshot.1b')))).nodes);
    proves('SN-07', 'SN-08');
  });
});
