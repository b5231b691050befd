/** Checks the book's tours against the recorded traces. live.node.test.ts checks those against the real servers. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { chapterPages } from '#tests/harness/chapter-text.node.js';
import { chaptersDirectory } from '#tests/harness/facts.node.js';
import { PROJECTS } from '../scripts/apache-links/projects.js';
import { loadScenario, loadTour, loadTrace, scenarioNames } from './catalog.node.js';
import { loadTourTrace } from './site-data.node.js';
import { joinTrace } from './trace.js';

/** Its tour is of Jute's compiler, which runs when ZooKeeper is built. */
const BUILD_TIME_TOUR = '05-jute/tour.mdx';

const pages = chapterPages().map((path) => ({ path, text: readFileSync(join(chaptersDirectory, path), 'utf8') }));
const toured = pages.filter(({ path }) => path !== BUILD_TIME_TOUR && path.endsWith('/tour.mdx'));

const scenariosIn = (page: string): string[] => page.match(/(?<=^<Trace scenarios=")[^"]*/gm) ?? [];

test.each(['scenarios', 'recorded'])('each file in %s/ belongs to a tour', (folder) => {
  const files = readdirSync(new URL(folder, import.meta.url));
  expect(files.flatMap((file) => /^(.+)\.(ts|json)$/.exec(file)?.[1] ?? []).sort()).toEqual(scenarioNames().sort());
});

test.each(toured)('the real server takes the tour in $path', ({ text }) => {
  const traces = scenariosIn(text).map(loadTrace);
  expect(text, 'the tour needs <Steps />').toMatch(/^<Steps\b/m);
  expect(text, 'the steps take the place of a table').not.toMatch(/^\| Stop \|/m);
  expect(traces.length, 'the tour needs a <Trace scenarios="…" />').toBeGreaterThan(0);
  expect(traces.flatMap(({ steps }) => steps.filter(({ isDetail }) => !isDetail)).length).toBeGreaterThanOrEqual(10);
  expect(
    traces[0]?.steps.filter(({ question }) => question),
    'the first scenario needs a question',
  ).toHaveLength(1);
});

test.each(scenarioNames())('the scenario %s is complete', async (name) => {
  const { steps } = await loadScenario(name);
  // Throws if a function of ours, its call or a marked line is gone.
  const { versions, chapterFolder } = loadTourTrace(name);
  expect(versions).toEqual(Object.fromEntries(PROJECTS.map((project) => [project.name, project.version])));
  expect(scenariosIn(pages.find(({ path }) => path === `${chapterFolder}/tour.mdx`)?.text ?? '')).toContain(name);
  const mainSteps = steps.filter(({ isDetail }) => !isDetail);
  expect(mainSteps.length).toBeLessThanOrEqual(25);
  const differing = steps.filter(
    ({ apache, ours }) => apache === null || ours === null || apache.via?.kind === 'queue',
  );
  expect(
    differing.filter(({ difference }) => !difference).map(({ caption }) => caption),
    'say why the two differ',
  ).toEqual([]);
});

test.each([
  ['apache', { show: { zxid: 'lastCommitted' } }],
  ['apache', { calls: 'Leader.inform' }],
  ['ours', { show: { zxid: 'ackedZxid' } }],
  ['ours', { calls: 'hasQuorumAck' }],
] as const)('a recording is refused after an edit of the probe in %s: %o', (side, edit) => {
  const name = 'truncated-commit';
  const tour = loadTour(name);
  const recording = JSON.parse(readFileSync(new URL(`recorded/${name}.json`, import.meta.url), 'utf8'));
  const steps = tour.steps.map((step, index) => (index === 0 ? { ...step, [side]: { ...step[side], ...edit } } : step));
  expect(() => joinTrace(name, { ...tour, steps }, recording)).toThrow(`step 1; run: npm run trace ${name} -- --save`);
});
