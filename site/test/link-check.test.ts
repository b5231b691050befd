/** Tests the build's last check, on a small site. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { brokenLinks } from '../plugins/link-check.js';

function brokenLinksIn(html: string): string[] {
  const outDir = mkdtempSync(join(tmpdir(), 'zoowalk-links-'));
  onTestFinished(() => rmSync(outDir, { recursive: true }));
  for (const [file, text] of Object.entries({ 'index.html': '', 'assets/api.ts': '', 'lab/index.html': html })) {
    mkdirSync(dirname(join(outDir, file)), { recursive: true });
    writeFileSync(join(outDir, file), text);
  }
  return brokenLinks(outDir, '/base/');
}

test.each(['/base/', '/base/lab', '/base/lab/?seed=1#top', '../assets/api.ts', '#top', 'https://example.org/'])(
  '%s resolves',
  (url) => expect(brokenLinksIn(`<a href="${url}">`)).toEqual([]),
);

test.each(['/base/assets/api.ts/', '/base/assets/', '/lab/', 'api.ts'])('%s is broken', (url) => {
  for (const html of [`<a class=x href="${url}">`, `<img src=${url} alt>`]) {
    expect(brokenLinksIn(html)).toEqual([`  lab/index.html: ${url}`]);
  }
});
