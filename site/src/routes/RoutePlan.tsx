import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import RouteStatus from './RouteStatus';
import styles from './routes.module.css';
import { formatMinutes, type Route, type Step, totalMinutes } from './steps';
import { useProgress } from './use-progress';

/** Lists a route's steps as a checklist, and lets the reader choose the route. */
export default function RoutePlan({ id }: { readonly id: string }): ReactNode {
  const { routes, chosen, choose, step, stepsOf } = useProgress();
  const route = routes.find((each) => each.id === id) as Route;
  return (
    <div className={styles.plan} data-route={id}>
      <label className={styles.choice}>
        <input
          type="checkbox"
          checked={chosen === route}
          onChange={(event) => choose(event.target.checked ? route : null)}
        />
        Follow this route (about {formatMinutes(totalMinutes(stepsOf(route)))})
      </label>
      {chosen === route && <RouteStatus route={route} />}
      {route.stages.map(({ title, steps }) => (
        <Stage key={title} title={title} steps={steps.map(step)} />
      ))}
    </div>
  );
}

function Stage({ title, steps }: { readonly title: string; readonly steps: readonly Step[] }): ReactNode {
  const { isDone, setDone } = useProgress();
  return (
    <>
      <h3>
        {title} <small>{formatMinutes(totalMinutes(steps))}</small>
      </h3>
      <ol>
        {steps.map((step) => (
          <li key={step.id}>
            <input
              type="checkbox"
              aria-label={`I have finished ${step.title}`}
              checked={isDone(step.id)}
              onChange={(event) => setDone(step.id, event.target.checked)}
            />
            <Link to={step.href}>{step.title}</Link>
            <small>{formatMinutes(step.minutes)}</small>
          </li>
        ))}
      </ol>
    </>
  );
}
