/**
 * Tests the contents of the published package and its `zoowalk` executable after installation. package-loaders.test.ts
 * covers loading the library.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { installPacked, type PackedPackage, runOrThrow } from '#tests/harness/packed-package.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { type RunResult, runProgram, spawnManaged } from '#tests/processes/child-process.node.js';
import { spawnTestMode } from '#tests/processes/test-mode-process.node.js';

const scratch = suiteDirectory();
let packed: PackedPackage;

beforeAll(async () => {
  packed = await installPacked(scratch);
});

/** The package.json that is published. */
const manifest = JSON.parse(readFileSync(projectPath('package.json'), 'utf8')) as {
  version: string;
  scripts: Record<string, string>;
};

test('ships only the bundles, their types, the README and the license files', () => {
  const others = packed.files.filter((path) => !path.startsWith('dist/types/'));
  expect(others.sort()).toEqual([
    'LICENSE',
    'NOTICE',
    'README.md',
    'dist/client.cjs',
    'dist/index.cjs',
    'dist/index.cjs.map',
    'dist/shared.cjs',
    'dist/shared.cjs.map',
    'dist/zoowalk.js',
    'dist/zoowalk.js.map',
    'package.json',
    'scripts/launch.cjs',
  ]);
  const types = packed.files.filter((path) => path.startsWith('dist/types/'));
  expect(types).toContain('dist/types/index.node.d.cts');
  expect(types.filter((path) => !path.endsWith('.d.cts'))).toEqual([]);
});

test('takes less than 5 MB when installed', () => {
  const sizes = packed.files.map((path) => statSync(join(packed.installed, path)).size);
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(5_000_000);
});

test('with source maps enabled, stack traces point into the sources', async () => {
  const program = "require('zoowalk').startServer({ port: {} }).catch((error) => console.log(error.stack))";
  const { stdout } = await runOrThrow(process.execPath, ['--enable-source-maps', '--eval', program], packed.consumer);
  expect(stdout).toMatch(/start-server\.node\.ts:\d+/);
});

test('installs no dependencies', () => {
  expect(readdirSync(join(packed.consumer, 'node_modules')).sort()).toEqual(['.bin', '.package-lock.json', 'zoowalk']);
});

test('installs without install scripts or warnings', () => {
  // Newer versions of npm also warn about the machine's own settings.
  expect(packed.warnings.replace(/^npm warn Unknown (env|user|global) config .*\n/gm, '')).toBe('');
  // Not every npm version warns about install scripts.
  for (const script of ['preinstall', 'install', 'postinstall', 'prepare']) {
    expect(Object.keys(manifest.scripts)).not.toContain(script);
  }
});

test('npm ci builds dist/ in a checkout', async () => {
  const checkout = join(scratch, 'fresh-checkout');
  mkdirSync(checkout);
  const scripts = { ...manifest.scripts, build: `node --eval "fs.mkdirSync('dist')"` };
  const name = 'fresh-checkout';
  writeFileSync(join(checkout, 'package.json'), JSON.stringify({ name, version: '1.0.0', scripts }));
  const lock = { name, version: '1.0.0', lockfileVersion: 3, packages: { '': { name, version: '1.0.0' } } };
  writeFileSync(join(checkout, 'package-lock.json'), JSON.stringify(lock));
  await runOrThrow('npm', ['ci', '--offline'], checkout);
  expect(existsSync(join(checkout, 'dist'))).toBe(true);
});

test("the package's own scripts need no other packages", async () => {
  const { stdout } = await runOrThrow('npm', ['start', '--silent', '--', '--list-keys'], packed.installed);
  expect(stdout).toContain('snapCount');
});

test('the executable runs by path from any directory', async () => {
  const bundle = join(packed.installed, 'dist/zoowalk.js');
  expect(statSync(bundle).mode & 0o111).toBe(0o111);
  expect((await runOrThrow(bundle, ['--version'], tmpdir())).stdout).toBe(`${manifest.version}\n`);
});

test.each([
  ['in an empty directory', 'zoowalk.js', null],
  ['in a CommonJS package', 'zoowalk.js', '{ "version": "9.9.9", "type": "commonjs" }'],
  ['in a package without a type', 'zoowalk.js', '{ "version": "9.9.9" }'],
  ['under another name in an ES module package', 'zoowalk-1.js', '{ "version": "9.9.9", "type": "module" }'],
])('a copy of the executable runs every subcommand %s', async (_, name, packageJson) => {
  const root = mkdtempSync(join(scratch, 'Jürgen #1 '));
  const cwd = join(root, 'tools');
  copyTree(join(packed.installed, 'dist/zoowalk.js'), join(cwd, name));
  if (packageJson !== null) {
    writeFileSync(join(root, 'package.json'), packageJson);
    // An unrelated project may have a directory with the name of our sources.
    mkdirSync(join(root, 'chapters'));
    writeFileSync(join(root, 'chapters/one.ts'), '');
  }
  const run = (...args: string[]): Promise<RunResult> => runOrThrow(process.execPath, [name, ...args], cwd);

  expect(await run('--version')).toMatchObject({ stdout: `${manifest.version}\n`, stderr: '' });
  {
    await using server = await spawnTestMode(['server', '-DdataDir=data'], { program: [name], cwd });
    await run('cli', '-server', server.ready.connectString, 'create', '/copied');
  }
  expect((await run('files', 'log', 'data/version-2/log.1')).stdout).toContain('/copied');
  await run('purge', 'data');
  expect(JSON.parse((await run('ensemble', '2', '--test')).stdout).members).toHaveLength(2);
});

test('npx zoowalk server accepts connections, and stops when npx is terminated', async () => {
  const child = spawnManaged('npx', ['zoowalk', 'server', '-DclientPort=0'], {
    cwd: packed.consumer,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exited = new Promise<void>((resolve) => child.once('exit', resolve));
  const port = await new Promise<number>((resolve, reject) => {
    let printed = '';
    child.stdout?.on('data', (text) => {
      printed += text;
      const found = /127\.0\.0\.1:(\d+)/.exec(printed);
      if (found) resolve(Number(found[1]));
    });
    void exited.then(() => reject(new Error(`npx exited:\n${printed}`)));
  });
  const socket = connect(port, '127.0.0.1');
  // A server that stops before it has accepted the connection resets it.
  socket.on('error', () => {});
  const closed = new Promise((resolve) => socket.once('close', resolve));
  await new Promise((resolve) => socket.once('connect', resolve));
  expect(readdirSync(join(packed.consumer, 'zoowalk-data'))).toContain('version-2');
  // The server is a grandchild of npx, which forwards the signal only to its shell.
  child.kill('SIGTERM');
  await Promise.all([exited, closed]);
});

test('in a checkout, the executable runs the sources if they are newer or a lab is selected', async () => {
  const checkout = join(scratch, 'checkout');
  const bundle = join(checkout, 'dist/zoowalk.js');
  const source = join(checkout, 'chapters/commands/main.node.ts');
  mkdirSync(dirname(source), { recursive: true });
  copyTree(join(packed.stage, 'package.json'), join(checkout, 'package.json'));
  copyTree(join(packed.stage, 'dist/zoowalk.js'), bundle);
  writeFileSync(source, "export const main = async (args: string[]) => console.log('sources', ...args);\n");
  const firstWord = async (args: readonly string[], env = {}) => {
    const { stdout, stderr } = await runProgram(process.execPath, [...args, bundle, '--version'], {
      cwd: tmpdir(),
      env,
    });
    return stdout.startsWith('sources --version') ? 'sources' : /^\d/.test(stdout) ? 'bundle' : stderr;
  };

  utimesSync(source, 2000, 2000);
  utimesSync(bundle, 1000, 1000);
  expect(await firstWord([])).toMatch(/^dist\/ does not match .* ci --include=dev\.\n$/);
  symlinkSync(projectPath('node_modules'), join(checkout, 'node_modules'));
  expect(await firstWord([])).toBe('sources');
  utimesSync(bundle, 3000, 3000);
  expect(await firstWord([])).toBe('bundle');
  expect(await firstWord(['--conditions', 'lab-15'])).toBe('sources');
  expect(await firstWord(['--conditions=lab-15'])).toBe('sources');
  expect(await firstWord([], { NODE_OPTIONS: '-C lab-15' })).toBe('sources');
  expect(await firstWord(['--conditions=production'])).toBe('bundle');
});
