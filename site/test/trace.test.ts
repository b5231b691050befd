/** Tests the player of Apache ZooKeeper's traces, and the plugin that prepares them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { loadScenario } from '../../traces/catalog.node.js';
import type { Recording } from '../../traces/recording.js';
import type { Step } from '../../traces/scenario.js';
import { loadTraces } from '../generate/traces';
import { HIDE_ANSWERS_KEY } from '../src/hide-answers';
import { accessibilityProblems, describeSite, pageReady } from './browser.js';

const ELECTION_PAGE = '/chapters/15-fast-leader-election/';
const WRITE_PAGE = '/chapters/17-leader/';
const PHONE = { width: 375, height: 667 };
const SOURCES = 'https://github.com/apache/zookeeper/blob/release-3.9.5/zookeeper-server/src/main/java';

const [election, write] = await Promise.all([loadScenario('election'), loadScenario('write')]);

const isMain = ({ isDetail }: Step): boolean => !isDetail;
const textOf = ({ caption }: Step): string => caption.replaceAll('`', '');

/** Derived from the recording without the site's code. */
function electionLinks(): string[] {
  const file = new URL('../../traces/recorded/election.json', import.meta.url);
  return (JSON.parse(readFileSync(file, 'utf8')) as Recording).steps.map(({ apache }) => {
    const [, outerClass = '', line] = /^([\w.]+)(?:\$.*)?\.[^.]+:(\d+)$/.exec(apache?.stack[0] ?? '') ?? [];
    return `${SOURCES}/${outerClass.replaceAll('.', '/')}.java#L${line}`;
  });
}

async function playerOn(page: Page): Promise<Locator> {
  await page.locator('[data-traces]').evaluate((element) => element.scrollIntoView());
  const player = page.locator('[data-trace]');
  await player.waitFor();
  return player;
}

const captionOf = (player: Locator): Promise<string | null> =>
  player.locator('[data-caption] > p').last().textContent();
const sliderOf = (player: Locator): Locator => player.getByRole('slider', { name: 'Step', exact: true });

test('an unknown scenario fails the build, with the page and the known names', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'zoowalk-trace-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const page = join(directory, 'index.mdx');
  writeFileSync(page, '<Trace scenarios="wirte" />\n');
  await expect(loadTraces([page])).rejects.toThrow(
    /index\.mdx: unknown scenario "wirte"; traces\/scenarios\/ has .*write/,
  );
});

describeSite('the trace player', (site) => {
  test("steps through the election by keyboard, and links each step to Apache's line", async () => {
    await site.visit(ELECTION_PAGE, {}, async (page) => {
      expect(await page.locator('[data-trace]').count(), 'loaded before the reader got there').toBe(0);
      const player = await playerOn(page);
      const links = electionLinks();
      expect(links.join()).toContain('/quorum/FastLeaderElection.java#L');
      await player.getByRole('slider', { name: 'Path through the threads' }).focus();
      for (const [index, step] of election.steps.entries()) {
        if (!isMain(step)) continue;
        await expect.poll(() => captionOf(player)).toBe(textOf(step));
        const link = player.locator('[data-comparison] [data-side="Apache"] a');
        expect(await link.getAttribute('href')).toBe(links[index]);
        expect(await player.locator('[data-handoff]').textContent()).toBe(step.apache?.via?.name ?? '');
        await page.keyboard.press('ArrowRight');
      }
      await player.getByRole('radio').first().press('ArrowRight');
      await page.locator('[data-trace="election-connection"]').waitFor();
      const question = page.locator('[data-trace-question]');
      expect(await question.textContent()).toContain('npm run trace election -- --debug');
      const guide = (await question.getByRole('link').getAttribute('href')) ?? '';
      expect((await page.request.get(new URL(guide, page.url()).href)).status()).toBe(200);
    });
  });

  test("shows the detail steps on request, and keeps the reader's place", async () => {
    await site.visit(WRITE_PAGE, {}, async (page) => {
      const player = await playerOn(page);
      const { steps } = write;
      const mainSteps = steps.filter(isMain);
      const marks = player.locator('[data-step]');
      expect(await marks.count()).toBe(mainSteps.length);
      await marks.nth(4).click();
      await expect.poll(() => captionOf(player)).toBe(textOf(mainSteps[4] as Step));
      await player.getByRole('checkbox', { name: /detail step/ }).check();
      await expect.poll(() => marks.count()).toBe(steps.length);
      expect(await captionOf(player)).toBe(textOf(mainSteps[4] as Step));
      await marks.nth(steps.findIndex(({ isDetail }) => isDetail)).click();
      await expect.poll(() => captionOf(player)).toBe(textOf(steps.find(({ isDetail }) => isDetail) as Step));
    });
  });

  test("marks the step's line in Zoowalk's code, and hides a lab answer", async () => {
    await site.visit(WRITE_PAGE, {}, async (page) => {
      const commit = write.steps.filter(isMain).findIndex(({ ours }) => ours?.calls === 'commit');
      const openCode = async (): Promise<Locator> => {
        const player = await playerOn(page);
        await sliderOf(player).fill(String(commit + 1));
        await player.getByRole('tab', { name: "Zoowalk's code" }).click();
        return player.locator('pre');
      };
      expect(await (await openCode()).locator('.theme-code-block-highlighted-line').textContent()).toMatch(
        /\bcommit\(/,
      );
      await page.evaluate((key) => localStorage.setItem(key, 'true'), HIDE_ANSWERS_KEY);
      await page.reload();
      await pageReady(page);
      expect(await (await openCode()).textContent()).toContain('You write this in lab');
    });
  });

  test('fits a phone, keeps its height and the current step in view, and is accessible in dark mode', async () => {
    await site.visit(WRITE_PAGE, { viewport: PHONE, dark: true }, async (page) => {
      const player = await playerOn(page);
      const heights = new Set<string>();
      for (let number = 1; number <= write.steps.filter(isMain).length; number++) {
        await sliderOf(player).fill(String(number));
        const { total, toControls, isInView } = await player.evaluate(measure, number);
        heights.add(`${total} ${toControls}`);
        expect(toControls, 'from the picture to the slider').toBeLessThan(PHONE.height - 60);
        expect(isInView, `step ${number} is in view`).toBe(true);
      }
      expect([...heights]).toHaveLength(1);
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(PHONE.width);
      expect(await accessibilityProblems(page, ['.markdown > :not([data-traces])'])).toEqual([]);
    });
  });
});

/** Runs in the browser. */
function measure(player: Element, number: number): { total: number; toControls: number; isInView: boolean } {
  const box = (selector: string): DOMRect => (player.querySelector(selector) as Element).getBoundingClientRect();
  const [view, mark] = [box('[role="slider"]'), box(`[data-step="${number}"] circle`)];
  return {
    total: player.clientHeight,
    toControls: Math.round(box('input[type="range"]').bottom - view.top),
    isInView: view.left <= mark.left && mark.right <= view.right,
  };
}
