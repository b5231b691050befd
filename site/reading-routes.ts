/** The orders in which to read the book. A test checks that each step comes after its prerequisites. */
import { type Chapter, chapters, labs, zabSteps } from './book';
import { EVENING, labStep, type Route, stepIdsOf, tourStep } from './src/routes/steps';

const hasLab = (number: string): boolean => labs.some((lab) => lab.number === number);

const hasTour = (number: string): boolean => chapters.some((chapter) => chapter.number === number && chapter.tour);

/** Follows each lesson with its tour, if it has one. */
const withTours = (...ids: string[]): string[] => ids.flatMap((id) => (hasTour(id) ? [id, tourStep(id)] : [id]));

/** Follows each chapter with its lab, if it has one. */
const withLabs = (numbers: string): string[] =>
  numbers.split(' ').flatMap((number) => (hasLab(number) ? withTours(number, labStep(number)) : withTours(number)));

export const readingRoutes: readonly Route[] = [
  {
    id: 'evening',
    title: 'One evening',
    about: 'The whole system in ten short pages, with stories and a first lab. Nothing to install.',
    stages: [{ title: 'The ideas, and a first lab', steps: [EVENING, 'lab 00'] }],
  },
  {
    id: 'zab',
    title: 'Build Zab',
    about: "Replicate a write, let the simulator break it one fault at a time, and lead two of Apache's servers.",
    stages: [
      { title: 'The ideas, and a first lab', steps: [EVENING, 'lab 00'] },
      { title: 'Your own Zab', steps: zabSteps.map(({ id }) => id) },
    ],
  },
  {
    id: 'week',
    title: 'One week',
    about: "The core chapters at about three hours a day. You follow Apache's server and write the core of Zab.",
    stages: [
      { title: 'Day 1: the data model, watches and sessions', steps: withTours('00', 'lab 00', '01', '02', '09') },
      { title: 'Day 2: session expiry and the client', steps: withTours('11', 'lab 11', '10') },
      { title: 'Day 3: the request path, and quorums', steps: withTours('07', '12', 'lab 07', '14') },
      { title: 'Day 4: a normal write', steps: withTours('lab 14', '17', 'lab 17') },
      { title: 'Day 5: leader election', steps: withTours('15', 'lab 15') },
      { title: 'Day 6: recovery', steps: withTours('29', 'lab 29', '16') },
      { title: 'Day 7: followers, locks and operations', steps: withTours('18', '21', '25', '26') },
    ],
  },
  {
    id: 'depth',
    title: 'In depth',
    about: 'Every chapter and every lab, ending with a Zab of your own.',
    stages: [
      { title: 'Foundations', steps: withLabs('00 01 02 03 04 05 06') },
      { title: 'Server and client', steps: withLabs('07 08 09 10 11 12 13') },
      { title: 'Replication', steps: withLabs('14 17 15 29 16 18 19') },
      { title: 'Storage', steps: withLabs('20 32') },
      { title: 'In practice', steps: withLabs('21 22 23 24 25 26 27') },
      { title: 'Other protocols, and the capstone', steps: withLabs('28 31 30 33') },
    ],
  },
];

/** The chapters in the order of "In depth", which Next follows for a reader without a route. */
export const teachingOrder: readonly Chapter[] = readingRoutes
  .filter(({ id }) => id === 'depth')
  .flatMap(stepIdsOf)
  .flatMap((id) => chapters.filter(({ number }) => number === id));
