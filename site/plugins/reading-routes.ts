/**
 * Gives every page the routes through the book, with the title, the time and the prerequisites of each step, and adds the
 * page for printing the evening.
 */
import type { Plugin } from '@docusaurus/types';
import { routePath } from '../../scripts/site/address.node';
import { type Chapter, chapters, evening, type Lab, labs, labUrl, zabSteps } from '../book';
import { readProjectFile } from '../project-file';
import { readingRoutes } from '../reading-routes';
import {
  EVENING,
  EVENING_PRINT_URL,
  EVENING_TITLE,
  EVENING_URL,
  labStep,
  ROUTES_PLUGIN,
  type RoutesData,
  type Step,
  tourStep,
} from '../src/routes/steps';
import { manifestOf } from './lab-editor';
import { readingMinutes } from './reading-time';

export default function readingRoutesPlugin(): Plugin {
  return {
    name: ROUTES_PLUGIN,
    async contentLoaded({ actions }) {
      actions.setGlobalData(await routesData());
      actions.addRoute({
        path: routePath(EVENING_PRINT_URL),
        exact: true,
        component: '@site/src/routes/WholeEvening.tsx',
        modules: { pages: evening.map((page) => ({ Page: page.replace(/^site/, '@site') })) },
      });
    },
  };
}

export async function routesData(): Promise<RoutesData> {
  const first: Step = {
    id: EVENING,
    title: EVENING_TITLE,
    href: EVENING_URL,
    minutes: minutesOf(...evening),
    prerequisites: [],
  };
  const steps = [first, ...chapters.flatMap(stepsOfChapter), ...(await Promise.all(labs.map(stepOfLab))), ...zabSteps];
  return { steps, routes: readingRoutes };
}

function stepsOfChapter({ number, label, lesson, tour, prerequisites }: Chapter): Step[] {
  const title = `${number} ${label}`;
  const first = { id: number, title, href: lesson.url, minutes: minutesOf(lesson.file), prerequisites };
  if (tour === null) return [first];
  return [
    first,
    {
      id: tourStep(number),
      title: `Tour ${number}: ${tour.label}`,
      href: tour.url,
      minutes: minutesOf(tour.file),
      prerequisites: [number],
    },
  ];
}

async function stepOfLab({ number, folder }: Lab): Promise<Step> {
  const { title, effortMinutes, after } = await manifestOf(folder);
  return {
    id: labStep(number),
    title: `Lab ${number}: ${title}`,
    href: labUrl(folder),
    minutes: 5 * Math.round((effortMinutes[0] + effortMinutes[1]) / 10),
    prerequisites: after.map(labStep),
  };
}

const minutesOf = (...pages: string[]): number => readingMinutes(pages.map(readProjectFile).join(''));
