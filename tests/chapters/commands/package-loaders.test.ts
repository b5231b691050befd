/**
 * Tests that the packed library loads in an unrelated project: as CommonJS and as an ES module, in Node.js, test
 * runners and bundlers, and with its type declarations.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFailed, type TestContext, test } from 'vitest';
import * as clientSources from '#client.node.js';
import * as sources from '#index.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { describeServers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { installPacked, type PackedPackage, runOrThrow } from '#tests/harness/packed-package.node.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { siteExample } from '#tests/harness/site-example.node.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { peersAreRequired } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS, runProgram } from '#tests/processes/child-process.node.js';

const scratch = suiteDirectory();
let packed: PackedPackage;
beforeAll(async () => {
  packed = await installPacked(scratch);
  // Link this project's copies of the packages that the test programs import.
  mkdirSync(join(packed.consumer, 'node_modules/@types'));
  for (const name of ['vitest', '@types/node']) {
    symlinkSync(projectPath('node_modules', name), join(packed.consumer, 'node_modules', name));
  }
});

const tool = (name: string): string => projectPath('node_modules/.bin', name);

/** Creates a directory with these files in the consumer project, and returns its path. */
function createCaseDir(files: Readonly<Record<string, string>>): string {
  const dir = mkdtempSync(join(packed.consumer, 'case-'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  return dir;
}

const IMPORT = `import { DiskError, KeeperException, startServer } from 'zoowalk';
import { CreateMode, connect } from 'zoowalk/client';
`;
const REQUIRE = `const { DiskError, KeeperException, startServer } = require('zoowalk');
const { CreateMode, connect } = require('zoowalk/client');
`;
/**
 * The body of each test program. It uses the server and the client, and checks that errors have the exported classes,
 * even across entry points.
 */
const USE = `
async function use() {
  const server = await startServer();
  const client = await connect(server.connectString);
  await client.create('/a', 'b', { mode: CreateMode.EPHEMERAL });
  if ((await client.getEphemerals()).length !== 1) throw new Error('the node is not ephemeral');
  const exists = await client.create('/a').catch((error) => error);
  if (!(exists instanceof KeeperException)) throw new Error('unexpected error class: ' + exists);
  if (exists.code !== KeeperException.Code.NODEEXISTS) throw exists;
  const diskError = await startServer({ dataDir: process.execPath + '/data' }).catch((error) => error);
  if (!(diskError instanceof DiskError)) throw new Error('unexpected error class: ' + diskError);
  await client.close();
  await server.close();
}
`;
/** Jest reads many properties of a value to compare and print it. None of them may count as a misspelled constant. */
const COMPARE = `
test('constants', () => {
  expect(CreateMode).toStrictEqual({ ...CreateMode });
  expect(() => expect(CreateMode).toEqual({})).toThrow('"ephemeral": 1');
});`;

/** Uses each kind of timer and clock of the package. It runs after a test has faked all of them, with the date at 0. */
const KEEP_TIME = `
async function keepTime() {
  const { connect, openDiscovery, SnowflakeIds, startServer } = require('zoowalk');
  const server = await startServer({ config: { tickTime: '50', maxSessionTimeout: '60000' } });
  const client = await connect(server.connectString, { sessionTimeoutMs: 60000 });
  await client.create('/a');
  const { ctime } = await client.exists('/a');
  if (ctime !== 0) throw new Error('the server ignores the fake date: ' + ctime);
  const ids = new SnowflakeIds(client, '/ids');
  // These are more IDs than fit into the one millisecond that the clock shows.
  for (let i = 0; i < 5000; i++) await ids.next();
  const timeout = await openDiscovery(() => new Promise(() => {}), '/s', { timeoutMs: 1 }).catch((error) => error);
  if (!timeout.message.includes('no session within 1 ms')) throw timeout;
  await server.restart();
  await server.expireSession(client);
  await client.until('lost');
  await client.close();
  await server.close();
  console.log('kept real time');
}
`;

describe('timeouts keep real time if the package is loaded after', () => {
  test('mock.timers of node:test, and a spy on performance.now', async () => {
    const program = `const { mock } = require('node:test');
      mock.timers.enable();
      mock.method(performance, 'now', () => 0);${KEEP_TIME}keepTime();`;
    const { stdout } = await runOrThrow(process.execPath, ['a.cjs'], createCaseDir({ 'a.cjs': program }));
    expect(stdout).toBe('kept real time\n');
  });

  test('the fake timers of Sinon, which include process.nextTick', async (context) => {
    const fakeTimers = join(await cachedModules(context, 'jest', '30'), '@sinonjs/fake-timers');
    const program = `require(process.argv[2]).install();${KEEP_TIME}keepTime();`;
    const { stdout } = await runOrThrow(process.execPath, ['a.cjs', fakeTimers], createCaseDir({ 'a.cjs': program }));
    expect(stdout).toBe('kept real time\n');
  });
});

test.each([
  ['Date.now', 'Date.now = () => laterMs'],
  ['the global Date', 'globalThis.Date = class extends Date { static now = () => laterMs }'],
])('a test expires a TTL node by replacing %s', async (_, fake) => {
  const program = `${IMPORT}
    const config = { extendedTypesEnabled: 'true', 'znode.container.checkIntervalMs': '10' };
    const server = await startServer({ config });
    const client = await connect(server.connectString);
    await client.create('/lease', '', { mode: CreateMode.persistentWithTtl, ttlMs: 3_600_000 });
    const laterMs = Date.now() + 7_200_000;
    ${fake};
    await client.create('/later');
    if ((await client.exists('/later')).ctime !== laterMs) throw new Error('the server ignores the fake date');
    await new Promise((resolve) => client.exists('/lease', { watch: resolve }).then((stat) => stat ?? resolve()));
    await client.close();
    await server.close();`;
  await runOrThrow(process.execPath, ['a.mjs'], createCaseDir({ 'a.mjs': program }));
});

describe.skipIf(isWindows)('the site’s npm scripts stop their server', () => {
  test.each([
    ['after the tests have passed', 0],
    ['after a test has failed', 1],
  ])('%s', async (_, status) => {
    const port = await freePort();
    const cwd = createCaseDir({
      'package.json': siteExample('package.json'),
      'zoo.cfg': `dataDir=data\nclientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n`,
      'a.test.mjs': `${IMPORT}await (await connect('127.0.0.1:${port}')).close();
        console.log('was served');
        process.exitCode = ${status};`,
    });
    const read = (name: string): string => readFileSync(join(cwd, name), 'utf8');
    onTestFailed(() => void process.kill(Number(read('zoowalk.pid'))));
    const { exitCode, stdout, stderr } = await runProgram('npm', ['test'], { cwd });
    expect(stdout, stderr).toContain('was served');
    expect(exitCode).toBe(status);
    await eventually('the server stops', () => read('zoowalk.log').includes('shutting down: received SIGTERM'));
  });
});

describe('the package loads in', () => {
  test.each([
    ['Node, by require', 'a.cjs', `${REQUIRE}${USE}use();`, process.execPath, 'a.cjs'],
    ['Node, by import', 'a.mjs', `${IMPORT}${USE}await use();`, process.execPath, 'a.mjs'],
    ['tsx, as CommonJS', 'a.cts', `${IMPORT}${USE}use();`, tool('tsx'), 'a.cts'],
    ['tsx, as an ES module', 'a.mts', `${IMPORT}${USE}await use();`, tool('tsx'), 'a.mts'],
    [
      'node:test',
      'a.test.mjs',
      `import { test } from 'node:test';\n${IMPORT}${USE}test('a', use);`,
      process.execPath,
      '--test',
      'a.test.mjs',
    ],
    ['vitest', 'a.test.ts', `import { test } from 'vitest';\n${IMPORT}${USE}test('a', use);`, tool('vitest'), 'run'],
    ['vitest, with the site’s example', 'a.test.ts', siteExample('leader.test.ts'), tool('vitest'), 'run'],
    [
      'node:test, with the site’s example',
      'a.mjs',
      siteExample('leader.test.mjs'),
      process.execPath,
      '--test',
      'a.mjs',
    ],
  ])('%s', async (_, file, program, command, ...args) => {
    const { stdout, stderr } = await runOrThrow(command, args, createCaseDir({ [file]: program }));
    expect(`${stdout}${stderr}`).not.toMatch(/warning/i);
  });

  test('an ES module bundled by esbuild', async () => {
    const dir = createCaseDir({ 'a.ts': `${IMPORT}${USE}await use();` });
    const options = ['--bundle', '--platform=node', '--format=esm', '--outfile=whole.mjs'];
    await runOrThrow(tool('esbuild'), ['a.ts', ...options], dir);
    await runOrThrow(process.execPath, ['whole.mjs'], dir);
  });

  test('Bun, by require and by import, and in its test runner with a fake date', async (context) => {
    const bun = join(await cachedModules(context, 'bun', '1'), '.bin/bun');
    const dir = createCaseDir({
      'a.cjs': `${REQUIRE}${USE}use();`,
      'a.mjs': `${IMPORT}${USE}await use();`,
      'a.test.js': `const { setSystemTime, test } = require('bun:test');
        setSystemTime(new Date(0));${KEEP_TIME}test('a', keepTime, ${HANG_TIMEOUT_MS});`,
    });
    await runOrThrow(bun, ['a.cjs'], dir);
    await runOrThrow(bun, ['a.mjs'], dir);
    await runOrThrow(bun, [join(packed.installed, 'dist/zoowalk.js'), '--version'], dir);
    expect((await runOrThrow(bun, ['test'], dir)).stdout).toContain('kept real time');
  });

  test('Jest with its default configuration, and after its fake timers', async (context) => {
    const jest = join(await cachedModules(context, 'jest', '30'), 'jest/bin/jest.js');
    const dir = createCaseDir({
      'a.test.js': `${REQUIRE}${USE}test('a', use);${COMPARE}`,
      'fake.test.js': `jest.useFakeTimers({ now: 0 });${KEEP_TIME}test('a', keepTime, ${HANG_TIMEOUT_MS});`,
      'shown-by-the-site.test.js': siteExample('leader.test.js'),
      'package.json': '{ "private": true }',
    });
    const { stderr } = await runOrThrow(process.execPath, [jest, '--runInBand'], dir);
    expect(stderr).toContain('4 passed, 4 total');
    expect(stderr).not.toContain('did not exit');
  });
});

/**
 * Installs Jest or Bun into node_modules/.cache on first use. They are too large to be dev dependencies.
 * @returns the node_modules directory that has the package and its dependencies
 */
async function cachedModules(context: TestContext, name: string, major: string): Promise<string> {
  const dir = projectPath(`node_modules/.cache/zoowalk-${name}`);
  const modules = join(dir, 'node_modules');
  // npm writes this file last, so it marks a complete installation.
  if (existsSync(join(modules, '.package-lock.json'))) return modules;
  mkdirSync(dir, { recursive: true });
  // Bun's install script puts its executable in place.
  writeFileSync(join(dir, 'package.json'), '{ "private": true, "allowScripts": { "bun": true } }');
  // The date fixes the versions of the package and of all its dependencies.
  const install = ['install', '--prefer-offline', '--no-audit', '--no-fund', '--before=2026-10-01', `${name}@${major}`];
  const { exitCode, stderr } = await runProgram('npm', install, { cwd: dir, timeoutMs: 2 * HANG_TIMEOUT_MS });
  if (exitCode !== 0 && !peersAreRequired()) context.skip(`npm cannot install ${name} here: ${stderr}`);
  expect(exitCode, stderr).toBe(0);
  return modules;
}

describe('the example in README.md', () => {
  const [program = ''] =
    readFileSync(projectPath('README.md'), 'utf8').match(/(?<=```js\n)import[\s\S]*?(?=```)/) ?? [];

  describeServers('runs as several workers against', (server) => {
    test('payments get unique IDs and use the current settings', async () => {
      await using running = await server.start();
      const address = `127.0.0.1:${running.port}`;
      const dir = createCaseDir({ 'payout.mjs': program });
      const pay = async (): Promise<string[]> => {
        const { stdout, stderr } = await runOrThrow(process.execPath, ['payout.mjs', address], dir);
        expect(stderr).toBe('');
        return stdout.trimEnd().split('\n');
      };
      const paid = (await Promise.all([pay(), pay()])).flat();
      const client = await sources.connect(address);
      await client.ensurePath('/payout/settings');
      await client.create('/payout/settings/currency', 'CHF');
      await client.close();
      paid.push(...(await pay()));
      const payments = paid.map((line) => /^payment (\d{18}): (100 ... for .+)$/.exec(line)?.slice(1) ?? line);
      expect(new Set(payments.map(([id]) => id)).size).toBe(6);
      const both = (currency: string) => ['alice', 'bob'].map((payee) => `100 ${currency} for ${payee}`);
      expect(payments.map(([, description]) => description)).toEqual([...both('EUR'), ...both('EUR'), ...both('CHF')]);
    });
  });
});

test('startEnsemble runs its members from the installed package', async () => {
  const program = `
    import { connect, startEnsemble } from 'zoowalk';
    const zoo = await startEnsemble(3);
    const client = await connect(zoo.connectString);
    console.log(await client.create('/a'));
    await client.close();
    await zoo.close();`;
  const { stdout } = await runOrThrow(process.execPath, ['a.mjs'], createCaseDir({ 'a.mjs': program }));
  expect(stdout).toBe('/a\n');
});

test('import and require expose the same objects for every export', async () => {
  const program = `
    import { createRequire } from 'node:module';
    import * as imported from 'zoowalk';
    const required = createRequire(import.meta.url)('zoowalk');
    console.log(Object.keys(required).filter((name) => required[name] === imported[name]).join());`;
  const { stdout } = await runOrThrow(process.execPath, ['a.mjs'], createCaseDir({ 'a.mjs': program }));
  expect(stdout.trim().split(',').sort()).toEqual(Object.keys(sources).sort());
});

test('zoowalk/client exports the same objects as zoowalk, by import and by require', async () => {
  const program = `
    import { createRequire } from 'node:module';
    import * as main from 'zoowalk';
    import * as imported from 'zoowalk/client';
    const required = createRequire(import.meta.url)('zoowalk/client');
    const isShared = (name) => required[name] === imported[name] && required[name] === main[name];
    console.log(Object.keys(required).filter(isShared).join());`;
  const { stdout } = await runOrThrow(process.execPath, ['a.mjs'], createCaseDir({ 'a.mjs': program }));
  expect(stdout.trim().split(',').sort()).toEqual(Object.keys(clientSources).sort());
});

test('zoowalk/client loads none of the server', async () => {
  const program = "require('zoowalk/client'); console.log(JSON.stringify(Object.keys(require.cache)));";
  const { stdout } = await runOrThrow(process.execPath, ['--eval', program], packed.consumer);
  const code = (JSON.parse(stdout) as string[]).map((path) => readFileSync(path, 'utf8')).join('');
  expect(code).toMatch(/\bMutex = class|class Mutex\b/);
  expect(code.match(/\b(?:DataTree|ZooKeeperServer)\b(?= = class| \{)/g)).toBeNull();
  expect(code.length).toBeLessThan(500_000);
});

/** A typical consumer of the type declarations. */
const PROGRAM = `
import { CreateMode, ErrorCode, KeeperException, type RunningServer, startServer, type ZooKeeper } from 'zoowalk';
import { type ConnectOptions, connect } from 'zoowalk/client';

async function main() {
  await using server: RunningServer = await startServer({ config: { tickTime: '200' }, quiet: true });
  const options: ConnectOptions = { sessionTimeoutMs: 2000 };
  const client: ZooKeeper = await connect(server.connectString, options);
  const path = await client.create('/job-', 'x', { mode: CreateMode.ephemeralSequential });
  const { data, stat } = await client.getData(path);
  const [created, check] = await client.multi([
    { op: 'create', path: '/a', mode: CreateMode.EPHEMERAL },
    { op: 'check', path: '/a', version: 0 },
  ]);
  const code: ErrorCode = await client.create('/a').then(
    () => KeeperException.Code.OK,
    (error: unknown) => (error instanceof KeeperException ? error.code : ErrorCode.SystemError),
  );
  console.log(path, data?.toString(), stat.version + 0, created.path, check.op, code === ErrorCode.NodeExists);
  await client.close();
}
void main();
`;

describe('a strict TypeScript program compiles and runs with', () => {
  const STRICT = {
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
    target: 'es2022',
    lib: ['es2022', 'esnext.disposable'],
    types: ['node'],
  };
  const cases = [
    { module: 'nodenext', moduleResolution: 'nodenext', extension: 'mts' },
    { module: 'nodenext', moduleResolution: 'nodenext', extension: 'cts' },
    { module: 'node16', moduleResolution: 'node16', extension: 'mts' },
    { module: 'node16', moduleResolution: 'node16', extension: 'cts' },
    { module: 'esnext', moduleResolution: 'bundler', extension: 'mts' },
    { module: 'commonjs', moduleResolution: 'bundler', extension: 'cts' },
    // What `module: commonjs` meant before TypeScript 6.
    { module: 'commonjs', moduleResolution: 'node10', extension: 'ts', ignoreDeprecations: '6.0' },
  ];
  const dirOf = ({ moduleResolution, extension }: (typeof cases)[number]) =>
    join(packed.consumer, `${moduleResolution}-${extension}`);

  // Build all cases in one run, because most of the time goes into loading the Node.js and standard library
  // declarations.
  beforeAll(async () => {
    for (const options of cases) {
      const { extension, ...moduleOptions } = options;
      // Check the package's own declarations only once, because that also checks those of Node.js.
      const skipLibCheck = options !== cases[1];
      const config = { compilerOptions: { ...STRICT, ...moduleOptions, skipLibCheck }, files: [`a.${extension}`] };
      mkdirSync(dirOf(options));
      writeFileSync(join(dirOf(options), `a.${extension}`), PROGRAM);
      writeFileSync(join(dirOf(options), 'tsconfig.json'), JSON.stringify(config));
    }
    // TypeScript 6, because version 7 has no node10 resolution.
    const tsc = projectPath('node_modules/typescript/bin/tsc');
    await runOrThrow(process.execPath, [tsc, '--build', ...cases.map(dirOf)], packed.consumer);
  });

  test.each(cases)('module $module, moduleResolution $moduleResolution: a .$extension file', async (options) => {
    const compiled = `a.${options.extension.replace('ts', 'js')}`;
    const { stdout } = await runOrThrow(process.execPath, [compiled], dirOf(options));
    expect(stdout).toBe('/job-0000000000 x 0 /a check true\n');
  });
});

test('the type declarations contain no internal # imports', () => {
  for (const path of packed.files.filter((name) => name.endsWith('.d.cts'))) {
    expect(readFileSync(join(packed.installed, path), 'utf8'), path).not.toMatch(/['"]#/);
  }
});
