import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { isLinux, isWindows } from '#tests/harness/platform.node.js';
import { AWKWARD_PREFIX, testDirectory } from '#tests/harness/temp-directories.node.js';
import { assertJdkInstalled, findJdkTool } from '#tests/peers/jdk.node.js';
import { peers } from '#tests/peers/peers.node.js';

function createJavaHome(version: string, tools: readonly string[]): string {
  const home = realpathSync(testDirectory(AWKWARD_PREFIX));
  mkdirSync(join(home, 'bin'));
  writeFileSync(join(home, 'release'), `IMPLEMENTOR="Example"\r\nJAVA_VERSION="${version}"\r\n`);
  for (const tool of tools) writeFileSync(join(home, 'bin', isWindows ? `${tool}.exe` : tool), '');
  return home;
}

test.each([
  ['1.8.0_402', ['java', 'javac'], 'Java 1.8.0_402'],
  ['21.0.9', ['java', 'javac'], 'Java 21.0.9'],
  ['25', ['java'], 'Java 25 without a compiler'],
  ['25', [], 'no bin/java that runs'],
])('Java %s with %j is refused in one sentence', (version, tools, found) => {
  const JAVA_HOME = createJavaHome(version, tools);
  const advice = 'Install JDK 25 or later and set JAVA_HOME to its directory';
  expect(() => assertJdkInstalled({ JAVA_HOME })).toThrow(`${advice}: JAVA_HOME (${JAVA_HOME}) has ${found}.`);
  expect(() => assertJdkInstalled({ PATH: join(JAVA_HOME, 'bin') })).toThrow(`${advice}: the PATH has ${found}.`);
});

test.skipIf(isWindows)("a launcher such as macOS's /usr/bin/java counts only if it leads to a JDK", () => {
  const findThrough = (script: string) => {
    const PATH = testDirectory();
    for (const tool of ['java', 'javac']) writeFileSync(join(PATH, tool), `#!/bin/sh\n${script}`, { mode: 0o755 });
    return findJdkTool('javac', { PATH });
  };
  expect(findThrough('echo Unable to locate a Java Runtime. >&2; exit 1')).toBeNull();
  const home = createJavaHome('25', ['java', 'javac']);
  const lines = ['Picked up JAVA_TOOL_OPTIONS: -Da=version "1"', `  java.home = ${home}`, 'java version "25"'];
  expect(findThrough(`printf '${lines.join('\\r\\n')}' >&2`)).toBe(join(home, 'bin', 'javac'));
});

describeWithPeers([peers.jdk], 'the installed JDK', () => {
  test.runIf(isLinux)('is refused if its locale cannot spell a path that it needs', () => {
    vi.stubEnv('TMPDIR', testDirectory(AWKWARD_PREFIX));
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(() => assertJdkInstalled({ ...process.env, LC_ALL: 'C' })).toThrow('Set LC_ALL to C.UTF-8');
    assertJdkInstalled({ ...process.env, LC_ALL: 'C.UTF-8', JAVA_TOOL_OPTIONS: '-Dfile.encoding=GBK' });
  });
});
