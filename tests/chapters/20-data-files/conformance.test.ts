/** Conformance tests for the data files that a server starts from, run against Apache's server and ours. */
import { Buffer } from 'node:buffer';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { EMPTY_DIGEST } from '#20-data-files/snapshot-format.js';
import { readSnapshot } from '#20-data-files/snapshot-reader.js';
import { SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import { startServer } from '#commands/server/start-server.node.js';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode, exists, statOf } from '#tests/clients/requests.js';
import { createNode as createTxn, OPEN_ACL, sampleLog } from '#tests/fixtures/sample-log.js';
import { describeReleases, describeServers } from '#tests/harness/describe-servers.js';
import { golden } from '#tests/harness/project-files.node.js';
import { proves } from '#tests/harness/proves.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';

describeServers('at startup', (server) => {
  test.runIf(server.has('3.9.3'))('an empty last log is deleted, and the earlier ones are replayed', async () => {
    const dataDir = testDirectory();
    const files = join(dataDir, 'version-2');
    mkdirSync(files);
    for (const name of ['snapshot.0', 'log.1']) copyFileSync(golden(name), join(files, name));
    writeFileSync(join(files, 'log.1c'), '');
    await using running = await server.start({ dataDir, config: { extendedTypesEnabled: 'true' } });
    expect(readdirSync(files)).not.toContain('log.1c');
    using session = await openSession(running.port);
    expect(await exists(session, '/plain')).not.toBeNull();
    proves('TL-09');
  });

  test('Zoowalk replays a log with an undecodable write, for which Apache 3.9 repeats a zxid', async () => {
    await using running = await server.start({ config: { preAllocSize: '64' } });
    using writer = await openSession(running.port);
    await createNode(writer, '/before');
    writer.sendRaw(OpCode.create, Buffer.alloc(1));
    const repeatsZxid = server.name === 'apache' && server.has('3.9.0');
    expect((await writer.reply()).header).toMatchObject({ err: -5, zxid: repeatsZxid ? 2n : 3n });
    await createNode(writer, '/after');

    const dataDir = testDirectory();
    copyTree(join(running.dataDir, 'version-2'), join(dataDir, 'version-2'));
    await using copy = await startServer({ dataDir });
    using reader = await openSession(copy.port);
    for (const path of ['/before', '/after']) expect(await statOf(reader, path)).toEqual(await statOf(writer, path));
    proves('FR-08');
  });
});

describeReleases('a snapshot', (server) => {
  test('ends with the last zxid by default since 3.9.0', async () => {
    await using running = await server.start();
    const path = join(running.dataDir, 'version-2', 'snapshot.0');
    const sections = readSnapshot(bufferSource(path, readFileSync(path)), { session() {}, acl() {}, node() {} });
    expect(sections.lastProcessedZxid).toBe(server.has('3.9.0') ? 0n : null);
    proves('DV-08');
  });

  test("that already has a created node gets the parent's stat from the log, and since 3.9.4 the ACL", async () => {
    const dataDir = testDirectory();
    const files = join(dataDir, 'version-2');
    mkdirSync(files);
    writeFileSync(join(files, 'snapshot.0'), fuzzySnapshot());
    writeFileSync(join(files, 'log.1'), sampleLog([createTxn(1, null, null)]).bytes);
    await using running = await server.start({ dataDir });
    using session = await openSession(running.port);
    // Clients see twice the stored cversion, minus the number of children.
    expect(await statOf(session, '/')).toMatchObject({ pzxid: 1n, cversion: 0, numChildren: 2 });
    const { acl } = await session.ok('getACL', { path: '/node-1' });
    expect(acl).toEqual(server.has('3.8.5/3.9.4') ? OPEN_ACL : READ_ACL);
    proves('DT-08', 'DV-18', 'DV-08');
  });
});

const READ_ACL = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];

/** A snapshot in the format of 3.9. It has the root from before the creation of `/node-1`, and that node with another ACL. */
function fuzzySnapshot(): Buffer {
  const zxids = { czxid: zxid(0n), mzxid: zxid(0n), pzxid: zxid(0n) };
  const stat = { ...zxids, ctime: 0, mtime: 0, version: 0, cversion: 0, aversion: 0, ephemeralOwner: NO_SESSION };
  const writer = new SnapshotWriter();
  writer.writeHeader(new Map(), new Map([[1n, READ_ACL]]));
  for (const path of ['/', '/zookeeper', '/zookeeper/config', '/zookeeper/quota', '/node-1'])
    writer.writeNode(path, null, 1n, stat);
  writer.finish({ digest: EMPTY_DIGEST, lastProcessedZxid: zxid(0n) });
  return Buffer.from(writer.drain());
}
