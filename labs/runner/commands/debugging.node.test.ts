/** Follows a learner from a failed check of lab 15 to its cause: with prints, with Node's own debugger, and in the player. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { type PlayedRun, unpackRecording } from '../player/recording.js';
import { copyWorkspace, findLab, loadLabs, projectRoot, projectWorkspace } from '../project.node.js';
import { readWrongAnswers } from '../verify/known-answers.node.js';
import { replayFile } from '../workspace/progress.node.js';

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });

const labs = await loadLabs();
const lab = findLab(labs, '15');
const workspace = copyWorkspace(labs);
const children: ChildProcess[] = [];
const PRINT = "console.log('</script> votes for', String(vote.leader), 'since', this.finalizing?.sinceMs);";
let source: string;
let replayText: string;

/** Starts Node.js, and collects both of its output streams. */
function start(args: readonly string[]) {
  const { PATH, NODE_COMPILE_CACHE } = process.env;
  const child = spawn(process.execPath, args, { cwd: workspace.root, env: { PATH, NODE_COMPILE_CACHE } });
  const closed = once(child, 'close').then(([code]) => code as number);
  children.push(child);
  let output = '';
  let onOutput = (): void => {};
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => {
      output += chunk;
      onOutput();
    });
  }
  const until = (pattern: RegExp): Promise<RegExpExecArray> =>
    new Promise((resolve, reject) => {
      onOutput = () => {
        const match = pattern.exec(output);
        if (match) resolve(match);
      };
      onOutput();
      void closed.then(() => reject(new Error(`the output never matched ${pattern}:\n${output}`)));
    });
  return { child, until, finish: async () => ({ code: await closed, output }) };
}

const startLab = (...args: string[]) => start(['--import', 'tsx', workspace.path('labs/runner/main.node.ts'), ...args]);

/** The step in which server 3 changes its vote but keeps waiting for the old one. */
const faultyStep = (): number =>
  Number(/^ *(\d+) +374\.0 {2}zk3 prints: \S+ votes for 5 since 270$/m.exec(replayText)?.[1]);

beforeAll(async () => {
  const answer = readWrongAnswers(projectWorkspace, lab).find(({ name }) => name === 'wait-begins-once');
  source = answer?.text.replace('    const { vote } = this;\n', `$&    ${PRINT}\n`) ?? '';
  writeFileSync(workspace.learnerFile(lab), source);
  copyTree(join(projectRoot, 'site/src'), workspace.path('site/src'));
  replayText = (await startLab('15', '--check', 's5').finish()).output;
});

afterAll(() => {
  for (const child of children) child.kill();
  workspace[Symbol.dispose]();
});

test('a replay shows the prints of the failing seed, each with its server and time, and saves all steps', () => {
  expect(replayText).toContain('The run with seed 5008');
  expect(faultyStep()).toBeGreaterThan(0);
  const printsOf = (text: string) => text.match(/ zk\d prints: /g)?.length;
  const saved = readFileSync(replayFile(workspace, lab, 'txt'), 'utf8');
  expect(saved).not.toContain(' more …');
  expect(printsOf(replayText)).toBe(printsOf(saved));
  expect(printsOf(saved)).toBe(saved.match(/prints: /g)?.length);
  const times = [...saved.matchAll(/^ *\d+ +(\d+\.\d) /gm)].map(([, time]) => Number(time));
  expect(times).toEqual(times.toSorted((a, b) => a - b));
});

test("debug repeats the last failure, and pauses a debugger in the learner's code at the chosen step", async () => {
  const run = startLab('debug', '--step', String(faultyStep()), '--port', '0');
  const [, port] = await run.until(/ws:\/\/127\.0\.0\.1:(\d+)\/[\s\S]*Waiting for a debugger/);
  const client = start(['inspect', `127.0.0.1:${port}`]);
  await client.until(/break in labs.15-fast-leader-election.election-round\.ts[\s\S]*> *\d+ +if \(!this\.hasQuorum/);
  client.child.stdin.write('exec ["state", lab.machine, lab.nowMs, vote.leader, this.finalizing.vote.leader].join()\n');
  expect((await client.until(/'state,.*'/))[0]).toBe("'state,zk3,374,5,3'");

  // A breakpoint on the statement after a `return` must not end up on that `return`.
  client.child.stdin.write('list(40)\n');
  const [, line] = await client.until(/(\d+) +const isLater =/);
  client.child.stdin.write(`setBreakpoint(${line})\n`);
  await client.until(new RegExp(`> *${line} `));
  client.child.stdin.write('cont\n');
  const [, hit] = await Promise.race([
    client.until(/break in [\s\S]*break in \S+:(\d+)/),
    run.until(/(Check s5 fails)/),
  ]);
  expect(hit).toBe(line);
  // Disconnecting removes the breakpoint, and the run continues.
  client.child.stdin.end();
  const { code, output } = await run.finish();
  expect(output).toContain('Paused in remainingWaitMs on zk3 at 374.0 ms.');
  expect(output).toContain('577.0 ms  zk5 prints:');
  expect(output).toContain('Check s5 fails. Got: server 3 leads');
  expect(code).toBe(1);
});

test('view writes a page with the same steps, and the calls that led to each', async () => {
  const { code, output } = await startLab('15', 'view').finish();
  expect([code, output]).toEqual([0, expect.stringContaining('s5 with seed 5008')]);
  const page = readFileSync(replayFile(workspace, lab, 'html'), 'utf8');
  const run = JSON.parse(/<script id="run"[^>]*>(.*?)<\/script>/.exec(page)?.[1] ?? '') as PlayedRun;
  const { steps, calls } = unpackRecording(run.check.failure?.recording ?? '');
  const step = steps[faultyStep() - 1];
  expect(step?.caption).toBe('zk3 prints: </script> votes for 5 since 270');
  expect(run.source.split('\n')[(step?.line ?? 0) - 1]).toContain(PRINT);
  expect(step?.state.votes?.[2]?.status).toBe('votes 5');
  const call = calls.findLast(({ tick }) => tick < (step?.tick ?? 0));
  expect(call).toMatchObject({ machine: 'zk3', method: 'remainingWaitMs', args: ['374'], result: 'null' });
});
