/** The routes through the book, as the build hands them to the browser. */

/** A page to read or a lab to do. */
export interface Step {
  /** `evening`, a chapter's number for its lesson, `tour 17`, `lab 17` or `zab 2`. Readers' browsers store these. */
  readonly id: string;
  readonly title: string;
  readonly href: string;
  /** An estimate. */
  readonly minutes: number;
  readonly prerequisites: readonly string[];
}

export interface Route {
  /** Readers' browsers store this. */
  readonly id: string;
  readonly title: string;
  readonly about: string;
  readonly stages: readonly { readonly title: string; readonly steps: readonly string[] }[];
}

export interface RoutesData {
  readonly steps: readonly Step[];
  readonly routes: readonly Route[];
}

export const ROUTES_PLUGIN: string = 'zoowalk-reading-routes';
export const ROUTES_URL: string = '/routes';
export const CAPSTONE: string = '33-outlook';
export const EVENING: string = 'evening';
export const EVENING_TITLE: string = 'ZooKeeper in one evening';
export const EVENING_URL: string = '/one-evening';
export const EVENING_PRINT_URL: string = `${EVENING_URL}/print`;

export const tourStep = (chapter: string): string => `tour ${chapter}`;

/** @param lab its number or its folder */
export const labStep = (lab: string): string => `lab ${lab.slice(0, 2)}`;

export const zabStep = (number: number): string => `zab ${number}`;

export const stepIdsOf = (route: Route): string[] => route.stages.flatMap(({ steps }) => steps);

export const totalMinutes = (steps: readonly Step[]): number => steps.reduce((sum, { minutes }) => sum + minutes, 0);

/** From ten hours on, the minutes would be false precision: "45 min", "2 h 15 min", "22 h". */
export function formatMinutes(minutes: number): string {
  if (minutes < 60) return `${minutes} min`;
  const rounded = minutes < 600 ? minutes : 60 * Math.round(minutes / 60);
  return `${Math.floor(rounded / 60)} h${rounded % 60 === 0 ? '' : ` ${rounded % 60} min`}`;
}
