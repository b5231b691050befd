/** Tests how much JavaScript a chapter downloads. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { TEST_BASE_URL, testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { describeSite } from './browser.js';

const BUDGET_KB = 450;

/** Returns the path of each script that the page has loaded, is loading or is prefetching. */
function scriptsOf(page: Page): Promise<string[]> {
  return page.evaluate(async () => {
    // Observers report in order, so the page's own have reacted to what is in view when this one does.
    await new Promise((resolve) => new IntersectionObserver(resolve).observe(document.body));
    await new Promise((resolve) => requestIdleCallback(resolve));
    const urls = [
      ...performance.getEntriesByType('resource').map(({ name }) => name),
      ...Array.from(document.scripts, ({ src }) => src),
      ...Array.from(document.querySelectorAll('link'), ({ href }) => href),
    ];
    return [...new Set(urls)].filter((url) => url.endsWith('.js')).map((url) => new URL(url).pathname);
  });
}

const gzippedKb = (path: string): number =>
  gzipSync(readFileSync(join(testBuildDirectory, path.slice(TEST_BASE_URL.length)))).length / 1000;

describeSite('page weight', (site) => {
  // The first has no simulation. The second has one, below the first screen.
  test.each(['05-jute', '15-fast-leader-election'])(`%s loads at most ${BUDGET_KB} kB of scripts`, async (chapter) => {
    await site.visit(`/chapters/${chapter}`, {}, async (page) => {
      const scripts = (await scriptsOf(page)).map((path) => ({ path, kb: gzippedKb(path) }));
      expect(scripts.length).toBeGreaterThan(0);
      const largest = scripts.toSorted((a, b) => b.kb - a.kb).slice(0, 5);
      const advice = [
        'The page is too heavy. Load new code with import() when the reader needs it, or run it in the build. With gzip:',
        ...largest.map(({ path, kb }) => `${kb.toFixed(0)} kB ${path}`),
      ].join('\n');
      const totalKb = scripts.reduce((sum, { kb }) => sum + kb, 0);
      expect(totalKb, advice).toBeLessThanOrEqual(BUDGET_KB);
    });
  });

  test('a page starts to load when the reader points at its link', async () => {
    await site.visit('/chapters/05-jute', {}, async (page) => {
      const before = await scriptsOf(page);
      await page.locator('.menu__link', { hasText: 'The network protocol' }).hover();
      await expect.poll(async () => (await scriptsOf(page)).length).toBeGreaterThan(before.length);
    });
  });
});
