/** Tests the views of a simulation's state in the browser, and the links that share a run. */
import type { Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { accessibilityProblems, describeSite, NARROW, pageReady } from './browser.js';

const PLAYGROUND = '/playground/?run=three-servers&seed=7&step=0';

const panelOf = (page: Page): Locator => page.locator('[data-scenario="three-servers"]');

const marksOf = (panel: Locator, zxid: string): Promise<(string | null)[]> =>
  panel
    .locator(`[data-zxid="${zxid}"] [data-mark]`)
    .evaluateAll((cells) => cells.map((cell) => cell.getAttribute('data-mark')));

describeSite('the state of an ensemble', (site) => {
  test('a link to a frame opens the packets there, and the logs follow the slider', async () => {
    await site.visit('/chapters/16-leader-follower-sync/?run=divergent-history&seed=7&step=34', {}, async (page) => {
      const panel = page.locator('[data-scenario="divergent-history"]');
      expect(await panel.getByRole('slider', { name: 'Step' }).inputValue()).toBe('34');
      expect(await marksOf(panel, '100000004')).toEqual(['none', 'none', 'durable']);
      await panel.getByRole('slider', { name: 'Step' }).press('End');
      expect(await marksOf(panel, '100000004')).toEqual(['none', 'none', 'discarded']);
      const ending = await panel.locator('[data-caption]').textContent();
      await panel.getByRole('button', { name: 'Story' }).click();
      await panel.locator('[data-stage]').press('End');
      expect(await panel.locator('[data-caption="ending"]').textContent()).toContain(ending);
    });
  });

  test('a link is cut with the keyboard, and the address restores the run', async () => {
    await site.visit(PLAYGROUND, { viewport: NARROW, dark: true }, async (page) => {
      const panel = panelOf(page);
      const heal = panel.getByRole('button', { name: 'Heal the link between zoo1 and zoo3' });
      await panel.getByRole('button', { name: 'Cut the link between zoo1 and zoo3' }).press('Enter');
      await heal.waitFor({ state: 'attached' });
      await panel.getByRole('button', { name: 'Go to end' }).click();
      await panel.getByRole('tab', { name: 'Logs' }).press('ArrowLeft');
      await page.waitForURL(/view=sessions/);
      const transcript = await panel.locator('[data-transcript]').textContent();

      await page.reload();
      await pageReady(page);
      expect(await panel.locator('[data-outcome]').textContent()).toBe('zoo3 leads; zoo1 is not serving');
      expect(await panel.locator('[data-transcript]').textContent()).toBe(transcript);
      expect(await panel.getByRole('tab', { selected: true }).textContent()).toBe('Sessions');
      expect(await accessibilityProblems(page)).toEqual([]);
    });
  });

  test('a truncated link says so, and shows the default run', async () => {
    await site.visit(`${PLAYGROUND}&actions=[[0,`, {}, async (page) => {
      await panelOf(page).getByText('its "actions" parameter is not valid').waitFor();
      await panelOf(page).getByRole('button', { name: 'Packets', exact: true }).click();
      await panelOf(page).getByRole('tab', { name: 'Logs' }).waitFor();
      expect(await marksOf(panelOf(page), '100000003')).toEqual(Array(3).fill('committed'));
    });
  });
});
