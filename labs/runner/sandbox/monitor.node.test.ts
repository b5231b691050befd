/** Tests the limits with small programs. containment.node.test.ts does so with learners' files. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { isWindows } from '#tests/harness/platform.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { WatchedProcess } from './watched-process.node.js';

const LIMIT_MS = 300;
const block = (ms: number): string => `Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${ms});`;

function start(code: string): WatchedProcess {
  const program = join(testDirectory(), 'program.mjs');
  const monitor = JSON.stringify(new URL('monitor.node.ts', import.meta.url));
  const setup = `import { limitCpuTime, startMonitor } from ${monitor}; startMonitor({ residentLimitMb: 400 });`;
  writeFileSync(program, `${setup} limitCpuTime(${LIMIT_MS}); ${code}`);
  const watched = new WatchedProcess(program, [], { execArgv: ['--import', 'tsx'] });
  onTestFinished(() => watched.kill());
  return watched;
}

test.each([
  ['loops', 'for (;;);'],
  ['waits for a timer', 'setTimeout(() => {}, 1e9);'],
  ['blocks its thread', block(Number.POSITIVE_INFINITY)],
])('a process that %s forever hangs', async (_, code) => {
  const watched = start(code);
  await watched.watch();
  expect(watched.hasHung).toBe(true);
});

test('time without the CPU does not count', async () => {
  const watched = start("process.once('message', () => process.exit());");
  let reports = 0;
  // A report comes every 100 ms.
  const ended = watched.watch();
  watched.child.stdio[4]?.on('data', () => ++reports === (2 * LIMIT_MS) / 100 && watched.send('exit'));
  await ended;
  expect([watched.hasHung, watched.child.exitCode]).toEqual([false, 0]);
});

test('memory outside the heap is limited while the process is busy', async () => {
  const watched = start('limitCpuTime(1e6); globalThis.bytes = Buffer.alloc(400 * 2 ** 20, 1); for (;;);');
  await watched.watch();
  expect(watched.peakMb).toBeGreaterThan(400);
  expect(watched.hasHung).toBe(false);
});

test('a process that loops ends when the grader is gone', async () => {
  const { child } = start('limitCpuTime(1e6); for (;;);');
  child.stdio[4]?.destroy();
  const [code] = await once(child, 'exit');
  expect(code).not.toBe(0);
});

test.skipIf(isWindows)('a process that is suspended ends without a verdict', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const watched = start('for (;;);');
  watched.child.kill('SIGSTOP');
  const ended = watched.watch();
  vi.advanceTimersByTime(3_600_000);
  await expect(ended).rejects.toThrow("The file was not graded: the grader's process did not run for 120 seconds");
});
