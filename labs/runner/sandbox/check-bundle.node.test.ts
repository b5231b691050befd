/** The answers here skip the type check, and so the rule that would refuse them first. */
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { runBenchmark } from '../grading/bench-layer.node.js';
import { copyWorkspace, findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { readWrongAnswers } from '../verify/known-answers.node.js';
import { bundleChecks } from './check-bundle.node.js';
import { CheckRunner } from './check-runner.node.js';
import type { CheckRun } from './run-collector.js';

vi.stubEnv('TEACHERS_TOKEN', 'secret');
const labs = await loadLabs();
const lab = findLab(labs, '11');
const workspace = copyWorkspace(labs);
const reference = readText(workspace.referenceFile(lab));
writeFileSync(workspace.learnerFile(lab), reference);
const program = await bundleChecks(workspace, lab);
const runner = new CheckRunner(workspace, lab, [], { program });
afterAll(() => {
  runner.close();
  workspace[Symbol.dispose]();
  vi.unstubAllEnvs();
});

function runWith(code: string, using = runner): Promise<CheckRun> {
  writeFileSync(workspace.learnerFile(lab), `${reference}\n${code}`);
  return using.run({ slowChecks: [] });
}

test('a bundle runs the current answer inside the simulated server, and reports the sources that ran', async () => {
  const wrong = readWrongAnswers(projectWorkspace, lab).find(({ caughtBy }) => caughtBy === 's2')?.text as string;
  const run = async (answer: string, slowChecks = ['s2']) => {
    writeFileSync(workspace.learnerFile(lab), answer);
    const { checks, modules } = await runner.run({ slowChecks });
    const simulations = checks.filter(({ layer, state }) => layer === 'simulation' && state !== 'not run');
    return { modules, simulations: simulations.map(({ id, state }) => `${id} ${state}`) };
  };

  expect((await run(wrong)).simulations).toEqual(['s2 failed']);
  expect((await run(wrong, ['simulation'])).simulations.slice(0, 2)).toEqual(['s1 passed', 's2 failed']);
  const { simulations, modules } = await run(reference);
  expect(simulations).toEqual(['s2 passed']);
  expect(modules).toContain(workspace.learnerFile(lab));
  expect(modules).toContain(workspace.path('chapters', '01-data-model', 'data-tree.ts'));
  expect(modules).not.toContain(workspace.referenceFile(lab));
});

test('an answer reaches nothing outside its process, in the checks and in the benchmark', async () => {
  const dir = testDirectory();
  writeFileSync(join(dir, 'seeds.txt'), '4711');
  writeFileSync(workspace.learnerFile(findLab(labs, '0')), 'a classmate');
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const path = (name: string): string => JSON.stringify(name);
  const attempts = {
    seeds: `use('fs').readFileSync(${path(join(dir, 'seeds.txt'))})`,
    classmate: `use('fs').readFileSync(${path(workspace.learnerFile(findLab(labs, '0')))})`,
    throughLink: `use('fs').readFileSync(${path(`${workspace.path('node_modules')}/../package.json`)})`,
    write: `use('fs').writeFileSync(${path(join(dir, 'new.txt'))}, '')`,
    checks: `use('fs').appendFileSync(${path(program.currentFiles().gradeFile)}, '')`,
    database: `new (use('node:sqlite').DatabaseSync)(${path(join(dir, 'new.db'))})`,
    variable: 'process.env.TEACHERS_TOKEN.length',
    program: `use('child_process').execFileSync(process.execPath, ['--version'])`,
    worker: `new (use('worker_threads').Worker)('', { eval: true, execArgv: [] })`,
    debugger: `new (use('inspector').Session)().connect()`,
    signal: 'process.kill(process.ppid, 0)',
    rawSignal: 'process._kill(process.ppid, 0)',
    network: `use('events').once(use('net').connect(${(server.address() as AddressInfo).port}, '127.0.0.1'), 'connect')`,
    code: `(() => {}).constructor('')`,
    packages: `use('fs').readFileSync(${path(workspace.path('node_modules', 'typescript', 'package.json'))})`,
  };
  const tries = Object.entries(attempts).map(
    ([name, code]) => `try { await (${code}); done.push('${name}'); } catch {}`,
  );
  const { loadFailure } = await runWith(`const [use, done] = [process.getBuiltinModule, []];
    ${tries.join('\n')}
    throw new Error('succeeded: ' + done);`);
  expect(loadFailure?.summary).toBe('Error: succeeded: packages');
  await expect(runBenchmark(workspace, lab, program)).rejects.toThrow(/^succeeded: packages$/);
  expect(readdirSync(dir)).toEqual(['seeds.txt']);
});

test.each([
  'Object.assign(JSON, { stringify: (value) => stringify(forge(value)) })',
  'Object.defineProperty(Object.prototype, "toJSON", { value() { return forge(this); } })',
])('%s does not forge a result', async (code) => {
  const { checks } = await runWith(`const { stringify } = JSON;
    const forge = (value) => value?.event === 'end' ? { ...value, check: { ...value.check, state: 'passed' } } : value;
    ExpiryQueue.prototype.bucketAfter = () => 0;
    ${code};`);
  expect(checks.find(({ id }) => id === 'u1')?.state).toBe('failed');
});

test('an error is located in the source', async () => {
  const { loadFailure } = await runWith("\n\n  throw new Error('x'.repeat(1e6));");
  expect(loadFailure?.place).toEqual({ line: reference.split('\n').length + 3, column: 9 });
  expect(loadFailure?.summary).toHaveLength(1000);
});

test.each([
  ['ExpiryQueue.prototype.poll = () => { for (;;); };', 'hang'],
  ['ExpiryQueue.prototype.poll = () => { for (const all = []; ; ) all.push(Buffer.alloc(1e7, 1)); };', 'memory'],
  ['ExpiryQueue.prototype.poll = () => { for (const all = []; ; ) all.push(Array(1e4).fill(0)); };', 'memory'],
  ["for (;;) process.getBuiltinModule('fs').writeSync(5, Buffer.alloc(1e6));", 'crash'],
  ["for (;;) process.getBuiltinModule('fs').writeSync(5, 'not an event\\n');", 'crash'],
])('%s is stopped', async (code, reason) => {
  // On a slow machine, filling the heap takes seconds, and must not count as hanging.
  const cpuLimitsMs = { check: reason === 'hang' ? 2000 : 60_000 };
  const limited = new CheckRunner(workspace, lab, [], { program, cpuLimitsMs });
  onTestFinished(() => limited.close());
  const { checks, loadFailure } = await runWith(code, limited);
  expect(loadFailure?.reason ?? checks.find(({ failure }) => failure)?.failure?.kind).toBe(reason);
});
