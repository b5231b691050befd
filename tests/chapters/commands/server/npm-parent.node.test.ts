/** Tests which processes stop with npm. packaging.test.ts stops a real server this way. */
import { once } from 'node:events';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { buildSync } from 'esbuild';
import { describe, expect, test } from 'vitest';
import { isLinux } from '#tests/harness/platform.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { suiteDirectory, testDirectory } from '#tests/harness/temp-directories.node.js';
import { HANG_TIMEOUT_MS, spawnManaged } from '#tests/processes/child-process.node.js';

/** Stands in for the server. It prints its PID, and on SIGTERM whether it considers npm stopped. */
const PROBE = `
import { createNpmCheck } from '#commands/server/npm-parent.node.js';
const isStopped = createNpmCheck();
const timer = setTimeout(() => {}, ${HANG_TIMEOUT_MS});
process.once('SIGTERM', () => console.log(String(isStopped?.() ?? false)) ?? clearTimeout(timer));
console.log(String(process.pid));`;

describe.skipIf(!isLinux)('after npm has exited', { timeout: HANG_TIMEOUT_MS }, () => {
  const outfile = join(suiteDirectory(), 'probe.cjs');
  buildSync({ stdin: { contents: PROBE, resolveDir: projectPath() }, bundle: true, platform: 'node', outfile });

  /** @param signal stops npm; without one, the script ends when its `read` does */
  async function isStopped(script: string, file: string, signal?: NodeJS.Signals, shell = 'sh'): Promise<boolean> {
    const cwd = testDirectory();
    writeFileSync(join(cwd, 'package.json'), JSON.stringify({ scripts: { start: script } }));
    writeFileSync(join(cwd, 'start.sh'), `#!/bin/sh\n${file}\n`, { mode: 0o755 });
    // The shell would split a full path at its spaces.
    copyFileSync(outfile, join(cwd, 'probe.cjs'));
    const env = { ...process.env, SERVER: 'node probe.cjs' };
    const npm = spawnManaged('npm', ['start', '--silent', `--script-shell=${shell}`], { cwd, env });
    const lines = createInterface({ input: npm.stdout as NodeJS.ReadableStream })[Symbol.asyncIterator]();
    const pid = Number((await lines.next()).value);
    if (signal) npm.kill(signal);
    else npm.stdin?.end('\n');
    await once(npm, 'exit');
    process.kill(pid, 'SIGTERM');
    return JSON.parse((await lines.next()).value as string);
  }

  test.each([
    ['./start.sh', 'nohup $SERVER & read line', 'sh'],
    ['./start.sh', 'nohup $SERVER & read line', 'bash'],
    ['bash start.sh', '($SERVER; true) & read line', 'sh'],
    ['. ./start.sh', '$SERVER & read line', 'sh'],
    ['$SERVER & read line', '', 'sh'],
  ])('a background server keeps running: %j with %j in %s', async (script, file, shell) => {
    expect(await isStopped(script, file, undefined, shell)).toBe(false);
  });

  test.each([
    ['true && $SERVER 2>&1; true', '', 'SIGTERM', 'sh'],
    ['sh start.sh; true', '$SERVER; true', 'SIGTERM', 'sh'],
    ['$SERVER; true', '', 'SIGKILL', 'sh'],
    ['$SERVER', '', 'SIGKILL', 'bash'],
  ] as const)('a foreground server stops: %j with %j after %s in %s', async (script, file, signal, shell) => {
    expect(await isStopped(script, file, signal, shell)).toBe(true);
  });
});
