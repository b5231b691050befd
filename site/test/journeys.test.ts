/** Tests what a reader meets on a slow network, in two tabs, with a full storage, and when they return. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { describeSite, findSimulation, pageReady } from './browser.js';

const EDITOR = '/labs/00-introduction/editor/';
const LINE = '// the quick brown fox jumps over the lazy dog';

const firstLine = (page: Page) => page.locator('.cm-line').first().textContent();

async function typeAtTop(page: Page, text: string): Promise<void> {
  await page.locator('.cm-content').press('ControlOrMeta+Home');
  await page.keyboard.type(`${text}\n`);
}

describeSite('a reader', (site) => {
  test('loses nothing to a slow second tab, which follows', async () => {
    await site.visit(EDITOR, {}, async (page) => {
      await using slow = await page.context().newPage();
      await slow.goto(page.url());
      await slow.locator('.cm-content').waitFor();
      await slow.evaluate(() => {
        Storage.prototype.setItem = () => {
          document.title = 'has written';
        };
      });
      await (await page.context().newCDPSession(slow)).send('Emulation.setCPUThrottlingRate', { rate: 10 });
      await typeAtTop(page, LINE);
      await expect
        .poll(async () => (await firstLine(slow)) === LINE || (await slow.title()) === 'has written')
        .toBe(true);
      expect(await slow.title()).not.toBe('has written');
      await page.reload();
      expect(await firstLine(page)).toBe(LINE);
    });
  });

  test('with a full storage keeps their text on the site, and is asked before a reload', async () => {
    await site.visit(EDITOR, {}, async (page) => {
      await page.evaluate(() => {
        for (let size = 1 << 22, key = 0; size >= 1; key++) {
          try {
            localStorage.setItem(String(key), 'x'.repeat(size));
          } catch {
            size >>= 1;
          }
        }
      });
      await typeAtTop(page, LINE);
      await page.getByText('This browser cannot save your work.').waitFor();
      await page.getByRole('link', { name: 'the task' }).click();
      await page.getByRole('link', { name: 'Do this lab in your browser' }).click();
      expect(await firstLine(page)).toBe(LINE);
      const [dialog] = await Promise.all([
        page.waitForEvent('dialog'),
        page.evaluate(() => void setTimeout(() => location.reload())),
      ]);
      expect(dialog.type()).toBe('beforeunload');
      await dialog.dismiss();

      await page.evaluate(() => localStorage.clear());
      await typeAtTop(page, '//');
      await page.getByText('Your work is saved').waitFor();
    });
  });

  test('finds the hints and the step that were stored with the file', async () => {
    await site.visit('/labs/33-outlook/editor/', {}, async (page) => {
      const work = { source: LINE, hints: { 'step-4': 1 }, place: { step: 4, gap: 'step-4' } };
      await page.evaluate((json) => localStorage.setItem('zoowalk.lab.33-outlook', json), JSON.stringify(work));
      await page.reload();
      await page.locator('[data-gap="step-5"]').getByRole('button').click();
      await typeAtTop(page, '//');
      await page.reload();
      await page.getByText('Continue with the page of step 4.').waitFor();
      expect(await page.locator('[data-gap] ol > li').count()).toBe(2);

      await page.evaluate(() => localStorage.setItem('zoowalk.finished', 'evening,lab 00'));
      for (const path of ['..', '../..']) {
        await page.goto(new URL(path, page.url()).href);
        await page.getByText(/^Continue.* Step 4: A follower is ahead/).waitFor();
      }
    });
  });

  test('returns to their page of the evening, from the landing page or the first page', async () => {
    await site.visit('/one-evening/sessions/', {}, async (page) => {
      await page.getByRole('navigation', { name: 'Pages of the evening' }).getByRole('link').first().click();
      const link = page.getByRole('link', { name: /^Continue/ });
      expect(await link.getAttribute('href')).toMatch(/\/one-evening\/sessions\/$/);
      await page.goto(page.url().replace('one-evening/', ''));
      await pageReady(page);
      expect(await link.getAttribute('href')).toMatch(/\/one-evening\/sessions\/$/);
    });
  });

  test('keeps the focus beside a button that goes away or is disabled', async () => {
    await site.visit('/playground/?run=five-peers&seed=7&step=30', {}, async (page) => {
      await page.getByText('Inject a fault').click();
      const healAll = page.getByRole('button', { name: 'Heal all' });
      await page.getByRole('button', { name: 'Partition' }).first().press('Enter');
      await page.getByRole('button', { name: 'Heal', exact: true }).waitFor();
      await healAll.press('Enter');
      await healAll.and(page.locator(':disabled')).waitFor();
      expect(await page.locator(':focus:not(:disabled)').allTextContents()).toEqual([
        expect.stringContaining('Heal all'),
      ]);

      const undo = page.getByRole('button', { name: 'Undo everything' });
      await undo.press('Enter');
      await undo.waitFor({ state: 'detached' });
      expect(await page.locator(':focus').allTextContents()).toEqual([expect.stringMatching(/^Copy a link/)]);
    });
  });

  // The last test, because the fake clock stays installed.
  test('who steps through a story reaches the next page on a slow network, and Back shows the step', async () => {
    await site.visit('/one-evening/', {}, async (page) => {
      await page.clock.install();
      const story = await findSimulation(page, 'three-workers');
      await story.locator('[data-next]').click();
      await page.waitForURL(/story=1/);

      let release = () => {};
      const released = new Promise<void>((resolve) => (release = resolve));
      await page.route('**/*.js', (route) => released.then(() => route.continue()));
      await page.locator('.pagination-nav__link--next').dispatchEvent('click');
      await story.locator('[data-next]').click();
      await page.clock.runFor(2000);
      release();
      await page.getByRole('heading', { level: 1, name: /Znodes|Playground/ }).waitFor();
      expect(page.url()).toMatch(/\/one-evening\/znodes\/$/);

      await page.goBack();
      await story.getByText(/^2 of \d+$/).waitFor();
    });
  });
});
