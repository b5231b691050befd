import { expect, test } from 'vitest';
import { groupOf } from './test-files.node.js';

test.each([
  ['tree.test.ts', '#01-data-model/data-tree.js', 'shared'],
  ['figures.test.ts', '#tests/harness/chapter-text.node.js', 'shared'],
  ['tree.test.ts', 'node:buffer', 'shared'],
  ['disk.node.test.ts', 'node:buffer', 'isolated'],
  ['conformance.test.ts', '#tests/harness/describe-servers.js', 'servers'],
  ['kill.test.ts', '#tests/processes/zoowalk-process.node.js', 'isolated'],
  ['load.test.ts', './run-load.node.js', 'isolated'],
  ['proxy.test.ts', 'node:net', 'isolated'],
])('%s importing %s is in the group %s', (path, module, expected) => {
  expect(groupOf(path, `import { thing } from '${module}';`)).toBe(expected);
});

test.each(["import '#simulator/world/simulation.js';", "vi.stubEnv('A', '1');"])(
  'a test of servers is isolated by %s',
  (line) => {
    expect(groupOf('a.test.ts', `import '#tests/harness/describe-servers.js';\n${line}`)).toBe('isolated');
  },
);

// With `vi` spelled out, this file would be in that group itself.
test.each([
  ["MOCK.mock('node:fs');", 'mocking'],
  ["import * as tree from '#tree.js';\nMOCK.spyOn(tree, 'walk');", 'mocking'],
  ["import * as tree from '#tree.js';\nMOCK.spyOn(console, 'log');", 'shared'],
])('a test with %j is in the group %s', (source, expected) => {
  expect(groupOf('a.test.ts', source.replace('MOCK', 'vi'))).toBe(expected);
});
