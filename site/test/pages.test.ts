/** Tests every kind of page for accessibility and layout, on wide and narrow screens and in light and dark mode. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { isExhaustive } from '../../chapters/testing/harness/test-seed.node.js';
import { repositoryUrl } from '../repository.js';
import { accessibilityProblems, describeSite, NARROW, pageReady, revealPredictions, WIDE } from './browser.js';

const PAGES = [
  '/',
  '/chapters/00-introduction',
  '/chapters/06-network-protocol',
  '/chapters/29-zab',
  '/chapters/06-network-protocol/facts',
  '/labs',
  '/use-it-in-your-tests',
  '/client',
  '/shell',
  '/recipes',
  '/api',
  '/api/zoowalk',
  '/api/zoowalk/locks',
  '/api/06-network-protocol/framing',
  ...(repositoryUrl === null ? ['/source/chapters/06-network-protocol/framing.ts'] : []),
  '/playground',
  '/famous-bugs',
  '/chapters/21-distributed-lock',
  '/ours-and-apaches',
  '/glossary',
  '/search?q=session',
];

/** A simulation starts only when it comes near the viewport, and some are in the explanation of a prediction. */
async function startSimulations(page: Page): Promise<void> {
  await revealPredictions(page);
  for (const container of await page.locator('[class*="simulation_"]').all()) {
    await container.evaluate((element) => element.scrollIntoView());
    await container.locator('[data-scenario]').waitFor();
  }
  await page.evaluate(() => window.scrollTo(0, 0));
}

/** The stylesheet changes first; React then recolors the code together with the logo, and Mermaid redraws last. */
async function switchToDark(page: Page): Promise<void> {
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.locator('html[data-theme="dark"] .navbar__logo img[src*="logo-dark"]').waitFor();
  await pageReady(page);
}

/** React reacts to a resize some time after the stylesheet does. */
async function switchToPhone(page: Page): Promise<void> {
  await page.setViewportSize(NARROW);
  await page.locator('.navbar__toggle').waitFor();
  await page.locator('.navbar-sidebar').waitFor({ state: 'attached' });
}

/**
 * Waits for components that measure themselves: tables and sequence diagrams. The first frame notifies their resize
 * observers, the background task runs after React has rendered the result, and that may have loaded a font.
 */
async function layoutSettled(page: Page): Promise<void> {
  await page.evaluate(async () => {
    await new Promise((resolve) => requestAnimationFrame(resolve));
    await scheduler.postTask(() => {}, { priority: 'background' });
    await document.fonts.ready;
  });
}

/** Returns the code blocks that overflow horizontally. */
const overflowingCodeBlocks = (page: Page): Promise<(string | null)[]> =>
  page
    .locator('main pre')
    .evaluateAll((blocks) =>
      blocks.filter((one) => one.scrollWidth > one.clientWidth).map(({ textContent }) => textContent),
    );

describeSite('every kind of page', (site) => {
  for (const path of PAGES) {
    test(`${path} is accessible in light mode, in dark mode and on a phone`, async () => {
      await site.visit(path, { viewport: WIDE }, async (page) => {
        if (path.startsWith('/search')) await page.getByText(/\d+ documents found/).waitFor();
        await startSimulations(page);
        await layoutSettled(page);
        expect.soft(await accessibilityProblems(page), 'light').toEqual([]);
        expect.soft(await overflowingCodeBlocks(page), 'code').toEqual([]);

        await switchToDark(page);
        await layoutSettled(page);
        // The article is the same on the phone, where it is checked in dark mode.
        expect.soft(await accessibilityProblems(page, isExhaustive ? [] : ['article']), 'dark').toEqual([]);

        await switchToPhone(page);
        await layoutSettled(page);
        const widths = () => [document.documentElement.scrollWidth, document.documentElement.clientWidth] as const;
        const [contentPx, windowPx] = await page.evaluate(widths);
        expect.soft(contentPx, 'wider than the phone').toBeLessThanOrEqual(windowPx);
        expect.soft(await overflowingCodeBlocks(page), 'code on a phone').toEqual([]);
        expect.soft(await accessibilityProblems(page), 'on a phone').toEqual([]);
      });
    });
  }
});
