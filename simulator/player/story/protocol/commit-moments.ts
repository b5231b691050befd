/** Finds the steps of two-phase and three-phase commit. */
import { COORDINATOR, PARTICIPANTS } from '#simulator/cluster/protocols/commit-cluster.js';
import { byCount, listNames } from '#simulator/player/captions/phrases.js';
import type { ProtocolRun } from '#simulator/player/protocol-run.js';
import { entriesOf, isCut, type Moment } from '#simulator/player/story/moment.js';
import { isDecided, isParticipant, isThreePhase, stateOf } from '#simulator/player/story/protocol/commit-nodes.js';
import {
  arrowsOf,
  BURST_MS,
  type Burst,
  burstsOf,
  type Change,
  changesOf,
  type Message,
  messagesOf,
  namesOf,
  receivedBy,
  sendersOf,
  withoutRetries,
} from '#simulator/player/story/protocol/events.js';

export function commitMoments(run: ProtocolRun): Moment[] {
  const changes = changesOf(run, (before, after) => stateOf(before) !== stateOf(after) && after.isRunning);
  const reaching = (...states: string[]): Change[] =>
    changes.filter(({ after }) => isParticipant(after) && states.includes(stateOf(after)));
  const keyOf = (change: Change): string => `${stateOf(change.after)} ${causeOf(run, change)?.entry.from}`;
  const askerOf = ({ entry }: Message): string => (isThreePhase(run) ? entry.from : '');
  return [
    ...burstsOf(run, messagesOf(run, /^PREPARE/)).map((burst) => prepare(run, burst)),
    ...burstsOf(run, reaching('promise')).map((burst) => vote(run, burst)),
    ...burstsOf(run, reaching('ready')).map((burst) => preCommit(run, burst)),
    ...changesOf(run, (before, after) => !isParticipant(after) && !isDecided(before) && isDecided(after)).map(
      (change) => decide(run, change),
    ),
    ...withoutRetries(run, burstsOf(run, messagesOf(run, /^ASK/), askerOf), askerOf).map((burst) => ask(run, burst)),
    ...burstsOf(run, reaching('commit', 'abort'), keyOf).map((burst) => finish(run, burst)),
  ];
}

const nodesOf = ({ items }: Burst<Change>): string[] => namesOf(items.map(({ after }) => after));

/** What the nodes sent at the moment when they changed. */
const sentWith = (run: ProtocolRun, changes: readonly Change[], pattern: RegExp): Message[] =>
  messagesOf(run, pattern).filter(({ entry, frame }) =>
    changes.some((change) => change.frame === frame && change.after.name === entry.from),
  );

/** The message that told a participant its decision. */
const causeOf = (run: ProtocolRun, { frame, after }: Change): Message | undefined =>
  receivedBy(run, after.name, new RegExp(`^${stateOf(after)}`, 'i'), frame)[0];

function prepare(run: ProtocolRun, { frame, items }: Burst<Message>): Moment {
  return {
    kind: 'prepare',
    frame,
    focus: [COORDINATOR],
    arrows: arrowsOf(run, items, 'request'),
    what: 'w1 asks each participant whether it can commit.',
    why: 'The first phase is a vote. Nothing is final yet, and a single no would abort the whole transaction.',
  };
}

function vote(run: ProtocolRun, burst: Burst<Change>): Moment {
  const focus = nodesOf(burst);
  return {
    kind: 'vote',
    frame: burst.frame,
    focus,
    arrows: arrowsOf(run, sentWith(run, burst.items, /^YES/), 'reply'),
    what: `${listNames(focus)} ${byCount(focus, 'votes', 'vote')} yes.`,
    why: 'A yes is a promise to commit if told to. Until it learns the decision, the participant is in doubt, and keeps its data locked.',
  };
}

function preCommit(run: ProtocolRun, burst: Burst<Change>): Moment {
  const { frame } = burst;
  const focus = nodesOf(burst);
  const sent = messagesOf(run, /^READY/).filter((message) => message.frame <= frame);
  const latest = sent.filter((message) => message.frame === sent.at(-1)?.frame);
  const now = run.frameAt(frame);
  const arrows = arrowsOf(run, latest, 'request').map((arrow) => ({
    ...arrow,
    isLost: !focus.includes(arrow.to) && (arrow.isLost || isCut(now, arrow.from, arrow.to)),
  }));
  const only = arrows.some(({ isLost }) => isLost) ? 'Only ' : '';
  return {
    kind: 'pre-commit',
    frame,
    focus,
    arrows,
    what: `${only}${listNames(focus)} ${byCount(focus, 'receives READY, and pre-commits', 'receive READY, and pre-commit')}.`,
    why: 'READY is the extra phase. It says that everyone voted yes, so that the participants can finish without the coordinator.',
  };
}

function decide(run: ProtocolRun, change: Change): Moment {
  const { frame } = change;
  const decision = stateOf(change.after);
  const sent = sentWith(run, [change], /^(COMMIT|ABORT)/);
  const recipients = sent.length === PARTICIPANTS.length ? 'everyone' : listNames(sent.map(({ entry }) => entry.to));
  const heard = sendersOf(receivedBy(run, COORDINATOR, /^HEARD/, frame));
  const silent = PARTICIPANTS.filter((name) => !heard.includes(name));
  const whyCommit = !isThreePhase(run)
    ? 'All three voted yes. The transaction is committed as soon as this record is on the disk of w1, whatever fails afterward.'
    : silent.length === 0
      ? 'All three have pre-committed, so each of them knows that the vote was unanimous.'
      : `w1 has timed out on ${listNames(silent)}. It takes silence for a crash, and commits because all three voted yes.`;
  return {
    kind: 'decide',
    frame,
    focus: [COORDINATOR],
    arrows: arrowsOf(run, sent, 'request'),
    what: `w1 decides to ${decision}${sent.length > 0 ? `, and sends that to ${recipients}` : ''}.`,
    why:
      decision === 'commit'
        ? whyCommit
        : 'It has not received a yes from everyone in time, and only a unanimous vote can commit.',
  };
}

function ask(run: ProtocolRun, { frame, first, items }: Burst<Message>): Moment {
  const focus = sendersOf(items);
  const own = items.filter(({ entry }) => entry.from === first.entry.from);
  const isAnswered = messagesOf(run, /^(COMMIT|ABORT)/).some(
    ({ entry }) =>
      focus.includes(entry.to) &&
      entry.arrivedMs !== null &&
      entry.atMs >= first.entry.atMs &&
      entry.arrivedMs < first.entry.atMs + 2 * BURST_MS,
  );
  const whyTwoPhase = isAnswered
    ? 'A participant in doubt cannot decide by itself, but any node that knows the decision can pass it on.'
    : 'No answer comes. For all that a participant knows, w1 may have committed or aborted, so either guess could split the transaction.';
  const whyThreePhase = hasRestarted(run, first.entry.from, frame)
    ? 'The others may have decided while it was down, so it must not decide by itself.'
    : 'In three-phase commit, a participant takes over from a silent coordinator. It cannot tell a crash from a partition.';
  return {
    kind: 'ask',
    frame,
    focus,
    arrows: arrowsOf(run, own, 'event'),
    what: `${listNames(focus)} ${byCount(focus, 'has waited too long for the decision, and asks', 'have waited too long for the decision, and ask')} the others.`,
    why: isThreePhase(run) ? whyThreePhase : whyTwoPhase,
  };
}

const hasRestarted = (run: ProtocolRun, name: string, frame: number): boolean =>
  entriesOf(run, 'restart').some((restart) => restart.entry.machine === name && restart.frame <= frame);

function finish(run: ProtocolRun, burst: Burst<Change>): Moment {
  const { frame, first, items } = burst;
  const focus = nodesOf(burst);
  const decision = stateOf(first.after);
  const causes = items.flatMap((change) => causeOf(run, change) ?? []);
  const done = arrowsOf(run, sentWith(run, items, /^DONE/), 'reply');
  const source = causes[0]?.entry.from;
  return {
    kind: decision,
    frame,
    focus,
    arrows:
      source === COORDINATOR && done.length > 0 && run.actionFrames.length === 0
        ? done
        : arrowsOf(run, causes, 'request'),
    what: `${listNames(focus)} ${decision}${byCount(focus, 's', '')}${source ? `, as told by ${source}` : ' without being told to'}.`,
    why: source === undefined ? explainOwnDecision(run, first) : explainToldDecision(run, source, decision),
  };
}

function explainToldDecision(run: ProtocolRun, source: string, decision: string): string {
  if (source !== COORDINATOR) return `A participant accepts the decision from any node that knows it, here ${source}.`;
  if (decision === 'abort' && !isThreePhase(run))
    return 'w1 has no commit record, so no participant can have committed, and aborting is safe.';
  return 'A participant logs the decision, carries it out, and only then unlocks its data.';
}

function explainOwnDecision(run: ProtocolRun, { before, after }: Change): string {
  if (stateOf(before) === 'none' && stateOf(after) === 'abort')
    return 'A participant that has not voted yes is free to abort, because the transaction cannot have committed.';
  if (!isThreePhase(run)) return 'Two-phase commit does not allow this: w1 may have decided the opposite.';
  return stateOf(after) === 'commit'
    ? 'It has found a pre-commit, so it knows that everyone voted yes.'
    : 'No participant that answered has pre-committed. It takes the silent ones for dead, and concludes that none has committed.';
}
