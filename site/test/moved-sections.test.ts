/** Tests that links to the headings and steps of released chapters and of the evening still lead to their text. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { chapterUrl } from '../book.js';
import movedSections from '../moved-sections.json' with { type: 'json' };
import { movedTo } from '../src/moved-sections.js';
import { describeSite } from './browser.js';
import releasedSections from './released-sections.json' with { type: 'json' };

function hasAnchor(path: string, anchor: string): boolean {
  const html = readFileSync(join(testBuildDirectory, path, 'index.html'), 'utf8');
  return anchor === '' || new RegExp(` id="?${anchor}[" >]`).test(html);
}

const released = Object.entries(releasedSections).flatMap(([folder, anchors]) => {
  const moved = movedSections[folder as keyof typeof movedSections] ?? {};
  const forwarded = Object.keys(moved).filter((anchor) => !anchor.endsWith('*'));
  return [...new Set([...anchors.split(' '), ...forwarded])].map((anchor) => ({
    page: folder === 'one-evening' ? '/one-evening' : chapterUrl(folder),
    anchor,
    target: movedTo(moved, anchor),
  }));
});
const moves = released.flatMap(({ target, ...link }) => (target === null ? [] : { ...link, target }));

describeSite('former anchors', (site) => {
  test('each released anchor is either on its page or forwarded', () => {
    const wrong = released.filter(({ page, anchor, target }) => hasAnchor(page, anchor) === (target !== null));
    expect(wrong, 'add or remove these in site/moved-sections.json').toEqual([]);
  });

  test('a link to a run stays with its panel', async () => {
    await site.visit('/chapters/17-leader/?run=quorum-write&seed=7&story=2#write-5', {}, async (page) => {
      await page.locator('[data-simulation="quorum-write"] [data-stage]').waitFor();
      expect(new URL(page.url()).pathname).toMatch(/17-leader\/$/);
    });
  });

  test('a link to a section that became a page opens that page', async () => {
    await site.visit('/one-evening/#watches', {}, async (page) => {
      await page.getByRole('heading', { level: 1, name: 'Watches' }).waitFor();
    });
  });

  test('a link to an outage in "Going deeper" opens it in the lesson', async () => {
    const anchor = '#a-zxid-overflow-costs-hbase-its-region-servers';
    await site.visit(`/chapters/17-leader/deeper/${anchor}`, {}, async (page) => {
      await page.waitForURL(`**/17-leader/${anchor}`);
    });
  });

  test('each target exists', () => {
    const broken = moves.filter(({ page, target }) => {
      const [path, anchor = ''] = target.split('#');
      return !hasAnchor(path || page, anchor);
    });
    expect(broken, 'correct these in site/moved-sections.json').toEqual([]);
  });

  test.each([
    '#',
    '/operations/',
    '/chapters/17-leader/deeper/',
    '/chapters/17-leader/tour/#write-13',
    '/one-evening/locks/',
  ])('a link is forwarded to a target that starts with %s', async (start) => {
    const move = moves.find(({ target }) => target.startsWith(start) && target.includes('#'));
    const { page: path, anchor, target } = move as (typeof moves)[number];
    await site.visit(`${path}/?kept#${anchor}`, {}, async (page) => {
      const expected = start === '#' ? `${path}/?kept${target}` : target.replace('#', '?kept#');
      const message = `#${anchor} is not forwarded; see use-moved-sections.ts`;
      await expect.poll(() => page.url().slice(-expected.length), { message }).toBe(expected);
      const heading = page.locator(`[id="${target.split('#')[1]}"]`);
      const isInView = (element: Element): boolean => {
        const { top } = element.getBoundingClientRect();
        return top >= 0 && top < innerHeight / 2;
      };
      await expect.poll(() => heading.evaluate(isInView)).toBe(true);
    });
  });
});
