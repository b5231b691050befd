/** What every story about servers that elect a leader says about quorums. */
import type { BaseFrame } from '#simulator/player/stepped-run.js';
import { isCut } from '#simulator/player/story/moment.js';
import type { FinalState } from '#simulator/player/story/tell-story.js';

export const SILENT_PARTITION = 'A partition is silent: only a timeout reveals it.';

export const NO_SERVER: FinalState = {
  what: 'No server is running.',
  why: 'Only what is on their disks is left.',
  isTrouble: true,
};

export const isMajority = (count: number, total: number): boolean => count > total / 2;

/** `2 of 3 servers are a quorum`, `1 of 3 servers is not a quorum` */
export const describeCount = (count: number, total: number): string =>
  `${count} of ${total} servers ${count === 1 ? 'is' : 'are'}${isMajority(count, total) ? '' : ' not'} a quorum`;

/** The running machines that this one can reach, including itself. */
export const reachableFrom = (frame: BaseFrame, running: readonly string[], name: string): string[] =>
  running.includes(name) ? running.filter((other) => !isCut(frame, name, other)) : [];

/** The most running machines that any one of them can reach. */
export const largestReach = (frame: BaseFrame, running: readonly string[]): number =>
  Math.max(0, ...running.map((name) => reachableFrom(frame, running, name).length));

/** @param count the servers that the leader can reach */
export function explainStepDown(wasEstablished: boolean, count: number, total: number): string {
  const rule = wasEstablished
    ? 'A leader gives up when it no longer hears from a quorum'
    : 'An elected server gives up unless a quorum synchronizes with it in time';
  return isMajority(count, total) ? `${rule}.` : `${rule}, and ${describeCount(count, total)}.`;
}

/**
 * The ending of a run in which no leader has a quorum.
 * @param count the most servers that can reach each other
 * @param stranded describes the servers that still act as leaders; null if there are none
 */
export function withoutLeader(count: number, total: number, stranded: string | null): FinalState {
  const [what, rest] = isMajority(count, total)
    ? ['The run ends without a leader.', ', but they have not agreed on a leader.']
    : ['No quorum, so no leader.', '. ZooKeeper stops rather than risk two different histories.'];
  return { what: stranded ?? what, why: `${describeCount(count, total)}${rest}`, isTrouble: true };
}
