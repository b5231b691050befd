/** Compares the Apache-compatible output of `zoowalk files` with the output of Apache's own tools. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import { sampleLog } from '#tests/fixtures/sample-log.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { golden } from '#tests/harness/project-files.node.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { runJava } from '#tests/peers/java.node.js';
import { apacheHas, peers } from '#tests/peers/peers.node.js';

const dir = suiteDirectory();

/** Runs one of Apache's tools and returns its standard output. */
async function runApacheTool(tool: string, args: readonly string[], stdin = ''): Promise<string> {
  const main = `org.apache.zookeeper.server.${tool}`;
  const java = ['-Duser.language=en', '-Duser.country=US', main];
  return (await runJava([...java, ...args], { stdin })).stdout;
}

async function runOurTool(args: readonly string[], answers?: readonly string[]): Promise<string> {
  const { out, errors } = await runFilesCommand(args, answers);
  expect(errors).toEqual([]);
  return `${out.join('\n')}\n`;
}

/** Writes the golden log without the entries that Apache prints as raw bytes: binary data and multis. */
function writeTextLog(): string {
  const path = join(dir, 'log.1');
  const transactions = [...readTxnLog(bufferSource(path, readFileSync(golden('log.1'))))].map(
    ({ transaction }) => transaction,
  );
  const texts = transactions.filter(({ header }) => header.type !== OpCode.multi && ![4n, 5n].includes(header.zxid));
  expect(texts).toHaveLength(23);
  const { bytes, boundaries } = sampleLog(texts, 100);
  // Flip a bit in the second entry's timestamp.
  const at = (boundaries[1] ?? 0) + 12 + 27;
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(path, bytes);
  return path;
}

describeWithPeers([peers.apacheServer], "compatibility with Apache's tools", () => {
  test('the log dump differs only in the space before AM, even for an entry with a checksum mismatch', async () => {
    const log = writeTextLog();
    const text = await runOurTool(['log', '-d', log]);
    expect(text).toContain('CRC ERROR - ');
    const apacheText = await runApacheTool('persistence.TxnLogToolkit', ['-d', log]);
    expect(text).toBe(apacheText.replace(/\u202f(?=[AP]M )/g, ' '));
    proves('FI-7');
  });

  test.each([
    ['--apache', []],
    ['-d', ['-d']],
  ])('the snapshot dump with %s has the same nodes and sessions', async (option, apacheOptions) => {
    const snapshot = golden('snapshot.1b');
    const [text, expected] = [
      await runOurTool(['snapshot', option, snapshot]),
      await runApacheTool('SnapshotFormatter', [...apacheOptions, snapshot]),
    ];
    // Java iterates over a node's children in a different order.
    const sections = (output: string): string[] => output.split('----\n').sort();
    expect(sections(text)).toEqual(sections(expected));
    proves('FI-8');
  });

  test.runIf(apacheHas('3.9.0'))('the recursive summary has the same subtrees', async () => {
    const args = [golden('snapshot.1b'), '/', '2'];
    const subtrees = (output: string): string[] =>
      output
        .trimEnd()
        .split(/\n(?=-* \/)/)
        .sort();
    const expected = subtrees(await runApacheTool('SnapshotRecursiveSummary', args));
    expect(subtrees(await runOurTool(['summary', ...args]))).toEqual(expected);
    proves('FI-10');
  });

  test('the ncdu export has the same sizes', async () => {
    const snapshot = golden('snapshot.1b');
    const [text, expected] = [
      await runOurTool(['snapshot', '-json', snapshot]),
      await runApacheTool('SnapshotFormatter', ['-json', snapshot]),
    ];
    expect(sizesIn(JSON.parse(text))).toEqual(sizesIn(JSON.parse(expected)));
    proves('FI-8');
  });

  test.each([[[]], [['-d']], [['-i']]])(
    'the size comparison of two snapshots is identical with options %j',
    async (extraArgs) => {
      const args = ['-l', golden('snapshot.0'), '-r', golden('snapshot.1b'), '-b', '2', '-n', '1', ...extraArgs];
      const input = ['', '/plain', '4', '/nowhere', '1', '', '', '', ''];
      const [text, expected] = [
        await runOurTool(['compare', ...args], input),
        await runApacheTool('SnapshotComparer', args, `${input.join('\n')}\n`),
      ];
      // Skip the timing information that Apache's tool prints first.
      expect(text).toBe(expected.slice(expected.indexOf('Node count')));
      proves('FI-9');
    },
  );
});

interface NcduInfo {
  readonly name: string;
  readonly asize: number;
  readonly ino: number;
}
type NcduItem = NcduInfo | [NcduInfo, ...NcduItem[]];

/**
 * Returns the sorted paths with their sizes. Also asserts unique inodes, since ncdu treats duplicates as hard links.
 */
function sizesIn([major, , , root]: [number, number, object, NcduItem]): string[] {
  expect(major).toBe(1);
  const inodes = new Set<number>();
  const sizes: string[] = [];
  const visit = (item: NcduItem, parentPrefix: string): void => {
    const [info, ...children] = Array.isArray(item) ? item : [item];
    inodes.add(info.ino);
    sizes.push(`${parentPrefix}${info.name} ${info.asize}`);
    for (const child of children) visit(child, `${parentPrefix}${info.name}>`);
  };
  visit(root, '');
  expect(inodes.size).toBe(sizes.length);
  return sizes.sort();
}
