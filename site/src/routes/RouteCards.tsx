import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import cards from '../stories/stories.module.css';
import RouteStatus from './RouteStatus';
import styles from './routes.module.css';
import { formatMinutes, ROUTES_URL, totalMinutes } from './steps';
import { useProgress } from './use-progress';

/** Offers the routes on the landing page, and shows a returning reader where to continue. */
export default function RouteCards(): ReactNode {
  const { routes, chosen, stepsOf } = useProgress();
  return (
    <>
      {chosen && <RouteStatus route={chosen} />}
      <ol className={`${cards.cards} ${styles.cards}`}>
        {routes.map((route) => (
          <li key={route.id}>
            <h3>
              <Link to={`${ROUTES_URL}#${route.id}`}>{route.title}</Link>
            </h3>
            <p>{route.about}</p>
            <small>About {formatMinutes(totalMinutes(stepsOf(route)))}</small>
          </li>
        ))}
      </ol>
    </>
  );
}
