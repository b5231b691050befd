/** Tests the build's last check, on a small site. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { brokenLinks } from '../generate/link-check.js';
import { writeData, writeFile } from '../generate/output.js';

function brokenLinksIn(html: string, apiHtml: string = '', sourceHref: string = '/'): string[] {
  const outDir = mkdtempSync(join(tmpdir(), 'zoowalk-links-'));
  onTestFinished(() => rmSync(outDir, { recursive: true }));
  for (const file of ['index.html', 'assets/api.ts', 'api/a/index.html', 'source/a.ts/index.html'])
    writeFile(join(outDir, file), '');
  writeFile(join(outDir, 'lab/index.html'), `<h1 id=top>${html}`);
  writeData(outDir, 'api/a', { kind: 'api', html: `<h2 id="name">${apiHtml}`, related: [] });
  writeData(outDir, 'source/a.ts', { kind: 'source', text: 'a\nb\n', links: [[0, 0, 1, sourceHref]], related: [] });
  return brokenLinks(outDir, '/base/');
}

test.each([
  ...['/base/', '/base/lab', '/base/lab/?seed=1#top', '../assets/api.ts', '#top', 'https://example.org/'],
  ...['/base/api/a/#name', '/base/source/a.ts/#L2'],
])('%s resolves', (url) => expect(brokenLinksIn(`<a href="${url}">`)).toEqual([]));

test.each([
  ...['/base/assets/api.ts/', '/base/assets/', '/lab/', 'api.ts'],
  ...['#bottom', '/base/#top', '/base/api/a/#top', '/base/source/a.ts/#L3'],
])('%s is broken', (url) => {
  for (const html of [`<a class=x href="${url}">`, `<img src=${url} alt>`]) {
    expect(brokenLinksIn(html)).toEqual([`  lab/index.html: ${url}`]);
  }
});

test("the viewer's pages are checked too", () => {
  expect(brokenLinksIn('', '<a href="/lab#top"><a href="/api/b">', '/source/b.ts').sort()).toEqual([
    '  api/a/index.html: /base/api/b',
    '  source/a.ts/index.html: /base/source/b.ts',
  ]);
});
