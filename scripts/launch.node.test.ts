/** Runs the launcher in a small project, with the version and platform of Node.js replaced. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { globSync } from 'tinyglobby';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { type RunResult, runProgram } from '#tests/processes/child-process.node.js';
import { readText } from '../labs/runner/project.node.js';

interface Setup {
  readonly program?: string;
  readonly args?: readonly string[];
  readonly version?: string;
  readonly platform?: string;
  readonly userAgent?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Replaces those of `FILES`; null leaves one out. */
  readonly files?: Readonly<Record<string, string | object | null>>;
}

const binary = (os: string): object => ({ version: '1', optional: true, os: [os], cpu: [process.arch] });
const INSTALLED = { 'node_modules/tsx': { version: '1' }, 'node_modules/linux-gnu': binary('linux') };
const LOCKED = {
  '': {},
  ...INSTALLED,
  'node_modules/linux-musl': binary('linux'),
  'node_modules/mac': binary('darwin'),
};
const ECHO = "console.log(process.argv.slice(2).join(' '));";
const FILES = {
  'package.json': { type: 'module', devDependencies: { tsx: '1' } },
  'package-lock.json': { packages: LOCKED },
  'node_modules/.package-lock.json': { packages: INSTALLED },
  'node_modules/tsx/index.js': '',
  'main.js': ECHO,
  'dist/zoowalk.js': ECHO,
};
const NO_FOLDER = { 'node_modules/.package-lock.json': null, 'node_modules/tsx/index.js': null };
const NO_PACKAGES = { ...NO_FOLDER, 'node_modules/other/index.js': '' };
/** Its only package is a local folder, so npm ci needs no network. Like the real one, it ends by launching a build. */
const FRESH_CLONE = {
  ...NO_FOLDER,
  'dist/zoowalk.js': null,
  'package.json': {
    type: 'module',
    scripts: { postprepare: 'node scripts/launch.cjs build.cjs' },
    devDependencies: { tsx: 'file:tsx' },
  },
  'package-lock.json': {
    lockfileVersion: 3,
    packages: {
      '': { devDependencies: { tsx: 'file:tsx' } },
      'node_modules/tsx': { resolved: 'tsx', link: true },
      tsx: { version: '1.0.0', dev: true },
    },
  },
  'tsx/package.json': { name: 'tsx', version: '1.0.0' },
  'build.cjs': "console.log('built'); require('node:fs').cpSync('main.js', 'dist/zoowalk.js');",
};

async function launch(setup: Setup): Promise<RunResult & { cwd: string }> {
  const { program = 'main.js', args = [], version = '26.15.1', platform = 'linux', files } = setup;
  const { userAgent = 'npm/10.8.2' } = setup;
  const cwd = join(testDirectory(), 'José [a] & b (1)');
  const pretend = `Object.defineProperty(process.versions, 'node', { value: '${version}' });
    Object.defineProperty(process, 'platform', { value: '${platform}' });`;
  for (const [name, content] of Object.entries({ ...FILES, ...files, 'pretend.cjs': pretend })) {
    if (content === null) continue;
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), typeof content === 'string' ? content : JSON.stringify(content));
  }
  copyTree(projectPath('scripts/launch.cjs'), join(cwd, 'scripts/launch.cjs'));
  // On Windows, the inherited variable is in upper case, and that spelling wins.
  const env = { npm_config_user_agent: userAgent, NPM_CONFIG_USER_AGENT: userAgent, ...setup.env };
  const argv = ['-r', './pretend.cjs', 'scripts/launch.cjs', program, ...args];
  return { ...(await runProgram(process.execPath, argv, { cwd, env })), cwd };
}

test.each<[string, Setup]>([
  ['Node.js 18.20.5 is too old', { version: '18.20.5' }],
  ['Node.js 25.9.0 is too old', { version: '25.9.0' }],
  ['Node.js 26.2.9 is too old', { version: '26.2.9' }],
  ['not installed: run npm ci.', { files: NO_PACKAGES }],
  ['not installed: run npm.cmd ci.', { files: NO_PACKAGES, platform: 'win32' }],
  ['not installed: run npm ci --include=dev.', { files: NO_PACKAGES, env: { NODE_ENV: 'production' } }],
  ['are not installed', { program: 'dist/zoowalk.js', files: { ...NO_PACKAGES, 'dist/zoowalk.js': null } }],
  ['run npm run build.', { program: 'dist/zoowalk.js', files: { 'dist/zoowalk.js': null } }],
  ['The package added is not', { files: { 'package.json': { devDependencies: { tsx: '1', added: '1' } } } }],
  ['out of date', { files: { 'package-lock.json': { packages: { 'node_modules/tsx': { version: '2' } } } } }],
  ['are out of date', { files: { 'package-lock.json': { packages: { 'node_modules/indirect': { version: '1' } } } } }],
  ['for another system', { platform: 'darwin' }],
])('it stops with one sentence: %s', async (sentence, setup) => {
  const { exitCode, stdout, stderr } = await launch(setup);
  expect([exitCode, stdout, stderr.trim().split('\n')]).toEqual([1, '', [expect.stringContaining(sentence)]]);
});

test.each<[string, Setup]>([
  ['Node.js', { version: '18.20.0' }],
  ['packages', { files: NO_PACKAGES }],
])('lab doctor --json reports a problem with %s as a finding', async (what, setup) => {
  const { exitCode, stdout, stderr } = await launch({ ...setup, args: ['doctor', '--json'] });
  expect([exitCode, JSON.parse(stdout)]).toEqual([1, [{ what, state: 'bad', text: stderr.trim() }]]);
});

test.each<[string, Setup]>([
  ['a program', {}],
  ['the bundle, with NODE_ENV=production', { program: 'dist/zoowalk.js', env: { NODE_ENV: 'production' } }],
])('in a fresh clone, it installs the packages and then starts %s', async (_, setup) => {
  const result = await launch({ ...setup, args: ['15'], platform: process.platform, files: FRESH_CLONE });
  expect(result).toMatchObject({ exitCode: 0, stdout: '15\n', stderr: expect.stringMatching(/^Installing.*built/s) });
});

test('after a failed installation, the next command can try again', async () => {
  const files = { ...FRESH_CLONE, 'build.cjs': 'process.exit(1);' };
  const { exitCode, stdout, stderr, cwd } = await launch({ platform: process.platform, files });
  expect([exitCode, stdout, existsSync(join(cwd, 'node_modules'))]).toEqual([1, '', false]);
  expect(stderr).toContain('could not be installed');
});

const PNPM = 'pnpm/10.33.0 npm/?';

test.each<[string, string, Setup]>([
  ['on Node.js 26.3', '', { version: '26.3.0' }],
  ['on Node.js 27.0', '', { version: '27.0.0' }],
  ['in the packed package', '', { program: 'dist/zoowalk.js', files: NO_FOLDER }],
  ['in a pruned checkout', '', { program: 'dist/zoowalk.js', files: NO_PACKAGES }],
  ['with the packages of pnpm', '', { files: { 'node_modules/.package-lock.json': null } }],
  ["without pnpm's --", '11 --check -- x', { args: ['11', '--', '--check', '--', 'x'], userAgent: PNPM }],
  ['with a second -- after npm', 'set -- /a -1', { args: ['set', '--', '/a', '-1'] }],
  ['without a pasted comment', '0', { args: ['0', '#', 'grade', 'it'] }],
  ['with # as data', 'set /a # 3', { args: ['set', '/a', '#', '3'] }],
  ['and leaves its commands alone', 'npm run lab', { args: ['npm run lab'] }],
  ['and adapts its commands to Windows', 'npm.cmd run lab', { args: ['npm run lab'], platform: 'win32' }],
  ['but never adapts JSON', 'npm ci --json', { args: ['npm ci', '--json'], platform: 'win32' }],
  ["but never adapts a znode's data", 'npm ci', { program: 'dist/zoowalk.js', args: ['npm ci'], platform: 'win32' }],
])('it starts the program %s', async (_, output, setup) => {
  expect(await launch(setup)).toMatchObject({ exitCode: 0, stdout: `${output}\n`, stderr: '' });
});

test.each([
  ['process.exitCode = 7;', 7],
  ['await new Promise(() => {});', 13],
])('the exit code of %s is that of plain Node.js', async (source, exitCode) => {
  expect(await launch({ files: { 'main.js': source } })).toMatchObject({ exitCode });
});

test('Node.js 12 can parse it', () => {
  const compile = (target: ts.ScriptTarget): string =>
    ts.transpile(readText(projectPath('scripts/launch.cjs')), { target, module: ts.ModuleKind.Preserve });
  expect(compile(ts.ScriptTarget.ES2019)).toBe(compile(ts.ScriptTarget.ESNext));
});

// The batch files in node_modules/.bin would also fail below a folder with an ampersand (npm/cmd-shim#45).
test('every npm script starts with it', () => {
  const { scripts } = JSON.parse(readText(projectPath('package.json'))) as { scripts: Record<string, string> };
  const others = Object.keys(scripts).filter(
    (name) => !/^(node scripts\/launch\.cjs|npm run) /.test(scripts[name] ?? ''),
  );
  expect(others).toEqual(['kazoo']);
});

test('no page has an npm command that only a POSIX shell accepts', () => {
  const patterns = ['*.md', '{bench,chapters,labs,simulator,site,tests,traces}/**/*.{md,mdx,tsx}'];
  const pages = globSync(patterns, { cwd: projectPath(), ignore: ['**/node_modules/**', 'site/build*/**'] });
  const posixOnly = /\bnp[mx] [^`#\n<{]*(&&|\\$| '| ~\/)|[A-Z]=\S* +np[mx] /gm;
  expect(
    pages.flatMap(
      (page) =>
        readText(projectPath(page))
          .match(posixOnly)
          ?.map((text) => `${page}: ${text}`) ?? [],
    ),
  ).toEqual([]);
});
