/** Tests the site in Chromium at every width, and with the settings and devices that change how a page behaves. */
import { readFileSync } from 'node:fs';
import type { Locator, Page } from 'playwright-core';
import { globSync } from 'tinyglobby';
import { expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace } from '../../../labs/runner/project.node.js';
import { readWrongAnswers } from '../../../labs/runner/verify/known-answers.node.js';
import { testBuildDirectory } from '../../../scripts/site/test-build.node.js';
import sitePackage from '../../package.json';
import { describeSite, NARROW, pageReady } from '../browser.js';

const EDITOR = '/labs/00-introduction/editor/';

/** Every 20 pixels, and both sides of the layout's breakpoints. */
const WIDTHS = [...Array.from({ length: 57 }, (_, index) => 320 + 20 * index), 375, 601, 996, 997, 1024];

const button = (page: Page, name: string | RegExp): Locator => page.getByRole('button', { name, exact: true });

describeSite('at every width', (site) => {
  const longestStep = { 'zoowalk.route': 'week', 'zoowalk.finished': '00,lab 00' };

  test.each([
    ['the landing page', '/', '[data-kill]', {}],
    ["a returning reader's landing page", '/', 'text=Continue:', longestStep],
    ['a lesson', '/chapters/17-leader/', '[data-figure]', {}],
    ['a story', '/stories/two-leaders/', '[data-next]', {}],
    ['the editor', EDITOR, '.cm-content', {}],
  ])('%s fits, and cuts off no button or link', async (_, path, ready, stored) => {
    await site.visit(path, {}, async (page) => {
      await page.evaluate((items) => void Object.assign(localStorage, items), stored);
      await page.reload();
      await pageReady(page);
      await page.locator(ready).first().waitFor();
      for (const width of WIDTHS) {
        await page.setViewportSize({ width, height: 800 });
        const problems = await page.evaluate(async () => {
          for (let frame = 0; frame < 2; frame++) await new Promise(requestAnimationFrame);
          const controls = document.querySelectorAll('html, main :is(a, button), main :is(a, button) > span');
          return [...controls]
            .filter((element) => element.clientWidth > 1 && element.scrollWidth > element.clientWidth + 1)
            .map((element) => `${element.tagName} ${element.textContent.slice(0, 40)}`);
        });
        expect.soft(problems, `${width} px`).toEqual([]);
      }
    });
  });
});

/**
 * Does what Chrome's translation does: it replaces each text node by an element. React then fails to remove that node, or
 * changes its text in vain, which this reports as an error.
 */
const translate = (page: Page): Promise<void> =>
  page.evaluate(() => {
    const stale = new MutationObserver((records) =>
      console.error(`stale: ${records.map(({ target }) => target.textContent)}`),
    );
    const replaceTexts = (): void => {
      const walker = document.createTreeWalker(document.querySelector('main') as Element, NodeFilter.SHOW_TEXT);
      const texts: Text[] = [];
      while (walker.nextNode()) texts.push(walker.currentNode as Text);
      for (const text of texts) {
        const parent = text.parentElement as Element;
        if (parent.closest('font, code, svg, select, [translate="no"]') || !/[a-z]/i.test(parent.textContent)) continue;
        text.replaceWith(Object.assign(document.createElement('font'), { textContent: text.data }));
        stale.observe(text, { characterData: true });
      }
    };
    replaceTexts();
    new MutationObserver(replaceTexts).observe(document.body, { childList: true, subtree: true });
  });

describeSite('a translated page', (site) => {
  async function stepThrough(page: Page, player: Locator, stepCount: number): Promise<void> {
    await player.evaluate((element) => {
      for (const details of element.querySelectorAll('details')) details.open = true;
    });
    const slider = player.getByRole('slider');
    const [first, last] = [Number(await slider.getAttribute('min')), Number(await slider.getAttribute('max'))];
    const tabs = await player.getByRole('tab').all();
    for (const tab of tabs.length > 0 ? tabs : [player]) {
      await tab.click();
      for (let step = 0; step <= stepCount; step++)
        await slider.fill(String(first + Math.round((step / stepCount) * (last - first))));
    }
    await page.getByText(`step ${last} of ${last}`).waitFor();
  }

  test.each([
    'latest-history',
    'divergent-history',
    'lock-moves',
    'session-expires-takes-ephemerals',
    'fragmented-frames',
    'atomic-commit',
  ])('follows the story and the packets of %s', async (scenario) => {
    await site.visit(`/playground/?run=${scenario}&seed=5`, {}, async (page) => {
      await page.locator('[data-story-step]').waitFor();
      await translate(page);
      const next = page.locator('[data-next][aria-disabled="false"]');
      while ((await next.count()) > 0) await next.click();
      expect(await page.locator('[data-story-step]').textContent()).toMatch(/^(\d+) of \1$/);
      await button(page, 'Packets').click();
      await page.getByRole('slider').waitFor();
      await stepThrough(page, page.locator('[data-scenario]'), 20);
    });
  });

  test("follows the shells' guide to its end, and leaves their transcripts alone", async () => {
    await site.visit('/one-evening/watches/', {}, async (page) => {
      await page.locator('[data-shells]').scrollIntoViewIfNeeded();
      await translate(page);
      for (const step of [1, 2, 3, 4]) {
        await page.getByText(`Step ${step} of 4.`).waitFor();
        await button(page, 'Do it').click();
      }
      await button(page, 'Do it').waitFor({ state: 'detached' });
      expect(await page.getByRole('log').locator('font').count()).toBe(0);
    });
  });

  test("follows a lab's results and its player", async () => {
    const answers = readWrongAnswers(projectWorkspace, findLab(await loadLabs(), '00'));
    const wrongAnswer = answers.find(({ caughtBy }) => caughtBy.startsWith('s'));
    if (wrongAnswer === undefined) throw new Error('the wrong answer is missing');
    await site.visit(EDITOR, {}, async (page) => {
      await translate(page);
      await button(page, 'Run the checks').click();
      await page.locator('[data-results="finished"]').waitFor();
      await page.locator('.cm-content').press('ControlOrMeta+a');
      await page.keyboard.insertText(wrongAnswer.text);
      await button(page, 'Run the checks').click();
      await button(page, 'Watch this run').click();
      await page.getByRole('slider').waitFor();
      await stepThrough(page, page.locator('[data-player]'), 20);
    });
  });
});

describeSite("the browser's storage", (site) => {
  test.each([
    [EDITOR, 'I have finished this lab'],
    ['/routes/', 'Follow this route'],
    ['/chapters/02-watch/', 'hide the answers'],
  ])('if it is blocked, a checkbox on %s says so', async (path, label) => {
    await site.visit(path, {}, async (page) => {
      await page.evaluate(() => {
        Storage.prototype.setItem = () => {};
      });
      const messages: string[] = [];
      page.on('dialog', (dialog) => {
        messages.push(dialog.message());
        void dialog.dismiss();
      });
      await page.getByLabel(label).first().click();
      expect(messages).toEqual([expect.stringContaining('blocked')]);
    });
  });

  test.each([true, false])(
    'is asked to persist at the first edit, which recommends Download unless that is %s',
    async (isGranted) => {
      await site.visit(EDITOR, {}, async (page) => {
        await page.evaluate((answer) => {
          navigator.storage.persist = async () => {
            document.body.dataset.asked = '';
            return answer;
          };
        }, isGranted);
        await page.locator('.cm-content').pressSequentially('//');
        await page.locator('[data-asked]').waitFor();
        expect(await page.getByText('Download the file to keep it').count()).toBe(isGranted ? 0 : 1);
      });
    },
  );
});

describeSite('a field', (site) => {
  test("leaves the arrow keys to an input method's composition", async () => {
    await site.visit('/playground/', {}, async (page) => {
      const input = page.getByLabel('Command for w1');
      await input.fill('ls /');
      await input.press('Enter');
      await page.getByRole('log').getByText('[zookeeper]').waitFor();
      await input.fill('create /ni');
      await input.dispatchEvent('keydown', { key: 'ArrowUp', isComposing: true });
      expect(await input.inputValue()).toBe('create /ni');
      await input.dispatchEvent('keydown', { key: 'ArrowUp' });
      expect(await input.inputValue()).toBe('ls /');
    });
  });

  test.each([
    ['/playground/?run=quorum-write&seed=5&step=5', 'select:visible'],
    ['/playground/', '[data-playground] input'],
  ])('on %s is too large for iOS to zoom in on it', async (path, ready) => {
    await site.visit(path, { viewport: NARROW }, async (page) => {
      const session = await page.context().newCDPSession(page);
      await session.send('Emulation.setTouchEmulationEnabled', { enabled: true });
      await page.locator(ready).first().waitFor();
      const sizes = await page
        .locator('input, select')
        .evaluateAll((fields) => fields.map((field) => Number.parseFloat(getComputedStyle(field).fontSize)));
      await session.detach();
      expect(Math.min(...sizes)).toBeGreaterThanOrEqual(16);
    });
  });
});

describeSite('an older browser', (site) => {
  test.each([
    ['/', 'AbortSignal.any'],
    ['/api/zoowalk/locks/', 'AbortSignal.any'],
    ['/', 'Promise.withResolvers'],
  ])('is told the versions that the build is for, on %s without %s', async (path, feature) => {
    await site.visit(path, {}, async (page) => {
      const notice = page.getByRole('alert').filter({ hasText: 'too old' });
      expect(await notice.count()).toBe(0);
      await using _script = await page.addInitScript(`delete ${feature}`);
      await page.reload();
      await pageReady(page);
      const versionsIn = (text: unknown): string[] | undefined =>
        String(text)
          .match(/\d+(\.\d+)?/g)
          ?.toSorted();
      expect(versionsIn(await notice.textContent())).toEqual(versionsIn(sitePackage.browserslist.production));
    });
  });

  test('can parse the main script without knowing lookbehinds', () => {
    const [main = ''] = globSync('assets/js/main.*.js', { cwd: testBuildDirectory, absolute: true });
    expect(readFileSync(main, 'utf8').match(/.{20}\(\?<[=!].{20}/g)).toBeNull();
  });
});
