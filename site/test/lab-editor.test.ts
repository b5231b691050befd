/** Does labs in the browser, as a reader with nothing installed would. */
import { readFileSync } from 'node:fs';
import type { Locator, Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace, readText } from '../../labs/runner/project.node.js';
import { readRightAnswers, readStepAnswers, readWrongAnswers } from '../../labs/runner/verify/known-answers.node.js';
import { accessibilityProblems, describeSite, NARROW, pageReady } from './browser.js';

const EDITOR = '/labs/15-fast-leader-election/editor/';
const labs = await loadLabs();
const lab = findLab(labs, '15');
const reference = readText(projectWorkspace.referenceFile(lab));

const button = (scope: Page | Locator, name: string | RegExp): Locator => scope.getByRole('button', { name });

async function enterCode(page: Page, source: string): Promise<void> {
  await page.locator('.cm-content').press('ControlOrMeta+a');
  await page.keyboard.insertText(source);
}

/** @returns the verdict */
async function runChecks(page: Page): Promise<string | null> {
  await page.locator('.cm-content').press('ControlOrMeta+Enter');
  await page.locator('[data-results="finished"]').waitFor();
  return page.locator('[data-results] [data-verdict]').textContent();
}

describeSite('a lab in the browser', (site) => {
  test('the slow starter of lab 7 shows its figures and its timeline, also on a phone', async () => {
    await site.visit('/labs/07-standalone-startup/editor/', { viewport: NARROW }, async (page) => {
      await runChecks(page);
      expect(await page.locator('[data-report] [data-timeline]').textContent()).toContain('writes per fsync: 1');
      expect(await page.locator('[data-check="m1"]').innerText()).toContain('yours 495, target 25,000');
      expect(await accessibilityProblems(page)).toEqual([]);
    });
  });

  test('lab 7 keeps a personal best across visits, and remarks on the challenge', async () => {
    const lab7 = findLab(labs, '07');
    const answer = readRightAnswers(projectWorkspace, lab7).find(
      ({ name }) => name === 'learns-whether-clients-return',
    );
    if (answer === undefined) throw new Error('the right answer is missing');
    await site.visit('/labs/07-standalone-startup/editor/', {}, async (page) => {
      const records = page.getByRole('list', { name: 'Records' });
      await enterCode(page, readText(projectWorkspace.referenceFile(lab7)));
      expect(await runChecks(page)).toMatch(/^All \d+ checks pass\.$/);
      expect(await page.locator('[data-check="m7"]').textContent()).toContain('not met');
      await expect.poll(() => page.evaluate(() => JSON.stringify(localStorage))).toContain('7357');
      await page.reload();
      await pageReady(page);
      await enterCode(page, answer.text);
      await runChecks(page);
      expect(await records.innerText()).toMatch(
        /m7: [\d,]+\. A new best, after 7,357\. You beat the reference\. You have met the challenge\./,
      );
      expect(await accessibilityProblems(page)).toEqual([]);
    });
  });

  test('a reader passes lab 15, kills the leader that their code elected, and sees the logs converge', async () => {
    await site.visit('/labs/15-fast-leader-election/', {}, async (page) => {
      await page.getByRole('link', { name: 'Do this lab in your browser' }).click();
      await enterCode(page, reference);
      expect(await runChecks(page)).toMatch(/^All \d+ checks pass\.$/);

      await button(page, 'Simulate: three servers').click();
      const panel = page.locator('[data-scenario="three-servers"]');
      const formerLeader = panel.locator('fieldset', { hasText: 'zoo3' });
      const finish = async (transcriptLine: string): Promise<void> => {
        await expect.poll(() => panel.locator('[data-transcript]').textContent()).toContain(transcriptLine);
        await button(panel, 'Go to end').click();
      };
      const lastRow = () =>
        panel
          .locator('[data-zxid^="2"]', { hasText: 'setData' })
          .locator('[data-mark]')
          .evaluateAll((cells) => cells.map((cell) => cell.getAttribute('data-mark')));
      await button(formerLeader, 'Kill').click();
      expect(await button(panel, /Copy a link/).count()).toBe(0);
      await button(formerLeader, 'Restart').waitFor();
      await panel.locator('[data-stage]').press('End');
      await panel.locator('[data-card="zoo2"]', { hasText: 'leader' }).waitFor();
      await button(panel, /^Packets$/).click();
      await finish('zoo2 leads, serving');
      await panel.getByLabel('Operation').fill('set /payout batch=8');
      await page.keyboard.press('Enter');
      await finish('COMMIT');
      expect(await lastRow()).toEqual(['committed', 'committed', 'none']);
      await button(formerLeader, 'Restart').click();
      await finish('zoo3 follows 2, serving');
      expect(await lastRow()).toEqual(['committed', 'committed', 'committed']);
    });
  });

  test("a simulation runs the reader's file, and not the reference", async () => {
    await site.visit(EDITOR, {}, async (page) => {
      await button(page, 'Simulate: three servers').click();
      await page.getByText(/The simulation failed: .*lab 15\.\d is not written yet/).waitFor();
    });
  });

  test("a wrong answer gets the command line's message, a hint and a player, on a phone in dark mode", async () => {
    const answer = readWrongAnswers(projectWorkspace, lab).find(({ name }) => name === 'followers-know');
    if (answer === undefined) throw new Error('the wrong answer is missing');
    await site.visit(EDITOR, { viewport: NARROW, dark: true }, async (page) => {
      await enterCode(page, answer.text);
      expect(await runChecks(page)).toMatch(/^\d+ of \d+ checks pass\.$/);
      expect(await page.locator('[data-results]').textContent()).toContain(answer.message);
      expect(await page.locator(`[data-check="${answer.caughtBy}"]`).getAttribute('data-state')).toBe('failed');
      const gap = page.locator('[data-gap="15.5"]');
      await button(gap, /^Hint 1/).click();
      expect(await gap.locator('ol > li').count()).toBe(1);
      await button(page, 'Watch this run').click();
      await page.locator('[data-player] [data-caption]').getByText('The check fails here').waitFor();
      expect(await accessibilityProblems(page)).toEqual([]);
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(NARROW.width);
    });
  });

  test('a reader watches a failing run, steps back to their print, and sees the same run pass after the fix', async () => {
    const bug = "console.log('<b>trusts</b>', vote.leader);\nif (votes.size > 0) return true;\n";
    await site.visit(EDITOR, {}, async (page) => {
      await enterCode(page, reference.replace('    return votes.get(vote.leader)?.state', `${bug}$&`));
      await button(page, 'Run the checks').click();
      await button(page, 'Watch this run').click();
      const player = page.locator('[data-player]');
      const caption = player.locator('[data-caption]');
      expect(await caption.textContent()).toContain('Got: follows server 4');
      expect(await player.locator('[data-your-code]').textContent()).toMatch(/on zk5.*checkLeader\([^\n]*→ true/s);

      await player.getByLabel('Show').selectOption('only prints');
      await button(player, 'Step back').click();
      expect(await caption.textContent()).toBe('zk5 prints: <b>trusts</b> 4n');
      await button(player, /^Go to line/).click();
      expect(await page.locator('.cm-activeLine').textContent()).toContain('console.log');

      await enterCode(page, reference);
      await button(player, 'Run it again with my changes').click();
      await caption.getByText('the check passes').waitFor();
    });
  });

  test('in lab 0, each payment is on its own lifeline, and the calls are those of the worker that should have stopped', async () => {
    const first = findLab(labs, '00');
    const answer = readWrongAnswers(projectWorkspace, first).find(
      ({ name }) => name === 'heard-nothing-so-all-is-well',
    );
    await site.visit('/labs/00-introduction/editor/', {}, async (page) => {
      await enterCode(page, answer?.text ?? '');
      await runChecks(page);
      await button(page, 'Watch this run').click();
      const player = page.locator('[data-player]');
      const [, innocent, guilty] =
        /Got: (w\d) and (w\d)/.exec((await player.locator('[data-caption]').textContent()) ?? '') ?? [];
      const xOf = async (text: string): Promise<number> =>
        Number(await player.locator('[data-entry] text', { hasText: text }).last().getAttribute('x'));
      expect(Math.sign((await xOf(`${guilty} pays`)) - (await xOf(`${innocent} pays`)))).toBe(
        guilty?.localeCompare(innocent ?? ''),
      );
      const code = player.locator('[data-your-code]');
      expect(await code.textContent()).toContain(`Your code on ${guilty}`);
      expect(await code.locator('summary').last().textContent()).toMatch(/mayPay\(\) → true$/);
      await player.getByLabel('Machine').selectOption(innocent ?? '');
      expect(await code.textContent()).toMatch(
        /run\([^)]*\) → \(still waiting\).*tryToLead\(\) → false.*tryToLead\(\) → true/s,
      );
    });
  });

  test('a pass of lab 0 closes the replay of the failure, and suggests the next labs', async () => {
    const first = findLab(labs, '00');
    const [wrong] = readWrongAnswers(projectWorkspace, first).filter(
      ({ name }) => name === 'heard-nothing-so-all-is-well',
    );
    await site.visit('/labs/00-introduction/editor/', {}, async (page) => {
      expect(await page.locator('h1').textContent()).toBe('Lab 00: Leader election');
      const suggestions = page.locator('[data-suggestion] a');
      await enterCode(page, wrong?.text ?? '');
      await runChecks(page);
      await button(page, 'Watch this run').click();
      await page.locator('[data-player]').waitFor();
      expect(await suggestions.count()).toBe(0);

      await enterCode(page, readText(projectWorkspace.referenceFile(first)));
      expect(await runChecks(page)).toMatch(/^All \d+ checks pass\.$/);
      expect(await page.locator('[data-player]').count()).toBe(0);
      expect(await suggestions.allTextContents()).toEqual(['A fast write path', 'Build Zab', 'The data tree']);
      await suggestions.nth(1).click();
      await page.getByRole('heading', { level: 1, name: 'Build Zab' }).waitFor();
      await page.goBack();
      await page.reload();
      expect(await page.locator('[data-last-grade]').textContent()).toBe('ResultsLast grade: 20 of 20 points.');
    });
  });

  test("the capstone's first answer replicates in a simulation, and the next step shows how it loses a write", async () => {
    const [naive] = readStepAnswers(projectWorkspace, findLab(labs, 'capstone'));
    await site.visit('/labs/33-outlook/editor/', {}, async (page) => {
      await enterCode(page, naive?.text ?? '');
      await runChecks(page);
      expect(await page.locator('[data-row="Got"]').textContent()).toContain('1:1 is lost');
      expect(await page.locator('[data-violations]').count()).toBe(0);
      await button(page.locator('[data-gap="step-2"]'), 'Hint 1 of 3').click();
      await button(page, 'Watch this run').click();
      await page.locator('[data-player]').waitFor();
      await button(page, /^Simulate/).click();
      const follower = page.locator('[data-scenario="capstone-ensemble"] [data-card="zoo1"]');
      await expect.poll(() => follower.textContent()).toContain('batch=7');
      // The step survives a reload, and a slip that breaks the one before it.
      await enterCode(page, naive?.text.replace('host.serve();', '') ?? '');
      await page.reload();
      await page.getByText('Continue with the page of step 2.').waitFor();
      expect(await page.locator('[data-last-grade]').textContent()).toMatch(/step 2 of 10\.The file has changed/);
      page.once('dialog', (dialog) => void dialog.accept());
      await button(page, 'Reset').click();
      await page.getByText('Begin with the page of step 1.').waitFor();
      await page.keyboard.press('ControlOrMeta+z');
      await page.getByText('Continue with the page of step 2.').waitFor();
      expect(await runChecks(page)).toBe('Check t1 fails.');
      expect(await page.locator('[data-regression]').textContent()).toContain('Step 1 passed before');
      expect(await page.locator('[data-results]').textContent()).not.toMatch(/\d points/);
      await page.locator('[data-step="2"]').getByRole('link', { name: 'Power loss' }).click();
      await page.waitForURL('**/steps/02-power-loss/');
    });
  });

  test('an endless loop can be stopped, and the next run works', async () => {
    await site.visit(EDITOR, {}, async (page) => {
      await enterCode(page, `${reference}\nfor (;;) {}`);
      await expect.poll(() => page.workers().length, { message: 'the language service' }).toBe(1);
      const started = page.waitForEvent('worker');
      await button(page, 'Run the checks').click();
      const worker = await started;
      await Promise.all([new Promise((resolve) => worker.once('close', resolve)), button(page, 'Stop').click()]);
      await enterCode(page, '// Line 1\nconst x = (;');
      expect(await runChecks(page)).toBe('Your file does not compile.');
      await button(page, 'Go to line 2').waitFor();
    });
  });

  test('a check that hangs is ended and named', async () => {
    await site.visit(EDITOR, {}, async (page) => {
      await enterCode(page, reference.replace(/function totalOrderPredicate[^{]*\{/, '$& for (;;) {}'));
      await runChecks(page);
      expect(await page.locator('[data-check="u1"]').getAttribute('data-state')).toBe('failed');
      expect(await page.locator('[data-results]').textContent()).toContain('never returns');
    });
  });

  test.each(['utf8', 'utf16le'] as const)(
    'work survives a reload, and moves to and from a %s file',
    async (encoding) => {
      await site.visit(EDITOR, {}, async (page) => {
        const file = {
          name: 'mine.ts',
          mimeType: 'text/plain',
          buffer: Buffer.from('\ufeff// é <b>\r\nexport class ElectionRound {}\r\n', encoding),
        };
        await page.locator('input[type="file"]').setInputFiles(file);
        await page.locator('.cm-content').getByText('// é <b>').waitFor();
        await page.reload();
        await pageReady(page);
        const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
        expect(download.suggestedFilename()).toBe('election-round.ts');
        expect(readFileSync(await download.path(), 'utf8')).toBe('// é <b>\nexport class ElectionRound {}\n');
      });
    },
  );

  test.each([
    ['', 'mine.ts is empty. Open your election-round.ts.'],
    [readText(projectWorkspace.starterFile(findLab(labs, '14'))), 'mine.ts is not a file of this lab.'],
  ])('a file that is not for this lab is refused (%#)', async (text, message) => {
    await site.visit(EDITOR, {}, async (page) => {
      await page
        .locator('input[type="file"]')
        .setInputFiles({ name: 'mine.ts', mimeType: '', buffer: Buffer.from(text) });
      await page.getByText(message).waitFor();
      expect(await button(page, 'Reset').isDisabled()).toBe(true);
    });
  });

  test('work that an earlier release saved opens whole, and its original outlasts an edit', async () => {
    const work = { source: '// migrated\n', namesVersion: '0123456789ab', original: '// mine\n', hints: { '29.1': 1 } };
    await site.visit('/labs/29-zab/editor/', {}, async (page) => {
      await page.evaluate((stored) => localStorage.setItem('zoowalk.lab.29-zab', stored), JSON.stringify(work));
      await page.reload();
      await page.locator('.cm-content').press('x');
      await page.reload();
      await page.locator('.cm-content').getByText('x// migrated').waitFor();
      expect(await page.locator('[data-gap="29.1"] ol > li').count()).toBe(1);
      const [download] = await Promise.all([
        page.waitForEvent('download'),
        button(page, 'Download the original').click(),
      ]);
      expect(readFileSync(await download.path(), 'utf8')).toBe(work.original);
    });
  });

  test('the grader is not downloaded until the reader runs it', async () => {
    await site.visit(EDITOR, {}, async (page) => {
      const downloads: string[] = [];
      page.on('request', (request) => request.url().includes('/data/') && downloads.push(request.url()));
      await page.reload();
      await page.locator('.cm-content').press('x');
      await page.locator('.cm-lintRange-error').waitFor();
      expect(new Set(downloads).size, 'the compiler').toBe(1);
      await page.keyboard.press('Backspace');
      expect(await runChecks(page)).toMatch(/^0 of \d+ checks pass\.$/);
      expect(new Set(downloads).size, "the compiler, the grader and the lab's checks").toBe(3);
    });
  });
});
