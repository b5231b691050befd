/** Tests that diagrams drawn without a browser fit together in one, stay legible on a phone, and scroll if they are wide. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { chapters, project } from '../book.js';
import { accessibilityProblems, describeSite, NARROW, revealPredictions, WIDE } from './browser.js';

/** Together, these have flowcharts and sequence, state and block diagrams, some of them too wide for a phone. */
const CHAPTERS = ['00-introduction', '09-session-creation', '20-data-files', '21-distributed-lock'];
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

/** Runs in the browser. It shows another page's diagrams in the open page, which is much faster than opening that page. */
async function drawingErrors(url: string): Promise<{ readonly count: number; readonly errors: string[] }> {
  const TOLERANCE_PX = 1;
  const built = new DOMParser().parseFromString(await (await fetch(url)).text(), 'text/html');
  const diagrams = [...built.querySelectorAll('[data-diagram]')];
  document.querySelector('.markdown')?.replaceChildren(...diagrams);
  const errors = diagrams.flatMap((diagram, index) => {
    const found: string[] = [];
    for (const label of diagram.querySelectorAll('foreignObject p, text')) {
      const range = document.createRange();
      range.selectNodeContents(label);
      const text = range.getBoundingClientRect();
      const shape = label.matches('.noteText, .actor')
        ? label.parentElement?.querySelector('rect')
        : label.closest('foreignObject');
      for (const frame of [shape, label.closest('svg')]) {
        const box = frame?.getBoundingClientRect() ?? text;
        const excessPx = Math.max(
          box.left - text.left,
          text.right - box.right,
          box.top - text.top,
          text.bottom - box.bottom,
        );
        if (excessPx > TOLERANCE_PX) found.push(`"${label.textContent}" is ${excessPx.toFixed(1)} px outside its box`);
      }
    }
    for (const arrow of diagram.querySelectorAll<SVGPathElement>('path[data-edge]')) {
      if (arrow.getTotalLength() === 0) found.push(`the arrow ${arrow.dataset.id} has no length`);
    }
    return found.map((error) => `${url}, diagram ${index + 1}: ${error}`);
  });
  return { count: diagrams.length, errors };
}

describeSite('diagrams', (site) => {
  test('every label fits its box, and every arrow is drawn', async () => {
    await site.visit('/chapters/05-jute', {}, async (page) => {
      for (const { url, file: source } of chapters.flatMap(({ pages }) => pages)) {
        const { count, errors } = await page.evaluate(drawingErrors, `../..${url}/`);
        expect(count, source).toBe(readFileSync(join(project, source), 'utf8').split('```mermaid').length - 1);
        expect.soft(errors, 'Break the label with <br/>, or correct site/plugins/diagrams/measure.mjs').toEqual([]);
      }
    });
  });

  test('highlighting a search result leaves the labels alone', async () => {
    await site.visit('/chapters/09-session-creation/?_highlight=server', {}, async (page) => {
      await page.locator('article mark').first().waitFor();
      expect(await page.locator('[data-diagram] text', { hasText: 'server' }).count()).toBeGreaterThan(0);
      expect(await page.locator('[data-diagram] svg mark').count()).toBe(0);
    });
  });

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
