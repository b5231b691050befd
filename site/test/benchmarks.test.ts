/** Tests the benchmarks page in a browser, against the saved results. */
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { formatValue } from '../../bench/saved/format.js';
import { type Measurement, measurementsOf } from '../../bench/saved/measurements.js';
import { readPageRun } from '../../bench/saved/store.node.js';
import { readFacts } from '../../tests/harness/facts.node.js';
import { accessibilityProblems, describeSite, NARROW } from './browser.js';

const current = measurementsOf(readPageRun(join(import.meta.dirname, '../..')));

const openAllDetails = (page: Page): Promise<void> =>
  page.locator('main details').evaluateAll((all) => {
    for (const details of all) details.setAttribute('open', '');
  });

describeSite('the benchmarks page', (site) => {
  test('shows each current result once, as text and as bars in proportion', async () => {
    await site.visit('/benchmarks', {}, async (page) => {
      expect(await page.locator('[data-chart] [data-row]').count()).toBe(current.length);
      for (const { id, metrics } of current) {
        const figures = await page.locator(`[id="${id}"] figure`).evaluateAll((all) =>
          all.map((figure) => ({
            caption: figure.querySelector('figcaption')?.textContent,
            texts: Array.from(figure.querySelectorAll('dd'), ({ textContent }) => textContent?.split(', rounds')[0]),
            widthsPx: Array.from(figure.querySelectorAll('[data-bar]'), (bar) => bar.getBoundingClientRect().width),
          })),
        );
        for (const [index, { label, better, unit, ours, others }] of metrics.entries()) {
          const values = [ours, ...others.map(({ value }) => value)].map(({ mean }) => mean);
          const { caption, texts, widthsPx = [] } = figures[index] ?? {};
          expect(caption, id).toBe(`${label}, ${better} is better`);
          expect(texts, id).toEqual(values.map((value) => formatValue(value, unit)));
          const pxPerUnit = Math.max(...widthsPx) / Math.max(...values);
          // The shortest bar is 2 px wide.
          for (const [bar, value] of values.entries())
            expect(Math.abs((widthsPx[bar] ?? Number.NaN) - value * pxPerUnit), id).toBeLessThan(2);
        }
      }
    });
  });

  test('has every section, and uses the notation for loads only in commands', async () => {
    await site.visit('/benchmarks', {}, async (page) => {
      const links = await page.getByRole('navigation', { name: 'On this page' }).getByRole('link').allTextContents();
      expect(links).toEqual([
        'Ensembles',
        'Failover',
        'Standalone server',
        'Latency at a fixed rate',
        'Watch fan-out',
        'Startup',
        'Restart after a crash',
        'Memory',
        'Locks',
        'Method and limits',
        'Fact coverage',
      ]);
      expect(await page.locator('main').innerText()).not.toMatch(/\d:\d/);

      const chart = page.locator('[data-chart]', { has: page.locator('#set-10-16-on-3') });
      await chart.getByText('Commands').press('Enter');
      const text = await chart.innerText();
      expect(text).toContain('10 clients, each with 16 requests in flight');
      expect(text).toContain(current.find(({ id }) => id === 'set-10-16-on-3')?.command);
      expect(await page.locator('#set-10-16').innerText()).toMatch(/reaches \d+% of the ceiling/);
    });
  });

  test('the summary links to every comparison that Zoowalk does not win', async () => {
    await site.visit('/benchmarks', {}, async (page) => {
      for (const [verdicts, title, wording] of [
        [/^slower/, 'Where Zoowalk is behind', /^Behind /],
        [/^no difference|^too noisy/, 'Where Zoowalk is level', /^No difference |^Too noisy /],
      ] as const) {
        const idsOf = ({ id, metrics }: Measurement): string[] =>
          metrics.flatMap(({ others }) =>
            others
              .filter(({ comparison }) => comparison?.ratio.interval && verdicts.test(comparison.verdict))
              .map(() => id),
          );
        const ids = current.flatMap(idsOf);
        const links = page.locator('details', { hasText: title }).locator('a');
        const targets = await links.evaluateAll((all) => all.map((link) => link.getAttribute('href')?.split('#')[1]));
        expect(targets.sort()).toEqual(ids.sort());
        expect(await page.locator('figure p', { hasText: wording }).count()).toBe(current.flatMap(idsOf).length);
      }
    });
  });

  test('fact coverage accounts for every fact without a test run', async () => {
    await site.visit('/benchmarks', {}, async (page) => {
      const [facts, tested = 0, excluded = 0, untested = 0] = (await page.locator('tfoot td').allTextContents()).map(
        Number,
      );
      expect(facts).toBe(readFacts().size);
      expect(tested + excluded + untested).toBe(facts);
      expect(tested).toBeGreaterThan(untested);
    });
  });

  test.each([
    { name: 'in light mode', options: {} },
    { name: 'in dark mode on a phone', options: { dark: true, viewport: NARROW } },
  ])('is accessible and fits the window $name', async ({ options }) => {
    await site.visit('/benchmarks', options, async (page) => {
      await openAllDetails(page);
      expect(await accessibilityProblems(page)).toEqual([]);
      const overflowPx = await page.evaluate(
        () => document.documentElement.scrollWidth - document.documentElement.clientWidth,
      );
      expect(overflowPx).toBe(0);
    });
  });
});
