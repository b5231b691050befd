/**
 * Checks that a seed produces the identical run in another process, and in a browser bundle that runs without Node's
 * globals.
 */
import { execFileSync } from 'node:child_process';
import vm from 'node:vm';
import { expect, test } from 'vitest';
import { runSampleSimulation } from '#tests/fixtures/sample-simulation.js';
import { bundleScript } from '#tests/harness/bundle-script.node.js';

const SEED = 7;
const ENTRY = `import { runSampleSimulation } from '#tests/fixtures/sample-simulation.js';
runSampleSimulation(${SEED}).then((lines) => report(lines.join('\\n')));`;

test('a seed produces the same run in another process', async () => {
  const program = `const report = (text) => process.stdout.write(text);\n${await bundleScript(ENTRY, 'node')}`;
  // The program is too long for a command line on Windows.
  const stdout = execFileSync(process.execPath, { input: program, encoding: 'utf8', maxBuffer: 1 << 26 });
  expect(stdout.split('\n')).toEqual(await runSampleSimulation(SEED));
});

test('a seed produces the same run in a browser bundle', async () => {
  const program = await bundleScript(ENTRY, 'browser');
  const channels: InstanceType<typeof MessageChannel>[] = [];
  class TrackedChannel extends MessageChannel {
    constructor() {
      super();
      channels.push(this);
    }
  }
  const text = await new Promise<string>((report) => {
    vm.runInNewContext(program, { report, MessageChannel: TrackedChannel });
  });
  for (const { port1 } of channels) port1.close();
  expect(channels).toHaveLength(1);
  expect(text.split('\n')).toEqual(await runSampleSimulation(SEED));
});
