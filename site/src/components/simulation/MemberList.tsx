import type { MemberFrame } from '@chapters/simulator/player/ensemble-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import styles from './styles.module.css';

interface Props {
  readonly Title: 'h3' | 'h4';
  readonly members: readonly MemberFrame[];
  /** A step earlier. What the step has changed is marked. */
  readonly before: readonly MemberFrame[];
}

/** What each server of an ensemble does, has on its disk, and tells its clients. */
export default function Members({ Title, members, before }: Props): ReactNode {
  return (
    <section className={clsx(styles.state, styles.wide)}>
      <Title>The servers</Title>
      <ul className={styles.servers}>
        {members.map((member, index) => {
          const { id, state, doing, isServing, isCutOff, onDisk, nodes } = member;
          const old = before[index];
          return (
            <li key={id} className={clsx(old !== undefined && signOf(old) !== signOf(member) && styles.changed)}>
              <b>{id}</b>
              <span className={clsx(styles.doing, state === 'down' && styles.isDown, isServing && styles.isIn)}>
                {doing}
                {isCutOff && <em className={styles.isDown}> cut off</em>}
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

const signOf = ({ doing, isServing, isCutOff, onDisk, nodes }: MemberFrame): string =>
  [doing, isServing, isCutOff, onDisk, ...nodes].join();
