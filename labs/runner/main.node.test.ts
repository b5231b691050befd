/** End-to-end tests of the command line, run in a copy of the project. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, linkSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { strFromU8, unzipSync } from 'fflate';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { ifExhaustive, isExhaustive } from '#tests/harness/test-seed.node.js';
import type { GradeResult } from './grading/result.js';
import { copyWorkspace, findLab, type Lab, loadLabs, projectRoot, type Workspace } from './project.node.js';
import { readStepAnswers, readWrongAnswers } from './verify/known-answers.node.js';

// Some tests grade a whole class, and a busy machine may take minutes to use up a CPU limit.
vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });

let lab: Lab;
let workspace: Workspace & Disposable;
let answer: string;

beforeAll(async () => {
  const labs = await loadLabs();
  lab = findLab(labs, '11');
  workspace = copyWorkspace(labs);
  copyTree(join(projectRoot, 'solutions'), workspace.path('solutions'));
  answer = readFileSync(workspace.referenceFile(lab), 'utf8');
});
afterAll(() => workspace[Symbol.dispose]());
beforeEach(() => {
  rmSync(workspace.learnerFile(lab), { force: true });
  rmSync(workspace.path('labs', '.progress'), { recursive: true, force: true });
});

interface Outcome {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Collapses whitespace, so that assertions do not depend on the terminal width. */
const unwrapped = (text: string): string => text.replaceAll(/\s+/g, ' ');

function run(args: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<Outcome> {
  const { PATH, HOME, NODE_COMPILE_CACHE } = process.env;
  const env = { PATH, HOME, NODE_COMPILE_CACHE, ...environment };
  const program = workspace.path('labs/runner/main.node.ts');
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      ['--import', 'tsx', program, ...args],
      { cwd: workspace.root, env },
      (error, out, err) => {
        resolve({ code: typeof error?.code === 'number' ? error.code : 0, out, err });
      },
    );
  });
}

test('without arguments, it lists the labs and suggests lab 0', async () => {
  const { out, code } = await run([]);
  expect(code).toBe(0);
  expect(out).toContain('11  Session buckets');
  expect(out).toContain('Start with lab 0:  npm run lab 0');
  // The list fits on one screen.
  expect(out.split('\n').length).toBeLessThan(45);
});

test('--fsync-ms measures lab 7 with another disk, and neither scores nor records the run', async () => {
  const fastPath = findLab(await loadLabs(), '7');
  onTestFinished(() => rmSync(workspace.learnerFile(fastPath)));
  const { out, code } = await run(['7', '--fsync-ms', '0.1', '--check', 'm3', '--json']);
  const result: GradeResult = JSON.parse(out);
  expect([code, result.points]).toEqual([0, 0]);
  expect(result.checks.find(({ id }) => id === 'm3')?.measured).toBe('p99 latency in ms: 1.64');
  const progressDir = workspace.path('labs', '.progress');
  expect(existsSync(join(progressDir, '07-standalone-startup.json'))).toBe(false);
  expect((await run(['11', '--fsync-ms', '0.1'])).err).toContain('Only lab 7');
});

test('a closed stdout pipe ends the program without an error message', async () => {
  const child = spawn(process.execPath, ['--import', 'tsx', workspace.path('labs/runner/main.node.ts'), '11'], {
    cwd: workspace.root,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  child.stdout.destroy();
  const stderrChunks: string[] = [];
  child.stderr.on('data', (chunk) => stderrChunks.push(String(chunk)));
  const [code] = await once(child, 'close');
  expect([code, stderrChunks.join('')]).toEqual([1, '']);
});

test('the first run creates the starter and reports its failure as expected', async () => {
  const { out, code } = await run(['11']);
  expect(out).toContain(`0 of ${lab.manifest.points} points, as expected for the starter`);
  expect(out).toContain('Gap 11.1');
  expect(code).toBe(1);
  expect(readFileSync(workspace.learnerFile(lab), 'utf8')).toBe(readFileSync(workspace.starterFile(lab), 'utf8'));
  expect((await run(['list'])).out).toContain(`0 of ${lab.manifest.points}`);
  expect((await run(['11', 'diff'])).out).toContain('is identical to the starter');
});

test('the first run of lab 0 starts with a demo of the problem', async () => {
  const [before = '', after] = (await run(['0'])).out.split('as expected for the starter');
  expect(before.match(/pays order \d/g)?.sort()).toEqual(
    [1, 1, 1, 2, 2, 2, 3, 3, 3].map((order) => `pays order ${order}`),
  );
  expect(after).toContain('Gap 00.1');
  expect(after).not.toContain('Build Zab');
});

test('a pass of lab 0 suggests the next labs once, after its demo', async () => {
  const first = findLab(await loadLabs(), '0');
  onTestFinished(() => rmSync(workspace.learnerFile(first)));
  writeFileSync(workspace.learnerFile(first), readFileSync(workspace.referenceFile(first)));
  const { out } = await run(['0']);
  expect(out.match(/Live demo|Build Zab/g)).toEqual(['Live demo', 'Build Zab']);
  const lines = out.trimEnd().split('\n').slice(-3);
  expect(lines.map((line) => /run lab (\w+)/.exec(line)?.[1])).toEqual(['7', 'capstone', '1']);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
});

test('a correct answer gets full marks and unlocks the solution', async () => {
  writeFileSync(workspace.learnerFile(lab), answer);
  expect((await run(['11', 'solution'])).err).toContain('You have not passed lab 11 yet');
  const guarded = await run(['11', 'wrong']);
  expect(guarded.err).toContain('You have not passed lab 11 yet');
  expect(guarded.err + guarded.out).not.toContain('touch-only-later');
  expect((await run(['11', 'wrong', '--spoil'])).out).toContain('touch-only-later');
  const { out, code } = await run(['11', '--json']);
  const result = JSON.parse(out) as GradeResult;
  expect([code, result.state, result.points, result.of]).toEqual([
    0,
    'passed',
    lab.manifest.points,
    lab.manifest.points,
  ]);
  expect(result.modules).toContain('labs/11-session-buckets/expiry-queue.ts');
  expect((await run(['list', '--json'])).out).toContain('"state": "passed"');
  expect((await run(['11', 'solution'])).out).toContain('+    return (Math.floor(');
  expect((await run(['11', 'wrong'])).out).toContain('touch-only-later');
  expect((await run(['11', 'wrong', 'nothing'])).err).toContain('Available:\n\n    a-list-for-a-bucket\n');
  const hint = (await run(['11', 'hint'])).out;
  expect(hint).toContain('All checks pass');
  expect(hint).not.toContain('--spoil');

  await run(['11', 'reset']);
  expect((await run(['11', 'hint'])).out).toContain('Gap 11.1');
  expect((await run(['11', 'solution'])).code).toBe(0);
});

test('all grades the files of a new clone, and the list follows an edit', async () => {
  const first = findLab(await loadLabs(), '0');
  const listed = async (): Promise<string | undefined> => /.*\b00 .*/.exec((await run(['list', '--ascii'])).out)?.[0];
  writeFileSync(workspace.learnerFile(first), readFileSync(workspace.referenceFile(first)));
  writeFileSync(workspace.learnerFile(lab), `${answer}}`);
  expect(await listed()).toContain('not graded yet');
  const { code, out } = await run(['all', '--json']);
  expect(code).toBe(1);
  expect((JSON.parse(out) as { state: string }[]).filter(({ state }) => state !== 'not begun')).toMatchObject([
    { number: '00', state: 'passed', outdated: null },
    { number: '11', state: 'begun', outdated: null },
  ]);
  writeFileSync(workspace.learnerFile(first), '}');
  expect(await listed()).toMatch(/^ +\? 00 .* changed since graded/);
  expect((await run(['0', '--check', 'u1'])).code).toBe(1);
  rmSync(workspace.learnerFile(first));
});

test('without solutions/, a command shows what is left, or says why it cannot', async () => {
  renameSync(workspace.path('solutions'), workspace.path('removed'));
  onTestFinished(() => renameSync(workspace.path('removed'), workspace.path('solutions')));
  expect((await run(['0', 'solution', '--spoil'])).out).toMatch(
    /the explanation is missing[\s\S]*\+\+\+ the reference/,
  );
  expect(unwrapped((await run(['0', 'wrong'])).err)).toContain('which this copy does not have');
});

test('--check shows the full trace of one check, and --seed replays a run', async () => {
  writeFileSync(workspace.learnerFile(lab), answer);
  const unit = await run(['11', '--check', 'u1']);
  expect(unit.out).toContain('queue.bucketAfter(1500)');
  const simulated = await run(['11', '--check', 's1', '--seed', '7']);
  expect(simulated.out).toContain('The run with seed 7');
  expect(simulated.out).toContain('ping');
  expect(simulated.code).toBe(0);
});

test('hints for the failing gap are revealed one at a time', async () => {
  writeFileSync(workspace.learnerFile(lab), answer.replace('+ 1) * this.intervalMs', ') * this.intervalMs'));
  expect((await run(['11'])).out).toContain('hint 1 of 3 for gap 11.1');
  expect((await run(['11', 'hint'])).out).toMatch(/Gap 11\.1 [\s\S]*1\. /);
  const second = await run(['11', 'hint']);
  expect(second.out).toContain('  2. ');
  expect(second.out).not.toContain('  3. ');
});

test('wrong shows the report of a wrong answer and its misconception', async () => {
  const { out } = await run(['11', 'wrong', 'touch-leaves-a-copy']);
  expect(out).toContain("queue.update('alice', 4000, 2300)");
  expect(out).toContain('Misconception');
  expect(existsSync(workspace.learnerFile(lab))).toBe(false);
});

test.each(['before', ...ifExhaustive('after')])(
  'a starter that is edited %s the first run is reported, and no work is lost',
  async (when) => {
    const [starter, own] = [workspace.starterFile(lab), workspace.learnerFile(lab)];
    const original = readFileSync(starter, 'utf8');
    onTestFinished(() => writeFileSync(starter, original));
    if (when === 'after') await run(['11', 'reset']);
    const edited = `${original}// Mine.\n`;
    writeFileSync(starter, edited);
    const { out, err } = await run(['11']);
    expect(unwrapped(err)).toContain(
      'You edited labs/11-session-buckets/starter/expiry-queue.ts but the lab grades labs/11-session-buckets/expiry-queue.ts',
    );
    expect(out).not.toContain('has been updated');
    expect(readFileSync(starter, 'utf8')).toBe(edited);

    writeFileSync(own, edited);
    writeFileSync(starter, original.replaceAll('\n', '\r\n'));
    expect((await run(['11', 'update'])).err).toBe('');
    expect(readFileSync(own, 'utf8')).toBe(edited);
  },
);

describe('usage errors', () => {
  test.each([
    ['a path', ['labs/11-session-buckets/expiry-queue.ts'], 'instead of a path: npm run lab 11'],
    ['an unknown command', ['11', 'hnit'], 'Did you mean hint?'],
    ['an unknown lab', ['77'], 'There is no lab "77". Available labs: '],
    ['a malformed check ID', ['11', '--check', 'x1'], 'is not a check ID'],
    ['an unknown check', ['11', '--check', 'u99'], 'Lab 11 has no check "u99". Available checks: u1, u2,'],
    ['--with an unfinished lab', ['11', '--with', '4'], 'Cannot include lab 4 until all its gaps are filled'],
    ['--seed without --check', ['11', '--seed', '5'], '--seed requires --check'],
    ['an unknown wrong answer', ['11', 'wrong', 'nothing'], 'To list them: npm run lab 11 wrong -- --spoil'],
    ['a lab that was not started', ['11', 'diff'], 'You have not started lab 11'],
    ['a missing directory', ['class', '/nowhere'], 'Cannot read'],
  ])('%s', async (_, args, message) => {
    const { code, err } = await run(args);
    expect(unwrapped(err)).toContain(message);
    expect(err).not.toContain('    at ');
    expect(code).not.toBe(0);
  });

  test('a misnamed lab file', async () => {
    const stray = workspace.labFile(lab, 'expiryQueue.ts');
    writeFileSync(stray, answer);
    const { err } = await run(['11']);
    rmSync(stray);
    expect(unwrapped(err)).toContain('but this lab reads labs/11-session-buckets/expiry-queue.ts');
  });

  test("the lab number is optional inside a lab's directory", async () => {
    const { out } = await run([], { INIT_CWD: workspace.labFile(lab, '.') });
    expect(out).toContain('Lab 11  Session buckets');
  });
});

test('serve refuses a file that does not compile', async () => {
  writeFileSync(workspace.learnerFile(lab), `${answer}}}`);
  const { code, err } = await run(['11', 'serve']);
  expect(err).toContain('Your file does not compile');
  expect(code).toBe(2);
});

test.each([
  [['11', 'u3'], 'npm_config_check', '11 -- --check …'],
  [['11', 'solution'], 'npm_config_spoil', '11 solution -- --spoil …'],
  [['11', 'serve'], 'npm_config_dclientport', '11 serve -- -DclientPort'],
  [['11', 'serve', 'clientPort=2182'], 'npm_config_save_dev', '11 serve -- -D '],
  [['finale', 'serve'], 'npm_config_djute', 'finale serve -- -Djute'],
])('%j does not start without the flag that npm took as %s', async (args, variable, advice) => {
  const { code, err } = await run(args, { npm_lifecycle_event: 'lab', [variable]: 'true' });
  expect([code, err]).toEqual([2, expect.stringContaining(`run lab ${advice}`)]);
});

test('serve accepts a -D flag that PowerShell has split at its dot', async () => {
  const { err } = await run(['17', 'serve', '-Djute', '.maxbuffer=1', 'missing.cfg']);
  expect(err).toContain('Cannot read missing.cfg');
});

test('doctor reports a missing build', async () => {
  const { out } = await run(['doctor', '--json']);
  const findings = JSON.parse(out) as { what: string; state: string }[];
  expect(findings.find(({ what }) => what === 'lab 11')?.state).toBe('good');
  expect(findings.find(({ what }) => what === 'dist/')?.state).toBe('bad');
});

test('watch grades again when the file is saved', async () => {
  writeFileSync(workspace.learnerFile(lab), readFileSync(workspace.starterFile(lab), 'utf8'));
  const child = spawn(
    process.execPath,
    ['--import', 'tsx', workspace.path('labs/runner/main.node.ts'), '11', 'watch'],
    { cwd: workspace.root, stdio: ['ignore', 'pipe', 'ignore'] },
  );
  let out = '';
  const until = (text: string): Promise<void> =>
    new Promise((resolve) => {
      const checkOutput = (): void => {
        if (!out.includes(text)) return;
        child.stdout.off('data', checkOutput);
        resolve();
      };
      child.stdout.on('data', checkOutput);
      checkOutput();
    });
  child.stdout.on('data', (chunk: Buffer) => {
    out += chunk.toString();
  });
  await until('Watching.');
  expect(out).toContain('as expected for the starter');
  out = '';
  // A write through a hard link sends no file event to the lab's directory, like one on a Windows drive under WSL 2.
  linkSync(workspace.learnerFile(lab), workspace.path('linked.ts'));
  writeFileSync(workspace.path('linked.ts'), `${answer}}`);
  await until('Watching.');
  expect(out).toContain('Your file does not compile');
  out = '';
  writeFileSync(workspace.learnerFile(lab), answer);
  await until('unit checks');
  // Saving again cancels the simulation that is still running.
  writeFileSync(workspace.learnerFile(lab), `${answer}}`);
  await until('Watching.');
  expect(out).toContain('Your file does not compile');
  expect(out).not.toContain(`${lab.manifest.points} of ${lab.manifest.points} points`);
  child.kill('SIGINT');
});

test("class writes CSV and JSON, and leaves the teacher's files untouched", async () => {
  const folder = workspace.path('class');
  const submit = (student: string, text: string): void => {
    mkdirSync(join(folder, student), { recursive: true });
    writeFileSync(join(folder, student, 'expiry-queue.ts'), text);
  };
  submit('alice', answer);
  submit('bob', readFileSync(workspace.starterFile(lab), 'utf8'));
  submit('carol', `${answer}throw new Error('boom');\n`);
  submit('dave', "export { ExpiryQueue } from '../../chapters/11-session-buckets/expiry-queue.js';\n");
  submit('erin', 'x'.repeat(2_000_000));
  mkdirSync(join(folder, 'frank'));
  const line = '    if (nowMs < this.nextBucketMs) return [];\n';
  submit('grace/src', answer.replace(line, `    while (nowMs === 999) {}\n${line}`));
  writeFileSync(join(folder, 'heidi.zip'), '');
  writeFileSync(workspace.path('seeds.txt'), '901\n');
  const { code, err, out } = await run([
    'class',
    folder,
    '--lab',
    '11',
    '--seeds',
    workspace.path('seeds.txt'),
    '--out',
    workspace.path('out'),
  ]);
  expect([code, err]).toEqual([0, '']);
  const rows = JSON.parse(readFileSync(workspace.path('out/grades.json'), 'utf8')) as {
    student: string;
    points: number;
    state: string;
    why: string;
    message: string;
    checks: { id: string; state: string }[];
  }[];
  expect(rows.map(({ student, state, why }) => [student, state, why])).toEqual([
    ['alice', 'passed', ''],
    ['bob', 'expected start', 'unwritten'],
    ['carol', 'failed', 'error'],
    ['dave', 'refused', 'refused'],
    ['erin', 'refused', 'refused'],
    ['frank', 'missing', 'missing'],
    ['grace', 'failed', 'hang'],
    ['heidi.zip', 'missing', 'missing'],
  ]);
  // A check that hangs costs only its own point, and unwritten gaps are not benchmarked.
  const { points } = lab.manifest;
  expect(rows.map((row) => row.points)).toEqual([points, 0, 0, 0, 0, 0, points - 1, 0]);
  expect(rows[6]?.checks.filter(({ state }) => state !== 'passed').map(({ id }) => id)).toEqual(['u9']);
  const statesOf = (layer: string) =>
    new Set(rows[1]?.checks.filter(({ id }) => id.startsWith(layer)).map(({ state }) => state));
  expect([statesOf('u'), statesOf('s'), statesOf('b')]).toEqual([
    new Set(['unwritten']),
    new Set(['unwritten']),
    new Set(['not run']),
  ]);
  expect(out).toMatch(/8 rows: 2 refused, 2 missing, 1 passed, 1 expected start \(unwritten\), 1 failed\s\(error\)/);
  expect(out).toMatch(/Most frequent failures:\n +2 times {2}u9 /);
  const csv = readFileSync(workspace.path('out/grades.csv'), 'utf8').split('\r\n');
  expect(csv[0]).toMatch(
    /^student,lab,points,of,state,why,failed,message,seconds,seeds,grader,u1,.*,s1,.*,c1,.*b1,referenceSimilarity,closestStudent,closestSimilarity,violated,studentName,studentId,late,file,passedOver$/,
  );
  expect(csv[1]).toMatch(
    new RegExp(
      String.raw`^alice,${lab.folder},${lab.manifest.points},${lab.manifest.points},passed,,,,[\d.]+,1,zoowalk [\d.]+,1,1,`,
    ),
  );
  expect(csv[1]).toMatch(/,100,grace,\d+,+alice\/expiry-queue.ts,$/);
  expect(csv[2]).toMatch(/^bob,.*,0,{4,}bob\/expiry-queue.ts,$/);
  expect(out).toContain('alice, lab 11: 100% like the reference');
  expect(csv).toHaveLength(1 + 8 + 1);
  expect(existsSync(workspace.learnerFile(lab))).toBe(false);
});

test('the autograder works in an empty directory and keeps its seeds secret', async () => {
  writeFileSync(workspace.path('seeds.txt'), '424242\n');
  copyTree(join(projectRoot, 'package-lock.json'), workspace.path('package-lock.json'));
  const { out } = await run([
    'autograder',
    '11',
    '--out',
    workspace.path('made'),
    '--seeds',
    workspace.path('seeds.txt'),
  ]);
  expect(out).toContain('gradescope-lab-11.zip');
  const workflow = readFileSync(workspace.path('made/github/.github/workflows/lab-11.yml'), 'utf8');
  expect(workflow).toContain('npm run --silent lab 11 -- --all');
  const ownWorkflow = readFileSync(new URL('../../.github/workflows/test.yml', import.meta.url), 'utf8');
  for (const [action] of workflow.matchAll(/uses: .*/g)) expect(ownWorkflow).toContain(action);

  const empty = workspace.path('gradescope');
  const files = unzipSync(readFileSync(workspace.path('made/gradescope-lab-11.zip')));
  for (const [name, bytes] of Object.entries(files)) {
    mkdirSync(join(empty, 'source', name, '..'), { recursive: true });
    writeFileSync(join(empty, 'source', name), bytes, { mode: 0o755 });
  }
  expect(Object.keys(files)).toContain('zoowalk/labs/11-session-buckets/grade.test.ts');
  expect(Object.keys(files).filter((name) => name.startsWith('zoowalk/solutions'))).toEqual([]);
  expect(strFromU8(files['seeds.txt'] as Uint8Array)).toBe('424242\n');
  mkdirSync(join(empty, 'submission'));
  writeFileSync(
    join(empty, 'submission/expiry-queue.ts'),
    answer.replace('this.nextBucketMs += this.intervalMs', 'this.nextBucketMs = this.bucketAfter(nowMs)'),
  );
  for (const script of ['setup.sh', 'run_autograder']) await shell(join(empty, 'source', script), empty);
  const results = readFileSync(join(empty, 'results/results.json'), 'utf8');
  const { score, max_score, tests } = JSON.parse(results) as {
    score: number;
    max_score: number;
    tests: { name: string; score: number }[];
  };
  expect(max_score).toBe(lab.manifest.points);
  expect(score).toBeGreaterThan(0);
  expect(tests.find(({ name }) => name.startsWith('s4'))?.score).toBe(0);
  expect(results).not.toContain('424242');
  expect(readdirSync(join(empty, 'results'))).toEqual(['results.json']);
});

test('an unsafe answer earns half of the points, unless the teacher turns the cap off', async () => {
  const first = findLab(await loadLabs(), '0');
  const unsafe = readWrongAnswers(workspace, first).find(({ name }) => name === 'pays-unless-suspended');
  const folder = workspace.path('unsafe');
  mkdirSync(join(folder, 'alice'), { recursive: true });
  writeFileSync(join(folder, 'alice', first.manifest.file), unsafe?.text ?? '');
  const half = Math.floor(first.manifest.points / 2);
  await run(['class', folder]);
  expect(JSON.parse(readFileSync(join(folder, 'grades.json'), 'utf8'))).toMatchObject([
    { points: half, violated: ['mutual-exclusion'] },
  ]);

  copyTree(join(projectRoot, 'package-lock.json'), workspace.path('package-lock.json'));
  await run(['autograder', '0', '--uncapped', '--out', folder]);
  expect(readFileSync(join(folder, 'github/.github/workflows/lab-00.yml'), 'utf8')).toContain('--all --uncapped');
  const script = unzipSync(readFileSync(join(folder, 'gradescope-lab-00.zip'))).run_autograder as Uint8Array;
  expect(strFromU8(script)).toMatch(/ gradescope .* --uncapped$/m);
  await run(['gradescope', '0', join(folder, 'alice'), join(folder, 'results.json'), '--uncapped']);
  const { score, output } = JSON.parse(readFileSync(join(folder, 'results.json'), 'utf8')) as {
    score: number;
    output: string;
  };
  expect(score).toBeGreaterThan(half);
  expect(output).toContain('violates mutual-exclusion');
});

test("the capstone's first step ends on three real servers, and the second shows the harm before the invariant", async () => {
  const capstone = findLab(await loadLabs(), 'capstone');
  const answers = readStepAnswers(workspace, capstone);
  onTestFinished(() => rmSync(workspace.learnerFile(capstone)));
  expect((await run(['capstone'])).out).toMatch(/Read +labs\/33-outlook\/steps\/01-/);

  writeFileSync(workspace.learnerFile(capstone), answers[0]?.text ?? '');
  const { code, out } = await run(['capstone']);
  expect(code).toBe(1);
  expect(unwrapped(out)).toMatch(/Step 2: Power loss.*the mistake.*1:1 is lost.*Invariant.*durable-ack/);
  expect(out).not.toMatch(/Unsafe|of 50/);
  expect(out.match(/on server \d: replicated/g)).toHaveLength(3);
  expect(out).toMatch(/replicated.*Continue with step 2/s);
  expect((await run([])).out).toContain('step 2 of 10');

  // The compiler's message is all that a type error shows, although this file runs and fails a step.
  writeFileSync(workspace.learnerFile(capstone), `${answers[0]?.text}\nconst count: number = 'three';`);
  const mistyped = (await run(['capstone'])).out;
  expect(mistyped).toContain("Type 'string' is not assignable");
  expect(mistyped).not.toMatch(/t\d|Unsafe/);
  // A slip does not send the learner back to step 1, nor start its demo again.
  writeFileSync(workspace.learnerFile(capstone), answers[0]?.text.replace('host.serve();', '') ?? '');
  const regressed = unwrapped((await run(['capstone'])).out);
  expect(regressed).toMatch(/Read labs\/33-outlook\/steps\/02-.* Step 1 passed before.*\(t1\).*hint 1 of 3 for step 2/);
  expect((await run(['capstone', 'hint'])).out).toContain('Step 2  Power loss');
  writeFileSync(workspace.learnerFile(capstone), answers[0]?.text ?? '');
  const repeated = (await run(['capstone'])).out;
  expect(repeated).not.toContain('real servers');
  expect(repeated).toContain('npm run lab 33 picture');

  writeFileSync(workspace.learnerFile(capstone), answers[7]?.text ?? '');
  expect((await run([])).out).toMatch(/33 .*changed since graded/);
  expect((await run(['capstone'])).out).toMatch(/Step 9: .*receives NEWLEADER.*… \d+ more …\n.*\n\n +Expected/s);
  // This result is larger than a pipe's buffer.
  const json = (await run(['capstone', '--check', 't9', '--json'])).out;
  expect(json.length).toBeGreaterThan(200_000);
  expect(JSON.parse(json)).toMatchObject({ layers: { step: 'failed' } });
});

test("a teacher sees a student's step, and the student its report and the same grade", async () => {
  const capstone = findLab(await loadLabs(), 'capstone');
  const folder = workspace.path('zab-class');
  mkdirSync(join(folder, 'alice'), { recursive: true });
  // This one has points, and only its step shows that it is unsafe.
  const text = readStepAnswers(workspace, capstone)[3]?.text ?? '';
  for (const path of [join(folder, 'alice/zab.ts'), workspace.learnerFile(capstone)]) writeFileSync(path, text);
  onTestFinished(() => rmSync(workspace.learnerFile(capstone)));
  const resultsFile = workspace.path('zab-results.json');
  await Promise.all([run(['class', folder]), run(['gradescope', '33', join(folder, 'alice'), resultsFile])]);
  const [row] = JSON.parse(readFileSync(join(folder, 'grades.json'), 'utf8'));
  expect(row).toMatchObject({ points: 8, step: 5, failed: 't5', violated: expect.arrayContaining(['one-leader']) });
  expect(readFileSync(join(folder, 'grades.csv'), 'utf8')).toMatch(/grader,u1,.*,t9,referenceSimilarity,.*,step\r/);
  const { output } = JSON.parse(readFileSync(resultsFile, 'utf8'));
  expect(output).toMatch(/Step 5: Rival leaders.*the mistake.*8 of 50 points.*t5 violates one-leader/s);
  if (isExhaustive) expect(JSON.parse((await run(['capstone', '--json'])).out).points).toBe(8);
});

function shell(script: string, autograder: string): Promise<void> {
  const env = { PATH: process.env.PATH, HOME: process.env.HOME, AUTOGRADER: autograder };
  return new Promise((resolve, reject) => {
    execFile('bash', [script], { env }, (error, out, err) => (error ? reject(new Error(`${out}${err}`)) : resolve()));
  });
}
