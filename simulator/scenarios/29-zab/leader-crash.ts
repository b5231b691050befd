/** Scenario: the leader crashes during a write. What is the client told, and does the write survive? */

import { PacketType } from '#29-zab/quorum-packets.js';
import { listNames } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { faults } from '#simulator/player/story/ensemble/faults.js';
import { leadership } from '#simulator/player/story/ensemble/leadership.js';
import { isCommitted, logOf, memberAt, valuesAt } from '#simulator/player/story/ensemble/members.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { arrowsUnderWay, quorumArrows, quorumPackets } from '#simulator/player/story/ensemble/packets.js';
import { pathOf, zxidOf } from '#simulator/player/story/ensemble/requests.js';
import { synchronizations } from '#simulator/player/story/ensemble/synchronization.js';
import { because, firstFrame, type Moment, only } from '#simulator/player/story/moment.js';
import type { Caption } from '#simulator/player/story/story.js';

/** An older packet that has not arrived is lost. */
const IN_FLIGHT_MS = 5;

export const leaderCrash: EnsembleStory = {
  title: 'The leader crashes during a write',
  description: 'w1 writes batch=8 through zoo1. A few milliseconds later, zoo3, the leader, loses power.',
  clients: { w1: 1 },
  choices: { 'crashes after': ['4 ms', '0 ms', '2 ms', '6 ms', '8 ms'] },
  async run({ zoo, choice, client, wait, untilAgreed, narrate }) {
    const reply = client('w1')
      .setData('/payout', 'batch=8')
      .then(
        () => 'Success',
        () => 'ConnectionLoss',
      );
    await wait(Number.parseInt(choice('crashes after'), 10));
    zoo.leader?.crash();
    const result = await reply;
    narrate('w1', result);
    await untilAgreed();
    const isCommitted = String(zoo.leader?.peer?.database.tree.get('/payout')?.data) === 'batch=8';
    return `${result}, write ${isCommitted ? 'committed' : 'discarded'}`;
  },
  story: {
    question: 'If a write ends in an error, is it certain that nothing was written?',
    opening:
      'The leader, zoo3, will lose power while the client w1 is writing. A leader commits a write (makes it final) once a majority (a quorum) has it on disk.',
    moments,
    ending,
  },
};

function moments(run: EnsembleRun): Moment[] {
  const isLeaderGone = ({ frame }: Moment): boolean => run.frameAt(frame).stopped.join() === 'zoo3';
  const why =
    'When its link to the leader breaks, zoo1 disconnects its clients. w1 cannot tell whether its write took effect.';
  const path = only(pathOf(run, run.calls[0]), 'request', 'proposal', 'commit', 'result', 'error');
  const proposals = quorumPackets(run, PacketType.proposal);
  return [
    ...because(path, why, (moment) => moment.kind === 'error' && isLeaderGone(moment)),
    ...faults(run).map((fault) =>
      fault.kind === 'crash'
        ? {
            ...fault,
            arrows: arrowsUnderWay(
              run,
              proposals.filter(({ frame }) => run.frameAt(frame).atMs > run.frameAt(fault.frame).atMs - IN_FLIGHT_MS),
              fault.frame,
            ),
          }
        : fault,
    ),
    ...lastProposals(run),
    ...only(leadership(run), 'elected', 'established'),
    ...synchronizations(run),
  ];
}

/** Which followers got the proposal, if the leader failed before they both had it. */
function lastProposals(run: EnsembleRun): Moment[] {
  const zxid = run.calls[0] && zxidOf(run, run.calls[0]);
  const crash = firstFrame(run, ({ stopped }) => stopped.includes('zoo3'));
  const sent = quorumPackets(run, PacketType.proposal).filter(
    ({ entry }) => entry.zxid === zxid && entry.from === 'zoo3',
  );
  if (!zxid || crash === null || sent.length === 0 || isCommitted(run.frameAt(crash), zxid)) return [];
  const hasIt = (name: string, index: number): boolean =>
    logOf(run.frameAt(index), memberAt(run.frameAt(index), name) ?? { id: 0 }).includes(zxid);
  const arrivals = sent.filter(({ entry }) => entry.arrivedMs !== null);
  const lastMs = Math.max(...arrivals.map(({ entry }) => entry.arrivedMs ?? 0));
  const frame = firstFrame(run, ({ atMs }) => atMs >= lastMs, crash) ?? crash;
  const reached = arrivals.map(({ entry }) => entry.to).filter((name) => hasIt(name, frame));
  if (reached.length === sent.length) return [];
  const caption =
    reached.length === 0
      ? { what: 'The proposal reaches no follower.', why: 'The servers that are left know nothing about the write.' }
      : {
          what: `Of the proposals that were under way, only the one to ${listNames(reached)} arrives.`,
          why: 'The write is not committed, but a server that is still running has it.',
        };
  return [
    {
      ...caption,
      kind: 'delivery',
      frame,
      focus: reached,
      arrows: quorumArrows(run, sent),
      entryIndex: sent[0]?.entryIndex ?? -1,
    },
  ];
}

function ending(run: EnsembleRun): Caption {
  const hasFailed = run.calls[0]?.end?.error !== null;
  const hasSurvived = [...valuesAt(run.frameAt(run.frames.length - 1)).values()].includes('batch=8');
  if (hasFailed)
    return {
      what: hasSurvived
        ? 'w1 saw an error, but its write survived.'
        : 'w1 saw an error, and this time its write was lost.',
      why: `ConnectionLoss means "unknown", not "failed". ${hasSurvived ? 'Before it retries, a client must check an up-to-date value, because the write may be there.' : 'With other timing, the same error hides a write that survived.'}`,
    };
  return hasSurvived
    ? {
        what: 'w1 was told that its write succeeded, and it survived.',
        why: 'Only a success is certain. With an earlier crash, w1 gets an error and cannot tell.',
      }
    : { what: 'w1 was told that its write succeeded, but it was lost.', why: 'A correct ensemble never allows this.' };
}
