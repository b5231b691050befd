/** Tests every kind of page for accessibility and layout, on wide and narrow screens and in light and dark mode. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { chapterPage } from '../../scripts/site/read.node.js';
import { TEST_BASE_URL, testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { isExhaustive } from '../../tests/harness/test-seed.node.js';
import { chapters } from '../book.js';
import { readData } from '../generate/output.js';
import { repositoryUrl } from '../repository.js';
import { type ApiPage, dataNameOf } from '../src/reference/viewer/page-format.js';
import { accessibilityProblems, describeSite, NARROW, pageReady, revealPredictions, WIDE } from './browser.js';

/** Together they have most of the site's components. */
const PAGES = [
  '/',
  '/one-evening',
  '/chapters/29-zab',
  '/api/zoowalk/locks',
  ...(repositoryUrl === null ? ['/source/chapters/06-network-protocol/framing.ts'] : []),
  '/playground',
];

/** axe is slow, so only the exhaustive run checks these. */
const FURTHER_PAGES = [
  '/routes',
  '/chapters/06-network-protocol',
  '/chapters/06-network-protocol/tour',
  '/chapters/06-network-protocol/deeper',
  '/chapters/06-network-protocol/facts',
  '/use-it-in-your-tests',
  '/stories/two-leaders',
  '/debugging-apache-zookeeper',
  '/famous-bugs',
  '/ours-and-apaches',
  '/glossary',
  '/search?q=session',
  '/one-evening/locks',
  '/operations/limits',
  '/chapters/21-distributed-lock',
  '/labs',
  '/labs/33-outlook/steps/05-rival-leaders',
  '/stories',
  '/client',
  '/shell',
  '/recipes',
  '/api',
  '/api/zoowalk',
  '/api/06-network-protocol/framing',
];

/** A simulation starts only when it comes near the viewport, and some are in the explanation of a prediction. */
async function startSimulations(page: Page): Promise<void> {
  await revealPredictions(page);
  for (const container of await page.locator('[class*="simulation_"]').all()) {
    await container.evaluate((element) => element.scrollIntoView());
    await container.locator('[data-scenario]').waitFor();
  }
  await page.evaluate(() => window.scrollTo(0, 0));
}

/** The stylesheet changes first; React then recolors the code together with the logo. */
async function switchToDark(page: Page): Promise<void> {
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.locator('html[data-theme="dark"] .navbar__logo img[src*="logo-dark"]').waitFor();
  await pageReady(page);
}

/** React reacts to a resize some time after the stylesheet does. */
async function switchToPhone(page: Page): Promise<void> {
  await page.setViewportSize(NARROW);
  await page.locator('.navbar__toggle').waitFor();
  await page.locator('.navbar-sidebar').waitFor({ state: 'attached' });
}

/**
 * Waits for components that measure themselves: tables and sequence diagrams. The first frame notifies their resize
 * observers, the background task runs after React has rendered the result, and that may have loaded a font.
 */
async function layoutSettled(page: Page): Promise<void> {
  await page.evaluate(async () => {
    await new Promise((resolve) => requestAnimationFrame(resolve));
    await scheduler.postTask(() => {}, { priority: 'background' });
    await document.fonts.ready;
  });
}

/** Returns the code blocks that overflow horizontally. */
const overflowingCodeBlocks = (page: Page): Promise<(string | null)[]> =>
  page
    .locator('main pre')
    .evaluateAll((blocks) =>
      blocks.filter((one) => one.scrollWidth > one.clientWidth).map(({ textContent }) => textContent),
    );

describeSite('every kind of page', (site) => {
  for (const path of isExhaustive ? [...PAGES, ...FURTHER_PAGES] : PAGES) {
    test(`${path} is accessible in light mode, in dark mode and on a phone`, async () => {
      await site.visit(path, { viewport: WIDE }, async (page) => {
        if (path.startsWith('/search')) await page.getByText(/\d+ documents found/).waitFor();
        if (path === '/playground') await page.locator('[data-playground]').waitFor();
        await startSimulations(page);
        await layoutSettled(page);
        expect.soft(await accessibilityProblems(page), 'light').toEqual([]);
        expect.soft(await overflowingCodeBlocks(page), 'code').toEqual([]);

        await switchToDark(page);
        await layoutSettled(page);
        // The article is the same on the phone, where it is checked in dark mode.
        const excluded = isExhaustive ? [] : ['article'];
        expect.soft(await accessibilityProblems(page, excluded), 'dark').toEqual([]);

        await switchToPhone(page);
        await layoutSettled(page);
        const widths = () => [document.documentElement.scrollWidth, document.documentElement.clientWidth] as const;
        const [contentPx, windowPx] = await page.evaluate(widths);
        expect.soft(contentPx, 'wider than the phone').toBeLessThanOrEqual(windowPx);
        expect.soft(await overflowingCodeBlocks(page), 'code on a phone').toEqual([]);
        expect.soft(await accessibilityProblems(page), 'on a phone').toEqual([]);
      });
    });
  }
});

describeSite('a lesson', (site) => {
  const viewport = { width: 1366, height: 768 };
  const lessons = chapters.map(({ lesson }) => lesson.url);

  test.each(isExhaustive ? lessons : ['/chapters/29-zab'])("%s fits 20 of a laptop's screens", async (path) => {
    await site.visit(path, { viewport }, async (page) => {
      await startSimulations(page);
      const heightPx = await page.evaluate(() => document.documentElement.scrollHeight);
      expect(heightPx / viewport.height, 'move reference material to deeper.mdx').toBeLessThanOrEqual(20);
    });
  });
});

describeSite('navigation', (site) => {
  /** The box becomes a combobox once the index is loaded, and loses the focus for a moment when it does. */
  const focusSearch = async (page: Page): Promise<void> => {
    await page.getByPlaceholder('Search').focus();
    await page.locator('.navbar__search-input[role="combobox"]:focus').waitFor();
  };

  /** The link below the suggestions contains their query, which distinguishes them from stale suggestions. */
  const suggestionsShown = (page: Page, query: string): Promise<void> =>
    page.locator(`[class*="hitFooter_"] a[href$="?${new URLSearchParams({ q: query })}"]`).waitFor();

  /** Returns the page path of each search suggestion. */
  const suggestionsFor = async (page: Page, query: string): Promise<string[]> => {
    await page.getByPlaceholder('Search').fill(query);
    await suggestionsShown(page, query);
    return page.locator('[class*="hitPath_"]').allTextContents();
  };

  test('search covers chapters and the API, ranks chapters first, and tolerates a typo', async () => {
    await site.visit('/', {}, async (page) => {
      await focusSearch(page);
      for (const query of ['session timeout', 'split brain', 'fencing token', 'ephemerel znode', 'leader electoin']) {
        expect((await suggestionsFor(page, query))[0], query).toMatch(/^Book/);
      }
      expect(await suggestionsFor(page, 'startServer')).toContainEqual(expect.stringMatching(/Embedded server$/));
    });
  });

  // One visit, because each builds the index again.
  test('a search for a name suggests the place that defines it', async () => {
    await site.visit('/', {}, async (page) => {
      const base = new URL(page.url()).pathname;
      for (const [query, location, path, anchor] of [
        ['FR-02', /^Reference|^Facts/, '/chapters/06-network-protocol/facts/', 'FR-02'],
        ['fencing token', /Glossary$/, '/glossary/', 'fencing-token'],
        ['deleteRecursive', /The ZooKeeper class$/, '/api/zoowalk/client/', 'deleterecursive'],
        ['FrameParser', /^API/, '/api/06-network-protocol/framing/', 'frameparser'],
        ['Two leaders at once', /^Stories/, '/stories/two-leaders/', ''],
        ['Lab 05', /^Labs$/, '/labs/05-jute/', ''],
        ['use it in your tests', /^API$/, '/use-it-in-your-tests/', ''],
      ] as const) {
        await focusSearch(page);
        const index = (await suggestionsFor(page, query)).findIndex((suggestion) => location.test(suggestion));
        expect(index, query).not.toBe(-1);
        await page.locator('[class*="hitPath_"]').nth(index).click();
        await page.waitForURL(/highlight=/);
        const { pathname, hash } = new URL(page.url());
        expect(pathname + hash).toBe(`${base}${path.slice(1)}${anchor && '#'}${anchor}`);
        const hero = page.locator('[class*="hero_"]').first();
        await hero.waitFor({ state: 'detached' });
        await page.goBack();
        await hero.waitFor();
      }
    });
  });

  test("the package's overview has an anchor for each export, which links to its declaration", async () => {
    await site.visit('/api/zoowalk/#startserver', {}, async (page) => {
      expect(await page.locator('a[data-named]').textContent()).toBe('startServer');
      const links = await page
        .locator('article a[id]')
        .evaluateAll((all: HTMLAnchorElement[]) => all.map(({ textContent, href }) => ({ textContent, href })));
      const names = links.map(({ textContent }) => textContent);
      const headings = links.map(({ href }) => {
        const { pathname, hash } = new URL(href);
        const { html } = readData<ApiPage>(testBuildDirectory, dataNameOf(pathname.slice(TEST_BASE_URL.length)));
        return html
          .split(`<h2 id="${hash.slice(1)}">`)[1]
          ?.split('</h2>')[0]
          ?.replace(/<\/?del>|\W/g, '');
      });
      expect(names).toEqual(expect.arrayContaining(Object.keys(await import('../../chapters/index.node.js'))));
      expect(headings).toEqual(names);
    });
  });

  test('a keyboard search leads to a page that contains the term', async () => {
    await site.visit('/', {}, async (page) => {
      await focusSearch(page);
      await page.keyboard.type('NodeExists');
      await suggestionsShown(page, 'NodeExists');
      await page.keyboard.press('ArrowDown');
      await page.keyboard.press('Enter');
      await page.waitForURL(/highlight=nodeexists/);
      await page.locator('article', { hasText: 'NodeExists' }).waitFor();
    });
  });

  test('the color mode can be toggled and survives a reload', async () => {
    await site.visit('/chapters/00-introduction', {}, async (page) => {
      const theme = () => page.evaluate(() => document.documentElement.dataset.theme);
      const backgroundColor = () => page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
      const toggle = page.getByRole('button', { name: /dark and light mode|Switch between/ });
      const before = await backgroundColor();
      for (let clicks = 0; (await theme()) !== 'dark' && clicks < 3; clicks++) await toggle.click();
      expect(await theme()).toBe('dark');
      expect(await backgroundColor()).not.toBe(before);
      await page.reload();
      await pageReady(page);
      expect(await theme()).toBe('dark');
    });
  });

  test('the sidebar lists all 34 chapters in five parts, and Next opens the following chapter', async () => {
    await site.visit('/chapters/06-network-protocol/deeper', {}, async (page) => {
      const links = page.locator('.theme-doc-sidebar-menu a[href*="/chapters/"]');
      const labels = await links.allTextContents();
      expect(labels.map((label) => label.slice(0, 2))).toEqual(
        Array.from({ length: 34 }, (_, i) => String(i).padStart(2, '0')),
      );
      expect(await page.locator('.theme-doc-sidebar-item-category-level-1', { hasText: /\d\d / }).count()).toBe(5);
      await page.locator('.pagination-nav__link--next').click();
      await page.waitForURL('**/chapters/07-standalone-startup/');
    });
  });

  test('a fact reference shows a tooltip on keyboard focus and links to its row', async () => {
    await site.visit('/chapters/06-network-protocol', {}, async (page) => {
      const ref = page.getByRole('link', { name: 'Source (FR-02)' }).first();
      await ref.focus();
      const hint = page.getByRole('tooltip');
      await hint.waitFor();
      expect(await hint.textContent()).toMatch(/jute\.maxbuffer/);
      await page.keyboard.press('Escape');
      await hint.waitFor({ state: 'detached' });
      await ref.click();
      await page.waitForURL(/facts\/#FR-02$/);
      expect(await page.locator('[data-named]').textContent()).toMatch(/^FR-02/);
    });
  });

  test('the navigation bar fits in one row on the narrowest screen that shows all of it', async () => {
    await site.visit('/glossary', { viewport: { width: 997, height: 700 } }, async (page) => {
      const isCut = (element: Element): boolean => element.scrollWidth > element.clientWidth;
      expect(await page.locator('.navbar__title').evaluate(isCut)).toBe(false);
    });
  });

  test('the first Tab skips to the content', async () => {
    await site.visit('/chapters/00-introduction', {}, async (page) => {
      await page.keyboard.press('Tab');
      expect(await page.evaluate(() => document.activeElement?.textContent)).toBe('Skip to main content');
    });
  });

  test('the phone menu opens and lists the chapters', async () => {
    await site.visit('/chapters/00-introduction', { viewport: NARROW }, async (page) => {
      await page.getByRole('button', { name: 'Toggle navigation bar' }).click();
      await page
        .locator('.navbar-sidebar')
        .getByRole('link', { name: /^29 Zab/ })
        .click();
      await page.waitForURL(/29-zab/);
    });
  });

  test.skipIf(repositoryUrl !== null)('a snippet links to its line in the source file', async () => {
    await site.visit('/chapters/06-network-protocol', {}, async (page) => {
      const snippet = page.locator('figure:visible', { has: page.locator('.token-line') }).first();
      const firstLine = await snippet.locator('.token-line').first().textContent();
      await snippet.locator('figcaption a').click();
      await page.waitForURL(/\/source\/chapters\/06-network-protocol\/.*\.ts\/#L\d+$/);
      // The link leads to the doc comment that the listing leaves out.
      const declaration = page.locator('code[data-named] ~ code', { hasNotText: /^ *\*/ }).first();
      expect(await declaration.textContent()).toContain(firstLine?.trim());
    });
  });

  test('lab answers are shown until the reader hides them, for the whole site', async () => {
    await site.visit('/chapters/17-leader', {}, async (page) => {
      const listing = page.locator('figure[data-lab-answer]:visible').first();
      const gap = listing.getByText('// You write this in lab');
      expect(await listing.textContent()).toContain('this.outstanding.push(proposal)');
      await page.getByLabel('I am doing the labs: hide the answers').check();
      await gap.waitFor();
      expect(await listing.textContent()).not.toContain('this.outstanding.push(proposal)');

      await page.goto(page.url().replace('17-leader', '15-fast-leader-election'));
      await gap.waitFor();
      await listing.getByRole('button', { name: 'Show the answer to lab 15.' }).click();
      await gap.waitFor({ state: 'detached' });
      expect(await page.getByText('// You write this in lab').count()).toBeGreaterThan(0);

      await page.getByLabel('I am doing the labs: hide the answers').uncheck();
      await page.getByText('// You write this in lab').first().waitFor({ state: 'detached' });
    });
  });

  test.each([
    ['its page', '/labs/17-leader', 'chapter 17'],
    ['its editor', '/labs/17-leader/editor', 'the chapter'],
  ])('a lab offers the switch on %s, and leaves it to the reader', async (_, path, name) => {
    await site.visit(path, {}, async (page) => {
      const listing = page.locator('figure[data-lab-answer]').first();
      const chapter = page.getByRole('link', { name, exact: true }).first();
      await chapter.click();
      await listing.getByText('Answer to lab 17').waitFor();
      await page.goBack();
      await listing.waitFor({ state: 'detached' });
      await page.getByLabel('I am doing the labs: hide the answers').check();
      await chapter.click();
      await listing.getByText('// You write this in lab').waitFor();
    });
  });

  test('npm run site 17 hides the answers, and a reload does not undo showing them', async () => {
    await site.visit(chapterPage('17'), {}, async (page) => {
      const gap = page.locator('figure[data-lab-answer]').first().getByText('// You write this in lab');
      await gap.waitFor();
      await page.getByLabel('I am doing the labs: hide the answers').uncheck();
      await page.reload();
      await pageReady(page);
      expect(await gap.count()).toBe(0);
    });
  });

  test('a source page shows a hidden answer only on request, at the linked line', async () => {
    await site.visit(chapterPage('17'), {}, async (page) => {
      await page.locator('figure[data-lab-answer] figcaption a').first().click();
      const reveal = page.getByRole('button', { name: 'Show the answer', exact: true });
      await reveal.waitFor();
      expect(await page.locator('main').textContent()).not.toContain('this.outstanding.push(proposal)');
      await reveal.click();
      expect(await page.locator('main').textContent()).toContain('this.outstanding.push(proposal)');
      expect((await page.locator('code[data-named]').boundingBox())?.y).toBeLessThan(400);
    });
  });

  test('the search shows an answer only until the reader hides it', async () => {
    await site.visit('/chapters/17-leader', {}, async (page) => {
      const excerptsFor = async (query: string): Promise<string> => {
        await focusSearch(page);
        await suggestionsFor(page, query);
        return (await page.locator('[class*="hitTitle_"]').allTextContents()).join('\n');
      };
      expect(await excerptsFor('this.outstanding.push(proposal)')).toContain('lastProposedZxid =');
      await page.keyboard.press('Escape');
      await page.getByLabel('I am doing the labs: hide the answers').check();
      expect(await excerptsFor('this.outstanding.push(proposal);')).not.toContain('lastProposedZxid =');
    });
  });

  test("a tour stop links to Apache's source and to ours", async () => {
    await site.visit('/chapters/17-leader/tour', {}, async (page) => {
      const links = page.locator('[data-steps="write"] > li', { hasText: 'Leader.tryToCommit' }).getByRole('link');
      expect(await links.evaluateAll((all) => all.map((link) => link.getAttribute('href')))).toEqual([
        expect.stringMatching(/\/apache\/zookeeper\/blob\/release-3\.9\.5\/.*\/Leader\.java#L\d+$/),
        expect.stringMatching(/\/chapters\/17-leader\/proposals\.ts\/?#L\d+/),
      ]);
    });
  });
});
