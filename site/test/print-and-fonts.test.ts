/** Tests pages on paper, and while their fonts are loading. */
import { expect, test } from 'vitest';
import { describeSite, findSimulation, pageReady } from './browser.js';

const CHAPTER = '/chapters/15-fast-leader-election/';
/** Unscaled, the usual fonts differ from the site's by up to a third. */
const MAX_SIZE_CHANGE = 0.03;

describeSite('a printed page', (site) => {
  test('has every step of its stories once, whether or not their panels have loaded', async () => {
    await site.visit(CHAPTER, {}, async (page) => {
      const print = async (): Promise<string[]> => {
        await page.emulateMedia({ media: 'print' });
        await page.evaluate(() => dispatchEvent(new Event('beforeprint')));
        const shown = await page.locator(':is([data-caption], [data-picture], [data-next]):visible').allTextContents();
        await page.evaluate(() => dispatchEvent(new Event('afterprint')));
        await page.emulateMedia({ media: null });
        return shown;
      };
      await page.locator('[data-printed-story]').nth(2).waitFor({ state: 'attached' });
      const unloaded = await print();
      expect(unloaded.filter((text) => text.startsWith('The question'))).toHaveLength(3);
      expect(unloaded.filter((text) => text.startsWith('The answer'))).toHaveLength(3);
      await findSimulation(page, 'latest-history');
      expect(await print()).toEqual(unloaded);
    });
  });

  test('of the whole evening has its ten pages, and each of their stories to the end', async () => {
    await site.visit('/one-evening/watches', {}, async (page) => {
      await page.getByRole('link', { name: 'Print all' }).click();
      await page.waitForURL('**/print/');
      await page.emulateMedia({ media: 'print' });
      // Each story is a download of its own.
      const printedEndings = async (): Promise<number> => {
        await page.evaluate(() => dispatchEvent(new Event('beforeprint')));
        return page.locator('[data-caption]:visible', { hasText: /^The answer/ }).count();
      };
      await expect.poll(printedEndings).toBe(13);
      expect(await page.locator('h1').count()).toBe(10);
      await page.emulateMedia({ media: null });
    });
  });
});

// The layout shift itself would depend on whether a word happens to end a line, and so on the page's wording.
describeSite('the fonts', (site) => {
  test.each(['/chapters/02-watch/', '/benchmarks/'])(
    'of %s take the same space as the fonts that they replace',
    async (path) => {
      await site.visit(path, {}, async (page) => {
        let release = (): void => {};
        const released = new Promise<void>((resolve) => {
          release = resolve;
        });
        await page.route('**/*.woff2', (route) => released.then(() => route.continue()));
        await page.reload({ waitUntil: 'commit' });
        await page.locator('html[data-has-hydrated="true"]').waitFor();
        // The total length of the lines of each kind of text: bold serif, regular serif, and sans-serif.
        const measure = (): Promise<number[]> =>
          page.evaluate(() =>
            ['main :is(h1, h2)', 'main p:not(:has(*))', 'main td'].map((selector) =>
              Array.from(document.querySelectorAll(selector), (element) => {
                const range = document.createRange();
                range.selectNodeContents(element);
                return [...range.getClientRects()];
              })
                .flat()
                .reduce((sum, { width }) => sum + width, 0),
            ),
          );
        const before = await measure();
        expect(await page.evaluate(() => document.fonts.status)).toBe('loading');
        release();
        await pageReady(page);
        const changes = (await measure()).map((width, index) => Math.abs(width / (before[index] ?? 0) - 1));
        await page.unrouteAll();
        expect(Math.max(...changes), changes.join()).toBeLessThan(MAX_SIZE_CHANGE);
      });
    },
  );
});
