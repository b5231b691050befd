import type { MemberFrame } from '@chapters/simulator/player/ensemble-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import styles from './styles.module.css';

interface Props {
  readonly Title: 'h3' | 'h4';
  readonly members: readonly MemberFrame[];
  /** A step earlier. What the step has changed is marked. */
  readonly previous: readonly MemberFrame[];
}

/** What each server of an ensemble does, has on its disk, and tells its clients. */
export default function MemberList({ Title, members, previous }: Props): ReactNode {
  return (
    <section className={clsx(styles.state, styles.wide)}>
      <Title>The servers</Title>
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
                {isServing ? `in its tree: ${nodes.join(', ') || 'nothing'}` : 'serves nobody'}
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
