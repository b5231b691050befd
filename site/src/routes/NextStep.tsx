import Link from '@docusaurus/Link';
import PaginatorNavLink from '@theme/PaginatorNavLink';
import type { ReactNode } from 'react';
import OptionalSteps from './OptionalSteps';
import RouteStatus from './RouteStatus';
import styles from './routes.module.css';
import { EVENING, formatMinutes, ROUTES_URL } from './steps';
import { useProgress } from './use-progress';

/** By the first word of a step's ID. */
const STEP_NAMES: Readonly<Record<string, string>> = { [EVENING]: 'the evening', lab: 'this lab', zab: 'this step' };

interface Props {
  readonly stepId: string;
  /** Whether the page is optional reading between that step and the next. */
  readonly isAfterStep?: boolean;
  /** Shown in place of the neighboring steps if the reader has chosen no route that includes this one. */
  readonly fallback?: ReactNode;
}

/** The end of a chapter or a lab: lets the reader check it off, and leads on along their route. */
export default function NextStep({ stepId, isAfterStep = false, fallback }: Props): ReactNode {
  const { chosen, stepsOf, isDone, setDone } = useProgress();
  // The evening's own links lead back to its ninth page, and on to the lab's editor.
  const steps = chosen === null || stepId === EVENING ? [] : stepsOf(chosen);
  const index = steps.findIndex(({ id }) => id === stepId);
  const [previous, next] = index < 0 ? [] : [steps[isAfterStep ? index : index - 1], steps[index + 1]];
  return (
    <div className={styles.next}>
      {!isAfterStep && (
        <label className={styles.choice}>
          <input type="checkbox" checked={isDone(stepId)} onChange={(event) => setDone(stepId, event.target.checked)} />
          I have finished {STEP_NAMES[stepId.replace(/ .*/, '')] ?? 'this page'}
        </label>
      )}
      {chosen && <RouteStatus route={chosen} stepId={stepId} />}
      {!chosen && fallback && (
        <p className={styles.status}>
          <span>
            <Link to={ROUTES_URL}>Choose a route</Link>, and the site offers the next step on it.
          </span>
        </p>
      )}
      {index < 0 && <OptionalSteps stepId={stepId} />}
      {index < 0 && (fallback || chosen) ? (
        fallback
      ) : (
        <nav className="pagination-nav" aria-label="Your route">
          {previous && <PaginatorNavLink permalink={previous.href} title={previous.title} subLabel="Previous step" />}
          <PaginatorNavLink
            permalink={next?.href ?? ROUTES_URL}
            title={next?.title ?? 'Choose a route'}
            subLabel={next ? `Next step (${formatMinutes(next.minutes)})` : index < 0 ? 'Next' : 'This route ends here'}
            isNext
          />
        </nav>
      )}
    </div>
  );
}
