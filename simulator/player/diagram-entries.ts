/** Converts the entries of each kind of run to the common format that a sequence diagram draws. */

import { formatVoteState } from '#15-fast-leader-election/reporting/vote-format.js';
import type { ElectionEntry } from '#simulator/cluster/election/election-transcript.js';
import type { ProtocolEntry } from '#simulator/cluster/protocols/simulated-nodes.js';
import type { Transmission } from '#simulator/cluster/server/in-flight-messages.js';
import type { LocalEntry } from '#simulator/cluster/server/transcript.js';
import type { EnsembleEntry } from '#simulator/player/ensemble-run.js';
import type { RunEntry } from '#simulator/player/scenario-run.js';
import { abbreviateProtectedNames } from '#simulator/player/short-names.js';

export type DiagramEntry = DiagramMessage | DiagramNote;

export interface DiagramMessage extends Transmission {
  readonly kind: 'message';
  readonly tone: 'request' | 'reply' | 'failure' | 'event' | 'connect';
  /** Used when space is tight. */
  readonly shortText: string;
}

export interface DiagramNote extends LocalEntry<'note'> {
  readonly tone: 'crash' | 'machine' | 'disk' | 'program' | 'log' | 'print' | 'check';
  /** Set if the machine goes down or comes up. */
  readonly power: 'off' | 'on' | null;
}

// ------------------------------------------------------------------------------- standalone server

export const fromServerEntry = (entry: RunEntry): DiagramEntry => {
  const { atMs } = entry;
  if (entry.kind === 'packet') {
    const { arrivedMs, from, to } = entry;
    const text = entry.text.replace(/ session 0x0$/, '').replace(/^reply (#\d+) /, '$1 ');
    const shortText = text.replace(/ zxid 0x[0-9a-f]+$/, '').replace(/^#\d+ /, '');
    return { kind: 'message', atMs, arrivedMs, from, to, tone: packetTone(entry), text, shortText };
  }
  const { machine } = entry;
  return { kind: 'note', atMs, machine, tone: noteTone(entry), power: powerOf(entry.kind), text: formatNote(entry) };
};

function packetTone(entry: RunEntry & { kind: 'packet' }): DiagramMessage['tone'] {
  const { kind, details } = entry.packet;
  if (kind === 'connectRequest' || kind === 'connectResponse') return 'connect';
  if (kind === 'event') return 'event';
  if (kind !== 'reply') return 'request';
  return details.header !== null && 'err' in details.header && details.header.err !== 0 ? 'failure' : 'reply';
}

type NoteEntry = RunEntry & { kind: Exclude<RunEntry['kind'], 'packet'> };

function noteTone(entry: NoteEntry): DiagramNote['tone'] {
  if (entry.kind === 'crash' || entry.kind === 'kill') return 'crash';
  if (entry.kind === 'disk' || entry.kind === 'program' || entry.kind === 'log') return entry.kind;
  return 'machine';
}

function powerOf(kind: NoteEntry['kind']): DiagramNote['power'] {
  if (kind === 'crash' || kind === 'kill') return 'off';
  return kind === 'restart' ? 'on' : null;
}

function formatNote(entry: NoteEntry): string {
  if (entry.kind === 'partition' || entry.kind === 'heal') return `${entry.machine} – ${entry.to}: ${entry.text}`;
  return entry.text.replace(/^log (warn|error): (\/\S*\/)?/, '');
}

// ------------------------------------------------------------------------------------ ensemble

export const fromEnsembleEntry = (entry: EnsembleEntry): DiagramEntry => {
  const { atMs } = entry;
  if (entry.kind === 'quorum') {
    const { arrivedMs, from, to, text } = entry;
    return { kind: 'message', atMs, arrivedMs, from, to, tone: quorumTone(text), text, shortText: packetNameOf(text) };
  }
  if (entry.kind === 'role' || entry.kind === 'partition' || entry.kind === 'heal') {
    const tone = entry.kind === 'role' ? 'program' : entry.kind === 'heal' ? 'machine' : 'crash';
    return { kind: 'note', atMs, machine: entry.machine, tone, power: null, text: entry.text };
  }
  const converted = fromServerEntry(entry);
  const text = abbreviateProtectedNames(converted.text);
  return converted.kind === 'note'
    ? { ...converted, text }
    : { ...converted, text, shortText: abbreviateProtectedNames(converted.shortText) };
};

const packetNameOf = (text: string): string => text.split(' ')[0] ?? text;

function quorumTone(text: string): DiagramMessage['tone'] {
  const name = packetNameOf(text);
  if (name === 'REQUEST' || name === 'PROPOSAL') return 'request';
  return name === 'ACK' || name === 'COMMIT' ? 'reply' : 'connect';
}

// ----------------------------------------------------------------------------------- election

export const fromElectionEntry = (entry: ElectionEntry): DiagramEntry => {
  const { atMs } = entry;
  if (entry.kind === 'message') {
    const { arrivedMs, from, to, vote } = entry;
    const tone = vote === null ? 'connect' : vote.state === 'looking' ? 'request' : 'reply';
    const short = formatShortVote(entry);
    return { kind: 'message', atMs, arrivedMs, from, to, tone, text: short, shortText: short };
  }
  const { machine, text } = entry;
  if (entry.kind === 'crash') {
    return { kind: 'note', atMs, machine, tone: 'crash', power: 'off', text: 'loses power' };
  }
  if (entry.kind !== 'server') {
    const tone = entry.kind === 'heal' ? 'machine' : 'crash';
    return { kind: 'note', atMs, machine, tone, power: null, text };
  }
  const power = text === 'starts' ? 'on' : null;
  const tone = /^(leads|follows|observes)/.test(text) ? 'program' : 'machine';
  return { kind: 'note', atMs, machine, tone, power, text };
};

/** Five lanes leave little space, so the candidate's epoch and zxid appear only in the details. */
function formatShortVote({ vote, text }: ElectionEntry & { kind: 'message' }): string {
  if (vote === null) return text;
  const round = vote.electionEpoch === 1n ? '' : `, round ${vote.electionEpoch}`;
  return formatVoteState(vote) + round;
}

// ------------------------------------------------------------------------------------- small protocols

export const fromProtocolEntry = (entry: ProtocolEntry): DiagramEntry => {
  const { atMs, text } = entry;
  if (entry.kind === 'protocolMessage') {
    const { arrivedMs, from, to } = entry;
    return { kind: 'message', atMs, arrivedMs, from, to, tone: 'request', text, shortText: text };
  }
  const { kind, machine } = entry;
  const power = kind === 'crash' ? 'off' : kind === 'restart' ? 'on' : null;
  const tone = kind === 'disk' ? 'disk' : kind === 'crash' || kind === 'partition' ? 'crash' : 'machine';
  return { kind: 'note', atMs, machine, tone, power, text };
};
