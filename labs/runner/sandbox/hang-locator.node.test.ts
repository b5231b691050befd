/** containment.node.test.ts covers the hangs that a debugger can pause. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { WatchedProcess } from './watched-process.node.js';

test('a process that hangs in native code reports no list of modules, which would be incomplete', async () => {
  const program = join(testDirectory(), 'program.mjs');
  const specifier = (file: string): string => JSON.stringify(new URL(file, import.meta.url));
  writeFileSync(
    program,
    `import { pbkdf2Sync } from 'node:crypto';
     import { hangLocatorSource } from ${specifier('hang-locator.node.ts')};
     import { limitCpuTime, startMonitor } from ${specifier('monitor.node.ts')};
     startMonitor({ beforeKill: hangLocatorSource(${JSON.stringify(program)}, '?') });
     limitCpuTime(300);
     pbkdf2Sync('', '', 2 ** 31 - 1, 64, 'sha512');`,
  );
  const watched = new WatchedProcess(program, [], { execArgv: ['--import', 'tsx'] });
  onTestFinished(() => watched.kill());
  const events: string[] = [];
  await watched.watch((line) => events.push(line));
  expect(events).toEqual(['{"event":"stuck","place":null,"diagnostics":null}']);
});
