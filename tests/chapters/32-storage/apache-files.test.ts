/** Tests that Apache's file tools and ours report the same contents for the logs and snapshots of both servers. */
import { beforeAll, describe, expect, test } from 'vitest';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import type { ServerProcess } from '#tests/harness/describe-server-processes.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { jvmOptions } from '#tests/peers/java.node.js';
import { javaBinary, peers } from '#tests/peers/peers.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import {
  dataFilesOf,
  NO_SNAPSHOTS,
  readVisibleState,
  type ServerName,
  startOnDataDir,
  type VisibleState,
  waitForSnapshot,
} from '#tests/processes/server-on-data-dir.node.js';
import { writeAllTxnTypes } from '#tests/workloads/all-txn-types.js';

describeWithPeers([peers.apacheServer], 'Apache’s file tools and ours', () => {
  describe.each<ServerName>(['zoowalk', 'apache'])('with files written by %s', (writer) => {
    let logs: string[];
    let snapshots: string[];
    let firstServer: ServerProcess;
    let visibleState: VisibleState;
    beforeAll(async () => {
      firstServer = await startOnDataDir(writer, null, NO_SNAPSHOTS);
      (await writeAllTxnTypes(firstServer.port, '/first', 40))[Symbol.dispose]();
      visibleState = await readVisibleState(firstServer.port);
      await firstServer.kill('SIGKILL');
      await using restarted = await startOnDataDir(writer, firstServer.dataDir, 150);
      (await writeAllTxnTypes(restarted.port, '/second', 40))[Symbol.dispose]();
      await waitForSnapshot(restarted);
      await restarted.kill('SIGTERM');
      logs = dataFilesOf(firstServer.dataDir, parseLogName);
      snapshots = dataFilesOf(firstServer.dataDir, parseSnapshotName);
      return () => firstServer[Symbol.asyncDispose]();
    });

    test('report the same transactions in the logs', async () => {
      const kinds = new Set<string>();
      for (const log of logs) {
        const ours = transactionsOf(await runOurs('log', log));
        expect(ours).toEqual(parseApacheTxns(await runApacheTool('persistence.TxnLogToolkit', '-d', log)));
        for (const { type } of ours) kinds.add(type);
      }
      expect(logs.length).toBeGreaterThan(1);
      expect([...kinds].sort().join(' ')).toBe(
        'closesession create create2 createcontainer createsession createttl delete error multi setacl setdata',
      );
      proves('TL-02', 'TL-03', 'OP-31', 'OP-33');
    });

    test('report the same nodes in the snapshots', async () => {
      for (const snapshot of snapshots) {
        const ours = nodesOf(await runOurs('snapshot', snapshot));
        expect(ours).toEqual(parseApacheNodes(await runApacheTool('SnapshotFormatter', snapshot)));
        expect(ours.length).toBeGreaterThanOrEqual(4);
      }
      expect(snapshots.length).toBeGreaterThan(1);
      proves('SN-02', 'SN-03');
    });

    test('find the state that clients saw in the snapshot taken at startup', async () => {
      const atStart = snapshots.find(
        (path) => parseSnapshotName(path.replace(/.*\//, ''))?.zxid === visibleState.zxids[1],
      );
      const inSnapshot = nodesOf(await runOurs('snapshot', atStart ?? 'none'));
      expect(inSnapshot.map(({ path }) => path)).toEqual(Object.keys(visibleState.tree));
      expect(inSnapshot.map(({ czxid, mzxid, version }) => ({ czxid, mzxid, version }))).toEqual(
        Object.values(visibleState.tree).map(({ stat: { czxid, mzxid, version } }) => ({ czxid, mzxid, version })),
      );
    });
  });
});

/** Runs `zoowalk files`, and rejects if it fails. */
async function runOurs(kind: 'log' | 'snapshot', file: string): Promise<readonly string[]> {
  const { status, out, errors } = await runFilesCommand([kind, file]);
  if (status !== 0) throw new Error(errors.join('\n'));
  return out;
}

/** Runs one of Apache's tools, and rejects if it fails or reports corruption. */
async function runApacheTool(tool: string, ...args: string[]): Promise<string> {
  const java = [...jvmOptions(), `org.apache.zookeeper.server.${tool}`];
  const { exitCode, stdout, stderr } = await runProgram(javaBinary, [...java, ...args]);
  const succeeded = exitCode === 0 && stderr === '' && !/CRC ERROR|Exception|corrupt/i.test(stdout);
  if (!succeeded) throw new Error(`${tool} ${args.join(' ')} exited with ${exitCode}:\n${stdout}\n${stderr}`);
  return stdout;
}

interface ReportedTxn {
  readonly session: string;
  readonly cxid: number;
  readonly zxid: string;
  readonly type: string;
}

function transactionsOf(lines: readonly string[]): ReportedTxn[] {
  const reported = lines.slice(0, -1).map((line) => {
    const [, zxid, session, cxid, type] =
      /^@\d+ {2}0x(\w+) {2}\S+ {2}session 0x(\w+) {2}cxid (\d+) {2}(\w+)/.exec(line) ?? [];
    return { session, cxid: Number(cxid), zxid, type: type?.toLowerCase() } as ReportedTxn;
  });
  expect(lines.at(-1)).toMatch(new RegExp(`^${reported.length} transactions?; `));
  return reported;
}

function parseApacheTxns(text: string): ReportedTxn[] {
  const reported = [...text.matchAll(/^\d+\/.* session 0x(\w+) cxid 0x(\w+) zxid 0x(\w+) (\w+)/gm)].map(
    ([, session, cxid, zxid, type]) =>
      ({ session, cxid: Number(`0x${cxid}`), zxid, type: type?.toLowerCase() }) as ReportedTxn,
  );
  expect(text).toContain(`EOF reached after ${reported.length} txns.`);
  return reported;
}

interface ReportedNode {
  readonly path: string;
  readonly dataLength: number;
  readonly czxid: bigint;
  readonly mzxid: bigint;
  readonly pzxid: bigint;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly ephemeralOwner: bigint;
}

const byPath = (a: ReportedNode, b: ReportedNode): number => (a.path < b.path ? -1 : 1);

function nodesOf(lines: readonly string[]): ReportedNode[] {
  const nodes = lines.filter((line) => line.startsWith('"'));
  expect(lines.at(-1)).toMatch(new RegExp(`^${nodes.length} nodes with `));
  return nodes
    .map((line) => {
      const [, path, size] = /^("(?:[^"\\]|\\.)*") {2}(\S+)/.exec(line) ?? [];
      const field = (name: string) => new RegExp(` ${name} (-?\\w+)`).exec(line)?.[1] ?? '';
      return reportedNode(JSON.parse(path ?? '') as string, size === 'null' ? 0 : Number(size), field);
    })
    .sort(byPath);
}

function parseApacheNodes(text: string): ReportedNode[] {
  const blocks = text.split('----\n').filter((block) => block.startsWith('/'));
  expect(text).toMatch(new RegExp(`^ZNode Details \\(count=${blocks.length + 1}\\):`));
  const names: Record<string, string> = {
    czxid: 'cZxid',
    mzxid: 'mZxid',
    pzxid: 'pZxid',
    version: 'dataVersion',
    aversion: 'aclVersion',
  };
  return blocks
    .map((block) => {
      const field = (name: string) => new RegExp(`^ {2}${names[name] ?? name} = (-?\\w+)$`, 'm').exec(block)?.[1] ?? '';
      return reportedNode(block.split('\n')[0] ?? '', Number(field('dataLength')), field);
    })
    .sort(byPath);
}

function reportedNode(path: string, dataLength: number, field: (name: string) => string): ReportedNode {
  return {
    path,
    dataLength,
    czxid: BigInt(field('czxid')),
    mzxid: BigInt(field('mzxid')),
    pzxid: BigInt(field('pzxid')),
    version: Number(field('version')),
    cversion: Number(field('cversion')),
    aversion: Number(field('aversion')),
    ephemeralOwner: BigInt(field('ephemeralOwner')),
  };
}
