/** Runs real servers built from learner files, in a copy of the project. */
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { copyWorkspace, findLab, type Lab, loadLabs } from '../project.node.js';
import { buildAndRun } from './build-and-run.node.js';
import { buildServer } from './build-server.node.js';
import { isInZooKeeper } from './server-diagram.js';

/** Generous enough for a busy machine. */
const stepLimitMs = 60_000;

const all = await loadLabs();
const labs = all.filter(({ number }) => isInZooKeeper(number));
const workspace = copyWorkspace(all);
afterAll(() => workspace[Symbol.dispose]());
for (const lab of labs) copyTree(workspace.referenceFile(lab), workspace.learnerFile(lab));

function change({ lab, from, to }: { readonly lab: Lab; readonly from: string; readonly to: string }): void {
  const text = readFileSync(workspace.referenceFile(lab), 'utf8');
  expect(text).toContain(from);
  writeFileSync(workspace.learnerFile(lab), text.replace(from, to));
}

test('servers built from all lab files keep every write of every installed client', async () => {
  const progressLines: string[] = [];
  const result = await buildAndRun(workspace, labs, { stepLimitMs, withThirdPartyClients: true }, (line) =>
    progressLines.push(line),
  );
  const thirdPartyClients = [
    ...(peers.kazoo.isInstalled() ? ['kazoo'] : []),
    ...(peers.zkCli.isInstalled() ? ['zkCli'] : []),
    ...(peers.curator.isInstalled() ? ['Curator'] : []),
  ];
  expect([...result.writes.keys()]).toEqual(['our client', 'your client', ...thirdPartyClients]);
  const written = [...result.writes.values()].reduce((sum, count) => sum + count, 0);
  expect(result.nodes).toBeGreaterThan(written);
  expect(progressLines.join('\n')).toMatch(
    /Server (\d) is the leader[\s\S]*Server \1 is killed[\s\S]*Server \1 restarts/,
  );
});

test('a runtime error is reported with its location, and a build error with its lab', async () => {
  const leader = findLab(all, '17');
  const from = 'export class Proposals<P extends LoggedTxn> {\n';
  change({ lab: leader, from, to: `${from}  readonly mine = nothing();\n` });
  const failure = buildAndRun(workspace, [leader], { stepLimitMs, withThirdPartyClients: false });
  const lines = readFileSync(workspace.learnerFile(leader), 'utf8').split('\n');
  const line = lines.indexOf('  readonly mine = nothing();') + 1;
  await expect(failure).rejects.toThrow(
    new RegExp(String.raw`ReferenceError: nothing is not defined, at labs.17-leader.proposals\.ts:${line}$`),
  );
  change({ lab: leader, from, to: 'export class Proposal<P extends LoggedTxn> {\n' });
  await expect(buildServer(workspace, [leader])).rejects.toThrow('Your proposals.ts from lab 17 cannot be built');
});
