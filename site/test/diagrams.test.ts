/** Tests that Mermaid diagrams stay legible on a phone, and that a wide one scrolls without widening the page. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { accessibilityProblems, describeSite, NARROW, revealPredictions, WIDE } from './browser.js';

/** Together, these have flowcharts and sequence, state and block diagrams, some of them too wide for a phone. */
const CHAPTERS = ['00-introduction', '09-session-creation', '20-data-files', '27-log-purging'];
const CUE = 'Scroll sideways to see the whole diagram.';

/** Returns the size of each diagram's smallest label on the screen: its font size times the scale that it is drawn at. */
const smallestLabelsPx = (page: Page): Promise<number[]> =>
  page.locator('[data-diagram] svg').evaluateAll((diagrams) =>
    diagrams.map((svg) => {
      const sizesPx: number[] = [];
      const texts = document.createTreeWalker(svg, NodeFilter.SHOW_TEXT);
      for (let text = texts.nextNode(); text !== null; text = texts.nextNode()) {
        const label = text.parentElement;
        const scale = label?.closest<SVGGraphicsElement>('text, foreignObject')?.getScreenCTM();
        if (!label || !scale || !text.textContent?.trim()) continue;
        sizesPx.push(Number.parseFloat(getComputedStyle(label).fontSize) * Math.hypot(scale.a, scale.b));
      }
      return sizesPx.length > 0 ? Math.min(...sizesPx) : 0;
    }),
  );

describeSite('diagrams', (site) => {
  for (const [index, chapter] of CHAPTERS.entries()) {
    const dark = index % 2 === 1;
    test(`${chapter} has legible labels on a phone in ${dark ? 'dark' : 'light'} mode`, async () => {
      await site.visit(`/chapters/${chapter}`, { viewport: NARROW, dark }, async (page) => {
        await revealPredictions(page);
        const sizesPx = await smallestLabelsPx(page);
        expect(sizesPx.length).toBeGreaterThan(1);
        for (const [at, sizePx] of sizesPx.entries()) {
          expect.soft(sizePx, `diagram ${at + 1}`).toBeGreaterThanOrEqual(11);
        }
        expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(NARROW.width);
      });
    });
  }

  test('a diagram is a labeled region that scrolls by keyboard for as long as it does not fit', async () => {
    await site.visit('/chapters/00-introduction', { viewport: NARROW }, async (page) => {
      const diagram = page.locator('[data-diagram]').first();
      const region = diagram.getByRole('region', { name: 'Diagram 1' });
      await diagram.getByText(CUE).waitFor();
      expect(await accessibilityProblems(page)).toEqual([]);
      expect(await region.getAttribute('tabindex')).toBe('0');
      expect(await diagram.locator('[data-more-left="false"][data-more-right="true"]').count()).toBe(1);

      await region.press('ArrowRight');
      await diagram.locator('[data-more-left="true"]').waitFor();

      await page.setViewportSize(WIDE);
      await diagram.getByText(CUE).waitFor({ state: 'detached' });
      expect(await diagram.locator('[role="region"], [tabindex]').count()).toBe(0);
    });
  });
});
