import { expect, test } from 'vitest';
import { needsIsolation } from './test-files.node.js';

test.each([
  ['tree.test.ts', '#01-data-model/data-tree.js', false],
  ['figures.test.ts', '#testing/harness/chapter-text.node.js', false],
  ['tree.test.ts', 'node:buffer', false],
  ['disk.node.test.ts', 'node:buffer', true],
  ['conformance.test.ts', '#testing/harness/describe-servers.js', true],
  ['kill.test.ts', '#testing/processes/zoowalk-process.node.js', true],
  ['load.test.ts', './run-load.node.js', true],
  ['proxy.test.ts', 'node:net', true],
])('%s importing %s needs its own process: %s', (path, module, expected) => {
  expect(needsIsolation(path, `import { thing } from '${module}';`)).toBe(expected);
});
