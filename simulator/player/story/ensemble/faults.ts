/** Says what each fault means for an ensemble: whether it still has a leader, and whether a quorum is left. */
import { byCount } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import {
  describeQuorum,
  isQuorum,
  largestGroup,
  leadersAt,
  memberAt,
  nameOf,
  reachOf,
} from '#simulator/player/story/ensemble/members.js';
import { linksAt } from '#simulator/player/story/ensemble/scene.js';
import { type Fault, findFaults } from '#simulator/player/story/faults.js';
import { isCut, type Moment } from '#simulator/player/story/moment.js';
import { SILENT_PARTITION } from '#simulator/player/story/quorum.js';

export function faults(run: EnsembleRun): Moment[] {
  const links = linksAt(run, -1).map(({ from, to }) => [from, to] as const);
  return findFaults(run, links).map((fault) => ({ ...fault, why: explain(run, fault) }));
}

function explain(run: EnsembleRun, fault: Fault): string {
  const [before, frame] = [run.frameAt(fault.frame - 1), run.frameAt(fault.frame)];
  const servers = fault.focus.filter((name) => memberAt(frame, name) !== undefined);
  const hasServerLinkChanged = frame.servers.some((a) =>
    frame.servers.some((b) => isCut(frame, nameOf(a), nameOf(b)) !== isCut(before, nameOf(a), nameOf(b))),
  );
  switch (fault.kind) {
    case 'freeze':
      return 'A long garbage collection can do this. The process sends no heartbeats, and does not notice the gap.';
    case 'restart':
      if (servers.length > 0 && frame.servers.length === 1) return 'It has only what is on its disk.';
      return servers.length === 0
        ? ''
        : `${byCount(servers, 'It has', 'Each has')} only what is on its disk, and must find the leader before it serves clients.`;
    case 'heal':
      return 'Messages that the network held back can arrive now.';
    case 'partition':
      if (!hasServerLinkChanged) return 'The session lives on until its timeout expires.';
      return `${describeSides(run, fault)} ${SILENT_PARTITION}`;
    default:
      return servers.length === 0 ? 'The session lives on until its timeout expires.' : describeSurvivors(run, fault);
  }
}

function describeSides(run: EnsembleRun, fault: Fault): string {
  const frame = run.frameAt(fault.frame);
  if (!isQuorum(run, largestGroup(run, frame))) return 'No server can reach a quorum.';
  const stranded = leadersAt(frame).find((leader) => !isQuorum(run, reachOf(run, frame, leader)));
  if (stranded) return `${nameOf(stranded)} still acts as the leader, but cannot reach a quorum.`;
  return `${leadersAt(frame).length > 0 ? 'The leader can still reach' : 'There is still'} a quorum.`;
}

function describeSurvivors(run: EnsembleRun, fault: Fault): string {
  const frame = run.frameAt(fault.frame);
  const group = largestGroup(run, frame);
  if (group.length === 0) return 'No server is running, so every request fails.';
  if (!isQuorum(run, group)) return `${describeQuorum(run, group)}, so no new write can commit.`;
  const hasLeader = leadersAt(frame).some((leader) => isQuorum(run, reachOf(run, frame, leader)));
  return `${describeQuorum(run, group)}, so ${hasLeader ? 'writes continue' : 'the others can elect a leader'}.`;
}
