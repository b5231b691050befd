import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePort } from '#runtime/node/free-port.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { LAB_WORKLOADS } from '../bench/workloads.node.js';
import { copyWorkspace, findLab, loadLabs } from '../project.node.js';
import { caveatsOf } from './finale.node.js';
import { type ServeFlags, serve, serverArgs } from './serve.node.js';
import { SERVE_PLANS } from './serve-plans.js';

const labs = await loadLabs();

function commandFor(numbers: string, flags: ServeFlags = {}, config?: string): string {
  const path = join(testDirectory(), 'zoo.cfg');
  writeFileSync(path, config ?? '');
  const selected = numbers.split(',').map((number) => findLab(labs, number));
  const args = serverArgs(selected, config === undefined ? undefined : path, flags);
  return args.join(' ').replace(path, 'zoo.cfg');
}

test('every lab whose benchmark measures a server is served in the same kind of deployment', () => {
  for (const { number, manifest } of labs) {
    const [plan, deployment] = [
      SERVE_PLANS[number],
      manifest.isClientSide ? undefined : LAB_WORKLOADS[number]?.deployment,
    ];
    expect(plan && [plan.isEnsemble === true, plan.hasObserver === true], `lab ${number}`).toEqual(
      deployment && [deployment.voters > 1, deployment.observers !== undefined],
    );
  }
});

test.each([
  ['10', 'it is client code. To run it against a real server: npm run lab 10 picture'],
  ['23', 'npm run lab 23 bench'],
  ['28', 'No server runs the file of lab 28'],
])('lab %s names the command that runs its file', async (number, message) => {
  await expect(serve(findLab(labs, number), undefined, {})).rejects.toThrow(message);
});

test('the finale names the files that it builds in but does not run', () => {
  const selected = ['10', '17', '19', '27'].map((number) => findLab(labs, number));
  const named = (isServeOnly: boolean): string[] | null =>
    caveatsOf(selected, isServeOnly)
      .join()
      .match(/(?<=npm run lab )\d+/g);
  expect(named(false)).toEqual(['19', '27']);
  expect(named(true)).toEqual(['10', '19', '27']);
});

test('the port, the directory and other keys apply to a server and to an ensemble', () => {
  const flags = { D: { clientPort: '2190', dataDir: 'zoo', tickTime: '50' } };
  expect(commandFor('11', flags)).toBe('server -DclientPort=2190 -DdataDir=zoo -DtickTime=50');
  const ensemble = 'ensemble 3 --port 2190 --data zoo -DtickTime=50';
  expect(commandFor('11,17', flags)).toBe(ensemble);
  expect(commandFor('17', {}, 'clientPort=2190\ndataDir=zoo\ntickTime=50')).toBe(ensemble);
});

test("a member's zoo.cfg starts that member, and a lab's defaults never override a zoo.cfg", () => {
  expect(commandFor('25', {}, 'server.1=localhost:2881:3881')).toBe('server zoo.cfg');
  expect(commandFor('27', {}, 'dataDir=zoo')).toBe('server zoo.cfg');
  expect(commandFor('27')).toContain('-Dautopurge.purgeInterval=');
  expect(commandFor('25')).toContain('-DreconfigEnabled=true');
});

test("the observer of lab 19 runs the learner's file", async () => {
  using workspace = copyWorkspace(labs);
  const port = await freePort([0, 707, 1707, 2707].flatMap((offset) => [0, 1, 2, 3].map((id) => offset + id)));
  const args = ['--import', 'tsx', 'labs/runner/main.node.ts', '19', 'serve', '-D', `clientPort=${port}`];
  const child = spawn(process.execPath, args, {
    cwd: workspace.root,
    env: { ...process.env, INIT_CWD: workspace.root },
  });
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => {
      output += chunk;
    });
  }
  try {
    await Promise.race([closed, eventually('a leader is elected', () => output.includes('leader'))]);
    expect(output).toContain(`-server 127.0.0.1:${port},`);
    await eventually('the observer reaches the first gap', () =>
      /lab 19\.1 is not written yet.*\n.*labs.19-observer.observer\.ts/.test(
        readFileSync(workspace.path('zoowalk-lab-19/1/server.log'), 'utf8'),
      ),
    );
  } finally {
    child.kill('SIGINT');
    await closed;
  }
});
