/** Tests the editor's types and layout in a browser. lab-types.test.ts compares its verdicts with the command line's. */
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { LAB_LIBRARY } from '../../labs/runner/grading/import-rule.js';
import { findLab, loadLabs, projectWorkspace, readText } from '../../labs/runner/project.node.js';
import { accessibilityProblems, describeSite } from './browser.js';

const EDITOR = '/labs/00-introduction/editor/';
const labs = await loadLabs();
const reference = readText(projectWorkspace.referenceFile(findLab(labs, '0')));

async function enterCode(page: Page, source: string): Promise<void> {
  await page.locator('.cm-content').press('ControlOrMeta+a');
  await page.keyboard.insertText(source);
}

/** @returns the verdict */
async function runChecks(page: Page): Promise<string | null> {
  await page.getByRole('button', { name: 'Run the checks' }).click();
  await page.locator('[data-results="finished"]').waitFor();
  return page.locator('[data-verdict]').textContent();
}

describeSite("the types in a lab's editor", (site) => {
  test('a type error is underlined, fails the run and leads to its line; hover and completion work by keyboard', async () => {
    await site.visit(EDITOR, { dark: true }, async (page) => {
      await enterCode(page, `${reference}/** A <b>bold</b> claim. */\nconst wrong: number = "text";\n`);
      expect(await page.locator('.cm-lintRange-error').textContent()).toBe('wrong');
      expect(await runChecks(page)).toBe('Your file does not compile.');
      await page.getByRole('button', { name: `Go to line ${reference.split('\n').length + 1}` }).click();
      expect(await page.locator('.cm-activeLine').textContent()).toContain('const wrong');

      await page.keyboard.press('F8');
      await page.keyboard.press('ControlOrMeta+i');
      expect(await page.locator('.cm-description').textContent()).toBe('const wrong: numberA <b>bold</b> claim.');
      expect(await accessibilityProblems(page)).toEqual([]);
      await page.keyboard.press('Escape');
      expect(await page.locator('.cm-description').count()).toBe(0);
      await page.locator('.cm-lintRange-error').hover();
      await page.locator('.cm-tooltip-hover', { hasText: /const wrong: number/ }).waitFor();

      await page.keyboard.press('ControlOrMeta+End');
      await page.keyboard.type('wrong.toFi');
      await page.locator('.cm-completionInfo', { hasText: 'fixed-point' }).waitFor();
      expect(await page.getByRole('option').allTextContents()).toEqual(['toFixed']);
    });
  });

  test('a use of process is refused, and every module of the lab library loads', async () => {
    await site.visit(EDITOR, {}, async (page) => {
      await enterCode(page, `${reference}process.exit();\n`);
      expect(await page.locator('.cm-lintRange-error').textContent()).toBe('process');
      expect(await runChecks(page)).toBe('Your file reaches outside the lab.');
      await enterCode(page, LAB_LIBRARY.map((module) => `import '${module}';\n`).join('') + reference);
      expect(await runChecks(page)).toMatch(/^All \d+ checks pass\.$/);
    });
  });

  test('there is no pass while the compiler cannot be downloaded, and the next run tries again', async () => {
    await site.visit(EDITOR, {}, async (page) => {
      const [request] = await Promise.all([page.waitForRequest(/lab-compiler/), page.reload()]);
      const compiler = request.url();
      // As a captive portal would answer.
      await page.route(compiler, (route) => route.fulfill({ body: '<html>' }));
      await page.reload();
      await enterCode(page, reference);
      expect(await runChecks(page)).toBe('No verdict: the types were not checked.');
      expect(await page.locator('[data-type-report]').textContent()).toContain('could not be downloaded');
      await page.unroute(compiler);
      expect(await runChecks(page)).toMatch(/^All \d+ checks pass\.$/);
    });
  });

  test('the longest comment of all starters fits on one line at 1366 pixels', async () => {
    const comments = labs.flatMap((lab) =>
      readText(projectWorkspace.starterFile(lab))
        .split('\n')
        .filter((line) => /^ *(\/?\*|\/\/)/.test(line))
        .map((line) => ({ lab, line })),
    );
    const { lab, line } = comments.reduce((a, b) => (b.line.length > a.line.length ? b : a));
    await site.visit(`/labs/${lab.folder}/editor/`, { viewport: { width: 1366, height: 768 } }, async (page) => {
      await enterCode(page, `${'\n'.repeat(100)}${line}\n`);
      const heights = await page.locator('.cm-line').evaluateAll((lines) => lines.map((each) => each.clientHeight));
      expect(Math.max(...heights)).toBeLessThan(1.5 * Math.min(...heights));
      const fontSize = await page.locator('.cm-content').evaluate((content) => getComputedStyle(content).fontSize);
      expect(Number.parseFloat(fontSize), `shorten this line of lab ${lab.number}: ${line}`).toBeGreaterThanOrEqual(11);
    });
  });
});
