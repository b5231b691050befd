/** Tests the routes through the book: their order, their times, and how a reader follows one. */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { chapters, pageId, project } from '../book.js';
import { frontMatterOf } from '../front-matter.js';
import { labData } from '../plugins/lab-editor.js';
import { routesData } from '../plugins/reading-routes.js';
import { readingMinutes } from '../plugins/reading-time.js';
import { formatMinutes, type Route, type Step, stepIdsOf, totalMinutes } from '../src/routes/steps.js';
import { describeSite, pageReady } from './browser.js';

const { steps, routes } = await routesData();
const stepOf = (id: string) => steps.find((step) => step.id === id) as Step;
const [, zab, week, depth] = routes as [Route, Route, Route, Route];
const ZAB_IDS = Array.from({ length: 10 }, (_, index) => `zab ${index + 1}`);
const EVENING_PATHS = ' /znodes /sessions /watches /log /quorums /election /epochs /clients /locks'
  .split(' ')
  .map((end) => `/one-evening${end}`);

test.each(routes)('each step of the route $id comes after its prerequisites', (route) => {
  const ids = stepIdsOf(route);
  const missing = ids.flatMap((id, index) => {
    // The first lab needs no reading.
    const chapter = /^lab (?!00)(\d\d)/.exec(id)?.slice(1) ?? [];
    return [...stepOf(id).prerequisites, ...chapter]
      .filter((needed) => !ids.slice(0, index).includes(needed))
      .map((needed) => `${id} needs ${needed}`);
  });
  expect(missing).toEqual([]);
});

test('the route in depth has every lesson, tour and lab once', () => {
  expect(['evening', ...ZAB_IDS, ...stepIdsOf(depth)].sort()).toEqual(steps.map(({ id }) => id).sort());
});

test('Next leads through every lesson once, after its prerequisites', () => {
  const read: string[] = [];
  for (let chapter = chapters[0]; chapter;) {
    expect(read).toEqual(expect.arrayContaining([...chapter.prerequisites]));
    expect(read).not.toContain(chapter.number);
    read.push(chapter.number);
    const next = frontMatterOf(join(project, chapter.lesson.file), '', {}).pagination_next;
    chapter = chapters.find(({ lesson }) => pageId(lesson.file) === next);
  }
  expect(read).toHaveLength(34);
});

test("Build Zab needs only the evening and lab 00, and only the capstone's editor gets its pages", async () => {
  expect(stepIdsOf(zab)).toEqual(['evening', 'lab 00', ...ZAB_IDS]);
  expect((await labData('33-outlook')).stepHrefs).toEqual(ZAB_IDS.map((id) => stepOf(id).href));
  expect((await labData('17-leader')).stepHrefs).toEqual([]);
});

test.each(week.stages)('$title takes about three hours', (day) => {
  const hours = totalMinutes(day.steps.map(stepOf)) / 60;
  expect(hours, 'shorten a chapter, or move a step to another day').toBeGreaterThan(2.25);
  expect(hours, 'shorten a chapter, or move a step to another day').toBeLessThan(3.75);
});

describe('reading time', () => {
  const words = (count: number) => 'word '.repeat(count);

  test('counts prose, stories and listings', () => {
    expect(readingMinutes(words(3000))).toBe(20);
    expect(readingMinutes(':::shells\n:::\n'.repeat(5))).toBe(10);
    expect(readingMinutes('<Simulation scenario="a" />\n```ts file=a.ts\n```\n'.repeat(4))).toBe(20);
  });

  test('leaves out link definitions', () => {
    expect(readingMinutes(`${words(1500)}\n[\`A\`]: ${words(3000)}\n`)).toBe(10);
  });

  test('is shown in hours and minutes', () => {
    expect([45, 60, 95, 1285].map(formatMinutes)).toEqual(['45 min', '1 h', '1 h 35 min', '21 h']);
  });
});

describeSite('following a route', (site) => {
  const status = (page: Page) => page.locator('[data-route-status]').first();
  const weekLength = stepIdsOf(week).length;

  async function chooseWeek(page: Page): Promise<void> {
    await page.locator('[data-route="week"]').getByLabel('Follow this route').check();
  }

  async function goOn(page: Page, path: string): Promise<void> {
    await page.locator(`.pagination-nav__link--next[href$="${path}/"]`).click();
    await page.waitForURL(`**${path}/`);
  }

  test.each([null, 'evening', 'week'])('with the route %s, Next leads through the evening to lab 00', async (route) => {
    await site.visit('/', {}, async (page) => {
      if (route !== null) await page.evaluate((id) => localStorage.setItem('zoowalk.route', id), route);
      await page.getByRole('link', { name: 'ZooKeeper in one evening' }).click();
      for (const [index, path] of EVENING_PATHS.slice(1).entries()) {
        await page.getByText(`ZooKeeper in one evening · ${index + 1} of 10`).waitFor();
        expect(await page.getByLabel('I have finished').count()).toBe(0);
        await goOn(page, path);
      }
      await page.getByLabel('I have finished the evening').check();
      expect(await page.evaluate(() => localStorage.getItem('zoowalk.finished'))).toBe('evening');
      await goOn(page, '/labs/00-introduction/editor');
      await goOn(page, route === 'week' ? '/chapters/01-data-model' : '/routes');
    });
  });

  test('Build Zab leads from the landing page through lab 00 and the ten steps', async () => {
    await site.visit('/', {}, async (page) => {
      await page.getByRole('link', { name: 'Build Zab', exact: true }).click();
      const plan = page.locator('[data-route="zab"]');
      await plan.getByLabel('Follow this route').check();
      await plan.getByRole('link', { name: 'Lab 00' }).click();
      for (const [index, { title, href }] of ZAB_IDS.map(stepOf).entries()) {
        await goOn(page, href);
        await page.getByRole('heading', { name: title.replace(/'.*/, ''), level: 1 }).waitFor();
        const editor = page.getByRole('link', { name: 'Do this lab in your browser' });
        expect(await editor.getAttribute('href')).toMatch(/\/labs\/33-outlook\/editor\/$/);
        await page.getByLabel('I have finished this step').check();
        await status(page)
          .getByText(`${index + 1} of 12 done`)
          .waitFor();
      }
      expect(await page.evaluate(() => localStorage.getItem('zoowalk.finished'))).toBe(ZAB_IDS.join(','));
      expect(await page.locator('.menu__link[data-done]').count()).toBe(10);
      await page.getByText('This route ends here').waitFor();

      await page.getByRole('link', { name: 'Do this lab in your browser' }).click();
      await page.getByLabel('I have finished this lab').waitFor();
      await status(page).waitFor();
      expect(await page.getByText('Choose a route').count()).toBe(0);
    });
  });

  test.each([
    [{ width: 1366, height: 768 }, 300],
    [{ width: 375, height: 667 }, 60],
  ])('at %j, each mark opens a page of the evening with %d px of a picture in view', async (viewport, minPx) => {
    await site.visit('/one-evening/locks', { viewport }, async (page) => {
      const progress = page.getByRole('navigation', { name: 'Pages of the evening' });
      for (const [index, path] of EVENING_PATHS.entries()) {
        await progress.getByRole('link').nth(index).click();
        await progress.locator(`[aria-current][href$="${path}/"]`).waitFor();
        await pageReady(page);
        const picture = await page.locator('[data-figure], [data-simulation]').first().boundingBox();
        expect.soft(picture?.y, path).toBeLessThan(viewport.height - minPx);
      }
    });
  });

  test.each(['zoowalk.done', 'zoowalk.finished'])('an evening that was saved in %s is still finished', async (key) => {
    await site.visit('/one-evening/locks', {}, async (page) => {
      await page.evaluate((name) => localStorage.setItem(name, 'evening'), key);
      await page.reload();
      await page.getByRole('checkbox', { name: 'I have finished the evening', checked: true }).waitFor();
      expect(await page.locator('.menu__link[data-done]').count()).toBe(10);
    });
  });

  test('a chapter opens with its prerequisites and its reading time, and marks what only Zoowalk does', async () => {
    await site.visit('/chapters/17-leader', {}, async (page) => {
      expect(await page.getByRole('region', { name: 'What you will learn' }).locator('dd').allTextContents()).toEqual([
        '12 Request processors, 14 Quorums and consistency',
        `about ${formatMinutes(stepOf('17').minutes)}`,
      ]);
      expect(await page.getByRole('note').first().textContent()).toMatch(/^In Zoowalk\s*\w/);
    });
  });

  test('Next follows the chosen route, and finished steps show everywhere after a reload', async () => {
    await site.visit('/routes', {}, async (page) => {
      await chooseWeek(page);
      await page.locator('[data-route="week"]').getByRole('link', { name: '14 Quorums and consistency' }).click();
      await page.getByLabel('I have finished this page').check();
      await goOn(page, '/chapters/14-leader-election/tour');
      await page.getByRole('link', { name: 'Going deeper', exact: true }).click();
      await page.getByRole('heading', { name: 'Code in this chapter' }).waitFor();
      expect(await page.getByLabel('I have finished').count()).toBe(0);
      await goOn(page, '/labs/14-leader-election');
      await goOn(page, '/chapters/17-leader');
      await page.reload();
      await pageReady(page);
      await status(page).getByText(`1 of ${weekLength} done`).waitFor();
      expect(await status(page).textContent()).toContain('a normal write');
      expect(await page.locator('.menu__link[data-done]').allTextContents()).toEqual(['14 Quorums and consistency']);

      await status(page).getByRole('link', { name: 'One week' }).click();
      const inDepth = page.locator('[data-route="depth"]').getByLabel('I have finished 14 Quorums');
      expect(await inDepth.isChecked()).toBe(true);
      await inDepth.uncheck();
      await status(page).getByText(`0 of ${weekLength} done`).waitFor();
    });
  });

  test('a chapter that was finished in a release counts with its tour, and each can be unchecked', async () => {
    await site.visit('/routes', {}, async (page) => {
      await page.evaluate(() => localStorage.setItem('zoowalk.done', '17'));
      await chooseWeek(page);
      await page.reload();
      await status(page).getByText(`2 of ${weekLength} done`).waitFor();
      for (const [index, title] of ['Tour 17', '17 '].entries()) {
        await page.locator('[data-route="week"]').getByLabel(`I have finished ${title}`).uncheck();
        await page.reload();
        await status(page)
          .getByText(`${1 - index} of ${weekLength} done`)
          .waitFor();
      }
    });
  });

  test('without a route, Next leads from lesson to lesson, past a tour and a lab that are offered', async () => {
    await site.visit('/chapters/14-leader-election', {}, async (page) => {
      const offers = page.getByRole('navigation', { name: 'More of this chapter' }).getByRole('link');
      await goOn(page, '/chapters/17-leader');
      await goOn(page, '/chapters/15-fast-leader-election');
      await offers.filter({ hasText: 'Tour 15' }).click();
      await page.locator('[data-tour="election"]').waitFor();
      expect(await offers.allTextContents()).toEqual([expect.stringMatching(/^Optional \(.+\)Lab 15/)]);
      await offers.click();
      await page.getByLabel('I have finished this lab').waitFor();
      expect(await offers.count()).toBe(0);
      await goOn(page, '/chapters/29-zab');
      await goOn(page, '/chapters/16-leader-follower-sync');
      await page.locator('.pagination-nav__link--prev[href$="/29-zab/"]').waitFor();
    });
  });

  test('a page that is not on the route offers the first unfinished step', async () => {
    await site.visit('/routes', {}, async (page) => {
      await chooseWeek(page);
      await page.locator('[data-route="week"]').getByLabel('I have finished 00 Introduction').check();
      await page.locator('.menu__link', { hasText: '04 Serialization' }).click();
      await page.waitForURL('**/04-serialization/');
      await goOn(page, '/chapters/05-jute');
      await status(page).getByRole('link', { name: 'Tour 00' }).click();
      await page.waitForURL('**/00-introduction/tour/');
    });
  });
});
