/** Tests `npm run site`, whose build differs from the published one: it is not prerendered, and its diagrams come later. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { expect, test } from 'vitest';
import type { StaticServer } from '../../scripts/site/static-server.node.js';
import { project } from '../book.js';
import { describeSite, pageReady } from './browser.js';

async function startCommand(): Promise<StaticServer> {
  const args = ['--import', 'tsx', 'scripts/site/main.node.ts', '--port', '0', '--no-open'];
  const child = spawn(process.execPath, args, { cwd: project, stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  const url = await new Promise<string>((resolve, reject) => {
    createInterface({ input: child.stdout }).on('line', (line) => {
      const address = /^The book is at (.+)\/one-evening\/$/.exec(line)?.[1];
      if (address !== undefined) resolve(address);
    });
    void exited.then(([code]) => reject(new Error(`npm run site ended with ${code}`)));
  });
  return { url, close: async () => void (child.kill() && (await exited)) };
}

describeSite(
  'npm run site',
  (site) => {
    test('serves the evening, and a search of the whole book, as soon as it prints the address', async () => {
      await site.visit('/one-evening/', {}, async (page) => {
        expect(await page.locator('h1').textContent()).toBe('Why timeouts alone cannot elect a leader');
        await page.goto(new URL('../search/?q=split+brain', page.url()).href);
        await page.getByRole('link', { name: 'Two rules that allow split brain' }).first().waitFor();
      });
    });

    test("keeps the reader's place in a chapter, although the page is not prerendered", async () => {
      await site.visit('/chapters/17-leader/', {}, async (page) => {
        await page.locator('[data-figure] svg').first().waitFor();
        const topPx = () => page.locator('#summary').evaluate((heading) => heading.getBoundingClientRect().top);
        await page.goto(`${page.url()}?again#summary`);
        await pageReady(page);
        expect(await topPx()).toSatisfy((px: number) => px > 0 && px < 200);
        await page.evaluate(() => scrollTo(0, 5000));
        await page.reload();
        await pageReady(page);
        expect(await page.evaluate(() => scrollY)).toBeGreaterThan(4000);
      });
    });

    test('an open tab reloads at its next link if the build has changed', async () => {
      await site.visit('/glossary/', {}, async (page) => {
        await Promise.all([page.waitForResponse(/\.built-book$/), page.reload()]);
        await page.route('**/.built-book', (route) => route.fulfill({ body: 'another build' }));
        await Promise.all([
          page.waitForEvent('load'),
          page.locator('.navbar').getByRole('link', { name: 'Stories' }).click(),
        ]);
        expect(page.url()).toMatch(/\/stories\/$/);
      });
    });
  },
  startCommand,
);
