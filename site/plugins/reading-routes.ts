/** Gives every page the routes through the book, with the title, the time and the prerequisites of each step. */
import type { Plugin } from '@docusaurus/types';
import { type Chapter, chapters, eveningPage, type Lab, labs, labUrl, sitePageUrl } from '../book';
import { readProjectFile } from '../project-file';
import { readingRoutes } from '../reading-routes';
import { EVENING, labStep, ROUTES_PLUGIN, type RoutesData, type Step, tourStep } from '../src/routes/steps';
import { manifestOf } from './lab-editor';
import { readingMinutes } from './reading-time';

export default function readingRoutesPlugin(): Plugin {
  return {
    name: ROUTES_PLUGIN,
    async contentLoaded({ actions }) {
      actions.setGlobalData(await routesData());
    },
  };
}

export async function routesData(): Promise<RoutesData> {
  const evening: Step = {
    id: EVENING,
    title: 'ZooKeeper in one evening',
    href: sitePageUrl(eveningPage),
    minutes: minutesOf(eveningPage),
    prerequisites: [],
  };
  const steps = [evening, ...chapters.flatMap(stepsOfChapter), ...(await Promise.all(labs.map(stepOfLab)))];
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

const minutesOf = (page: string): number => readingMinutes(readProjectFile(page));
