/** The story of Raft's commit rule: who is elected, whose entries are overwritten, and what the client was told. */
import type { RaftLogEntry, RaftPersistentRecord } from '#33-outlook/raft-server.js';
import { byCount, listNames } from '#simulator/player/captions/phrases.js';
import type { NodeFrame, ProtocolFrame, ProtocolRun } from '#simulator/player/protocol-run.js';
import type { Fault } from '#simulator/player/story/faults.js';
import { firstFrame, type Moment } from '#simulator/player/story/moment.js';
import {
  arrowsOf,
  type Burst,
  burstsOf,
  type Change,
  changesOf,
  lastFrameOf,
  listNodes,
  namesOf,
  receivedBy,
} from '#simulator/player/story/protocol/events.js';
import { explainByMajority } from '#simulator/player/story/protocol/majority.js';
import type { ProtocolPlan } from '#simulator/player/story/protocol/narrator.js';
import { isMajority } from '#simulator/player/story/quorum.js';
import type { Caption, Card, Row } from '#simulator/player/story/story.js';

interface Election extends Change {
  readonly term: number;
}

const CLIENT = 'w1';

export const raftPlan: ProtocolPlan = {
  question: 'In Raft, is an entry safe as soon as a majority of the servers has it?',
  opening: (run) =>
    `Raft is an alternative to ZooKeeper's protocol. Each write is a log entry, tagged with its term: one leader's numbered turn. ${isSafeRule(run) ? 'A no-op is an empty entry.' : 'Unlike real Raft, this run commits (promises to keep) any entry that a majority has.'}`,
  start: (run) => (firstFrame(run, ({ nodes }) => nodes.some((node) => logOf(node).some(isWrite))) ?? 0) - 1,
  card,
  clients: (run, frame) => [clientCard(run.frameAt(frame))],
  moments(run) {
    const growths = changesOf(run, (before, after) => keyOf(logOf(before)) !== keyOf(logOf(after)));
    const copies = growths.filter((change) => createdBy(run, change) === undefined);
    // Nothing that follows the loss of an acknowledged write matters as much.
    const end = firstFrame(run, (frame) => erasedAt(frame).length > 0) ?? lastFrameOf(run);
    return [
      ...electionsOf(run).map((election) => elected(run, election)),
      ...growths.flatMap((change) => appended(run, change)),
      ...burstsOf(run, copies, ({ after }) => keyOf(logOf(after))).map((burst) => replicated(run, burst)),
      ...changesOf(run, (before, after) => termOf(after) > termOf(before)).flatMap((change) => refused(run, change)),
      ...run.frames.flatMap((_, frame) => acknowledged(run, frame)),
    ].filter(({ frame }) => frame <= end);
  },
  explainFault,
  ending,
};

const recordsOf = ({ records }: NodeFrame) => records as readonly RaftPersistentRecord[];
const logOf = (node: NodeFrame): readonly RaftLogEntry[] =>
  recordsOf(node).findLast((any) => any.kind === 'log')?.log ?? [];
const termOf = (node: NodeFrame): number => recordsOf(node).findLast((any) => any.kind === 'term')?.term ?? 0;
const lastTermOf = (node: NodeFrame): number => logOf(node).at(-1)?.term ?? 0;
const isLeader = ({ status }: NodeFrame): boolean => status.startsWith('leader');
const isWrite = ({ value }: RaftLogEntry): boolean => value.startsWith('batch=');
const has = (node: NodeFrame, value: string): boolean => logOf(node).some((entry) => entry.value === value);
const keyOf = (log: readonly RaftLogEntry[]): string => log.map(({ value }) => value).join();
const describe = (entry: RaftLogEntry): string => (isWrite(entry) ? entry.value : `the no-op of term ${entry.term}`);
const isSafeRule = (run: ProtocolRun): boolean => run.choice('an older entry commits').endsWith('current term');

function card(node: NodeFrame, run: ProtocolRun, frame: number): ReturnType<ProtocolPlan['card']> {
  const rows = logOf(node).map((entry, index): Row => {
    const tone = writesShownAt(run.frameAt(frame)).includes(entry.value) ? 'good' : 'plain';
    return {
      key: entry.value,
      text: `#${index + 1} ${isWrite(entry) ? entry.value : 'no-op'}`,
      note: `term ${entry.term}`,
      tone,
    };
  });
  const status = `${isLeader(node) ? 'leads' : 'now in'} term ${termOf(node)}`;
  return { state: isLeader(node) ? 'leader' : 'normal', status, heading: 'log', rows: rows.slice(-4) };
}

/** The acknowledged writes that a majority of the logs no longer has. */
const erasedAt = ({ nodes, acknowledged }: ProtocolFrame): string[] =>
  acknowledged.filter((value) => !isMajority(nodes.filter((node) => has(node, value)).length, nodes.length));

/** The story ends with a loss, so later commits are not drawn. */
const writesShownAt = (frame: ProtocolFrame): readonly string[] =>
  erasedAt(frame).length > 0 ? erasedAt(frame) : frame.acknowledged;

function clientCard(frame: ProtocolFrame): Card {
  const hasLoss = erasedAt(frame).length > 0;
  const rows = writesShownAt(frame).map(
    (text): Row => ({ key: text, text, note: hasLoss ? 'lost' : 'OK', tone: hasLoss ? 'bad' : 'good' }),
  );
  const state = hasLoss ? 'failed' : rows.length > 0 ? 'succeeded' : 'normal';
  return { name: CLIENT, label: CLIENT, kind: 'client', state, status: 'client', heading: '', rows };
}

/** The entry that a server has just logged, if no server had it before. Only a leader creates entries. */
function createdBy(run: ProtocolRun, { frame, after }: Change): RaftLogEntry | undefined {
  const last = logOf(after).at(-1);
  const isKnown = run.frames.slice(0, frame).some(({ nodes }) => nodes.some((node) => has(node, last?.value ?? '')));
  return isKnown ? undefined : last;
}

/** A leader can crash before any frame shows it leading, and then only its new entry tells. */
function electionsOf(run: ProtocolRun): Election[] {
  const all = changesOf(
    run,
    (before, after) => before.status !== after.status || lastTermOf(after) > lastTermOf(before),
  )
    .filter((change) => isLeader(change.after) || createdBy(run, change)?.term === termOf(change.after))
    .map((change) => ({ ...change, term: termOf(change.after) }));
  return all.filter((election) => all.find(({ term }) => term === election.term) === election);
}

function elected(run: ProtocolRun, { frame, before, after, term }: Election): Moment {
  const votes = receivedBy(run, after.name, new RegExp(`^VOTE ${term}$`), frame);
  const voter = run.frameAt(frame).nodes.find(({ name }) => name === votes[0]?.entry.from);
  const hasNoOp = lastTermOf(after) === term;
  const [own, other] = [lastTermOf(before), voter ? lastTermOf(voter) : 0];
  const isAhead = voter && logOf(before).length > logOf(voter).length;
  const why =
    own > other && other > 0
      ? `Voters compare the last entries of the logs. The last entry of ${after.name} is from term ${own}, and that of ${voter?.name} only from term ${other}, so ${voter?.name} votes for it.`
      : isAhead
        ? `Voters compare the last entries of the logs, and prefer the later term. ${other === 0 ? `The log of ${voter?.name} is empty` : `The terms are equal, and the log of ${voter?.name} is shorter`}, so it votes for ${after.name}.`
        : `A candidate votes for itself, so one more vote gives ${after.name} a majority.`;
  return {
    kind: 'elected',
    frame,
    focus: [after.name],
    arrows: arrowsOf(run, votes, 'reply', 'vote'),
    what: `${after.name} wins term ${term}${hasNoOp ? ', and logs a no-op' : ''}.`,
    why,
  };
}

function appended(run: ProtocolRun, change: Change): Moment[] {
  const entry = createdBy(run, change);
  if (entry === undefined || !isWrite(entry)) return [];
  const { frame, after } = change;
  return [
    {
      kind: 'append',
      frame,
      focus: [after.name],
      what: `${after.name} logs ${entry.value} in term ${entry.term}.`,
      why: `Only one server has ${entry.value}, the write that w1 sent. It is not committed, so w1 gets no reply yet.`,
      arrows: [{ from: CLIENT, to: after.name, label: entry.value, tone: 'request', isLost: false }],
    },
  ];
}

function replicated(run: ProtocolRun, { frame, first, items }: Burst<Change>): Moment {
  const followers = items.map(({ after }) => after);
  const messages = items.flatMap((change) => receivedBy(run, change.after.name, /^APPEND /, change.frame).slice(-1));
  const removed = items.flatMap(({ before, after }) => logOf(before).filter(({ value }) => !has(after, value)));
  const copy = `${listNodes(followers)} ${byCount(followers, 'copies', 'copy')} the log of ${messages[0]?.entry.from ?? 'the leader'}`;
  return {
    kind: 'replicate',
    frame,
    focus: namesOf(followers),
    arrows: arrowsOf(run, messages, 'request'),
    what: `${copy}${removed.length > 0 ? `, which overwrites ${listNames(removed.map(describe))}` : ''}.`,
    why: explainCopy(run, frame, first, removed),
  };
}

function explainCopy(run: ProtocolRun, frame: number, { after }: Change, removed: readonly RaftLogEntry[]): string {
  const { nodes, acknowledged } = run.frameAt(frame);
  const lost = removed.find(({ value }) => acknowledged.includes(value));
  if (lost)
    return `The leader has another entry at the same position, and a follower always takes the leader's log. But w1 was told that ${lost.value} is committed.`;
  if (removed.length > 0)
    return "A follower always takes the leader's log. No client was told that what it loses is committed.";
  const old = logOf(after).find(
    (entry) => isWrite(entry) && entry.term < termOf(after) && !acknowledged.includes(entry.value),
  );
  if (old === undefined || !isMajority(nodes.filter((node) => has(node, old.value)).length, nodes.length))
    return 'A leader can commit an entry only when a majority has stored it.';
  return `${old.value} is now on a majority, but it still carries term ${old.term}. The log of ${after.name} now ends in term ${lastTermOf(after)}.`;
}

/** A server that enters a term without voting in it has refused the candidate. */
function refused(run: ProtocolRun, { frame, after }: Change): Moment[] {
  const term = termOf(after);
  const [request] = receivedBy(run, after.name, new RegExp(`^REQUEST VOTE ${term}$`), frame);
  const candidate = run.frameAt(frame).nodes.find(({ name }) => name === request?.entry.from);
  const vote = recordsOf(after).findLast((any) => any.kind === 'term')?.vote;
  if (request === undefined || candidate === undefined || vote !== null) return [];
  const [own, other] = [lastTermOf(after), lastTermOf(candidate)];
  return [
    {
      kind: 'refuse',
      frame,
      focus: [after.name, candidate.name],
      arrows: arrowsOf(run, [request], 'failure', 'vote for me?'),
      what: `${after.name} refuses to vote for ${candidate.name}.`,
      why:
        own > other && other > 0
          ? `The log of ${after.name} ends in term ${own}, and that of ${candidate.name} in term ${other}. Had the first ended before term ${other}, ${candidate.name} would win, and erase the entries that it lacks.`
          : 'A server does not vote for a candidate whose log is behind its own.',
    },
  ];
}

/** The election of the leader that commits the value in this frame. It may crash in the same frame. */
function committerOf(run: ProtocolRun, value: string, frame: number): Election | undefined {
  const nodes = [...run.frameAt(frame - 1).nodes, ...run.frameAt(frame).nodes];
  return electionsOf(run).findLast(
    ({ frame: since, after }) =>
      since <= frame && nodes.some((node) => node.name === after.name && isLeader(node) && has(node, value)),
  );
}

function acknowledged(run: ProtocolRun, frame: number): Moment[] {
  const [before, now] = [run.frameAt(frame - 1), run.frameAt(frame)];
  return now.acknowledged
    .filter((value) => !before.acknowledged.includes(value))
    .flatMap((value): Moment[] => {
      const leader = committerOf(run, value, frame);
      if (leader === undefined) return [];
      const { name } = leader.after;
      const isOld = logOf(leader.before).some((entry) => entry.value === value);
      const rule = isSafeRule(run)
        ? `Raft commits an entry from an earlier term only together with one from the leader's own term, here term ${leader.term}.`
        : `A majority has ${value}, so this run promises to keep it (green). But it is from an earlier term, and real Raft would not commit it yet.`;
      return [
        {
          kind: 'commit',
          frame,
          focus: [name],
          what: `${name} commits ${value}, and tells w1.`,
          why: isOld ? rule : "The entry is from the leader's own term, so a majority is enough.",
          arrows: [{ from: name, to: CLIENT, label: 'OK', tone: 'reply', isLost: false }],
        },
      ];
    });
}

/** A scripted crash is told with the leader's last action, which has the better explanation. */
function explainFault(run: ProtocolRun, fault: Fault): string {
  const { frame, kind } = fault;
  const [before, now] = [run.frameAt(frame - 1), run.frameAt(frame)];
  const hasActed =
    now.acknowledged.length > before.acknowledged.length ||
    now.nodes.some((node, index) => keyOf(logOf(node)) !== keyOf(logOf(before.nodes[index] ?? node)));
  return kind === 'crash' && hasActed ? '' : explainByMajority(run, fault);
}

function ending(run: ProtocolRun): Caption {
  const { nodes, acknowledged } = run.frameAt(lastFrameOf(run));
  const latest = electionsOf(run)
    .sort((a, b) => a.term - b.term)
    .at(-1);
  const leader = nodes.find(({ name }) => name === latest?.after.name);
  const lost = acknowledged.filter((value) => leader !== undefined && !has(leader, value));
  if (acknowledged.length === 0)
    return {
      what: 'No write was acknowledged to w1, so none was lost.',
      why: 'An entry that is not committed may survive or be overwritten. Either is correct.',
    };
  if (lost.length > 0) {
    return {
      what: `w1 was told that ${listNames(lost)} is committed, but the latest leader does not have it.`,
      why: explainLoss(run, lost[0] ?? '', latest),
    };
  }
  return {
    what: `w1 was told that ${listNames(acknowledged)} ${byCount(acknowledged, 'is committed, and it has', 'are committed, and they have')} survived.`,
    why: isSafeRule(run)
      ? "A majority alone is not enough for an old entry, because a log that ends in a later term could still win and erase it. An entry of the leader's own term rules that out."
      : 'This rule is still unsafe: a server whose log ends in a later term could be elected, and overwrite an old entry.',
  };
}

function explainLoss(run: ProtocolRun, value: string, winner: Election | undefined): string {
  const commit = firstFrame(run, ({ acknowledged }) => acknowledged.includes(value)) ?? 0;
  const committer = committerOf(run, value, commit);
  const rule = 'So a majority is not enough for an old entry.';
  if (committer === undefined || winner === undefined || lastTermOf(winner.before) >= committer.term) return rule;
  return `${rule} In real Raft, ${committer.after.name} would have added an entry of term ${committer.term}, and copied it to a majority before its OK. That majority would refuse to vote for ${winner.after.name}, whose log ends in term ${lastTermOf(winner.before)}.`;
}
