/** Runs the site's pytest and JUnit examples in a directory that has only them and a copy of the executable. */
import { copyFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { BUNDLE } from '#tests/harness/project-files.node.js';
import { siteExample } from '#tests/harness/site-example.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { jvmOptions } from '#tests/peers/java.node.js';
import { javaBinary, peers, systemPython } from '#tests/peers/peers.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';

/** Creates the project, and returns a function that runs a program in it and returns its standard output. */
function createProject(
  files: readonly string[],
  ownFiles: Record<string, string> = {},
): (command: string, args: readonly string[]) => Promise<string> {
  const cwd = testDirectory();
  copyFileSync(BUNDLE, join(cwd, 'zoowalk.js'));
  for (const file of files) writeFileSync(join(cwd, file), siteExample(file));
  for (const [file, text] of Object.entries(ownFiles)) writeFileSync(join(cwd, file), text);
  const env = { PATH: `${dirname(process.execPath)}${delimiter}${process.env.PATH}` };
  return async (command, args) => {
    const { exitCode, stdout, stderr } = await runProgram(command, args, { cwd, env });
    expect(exitCode, `${stdout}${stderr}`).toBe(0);
    return stdout;
  };
}

describeWithPeers([peers.kazoo, peers.pytest], 'Python', () => {
  test('the pytest example passes', async () => {
    const run = createProject(['conftest.py', 'test_leader.py']);
    expect(await run(systemPython, ['-m', 'pytest'])).toContain(' 1 passed');
  });

  test.skipIf(isWindows)('the fixture ends although a forked worker is still running', async () => {
    const source = `import multiprocessing, signal
def test_forks(zookeeper):
    multiprocessing.get_context("fork").Process(target=signal.pause, daemon=True).start()
`;
    const run = createProject(['conftest.py'], { 'test_fork.py': source });
    expect(await run(systemPython, ['-m', 'pytest'])).toContain(' 1 passed');
  });
});

describeWithPeers([peers.apacheServer, peers.jdk, peers.junit, peers.jackson], 'Java', () => {
  test('the JUnit example passes', async () => {
    const sources = ['Zoowalk.java', 'LeaderTest.java'];
    const run = createProject(sources);
    const jvm = jvmOptions(['.']);
    await run(javaBinary, [...jvm, 'com.sun.tools.javac.Main', ...sources]);
    const launcher = ['org.junit.platform.console.ConsoleLauncher', 'execute', '--select-class', 'LeaderTest'];
    expect(await run(javaBinary, [...jvm, ...launcher])).toContain(' 2 tests successful');
  });
});
