/** Checks the figures in this chapter's text against the simulated runs that it describes. */
import { expect, test } from 'vitest';
import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { MultiException } from '#10-client-cnxn/client-errors.js';
import { toFileViews } from '#simulator/cluster/server/data-views.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { outstandingWrite } from '#simulator/scenarios/12-request-processors/outstanding-write.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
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

const TXN_LINE_PREFIX = /^@\d+ {2}(0x\w+) {2}\d+ ms {2}session 0x\w+ {2}/;

/** Formats the logged transactions from zxid `first` on as the text does. */
function loggedTransactions(zoo: SimulatedServer, first: string): string[] {
  const files = toFileViews(zoo.machine.disk, '/data/version-2').filter(({ path }) => path.includes('/log.'));
  const lines = files.flatMap(({ lines }) => lines).filter((line) => TXN_LINE_PREFIX.test(line));
  const short = lines.map((line) =>
    line
      .replace(TXN_LINE_PREFIX, '$1  ')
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
  const requests = [
    w1.setData(config, 'a', 0),
    w1.setData(config, 'b', 0),
    w1.setData(config, 'c', 1),
    w1.delete(config, 2),
    w1.setData(config, 'd', 3),
    w1.create(config),
    w1.setData(config, 'e', 0),
  ];
  const outcomes = await zoo.settle(Promise.all(requests.map(formatOutcome)));
  expect(outcomes.map((outcome) => outcome.startsWith('ok'))).toEqual([true, false, true, true, false, true, true]);
  TEXT.says`The second fails with \`${outcomes[1] ?? ''}\`, and the fifth with \`${outcomes[4] ?? ''}\`,`;
  const errors = loggedTransactions(zoo, '0x4').filter((line) => line.includes(' error '));
  expect(errors.map((line) => line.split(' ')[0])).toEqual(['0x5', '0x8']);
});

test('a failed multi followed by two requests', async () => {
  const { zoo, clients } = await start('w1');
  const [w1] = clients as [ZooKeeper];
  const config = '/payout/config';
  await zoo.settle(w1.create('/payout'));
  await zoo.settle(w1.create(config));
  // This write is still outstanding when the multi is rolled back, as in rollback.svg.
  const answers = [
    w1.setData(config, 'a'),
    w1.multi([
      { op: 'create', path: '/payout/leader' },
      { op: 'setData', path: config, data: 'b', version: -1 },
      { op: 'check', path: config, version: 9 },
      { op: 'delete', path: config, version: -1 },
    ]),
    w1.create('/payout/leader'),
    w1.setData(config, 'c', 1),
  ].map(formatOutcome);
  const [, steps = '', ...others] = await zoo.settle(Promise.all(answers));
  TEXT.says`The reply is \`[${steps}]\``;
  expect(others).toEqual(['ok', 'ok, version 2']);
  const [multi = ''] = loggedTransactions(zoo, '0x5');
  TEXT.hasWrappedFence('multi is logged like this', [multi]);
});

test('which nodes closeSession deletes', async () => {
  const { zoo, clients } = await start('w1', 'w2');
  const [w1, w2] = clients as [ZooKeeper, ZooKeeper];
  const ephemeral = { mode: CreateMode.ephemeral };
  await zoo.settle(w1.create('/payout'));
  await zoo.settle(w1.create('/payout/leader', 'w1', ephemeral));
  zoo.machine.disk.faults.syncMs = [20, 20];
  zoo.machine.disk.faults.writeMs = [0, 0];
  const w2Outcomes = [w2.delete('/payout/leader'), w2.create('/payout/leader', 'w2', ephemeral)].map(formatOutcome);
  await zoo.simulation.runFor(5);
  const w1Outcomes = [w1.create('/payout/w1', '', ephemeral), w1.close()].map(formatOutcome);
  expect(await zoo.settle(Promise.all([...w2Outcomes, ...w1Outcomes]))).toEqual(['ok', 'ok', 'ok', 'ok']);
  const log = loggedTransactions(zoo, '0x5');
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
  TEXT.says`\`w1\` gets its reply at ${at('create ok /payout/leader')} ms and \`w2\` at ${at('create NodeExists')} ms.`;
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
    for (let done = 0; done < 5;) {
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
