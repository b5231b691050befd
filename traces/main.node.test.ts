/** The command, as a reader runs it. */
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { zipSync } from 'fflate';
import { expect, test } from 'vitest';
import { createTempDirectory } from '#runtime/node/temp-directory.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { pageExamples } from '#tests/harness/page-examples.node.js';
import { isLinux } from '#tests/harness/platform.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runProgram, spawnManaged } from '#tests/processes/child-process.node.js';
import { scenarioNames } from './catalog.node.js';

const COMMAND = ['--import', 'tsx', fileURLToPath(new URL('./main.node.ts', import.meta.url))];
const trace = (args: string[], env = {}) =>
  runProgram(process.execPath, [...COMMAND, ...args], {
    env: { NO_COLOR: '1', COLUMNS: '80', ...env },
    timeoutMs: 280_000,
  });

test('without a scenario, it lists them in 80 columns', async () => {
  const { stdout } = await trace([], { npm_lifecycle_event: 'trace', npm_config_timeout: '60000' });
  for (const name of scenarioNames()) expect(stdout).toMatch(new RegExp(`^[ \\d]\\d  ${name} `, 'm'));
  expect(stdout.split('\n').filter((line) => line.length > 80)).toEqual([]);
});

test.each([
  [['writ'], {}, 'there is no scenario "writ". To list them: npm run trace'],
  [['write'], { JAVA_HOME: 'nowhere' }, 'Install JDK 25 or later'],
  [['write'], { npm_lifecycle_event: 'trace', npm_config_debug: 'true' }, 'npm run trace write -- --debug'],
])('%j with %j says what to do', async (args, env, message) => {
  const { exitCode, stderr } = await trace(args, env);
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining(message)]);
});

describeWithPeers([peers.apacheServer, peers.jdk], 'with Apache ZooKeeper', () => {
  test("it prints the page's step, with the lines of the reader's checkout", async () => {
    const checkout = createTempDirectory();
    const folder = join(checkout, 'zookeeper-server/src/main/java/org/apache/zookeeper/server/quorum');
    mkdirSync(folder, { recursive: true });
    writeFileSync(
      join(folder, 'Leader.java'),
      Array.from({ length: 3000 }, (_, index) => `  line ${index + 1}`).join('\r\n'),
    );
    const { exitCode, stdout, stderr } = await trace(['write', '--source', checkout], {
      // Unlike JAVA_TOOL_OPTIONS, it overrides the command line.
      _JAVA_OPTIONS: '"-Dline.separator=\r\n"',
      JAVA_TOOL_OPTIONS: '-Duser.language=tr -Dfile.encoding=GBK',
    });
    expect(exitCode, stderr).toBe(0);

    const [, line] = /Leader\.tryToCommit:(\d+)/.exec(stdout) ?? [];
    expect(stdout).toContain(`> ${line} │ line ${line}\n`);
    const withoutSource = (text: string) => text.replaceAll(/^.* │ .*\n/gm, '').replaceAll(/:\d+$/gm, '');
    const [example] = pageExamples('site/debugging-apache-zookeeper.md', 'text');
    expect(withoutSource(stdout)).toContain(withoutSource(example?.code ?? 'no example'));
  });

  test('a server that cannot start ends the run with its own error', async () => {
    const home = createTempDirectory();
    mkdirSync(join(home, 'lib'));
    writeFileSync(join(home, 'lib', 'zookeeper-3.9.5.jar'), zipSync({ empty: new Uint8Array() }));
    const { exitCode, stderr } = await trace(['first-request'], { ZOOWALK_APACHE_HOME: home });
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/zoo1 has exited:\n.*QuorumPeerMain/)]);
  });

  test.runIf(isLinux)('Ctrl+C leaves no process and no file behind', async () => {
    const TMPDIR = createTempDirectory();
    const command = spawnManaged(process.execPath, [...COMMAND, 'first-request'], {
      stdio: ['ignore', 'ignore', 'pipe'],
      env: { ...process.env, TMPDIR },
    });
    // Every descendant inherits the variable, and keeps it when its parent exits.
    const programs = () =>
      readdirSync('/proc').flatMap((pid) => {
        try {
          return readFileSync(`/proc/${pid}/environ`).includes(TMPDIR)
            ? readFileSync(`/proc/${pid}/cmdline`, 'utf8')
            : [];
        } catch {
          return [];
        }
      });
    for await (const line of createInterface(command.stderr as Readable)) if (line.startsWith('Tracing Apache')) break;
    await eventually('an Apache server runs', () => programs().some((program) => program.includes('QuorumPeerMain')));
    command.kill('SIGINT');
    expect(await once(command, 'exit')).toEqual([130, null]);
    await eventually('all processes are gone', () => programs().length === 0, programs);
    expect(readdirSync(TMPDIR).filter((name) => name.startsWith('zoowalk'))).toEqual([]);
  });
});
