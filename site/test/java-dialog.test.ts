/** Tests how the dialog with Apache's source uses the browser's history, and which counterpart it offers first. */
import type { Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { peers, peersAreRequired } from '../../tests/peers/peers.node.js';
import { repositoryUrl } from '../repository.js';
import { describeSite, pageReady } from './browser.js';

const TOUR = '/chapters/17-leader/tour/';
/** Where these peers are, the build had Maven. */
const hasJava: boolean = peersAreRequired() || peers.curator.isInstalled();

const linkTo = (page: Page, name: string): Locator => page.locator('main a:visible', { hasText: name }).last();
const closed = (page: Page): Promise<void> => page.locator('dialog').waitFor({ state: 'detached' });

/** The router draws a navigation after the event, so this lets two frames pass. */
const readersPlace = (page: Page): Promise<object> =>
  page.evaluate(async () => {
    await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
    const steps = Array.from(document.querySelectorAll('[data-steps] [data-open]'), ({ id }) => id);
    // Not the scroll position itself, which changes when a step's code arrives.
    const focused = document.activeElement as Element;
    const isInView = Math.abs(focused.getBoundingClientRect().top) < innerHeight;
    return { url: location.href, steps, focus: focused.getAttribute('href'), isInView };
  });

describeSite('the Java dialog', (site) => {
  test.each(['', '#write-2'])('closes in any way without moving the reader or leaving an entry %s', async (hash) => {
    await site.visit('/glossary', {}, async (page) => {
      const previousUrl = page.url();
      await page.goto(previousUrl.replace('/glossary/', TOUR + hash));
      await pageReady(page);
      if (hash !== '') await page.locator(`${hash} [data-side="Zoowalk"]`).waitFor();
      const link = linkTo(page, 'Leader.processSync');
      await link.focus();
      const place = await readersPlace(page);
      for (const close of [
        () => page.goBack(),
        () => page.keyboard.press('Escape'),
        () => page.getByRole('button', { name: 'Close' }).click(),
        () => page.mouse.click(2, 2),
      ]) {
        await link.press('Enter');
        await page.getByRole('link', { name: 'Read it on GitHub' }).and(page.locator('dialog a')).waitFor();
        await close();
        await closed(page);
        expect(await readersPlace(page)).toEqual(place);
      }
      await page.goBack();
      expect(page.url()).toBe(previousUrl);
    });
  });

  test('returns with Forward and after a reload', async () => {
    await site.visit(TOUR, {}, async (page) => {
      const url = page.url();
      await linkTo(page, 'Leader.processSync').click();
      await page.goBack();
      await closed(page);
      await page.goForward();
      await page.getByRole('dialog').waitFor();
      await page.reload();
      await page.getByRole('button', { name: 'Close' }).click();
      await closed(page);
      expect(page.url()).toBe(url);
    });
  });

  test.runIf(hasJava && repositoryUrl === null)('offers the counterpart of the method first', async () => {
    await site.visit(TOUR, {}, async (page) => {
      const url = page.url();
      const counterparts = page.locator('[data-counterparts] a');
      const firstLabels = async (): Promise<string[]> => {
        await counterparts.first().waitFor();
        return (await counterparts.allTextContents()).slice(0, 3);
      };
      // A step links to a line inside the method, and a tag to its declaration.
      await page.locator('[data-steps] a:visible', { hasText: 'Leader.tryToCommit' }).first().click();
      expect(await firstLabels()).toEqual(['Proposals.commit', 'proposals.ts', 'leader.ts']);
      await counterparts.first().click();
      await page.locator('header [data-apache-name$="Leader#propose"]').click();
      expect(await firstLabels()).toEqual(['Proposals.propose', 'proposals.ts', 'leader.ts']);
      await page.goBack();
      await page.goBack();
      await page.locator('[data-steps]').first().waitFor();
      expect([page.url(), await page.evaluate(() => history.state?.javaDialog)]).toEqual([url, undefined]);
    });
  });
});
