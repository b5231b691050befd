import { type KeyboardEvent, type ReactNode, useId } from 'react';
import styles from './styles.module.css';

export interface Tab {
  /** The value of the `view` attribute that opens it. */
  readonly id: string;
  readonly label: string;
  readonly content: ReactNode;
}

interface Props {
  readonly label: string;
  readonly tabs: readonly Tab[];
  /** Default: the first tab. */
  readonly selected: string | undefined;
  readonly onSelect: (id: string) => void;
}

const KEY_OFFSETS: Readonly<Record<string, number>> = { ArrowLeft: -1, ArrowRight: 1 };

/** Shows one of several views of the state. Its height is fixed, so the controls do not move while a run plays. */
export default function Tabs({ label, tabs, selected, onSelect }: Props): ReactNode {
  const prefix = useId();
  const index = Math.max(
    0,
    tabs.findIndex(({ id }) => id === selected),
  );
  const onKeyDown = ({ key }: KeyboardEvent): void => {
    const next = key in KEY_OFFSETS ? tabs.at((index + (KEY_OFFSETS[key] ?? 0)) % tabs.length) : undefined;
    if (next === undefined) return;
    onSelect(next.id);
    document.getElementById(prefix + next.id)?.focus();
  };
  return (
    <div className={styles.pane}>
      <div className={styles.tabs} role="tablist" aria-label={label}>
        {tabs.map((tab, position) => (
          <button
            key={tab.id}
            id={prefix + tab.id}
            type="button"
            role="tab"
            aria-selected={position === index}
            aria-controls={`${prefix}panel`}
            tabIndex={position === index ? 0 : -1}
            onClick={() => onSelect(tab.id)}
            onKeyDown={onKeyDown}
          >
            {tab.label}
          </button>
        ))}
      </div>
      <div
        key={index}
        id={`${prefix}panel`}
        className={styles.view}
        role="tabpanel"
        aria-labelledby={prefix + tabs[index]?.id}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable
        tabIndex={0}
      >
        {tabs[index]?.content}
      </div>
    </div>
  );
}
