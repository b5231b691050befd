/** The route that the reader has chosen and the steps that they have finished, kept in the browser's local storage. */
import { usePluginData } from '@docusaurus/useGlobalData';
import { useStoredText } from '../use-stored-text';
import { EVENING, ROUTES_PLUGIN, type Route, type RoutesData, type Step, stepIdsOf, tourStep } from './steps';

const ROUTE_KEY = 'zoowalk.route';
/** The path of the evening's page that the reader last opened, other than the first. */
export const EVENING_PLACE_KEY: string = 'zoowalk.evening';
const DONE_KEY = 'zoowalk.finished';
/** From releases in which a chapter's number stood for both its lesson and its tour. */
const RELEASED_DONE_KEY = 'zoowalk.done';

export interface Progress extends RoutesData {
  readonly chosen: Route | null;
  /**
   * The first unfinished step of the chosen route, or else of the shortest route that has all the finished steps and more.
   * Null for a new reader.
   */
  readonly next: Step | null;
  choose(route: Route | null): void;
  /** An unfinished evening leads to the page at which the reader has stopped. */
  step(id: string): Step;
  stepsOf(route: Route): Step[];
  /** A finished step counts on every route. */
  isDone(id: string): boolean;
  setDone(id: string, isDone: boolean): void;
}

const splitIds = (ids: string | null): string[] => (ids ? ids.split(',') : []);

export function useProgress(): Progress {
  const { steps, routes } = usePluginData(ROUTES_PLUGIN) as RoutesData;
  const [routeId, storeRouteId] = useStoredText(ROUTE_KEY);
  const [doneIds, storeDoneIds] = useStoredText(DONE_KEY);
  const [releasedIds] = useStoredText(RELEASED_DONE_KEY);
  const withTour = (id: string): string[] =>
    steps.some((each) => each.id === tourStep(id)) ? [id, tourStep(id)] : [id];
  const parseDone = (ids: string | null): string[] =>
    ids === null ? splitIds(releasedIds).flatMap(withTour) : splitIds(ids);
  const done = parseDone(doneIds);
  const [eveningPlace] = useStoredText(EVENING_PLACE_KEY);
  const step = (id: string): Step => {
    const found = steps.find((each) => each.id === id) as Step;
    return id === EVENING && eveningPlace !== null && !done.includes(id) ? { ...found, href: eveningPlace } : found;
  };
  const chosen = routes.find(({ id }) => id === routeId) ?? null;
  const hasBegun = done.length > 0 || eveningPlace !== null;
  const begun = routes.filter((route) => hasBegun && done.every((id) => stepIdsOf(route).includes(id)));
  const nextId = [chosen ?? [], begun]
    .flat()
    .flatMap(stepIdsOf)
    .find((id) => !done.includes(id));
  return {
    steps,
    routes,
    chosen,
    next: nextId === undefined ? null : step(nextId),
    choose: (route) => storeRouteId(() => route?.id ?? null),
    step,
    stepsOf: (route) => stepIdsOf(route).map(step),
    isDone: (id) => done.includes(id),
    setDone: (id, isDone) =>
      storeDoneIds((ids) => [...parseDone(ids).filter((other) => other !== id), ...(isDone ? [id] : [])].join(',')),
  };
}
