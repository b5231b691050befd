/** Runs the manual's backup, restore and crontab commands verbatim against real servers. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import { CREATOR_ALL_ACL, Perms } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startEnsemble } from '#commands/server/start-ensemble.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { siteText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';
import { programArguments, startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const TEXT = siteText('operations/backups.md');

let dir: string;
beforeEach(() => {
  dir = testDirectory();
});

/**
 * Runs the shell block that follows `words` in the manual, with `/data` and `/backup` replaced by test directories.
 * @throws {Error} (as a rejection) if a command fails
 */
async function runManualCommands(words: string, dataDir: string, adminPort = ''): Promise<string> {
  const dirs: Record<string, string> = { data: dataDir, backup: join(dir, 'backup') };
  const program = [process.execPath, ...programArguments()].map((part) => `'${part}'`).join(' ');
  const script = TEXT.fenceAfter(words, 'bash')
    .join('\n')
    .replace(/(?<=[ @])\/(data|backup)\b/g, (_, name: string) => dirs[name] ?? '')
    .replaceAll('localhost:8080', `127.0.0.1:${adminPort}`)
    .replaceAll('npx zoowalk', program);
  const { exitCode, stdout, stderr } = await runProgram('sh', ['-e', '-c', script]);
  if (exitCode !== 0) throw new Error(`${script}\nexited with ${exitCode}: ${stderr}`);
  return stdout;
}

/**
 * Takes a backup while a client keeps writing.
 * @returns the number of writes acknowledged before the backup began, and the output of checking the backup
 */
async function backUpWhileWriting(
  connectString: string,
  dataDir: string,
): Promise<{ batches: number; checkOutput: string }> {
  const client = await connect(connectString);
  await client.create('/payout');
  let batches = 0;
  const write = async (): Promise<void> => {
    await client.setData('/payout', `batch=${batches + 1}`);
    batches++;
  };
  while (batches < 200) await write();
  const before = batches;
  let isCopied = false;
  const copied = runManualCommands('## Back up the data files', dataDir).finally(() => {
    isCopied = true;
  });
  while (!isCopied) await write();
  // The accidental deletion that the restore must undo.
  await client.delete('/payout');
  await client.close();
  return { batches: before, checkOutput: await copied };
}

async function expectBatchesFrom(connectString: string, first: number): Promise<void> {
  const client = await connect(connectString);
  const { data } = await client.getData('/payout');
  expect(Number(/^batch=(\d+)$/.exec(String(data))?.[1])).toBeGreaterThanOrEqual(first);
  await client.close();
}

const CONFIG = { snapCount: 50 };
const SUPERUSER = { 'DigestAuthenticationProvider.superDigest': generateDigest('root:secret') };

test('the crontab command keeps five snapshots, and the server recovers from them', async () => {
  const dataDir = join(dir, 'data');
  await using server = await startServer({ dataDir, config: { snapCount: 10 }, quiet: true });
  const countSnapshots = (): number =>
    readdirSync(join(dataDir, 'version-2')).filter((name) => name.startsWith('snapshot.')).length;
  const client = await connect(server.connectString);
  await client.create('/payout');
  let batches = 0;
  while (countSnapshots() < 8) await client.setData('/payout', `batch=${++batches}`);
  await client.close();
  await server.stop();
  writeFileSync(join(dir, 'zoo.cfg'), `dataDir=${dataDir}\nclientPort=2181\n`);
  const [line = ''] = TEXT.fenceAfter("The crontab line for Zoowalk's command");
  const program = [process.execPath, ...programArguments()].map((part) => `'${part}'`).join(' ');
  const command = line.replace(/\/(etc|var\/log)\/zookeeper/g, dir).replace(/^(\S+ ){5}zoowalk/, program);
  expect((await runProgram('sh', ['-c', command])).exitCode).toBe(0);
  expect(countSnapshots()).toBe(5);
  await server.restart();
  await expectBatchesFrom(server.connectString, batches);
});

test('a restored standalone server has every write acknowledged before the backup', async () => {
  const dataDir = join(dir, 'data');
  await using server = await startServer({ dataDir, config: CONFIG, quiet: true });
  const { batches, checkOutput } = await backUpWhileWriting(server.connectString, dataDir);
  expect(checkOutput).toContain('Startup would recover ');
  await server.stop();
  await runManualCommands('## Restore a backup', dataDir);
  await server.restart();
  await expectBatchesFrom(server.connectString, batches);
});

test("an ensemble restored from one member's backup has every write acknowledged before the backup", async () => {
  await using zoo = await startEnsemble(3, { dataDir: join(dir, 'zoo'), config: CONFIG });
  const dataDirOf = (id: number): string => join(zoo.dataDir, String(id), 'data');
  const { batches } = await backUpWhileWriting(zoo.connectString, dataDirOf(2));
  await Promise.all(zoo.members.map((member) => member.kill()));
  for (const { id } of zoo.members) await runManualCommands('## Restore a backup', dataDirOf(id));
  await Promise.all(zoo.members.map((member) => member.restart()));
  await zoo.leader();
  for (const { connectString } of zoo.members) await expectBatchesFrom(connectString, batches);
});

describeWithPeers([peers.curl], 'a download over HTTP', () => {
  test('keeps the last backup if it is refused, or the server is not serving', async () => {
    const admin = { 'admin.serverPort': String(await freePort()), ...SUPERUSER };
    const download = (): Promise<string> => runManualCommands('Download a snapshot', dir, admin['admin.serverPort']);
    const backup = join(dir, 'backup', 'payout.snapshot');
    mkdirSync(join(dir, 'backup'));
    {
      await using _server = await startZoowalkProcess({ config: { ...admin, 'snapshot.compression.method': 'gz' } });
      await download();
      await expect(download()).rejects.toThrow('429');
    }
    const saved = readFileSync(backup);
    expect(saved.subarray(0, 2)).toEqual(Buffer.from([0x1f, 0x8b]));
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], { ...GENEROUS_LIMITS, ...admin });
    const lone = await zoo.startZoowalk(1);
    await expect(download()).rejects.toThrow('expected ZKSN');
    await lone.waitForLog(/admin command snapshot .* status 200: .*not currently serving/);
    expect(readFileSync(backup)).toEqual(saved);
  });

  test('can be loaded into a new ensemble, with its ACLs', async () => {
    mkdirSync(join(dir, 'backup'));
    const [oldPort, firstPort] = [await freePort(), await freePort([1])];
    await using old = await startServer({ quiet: true, config: { 'admin.serverPort': oldPort, ...SUPERUSER } });
    const owner = await connect(old.connectString, { auth: [{ scheme: 'digest', auth: 'app:secret' }] });
    await owner.create('/vault', 'pin', { acl: CREATOR_ALL_ACL });
    await owner.close();
    await runManualCommands('Download a snapshot', dir, String(oldPort));
    await using zoo = await startEnsemble(2, { config: { 'admin.serverPort': firstPort, ...SUPERUSER } });
    const leaderPort = firstPort + (await zoo.leader()).id - 1;
    expect(await runManualCommands('To restore it', dir, String(leaderPort))).toContain('"error" : null');
    await zoo.leader();
    const stranger = await connect(zoo.connectString);
    await expect(stranger.getData('/vault')).rejects.toThrow('NoAuth');
    await stranger.close();
  });
});

test('an HTTP snapshot taken under concurrent writes has no partial multi and exposes no protected node', async () => {
  const adminPort = await freePort();
  const config = { 'admin.serverPort': String(adminPort), ...SUPERUSER, forceSync: 'no' };
  await using server = await startZoowalkProcess({ config });
  const command = (name: string, request: RequestInit = {}): Promise<Response> =>
    fetch(`http://127.0.0.1:${adminPort}/commands/${name}`, {
      ...request,
      headers: { Authorization: 'digest root:secret' },
    });
  /** Anyone may change this ACL, but only an IP address that the test does not use may read the node. */
  const aclFor = (round: number) => [
    { perms: Perms.admin, id: { scheme: 'world', id: 'anyone' } },
    { perms: Perms.read, id: { scheme: 'ip', id: `10.0.${round >> 8}.${round & 255}` } },
  ];
  const writer = await connect(`127.0.0.1:${server.port}`);
  await writer.create('/first', '0');
  for (let i = 0; i < 100; i++) await writer.create(`/filler${i}`, 'x'.repeat(300_000));
  await writer.create('/last', '0');
  await writer.create('/secret', 'pin', { acl: aclFor(0) });
  let isSnapshotDone = false;
  const snapshotResponse = command('snapshot').finally(() => {
    isSnapshotDone = true;
  });
  for (let round = 1; !isSnapshotDone; round++) {
    await writer.setACL('/secret', aclFor(round));
    await writer.multi(['/first', '/last'].map((path) => ({ op: 'setData', path, data: String(round) }) as const));
  }
  await writer.close();
  expect(
    (await command('restore', { method: 'POST', body: await (await snapshotResponse).arrayBuffer() })).status,
  ).toBe(200);
  const reader = await connect(`127.0.0.1:${server.port}`);
  await expect(reader.getData('/secret')).rejects.toThrow('NoAuth');
  expect((await reader.getData('/last')).data).toEqual((await reader.getData('/first')).data);
  await reader.close();
});

test('the data of a standalone server that joins two empty ones is set aside, and can be recovered', async () => {
  await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], GENEROUS_LIMITS);
  const { dataDir } = zoo.member(1);
  {
    await using standalone = await startZoowalkProcess({ dataDir });
    const client = await connect(`127.0.0.1:${standalone.port}`);
    await client.create('/payout', 'batch=7');
    await client.close();
  }
  await Promise.all([zoo.startZoowalk(2), zoo.startZoowalk(3)]);
  await zoo.waitUntilServing();
  const client = await connect(zoo.connectStringOf(2, 3));
  await client.create('/other');
  await client.close();
  const joined = await zoo.startZoowalk(1);
  await joined.waitForLog(/set aside as \S+\/version-2\/discarded\.1\.unrelated\.\*/);
  await zoo.waitUntilServing();
  expect(await runManualCommands('## Recover discarded history', dataDir)).toContain('Startup would recover ');
  for (const id of zoo.members.keys()) await zoo.kill(id);
  for (const member of zoo.members.values()) await runManualCommands('## Restore a backup', member.dataDir);
  await Promise.all([1, 2, 3].map((id) => zoo.startZoowalk(id)));
  await zoo.waitUntilServing();
  await expectBatchesFrom(zoo.connectString, 7);
});
