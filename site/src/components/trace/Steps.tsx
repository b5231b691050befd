/** Consecutive steps of a trace, as text. One of them is open, and shows its code. The URL's fragment selects it. */
import { useHistory, useLocation } from '@docusaurus/router';
import useIsBrowser from '@docusaurus/useIsBrowser';
import { type KeyboardEvent, type ReactNode, useId, useLayoutEffect, useRef, useState } from 'react';
import { labelOf, type StepsData, stepAnchor } from './format';
import StepBody from './StepBody';
import styles from './trace.module.css';

type Direction = 'previous' | 'next';

const DIRECTIONS: Readonly<Record<string, Direction>> = { ArrowLeft: 'previous', ArrowRight: 'next' };

export default function Steps({ 'data-steps': json }: { readonly 'data-steps': string }): ReactNode {
  const { name, steps, previous, count } = JSON.parse(json) as StepsData;
  const [history, location, isBrowser] = [useHistory(), useLocation<Direction | undefined>(), useIsBrowser()];
  const list = useRef<HTMLOListElement>(null);
  const captionId = useId();
  const isNamed = (number: string): boolean => isBrowser && location.hash === `#${stepAnchor(name, number)}`;
  const named = steps.findIndex(({ numbers }) => numbers.some(isNamed));
  const [open, setOpen] = useState(0);
  if (named >= 0 && named !== open) setOpen(named);
  useLayoutEffect(() => {
    const item = list.current?.children[named];
    item?.scrollIntoView();
    // The button that had the focus is gone.
    const button = item?.querySelector<HTMLElement>(`[data-go="${location.state}"]:enabled`);
    (button ?? item?.querySelector<HTMLElement>('[data-go="next"]'))?.focus({ preventScroll: true });
  }, [named, location]);

  const show = (number: string, direction?: Direction): void =>
    history.replace({ search: location.search, hash: stepAnchor(name, number) }, direction);
  const targets = { previous: steps[open - 1]?.numbers[0] ?? previous, next: steps[open + 1]?.numbers[0] ?? null };
  const go = (direction: Direction): void => {
    const number = targets[direction];
    if (number !== null) show(number, direction);
    else if (direction === 'next') readOn(list.current as HTMLElement);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const direction = DIRECTIONS[event.key];
    if (direction === undefined || event.altKey || event.metaKey || event.ctrlKey || event.shiftKey) return;
    if ((event.target as Element).closest('[role="tab"]') === null) go(direction);
  };
  return (
    <ol ref={list} className={styles.steps} data-steps={name} onKeyDown={onKeyDown}>
      {steps.map((step, index) => {
        const [id, ...otherIds] = step.numbers.map((number) => stepAnchor(name, number));
        const isOpen = index === open;
        return (
          <li
            key={id}
            id={id}
            className={styles.step}
            tabIndex={-1}
            data-open={isOpen ? step.numbers.join(' ') : undefined}
          >
            {otherIds.map((other) => (
              <div key={other} id={other} />
            ))}
            <StepBody trace={name} step={step} isOpen={isOpen} isNamed={named >= 0} captionId={captionId + index}>
              <div className={styles.buttons}>
                {isOpen ? (
                  <>
                    <button
                      type="button"
                      data-go="previous"
                      disabled={!targets.previous}
                      onClick={() => go('previous')}
                    >
                      Back
                    </button>
                    <span>
                      {labelOf(step)} of {count}
                    </span>
                    <button
                      type="button"
                      data-go="next"
                      aria-describedby={captionId + index}
                      onClick={() => go('next')}
                    >
                      {targets.next === null ? 'Read on' : 'Next'}
                    </button>
                  </>
                ) : (
                  <button
                    type="button"
                    aria-label={`Code of step ${labelOf(step)}`}
                    onClick={() => show(step.numbers[0])}
                  >
                    Code
                  </button>
                )}
              </div>
            </StepBody>
          </li>
        );
      })}
    </ol>
  );
}

/** The prose after a group of steps carries the argument, so the last step leads there. */
function readOn(list: HTMLElement): void {
  const prose = (list.nextElementSibling ?? list.parentElement?.nextElementSibling ?? list) as HTMLElement;
  prose.tabIndex = -1;
  prose.focus({ preventScroll: true });
  prose.scrollIntoView();
}
