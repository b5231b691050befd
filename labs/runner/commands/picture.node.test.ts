/** Runs the demos of labs 0, 10, 13, 15 and 33 with the reference as the learner's file. */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { peers } from '#tests/peers/peers.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import { copyWorkspace, findLab, loadLabs, projectRoot, readText } from '../project.node.js';
import { DEMO_TIMEOUT_MS } from './picture.node.js';

async function runDemo(lab: string, cwd = projectRoot, nodeArgs: readonly string[] = []): Promise<string> {
  const args = [...nodeArgs, '--import', 'tsx', `labs/${lab}/grade-picture.node.ts`, '--ascii'];
  const { exitCode, stdout, stderr } = await runProgram(process.execPath, args, {
    cwd,
    env: { COLUMNS: '80' },
    timeoutMs: DEMO_TIMEOUT_MS,
  });
  expect(`${exitCode} ${stderr}`).toBe('0 ');
  return stdout;
}

test('when the paying worker is killed, another continues with the next order', async () => {
  const matches = [...(await runDemo('00-introduction')).matchAll(/^ {2}(w\d) {2}(?:pays order (\d+)|is killed)/gm)];
  const payments = matches.filter(([, , order]) => order !== undefined);
  expect(payments.map(([, , order]) => Number(order))).toEqual(payments.map((_, index) => index + 1));
  const [first = '', next = ''] = new Set(matches.map(([, worker = '']) => worker));
  const paidBy = (worker: string): number => payments.filter(([, payer]) => payer === worker).length;
  expect(Math.min(paidBy(first), paidBy(next))).toBeGreaterThanOrEqual(3);
  const killed = matches.findIndex(([, , order]) => order === undefined);
  expect(matches.map(([, worker]) => worker)).toEqual(matches.map((_, index) => (index <= killed ? first : next)));
});

test('a client that loses its connection reports unknown outcomes and misses no change', async () => {
  const matches = [
    ...(await runDemo('10-client-cnxn')).matchAll(/\* (?:reports the outcome|checks:|gets ).*?(?= {2}|\n)/g),
  ];
  expect(matches.map(([text]) => text)).toEqual([
    '* reports the outcome: unknown',
    '* checks: the node does not exist',
    '* reports the outcome: unknown',
    '* checks: the node exists',
    '* gets the watch event and reads 4',
  ]);
});

test('a cache catches up on the changes made while it was disconnected', async () => {
  const matches = [...(await runDemo('13-curator')).matchAll(/\* emits: (.*?)(?= {2}|\n)/g)].map(([, text]) => text);
  expect(matches).toEqual([
    ...['added /payout', 'added /payout/w1', 'added /payout/w2', 'initialized', 'changed /payout/w1'],
    ...['removed /payout/w2', 'added /payout/w2', 'added /payout/w1/order-18'],
  ]);
});

test('a server in a real ensemble leads, is killed, restarts and follows', async () => {
  const stdout = await runDemo('15-fast-leader-election');
  const lines = stdout.split('\n');
  const [heading] = lines.filter((line) => line.includes('your server 2'));
  expect(heading).toContain(peers.apacheServer.isInstalled() ? "Apache's server 1" : 'our server 1');
  expect(lines.every((line) => line.length <= 80 || line.includes(' says: '))).toBe(true);
  for (const text of [
    '* leads',
    'connects to you as a follower',
    'round 1, leads as 2',
    'Your server is killed',
    'leads *',
  ]) {
    expect(stdout).toContain(text);
  }
  expect(stdout).toMatch(/\* follows server [13]/);
  expect(stdout).toMatch(/server [13] says: (LEADING - LEADER ELECTION TOOK|leading: round \d+ was won)/i);
});

test("the capstone's Zab follows and then leads a quorum of real servers", async () => {
  const labs = await loadLabs();
  const lab = findLab(labs, 'capstone');
  using workspace = copyWorkspace(labs);
  // The marker shows that the real server runs this file, and not its own roles.
  const marker = workspace.path('roles.txt');
  const mark = (role: string) => `appendFileSync(${JSON.stringify(marker)}, '${role} '); return new ${role}(`;
  const reference = readText(workspace.referenceFile(lab));
  writeFileSync(
    workspace.learnerFile(lab),
    `import { appendFileSync } from 'node:fs';\n${reference.replace(/return new (Leader|Follower)\(/g, (_, role) => mark(role))}`,
  );
  const stdout = await runDemo(lab.folder, workspace.root, [`--conditions=${lab.condition}`]);
  expect(stdout).toContain(peers.apacheServer.isInstalled() ? "Apache's server 1" : 'our server 1');
  expect(stdout).toContain('no write was lost');
  expect(readText(marker)).toMatch(/^Follower .*Leader /);
});
