/** Tests the landing page's ensemble, the stories' pages, and the links that lead to a run. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import type { Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { siteUrl } from '../../scripts/site/address.node.js';
import { TEST_BASE_URL, testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { steadyWrites } from '../../simulator/scenarios/00-introduction/steady-writes.js';
import { ensembleSubject } from '../../tests/harness/ensemble-stories.js';
import { chapters } from '../book.js';
import { FIRST_STEP, SCENARIO, SEED } from '../src/landing/first-step.js';
import { stories, storyUrl } from '../stories.js';
import { describeSite, pageReady } from './browser.js';

const SMALL_PHONE = { width: 375, height: 667 };
const LAPTOP = { width: 1280, height: 720 };

// Computed before the browser starts: a simulated run forbids real timers.
const { story } = await ensembleSubject(SCENARIO, steadyWrites).tell({ seed: SEED });

const button = (page: Page, name: string): Locator => page.getByRole('button', { name });
const caption = (page: Page, text: string | RegExp): Locator => page.locator('[data-caption]', { hasText: text });
const metaOf = (page: Page, name: string): Promise<string | null> =>
  page.locator(`meta:is([name="${name}"], [property="${name}"])`).getAttribute('content');

async function bottomOf(element: Locator): Promise<number> {
  return element.evaluate((each) => each.getBoundingClientRect().bottom + scrollY);
}

/** Removes the time for reading each step. The simulator's own time limit is longer, and stays. */
const skipReadingTime = (page: Page): Promise<void> =>
  page.evaluate(() => {
    const original = window.setTimeout;
    const shortened = (run: () => void, delayMs = 0): number => original(run, delayMs < 20_000 ? 0 : delayMs);
    Object.assign(window, { setTimeout: shortened });
  });

test('the step that the server renders is the first step of the run', () => {
  expect(FIRST_STEP, 'copy the first step into site/src/landing/first-step.ts').toEqual(story.steps[0]);
});

describeSite('the landing page', (site) => {
  test('has its ensemble in the HTML', () => {
    const html = readFileSync(`${testBuildDirectory}/index.html`, 'utf8');
    expect(html.match(/data-card=/g)).toHaveLength(4);
    expect(html).toContain('Kill the leader');
  });

  test.each([SMALL_PHONE, LAPTOP])('has the ensemble and a way to begin on a screen of %j', async (viewport) => {
    await site.visit('/', { viewport }, async (page) => {
      for (const element of [
        button(page, 'Kill the leader'),
        page.getByRole('link', { name: 'ZooKeeper in one evening' }).first(),
        page.getByRole('link', { name: 'Famous bugs' }),
      ])
        expect(await bottomOf(element)).toBeLessThanOrEqual(viewport.height);
      // These visits prefer reduced motion.
      expect(await button(page, 'Play').isVisible()).toBe(true);
    });
  });

  test('plays by itself in a loop', async () => {
    await site.visit('/', { allowMotion: true }, async (page) => {
      await skipReadingTime(page);
      const seen = await page.locator('[data-caption]').evaluate(
        (element) =>
          new Promise<string>((resolve) => {
            let kinds = '';
            new MutationObserver(() => {
              kinds += `${element.getAttribute('data-caption')} `;
              if (kinds.endsWith('write question write ')) resolve(kinds);
            }).observe(element, { attributes: true });
          }),
      );
      expect(seen).not.toContain('ending');
    });
  });

  test.each([
    [true, /^before( logged)?( acknowledged)? committed$/],
    [false, /^committed$/],
  ])('shows a write before it is committed only if motion is allowed: %s', async (allowMotion, stages) => {
    await site.visit('/', { allowMotion }, async (page) => {
      await button(page, allowMotion ? 'Stop' : 'Play').waitFor();
      const seen = page.locator('[data-live-ensemble]').evaluate(
        (element) =>
          new Promise<string>((resolve) => {
            const textOf = (selector: string): string =>
              Array.from(element.querySelectorAll(selector), (each) => each.textContent).join();
            const found = new Set<string>();
            let first = textOf('[data-caption]');
            new MutationObserver(() => {
              const write = /writes (batch=\d+)/.exec(textOf('[data-caption]'))?.[1];
              if (write === undefined || textOf('[data-caption]') === first) return;
              first = '';
              const [log, hasAck] = [textOf('[data-card="zoo3"]'), textOf('[data-label]').includes('ACK')];
              if (!log.includes(`${write}committed`))
                found.add(hasAck ? 'acknowledged' : log.includes(write) ? 'logged' : 'before');
              else resolve([...found, hasAck ? 'committed' : 'committed without an ACK'].join(' '));
            }).observe(element, { subtree: true, childList: true, characterData: true });
          }),
      );
      if (!allowMotion) await button(page, 'Play').click();
      expect(await seen).toMatch(stages);
    });
  });

  test.each([
    [{ 'zoowalk.route': 'week', 'zoowalk.done': '00,lab 00' }, '/chapters/01-data-model/'],
    [{ 'zoowalk.done': 'evening' }, '/labs/00-introduction/'],
    [{ 'zoowalk.finished': 'evening,lab 00' }, '/labs/33-outlook/steps/01-replicate-a-write/'],
    [{ 'zoowalk.route': 'gone', 'zoowalk.done': '00,gone' }, '/one-evening/'],
  ])('offers a reader with %j their next step', async (stored, path) => {
    await site.visit('/', { viewport: SMALL_PHONE }, async (page) => {
      await page.evaluate((items) => Object.assign(localStorage, items), stored);
      await page.reload();
      await pageReady(page);
      const link = page.locator(`[class*="hero_"] a[href$="${path}"]`);
      expect(await bottomOf(link)).toBeLessThanOrEqual(SMALL_PHONE.height);
    });
  });

  test('survives one kill, stops after a second, and resumes after a restart', async () => {
    await site.visit('/', {}, async (page) => {
      await skipReadingTime(page);
      await button(page, 'Kill the leader').click();
      await caption(page, /none of them was lost\. zoo2 leads, and zoo3 is down/).waitFor();
      expect(await page.locator('[data-live-ensemble] [data-card="zoo2"]').textContent()).toMatch(/epoch 2.*batch=1\d/);

      await button(page, 'Kill the leader').click();
      await caption(page, 'No quorum').waitFor();
      expect(await button(page, 'Kill the leader').isDisabled()).toBe(true);

      await button(page, 'Restart').click();
      await caption(page, /none of them was lost\. zoo1 leads/).waitFor();
      await button(page, 'Start over').click();
      await caption(page, FIRST_STEP.what).waitFor();
    });
  });

  test('keeps a click that comes before its scripts', async () => {
    await site.visit('/', {}, async (page) => {
      let release = (): void => {};
      const released = new Promise<void>((resolve) => {
        release = resolve;
      });
      await page.route('**/*.js', (route) => released.then(() => route.continue()));
      await page.reload({ waitUntil: 'commit' });
      await page.locator('[data-kill="early"]').click();
      release();
      await skipReadingTime(page);
      await caption(page, 'zoo2 leads').waitFor();
      await page.unrouteAll();
    });
  });

  test('shows a step of a tour right below the first screen', async () => {
    await site.visit('/', { viewport: LAPTOP }, async (page) => {
      const step = page.locator('[data-step="write"]');
      expect((await step.boundingBox())?.y).toBeLessThan(1.5 * LAPTOP.height);
      await step.scrollIntoViewIfNeeded();
      await step.locator('[data-side="Zoowalk"] [aria-current]', { hasText: 'this.commit(oldest)' }).waitFor();
      expect(await step.locator('[data-side="Apache"]').textContent()).toMatch(/tryToCommit.*zxid = 0x100000003/s);
      await step.getByRole('link', { name: 'in the tour' }).click();
      await page.locator('[data-tour="write"] [data-open="14"]').waitFor();
    });
  });
});

test('the landing page, famous bugs, and each story and recorded tour have their own preview image', () => {
  const htmlOf = (url: string): string => readFileSync(`${testBuildDirectory}${url}/index.html`, 'utf8');
  const tours = chapters.flatMap(({ tour }) => (tour && htmlOf(tour.url).includes('data-trace=') ? tour.url : []));
  expect(tours).toContain('/chapters/17-leader/tour');
  const files = ['', '/famous-bugs', ...stories.map(storyUrl), ...tours].map((url) => {
    const image = /og:image"? content="?([^\s">]+)/.exec(htmlOf(url))?.[1] ?? '';
    const file = image.replace(siteUrl + TEST_BASE_URL, '');
    expect(existsSync(`${testBuildDirectory}/${file}`), `${image} is missing: run npm run site -- images`).toBe(true);
    const png = readFileSync(`${testBuildDirectory}/${file}`);
    expect([png.readUInt32BE(16), png.readUInt32BE(20)]).toEqual([1200, 630]);
    return file;
  });
  const committed = readdirSync(`${testBuildDirectory}/img/previews`).map((name) => `img/previews/${name}`);
  expect(files.toSorted()).toEqual(['img/preview.png', ...committed].toSorted());
});

describeSite("the stories' cards", (site) => {
  test('each has its picture', async () => {
    await site.visit('/stories/', { viewport: SMALL_PHONE }, async (page) => {
      for (const { title } of stories) {
        const picture = page.locator('main li', { hasText: title }).locator('[data-picture]');
        expect((await picture.boundingBox())?.width).toBeGreaterThan(200);
      }
    });
  });
});

describeSite("a story's page", (site) => {
  test.each(stories)("has $scenario on a phone's first screen", async (story) => {
    const { scenario, description } = story;
    await site.visit(`${storyUrl(story)}/`, { viewport: SMALL_PHONE }, async (page) => {
      const panel = page.locator(`[data-scenario="${scenario}"]`);
      await panel.locator('[data-caption="question"]').waitFor();
      expect(await bottomOf(panel.locator('[data-next]'))).toBeLessThanOrEqual(SMALL_PHONE.height);
      expect(await metaOf(page, 'description')).toBe(description);
      expect(await page.getByRole('link', { name: 'Famous bugs' }).isVisible()).toBe(true);
    });
  });

  test('the link from Famous bugs to the run with five servers opens it', () =>
    site.visit('/playground/?run=stale-ack&seed=7&story=8', {}, async (page) => {
      await page.locator('[data-caption]', { hasText: 'zoo4 and zoo5 lose power' }).first().waitFor();
    }));
});
