/** Draws the site's preview image and the README's picture with Chromium. They are committed, so the build needs no browser. */
import { mkdtempSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { assertInstalled, chromiumBinary, peers } from '#tests/peers/peers.node.js';

interface Images {
  readonly css: string;
  /** By file name. */
  readonly markup: Readonly<Record<string, string>>;
}

/** @param site the site's directory */
export async function drawImages(site: string): Promise<void> {
  assertInstalled(peers.chromium);
  // A simulated run forbids real timers, so it has to end before the browser starts.
  const { css, markup } = await render(site);
  // Chromium cannot use its sandbox as root. It loads only our own markup.
  const args = ['--disable-lcd-text', ...(process.getuid?.() === 0 ? ['--no-sandbox'] : [])];
  await using browser = await chromium.launch({ executablePath: chromiumBinary, args });
  const page = await browser.newPage({ viewport: { width: 1600, height: 1200 }, reducedMotion: 'reduce' });
  for (const [name, html] of Object.entries(markup)) {
    await page.setContent(`<!doctype html><meta charset="utf-8"><style>${css}</style>${html}`);
    await page.evaluate('document.fonts.ready');
    const { length } = await page.locator('body > div').screenshot({ path: join(site, 'static/img', name) });
    console.log(`site/static/img/${name}: ${Math.round(length / 1000)} kB`);
  }
}

async function render(site: string): Promise<Images> {
  const directory = mkdtempSync(join(tmpdir(), 'zoowalk-images-'));
  try {
    const outfile = join(directory, 'images.cjs');
    const entryPoints = [join(site, 'src/images/images.tsx')];
    await build({ entryPoints, outfile, bundle: true, platform: 'node', loader: { '.woff2': 'dataurl' } });
    const { renderImages } = createRequire(outfile)(outfile) as { renderImages(): Promise<Images['markup']> };
    return { css: readFileSync(join(directory, 'images.css'), 'utf8'), markup: await renderImages() };
  } finally {
    removeTree(directory);
  }
}
