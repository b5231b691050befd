/** The handlers of the messages, log records and restarts in the scenarios of 2PC, 3PC, Paxos and Raft. */
import type { ProtocolEntry } from '#simulator/cluster/protocols/simulated-nodes.js';
import type { HandlerSymbol } from '#simulator/player/handlers/handler-table.js';
import { firstWord, handledBy, type Step } from '#simulator/player/handlers/step.js';

type MessageEntry = Extract<ProtocolEntry, { kind: 'protocolMessage' }>;

/** One kind of node. The keys are the first word of a message, or the text of an event. */
type NodeHandlers = Readonly<Record<string, HandlerSymbol>>;

const COORDINATOR: NodeHandlers = {
  YES: 'Coordinator.onYes',
  NO: 'Coordinator.abort',
  DONE: 'Coordinator.onDone',
  ASK: 'Coordinator.onDecisionRequest',
  'logs commit': 'Coordinator.commit',
  'logs end': 'Coordinator.onDone',
  restarts: 'Coordinator.constructor',
};

const PARTICIPANT: NodeHandlers = {
  PREPARE: 'Participant.onPrepare',
  COMMIT: 'Participant.onDecision',
  ABORT: 'Participant.onDecision',
  ASK: 'Participant.onDecisionRequest',
  DONE: 'Participant.receive',
  'logs promise': 'Participant.onPrepare',
  'logs commit': 'Participant.onDecision',
  restarts: 'Participant.recover',
};

const THREE_PHASE_COORDINATOR: NodeHandlers = {
  YES: 'ThreePhaseCoordinator.receive',
  NO: 'ThreePhaseCoordinator.decide',
  HEARD: 'ThreePhaseCoordinator.receive',
  ASK: 'ThreePhaseCoordinator.receive',
  'logs commit': 'ThreePhaseCoordinator.decide',
  'logs abort': 'ThreePhaseCoordinator.decide',
  restarts: 'ThreePhaseCoordinator.constructor',
};

const THREE_PHASE_PARTICIPANT: NodeHandlers = {
  PREPARE: 'ThreePhaseParticipant.onPrepare',
  READY: 'ThreePhaseParticipant.onPreCommit',
  COMMIT: 'ThreePhaseParticipant.onDecision',
  ABORT: 'ThreePhaseParticipant.onDecision',
  ASK: 'ThreePhaseParticipant.receive',
  YES: 'ThreePhaseParticipant.receive',
  HEARD: 'ThreePhaseParticipant.receive',
  'logs promise': 'ThreePhaseParticipant.onPrepare',
  'logs ready': 'ThreePhaseParticipant.onPreCommit',
  'logs commit': 'ThreePhaseParticipant.onDecision',
  'logs abort': 'ThreePhaseParticipant.onDecision',
  restarts: 'ThreePhaseParticipant.constructor',
};

const PAXOS: NodeHandlers = {
  PREPARE: 'SingleDecreePaxos.onPrepare',
  PROMISE: 'SingleDecreePaxos.onPromise',
  ACCEPT: 'SingleDecreePaxos.onAccept',
  ACCEPTED: 'SingleDecreePaxos.onAccepted',
  REFUSE: 'SingleDecreePaxos.receive',
  CHOSEN: 'SingleDecreePaxos.learn',
  'logs promise': 'SingleDecreePaxos.onPrepare',
  'logs accept': 'SingleDecreePaxos.onAccept',
  restarts: 'SingleDecreePaxos.constructor',
};

const RAFT: NodeHandlers = {
  REQUEST: 'RaftServer.onRequestVote',
  VOTE: 'RaftServer.onVote',
  APPEND: 'RaftServer.onAppendEntries',
  APPENDED: 'RaftServer.advanceCommitIndex',
  'logs term': 'RaftServer.persistTermAndVote',
  'logs log': 'RaftServer.persistLog',
  restarts: 'RaftServer.constructor',
};

export interface ProtocolSteps {
  readonly scenario: string;
  readonly choices: Readonly<Record<string, string>>;
  readonly entries: readonly ProtocolEntry[];
}

export function protocolStep(entry: ProtocolEntry, run: ProtocolSteps): Step {
  if (entry.kind === 'protocolMessage') {
    const node = handlersOfNode(entry.to, run);
    if (node === RAFT && isStaleRaftReply(entry, run.entries)) return handledBy('RaftServer.receive');
    return handledBy(node[firstWord(entry.text)]);
  }
  if (entry.kind !== 'disk' && entry.kind !== 'restart') return 'fault';
  const node = handlersOfNode(entry.machine, run);
  if (node !== PARTICIPANT || entry.text !== 'logs abort') return handledBy(node[entry.text]);
  // A participant that has not voted also aborts when another one asks it for the decision.
  const hasVoted = run.entries.some(
    (other) => other.kind === 'disk' && other.machine === entry.machine && other.text === 'logs promise',
  );
  const triggers = hasVoted ? ['ABORT'] : ['ABORT', 'ASK'];
  const trigger = arrivalsAt(entry.machine, entry.atMs, run.entries).findLast(({ text }) => triggers.includes(text));
  return handledBy(node[trigger?.text ?? 'PREPARE']);
}

function handlersOfNode(name: string, { scenario, choices }: ProtocolSteps): NodeHandlers {
  if (scenario === 'one-value') return PAXOS;
  if (scenario === 'earlier-term') return RAFT;
  if (scenario !== 'atomic-commit') return {};
  const isCoordinator = name === 'w1';
  if (choices.protocol === 'three phases') return isCoordinator ? THREE_PHASE_COORDINATOR : THREE_PHASE_PARTICIPANT;
  return isCoordinator ? COORDINATOR : PARTICIPANT;
}

/** A server discards a reply if it has moved to a new term since it sent the request. */
function isStaleRaftReply(reply: MessageEntry, entries: readonly ProtocolEntry[]): boolean {
  if (!['VOTE', 'APPENDED'].includes(firstWord(reply.text))) return false;
  const requestWord = reply.text === 'APPENDED' ? 'APPEND' : 'REQUEST';
  const request = arrivalsAt(reply.from, reply.atMs, entries).findLast(
    ({ from, text }) => from === reply.to && firstWord(text) === requestWord && text.endsWith(termOf(reply)),
  );
  return entries.some(
    (other) =>
      other.kind === 'disk' &&
      other.machine === reply.to &&
      other.text === 'logs term' &&
      other.atMs > (request?.atMs ?? reply.atMs) &&
      other.atMs <= (reply.arrivedMs ?? 0),
  );
}

/** The end of `VOTE 3`. APPENDED does not show its term. */
const termOf = ({ text }: MessageEntry): string => text.slice(firstWord(text).length);

const arrivalsAt = (name: string, untilMs: number, entries: readonly ProtocolEntry[]): MessageEntry[] =>
  entries.filter(
    (entry): entry is MessageEntry =>
      entry.kind === 'protocolMessage' && entry.to === name && entry.arrivedMs !== null && entry.arrivedMs <= untilMs,
  );
