/** Conformance tests for the data files that a server starts from, run against Apache's server and ours. */
import { Buffer } from 'node:buffer';
import { copyFileSync, cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { startServer } from '#commands/server/start-server.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { openSession } from '#testing/clients/raw-session.node.js';
import { createNode, exists, statOf } from '#testing/clients/requests.js';
import { describeServers } from '#testing/harness/describe-servers.js';
import { proves } from '#testing/harness/proves.js';

describeServers('at startup', (server) => {
  test.runIf(server.has('3.9.3'))('an empty last log is deleted, and the earlier ones are replayed', async () => {
    const dataDir = createTempDirectory();
    onTestFinished(() => removeTempDirectory(dataDir));
    const files = join(dataDir, 'version-2');
    mkdirSync(files);
    for (const name of ['snapshot.0', 'log.1'])
      copyFileSync(new URL(`./golden/${name}`, import.meta.url), join(files, name));
    writeFileSync(join(files, 'log.100'), '');
    await using running = await server.start({ dataDir, config: { extendedTypesEnabled: 'true' } });
    expect(readdirSync(files)).not.toContain('log.100');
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

    const dataDir = createTempDirectory();
    onTestFinished(() => removeTempDirectory(dataDir));
    cpSync(join(running.dataDir, 'version-2'), join(dataDir, 'version-2'), { recursive: true });
    await using copy = await startServer({ dataDir });
    using reader = await openSession(copy.port);
    for (const path of ['/before', '/after']) expect(await statOf(reader, path)).toEqual(await statOf(writer, path));
    proves('FR-08');
  });
});
