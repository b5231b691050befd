/** The story of single-decree Paxos. What is promised, accepted and chosen is read from the servers' disks. */
import type { PaxosEntry } from '#30-zab-and-paxos/paxos-messages.js';
import { byCount, listNames } from '#simulator/player/captions/phrases.js';
import type { NodeFrame, ProtocolRun } from '#simulator/player/protocol-run.js';
import { entriesOf, type Moment } from '#simulator/player/story/moment.js';
import {
  arrowsOf,
  type Burst,
  burstsOf,
  lastFrameOf,
  listNodes,
  type Message,
  messagesOf,
  namesOf,
  receivedBy,
  sendersOf,
  withoutRetries,
} from '#simulator/player/story/protocol/events.js';
import { describeReach, explainByMajority, hasQuorum } from '#simulator/player/story/protocol/majority.js';
import type { ProtocolPlan } from '#simulator/player/story/protocol/narrator.js';
import { isMajority } from '#simulator/player/story/quorum.js';
import type { Caption, Row } from '#simulator/player/story/story.js';

/** A proposal that a majority has accepted. */
interface Choice {
  readonly frame: number;
  readonly ballot: number;
  readonly value: string;
  readonly acceptors: readonly NodeFrame[];
}

export const paxosPlan: ProtocolPlan = {
  question: 'If any server may propose a value at any time, how do they all end up with the same one?',
  opening: (run) =>
    `In Paxos, servers agree on one value: here, which of three workers (not shown) leads. Each server is also an acceptor: it votes on proposals, and keeps its votes on disk.${startsLate(run) ? ' zoo3 is down for now.' : ''}`,
  start: (run) => (startsLate(run) ? 0 : -1),
  card,
  moments: (run) => [
    ...withoutRetries(run, burstsOf(run, messagesOf(run, /^PREPARE/))).map((burst) => prepare(run, burst)),
    ...burstsOf(run, messagesOf(run, /^ACCEPT /), ({ entry }) => entry.text).flatMap((burst) => propose(run, burst)),
    ...choicesOf(run).map((choice, index) => chosen(run, choice, index)),
    ...burstsOf(run, messagesOf(run, /^CHOSEN/))
      .slice(0, 1)
      .map((burst) => announce(run, burst)),
  ],
  explainFault: explainByMajority,
  ending,
};

const startsLate = (run: ProtocolRun): boolean => run.choice('proposers').includes('later');
const recordsOf = ({ records }: NodeFrame): readonly PaxosEntry[] => records as readonly PaxosEntry[];
const acceptedBy = (node: NodeFrame) => recordsOf(node).filter((record) => record.kind === 'accept');
const promisedBy = (node: NodeFrame): number => Math.max(0, ...recordsOf(node).map(({ ballot }) => ballot));
const learnedBy = ({ status }: NodeFrame): string | undefined => /^learned: (.*)/.exec(status)?.[1];
const ballotOf = ({ entry }: Message): number => Number(/\d+/.exec(entry.text));
/** The accepted value that a promise reports. */
const reportOf = ({ entry }: Message): string | undefined => /, accepted (.*) in /.exec(entry.text)?.[1];
/** zoo1 wants w1 to lead, and so on. */
const wishOf = (name: string): string => `${name.replace('zoo', 'w')} leads`;

function card(node: NodeFrame, run: ProtocolRun, frame: number): ReturnType<ProtocolPlan['card']> {
  const [promised, accepted, learned] = [promisedBy(node), acceptedBy(node).at(-1), learnedBy(node)];
  const rows: Row[] = [];
  if (promised > 0) rows.push({ key: 'promise', text: 'promised', note: `ballot ${promised}`, tone: 'plain' });
  if (accepted) rows.push({ key: 'accept', text: 'accepted', note: accepted.value, tone: 'good' });
  if (learned) return { state: 'succeeded', status: `knows: ${learned}`, heading: 'on disk', rows };
  // A crash makes a proposer forget its value.
  const crash = entriesOf(run, 'crash').findLast((any) => any.entry.machine === node.name && any.frame <= frame);
  const isProposer = messagesOf(run, /^PREPARE/).some(
    (prepare) => prepare.entry.from === node.name && prepare.frame > (crash?.frame ?? -1),
  );
  return { state: 'normal', status: isProposer ? `wants: ${wishOf(node.name)}` : 'acceptor', heading: 'on disk', rows };
}

/** The first time that each value is chosen. There is more than one only if the code is wrong. */
function choicesOf(run: ProtocolRun): Choice[] {
  const all = run.frames.flatMap(({ nodes }, frame) =>
    nodes.flatMap(acceptedBy).flatMap(({ ballot, value }): Choice[] => {
      const acceptors = nodes.filter((node) =>
        acceptedBy(node).some((any) => any.ballot === ballot && any.value === value),
      );
      return isMajority(acceptors.length, nodes.length) ? [{ frame, ballot, value, acceptors }] : [];
    }),
  );
  return all.filter((choice) => all.find(({ value }) => value === choice.value) === choice);
}

function prepare(run: ProtocolRun, { frame, items }: Burst<Message>): Moment {
  const focus = sendersOf(items);
  const ballots = [...new Set(items.map(ballotOf))].sort((a, b) => a - b).map(String);
  const isLate = choicesOf(run).some((choice) => choice.frame < frame);
  return {
    kind: 'prepare',
    frame,
    focus,
    what: `${listNames(focus)} ${byCount(focus, 'starts ballot', 'start ballots')} ${listNames(ballots)}.`,
    why: isLate
      ? `${listNames(focus)} ${byCount(focus, 'has', 'have')} not heard of the choice, and still ${byCount(focus, 'wants', 'want')} ${listNames(focus.map((name) => `"${wishOf(name)}"`))}. Paxos must now prevent a second choice.`
      : 'A ballot is a numbered attempt, whose last digit names its server. Before a server may propose a value, a majority must promise to refuse all lower ballots.',
    arrows: items.flatMap((message) => arrowsOf(run, [message], 'request', `ballot ${ballotOf(message)}`)),
  };
}

/** The promises that allow a proposal, the proposal, and its refusal. */
function propose(run: ProtocolRun, { frame, first, items }: Burst<Message>): Moment[] {
  const { from, text } = first.entry;
  const [ballot, value] = [ballotOf(first), text.replace(/^ACCEPT \d+ /, '')];
  const { nodes } = run.frameAt(frame);
  const promises = receivedBy(run, from, new RegExp(`^PROMISE ${ballot}\\b`), frame);
  const outbid = nodes.filter((node) => promisedBy(node) > ballot);
  const backers = nodes.filter((node) => recordsOf(node).some((record) => record.ballot === ballot));
  const isTooLate = isMajority(outbid.length, nodes.length);
  const isAdopted = value !== wishOf(from) || promises.some(({ entry }) => entry.text.includes(`accepted ${value}`));
  const why = isAdopted
    ? 'A proposer gives up its own value if a promise reports an accepted one, because that one may already be chosen.'
    : isTooLate
      ? `${listNodes(backers)} had promised ballot ${ballot} first, so it may propose. But ${listNodes(outbid)} have since promised a higher one.`
      : `No promise has reported an accepted value, so ${from} may propose its own.`;
  const proposal = {
    kind: 'propose',
    frame,
    focus: [from],
    why,
    arrows: arrowsOf(run, items, 'request', `accept ${value}`),
    what: `${from} proposes "${value}" in ballot ${ballot}.`,
  };
  const refusals = messagesOf(run, new RegExp(`^REFUSE ${ballot}$`)).filter((refusal) =>
    items.some(({ entry }) => entry.to === refusal.entry.from && entry.arrivedMs === refusal.entry.atMs),
  );
  return [
    ...(isTooLate ? [] : promised(run, ballot, from, frame - 1)),
    proposal,
    ...burstsOf(run, refusals).map((burst) => refused(run, burst, value)),
  ];
}

function promised(run: ProtocolRun, ballot: number, proposer: string, frame: number): Moment[] {
  const { nodes } = run.frameAt(frame);
  const acceptors = nodes.filter((node) => promisedBy(node) === ballot);
  if (!isMajority(acceptors.length, nodes.length)) return [];
  const replies = messagesOf(run, new RegExp(`^PROMISE ${ballot}\\b`)).filter((reply) => reply.frame <= frame);
  const value = replies.map(reportOf).findLast((any) => any !== undefined);
  const reporters = sendersOf(replies.filter((reply) => value !== undefined && reportOf(reply) === value));
  const report = ` ${listNames(reporters)} ${byCount(reporters, 'reports', 'report')} having accepted "${value}".`;
  const labelOf = (reply: Message): string => (reportOf(reply) ? `promise + ${reportOf(reply)}` : `promise ${ballot}`);
  return [
    {
      kind: 'promise',
      frame,
      focus: namesOf(acceptors),
      arrows: replies.flatMap((reply) => arrowsOf(run, [reply], 'reply', labelOf(reply))),
      what: `${listNodes(acceptors)} promise ballot ${ballot} to ${proposer}.${value === undefined ? '' : report}`,
      why:
        value !== undefined
          ? 'Any two majorities share a server. If a value has been chosen, at least one of these acceptors has accepted it.'
          : 'A promise replaces any lower one. It also reports the last value that the acceptor has accepted, if there is one.',
    },
  ];
}

function refused(run: ProtocolRun, { frame, first, items }: Burst<Message>, value: string): Moment {
  const focus = sendersOf(items);
  return {
    kind: 'refuse',
    frame,
    focus,
    arrows: arrowsOf(run, items, 'failure', `refuse ${ballotOf(first)}`),
    what: `${listNames(focus)} ${byCount(focus, 'refuses', 'refuse')} "${value}" in ballot ${ballotOf(first)}.`,
    why: 'An acceptor that has promised a higher ballot keeps its word. That stops a slower proposer from getting a second value chosen.',
  };
}

function chosen(run: ProtocolRun, { frame, ballot, value, acceptors }: Choice, index: number): Moment {
  const replies = messagesOf(run, new RegExp(`^ACCEPTED ${ballot}$`)).filter((reply) => reply.frame <= frame);
  return {
    kind: 'chosen',
    frame,
    focus: namesOf(acceptors),
    arrows: arrowsOf(run, replies, 'reply', 'accepted'),
    what: `${listNodes(acceptors)} have accepted "${value}" in ballot ${ballot}, so it is chosen.`,
    why:
      index === 0
        ? 'A value is chosen at the moment when a majority has accepted it in one ballot, even before any server knows that.'
        : 'Another value was chosen before, and correct Paxos never chooses a second one.',
  };
}

function announce(run: ProtocolRun, { frame, first, items }: Burst<Message>): Moment {
  const own = items.filter(({ entry }) => entry.from === first.entry.from);
  return {
    kind: 'announce',
    frame,
    focus: [first.entry.from],
    arrows: arrowsOf(run, own, 'event', 'chosen'),
    what: `${first.entry.from} announces that "${first.entry.text.replace('CHOSEN ', '')}" is chosen.`,
    why: 'The acceptors reply only to the proposer, so it is the one that can count a majority.',
  };
}

function ending(run: ProtocolRun): Caption {
  const last = run.frameAt(lastFrameOf(run));
  const learned = run.frames.flatMap(({ nodes }) => nodes.flatMap((node) => learnedBy(node) ?? []));
  const choices = choicesOf(run).map(({ value }) => value);
  const values = [...new Set([...choices, ...learned])].map((value) => `"${value}"`);
  if (values.length > 1)
    return {
      what: `The servers disagree: ${listNames(values)} both count as chosen.`,
      why: 'Correct Paxos never allows this, whatever fails.',
    };
  if (values.length === 0) {
    const why = hasQuorum(last)
      ? 'Paxos never chooses two values, but it chooses one only if a proposer keeps trying and reaches a majority.'
      : `${describeReach(last)}. Paxos stops rather than risk two different values.`;
    return { what: 'No value is chosen.', why };
  }
  if (choices.length === 0)
    return {
      what: `A server takes ${values[0]} for chosen, but no majority has it on disk.`,
      why: 'Correct Paxos never allows this, because a crash could undo the choice.',
    };
  const unaware = last.nodes.filter((node) => learnedBy(node) === undefined);
  const knowledge =
    unaware.length === 0
      ? 'and all three servers know it'
      : `but ${listNodes(unaware)} ${byCount(unaware, 'does', 'do')} not know it`;
  return {
    what: `Only ${values[0]} was chosen, ${knowledge}.`,
    why: 'A later ballot needs a majority too, so it always hears of the chosen value, and can only propose it again.',
  };
}
