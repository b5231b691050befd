/** The clients' side of a story, for a standalone server and an ensemble alike: their cards, packets and narration. */
import { errorCodeName } from '#06-network-protocol/error-codes.js';
import { isPing, type PacketEntry } from '#simulator/cluster/server/transcript.js';
import type { Call } from '#simulator/player/call-recorder.js';
import { captionEntry } from '#simulator/player/captions/captions.js';
import type { EnsembleEntry } from '#simulator/player/ensemble-run.js';
import type { NoteEntry } from '#simulator/player/scenario-run.js';
import type { ScriptedFrame } from '#simulator/player/scripted-run.js';
import { abbreviateProtectedNames, baseName } from '#simulator/player/short-names.js';
import {
  arrowOf,
  entriesOf,
  type Located,
  type Moment,
  type NetworkHistory,
  type Recorded,
} from '#simulator/player/story/moment.js';
import type { Arrow, Card, Row } from '#simulator/player/story/story.js';
import type { ServerView } from '#simulator/player/views/server-view.js';

export interface ClientRun extends Recorded<EnsembleEntry, ScriptedFrame> {
  readonly allCalls: readonly Call[];
}

/** The steps that the script reported through `narrate`, each with its machine's latest packets. */
export function narration(run: ClientRun): Moment[] {
  const notes = entriesOf(run, 'program').filter(({ entry }) => entry.step?.why !== undefined);
  const packets = entriesOf(run, 'packet').filter(({ entry }) => !isPing(entry));
  return notes.map(({ entry, entryIndex, frame }, index) => {
    const { kind = 'narration', why = '', focus = [entry.machine], arrows } = entry.step ?? {};
    const recent = packets.filter(
      (packet) =>
        packet.entryIndex > (notes[index - 1]?.entryIndex ?? -1) &&
        packet.entryIndex < entryIndex &&
        (focus.includes(packet.entry.from) || focus.includes(packet.entry.to)),
    );
    return {
      kind,
      frame,
      focus,
      why,
      what: entry.step?.what ?? captionEntry(entry),
      arrows: arrows ?? recent.map((packet) => packetArrow(run, packet)),
      entryIndex: recent.at(-1)?.entryIndex ?? entryIndex,
    };
  });
}

/** The script's notes of these kinds, in order. */
export const notesOf = (run: ClientRun, ...kinds: string[]): Located<NoteEntry>[] =>
  entriesOf(run, 'program').filter(({ entry }) => kinds.includes(entry.step?.kind ?? ''));

/** A client shows the last status that the script reported for it, or else its last call. */
export function clientCard(run: ClientRun, name: string, index: number): Card {
  const frame = run.frameAt(index);
  const notes = entriesOf(run, 'program').filter((note) => note.entry.machine === name && note.frame <= index);
  const rows = notes.findLast(({ entry }) => entry.step?.rows)?.entry.step?.rows ?? [];
  const card = { name, label: name, kind: 'client', heading: '', rows } as const;
  if (frame.stopped.includes(name)) return { ...card, state: 'down', status: 'down' };
  if (frame.paused.includes(name)) return { ...card, state: 'paused', status: 'paused' };
  const reports = entriesOf(run, 'program').filter(({ entry }) => entry.machine === name && entry.step?.status);
  const { status, state = 'normal' } = reports.findLast((report) => report.frame <= index)?.entry.step ?? {};
  if (status !== undefined) return { ...card, state, status };
  const isUnderWay = (call: Call): boolean =>
    call.client === name &&
    call.startFrame <= index &&
    (exchangeOf(run, call).request ?? call.end ?? { frame: 0 }).frame <= index;
  const call = reports.length > 0 ? undefined : run.allCalls.findLast(isUnderWay);
  return { ...card, ...(call ? statusOfCall(call, index) : { state: 'normal', status: 'client' }) };
}

function statusOfCall({ method, end }: Call, frame: number): Pick<Card, 'state' | 'status'> {
  if (end === null || end.frame > frame) return { state: 'waiting', status: 'awaits reply' };
  if (end.error !== null) return { state: 'failed', status: end.error };
  return method === 'getData' ? { state: 'normal', status: `read ${end.value}` } : { state: 'succeeded', status: 'OK' };
}

/** One row for each znode, with its data or its owner. */
export function znodeRows({ znodes }: ServerView): Row[] {
  return znodes.map(({ path, data, owner }) => ({
    key: path,
    text: path,
    note: owner === null ? data.replace(/^"(.*)"$/, '$1') : `owned by ${owner}`,
    tone: 'plain',
  }));
}

const SHORT_NAMES: Readonly<Record<string, string>> = { setData: 'set', getData: 'get', getChildren: 'list' };

/** Labels a packet with a word or two: `set batch=8`, `OK`, `NodeDeleted`. */
export function packetArrow(run: NetworkHistory, located: Located<PacketEntry>): Arrow {
  const { packet, text } = located.entry;
  const { header, record } = packet.details;
  const { path = '', data } = (record ?? {}) as { readonly path?: string; readonly data?: unknown };
  const [first = '', second = ''] = text.split(' ');
  const arrow = (label: string, tone: Arrow['tone']): Arrow => arrowOf(run, located, label.trim(), tone);
  switch (packet.kind) {
    case 'request': {
      const operation = first.replace(/2$/, '');
      // The ensemble stories have only this znode, and never name it.
      if (operation === 'getData' && path === '/payout') return arrow('read', 'request');
      const subject = operation === 'setData' ? String(data) : baseName(path);
      return arrow(`${SHORT_NAMES[operation] ?? operation} ${operation === 'sync' ? '' : subject}`, 'request');
    }
    case 'reply':
      if (header !== null && 'err' in header && header.err !== 0) return arrow(errorCodeName(header.err), 'failure');
      return arrow(data ? String(data) : 'OK', 'reply');
    case 'event':
      return arrow(second, 'event');
    case 'connectResponse':
      return text === 'session expired' ? arrow(text, 'failure') : arrow('connected', 'reply');
    default:
      return arrow(first, 'request');
  }
}

/** The packets of a call. Either is missing if it was never sent. */
export function exchangeOf(run: ClientRun, call: Call): Record<'request' | 'reply', Located<PacketEntry> | undefined> {
  const packets = entriesOf(run, 'packet');
  const isSame = ({ client, method, path, data }: Call): boolean =>
    client === call.client && method === call.method && path === call.path && data === call.data;
  // Identical calls that are made at once are sent in order.
  const position = run.allCalls.filter((other) => isSame(other) && other.startFrame === call.startFrame).indexOf(call);
  const request = packets.filter(({ entry: { from, text, packet }, frame }) => {
    const { path, data } = (packet.details.record ?? {}) as { readonly path?: string; readonly data?: unknown };
    const method = text.startsWith(call.method) ? call.method : null;
    const isInTime = frame >= call.startFrame && frame <= (call.end?.frame ?? frame);
    return isInTime && method !== null && isSame({ ...call, client: from, path: path ?? '', data: String(data ?? '') });
  })[position];
  const reply = packets.find(
    ({ entry: { connection, packet } }) =>
      packet.kind === 'reply' &&
      connection === request?.entry.connection &&
      packet.details.header?.xid === request.entry.packet.details.header?.xid,
  );
  return { request, reply };
}

/** `write batch=8`, `read /payout` */
export function describeCall({ method, path, data }: Call): string {
  const verbs = { getData: 'read', getChildren: 'list', exists: 'check', create: 'create', delete: 'delete' };
  if (method === 'sync') return 'sync';
  if (method === 'setData') return path === '/payout' ? `write ${data}` : `set ${path} to ${data}`;
  return `${verbs[method]} ${abbreviateProtectedNames(path)}`;
}

const NO_REPLY = 'The connection broke before a reply arrived.';

function explainConnectionLoss(call: Call, isSent: boolean): string {
  if (!isSent) return 'The client had no connection on which to send the request.';
  return isWrite(call)
    ? `${NO_REPLY} The client cannot tell whether the request took effect.`
    : `${NO_REPLY} This request changes nothing, so it is safe to repeat.`;
}

const ERROR_MEANINGS: Readonly<Record<string, string>> = {
  SessionExpired:
    'The session has expired, or the client has heard nothing for so long that it assumes so. It needs a new one.',
  BadVersion: 'The znode is not at the version that the client expected, so nothing changes.',
  NodeExists: 'Only one create of a path can succeed.',
  NoNode: 'The znode, or the parent of a new one, does not exist.',
  NotEmpty: 'A znode with children cannot be deleted.',
};

/** The client learns how its call ended. A read is told in one step, with its request. */
export function resultOf(run: ClientRun, call: Call): Moment[] {
  const { client, method, path, end } = call;
  if (end === null || end.frame >= run.frames.length) return [];
  const { request, reply } = exchangeOf(run, call);
  const shown = [...(request && !isWrite(call) ? [request] : []), ...(reply ? [reply] : [])];
  const successes: Readonly<Record<Call['method'], string>> = {
    setData: `${client} is told that its write${path === '/payout' ? ` of ${call.data}` : ''} succeeded.`,
    create: `${client} has created ${end.value}.`,
    delete: `${client} has deleted ${path}.`,
    getData: `${client} reads ${end.value || 'no data'}${path === '/payout' ? '' : ` from ${path}`}.`,
    getChildren: `${client} lists the children of ${path}: ${end.value || 'there are none'}.`,
    exists: `${client} finds that ${path} ${end.value}.`,
    sync: `The sync of ${client} returns.`,
  };
  const failure = `${client} gets ${end.error} for its request to ${describeCall(call)}.`;
  return [
    {
      kind: end.error === null ? 'result' : 'error',
      frame: end.frame,
      focus: [client],
      what: abbreviateProtectedNames(end.error === null ? successes[method] : failure),
      why:
        end.error === 'ConnectionLoss'
          ? explainConnectionLoss(call, request !== undefined)
          : (ERROR_MEANINGS[end.error ?? ''] ?? ''),
      arrows: shown.map((packet) => packetArrow(run, packet)),
      entryIndex: (reply ?? request)?.entryIndex ?? -1,
    },
  ];
}

/** The first log line that starts with the prefix, told as a failure. */
export const firstLoggedFailure = (run: ClientRun, prefix = ''): Moment[] =>
  entriesOf(run, 'log')
    .filter(({ entry }) => entry.text.startsWith(prefix))
    .slice(0, 1)
    .map(({ entry, entryIndex, frame }) => {
      return { kind: 'failure', frame, entryIndex, focus: [entry.machine], what: captionEntry(entry), why: '' };
    });

export const isWrite = ({ method }: Call): boolean => ['create', 'delete', 'setData'].includes(method);

/** The calls of the operations that the reader typed. */
export const readerCalls = (run: ClientRun): Call[] => run.allCalls.filter(({ isTyped }) => isTyped);

/** Whether a fault made the call fail. Any other error is the server's answer. */
export const isInterrupted = (call: Call | undefined): boolean =>
  call?.end?.error === 'ConnectionLoss' || call?.end?.error === 'SessionExpired';

/** The calls that a fault made fail: the first of each client's consecutive failures. */
export function interruptedCalls({ allCalls: calls }: ClientRun): Call[] {
  return calls.filter(
    (call, index) =>
      isInterrupted(call) && !isInterrupted(calls.slice(0, index).findLast(({ client }) => client === call.client)),
  );
}
