/** Tests the viewer of source pages and API pages. */
import type { Locator, Page } from 'playwright-core';
import { beforeEach, expect, test } from 'vitest';
import { siteInputs } from '../../scripts/site/inputs.node.js';
import { allPages, project } from '../book.js';
import { allLinkedFiles } from '../plugins/linked-files.js';
import { repositoryUrl } from '../repository.js';
import { accessibilityProblems, describeSite, NARROW } from './browser.js';

const SOURCE = '/source/chapters/17-leader/proposals.ts/';

const fileLinks = (page: Page): Locator => page.getByRole('navigation', { name: 'About this file' });
const markedLine = (page: Page): Promise<string | null> => page.locator('code[data-named]').textContent();
const isInView = (element: Element): boolean => {
  const { top, bottom } = element.getBoundingClientRect();
  return top >= 0 && bottom <= innerHeight;
};

test('npm run site notices a change to any page, and to any file that a page links to', () => {
  const inputs = siteInputs(project);
  const isInput = (path: string): boolean => inputs.some((input) => `${input}/`.startsWith(`${path}/`));
  expect([...allPages(), ...allLinkedFiles()].filter((path) => !isInput(path))).toEqual([]);
});

describeSite('a source page', (site) => {
  beforeEach(({ skip }) => skip(repositoryUrl !== null, 'source links lead to the repository'));

  test('leads from a name to its definition, from an import to its file, and back', async () => {
    await site.visit(`${SOURCE}#L120`, {}, async (page) => {
      expect(await page.locator('#L120[data-named]').evaluate(isInView)).toBe(true);
      const link = (name: string) => page.locator('pre').getByRole('link', { name, exact: true });
      for (const [name, definition] of [
        ['LoggedTxn', /^export interface LoggedTxn/],
        ['containsQuorum', /^ +containsQuorum\(/],
      ] as const) {
        await link(name).last().click();
        await page.getByRole('heading', { name: /^chapters\/(?!17-)/ }).waitFor();
        expect(await markedLine(page)).toMatch(definition);
        expect(await page.locator('code[data-named]').evaluate(isInView)).toBe(true);
        await page.goBack();
      }
      await link("'#32-storage/history/committed-log.js'").click();
      await page.getByRole('heading', { name: 'chapters/32-storage/history/committed-log.ts' }).waitFor();
    });
  });

  test('links to its chapter, its lab and its API page, which links back', async () => {
    await site.visit(SOURCE, {}, async (page) => {
      const links = fileLinks(page).getByRole('link');
      expect(
        await links.evaluateAll((all) => all.map((link) => `${link.textContent} ${link.getAttribute('href')}`)),
      ).toEqual([
        expect.stringMatching(/^Chapter 17: .*\/chapters\/17-leader\/$/),
        expect.stringMatching(/^Lab 17 \(this file is its answer\) .*\/labs\/17-leader\/$/),
        expect.stringMatching(/^API .*\/api\/17-leader\/proposals\/$/),
      ]);
      await links.last().click();
      await page.locator('.menu__link--active', { hasText: /^proposals$/ }).waitFor();
      await page.getByRole('link', { name: 'chapter 31' }).waitFor();
      expect(await links.allTextContents()).toEqual([
        expect.stringMatching(/^Chapter 17/),
        expect.any(String),
        'Source',
      ]);
      expect(await fileLinks(page).getByRole('button').allTextContents()).toContain('server.quorum.Leader#tryToCommit');
      await page.locator('#proposals + p a').click();
      expect(await markedLine(page)).toMatch(/^export class Proposals/);
    });
  });

  test.each([1366, 375])("keeps the file's name and links in view above a linked line, at %i px", async (width) => {
    await site.visit(`${SOURCE}#L120`, { viewport: { width, height: 768 } }, async (page) => {
      const boxOf = (selector: string): Promise<DOMRect> =>
        page.locator(selector).evaluate((element) => element.getBoundingClientRect().toJSON());
      const [line, header] = [await boxOf('#L120[data-named]'), await boxOf('main header')];
      expect(header.top).toBe((await boxOf('.navbar')).bottom);
      expect(header.height).toBeLessThan(100);
      expect(header.bottom).toBeLessThan(line.top);
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(width);
      expect(await accessibilityProblems(page, ['pre'])).toEqual([]);
    });
  });

  test('of a folder leads to its files', async () => {
    await site.visit('/source/deploy/', {}, async (page) => {
      await page.getByRole('link', { name: 'zoowalk.service' }).click();
      await page.getByText('ExecStart=').waitFor();
    });
  });

  test('fits 45 characters on a line of a phone', async () => {
    await site.visit(SOURCE, { viewport: NARROW }, async (page) => {
      const wrapped = await page.locator('pre code').evaluateAll((lines) => {
        const heightPx = Math.min(...lines.map((line) => line.clientHeight));
        return lines.filter((line) => line.clientHeight > heightPx).map((line) => line.textContent?.length ?? 0);
      });
      expect(Math.min(...wrapped)).toBeGreaterThan(45);
    });
  });

  test('says that it is still being built, and appears without a reload', async () => {
    await site.visit('/glossary', {}, async (page) => {
      await page.route('**/data/source/**', (route) => route.fulfill({ status: 202 }));
      await page.goto(page.url().replace('/glossary/', `${SOURCE}#L200`));
      await page.getByText('still being built').waitFor();
      await page.unroute('**/data/source/**');
      expect(await page.locator('#L200[data-named]').evaluate(isInView)).toBe(true);
      await expect.poll(() => page.title()).toBe('chapters/17-leader/proposals.ts | Zoowalk');
    });
  });
});
