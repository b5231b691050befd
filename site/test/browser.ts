/** Opens the built site in a browser for tests. A console error fails the test that caused it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BrowserContext, chromium, type Locator, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, test } from 'vitest';
import { type StaticServer, serveDirectory } from '../../scripts/site/static-server.node.js';
import { TEST_BASE_URL, testBuildDirectory } from '../../scripts/site/test-build.node.js';
import {
  assertInstalled,
  chromiumArgs,
  chromiumBinary,
  peers,
  peersAreRequired,
} from '../../tests/peers/peers.node.js';

const axeFile = fileURLToPath(new URL('../node_modules/axe-core/axe.min.js', import.meta.url));

export const WIDE = { width: 1280, height: 860 };
export const NARROW = { width: 390, height: 844 };

/** Only reports hangs. */
const HANG_TIMEOUT_MS = 240_000;

export interface OpenOptions {
  readonly viewport?: { readonly width: number; readonly height: number };
  readonly dark?: boolean;
  /** Allows animations. Default: emulate `prefers-reduced-motion`. */
  readonly allowMotion?: boolean;
}

export interface Site {
  /**
   * Opens a page and passes it to `use`. Fails on a console error, a failed request, or a URL outside the base path.
   * @param path without the base path, such as `/glossary`
   */
  visit(path: string, options: OpenOptions, use: (page: Page) => Promise<void>): Promise<void>;
}

let sharedSite: Site | undefined;

/**
 * Declares browser tests. Without Chromium they are skipped with a notice, or fail if peers are required.
 * @param serve starts the server for all tests of the file
 */
export function describeSite(name: string, define: (site: Site) => void, serve = serveTestBuild): void {
  const shouldRun = peers.chromium.isInstalled() || peersAreRequired();
  if (!shouldRun) {
    test.skip(`${name} (${peers.chromium.title} is not installed)`, () => {});
    return;
  }
  const site = sharedSite ?? startSite(serve);
  sharedSite = site;
  describe(name, () => define(site));
}

export async function serveTestBuild(): Promise<StaticServer> {
  if (!existsSync(join(testBuildDirectory, 'index.html')))
    throw new Error('site/build-test is missing: run npm run site -- test first');
  return serveDirectory(testBuildDirectory, TEST_BASE_URL);
}

/** Starts the server and the browser before the first test of the file, and stops them after the last. */
function startSite(serve: () => Promise<StaticServer>): Site {
  let context: BrowserContext;
  let tab: Page;
  let server: StaticServer;
  beforeAll(async () => {
    assertInstalled(peers.chromium);
    server = await serve();
    const args = ['--disable-gpu', ...chromiumArgs];
    // All visits share one tab of a temporary profile: a new context costs seconds of CPU time, and has no scripts cached.
    context = await chromium.launchPersistentContext('', { executablePath: chromiumBinary, args });
    tab = context.pages()[0] ?? (await context.newPage());
  });
  afterAll(async () => {
    await context?.close();
    await server?.close();
  });
  return {
    async visit(path, { viewport = WIDE, dark = false, allowMotion = false }, use) {
      const page = tab;
      await page.setViewportSize(viewport);
      await page.emulateMedia({
        colorScheme: dark ? 'dark' : 'light',
        reducedMotion: allowMotion ? 'no-preference' : 'reduce',
      });
      page.setDefaultTimeout(HANG_TIMEOUT_MS);
      // Fail on the first error, because the test might otherwise wait forever for something that the error broke.
      const pageError = new Promise<never>((_, reject) => {
        const fail = (text: string): void => reject(new Error(`${path}: ${text}`));
        page.on('console', (message) => {
          if (message.type() === 'error') fail(message.text());
        });
        page.on('pageerror', (error) => fail(String(error.stack ?? error)));
        page.on('requestfailed', (request) => {
          const reason = request.failure()?.errorText;
          // Navigating away aborts a page's pending requests.
          if (reason !== 'net::ERR_ABORTED') fail(`${request.url()} ${reason}`);
        });
        const checkUrl = (url: string): void => {
          if (!url.startsWith(`${server.url}/`) && !/^(about|blob|data):/.test(url)) fail(`${url} is outside the site`);
        };
        page.on('request', (request) => checkUrl(request.url()));
        // Client-side navigation makes no request for the page.
        page.on('framenavigated', (frame) => checkUrl(frame.url()));
      });
      const runVisit = async (): Promise<void> => {
        await page.goto(server.url + path);
        await pageReady(page);
        await use(page);
        // This round trip flushes any pending console events.
        await page.evaluate(() => {});
      };
      try {
        await Promise.race([runVisit(), pageError]);
      } catch (error) {
        // Closing the tab also stops `use`, which may still be running. The browser exits without a tab.
        tab = await context.newPage();
        await page.close();
        throw error;
      }
      await reset(page);
    },
  };
}

/** Clears all state except the cache before the next visit. */
async function reset(page: Page): Promise<void> {
  await page.removeAllListeners();
  await page.evaluate(() => {
    localStorage.clear();
    sessionStorage.clear();
  });
  await page.goto('about:blank');
  await page.mouse.move(0, 0);
}

/** Waits until the page handles input, and until fonts no longer move its content. */
export async function pageReady(page: Page): Promise<void> {
  await page.locator('html[data-has-hydrated="true"]').waitFor();
  await page.evaluate(async () => void (await document.fonts.ready));
}

/** Opens the explanation of every prediction question. */
export async function revealPredictions(page: Page): Promise<void> {
  const closed = page.locator('[data-predict] > details:not([open]) > summary');
  while ((await closed.count()) > 0) await closed.first().click();
}

/** Returns a scenario's panel. It loads when it nears the viewport, and may be in the explanation of a prediction. */
export async function findSimulation(page: Page, scenario: string): Promise<Locator> {
  await revealPredictions(page);
  const panel = page.locator(`[data-scenario="${scenario}"]`);
  for (const place of await page.locator('[class*="simulation_"]').all()) {
    await place.scrollIntoViewIfNeeded();
    await place.locator('[data-scenario]').waitFor();
    if ((await panel.count()) > 0) return panel;
  }
  throw new Error(`${page.url()} has no simulation of ${scenario}`);
}

/**
 * Returns axe's WCAG 2.1 AA violations, one line per element.
 * @param excluded selectors of the parts of the page to skip
 */
export async function accessibilityProblems(page: Page, excluded: string[] = []): Promise<string[]> {
  if (!(await page.evaluate(() => 'axe' in window))) await page.addScriptTag({ path: axeFile });
  return page.evaluate(async (exclude) => {
    const { axe } = window as unknown as { axe: typeof import('axe-core') };
    const context = { exclude };
    const { violations } = await axe.run(context, {
      runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'best-practice'],
      // Every rule still runs. This only skips computing a selector for each element that passed.
      resultTypes: ['violations'],
      // A table with both row and column headers has an empty corner cell.
      rules: { 'empty-table-header': { enabled: false } },
    });
    return violations.flatMap(({ id, help, nodes }) =>
      nodes.map(({ target }) => `${id}: ${help}: ${target.join(' ')}`),
    );
  }, excluded);
}
