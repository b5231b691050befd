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

const LESSON = '/chapters/17-leader/';
const PAGE = `${LESSON}tour/`;
const LAPTOP = { width: 1366, height: 768 };
const PHONE = { width: 375, height: 667 };
const OTHER_CONTENT = ['.markdown > :not([data-tour], [data-lesson-step])'];

const { steps } = loadTrace('write');
const commit = steps.find(({ apache }) => apache?.stack[0].name === 'Leader.tryToCommit');
const COMMIT_ID = `#write-${commit?.number}`;
/** Where these peers are, the build had Maven. */
const hasJava = peersAreRequired() || peers.curator.isInstalled();

const read = (file: string): string => readFileSync(join(testBuildDirectory, file), 'utf8');
const stopIn = (step: Locator, side: string): Locator => step.locator(`[data-side="${side}"] [aria-current]`);
const dialogOf = (page: Page): Locator => page.getByRole('dialog');
const mapOf = (page: Page, name: string): Locator => page.locator(`[data-map="${name}"]`);
const currentIn = (map: Locator): Promise<string[]> => map.locator('[aria-current] text').allTextContents();
const boxOf = (element: Locator): Promise<DOMRect> => element.evaluate((each) => each.getBoundingClientRect().toJSON());
const requestsOf = (page: Page): Promise<string[]> =>
  page.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name));
const codeRequestsOf = async (page: Page): Promise<string[]> =>
  (await requestsOf(page)).filter((url) => /data\/(apache|traces)\//.test(url));

/** Waits until the map marks exactly these steps. */
async function waitForCurrent(map: Locator, ...numbers: readonly string[]): Promise<void> {
  await map.locator(`[aria-current][href$="-${numbers[0]}"]`).waitFor();
  expect(await currentIn(map)).toEqual(numbers);
}

describeSite('the map of threads', (site) => {
  test.each([LAPTOP, PHONE])('stays above the current step, and marks it, at $width pixels', async (viewport) => {
    await site.visit(`${PAGE}#write-9`, { viewport }, async (page) => {
      const map = mapOf(page, 'write');
      const expectAbove = async (...numbers: readonly string[]): Promise<void> => {
        const step = page.locator(`#write-${numbers[0]}`);
        await step.locator('[data-side="Apache"]').waitFor();
        await waitForCurrent(map, ...numbers);
        const { top, bottom } = await boxOf(map);
        expect(top).toBe((await boxOf(page.locator('.navbar'))).bottom);
        expect((await boxOf(step)).top).toBeGreaterThanOrEqual(bottom);
        expect((await boxOf(step)).top).toBeLessThan(viewport.height / 3);
      };
      await expectAbove('8', '9');
      expect(await page.locator('#write-8').textContent()).toMatch(/^8–9The follower .* The other .*zoo1 and zoo2/);
      await page.keyboard.press('ArrowRight');
      await expectAbove('10');
      await map.locator('[href="#write-18"]').click();
      await expectAbove('18');
      await page.locator('#write-4').evaluate((step) => step.scrollIntoView());
      await expectAbove('4');
    });
  });

  test('is that of the tour in view', async () => {
    await site.visit('/chapters/16-leader-follower-sync/tour/#trunc-3', { viewport: LAPTOP }, async (page) => {
      await waitForCurrent(mapOf(page, 'trunc'), '3');
      expect((await boxOf(mapOf(page, 'diff'))).bottom).toBeLessThan(0);
      expect((await boxOf(mapOf(page, 'trunc'))).top).toBeGreaterThan(0);
      expect((await boxOf(mapOf(page, 'snap'))).top).toBeGreaterThan(LAPTOP.height);
    });
  });
});

describeSite('a lesson', (site) => {
  const commitStepOf = (page: Page): Locator => page.locator('[data-lesson-step]', { hasText: 'Proposals.processAck' });

  test.each([LAPTOP, PHONE])(
    "opens on our function, and has Apache's in its place at $width pixels",
    async (viewport) => {
      await site.visit(LESSON, { viewport }, async (page) => {
        const step = commitStepOf(page);
        await step.scrollIntoViewIfNeeded();
        const text = await boxOf(page.locator('.markdown > p').first());
        const ours = step.locator('pre:visible');
        expect(await ours.innerText()).toMatch(/^processAck\(.*this\.commit\(oldest\).*\}\s*$/s);
        expect((await boxOf(ours)).width).toBeGreaterThan(text.width - 5);
        expect(await codeRequestsOf(page)).toEqual([]);
        expect(await page.locator(COMMIT_ID).count()).toBe(0);

        await step.getByRole('tab', { name: "Apache's code" }).click();
        const apaches = step.locator('[data-side="Apache"]');
        await apaches.getByText('Commits stay in zxid order').waitFor();
        expect((await boxOf(apaches)).width).toBeGreaterThan(text.width - 5);
        expect(await step.innerText()).not.toContain('this.commit(');
        expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(viewport.width);
        expect(await accessibilityProblems(page, OTHER_CONTENT)).toEqual([]);
        await step.getByRole('link', { name: 'in the tour' }).click();
        await page.locator(`${COMMIT_ID}[data-open]`).waitFor();
      });
    },
  );

  test("prints our function and the notes on Apache's, and hides the answer there too", async () => {
    await site.visit(LESSON, {}, async (page) => {
      const step = commitStepOf(page);
      await page.emulateMedia({ media: 'print' });
      expect(await step.innerText()).toMatch(/this\.commit\(.*Commits stay in zxid order/s);
      await page.emulateMedia({ media: null });
      await page.getByLabel('hide the answers').check();
      await step.getByText('You write this in lab').waitFor();
      expect(await step.textContent()).not.toContain('this.commit(');
      await step.getByRole('button', { name: 'Show the answer' }).click();
      await step.locator('pre', { hasText: 'this.commit(' }).waitFor();
    });
  });

  test.each([
    ['/chapters/05-jute/', false],
    [LESSON, true],
  ])('has the scripts of a tour only if it shows a step: %s', async (path, hasStep) => {
    await site.visit(path, {}, async (page) => {
      const files = (await requestsOf(page)).flatMap((url) => /assets\/js\/.*/.exec(url) ?? []);
      expect(files.some((file) => read(file).includes('The code is loading'))).toBe(hasStep);
    });
  });
});

describeSite('a tour', (site) => {
  test('has every step in its HTML and in the search index', () => {
    const html = read(`${PAGE}index.html`);
    for (const { number } of steps) expect(html).toMatch(new RegExp(` id="?write-${number}\\b`));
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
    test('loads it only when it is shown, and shows both stops of each step on a laptop, by keyboard', async () => {
      await site.visit(PAGE, { viewport: LAPTOP }, async (page) => {
        expect(await codeRequestsOf(page)).toEqual([]);
        await page.locator('[data-trace] a[href="#write-1"]').press('Enter');
        for (const { number, apache } of steps.filter(({ number }) => number !== '9')) {
          const step = page.locator(`#write-${number}`);
          expect(await stopIn(step, 'Apache').getAttribute('data-line')).toBe(String(apache?.stack[0].line));
          for (const side of ['Apache', 'Zoowalk']) {
            const { bottom, right } = await boxOf(stopIn(step, side));
            expect(bottom, `the stop of step ${number} in ${side}`).toBeLessThanOrEqual(LAPTOP.height);
            expect(right).toBeLessThanOrEqual(LAPTOP.width);
          }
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
