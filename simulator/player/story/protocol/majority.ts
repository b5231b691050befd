/** Says what a fault means for Paxos and Raft, which both need a majority. */
import type { ProtocolFrame, ProtocolRun } from '#simulator/player/protocol-run.js';
import type { Fault } from '#simulator/player/story/faults.js';
import { namesOf } from '#simulator/player/story/protocol/events.js';
import { describeCount, isMajority, largestReach } from '#simulator/player/story/quorum.js';

const reachAt = (frame: ProtocolFrame): number =>
  largestReach(frame, namesOf(frame.nodes.filter(({ isRunning }) => isRunning)));

export const hasQuorum = (frame: ProtocolFrame): boolean => isMajority(reachAt(frame), frame.nodes.length);

export const describeReach = (frame: ProtocolFrame): string => describeCount(reachAt(frame), frame.nodes.length);

export function explainByMajority(run: ProtocolRun, { kind, frame }: Fault): string {
  if (kind === 'restart') return 'A server that restarts remembers only what is on its disk.';
  const now = run.frameAt(frame);
  return `${describeReach(now)}, so the protocol ${hasQuorum(now) ? 'can continue' : 'can decide nothing new'}.`;
}
