/** Checks the figures in this chapter's text against the simulated runs that it describes. */
import { expect, test } from 'vitest';
import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { hex, zxid } from '#06-network-protocol/ids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { MultiException } from '#10-client-cnxn/client-errors.js';
import type { ChangeRecord } from '#12-request-processors/change-record.js';
import { create } from '#12-request-processors/operations/create.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import { setData } from '#12-request-processors/operations/set-data.js';
import { PrepRequestProcessor } from '#12-request-processors/prep-request-processor.js';
import type { Request } from '#12-request-processors/request.js';
import { toFileViews } from '#simulator/cluster/server/data-views.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { outstandingWrite } from '#simulator/scenarios/12-request-processors/outstanding-write.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import { newFinalProcessor, newRequest, newState } from '#tests/fixtures/processor-fixtures.js';
import { chapterText, formatThousands } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('12-request-processors');

async function start(...names: string[]): Promise<{ zoo: SimulatedServer; clients: ZooKeeper[] }> {
  const zoo = new SimulatedServer({ seed: 7, network: IDEAL_NETWORK });
  await zoo.settle(zoo.start());
  const clients: ZooKeeper[] = [];
  for (const name of names) clients.push(await zoo.settle(zoo.connect(name)));
  return { zoo, clients };
}

/** Formats a request's outcome as the text does. */
const formatOutcome = (answer: Promise<unknown>): Promise<string> =>
  answer.then(
    (result) =>
      result !== null && typeof result === 'object' && 'version' in result ? `ok, version ${result.version}` : 'ok',
    (error: unknown) => {
      if (error instanceof MultiException) return error.results.map(({ code }) => errorCodeName(code)).join('; ');
      if (error instanceof KeeperException) return errorCodeName(error.code);
      throw error;
    },
  );

const TXN_LINE_PREFIX = /^@\d+ {2}(0x\w+) {2}\d+ ms {2}session (0x\w+) {2}/;

/** Formats the logged transactions from zxid `first` on as the text does. Sessions are labeled if `names` has them. */
function loggedTransactions(zoo: SimulatedServer, first: string, names: Record<string, string> = {}): string[] {
  const files = toFileViews(zoo.machine.disk, '/data/version-2').filter(({ path }) => path.includes('/log.'));
  const lines = files.flatMap(({ lines }) => lines).filter((line) => TXN_LINE_PREFIX.test(line));
  const short = lines.map((line) =>
    line
      .replace(
        TXN_LINE_PREFIX,
        (_, id: string, session: string) => `${id}  ${names[session] ? `${names[session]}  ` : ''}`,
      )
      .replace(/ {2}digest 2:0x\w+/, '')
      .replaceAll(/acl \[.*?\)\]/g, 'acl […]'),
  );
  return short.slice(short.findIndex((line) => line.startsWith(`${first}  `)));
}

test('seven pipelined requests', async () => {
  const { zoo, clients } = await start('w1');
  const [w1] = clients as [ZooKeeper];
  const config = '/payout/config';
  await zoo.settle(w1.create('/payout'));
  await zoo.settle(w1.create(config));
  const requests: [string, Promise<unknown>][] = [
    ['setData, version 0', w1.setData(config, 'a', 0)],
    ['setData, version 0', w1.setData(config, 'b', 0)],
    ['setData, version 1', w1.setData(config, 'c', 1)],
    ['delete, version 2', w1.delete(config, 2)],
    ['setData, version 3', w1.setData(config, 'd', 3)],
    ['create', w1.create(config)],
    ['setData, version 0', w1.setData(config, 'e', 0)],
  ];
  const rows = await zoo.settle(
    Promise.all(requests.map(async ([request, answer]) => [request, await formatOutcome(answer)])),
  );
  TEXT.hasTable(
    '| Request | Result | Reason |',
    rows.map((row) => [...row, null]),
  );
  const ordinals = ['first', 'second', 'third', 'fourth', 'fifth', 'sixth', 'seventh'];
  const failed = ordinals.filter((_, index) => !rows[index]?.[1]?.startsWith('ok'));
  expect(TEXT.answerTo('w1 pipelines seven requests')).toBe(`The ${failed.join(' and the ')}`);

  const log = loggedTransactions(zoo, '0x4');
  TEXT.hasFence('without timestamps, session IDs and digests', log);
  const errors = log.filter((line) => line.includes(' error ')).map((line) => line.split(' ')[0]);
  TEXT.says`Requests ${errors.join(' and ')} failed and left no records.`;
  TEXT.says`must not assign ${errors[0]} again`;
});

test('the change records of the seven requests', () => {
  const state = newState();
  const session = state.openSessions[0] as (typeof state.openSessions)[0];
  const config = '/payout/config';
  const done = { process: (request: Request): void => newFinalProcessor(state).process(request) };
  const first = new PrepRequestProcessor(state, zxid(1n), done);
  for (const path of ['/payout', config]) first.process(newRequest(session, create, createRequest(path)));
  const prep = new PrepRequestProcessor(state, zxid(3n), { process() {} });
  const submit = (operation: Operation, record: unknown): void => prep.process(newRequest(session, operation, record));
  for (const version of [0, 0, 1]) submit(setData, setDataRequest(config, 'x', version));
  submit(deleteNode, deleteRequest(config, 2));
  submit(setData, setDataRequest(config, 'x', 3));
  submit(create, createRequest(config));
  submit(setData, setDataRequest(config, 'x', 0));
  // The figure shows private state, so the test has to read it.
  const { records, newest } = state.changes as unknown as {
    records: ChangeRecord[];
    newest: Map<string, ChangeRecord>;
  };
  const formatRecord = ({ path, exists, version, cversion, childCount }: ChangeRecord): string => {
    if (!exists) return 'deleted';
    return path === config ? `version ${version}` : `cversion ${cversion}, ${['no children', 'one child'][childCount]}`;
  };
  const rows = records.map((record) => [`0x${hex(record.zxid)}`, `\`${record.path}\``, formatRecord(record)]);
  TEXT.hasTable('| zxid | Path | Future state |', rows);
  const newestOf = (path: string): string => `0x${hex(newest.get(path)?.zxid ?? zxid(0n))}`;
  TEXT.says`\`/payout\` points to the record of ${newestOf('/payout')} and \`/payout/config\` to that of
    ${newestOf(config)}.`;
  expect(state.tree.get(config)?.version).toBe(0);
});

test('a failed multi followed by two requests', async () => {
  const { zoo, clients } = await start('w1');
  const [w1] = clients as [ZooKeeper];
  const config = '/payout/config';
  await zoo.settle(w1.create('/payout'));
  await zoo.settle(w1.create(config));
  await zoo.settle(w1.setData(config, 'a'));
  const answers = [
    w1.multi([
      { op: 'create', path: '/payout/leader' },
      { op: 'setData', path: config, data: 'b', version: -1 },
      { op: 'check', path: config, version: 9 },
      { op: 'delete', path: config, version: -1 },
    ]),
    w1.create('/payout/leader'),
    w1.setData(config, 'c', 1),
  ].map(formatOutcome);
  const [steps = '', ...others] = await zoo.settle(Promise.all(answers));
  TEXT.says`The reply is \`[${steps}]\``;
  const short = others.map((answer) => answer.replace(/,.*/, '')).join(', then ');
  expect(TEXT.answerTo('The first is a multi')).toBe(short);
  const [multi = ''] = loggedTransactions(zoo, '0x5');
  TEXT.hasWrappedFence('fails is logged like this', [multi]);
});

test('which nodes closeSession deletes', async () => {
  const { zoo, clients } = await start('w1', 'w2');
  const [w1, w2] = clients as [ZooKeeper, ZooKeeper];
  const ephemeral = { mode: CreateMode.ephemeral };
  await zoo.settle(w1.create('/payout'));
  await zoo.settle(w1.create('/payout/leader', 'w1', ephemeral));
  zoo.machine.disk.faults.syncMs = [20, 20];
  zoo.machine.disk.faults.writeMs = [0, 0];
  const names = { [`0x${hex(w1.sessionId)}`]: 'session of w1', [`0x${hex(w2.sessionId)}`]: 'session of w2' };
  const w2Outcomes = [w2.delete('/payout/leader'), w2.create('/payout/leader', 'w2', ephemeral)].map(formatOutcome);
  await zoo.simulation.runFor(5);
  const w1Outcomes = [w1.create('/payout/w1', '', ephemeral), w1.close()].map(formatOutcome);
  expect(await zoo.settle(Promise.all([...w2Outcomes, ...w1Outcomes]))).toEqual(['ok', 'ok', 'ok', 'ok']);
  const log = loggedTransactions(zoo, '0x5', names);
  TEXT.hasFence('and closes its session:', log);
  const paths = /paths2Delete \["(.*)"\]$/.exec(log.at(-1) ?? '')?.[1];
  TEXT.says`The transaction deletes only \`${paths}\`.`;
  expect(zoo.nodes().flatMap(({ path }) => (path.startsWith('/payout/') ? [path] : []))).toEqual(['/payout/leader']);
});

test('what each client sees while a create is being fsynced', async () => {
  const run = await ScenarioRun.of(outstandingWrite, { seed: 7 });
  expect(run.outcome).toBe('w1: created, w2: NodeExists, w3 saw none, then one');
  const at = (text: string): string => {
    const entry = run.entries.find((each) => each.text.includes(text));
    return entry?.atMs.toFixed(1) ?? 'never';
  };
  TEXT.says`With seed 7, \`w3\` gets its reply at ${at('reply #1 exists NoNode')} ms, \`w1\` at
    ${at('create ok /payout/leader')} ms, and \`w2\` at ${at('create NodeExists')} ms,`;
});

test('what each client sees if power is lost during that fsync', async () => {
  const run = await ScenarioRun.of(outstandingWrite, { seed: 7, choices: { power: 'fails' } });
  expect(run.outcome).toBe('w1: ConnectionLoss, w2: ConnectionLoss, w3 saw none, then none');
});

/** Has each client increment a counter five times, and returns the number of version conflicts. */
async function countConflicts(count: number): Promise<number> {
  const { zoo, clients } = await start(...Array.from({ length: count }, (_, index) => `w${index}`));
  const [w0] = clients as [ZooKeeper];
  await zoo.settle(w0.create('/counter', '0'));
  let failures = 0;
  const addFiveTimes = async (client: ZooKeeper): Promise<void> => {
    for (let done = 0; done < 5; ) {
      const { data, stat } = await client.getData('/counter');
      const answer = await formatOutcome(client.setData('/counter', String(Number(data) + 1), stat.version));
      if (answer === 'BadVersion') failures++;
      else done++;
    }
  };
  await zoo.settle(Promise.all(clients.map(addFiveTimes)));
  expect(String((await zoo.settle(w0.getData('/counter'))).data)).toBe(String(5 * count));
  return failures;
}

test('version conflicts between clients that increment one counter', async () => {
  TEXT.says`10 clients that each increment a counter 5 times make ${await countConflicts(10)} failed attempts for their
    50 successes, and 30 clients make ${formatThousands(await countConflicts(30))} for 150.`;
});
