/** Tests the player that tells a simulation as a story. */
import type { Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { accessibilityProblems, describeSite, findSimulation, pageReady } from './browser.js';

const CHAPTER = '/chapters/29-zab/';
const LINK = `${CHAPTER}?run=leader-failover&seed=7&story=`;
const SMALL_PHONE = { width: 375, height: 667 };

const panelOf = (page: Page): Locator => page.locator('[data-scenario="leader-failover"]');
const button = (scope: Locator, name: string): Locator => scope.getByRole('button', { name, exact: true });

async function positionOf(panel: Locator): Promise<{ step: number; count: number }> {
  const [step = 0, count = 0] = (await panel.locator('[data-story-step]').innerText()).split(' of ').map(Number);
  return { step, count };
}

/** The position, the caption, and the picture in words. */
const contentOf = (panel: Locator): Promise<unknown[]> =>
  Promise.all([
    positionOf(panel),
    panel.locator('[data-caption]').textContent(),
    panel.locator('[data-picture] [role="img"]').getAttribute('aria-label'),
  ]);

describeSite('a story', (site) => {
  test('opens on its question, and the keyboard steps to its answer', async () => {
    await site.visit(CHAPTER, { allowMotion: true }, async (page) => {
      const panel = await findSimulation(page, 'leader-failover');
      const kind = (): Promise<string | null> => panel.locator('[data-caption]').getAttribute('data-caption');
      expect(await kind()).toBe('question');
      await button(panel, 'Next').press('Enter');
      await page.keyboard.press('ArrowRight');
      expect((await positionOf(panel)).step).toBe(3);
      await page.keyboard.press('ArrowLeft');
      expect((await positionOf(panel)).step).toBe(2);
      await page.keyboard.press('End');
      expect(await kind()).toBe('ending');
      await page.keyboard.press('Home');
      expect(await kind()).toBe('question');
    });
  });

  test.each([
    ['the options that its page selects', '', 'the latest leader does not have it'],
    ['the defaults from a link without options', '?run=earlier-term&seed=1&story=0', 'it has survived'],
  ])('opens with %s', async (_, query, ending) => {
    await site.visit(`/chapters/33-outlook/${query}`, {}, async (page) => {
      const panel = await findSimulation(page, 'earlier-term');
      await button(panel, 'Next').press('End');
      expect(await panel.locator('[data-caption="ending"]').textContent()).toContain(ending);
    });
  });

  test('plays on by itself, and stops at its end', async () => {
    await site.visit(`${LINK}999`, {}, async (page) => {
      const panel = panelOf(page);
      await button(panel, 'Back').click();
      await button(panel, 'Back').click();
      await button(panel, 'Play').click();
      await panel.locator('[data-caption="ending"]').waitFor();
      await button(panel, 'Replay').waitFor();
    });
  });

  test("has its picture, caption and controls on a small phone's screen, and its buttons never move", async () => {
    await site.visit(`${LINK}0`, { viewport: SMALL_PHONE }, async (page) => {
      const panel = panelOf(page);
      const { count } = await positionOf(panel);
      const measure = (): Promise<{ top: number; bottom: number; fontPx: number }> =>
        panel.evaluate((element) => {
          const find = (selector: string): Element => element.querySelector(selector) as Element;
          const navbar = document.querySelector('.navbar') as Element;
          return {
            top: find('[data-picture]').getBoundingClientRect().top - navbar.getBoundingClientRect().bottom,
            bottom: find('[data-next]').getBoundingClientRect().bottom,
            fontPx: Number.parseFloat(getComputedStyle(find('[data-card]')).fontSize),
          };
        });
      const first = await measure();
      expect(first.top, 'the picture is below the navbar').toBeGreaterThanOrEqual(0);
      expect(first.bottom, 'the buttons are on the screen').toBeLessThanOrEqual(SMALL_PHONE.height);
      expect(first.fontPx, "the picture's text is readable").toBeGreaterThanOrEqual(11);
      for (let step = 2; step <= count; step++) {
        await button(panel, 'Next').click();
        expect(await measure(), `step ${step}`).toEqual(first);
      }
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(SMALL_PHONE.width);
    });
  });

  test("has the picture, caption and controls of its packets on a small phone's screen too", async () => {
    await site.visit(`${CHAPTER}?run=leader-failover&seed=7&step=12`, { viewport: SMALL_PHONE }, async (page) => {
      const picture = await panelOf(page).locator('[data-picture]').boundingBox();
      const controls = await button(panelOf(page), 'Step forward').boundingBox();
      const navbar = await page.locator('.navbar').boundingBox();
      if (picture === null || controls === null || navbar === null) throw new Error('a part is not visible');
      expect(controls.y + controls.height - picture.y).toBeLessThanOrEqual(SMALL_PHONE.height - navbar.height);
    });
  });

  test('shows what follows a fault, and the copied link opens the same step', async () => {
    await site.visit(`${LINK}1`, {}, async (page) => {
      const panel = panelOf(page);
      await panel.getByText('Inject a fault').click();
      await button(panel.getByRole('group', { name: 'zoo2' }), 'Power off').click();
      await panel.locator('[data-card="zoo2"]', { hasText: 'down' }).waitFor();
      await button(panel, 'Next').click();
      const content = await contentOf(panel);
      await button(panel, 'Copy a link to this step').click();
      await page.waitForURL(/story=\d+&actions=/);
      await page.reload();
      await pageReady(page);
      expect(await contentOf(panel)).toEqual(content);
    });
  });

  test('expands a step into its packets and their code, and is accessible in dark mode', async () => {
    await site.visit(`${LINK}1`, { dark: true }, async (page) => {
      const panel = panelOf(page);
      await panel.getByText('Inject a fault').click();
      await panel.getByText('Packets and code').click();
      const packets = panel.locator('[data-step-packets]');
      await packets.locator('pre').waitFor();
      expect(await packets.getByRole('region').textContent()).not.toContain('PROPOSAL');
      await button(panel, 'Next').click();
      await packets.locator('summary', { hasText: 'PendingTxns.propose' }).waitFor();
      expect(await packets.getByRole('region').textContent()).toMatch(/^(?!.*REQUEST).*PROPOSAL/);
      await packets.locator('pre', { hasText: 'propose(' }).waitFor();
      expect(await accessibilityProblems(page)).toEqual([]);
    });
  });

  test('in free play, tells what the reader does', async () => {
    await site.visit('/playground/?run=three-servers&seed=7', {}, async (page) => {
      const panel = page.locator('[data-scenario="three-servers"]');
      await panel.getByRole('button', { name: 'Cut the link between zoo1 and zoo3' }).press('Enter');
      await panel.getByRole('button', { name: 'Heal the link between zoo1 and zoo3' }).waitFor({ state: 'attached' });
      expect((await positionOf(panel)).step).toBeGreaterThan(1);
    });
  });
});
