/** What the frames of an election say about its servers, and how captions name them. */
import { listNames } from '#simulator/player/captions/phrases.js';
import type { Candidacy, ElectionFrame, ServerFrame } from '#simulator/player/election-run.js';
import { describeCount, isMajority, largestReach, reachableFrom } from '#simulator/player/story/quorum.js';
import type { Caption } from '#simulator/player/story/story.js';

type Named = Pick<ServerFrame, 'id'>;

export const machineOf = ({ id }: Named): string => `zk${id}`;

/** The server that it votes for or follows. A server that has only just started is about to vote for itself. */
export const choiceOf = ({ id, vote }: ServerFrame): number => vote?.id ?? id;

export const leadersAt = ({ servers }: ElectionFrame): ServerFrame[] =>
  servers.filter(({ state }) => state === 'leading');

export const isQuorum = ({ servers }: ElectionFrame, count: number): boolean => isMajority(count, servers.length);

export const describeQuorum = ({ servers }: ElectionFrame, count: number): string =>
  describeCount(count, servers.length);

const runningAt = ({ servers }: ElectionFrame): string[] =>
  servers.filter(({ state }) => state !== 'down').map(machineOf);

/** The running servers that this one can reach, including itself. */
export function reachOf(frame: ElectionFrame, server: Named): ServerFrame[] {
  const names = reachableFrom(frame, runningAt(frame), machineOf(server));
  return frame.servers.filter((other) => names.includes(machineOf(other)));
}

export const largestGroup = (frame: ElectionFrame): number => largestReach(frame, runningAt(frame));

/** A leader and the followers that it can reach. */
export const teamOf = (frame: ElectionFrame, leader: Named): ServerFrame[] =>
  reachOf(frame, leader).filter((server) => server.state !== 'looking' && choiceOf(server) === leader.id);

/** The leader that can commit writes. */
export const workingLeaderAt = (frame: ElectionFrame): ServerFrame | undefined =>
  leadersAt(frame).find((leader) => leader.isEstablished && isQuorum(frame, teamOf(frame, leader).length));

/** Positive if the first history is more recent. It does not use the election's code, which may be a learner's. */
export const compareHistories = (a: Candidacy, b: Candidacy): number => a.epoch - b.epoch || a.writes - b.writes;

/** Positive if a correct election prefers the first candidate. */
export const compareCandidates = (a: Candidacy, b: Candidacy): number => compareHistories(a, b) || a.id - b.id;

/** `server 1`, `server 1 and server 2` */
export const list = (servers: readonly Named[]): string => listNames(servers.map(machineOf).sort());

/** Shortens `server 1 and server 2` to `servers 1 and 2`, and capitalizes the sentences. */
export function polish<Told extends Caption>(caption: Told): Told {
  const polishText = (text: string): string =>
    text
      .replace(
        /server \d(?:(?:, server \d)+,)? and server \d/g,
        (names) => `servers ${names.replaceAll('server ', '')}`,
      )
      .replace(/(^|[.?] )server/g, '$1Server');
  return { ...caption, what: polishText(caption.what), why: polishText(caption.why) };
}
