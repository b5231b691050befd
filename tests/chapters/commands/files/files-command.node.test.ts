/** Tests of `zoowalk files` on files written by Apache's server. Apache's own tool verifies the repaired logs. */

import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { escapeProperty } from '#07-standalone-startup/config/properties-writer.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog, type TxnLogEntry } from '#20-data-files/txn-log-reader.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import { createNode, sampleLog } from '#tests/fixtures/sample-log.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { golden } from '#tests/harness/project-files.node.js';
import { proves } from '#tests/harness/proves.js';
import { testDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';
import { runJava } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';

let dir: string;
let log: string;
beforeEach(() => {
  dir = testDirectory();
  log = join(dir, 'log.1');
  copyFileSync(golden('log.1'), log);
});

const entriesIn = (path: string): TxnLogEntry[] => [...readTxnLog(bufferSource(path, readFileSync(path)))];

/** Flips the lowest bit of the byte at `offsetBytes` from the start of each given entry. */
function corruptByte(offsetBytes: number, ...indices: readonly number[]): void {
  const entries = entriesIn(log);
  const bytes = readFileSync(log);
  for (const index of indices) {
    const at = (entries[index]?.startBytes ?? 0) + offsetBytes;
    bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  }
  writeFileSync(log, bytes);
}

/** Flips a bit in the timestamp of each given entry. */
const corruptEntries = (...indices: readonly number[]): void => corruptByte(12 + 27, ...indices);

describe('zoowalk files log', () => {
  test('prints one line per transaction', async () => {
    const { status, out } = await runFilesCommand(['log', log]);
    expect(status).toBe(0);
    expect(out).toHaveLength(28);
    expect(out[0]).toBe(
      '@16  0x1  2026-11-23T09:43:15.403Z  session 0x1000013599a0000  cxid 0  createSession timeOut 10000  digest 2:0x51c6d660',
    );
    expect(out[14]).toContain(
      'multi { create path "/multi", data 1 byte, acl [perms 31, id (scheme "world", id "anyone")]',
    );
    expect(out[14]).toContain('| delete path "/big" }');
    expect(out[27]).toBe('27 transactions; the log ends at offset 4946 (padding)');
  });

  test('prints transactions as JSON, including their data', async () => {
    const { out } = await runFilesCommand(['log', '--json', log]);
    const all = out.map((line) => JSON.parse(line));
    expect(all).toHaveLength(27);
    expect(all[0]).toEqual({
      offset: 16,
      zxid: '0x1',
      time: '2026-11-23T09:43:15.403Z',
      session: '0x1000013599a0000',
      cxid: 0,
      type: 'createSession',
      timeOut: 10_000,
      digest: '0x51c6d660',
    });
    const created = all.find(({ path }) => path === '/plain');
    expect(Buffer.from(created.data, 'base64')).toEqual(Buffer.from('some data'));
    expect(all[14].steps.map(({ type }: { type: string }) => type)).toContain('delete');
  });

  test('-r recomputes only the checksums that the user confirms', async () => {
    corruptEntries(3, 5);
    expect((await runFilesCommand(['log', log])).status).toBe(1);
    const { out, status } = await runFilesCommand(['log', '-r', log], ['what?', 'n', 'Yes']);
    expect(status).toBe(0);
    expect(out.at(-1)).toBe(`wrote ${log}.fixed: 27 transactions, 1 with a recomputed checksum`);
    expect(() => entriesIn(`${log}.fixed`)).toThrow('checksum mismatch');
    expect((await runFilesCommand(['log', '-r', '-y', log])).errors[0]).toContain('already exists');
    rmSync(`${log}.fixed`);
    await runFilesCommand(['log', '-r', '-y', log]);
    expect(entriesIn(`${log}.fixed`)).toHaveLength(27);
    proves('FI-7');
  });

  test('-r copies entries up to a corrupt length and reports the valid entries after it', async () => {
    const [{ startBytes = 0 } = {}, { startBytes: next = 0 } = {}] = entriesIn(log).slice(10);
    const bytes = readFileSync(log);
    bytes.writeInt32BE(-1, startBytes + 8);
    writeFileSync(log, bytes);
    const message = `no valid entry at offset ${startBytes}, but valid entries follow from offset ${next}`;
    const { status, out, errors } = await runFilesCommand(['log', '-r', log]);
    expect(out).toEqual([`wrote ${log}.fixed: 10 transactions, 0 with a recomputed checksum`]);
    expect([status, errors[0]]).toEqual([1, expect.stringContaining(message)]);
    expect(await runFilesCommand(['log', '-d', log])).toMatchObject({
      status: 1,
      errors: [expect.stringContaining(message)],
    });
  });

  test('prints a timestamp that is outside the range of Date', async () => {
    const { header, ...rest } = createNode(1, null);
    writeFileSync(log, sampleLog([{ header: { ...header, time: 2 ** 53 }, ...rest }]).bytes);
    for (const option of ['-v', '--json', '-d']) {
      expect((await runFilesCommand(['log', option, log])).out.join('\n')).toContain('9007199254740992 ms');
    }
  });

  test('reads entries written under a larger jute.maxbuffer', async () => {
    writeFileSync(log, sampleLog([createNode(1, Buffer.alloc(3_000_000, 'a'))]).bytes);
    for (const option of ['--json', '-d']) expect((await runFilesCommand(['log', option, log])).status).toBe(0);
    expect((await runFilesCommand(['log', log])).out.at(-1)).toContain('1 transaction;');
  });

  test('-r writes nothing at the end of input or when the user aborts', async () => {
    corruptEntries(3);
    for (const answers of [[], ['abort']]) {
      expect((await runFilesCommand(['log', '-r', log], answers)).status).toBe(1);
      expect(existsSync(`${log}.fixed`)).toBe(false);
    }
  });

  test('-c truncates a copy of the log after the given zxid', async () => {
    const { out } = await runFilesCommand(['log', '-c', '-z', '0xa', log]);
    expect(out).toEqual([`wrote ${log}.chopped10: 10 transactions`]);
    expect(entriesIn(`${log}.chopped10`).map(({ transaction }) => transaction.header.zxid)).toEqual(
      entriesIn(log)
        .slice(0, 10)
        .map(({ transaction }) => transaction.header.zxid),
    );
    expect((await runFilesCommand(['log', '-c', log])).errors[0]).toContain('-c requires -z');
    expect((await runFilesCommand(['log', '-c', '-z', 'ten', log])).errors[0]).toContain(
      'Expected a decimal or hexadecimal zxid',
    );
    proves('FI-14');
  });

  test.each([
    ['a zxid before the log', '0', () => {}, 'would be empty'],
    ['a zxid after the log', '0x1c', () => {}, 'would end at 0x1b'],
    ['a wrong checksum before the zxid', '0xa', () => corruptEntries(3), 'would end at 0x3'],
    ['a wrong length before the zxid', '0xa', () => corruptByte(11, 3), 'would end at 0x3'],
    ['a corrupt header', '0xa', () => corruptByte(-16, 0), 'is not a transaction log'],
  ])('-c fails and writes nothing for %s', async (_, last, damage, message) => {
    damage();
    const { status, errors } = await runFilesCommand(['log', '-c', '-z', last, log]);
    expect([status, errors]).toEqual([1, [expect.stringContaining(message)]]);
    expect(readdirSync(dir)).toEqual(['log.1']);
  });

  test('-c cuts off a corrupt entry, even if its zxid has become lower', async () => {
    corruptByte(31, 10);
    expect((await runFilesCommand(['log', '-c', '-z', '0xa', log])).status).toBe(0);
    expect(entriesIn(`${log}.chopped10`)).toHaveLength(10);
  });

  test.each([
    ['an entry', () => corruptEntries(3)],
    ['the header', () => corruptByte(-16, 0)],
  ])(
    'sends the operator to repair after a flipped bit in %s, and recommends nothing destructive',
    async (_, damage) => {
      damage();
      const [message] = (await runFilesCommand(['log', log])).errors;
      expect(message).toContain('zoowalk files repair');
      expect(message).not.toMatch(/truncate|delete/);
    },
  );
});

describe('zoowalk files snapshot', () => {
  test('prints one line per session, ACL and node, with or without compression', async () => {
    const { status, out } = await runFilesCommand(['snapshot', golden('snapshot.1b')]);
    expect(status).toBe(0);
    expect(out[0]).toBe('session 0x1000013599a0000  timeout 10000 ms');
    expect(out).toContainEqual(expect.stringMatching(/^"\/plain" {2}10 bytes {2}acl 2 {2}czxid 0x3, mzxid 0xb,/));
    expect(out.at(-1)).toBe('18 nodes with 94 bytes of data; digest 2:0x4ba2fe626 at 0x1b');
    for (const end of ['gz', 'snappy']) {
      expect((await runFilesCommand(['snapshot', golden(`snapshot.1b.${end}`)])).out.slice(1)).toEqual(out.slice(1));
    }
  });

  test.each(['gz', 'snappy'])('recognizes %s under any name', async (codec) => {
    const copy = join(dir, 'nightly-backup');
    copyFileSync(golden(`snapshot.1b.${codec}`), copy);
    for (const command of [['snapshot'], ['summary'], ['compare', golden(`snapshot.1b.${codec}`)]])
      expect(await runFilesCommand([...command, copy])).toMatchObject({ status: 0, errors: [] });
  });

  test('prints the contents as JSON, including node data', async () => {
    const { out } = await runFilesCommand(['snapshot', '--json', golden('snapshot.1b')]);
    const all = out.map((line) => JSON.parse(line));
    expect(all[0]).toEqual({ session: '0x1000013599a0000', timeoutMs: 10_000 });
    const plain = all.find(({ path }) => path === '/plain');
    expect(Buffer.from(plain.data, 'base64').toString()).toBe('other data');
    expect(plain).toMatchObject({ czxid: '0x3', mzxid: '0xb' });
    expect(all.at(-1).digest).toMatchObject({ zxid: '0x1b' });
  });
});

describe('zoowalk files check', () => {
  const copyGoldenFiles = (...names: readonly string[]): string[] => {
    const directory = join(dir, 'version-2');
    for (const name of names) copyFileSync(golden(name), join(directory, name));
    return ['check', dir];
  };
  /** The log has a TTL node. */
  const dataSettings = (): string => `dataDir=${escapeProperty(dir)}\nextendedTypesEnabled=true\n`;
  beforeEach(() => {
    mkdirSync(join(dir, 'version-2'));
  });

  test('reports what startup would recover', async () => {
    const { out, status } = await runFilesCommand(copyGoldenFiles('snapshot.0', 'log.1'));
    expect(out).toEqual(['Startup would recover 19 nodes at zxid 0x1b; 27 transactions replayed from the log.']);
    expect(status).toBe(0);
  });

  test('reports that startup would truncate a torn tail, without modifying the log', async () => {
    const args = copyGoldenFiles('snapshot.0', 'log.1');
    const path = join(dir, 'version-2', 'log.1');
    const torn = readFileSync(path).subarray(0, 4940);
    writeFileSync(path, torn);
    const { out, status } = await runFilesCommand(args);
    expect(out[0]).toContain('truncating a torn write');
    expect(out[1]).toContain('at zxid 0x1a');
    expect(status).toBe(0);
    expect(readFileSync(path)).toEqual(torn);
  });

  test('fails if the logs end before the fuzzy snapshot was finished', async () => {
    copyFileSync(golden('snapshot.1b'), join(dir, 'version-2', 'snapshot.10'));
    const { status, errors } = await runFilesCommand(['check', dir]);
    expect([status, errors.at(-1)]).toEqual([1, expect.stringContaining('the end of the transaction log is missing')]);
  });

  test('fails on a TTL node if zoo.cfg does not enable them', async () => {
    copyGoldenFiles('snapshot.0', 'log.1');
    const { status, errors } = await runFilesCommand([
      'check',
      writeFileIn(dir, 'zoo.cfg', `dataDir=${escapeProperty(dir)}`),
    ]);
    expect([status, errors]).toEqual([1, [expect.stringContaining('/ttl is a TTL node')]]);
  });

  /** A log without digests, or an empty file. */
  const logOf = (...ids: number[]) =>
    ids.length === 0 ? '' : sampleLog(ids.map((id) => createNode(id, null, null))).bytes;
  const EPOCH = 2 ** 32;

  test.each<[string, Record<string, string | Buffer>, string]>([
    [
      'the end of an epoch',
      { 'log.1': logOf(1), 'snapshot.2': 'ZKSN', 'log.100000001': logOf(EPOCH + 1) },
      'between 0x1 and 0x100000001',
    ],
    ['the only log', { 'log.1.fixed': logOf(1, 2) }, 'log.1.fixed is ignored'],
    [
      'a log at the end of an epoch',
      { 'log.1': logOf(1), 'log.2.gz': 'x', 'log.100000001': logOf(EPOCH + 1) },
      'log.2.gz is ignored',
    ],
    ['the last entry', { 'log.1': Buffer.from(logOf(1)).fill(1, 60, 61) }, 'has a checksum mismatch'],
    ['the newest snapshot', { 'log.1': logOf(1), 'snapshot.5.bak': 'x' }, 'snapshot.5.bak is ignored'],
    ['the contents of two logs', { 'log.1': '', 'log.100000001': '' }, 'log.1 is empty, and is not the newest'],
    ['the end of the log before an empty one', { 'log.1': logOf(1), 'log.4': '' }, 'log.4 is named after the next one'],
  ])('fails, and so does repair, if the files show the loss of %s', async (_, files, message) => {
    const args = copyGoldenFiles('snapshot.0');
    for (const [name, content] of Object.entries(files)) writeFileIn(join(dir, 'version-2'), name, content);
    const { status, out, errors } = await runFilesCommand(args);
    expect([status, [...out, ...errors].join('\n')]).toEqual([1, expect.stringContaining(message)]);
    expect((await runFilesCommand(['repair', dir, '--dry-run'])).status).toBe(1);
  });

  test('fails on a corrupt session secret', async () => {
    writeFileIn(dir, 'session-secret', 'x');
    const { status, errors } = await runFilesCommand(copyGoldenFiles('snapshot.0', 'log.1'));
    expect([status, errors]).toEqual([1, [expect.stringContaining('session-secret is corrupt')]]);
  });

  test('fails on data-missing, which repair reports and keeps', async () => {
    writeFileIn(join(dir, 'version-2'), 'data-missing', '');
    const message = expect.stringContaining('data-missing shows that');
    expect(await runFilesCommand(copyGoldenFiles('snapshot.0', 'log.1'))).toMatchObject({
      status: 1,
      errors: [message],
    });
    const into = join(dir, 'copy');
    const repair = await runFilesCommand(['repair', dir, '--into', into]);
    expect([repair.status, repair.out[0]]).toEqual([1, message]);
    expect(await runFilesCommand(['check', into])).toMatchObject({ status: 1, errors: [message] });
    const [json = ''] = (await runFilesCommand(['repair', dir, '--dry-run', '--json'])).out;
    expect(JSON.parse(json)).toMatchObject({ isDataMissing: true, isExact: false, leftOut: [] });
  });

  test('fails if snapshot.trust.empty hides that the first log is missing', async () => {
    writeFileIn(join(dir, 'version-2'), 'log.3', logOf(3));
    const config = writeFileIn(dir, 'zoo.cfg', `${dataSettings()}snapshot.trust.empty=true`);
    const { status, errors } = await runFilesCommand(['check', config]);
    expect([status, errors]).toEqual([1, [expect.stringContaining('0x2 is missing')]]);
  });

  test('fails if startup would discard complete transactions behind a sector of zeros', async () => {
    writeFileIn(join(dir, 'version-2'), 'log.1', readFileSync(golden('log.1')).fill(0, 512, 1024));
    const { status, errors } = await runFilesCommand(copyGoldenFiles('snapshot.0'));
    expect([status, errors]).toEqual([1, [expect.stringContaining('would start, but without some transactions')]]);
  });

  test('accepts one empty log, and says that a power loss explains it', async () => {
    const empty = writeFileIn(join(dir, 'version-2'), 'log.1c', '');
    expect((await runFilesCommand(['log', empty])).errors).toEqual([expect.stringMatching(/is empty.*power loss\.$/)]);
    for (const args of [copyGoldenFiles('snapshot.0', 'log.1'), ['repair', dir, '--dry-run']]) {
      const { status, out } = await runFilesCommand(args);
      expect([status, out[0]]).toEqual([0, expect.stringMatching(/log\.1c.* empty.*power/)]);
    }
  });

  test('accepts leftover files that hold nothing new', async () => {
    for (const name of [
      'log.1.fixed',
      'log.1.chopped9',
      'snapshot.5.bak',
      'snapshot.99.tmp',
      'log.txt',
      'discarded.1.diverged.log.99',
    ])
      writeFileIn(join(dir, 'version-2'), name, 'x');
    expect(await runFilesCommand(copyGoldenFiles('snapshot.0', 'log.1'))).toMatchObject({
      status: 0,
      out: { length: 1 },
    });
  });

  test('loads a replacement snapshot, like startup, without renaming it', async () => {
    copyFileSync(golden('snapshot.1b'), join(dir, 'version-2', 'replacement.snapshot.1b'));
    const { status, out } = await runFilesCommand(copyGoldenFiles('snapshot.0', 'snapshot.1b', 'log.1'));
    expect([status, out.at(-1)]).toEqual([0, expect.stringContaining('0x1b; 0 transactions')]);
    rmSync(join(dir, 'version-2', 'snapshot.1b'));
    expect((await runFilesCommand(['check', dir])).out).toEqual(out);
    expect(readdirSync(join(dir, 'version-2'))).toEqual(['log.1', 'replacement.snapshot.1b', 'snapshot.0']);
  });

  test('accepts a missing snapshot only if zoo.cfg sets snapshot.trust.empty', async () => {
    copyGoldenFiles('log.1');
    const config = join(dir, 'zoo.cfg');
    for (const trustEmpty of [true, false]) {
      writeFileSync(config, `${dataSettings()}snapshot.trust.empty=${trustEmpty}\n`);
      expect((await runFilesCommand(['check', config])).status).toBe(trustEmpty ? 0 : 1);
    }
  });

  test.each<[Record<string, string>, string | null, string]>([
    [{ currentEpoch: '2', acceptedEpoch: '3' }, null, '2 3'],
    [{}, null, '- -'],
    [{ currentEpoch: '1', acceptedEpoch: '2', 'currentEpoch.tmp': '2' }, null, '2 2'],
    [{ currentEpoch: '2', acceptedEpoch: '2', 'currentEpoch.tmp': 'x', updatingEpoch: '' }, null, '2 2'],
    [{ currentEpoch: '1', acceptedEpoch: '5' }, 'is from epoch 2', '2 5'],
    [{ currentEpoch: '1', acceptedEpoch: '2', updatingEpoch: '' }, 'is from epoch 2', '2 2'],
    [{ currentEpoch: '1', acceptedEpoch: '2', 'currentEpoch.tmp': '' }, 'not a valid epoch', '2 2'],
    [{ currentEpoch: '', acceptedEpoch: '5' }, 'not a valid epoch', '2 5'],
    [{ currentEpoch: '4', acceptedEpoch: 'abc' }, 'not a valid epoch', '4 4'],
    [{ currentEpoch: '4', acceptedEpoch: '3' }, 'must not be less', '4 4'],
    [{ currentEpoch: '4' }, 'must not be less', '4 4'],
    [{ acceptedEpoch: '1' }, 'must not be less', '- 2'],
  ])('judges the epoch files %j like startup, and repair corrects them', async (files, error, repaired) => {
    copyFileSync(golden('snapshot.0'), join(dir, 'version-2', 'snapshot.200000000'));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, 'version-2', name), text);
    const names = readdirSync(join(dir, 'version-2'));
    const { status, out, errors } = await runFilesCommand(['check', dir, '--json']);
    expect(JSON.parse(out.at(-1) ?? '')).toMatchObject({ lastZxid: '0x200000000' });
    expect(status).toBe(error === null ? 0 : 1);
    if (error !== null) expect(errors.join('\n')).toMatch(new RegExp(`${error}.*zoowalk files repair`, 's'));
    expect(readdirSync(join(dir, 'version-2'))).toEqual(names);

    const into = join(dir, 'into');
    const report = await runFilesCommand(['repair', dir, '--into', into]);
    if (error !== null) expect(report.out).toContainEqual(expect.stringMatching(/^corrected: .*Epoch/));
    expect((await runFilesCommand(['check', into])).status).toBe(0);
    const paths = ['currentEpoch', 'acceptedEpoch'].map((name) => join(into, 'version-2', name));
    expect(paths.map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : '-')).join(' ')).toBe(repaired);
  });

  test('checks myid and the epoch files only if zoo.cfg describes an ensemble', async () => {
    copyGoldenFiles('snapshot.0', 'log.1');
    writeFileSync(join(dir, 'version-2', 'currentEpoch'), '');
    const config = join(dir, 'zoo.cfg');
    const errors = async (): Promise<string> => (await runFilesCommand(['check', config])).errors.join();
    writeFileSync(config, `${dataSettings()}`);
    expect(await errors()).toBe('');
    writeFileSync(config, 'server.1=a:1:2\nserver.2=b:1:2\n', { flag: 'a' });
    expect(await errors()).toContain('myid is missing');
    writeFileSync(join(dir, 'myid'), '1');
    expect(await errors()).toContain('not a valid epoch');
  });

  test('accepts the data of a server that gets its system properties outside zoo.cfg', async () => {
    copyGoldenFiles('log.1');
    const config = join(dir, 'zoo.cfg');
    writeFileSync(config, `${dataSettings()}server.1=a:1:2|c:1:2\nserver.2=b:1:2|d:1:2\n`);
    writeFileSync(join(dir, 'myid'), '1');
    expect((await runFilesCommand(['check', config])).status).toBe(1);
    writeFileSync(join(dir, 'java.env'), 'JVMFLAGS=-Dzookeeper.snapshot.trust.empty=true');
    expect(await runFilesCommand(['check', config])).toMatchObject({ status: 0, errors: [] });
  });

  test('does not need the passwords in java.env', async () => {
    copyGoldenFiles('snapshot.0', 'log.1');
    writeFileSync(join(dir, 'zoo.cfg'), `${dataSettings()}`);
    writeFileSync(join(dir, 'java.env'), 'JVMFLAGS=-Dzookeeper.ssl.keyStore.password=$(cat secret)');
    expect((await runFilesCommand(['check', join(dir, 'zoo.cfg')])).status).toBe(0);
  });

  test('rejects logs in the wrong directory, like startup and repair', async () => {
    copyGoldenFiles('snapshot.0', 'log.1');
    mkdirSync(join(dir, 'logs', 'version-2'), { recursive: true });
    for (const tool of [['check'], ['repair', '--dry-run']]) {
      const { status, errors } = await runFilesCommand([...tool, dir, join(dir, 'logs')]);
      expect([status, errors]).toEqual([1, [expect.stringContaining('restore the previous dataLogDir setting')]]);
    }
  });

  test.each([[['check']], [['repair', '--dry-run']]])('%j warns if the directory has no log', async (tool) => {
    copyGoldenFiles('snapshot.0');
    expect(await runFilesCommand([...tool, dir])).toMatchObject({
      status: 0,
      errors: [expect.stringMatching(/has no transaction log.*dataLogDir/)],
    });
    copyGoldenFiles('log.1');
    expect((await runFilesCommand([...tool, dir])).errors).toEqual([]);
  });

  test('prints warnings and the result as JSON', async () => {
    writeFileSync(join(dir, 'version-2', 'snapshot.5'), 'not a snapshot');
    const { status, out } = await runFilesCommand([...copyGoldenFiles('snapshot.0', 'log.1'), '--json']);
    expect(status).toBe(0);
    expect(out.map((line) => JSON.parse(line))).toEqual([
      { warning: expect.stringContaining('skipping an unusable snapshot') },
      { nodes: 19, lastZxid: '0x1b', transactions: 27, isWhole: true, digestMismatches: 0 },
    ]);
  });

  test('reports why startup would fail', async () => {
    expect(await runFilesCommand(copyGoldenFiles('log.1'))).toMatchObject({
      status: 1,
      errors: [expect.stringContaining('no snapshot')],
    });
    rmSync(join(dir, 'version-2', 'log.1'));
    expect(await runFilesCommand(['check', dir])).toMatchObject({
      status: 1,
      errors: [expect.stringContaining('neither')],
    });
    expect(await runFilesCommand(['check', join(dir, 'nowhere')])).toMatchObject({ status: 1 });
  });
});

test('an invalid or missing file is reported with exit code 1', async () => {
  expect(await runFilesCommand(['snapshot', log])).toMatchObject({
    status: 1,
    errors: [expect.stringContaining('expected ZKSN')],
  });
  expect(await runFilesCommand(['log', golden('snapshot.0')])).toMatchObject({
    status: 1,
    errors: [expect.stringContaining('is not a transaction log')],
  });
  expect(await runFilesCommand(['log', golden('log.2')])).toMatchObject({
    status: 1,
    errors: [expect.stringContaining('log.2')],
  });
  expect((await runFilesCommand(['nonsense'])).status).toBe(1);
});

describeWithPeers([peers.apacheServer], "compatibility with Apache's TxnLogToolkit", () => {
  test('both tools repair a corrupt log identically', async () => {
    corruptEntries(3, 5);
    const theirs = join(dir, 'theirs');
    copyFileSync(log, theirs);
    const main = 'org.apache.zookeeper.server.persistence.TxnLogToolkit';
    await runJava([main, '-r', '-y', theirs]);
    await runFilesCommand(['log', '-r', '-y', log]);
    const ours = readFileSync(`${log}.fixed`);
    expect(readFileSync(`${theirs}.fixed`).subarray(0, ours.length)).toEqual(ours);
    const { stdout } = await runJava([main, '-d', `${log}.fixed`]);
    expect(stdout).toContain('EOF reached after 27 txns.');
    expect(stdout).not.toContain('CRC ERROR');
  });
});
