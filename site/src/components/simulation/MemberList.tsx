import type { MemberFrame } from '@chapters/simulator/player/ensemble-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import styles from './styles.module.css';

interface Props {
  readonly Title: 'h3' | 'h4';
  readonly members: readonly MemberFrame[];
  /** The previous step's state, used to highlight changes. */
  readonly previous: readonly MemberFrame[];
}

/** Lists each ensemble member's status, on-disk state and tree. */
export default function MemberList({ Title, members, previous }: Props): ReactNode {
  return (
    <section className={clsx(styles.state, styles.wide)}>
      <Title>Servers</Title>
      <ul className={styles.servers}>
        {members.map((member, index) => {
          const { id, state, status, isServing, isPartitioned, onDisk, nodes } = member;
          const previousMember = previous[index];
          return (
            <li
              key={id}
              className={clsx(
                previousMember !== undefined &&
                  fingerprintOf(previousMember) !== fingerprintOf(member) &&
                  styles.changed,
              )}
            >
              <b>{id}</b>
              <span className={clsx(styles.doing, state === 'down' && styles.isDown, isServing && styles.isIn)}>
                {status}
                {isPartitioned && <em className={styles.isDown}> isolated</em>}
              </span>
              <span className={styles.small}>on disk: {onDisk}</span>
              <span className={styles.small} data-tree={id}>
                {isServing ? `tree: ${nodes.join(', ') || 'empty'}` : 'not serving'}
              </span>
            </li>
          );
        })}
      </ul>
    </section>
  );
}

const fingerprintOf = ({ status, isServing, isPartitioned, onDisk, nodes }: MemberFrame): string =>
  [status, isServing, isPartitioned, onDisk, ...nodes].join();
