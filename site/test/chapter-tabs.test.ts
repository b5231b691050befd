/** Tests how a reader moves between the pages of a chapter. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { describeSite } from './browser.js';

const tabsOf = (page: Page) => page.getByRole('navigation', { name: 'Pages of this chapter' });

describeSite("a chapter's tabs", (site) => {
  test('lead to each page and back, while the sidebar shows the one current entry', async () => {
    await site.visit('/chapters/32-storage', {}, async (page) => {
      for (const [name, heading] of [
        ["Apache's source", 'A tour of'],
        ['Going deeper', 'Code in this chapter'],
        ['Lab', 'Lab 32'],
        ['Lesson', 'Review questions'],
      ]) {
        await tabsOf(page).getByRole('link', { name }).click();
        await tabsOf(page).locator('[aria-current]', { hasText: name }).waitFor();
        expect(await page.getByRole('heading', { name: heading }).count()).toBe(1);
        expect(await page.locator('h1').count()).toBe(1);
        const entry = page.locator('.menu__link[aria-current]', { hasText: '32' });
        await expect
          .poll(() => entry.evaluate((link) => link.getBoundingClientRect().bottom <= innerHeight))
          .toBe(true);
      }
    });
  });

  test('offer only the pages that exist', async () => {
    await site.visit('/chapters/24-kafka-and-dubbo', {}, async (page) => {
      expect(await tabsOf(page).getByRole('link').allTextContents()).toEqual(['Lesson', 'Going deeper']);
    });
  });
});
