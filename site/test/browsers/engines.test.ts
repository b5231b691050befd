/** A reader's short journey in Firefox and in WebKit, which is Safari's engine. Runs and grades must equal those of Node.js. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace, readText } from '../../../labs/runner/project.node.js';
import { readWrongAnswers } from '../../../labs/runner/verify/known-answers.node.js';
import type { StaticServer } from '../../../scripts/site/static-server.node.js';
import { quorumWrite } from '../../../simulator/scenarios/17-leader/quorum-write.js';
import { ensembleSubject } from '../../../tests/harness/ensemble-stories.js';
import { serveTestBuild } from '../browser.js';
import { Browser, ENGINES } from './webdriver.js';

const ENTER = '\uE007';
const CONTROL = '\uE009';

// Computed before the browsers start: a simulated run forbids real timers.
const { story } = await ensembleSubject('quorum-write', quorumWrite).tell({ seed: 5 });
const lab = findLab(await loadLabs(), '00');
const reference = readText(projectWorkspace.referenceFile(lab));

/** Adds a line at the start of `tryToLead`. */
function startingWith(code: string): { source: string; line: number } {
  const lines = reference.split('\n');
  const index = lines.findIndex((line) => line.includes('async tryToLead(')) + 1;
  return { source: lines.toSpliced(index, 0, code).join('\n'), line: index + 1 };
}

describe.each(ENGINES)('in %s', (engine) => {
  const browser = new Browser();
  let server: StaticServer;
  beforeAll(async () => {
    server = await serveTestBuild();
    await browser.start(engine);
  });
  afterAll(async () => {
    await browser.stop();
    await server?.close();
  });

  const openStory = async (): Promise<void> => {
    await browser.open(`${server.url}/playground/?run=quorum-write&seed=5`);
    await browser.waitFor('[data-story-step]', '1 of');
  };

  test('a story has the steps that Node.js computes', async () => {
    await openStory();
    for (const [index, { what }] of story.steps.entries()) {
      if (index > 0) await browser.click('[data-next]');
      await browser.waitFor('[data-story-step]', `${index + 1} of ${story.steps.length}`);
      expect((await browser.textOf('[data-caption] strong'))?.replaceAll('\u00a0', ' ')).toBe(what);
    }
  });

  // WebDriver cannot zoom a page, but the property has the same effect.
  test.each(['0.8', '1.25'])("a picture's cards and text keep their proportions at a zoom of %s", async (zoom) => {
    await openStory();
    const measure = () =>
      browser.evaluate(async () => {
        await document.fonts.ready;
        const picture = document.querySelector('[data-picture]')?.getBoundingClientRect() as DOMRect;
        return Array.from(document.querySelectorAll('[data-card], [data-card] > :first-child span'), (element) => {
          const { left, width } = element.getBoundingClientRect();
          return [(left - picture.left) / picture.width, width / picture.width];
        }).flat();
      });
    const before = await measure();
    expect(before.length).toBeGreaterThan(0);
    await browser.evaluate(async (factor) => {
      document.documentElement.style.zoom = factor;
      // Sizes are observed once for each frame.
      for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
    }, zoom);
    expect(await measure()).toEqual(before.map((share) => expect.closeTo(share, 2)));
  });

  test("the Playground's shell watches a znode", async () => {
    const input = (shell: string): string => `[aria-label="Command for ${shell}"]`;
    const transcript = (shell: string): string => `[aria-label="Transcript of ${shell}"]`;
    await browser.open(`${server.url}/playground/`);
    await browser.waitFor(transcript('w2'), 'SyncConnected');
    await browser.type(input('w2'), `watch /${ENTER}`);
    await browser.waitFor(transcript('w2'), 'Watching /');
    await browser.type(input('w1'), `create /a x${ENTER}`);
    await browser.waitFor(transcript('w2'), 'NodeCreated /a');
  });

  describe('lab 00', () => {
    /** @returns the text of the results */
    async function grade(source: string): Promise<string> {
      await browser.open(`${server.url}/labs/${lab.folder}/editor/`);
      await browser.type('.cm-content', `${CONTROL}a`);
      await browser.evaluate((text) => {
        const paste = Object.assign(new Event('paste', { bubbles: true }), { clipboardData: { getData: () => text } });
        document.querySelector('.cm-content')?.dispatchEvent(paste);
      }, source);
      await browser.type('.cm-content', CONTROL + ENTER);
      return browser.waitFor('[data-results="finished"]');
    }

    test("a wrong answer gets the command line's message", async () => {
      const answer = readWrongAnswers(projectWorkspace, lab).find(({ caughtBy }) => caughtBy.startsWith('s'));
      if (answer === undefined) throw new Error('the wrong answer is missing');
      expect(await grade(answer.text)).toContain(answer.message);
    });

    test('a thrown error has its line, and a printed one its message', async () => {
      const { source, line } = startingWith(
        "console.log({ cause: new RangeError('printed') }); JSON.parse('null').leader;",
      );
      const results = await grade(source);
      expect(results).toContain('TypeError');
      expect(results).toContain(`Go to line ${line}`);
      expect(results).toContain('RangeError: printed');
    });

    test('an unhandled rejection fails', async () => {
      const { source } = startingWith("void Promise.reject(new Error('stray'));");
      expect(await grade(source)).toContain('there was an unhandled error');
    });

    test('the reference passes', async () => {
      expect(await grade(reference)).toMatch(/All \d+ checks pass/);
    });
  });
});
