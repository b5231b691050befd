/** The story of an atomic commit, which ends in agreement, blocked, or inconsistent. */
import { COORDINATOR } from '#simulator/cluster/protocols/commit-cluster.js';
import { byCount } from '#simulator/player/captions/phrases.js';
import type { ProtocolRun } from '#simulator/player/protocol-run.js';
import type { Fault } from '#simulator/player/story/faults.js';
import { entriesOf } from '#simulator/player/story/moment.js';
import { commitMoments } from '#simulator/player/story/protocol/commit-moments.js';
import {
  commitCard,
  isDecided,
  isInDoubt,
  isThreePhase,
  participantsAt,
  stateOf,
} from '#simulator/player/story/protocol/commit-nodes.js';
import { lastFrameOf, listNodes } from '#simulator/player/story/protocol/events.js';
import type { ProtocolPlan } from '#simulator/player/story/protocol/narrator.js';
import { SILENT_PARTITION } from '#simulator/player/story/quorum.js';
import type { Caption } from '#simulator/player/story/story.js';

export const commitPlan: ProtocolPlan = {
  question: 'How can three machines commit a payment all together, or not at all?',
  opening:
    "bank1 debits the account, bank2 credits the recipients, and ledger records the transfer. w1 coordinates these participants. This protocol is not ZooKeeper's.",
  card: commitCard,
  moments: commitMoments,
  explainFault,
  ending,
};

function explainFault(run: ProtocolRun, { kind, focus, frame }: Fault): string {
  if (kind === 'partition') return `${SILENT_PARTITION} To each side, the other looks as if it had crashed.`;
  if (kind === 'heal') return 'A participant that is still in doubt can now reach more of the others.';
  if (kind === 'restart') return 'A node that restarts remembers only what is in its log.';
  const coordinator = run.frameAt(frame).nodes.find(({ name }) => name === COORDINATOR);
  if (coordinator === undefined || !focus.includes(COORDINATOR))
    return 'Its log survives, and with it any promise that it has made. Unlike a quorum, a commit involves every participant.';
  if (!isDecided(coordinator)) return 'Its log holds no decision, but the participants cannot see that log.';
  const unaware = participantsAt(run, frame).filter((node) => !isDecided(node));
  return unaware.length === 0
    ? 'Every participant already knows the decision, so none depends on w1 anymore.'
    : `The decision is safe in its log, but ${listNodes(unaware)} ${byCount(unaware, 'has', 'have')} not learned it yet.`;
}

function ending(run: ProtocolRun): Caption {
  const participants = participantsAt(run, lastFrameOf(run));
  const committed = participants.filter((node) => stateOf(node) === 'commit');
  const aborted = participants.filter((node) => stateOf(node) === 'abort');
  const waiting = participants.filter((node) => node.isRunning && isInDoubt(node));
  if (committed.length > 0 && aborted.length > 0) {
    return {
      what: `The result is inconsistent: ${listNodes(committed)} committed, but ${listNodes(aborted)} aborted.`,
      why: isThreePhase(run)
        ? 'Three-phase commit avoids blocking by taking a silent node for dead. If that node is only cut off, each side can reach its own decision.'
        : 'Correct two-phase commit never allows this. A participant has acted against its vote or against the decision.',
    };
  }
  if (waiting.length > 0) {
    const subject = `${listNodes(waiting)} ${byCount(waiting, 'is', 'are')}`;
    return isThreePhase(run)
      ? {
          what: `${subject} still in doubt when the run ends.`,
          why: 'A participant takes over only after its timeout, and never after a restart. Until then, it keeps its locks.',
        }
      : {
          what: `${subject} blocked: in doubt, with the locks still held.`,
          why: 'This is why two-phase commit is called blocking. After a yes, a participant must wait until it reaches a node that knows the decision.',
        };
  }
  const decided = [...committed, ...aborted];
  const rest = participants.filter((node) => !isDecided(node));
  const verb = committed.length > 0 ? 'committed' : 'aborted';
  if (rest.length > 0) {
    const others = decided.length > 0 ? `${listNodes(decided)} ${verb}, and ` : 'Nothing is committed: ';
    return {
      what: `${others}${listNodes(rest)} ${byCount(rest, 'has', 'have')} not learned a decision.`,
      why: 'A participant that never voted yes has nothing to undo. One that did must ask for the decision when it restarts.',
    };
  }
  return { what: `All three participants ${verb}.`, why: lesson(run) };
}

function lesson(run: ProtocolRun): string {
  const hasCrashed = entriesOf(run, 'crash').some(({ entry }) => entry.machine === COORDINATOR);
  if (isThreePhase(run)) {
    return hasCrashed
      ? 'With the extra phase, a crash of the coordinator does not block the participants. It does not protect them from a partition.'
      : 'The extra phase costs a round trip. It pays off only if w1 crashes, and it is unsafe in a partition.';
  }
  return hasCrashed
    ? 'This time the decision reached everyone despite the crash. If no reachable node knows it, the participants block.'
    : 'Everyone promises first, and then one machine decides for all. That is also the weakness: if w1 crashes in between, the others must wait.';
}
