/** Tests that links to the headings of released chapters still lead to their text. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testBuildDirectory } from '../../scripts/site/test-build.node.js';
import { chapterUrl } from '../book.js';
import movedSections from '../moved-sections.json' with { type: 'json' };
import { describeSite } from './browser.js';
import releasedSections from './released-sections.json' with { type: 'json' };

function hasAnchor(path: string, anchor: string): boolean {
  const html = readFileSync(join(testBuildDirectory, path, 'index.html'), 'utf8');
  return anchor === '' || new RegExp(` id="?${anchor}[" >]`).test(html);
}

const moves = Object.entries(movedSections).flatMap(([folder, targets]) =>
  Object.entries<string>(targets).map(([anchor, target]) => ({ page: chapterUrl(folder), anchor, target })),
);

describeSite("the chapters' former headings", (site) => {
  test('each released heading is either in its chapter or forwarded', () => {
    const wrong = Object.entries(releasedSections).flatMap(([folder, anchors]) =>
      anchors
        .split(' ')
        .map((anchor) => ({ page: chapterUrl(folder), anchor }))
        .filter(({ page, anchor }) => {
          const isForwarded = moves.some((move) => move.page === page && move.anchor === anchor);
          return hasAnchor(page, anchor) === isForwarded;
        }),
    );
    expect(wrong, 'add or remove these in site/moved-sections.json').toEqual([]);
  });

  test('each target exists', () => {
    const broken = moves.filter(({ page, target }) => {
      const [path, anchor = ''] = target.split('#');
      return !hasAnchor(path || page, anchor);
    });
    expect(broken, 'correct these in site/moved-sections.json').toEqual([]);
  });

  test.each(['#', '/operations/'])('a link is forwarded to a target that starts with %s', async (start) => {
    const move = moves.find(({ target }) => target.startsWith(start) && target.includes('#'));
    const { page: path, anchor, target } = move as (typeof moves)[number];
    await site.visit(`${path}/?kept#${anchor}`, {}, async (page) => {
      const expected = start === '#' ? `${path}/?kept${target}` : target;
      const message = `#${anchor} is not forwarded; see use-moved-sections.ts`;
      await expect.poll(() => page.url().slice(-expected.length), { message }).toBe(expected);
      const heading = page.locator(`[id="${target.split('#')[1]}"]`);
      const isInView = (element: Element): boolean => {
        const { top, bottom } = element.getBoundingClientRect();
        return top >= 0 && bottom <= innerHeight;
      };
      await expect.poll(() => heading.evaluate(isInView)).toBe(true);
    });
  });
});
