/** Action buttons shared by all panels. */
import type { ReactNode } from 'react';
import styles from './styles.module.css';

/** @returns a function that renders a button for an action */
export const createActionButton =
  <Action,>(onAct: (action: Action) => void) =>
  (text: string, action: Action, isDisabled = false): ReactNode => (
    <button type="button" className={styles.button} disabled={isDisabled} onClick={() => onAct(action)}>
      {text}
    </button>
  );

interface Props {
  /** Extra controls, rendered first in the group. */
  readonly children?: ReactNode;
  /** Whether the reader has performed any action. */
  readonly hasActions: boolean;
  readonly onAct: (action: { readonly kind: 'wait'; readonly durationMs: number }) => void;
  readonly onReset: () => void;
}

export function WaitOrUndo({ children, hasActions, onAct, onReset }: Props): ReactNode {
  const button = createActionButton(onAct);
  return (
    <div className={styles.group}>
      {children}
      {button('Advance 1 s', { kind: 'wait', durationMs: 1000 })}
      {button('Advance 10 s', { kind: 'wait', durationMs: 10_000 })}
      {hasActions && (
        <button type="button" className={styles.button} onClick={onReset}>
          Undo everything
        </button>
      )}
    </div>
  );
}
