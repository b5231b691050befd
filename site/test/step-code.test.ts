/** Tests the code that a simulation shows for the selected step, and the plugin that extracts it. */
import type { Locator } from 'playwright-core';
import { expect, test } from 'vitest';
import { captionStep } from '../../simulator/player/captions/captions.js';
import { EnsembleRun } from '../../simulator/player/ensemble-run.js';
import { allHandlers, type Handler } from '../../simulator/player/handlers/handler-table.js';
import { writeRunLink } from '../../simulator/player/run-link.js';
import { threeServers } from '../../simulator/scenarios/08-cluster-startup/three-servers.js';
import { extractStepCode } from '../generate/step-code';
import { HIDE_ANSWERS_KEY } from '../src/hide-answers';
import { accessibilityProblems, describeSite, findSimulation, NARROW } from './browser.js';

/** A line of the answer to the lab gap in `Proposals.processAck`. */
const ANSWER = 'this.recordAck(id, ackedZxid)';

/** A write, and then a failover. */
const inputs = {
  seed: 7,
  choices: {},
  actions: [
    { afterFrame: 0, action: { kind: 'operation', client: 'w1', line: 'set /payout batch=8' } },
    { afterFrame: 15, action: { kind: 'kill', server: 3 } },
  ],
} as const;
const PAGE = `/playground/${writeRunLink('', { scenario: 'three-servers', inputs, mode: 'packets', step: 0, view: null })}`;

// Computed before the browser starts: a simulated run forbids real timers, and Playwright sets one for every message.
const run = await EnsembleRun.of(threeServers, inputs);

/** The first step that is about a delivered packet that matches. */
function stepOf(pattern: RegExp): number {
  return run.frames.findIndex((_, step) => {
    const entry = run.entries[captionStep(run, step).entryIndex];
    return entry?.kind === 'quorum' && entry.arrivedMs !== null && pattern.test(entry.text);
  });
}

const steps = { ack: stepOf(/^ACK 0x\w+[1-9a-f]$/), leaderInfo: stepOf(/^LEADERINFO/) };

async function goToStep(panel: Locator, step: number): Promise<Locator> {
  await panel.getByRole('slider', { name: 'Step' }).fill(String(step));
  return panel.locator('[data-step-code]');
}

const summaryOf = (code: Locator): Promise<string | null> => code.locator('summary').textContent();

test('a missing symbol or link fails the extraction', () => {
  const handler = allHandlers[0] as Handler;
  expect(() => extractStepCode([{ ...handler, symbol: 'Proposals.commit' }])).toThrow('cannot find Proposals.commit');
  expect(() => extractStepCode([{ ...handler, apache: 'Leader.abdicate' }])).toThrow('no link for Leader.abdicate');
});

describeSite("the code of a simulation's step", (site) => {
  test('names both functions, loads the code when it is opened, and stays open', async () => {
    await site.visit(PAGE, {}, async (page) => {
      const panel = await findSimulation(page, 'three-servers');
      const code = await goToStep(panel, steps.ack);
      await expect
        .poll(() => summaryOf(code))
        .toBe('Handled by Proposals.processAck; in Apache ZooKeeper, Leader.processAck');
      const download = page.waitForResponse(/data\/step-code/);
      await code.locator('summary').press('Enter');
      await download;
      expect(await code.locator('pre').textContent()).toContain(ANSWER);
      expect(await code.locator('a').evaluateAll((links) => links.map((link) => link.getAttribute('href')))).toEqual([
        expect.stringMatching(/chapters\/17-leader\/proposals\.ts\/?#L\d+/),
        expect.stringMatching(/\/chapters\/17-leader\/$/),
        expect.stringMatching(/release-3\.9\.5\/.*\/Leader\.java#L\d+$/),
      ]);
      await code.getByRole('button', { name: /Sent by/ }).click();
      await expect.poll(() => code.locator('pre').textContent()).toContain('follower-acknowledges-in-zxid-order');
      await goToStep(panel, steps.leaderInfo);
      await expect.poll(() => code.locator('pre').textContent()).toContain('function acceptEpoch');
      expect(await accessibilityProblems(page)).toEqual([]);
    });
  });

  test('hides a lab answer until the reader asks for it', async () => {
    await site.visit(PAGE, {}, async (page) => {
      await page.evaluate((key) => localStorage.setItem(key, 'true'), HIDE_ANSWERS_KEY);
      await page.reload();
      await page.locator('html[data-has-hydrated="true"]').waitFor();
      const panel = await findSimulation(page, 'three-servers');
      const code = await goToStep(panel, steps.ack);
      await code.locator('summary').click();
      expect(await code.locator('pre').textContent()).not.toContain(ANSWER);
      await code.getByRole('button', { name: /Show the answer/ }).click();
      await expect.poll(() => code.locator('pre').textContent()).toContain(ANSWER);
      await goToStep(panel, steps.leaderInfo);
      await expect.poll(() => code.locator('pre').textContent()).toContain('You write this in lab');
    });
  });

  test('keeps its height from step to step, and fits a phone', async () => {
    await site.visit(PAGE, { viewport: NARROW, dark: true }, async (page) => {
      const panel = await findSimulation(page, 'three-servers');
      const code = panel.locator('[data-step-code]');
      for (const state of ['closed', 'open']) {
        const heights = new Set<number>();
        for (const step of [0, steps.ack, steps.leaderInfo, run.frames.length - 1]) {
          await goToStep(panel, step);
          heights.add(await code.evaluate((element: HTMLElement) => element.offsetHeight));
        }
        expect(heights.size, state).toBe(1);
        expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(NARROW.width);
        await code.locator('summary').click();
        await code.locator(':scope > div').waitFor({ state: state === 'closed' ? 'visible' : 'detached' });
      }
    });
  });

  test('follows the choice between two-phase and three-phase commit', async () => {
    await site.visit('/chapters/28-two-and-three-phase-commit/', {}, async (page) => {
      const panel = await findSimulation(page, 'atomic-commit');
      await panel.getByRole('button', { name: 'Packets', exact: true }).click();
      const firstSummary = async (): Promise<string | null> => summaryOf(await goToStep(panel, 0));
      await expect.poll(firstSummary).toBe('Handled by Participant.onPrepare');
      await panel.getByRole('combobox', { name: 'protocol' }).selectOption('three phases');
      await expect.poll(firstSummary).toBe('Handled by ThreePhaseParticipant.onPrepare');
    });
  });
});
