/** Says what a fault means for Paxos and Raft, which both need a majority. */
import type { NodeFrame, ProtocolFrame, ProtocolRun } from '#simulator/player/protocol-run.js';
import type { Fault } from '#simulator/player/story/faults.js';
import { ClusterView } from '#simulator/player/story/quorum.js';

export const clusterAt = (frame: ProtocolFrame): ClusterView<NodeFrame> =>
  new ClusterView(frame, frame.nodes, { nameOf: ({ name }) => name, isRunning: ({ isRunning }) => isRunning });

export const hasQuorum = (frame: ProtocolFrame): boolean => clusterAt(frame).isQuorum(clusterAt(frame).largestGroup);

export const describeReach = (frame: ProtocolFrame): string =>
  clusterAt(frame).describeQuorum(clusterAt(frame).largestGroup);

export function explainByMajority(run: ProtocolRun, { kind, frame }: Fault): string {
  if (kind === 'restart') return 'A server that restarts remembers only what is on its disk.';
  const now = run.frameAt(frame);
  return `${describeReach(now)}, so the protocol ${hasQuorum(now) ? 'can continue' : 'can decide nothing new'}.`;
}
