/** Tests the Playground in the browser, as a reader uses it. */
import type { Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { exercises } from '../../simulator/playground/exercises.js';
import { chapterText } from '../../tests/harness/chapter-text.node.js';
import { accessibilityProblems, describeSite, pageReady } from './browser.js';

const LAPTOP = { width: 1366, height: 650 };
const PHONE = { width: 375, height: 667 };

const inputOf = (page: Page, shell: string): Locator => page.getByLabel(`Command for ${shell}`);
const logOf = (page: Page, shell: string): Locator => page.getByRole('log', { name: shell });
const button = (page: Page, name: string): Locator => page.getByRole('button', { name, exact: true });

async function type(page: Page, shell: string, line: string): Promise<void> {
  await inputOf(page, shell).fill(line);
  await inputOf(page, shell).press('Enter');
}

/** Each page's commands, with what both shells print in response. */
const EVENING: Record<string, readonly (readonly [shell: string, line: string, ...printed: string[]])[]> = {
  znodes: [
    ['w1', 'create /payout/leader w1', 'w1 Created /payout/leader'],
    ['w2', 'create /payout/leader w2', 'w2 Node already exists: /payout/leader'],
    ['w1', 'set -v 0 /payout/config batch=200'],
    ['w2', 'set -v 0 /payout/config batch=50', 'w2 version No is not valid : /payout/config'],
    ['w2', 'get /payout/config', 'w2 batch=200'],
  ],
  sessions: [
    ['w1', 'create -e /payout/leader w1', 'w1 Created /payout/leader'],
    ['w1', 'create /payout/done 10', 'w1 Created /payout/done'],
    ['w2', 'ls /payout', 'w2 [done, leader]'],
    ['w1', 'quit', 'w1 The shell has exited.'],
    ['w2', 'ls /payout', 'w2 [done]'],
  ],
  watches: [
    ['w2', 'get -w /payout/leader', 'w2 w1'],
    ['w1', 'delete /payout/leader', 'w2 WatchedEvent state:SyncConnected type:NodeDeleted path:/payout/leader zxid: 5'],
    ['w1', 'create -e /payout/leader w1', 'w1 Created /payout/leader'],
    ['w1', 'delete /payout/leader'],
  ],
};

describeSite("the evening's shells", (site) => {
  const outputOf = async (page: Page, shell: string): Promise<string[]> => {
    const texts = await logOf(page, shell).locator('[data-line]:not([data-line="command"])').allTextContents();
    return texts.map((text) => `${shell} ${text}`);
  };

  test.each(Object.entries(EVENING))('of %s run each offered command, and start over', async (name, steps) => {
    await site.visit(`/one-evening/${name}/`, { viewport: PHONE }, async (page) => {
      const shells = page.locator('[data-shells]');
      const guide = page.locator('[data-guide]');
      const output = async (): Promise<string[]> => [...(await outputOf(page, 'w1')), ...(await outputOf(page, 'w2'))];
      const heightOf = async (): Promise<number | undefined> => (await shells.boundingBox())?.height;
      const unloadedPx = await heightOf();
      await shells.scrollIntoViewIfNeeded();
      await guide.waitFor();
      const atStart = await output();
      const expected = [...atStart];
      for (const [index, [shell, line, ...printed]] of steps.entries()) {
        expect(await guide.textContent()).toContain(`In ${shell}, type ${line}`);
        await type(page, shell, line);
        await guide.getByText(`Step ${index + 1} of ${steps.length}.`).waitFor({ state: 'detached' });
        expected.push(...printed);
        expect((await output()).toSorted()).toEqual(expected.toSorted());
      }
      expect(await button(page, 'Do it').count()).toBe(0);
      expect(await heightOf()).toBeCloseTo(unloadedPx ?? 0);
      expect(new URL(page.url()).search).toBe('');
      expect(await accessibilityProblems(page)).toEqual([]);

      await button(page, 'Start over').click();
      await guide.getByText('Step 1 of').waitFor();
      expect(await output()).toEqual(atStart);
      const transcript = page.locator('pre:visible', { hasText: `> ${steps[0]?.[1]}` });
      expect(await transcript.count()).toBe(0);
      await page.emulateMedia({ media: 'print' });
      const onPaper = [await shells.isVisible(), await transcript.count()];
      await page.emulateMedia({ media: null });
      expect(onPaper).toEqual([false, 1]);
    });
  });

  test('say what differs after a slip, and the keyboard alone can start over and finish', async () => {
    await site.visit('/one-evening/sessions/', {}, async (page) => {
      const guide = page.locator('[data-guide]');
      await page.locator('[data-shells]').scrollIntoViewIfNeeded();
      await type(page, 'w1', 'create /payout/leader w1');
      await guide.getByText(/should be ephemeral .* but it is persistent/).waitFor();
      await guide.getByRole('button', { name: 'Start over' }).press('Enter');
      for (const step of [1, 2, 3, 4, 5]) {
        await guide.getByText(new RegExp(`Step ${step} of 5.* In w., type`)).waitFor();
        await page.keyboard.press('Enter');
      }
      await page.locator('[data-guide]:focus', { hasText: 'Closing a session deletes' }).waitFor();

      await inputOf(page, 'w2').fill('ls /pay');
      await page.keyboard.press('Tab');
      await expect.poll(() => inputOf(page, 'w2').inputValue()).toBe('ls /payout');
      await page.keyboard.press('Tab');
      expect(await page.locator('input:focus').count()).toBe(0);

      await page.getByLabel('Nothing: it stays').check();
      await button(page, 'Show what happens').press('Enter');
      expect(await page.locator(':focus').allTextContents()).toEqual(['Explanation']);
    });
  });
});

describeSite('the Playground', (site) => {
  test.each([LAPTOP, PHONE])("runs chapter 00's session as printed, at $width pixels", async (viewport) => {
    await site.visit('/chapters/00-introduction/', { viewport }, async (page) => {
      await page.getByRole('link', { name: 'Try it' }).first().click();
      const follow = async (shell: string, phrase: string): Promise<void> => {
        for (const line of chapterText('00-introduction').fenceAfter(phrase)) {
          if (line.startsWith('> ')) await type(page, shell, line.slice(2));
          else await logOf(page, shell).getByText(line, { exact: true }).waitFor();
        }
      };
      await follow('w1', 'Create three of them');
      await follow('w2', 'try the same as `w2`');
      await page.locator('[data-tree] li', { hasText: /owned by w1.*w2 watches/ }).waitFor();
      await type(page, 'w1', 'quit');
      await follow('w2', 'the second shell prints');
      await page.getByText('The transcript ends here.').waitFor();
      await inputOf(page, 'w2').press('ArrowUp');
      await inputOf(page, 'w2').press('ArrowUp');
      await inputOf(page, 'w2').press('Enter');
      await page.getByText('owned by w2').waitFor();
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(viewport.width);
      // A phone's screen holds both shells, and a laptop's everything.
      const lowest = viewport === PHONE ? inputOf(page, 'w2') : page.locator('[data-playground]');
      const bottom = await lowest.evaluate((element) => element.getBoundingClientRect().bottom + scrollY);
      expect(bottom).toBeLessThanOrEqual(viewport.height);
    });
  });

  test('lets time pass until it is paused, and its address repeats the run', async () => {
    await site.visit('/playground/?try=ephemeral', { dark: true }, async (page) => {
      await expect.poll(() => page.getByRole('timer').textContent()).not.toBe('0.0 s');
      await button(page, 'Stop clock').click();
      for (const step of [1, 2, 3]) {
        await page.getByText(`Step ${step} of 3.`).waitFor();
        await button(page, 'Do it').click();
      }
      await page.getByText('owned by w1').waitFor();
      await button(page, 'Skip 10 s').dblclick();
      await logOf(page, 'w2').getByText('NodeDeleted').waitFor();
      await type(page, 'w2', 'version');
      await page.waitForURL(/version&at=\d+&paused/);
      const before = await page.locator('[data-playground]').textContent();
      await page.reload();
      await pageReady(page);
      expect(await page.locator('[data-playground]').textContent()).toBe(before);
    });
  });

  test('keeps the time in its address while the clock runs', async () => {
    await site.visit('/playground/?servers=1&do=0+type+w1+create+-e+/a&do=100+kill+w1', {}, async (page) => {
      await button(page, 'Skip 10 s').dblclick();
      await page.waitForURL((url) => Number(url.searchParams.get('at')) > 20_000);
      await page.reload();
      expect(await page.locator('[data-playground]').textContent()).not.toContain('owned by w1');
    });
  });

  test('completes, changes servers, and opens the packets of a command', async () => {
    await site.visit('/playground/', { viewport: PHONE }, async (page) => {
      await type(page, 'w1', 'connect zoo3');
      await page.getByRole('heading', { name: 'w1 on zoo3' }).waitFor();
      await inputOf(page, 'w1').fill('tree /zookeeper/q');
      await inputOf(page, 'w1').press('Tab');
      await expect.poll(() => inputOf(page, 'w1').inputValue()).toBe('tree /zookeeper/quota');
      await type(page, 'w1', 'create /a <b>é</b>');
      await type(page, 'w2', 'tree /');
      await logOf(page, 'w2').getByText('<b>é</b>').waitFor();
      await button(page, 'Packets of create /a <b>é</b>').click();
      await page.getByRole('dialog').getByText('PROPOSAL').first().waitFor();
      expect(await accessibilityProblems(page)).toEqual([]);
    });
  });

  test('plays an election in slow motion, and the clock waits for it', async () => {
    await site.visit('/playground/?paused=1', { allowMotion: true }, async (page) => {
      await button(page, 'Kill: zoo3').waitFor();
      // A slow machine could miss a state between two looks from here.
      const seen = page.evaluate(
        () =>
          new Promise<string[]>((resolve) => {
            const picture = document.querySelector('[data-picture]') as Element;
            const states: string[] = [];
            new MutationObserver(() => {
              states.push(`${document.querySelector('[role="timer"]')?.textContent} ${picture.textContent}`);
              if (picture.textContent?.includes('epoch 2')) resolve(states);
            }).observe(picture, { subtree: true, childList: true, characterData: true });
          }),
      );
      await button(page, 'Kill: zoo3').press('Enter');
      await page.locator('[data-card="zoo3"]').getByText('down').waitFor();
      await button(page, 'Start clock').click();
      const states = await seen;
      expect(states).toContainEqual(expect.stringMatching(/has no leader.*vote: zoo2/));
      expect(states.at(-1)).toMatch(/^0\.[0-3] s/);
    });
  });

  test("leads a shell whose only server is dead to a new session, and links an exercise's lesson", async () => {
    await site.visit(
      '/playground/?do=0+type+w1+connect+zoo1&do=1000+kill+zoo1&at=20000',
      { viewport: PHONE },
      async (page) => {
        await page.getByPlaceholder('Type connect zoo2,zoo3').waitFor();
        await type(page, 'w1', 'connect zoo2,zoo3');
        await page.getByRole('heading', { name: /^w1 on zoo[23]$/ }).waitFor();
        for (const { title, steps, section } of exercises.values()) {
          await page.getByRole('link', { name: title }).click();
          for (const [index] of steps.entries()) {
            await page.getByText(`Step ${index + 1} of ${steps.length}.`).waitFor();
            await button(page, 'Do it').click();
          }
          await page.getByRole('link', { name: section.title }).click();
          expect(await page.locator(`[id="${section.path.split('#')[1]}"]`).textContent()).toContain(section.title);
          await page.goBack();
        }
      },
    );
  });

  test('says that a link is not valid, and starts a new run', async () => {
    await site.visit('/playground/?do=0+kill+zoo9', {}, async (page) => {
      await page.getByRole('alert').getByText('an action that is not valid').waitFor();
      await button(page, 'Kill: zoo3').waitFor();
    });
  });

  test('opens a link with a command, and announces no answer after it', async () => {
    const actions = '[[1,{"kind":"operation","client":"w1","line":"set -v 0 /payout batch=8"}]]';
    await site.visit(`/playground/?run=three-servers&seed=7&story=99&actions=${actions}`, {}, async (page) => {
      await page.getByText('> set -v 0 /payout batch=8').waitFor();
      expect(await page.locator('[data-caption]').textContent()).toMatch(/^\s*zoo3 leads/);
    });
  });
});
