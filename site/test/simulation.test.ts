/** Tests that the in-browser simulations match the runs in Node, and that the controls of their packets work. */
import type { Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { ElectionRun } from '../../simulator/player/election-run.js';
import { electionScenarios } from '../../simulator/player/election-scenarios.js';
import { EnsembleRun } from '../../simulator/player/ensemble-run.js';
import { ScenarioRun } from '../../simulator/player/scenario-run.js';
import { scenarios } from '../../simulator/player/server-scenarios.js';
import { leaderCrash } from '../../simulator/scenarios/29-zab/leader-crash.js';
import { describeSite, findSimulation, NARROW } from './browser.js';

const ZNODES = '/one-evening/znodes';
const twoUpdates = scenarios['two-updates'];
const fivePeers = electionScenarios['five-peers'];
if (twoUpdates === undefined || fivePeers === undefined) throw new Error('a scenario is missing');

// Computed before the browser starts: a simulated run forbids real timers, and Playwright sets one for every message.
const expected = {
  server: await ScenarioRun.of(twoUpdates, { seed: 7 }),
  election: await ElectionRun.of(fivePeers, { seed: 15 }),
  ensemble: await EnsembleRun.of(leaderCrash, { seed: 7 }),
};

async function panelOn(page: Page, scenario: string): Promise<Locator> {
  const panel = await findSimulation(page, scenario);
  await panel.getByRole('button', { name: 'Packets', exact: true }).click();
  await panel.getByRole('slider', { name: 'Step' }).waitFor();
  return panel;
}

const stepOf = async (panel: Locator): Promise<number> =>
  Number(await panel.getByRole('slider', { name: 'Step' }).inputValue());

/** Performs an action that changes the run, and waits until the worker has delivered the new one. */
async function rerun(panel: Locator, action: () => Promise<unknown>): Promise<void> {
  const transcript = () => panel.locator('[data-transcript]').textContent();
  const before = await transcript();
  await action();
  await expect.poll(transcript).not.toBe(before);
}

describeSite('a standalone simulation in the browser', (site) => {
  test('produces the same run as in Node', async () => {
    const run = expected.server;
    await site.visit(ZNODES, {}, async (page) => {
      const panel = await panelOn(page, 'two-updates');
      await panel.getByRole('button', { name: 'Go to end' }).click();
      expect(await panel.locator('[data-outcome]').textContent()).toBe(run.outcome);
      expect(await panel.locator('[data-transcript]').textContent()).toBe(run.text());
      expect(await stepOf(panel)).toBe(run.frames.length - 1);
    });
  });

  test('plays, pauses, steps and can be scrubbed by keyboard', async () => {
    await site.visit(ZNODES, {}, async (page) => {
      const panel = await panelOn(page, 'two-updates');
      const start = await stepOf(panel);
      // Stop from inside the page: on a slow machine, the run could end before a click from here arrives.
      await panel.evaluate((element, step) => {
        const observer = new MutationObserver(() => {
          if (Number(element.querySelector<HTMLInputElement>('[aria-label="Step"]')?.value) < step) return;
          observer.disconnect();
          [...element.querySelectorAll('button')].find(({ textContent }) => textContent === 'Stop')?.click();
        });
        observer.observe(element, { subtree: true, attributeFilter: ['aria-valuetext'] });
      }, start + 2);
      const play = panel.getByRole('button', { name: 'Play' });
      await play.click();
      await expect.poll(() => stepOf(panel)).toBeGreaterThan(start + 1);
      await play.waitFor();
      const paused = await stepOf(panel);
      expect(paused).toBe(start + 2);
      await panel.getByRole('button', { name: 'Step forward' }).click();
      expect(await stepOf(panel)).toBe(paused + 1);
      await panel.getByRole('button', { name: 'Step back' }).click();
      expect(await stepOf(panel)).toBe(paused);
      const slider = panel.getByRole('slider', { name: 'Step' });
      await slider.focus();
      await page.keyboard.press('End');
      await panel.locator('[data-outcome]').waitFor();
      await page.keyboard.press('Home');
      expect(await stepOf(panel)).toBe(0);
    });
  });

  test('changing the seed changes the run', async () => {
    await site.visit(ZNODES, {}, async (page) => {
      const panel = await panelOn(page, 'two-updates');
      await rerun(panel, () => panel.getByLabel('Seed').fill('8'));
    });
  });

  test("dropping a message breaks the client's connection", async () => {
    await site.visit(ZNODES, {}, async (page) => {
      const panel = await panelOn(page, 'two-updates');
      const caption = panel.locator('[data-caption]');
      for (let steps = 0; !(await caption.textContent())?.includes('setData'); steps++) {
        expect(steps).toBeLessThan(40);
        await panel.getByRole('button', { name: 'Step forward' }).click();
      }
      await panel.getByText('Inspect or drop this packet').click();
      await panel.getByRole('button', { name: 'Drop this message' }).click();
      await expect.poll(() => panel.locator('[data-transcript]').textContent()).toContain('the connection breaks');
    });
  });

  test('tallies the outcomes of 100 seeds', async () => {
    await site.visit('/one-evening/log', {}, async (page) => {
      const panel = await panelOn(page, 'crash-loses-unsynced-write');
      await rerun(panel, () => panel.getByLabel('forceSync').selectOption('yes'));
      await panel.getByRole('button', { name: 'Run seeds 0 to 99 with forceSync=yes' }).click();
      await panel.getByText('100 × /payout/config exists').waitFor();
    });
  });

  test('in free play, a write survives a server crash and restart', async () => {
    await site.visit('/playground/?run=free-play&seed=1', { viewport: NARROW }, async (page) => {
      const panel = await panelOn(page, 'free-play');
      const toEnd = () => panel.getByRole('button', { name: 'Go to end' }).click();
      const act = (action: () => Promise<unknown>) => rerun(panel, action).then(toEnd);
      await toEnd();
      const line = panel.getByLabel('Operation');
      const tree = panel.locator('[class*="pane_"]', { hasText: 'Data tree' });
      await line.fill('create -e /payout/leader "it is w1"');
      await act(() => line.press('Enter'));
      await tree.getByText('"it is w1"').waitFor();
      await tree.getByText('ephemeral, owned by w1').waitFor();

      await panel.getByRole('radio', { name: 'w2' }).check();
      await line.fill('create /payout/leader w2');
      await act(() => line.press('Enter'));
      await expect
        .poll(() => panel.locator('[data-transcript]').textContent())
        .toContain('Node already exists: /payout/leader');

      await act(() => panel.getByRole('group', { name: 'server' }).getByRole('button', { name: 'Power off' }).click());
      await tree.getByText('No server is serving').waitFor();
      await act(() => panel.getByRole('group', { name: 'server' }).getByRole('button', { name: 'Restart' }).click());
      await tree.getByText('"it is w1"').waitFor();

      await line.fill('crate /x');
      await act(() => page.keyboard.press('Enter'));
      await panel.getByRole('status').getByText('Command not found: crate.').waitFor();
      await act(() => panel.getByRole('button', { name: 'Undo everything' }).click());
      await expect.poll(() => tree.textContent()).not.toContain('it is w1');
    });
  });
});

describeSite('an election in the browser', (site) => {
  const statusOf = (panel: Locator, server: number) =>
    panel.locator(`[data-server="${server}"] [class*="doing"]`).textContent();
  const server = (panel: Locator, id: number) => panel.locator('fieldset', { hasText: `zoo${id}` });

  test('produces the same run as in Node', async () => {
    const run = expected.election;
    await site.visit('/chapters/15-fast-leader-election', {}, async (page) => {
      const panel = await panelOn(page, 'five-peers');
      await panel.getByRole('button', { name: 'Go to end' }).click();
      expect(await panel.locator('[data-outcome]').textContent()).toBe(run.outcome);
      expect(await panel.locator('[data-transcript]').textContent()).toBe(run.text());
      const statuses = run.frames.at(-1)?.servers.map(({ status }) => status);
      expect(await panel.locator('[class*="laneDoing_"]').allTextContents()).toEqual(statuses);
    });
  });

  test('elects a new leader after a power loss and after a partition, and recovers when healed', async () => {
    await site.visit('/chapters/15-fast-leader-election', { viewport: NARROW }, async (page) => {
      const panel = await panelOn(page, 'five-peers');
      const toEnd = () => panel.getByRole('button', { name: 'Go to end' }).click();
      await toEnd();
      await panel.getByText('Inject a fault').click();
      await server(panel, 5).getByRole('button', { name: 'Power off' }).click();
      await server(panel, 5).getByRole('button', { name: 'Restart' }).waitFor();
      await toEnd();
      expect(await statusOf(panel, 4)).toBe('leads, synchronized');
      await server(panel, 4).getByRole('button', { name: 'Partition' }).click();
      await server(panel, 4).getByRole('button', { name: 'Heal' }).waitFor();
      await toEnd();
      await panel.getByRole('button', { name: 'Skip 10 s' }).click();
      await expect.poll(() => panel.locator('[data-transcript]').textContent()).toContain('leads, round 3');
      await toEnd();
      expect(await statusOf(panel, 3)).toBe('leads, synchronized');
      expect(await statusOf(panel, 4)).toContain('partitioned');
      await panel.getByRole('button', { name: 'Heal all' }).click();
      await server(panel, 4).getByRole('button', { name: 'Partition' }).waitFor();
      await toEnd();
      expect(await statusOf(panel, 4)).toBe('follows 3, synchronized');
      const undo = panel.getByRole('button', { name: 'Undo everything' });
      await rerun(panel, () => undo.click());
      await undo.waitFor({ state: 'detached' });
      await toEnd();
      expect(await statusOf(panel, 5)).toBe('leads, synchronized');
    });
  });

  test('changing the logs changes the leader', async () => {
    await site.visit('/chapters/15-fast-leader-election', {}, async (page) => {
      const panel = await panelOn(page, 'five-peers');
      await rerun(panel, () => panel.getByLabel('logs').selectOption('zoo2 has a later epoch'));
      await panel.getByRole('button', { name: 'Run seeds 0 to 99 with logs=zoo2 has a later epoch' }).click();
      await panel.getByText('100 × zoo2 leads').waitFor();
    });
  });
});

describeSite('a prediction question', (site) => {
  const PAGE = '/chapters/17-leader';
  /** In the explanation of the page's second question. */
  const PHRASE = 'has to discard the uncommitted transaction';

  test('accepts an answer by keyboard and reveals the explanation', async () => {
    await site.visit(PAGE, {}, async (page) => {
      const box = page.locator('[data-predict]').nth(1);
      expect(await box.getByRole('button', { name: 'Show what happens' }).isDisabled()).toBe(true);
      expect(await box.getByText(PHRASE).isVisible()).toBe(false);
      await box.getByRole('radio').first().focus();
      await page.keyboard.press('Space');
      await page.keyboard.press('Tab');
      await page.keyboard.press('Enter');
      await box.getByText(PHRASE).waitFor();
      expect(await box.locator('[data-verdict]').textContent()).toMatch(/^Incorrect\. Answer: No reply for/);
    });
  });

  test('confirms a correct answer, and can be skipped', async () => {
    await site.visit(PAGE, {}, async (page) => {
      const [first, second] = [page.locator('[data-predict]').nth(0), page.locator('[data-predict]').nth(1)];
      await first.getByRole('radio').first().check();
      await first.getByRole('button', { name: 'Show what happens' }).click();
      expect(await first.locator('[data-verdict]').textContent()).toBe('Correct.');
      await second.getByText('Skip the question').click();
      await second.getByText(PHRASE).waitFor();
      expect(await second.locator('[data-verdict]').textContent()).toMatch(/^Answer: /);
    });
  });

  test('has its explanation in the HTML and the search index, and opens it for a search result', async () => {
    await site.visit(`${PAGE}/?_highlight=discard&_highlight=uncommitted`, {}, async (page) => {
      for (const path of [`${PAGE}/`, '/search-index.json']) {
        const response = await page.request.get(new URL(`../..${path}`, page.url()).href);
        expect((await response.text()).includes(PHRASE), path).toBe(true);
      }
      await page.getByText(PHRASE).waitFor();
      expect(await page.locator('[data-predict] > details[open]').count()).toBe(1);
    });
  });
});

describeSite('an ensemble in the browser', (site) => {
  test('produces the same run as in Node', async () => {
    const run = expected.ensemble;
    await site.visit('/chapters/29-zab', {}, async (page) => {
      const panel = await panelOn(page, 'leader-failover');
      await panel.getByRole('button', { name: 'Go to end' }).click();
      expect(await panel.locator('[data-outcome]').textContent()).toBe(run.outcome);
      expect(await panel.locator('[data-transcript]').textContent()).toBe(run.text());
    });
  });

  test('a write survives on the other servers after the leader is killed', async () => {
    await site.visit('/playground/?run=three-servers&seed=7', { viewport: NARROW }, async (page) => {
      const panel = await panelOn(page, 'three-servers');
      await panel.getByRole('tab', { name: 'Tree' }).click();
      const tree = panel.locator('[data-tree]');
      const toEnd = () => panel.getByRole('button', { name: 'Go to end' }).click();
      await toEnd();
      await panel.getByLabel('Operation').fill('set /payout batch=8');
      await rerun(panel, () => page.keyboard.press('Enter'));
      await toEnd();
      expect(await tree.textContent()).toBe('/payout"batch=8" version 1');
      await panel.locator('fieldset', { hasText: 'zoo3' }).getByRole('button', { name: 'Kill' }).click();
      await panel.locator('fieldset', { hasText: 'zoo3' }).getByRole('button', { name: 'Restart' }).waitFor();
      await toEnd();
      expect(await panel.locator('[data-outcome]').textContent()).toBe('zoo2 leads; zoo3 is down');
      expect(await tree.textContent()).toBe('/payout"batch=8" version 1');
    });
  });
});
