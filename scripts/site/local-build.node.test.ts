import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { type AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { hasIpv6 } from '#tests/harness/platform.node.js';
import { fingerprintOf } from './inputs.node.js';
import { LocalBuild, type LocalStep } from './local-build.node.js';
import { serveDirectory } from './static-server.node.js';

/** Its name would match nothing if it were used as a glob. */
function createFolder(...files: string[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'zoowalk (1) [é] '));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const file of files) append(folder, file);
  return folder;
}

function append(folder: string, file: string): void {
  mkdirSync(dirname(join(folder, file)), { recursive: true });
  appendFileSync(join(folder, file), file);
}

describe('the fingerprint', () => {
  const changesWith = (file: string): boolean => {
    const project = createFolder('chapters/00-a/index.mdx');
    const before = fingerprintOf(project);
    append(project, file);
    return fingerprintOf(project) !== before;
  };

  test.each([
    'chapters/00-a/index.mdx',
    'chapters/00-a/new.ts',
    'site/package-lock.json',
    'labs/15-a/grade-load.ts',
    'labs/15-a/starter/round.ts',
    'labs/15-a/steps/figures/votes.svg',
    'traces/recorded/write.json',
    'SECURITY.md',
  ])('changes with %s', (file) => expect(changesWith(file)).toBe(true));

  test.each([
    'labs/15-a/round.ts',
    'labs/.progress/15.json',
    'labs/bugs/1/round.ts',
    'zoowalk-data/myid',
    'site/build-local/index.html',
    'site/.docusaurus/routes.js',
  ])('ignores %s', (file) => expect(changesWith(file)).toBe(false));
});

describe("the reader's build", () => {
  const PATHS = [
    '/one-evening/',
    '/data/lab-library.json.gz',
    '/source/a.ts/',
    '/data/api/zoowalk.json.gz',
    '/data/apache/index.json.gz',
  ];

  /** Each call of `start` is a new run of `npm run site` in the same checkout. */
  function createCheckout() {
    const directory = join(createFolder(), 'build');
    const checkout = {
      version: '1',
      isLocked: false,
      log: [] as string[],
      during: (_step: LocalStep, _build: LocalBuild): void => {},
    };
    const start = (): LocalBuild => {
      const build: LocalBuild = new LocalBuild({
        directory,
        fingerprint: () => checkout.version,
        async lock() {
          await Promise.resolve();
          if (checkout.isLocked) return null;
          checkout.isLocked = true;
          return () => (checkout.isLocked = false);
        },
        async runStep(step) {
          checkout.log.push(`${step} ${checkout.version}: ${statusesOf(build)}`);
          mkdirSync(directory, { recursive: true });
          await Promise.resolve();
          checkout.during(step, build);
        },
        onBookReady: () => {},
        onFailure: ({ message }) => checkout.log.push(message),
      });
      return build;
    };
    return Object.assign(checkout, { start, directory });
  }

  const statusesOf = (build: LocalBuild): string =>
    PATHS.map((path) => build.substituteFor(path)?.status ?? 200).join(' ');
  const fullBuild = (version: string): string[] => [
    `book ${version}: 202 202 202 202 202`,
    `downloads ${version}: 200 202 202 202 202`,
    `reference ${version}: 200 200 202 202 202`,
    `apache ${version}: 200 200 200 200 202`,
  ];

  test('serves each part as soon as it is built, and builds nothing at the next start', async () => {
    const checkout = createCheckout();
    await checkout.start().update();
    const next = checkout.start();
    await next.update();
    expect(checkout.log).toEqual(fullBuild('1'));
    expect(statusesOf(next)).toBe('200 200 200 200 200');
  });

  test.each(['restarted', 'running'])('serves nothing old after a pull, with the server %s', async (state) => {
    const checkout = createCheckout();
    const first = checkout.start();
    await first.update();
    checkout.version = '2';
    await (state === 'running' ? first : checkout.start()).update();
    expect(checkout.log).toEqual([...fullBuild('1'), ...fullBuild('2')]);
  });

  test('two runs at once build each part once', async () => {
    const checkout = createCheckout();
    await Promise.all([checkout.start().update(), checkout.start().update()]);
    expect(checkout.log).toEqual(fullBuild('1'));
  });

  test('builds again if the build has been deleted', async () => {
    const checkout = createCheckout();
    const build = checkout.start();
    await build.update();
    rmSync(checkout.directory, { recursive: true });
    await build.update();
    expect(checkout.log).toEqual([...fullBuild('1'), ...fullBuild('1')]);
  });

  test('starts over after a pull in the middle of a step', async () => {
    const checkout = createCheckout();
    checkout.during = (_step, build) => {
      checkout.version = '2';
      void build.update();
    };
    await checkout.start().update();
    expect(checkout.log).toEqual([fullBuild('1')[0], ...fullBuild('2')]);
  });

  test("tries again to get Apache's source, without building anything else", async () => {
    const checkout = createCheckout();
    await checkout.start().update();
    const next = checkout.start();
    next.invalidate('apache');
    await next.update();
    expect(checkout.log).toEqual([...fullBuild('1'), fullBuild('1')[3]]);
  });

  test('keeps serving the book after a later step fails, and repeats only that step at the next start', async () => {
    const checkout = createCheckout();
    checkout.during = (step) => {
      if (step === 'reference') throw new Error('TypeDoc failed');
    };
    const first = checkout.start();
    await first.update();
    await first.update();
    expect(statusesOf(first)).toBe('200 200 500 500 500');
    checkout.during = () => {};
    await checkout.start().update();
    expect(checkout.log).toEqual([...fullBuild('1').slice(0, 3), 'TypeDoc failed', ...fullBuild('1').slice(2)]);
  });
});

test.each([
  ['/a.ts/', 200],
  ['/a.ts/index.html', 200],
  ['/a.ts', 301],
  ['/a.ts/index.html/x', 404],
  ['/..%2Fbuild-secret/index.html', 404],
  ['/%00', 404],
  ['/%E0%A4%A', 400],
])('the server answers %s with %i', async (path, status) => {
  const folder = createFolder('build/a.ts/index.html', 'build-secret/index.html');
  writeFileSync(join(folder, 'build/404.html'), '');
  const server = await serveDirectory(join(folder, 'build'));
  onTestFinished(() => server.close());
  const answer = await new Promise((resolve) =>
    get(server.url, { path }, (response) => resolve(response.resume().statusCode)),
  );
  expect(answer).toBe(status);
});

describe('on localhost', () => {
  const serve = (port: number) =>
    serveDirectory(createFolder('index.html'), '/', { host: 'localhost', port, substitute: () => null });

  test.runIf(hasIpv6)('the server listens on both loopback addresses, and on no other', async () => {
    const listen = vi.spyOn(Server.prototype, 'listen');
    onTestFinished(() => listen.mockRestore());
    const server = await serve(0);
    onTestFinished(() => server.close());
    const { port } = new URL(server.url);
    for (const host of ['127.0.0.1', '[::1]']) expect((await fetch(`http://${host}:${port}/`)).status).toBe(200);
    expect(listen.mock.contexts.map((each) => ((each as Server).address() as AddressInfo).address)).toEqual([
      '127.0.0.1',
      '::1',
    ]);
  });

  test.runIf(hasIpv6)('a port that is taken on one of them is refused, and stays free on the other', async () => {
    const other = await serveDirectory(createFolder(), '/', { host: '::1', port: 0, substitute: () => null });
    const port = Number(new URL(other.url).port);
    await expect(serve(port)).rejects.toMatchObject({ code: 'EADDRINUSE' });
    await other.close();
    await (await serve(port)).close();
  });
});
