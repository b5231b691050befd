import { expect, test } from 'vitest';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

test.skipIf(isWindows)('on SIGQUIT and SIGUSR1, a server logs a report without secrets and keeps serving', async () => {
  await using server = await startZoowalkProcess({
    config: { 'ssl.keyStore.password': 'hunter2' },
    env: { JVMFLAGS: '-Dzookeeper.ssl.trustStore.password=hunter2' },
  });
  for (const signal of ['SIGQUIT', 'SIGUSR1']) {
    process.kill(server.pid, signal);
    await server.waitForLog(new RegExp(`diagnostic report \\(${signal}\\).*Memory: heap \\d+.*Mode: standalone`));
  }
  expect(await sendFourLetterWord(server.port, 'ruok')).toBe('imok');
  expect(await server.kill('SIGTERM')).toMatchObject({ exitCode: 0 });
  expect(server.logText()).not.toMatch(/hunter2|debugger|inspector/i);
});
