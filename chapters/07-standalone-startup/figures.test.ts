/** Checks the figures in this chapter's text against the simulated runs that it describes. */
import { Buffer } from 'node:buffer';
import { expect, onTestFinished, test, vi } from 'vitest';
import { hex } from '#06-network-protocol/ids.js';
import { opCodeName } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/txn.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { powerLossDuringWrite } from '#07-standalone-startup/scenarios/power-loss-during-write.js';
import { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { readConfiguration } from '#08-cluster-startup/config/configuration.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { FinalRequestProcessor } from '#12-request-processors/final-request-processor.js';
import type { Request } from '#12-request-processors/request.js';
import { SyncRequestProcessor } from '#12-request-processors/sync-request-processor.js';
import { TxnLog } from '#32-storage/txn-log.js';
import {
  SimulatedServer,
  type SimulatedServerOptions,
  type ZooKeeper,
} from '#simulator/cluster/server/simulated-server.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { chapterText, formatThousands } from '#testing/harness/chapter-text.node.js';

const TEXT = chapterText(import.meta.dirname);
const CONFIG = '/payout/config';
const DATA = '/data/version-2';

/** Starts a server, connects the named clients, and creates `/payout/config` with the data `batch=100`. */
async function setUp(
  names: readonly string[] = ['w1'],
  options: Partial<SimulatedServerOptions> = {},
): Promise<{ zoo: SimulatedServer; clients: ZooKeeper[]; w1: ZooKeeper }> {
  const zoo = new SimulatedServer({ seed: 7, network: IDEAL_NETWORK, ...options });
  await zoo.settle(zoo.start());
  const clients: ZooKeeper[] = [];
  for (const name of names) clients.push(await zoo.settle(zoo.connect(name)));
  const [w1] = clients as [ZooKeeper];
  await zoo.settle(w1.create('/payout'));
  await zoo.settle(w1.create(CONFIG, 'batch=100'));
  return { zoo, clients, w1 };
}

const setBatch = (client: ZooKeeper): Promise<string> =>
  client.setData(CONFIG, 'batch=200').then(
    () => 'ok',
    (error: Error) => error.message.split(' ')[0] as string,
  );

const ms = (timeMs: number): string => timeMs.toFixed(2);

/** Returns the chapter's first text code block that contains the given string. */
function codeBlockWith(substring: string): string {
  const fences = [...TEXT.source.matchAll(/```text\n([\s\S]*?)\n```/g)].map((match) => match[1] as string);
  const fence = fences.find((text) => text.includes(substring));
  if (fence === undefined) throw new Error(`no text code block in the chapter contains "${substring}"`);
  return fence;
}

/** Returns the first server log message that contains the given string. */
const logMessageWith = (zoo: SimulatedServer, substring: string): string =>
  zoo.machine.logEntries.find(({ message }) => message.includes(substring))?.message ?? 'nothing';

test('the messages for invalid configurations', () => {
  const { disk } = new SimulatedServer({ seed: 7 }).machine.world;
  const messageFor = (name: string, text: string): string | undefined => {
    try {
      return readConfiguration({ file: { name, text } }, { disk, absolutePath: (path) => `/${path}` }).warnings[0];
    } catch (error) {
      return (error as Error).message;
    }
  };
  for (const [name, text] of [
    ['bad.cfg', 'dataDir=/data\ntickTime=0'],
    ['bad3.cfg', 'clientPort=2181'],
    ['bad4.cfg', 'dataDir=/data\nclientPort=2181\nserver.1=zoo1:2888:3888\nserver.2=zoo2:2888'],
    ['bad5.cfg', 'dataDir=/data\nclientPort=2181\nsecureClientPort=2182'],
    ['yes.cfg', 'dataDir=/data\nclientPort=2181\nskipACL=true'],
    ['typo.cfg', 'dataDir=/data\nclientPort=2181\ntickTme=2000'],
  ] as const) {
    const line = new RegExp(`^(?:exit 2  |runs    WARN )(${name}.*?)(?: …\\)?)?$`, 'm').exec(TEXT.source)?.[1];
    expect(messageFor(name, text)).toContain(line);
  }
});

test('the disk operations of a first start', async () => {
  const zoo = new SimulatedServer({ seed: 7, network: IDEAL_NETWORK });
  const steps: string[] = [];
  const trace = (text: string): number => steps.push(`${ms(zoo.simulation.nowMs)} ${text}`);
  zoo.simulation.onEvent((event) => {
    if (!('path' in event) || !event.path.startsWith(DATA)) return;
    const name = event.path.slice(DATA.length + 1);
    if (event.kind === 'create') trace(`create \`${name}\``);
    if (event.kind === 'write') trace(`write ${formatThousands(event.sizeBytes)} bytes`);
    if (event.kind === 'sync') trace(name === '' ? 'fsync the directory' : 'fsync the file');
    if (event.kind === 'rename') trace(`rename it to \`${event.to.slice(DATA.length + 1)}\``);
  });
  await zoo.settle(zoo.start());
  trace('start serving clients');
  await zoo.settle(zoo.connect('w1'));
  // Skip the rows for binding the port and creating the directories.
  const rows = TEXT.table('| Time (ms) | Event | Purpose |').slice(2);
  expect(rows.flatMap(([time, events]) => events?.split(', ').map((event) => `${time} ${event}`))).toEqual(steps);
});

test('the trace of a request through the server', async () => {
  const names = ['w1', 'w2', 'w3'];
  const { zoo, clients } = await setUp(names);
  const [w1, w2, w3] = clients as [ZooKeeper, ZooKeeper, ZooKeeper];
  await zoo.settle(w2.getData(CONFIG));
  await zoo.simulation.runFor(100 - zoo.simulation.nowMs);
  const lines = startTrace(zoo, ({ id }) => names[clients.findIndex(({ sessionId }) => sessionId === id)]);
  const read = async (client: ZooKeeper): Promise<[string, string]> => {
    const { data } = await client.getData(CONFIG);
    return [ms(zoo.simulation.nowMs), String(data)];
  };
  const results = [setBatch(w1), read(w1), read(w2), w3.create('/payout/leader', 'w3')] as const;
  const [, [w1Ms, w1Data], [w2Ms, w2Data]] = await zoo.settle(Promise.all(results));
  expect(codeBlockWith('ServerCnxn.data')).toBe(lines.join('\n'));
  expect(TEXT.prose).toContain(`The reply reaches \`w2\` at ${w2Ms} ms and \`w1\` at ${w1Ms} ms`);
  expect(TEXT.prose).toContain(`\`w1\` reads \`${w1Data}\`, and \`w2\` reads \`${w2Data}\`.`);
  expect(TEXT.answerTo('What do the two reads return?')).toBe(`w1 reads ${w1Data}, w2 reads ${w2Data}`);
  const times = [...lines.map((line) => line.split(' ')[0]), w1Ms, w2Ms];
  for (const [time] of TEXT.prose.matchAll(/\b10\d\.\d\d(?= ms)/g)) expect(times).toContain(time);
  const bytesOf = (substring: string) => /\d+ bytes/.exec(lines.find((line) => line.includes(substring)) ?? '');
  expect(TEXT.prose).toContain(`go to the disk as ${bytesOf('commit')}`);
  expect(TEXT.prose).toContain(`left in one write of ${bytesOf('to w1')}`);
});

/** Starts recording calls to the request processors, interleaved with network and disk events. */
function startTrace(zoo: SimulatedServer, nameOf: (session: Session) => string | undefined): string[] {
  const lines: string[] = [];
  const trace = (text: string): number => lines.push(`${ms(zoo.simulation.nowMs)} ${text}`);
  const traceCalls = (owner: { prototype: object }, method: string, format: (...args: never[]) => string): void => {
    const methods = owner.prototype as Record<string, (...args: unknown[]) => unknown>;
    const original = methods[method] as (...args: unknown[]) => unknown;
    vi.spyOn(methods, method).mockImplementation(function (this: unknown, ...args) {
      trace(format(...(args as never[])));
      return original.apply(this, args);
    });
  };
  onTestFinished(() => void vi.restoreAllMocks());
  const submit = (_: unknown, session: Session, xid: number, opcode: number): string =>
    `  submit ${nameOf(session)} #${xid} ${opCodeName(opcode)}`;
  const zxidOf = ({ txn }: Request): string => `zxid 0x${hex(txn?.header.zxid ?? 0n)}`;
  traceCalls(ZooKeeperServer, 'submit', submit);
  traceCalls(SyncRequestProcessor, 'process', (request: Request) => `  Prep.process → ${zxidOf(request)}`);
  traceCalls(FinalRequestProcessor, 'process', (request: Request) => `  Final.process ${zxidOf(request)}`);
  traceCalls(
    FinalRequestProcessor,
    'executeRead',
    (read: Request) => `  Final.executeRead ${nameOf(read.session)} #${read.xid}`,
  );
  traceCalls(TxnLog, 'append', ({ body }: Transaction) => {
    const record = JSON.stringify(body.record, (key, value) => (key === 'data' ? String(Buffer.from(value)) : value));
    return `TxnLog.append ${opCodeName(body.type)} ${record.replace(/"acl".*/, ' …}')}`;
  });
  zoo.simulation.onEvent((event) => {
    if (event.kind === 'write') trace(`TxnLog.commit ${event.sizeBytes} bytes`);
    if (event.kind === 'sync') trace(`fsync of ${event.path} completes`);
    if (event.kind !== 'data' && event.kind !== 'send') return;
    const { kind, bytes, from, to } = event;
    if (kind === 'data' && to === 'server') trace(`ServerCnxn.data: ${bytes.length} bytes from ${from}`);
    if (kind === 'send' && from === 'server') trace(`  flush ${bytes.length} bytes to ${to}`);
  });
  return lines;
}

/** Returns a function that reports the number of fsyncs since this call. */
function countFsyncs(zoo: SimulatedServer): () => number {
  let count = 0;
  zoo.simulation.onEvent(({ kind }) => {
    if (kind === 'sync') count++;
  });
  return () => count;
}

/** The stages of a write, each identified by a simulation event's kind and destination. */
const WRITE_STAGES = ['data to server', 'write', 'send to w1', 'data to w1'];

test('the outcome of a write interrupted by a kill or a power loss', async () => {
  const rows: string[][] = [];
  for (const stage of WRITE_STAGES) {
    const cells: string[] = [];
    for (const fault of ['kill', 'crash'] as const) {
      const outcomes: [clientResult: string, recoveredData: string][] = [];
      for (let seed = 0; seed < 20; seed++) outcomes.push(await runInterruptedWrite(seed, stage, fault));
      cells.push(
        `${formatCounts(outcomes.map(([clientResult]) => clientResult))}; ${formatCounts(outcomes.map(([, recoveredData]) => recoveredData))}`,
      );
    }
    rows.push(cells);
  }
  const table = TEXT.table('| Stage of the write | Process killed | Power lost |');
  expect(table.map((cells) => cells.slice(1))).toEqual(rows);
});

async function runInterruptedWrite(seed: number, stage: string, fault: 'kill' | 'crash'): Promise<[string, string]> {
  const { zoo, w1 } = await setUp(['w1'], { seed });
  // After a recent read, the server fsyncs asynchronously instead of blocking.
  await zoo.settle(w1.getData(CONFIG));
  let hasReachedStage = false;
  zoo.simulation.onEvent((event) => {
    hasReachedStage ||= stage === event.kind + ('to' in event ? ` to ${event.to}` : '');
  });
  const clientResult = setBatch(w1);
  await zoo.simulation.runUntil(() => hasReachedStage);
  zoo[fault]();
  await zoo.settle(zoo.restart());
  return [await zoo.settle(clientResult), `\`${zoo.server?.tree.get(CONFIG)?.data}\``];
}

/** Formats a single distinct value as is, and several with their counts. */
function formatCounts(values: readonly string[]): string {
  const kinds = [...new Set(values)].sort();
  const times = kinds.map((kind) => `${kind} ${values.filter((value) => value === kind).length} times`);
  return kinds.length === 1 ? (kinds[0] as string) : times.join(', ');
}

test('recovery truncates a torn write at the end of the log', async () => {
  const { zoo } = await ScenarioRun.of(powerLossDuringWrite, { seed: 7 });
  expect(codeBlockWith('truncating a torn write')).toBe(logMessageWith(zoo, 'truncating a torn write'));
});

test('a client resumes its session after a server restart', async () => {
  const { zoo, w1 } = await setUp();
  await zoo.settle(w1.create('/payout/leader', 'w1', { mode: CreateMode.ephemeral }));
  const { sessionId } = w1;
  const stopMs = zoo.simulation.nowMs;
  await zoo.settle(zoo.stop());
  await zoo.settle(zoo.restart());
  await zoo.simulation.runUntil(() => zoo.server?.cnxns.connections[0]?.session?.id === sessionId);
  expect(TEXT.prose).toContain(
    `reconnected ${((zoo.simulation.nowMs - stopMs) / 1000).toFixed(1)} s after the server was stopped`,
  );
  expect(zoo.server?.tree.get('/payout/leader')?.ephemeralOwner).toBe(sessionId);
});

test('the transcript of a failed fsync', async () => {
  const { zoo, w1 } = await setUp(['w1'], { seed: 5 });
  const from = zoo.transcript.entries.length;
  zoo.machine.disk.faults.failSyncs = 1;
  expect(await zoo.settle(setBatch(w1))).toBe('ConnectionLoss');
  const lines = zoo.transcript.text(zoo.transcript.entries.slice(from));
  expect(codeBlockWith('disk fault')).toBe(lines.trimEnd().replace(/cannot sync .*/, 'cannot sync …)'));
  await zoo.settle(zoo.restart());
  expect(TEXT.prose).toContain(`the znode held \`${zoo.server?.tree.get(CONFIG)?.data}\` after the restart`);
});

test('back-pressure on a client that pipelines 5000 writes', async () => {
  const runs: string[] = [];
  for (const globalOutstandingLimit of [1000, 100]) {
    const { zoo, clients, w1 } = await setUp(['w1', 'w2'], { config: { globalOutstandingLimit } });
    const server = zoo.server as ZooKeeperServer;
    const syncs = countFsyncs(zoo);
    const pauses = vi.spyOn(server.cnxns, 'onPaused').mock.calls;
    let maxOutstanding = 0;
    zoo.simulation.onEvent(() => {
      maxOutstanding = Math.max(maxOutstanding, server.outstanding);
    });
    const writes = Promise.all(Array.from({ length: 5000 }, () => setBatch(w1)));
    await zoo.simulation.runFor(5);
    const startMs = zoo.simulation.nowMs;
    await zoo.settle((clients[1] as ZooKeeper).getData(CONFIG));
    const readMs = ms(zoo.simulation.nowMs - startMs);
    await zoo.settle(writes);
    runs.push(
      [...[globalOutstandingLimit, maxOutstanding, pauses.length, syncs()].map(formatThousands), readMs].join(' '),
    );
  }
  const table = TEXT.table(
    '| `globalOutstandingLimit` | Peak outstanding requests | Pauses | Fsyncs | Read latency of `w2` |',
  );
  expect(table.map((cells) => cells.join(' '))).toEqual(runs.map((run) => `${run} ms`));
});

test('the log messages for lost data and for too many connections', async () => {
  const { zoo } = await setUp();
  await zoo.settle(zoo.stop());
  const { disk } = zoo.machine.world;
  for (const name of disk.list(DATA)) disk.remove(`${DATA}/${name}`);
  await zoo.settle(zoo.restart());
  await zoo.simulation.runFor(2000);
  expect(codeBlockWith('has seen zxid')).toBe(logMessageWith(zoo, 'has seen zxid'));

  for (let i = 0; i < 60; i++) await zoo.settle(zoo.connect('w2'));
  zoo.connect('w2').catch(() => {});
  await zoo.simulation.runFor(2000);
  const withoutAddress = (text: string): string => text.replace(/from \S+:\d+:/, 'from …:');
  expect(withoutAddress(codeBlockWith('maxClientCnxns'))).toBe(withoutAddress(logMessageWith(zoo, 'maxClientCnxns')));
});

test('four-letter words', async () => {
  const { zoo } = await setUp();
  const labels = (text = ''): unknown[] => text.split('\n').map((line) => line.split(':')[0]);
  expect(labels(codeBlockWith('Latency')).slice(1)).toEqual(
    labels(String(zoo.server?.executeFourLetterWord('srvr')).trimEnd()),
  );
  expect(`${codeBlockWith('whitelist')}\n`).toBe(zoo.server?.executeFourLetterWord('ruok'));
});
