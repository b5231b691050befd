/** Tests that the build draws diagrams without a browser. diagrams.test.ts checks the result in one. */
import { join } from 'node:path';
import type { Root } from 'mdast';
import remarkParse from 'remark-parse';
import { unified } from 'unified';
import { VFile } from 'vfile';
import { expect, test } from 'vitest';
import { project } from '../book.js';
import remarkDiagrams from '../plugins/remark-diagrams.js';

function transformed(diagram: string): Promise<Root> {
  const file = new VFile({ path: join(project, 'site/tls.md'), value: `Text.\n\n\`\`\`mermaid\n${diagram}\n\`\`\`\n` });
  return unified().use(remarkDiagrams).run(unified().use(remarkParse).parse(file), file) as Promise<Root>;
}

test('a diagram becomes the same SVG every time, with its title as its accessible name', async () => {
  const diagram = 'flowchart LR\n  accTitle: A write\n  a([client]) --> b[leader]';
  const tree = await transformed(diagram);
  expect(tree.children[1]?.data).toMatchObject({
    hName: 'svg-diagram',
    hProperties: { 'data-svg': expect.stringMatching(/^<svg [^>]*aria-labelledby.*>A write<\/title>.*leader/s) },
  });
  // The trailing space gets past the cache of drawn diagrams.
  expect((await transformed(`${diagram} `)).children[1]).toEqual(tree.children[1]);
});

test('a syntax error fails the build with the file and the line', async () => {
  await expect(transformed('flowchart LR\n  a --> --> b')).rejects.toThrow(/^site\/tls\.md, line 3: .*Parse error/);
});
