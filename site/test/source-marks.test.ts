/** Tests how a cited fact looks. remark-plugins.test.ts tests which IDs become marks. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { describeSite } from './browser.js';

const PAGE = '/chapters/06-network-protocol/';

const showsId = (page: Page): Promise<boolean> =>
  page
    .getByRole('link', { name: 'Source (FR-02)' })
    .first()
    .evaluate((mark) => mark.getBoundingClientRect().width > 30);

describeSite('a source mark', (site) => {
  test('shows its ID on paper, but not on the screen', async () => {
    await site.visit(PAGE, {}, async (page) => {
      expect(await showsId(page)).toBe(false);
      await page.emulateMedia({ media: 'print' });
      expect(await showsId(page)).toBe(true);
      await page.emulateMedia({ media: null });
    });
  });

  test('shows its ID to a reader who has searched for it', async () => {
    await site.visit(`${PAGE}?_highlight=FR-02`, {}, async (page) => {
      await page.locator('a mark').first().waitFor();
      expect(await showsId(page)).toBe(true);
    });
  });
});
