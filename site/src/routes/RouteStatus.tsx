import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import styles from './routes.module.css';
import { ROUTES_URL, type Route } from './steps';
import { useProgress } from './use-progress';

interface Props {
  readonly route: Route;
  /** The step that the page shows. Without one on this route, the status links to the first unfinished step. */
  readonly stepId?: string;
}

/** One line that says how far the reader has come on a route. */
export default function RouteStatus({ route, stepId = '' }: Props): ReactNode {
  const { stepsOf, isDone } = useProgress();
  const steps = stepsOf(route);
  const remaining = steps.filter(({ id }) => !isDone(id));
  const doneCount = steps.length - remaining.length;
  const stage = route.stages.find((each) => each.steps.includes(stepId));
  const [next] = remaining;
  return (
    <p className={styles.status} data-route-status>
      <Link to={`${ROUTES_URL}#${route.id}`}>{route.title}</Link>
      <progress value={doneCount} max={steps.length} aria-hidden="true" />
      <span>{`${doneCount} of ${steps.length} done`}</span>
      {stage && <span>{stage.title}</span>}
      {!stage && next && (
        <span>
          Next: <Link to={next.href}>{next.title}</Link>
        </span>
      )}
    </p>
  );
}
