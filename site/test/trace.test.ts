/** Tests the tours of Apache's source in the built site. trace-page.test.ts tests what needs no browser. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Locator, Page } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { peers, peersAreRequired } from '../../tests/peers/peers.node.js';
import { loadTrace } from '../../traces/catalog.node.js';
import { HOW_TO_GET_JAVA } from '../src/components/apache/format';
import { HIDE_ANSWERS_KEY } from '../src/hide-answers';
import { accessibilityProblems, describeSite, pageReady } from './browser.js';

const PAGE = '/chapters/17-leader/';
const LAPTOP = { width: 1366, height: 768 };
const PHONE = { width: 375, height: 667 };
const OTHER_CONTENT = ['.markdown > :not([data-steps], [data-trace])'];

const { steps } = loadTrace('write');
const commit = steps.find(({ apache }) => apache?.stack[0].name === 'Leader.tryToCommit');
const COMMIT_ID = `#write-${commit?.number}`;
/** Where these peers are, the build had Maven. */
const hasJava = peersAreRequired() || peers.curator.isInstalled();

const stopIn = (step: Locator, side: string): Locator => step.locator(`[data-side="${side}"] [aria-current]`);
const dialogOf = (page: Page): Locator => page.getByRole('dialog');

describeSite('a tour', (site) => {
  test('has every step in its HTML and in the search index', () => {
    const read = (file: string): string => readFileSync(join(testBuildDirectory, file), 'utf8');
    const html = read(`${PAGE}index.html`);
    for (const { number } of steps) expect(html).toMatch(new RegExp(`<li id="?write-${number}\\b`));
    for (const text of [html, read('search-index.json')]) expect(text).toContain('cannot both commit the proposal');
  });

  test('hides a lab answer until the reader asks for it', async () => {
    await site.visit(PAGE + COMMIT_ID, {}, async (page) => {
      const step = page.locator(COMMIT_ID);
      expect(await stopIn(step, 'Zoowalk').textContent()).toMatch(/this\.commit\(.*oldest\.zxid = 0x100000003/);
      await page.evaluate((key) => localStorage.setItem(key, 'true'), HIDE_ANSWERS_KEY);
      await page.reload();
      await pageReady(page);
      await step.getByText('You write this in lab').waitFor();
      expect(await stopIn(step, 'Zoowalk').count()).toBe(0);
      await step.getByRole('button', { name: 'Show the answer' }).click();
      await stopIn(step, 'Zoowalk').waitFor();
    });
  });

  test('without the Java, has links and values, and says how to get it', async () => {
    await site.visit(PAGE, {}, async (page) => {
      const body = gzipSync(JSON.stringify({ isComplete: false, paths: [], names: {} }));
      await page.route('**/data/apache/index.json.gz', (route) => route.fulfill({ body }), { times: 1 });
      await page.locator(`[data-trace] a[href="${COMMIT_ID}"]`).click();
      const side = page.locator(`${COMMIT_ID} [data-side="Apache"]`);
      expect(await side.textContent()).toContain(HOW_TO_GET_JAVA);
      expect(await side.textContent()).toContain('zxid = 0x100000003');
      expect(await side.getByRole('link', { name: 'GitHub' }).getAttribute('href')).toBe(commit?.apache?.stack[0].url);
    });
  });

  describe.runIf(hasJava)('with the Java, which needs npm run setup:peers', () => {
    test('loads it only when it is shown, and fits each step on a laptop, by keyboard', async () => {
      await site.visit(PAGE, { viewport: LAPTOP }, async (page) => {
        const requested = await page.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name));
        expect(requested.filter((url) => /data\/(apache|traces)\//.test(url))).toEqual([]);
        await page.locator('[data-trace] a[href="#write-1"]').press('Enter');
        for (const { number, apache } of steps) {
          const step = page.locator(`#write-${number}`);
          expect(await stopIn(step, 'Apache').getAttribute('data-line')).toBe(String(apache?.stack[0].line));
          await stopIn(step, 'Zoowalk').waitFor();
          const { x = 0, y = 0, width = 0, height = 0 } = (await step.boundingBox()) ?? {};
          expect(y + height, `the bottom of step ${number}`).toBeLessThanOrEqual(LAPTOP.height);
          expect(x + width).toBeLessThanOrEqual(LAPTOP.width);
          const isLastOfGroup = (await step.locator('[data-go="next"]').textContent()) === 'Read on';
          await page.keyboard.press('ArrowRight');
          const next = steps[steps.findIndex((each) => each.number === number) + 1];
          if (!isLastOfGroup || next === undefined) continue;
          expect(await page.evaluate(() => document.activeElement?.matches('[data-steps] + p'))).toBe(true);
          await page.locator(`[data-trace] a[href="#write-${next.number}"]`).press('Enter');
        }
      });
    });

    test('has tabs on a phone, unfolds lines, and is accessible in dark mode', async () => {
      await site.visit(PAGE + COMMIT_ID, { viewport: PHONE, dark: true }, async (page) => {
        const step = page.locator(COMMIT_ID);
        await stopIn(step, 'Apache').waitFor();
        const count = await step.locator('[data-line]').count();
        await step.getByRole('button', { expanded: false }).first().click();
        expect(await step.locator('[data-line]').count()).toBeGreaterThan(count);
        expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
        expect(await accessibilityProblems(page, OTHER_CONTENT)).toEqual([]);
        await step.getByRole('tab', { name: 'Apache' }).press('ArrowRight');
        await stopIn(step, 'Zoowalk').waitFor();
        expect(await stopIn(step, 'Apache').count()).toBe(0);
      });
    });

    test("opens a name in the text in place, with Apache's license, and leads to ours and back", async () => {
      await site.visit(PAGE, {}, async (page) => {
        const link = page.locator('a', { hasText: 'Leader.processSync' });
        await link.press('Enter');
        const named = dialogOf(page).locator('[data-named]');
        expect(await named.textContent()).toContain('processSync');
        const license = (await dialogOf(page).getByRole('link', { name: 'license' }).getAttribute('href')) ?? '';
        expect(await (await page.request.get(new URL(license, page.url()).href)).text()).toContain('Apache License');
        await page.keyboard.press('Escape');
        await page.locator('dialog').waitFor({ state: 'detached' });
        expect(await link.evaluate((element) => element === document.activeElement)).toBe(true);

        // The file has been downloaded, so this time it is drawn before the dialog opens.
        await link.click();
        await expect.poll(async () => (await named.boundingBox())?.y).toBeLessThan(500);
        await dialogOf(page)
          .locator('[data-counterparts]')
          .getByRole('link', { name: 'leader.ts', exact: true })
          .click();
        await page
          .locator('main', { has: page.locator('#L1') })
          .locator('[data-apache-name="server.quorum.Leader"]')
          .click();
        expect(await named.textContent()).toMatch(/\bclass Leader\b/);
      });
    });
  });
});
