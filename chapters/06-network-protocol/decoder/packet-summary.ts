/** One-line packet summaries for transcripts and figures. They include only the fields that distinguish packets. */
import { Buffer } from 'node:buffer';
import type { ConnectRequest, ConnectResponse, ReplyHeader, WatcherEvent } from '#05-jute/records/proto.js';
import { errorCodeName } from '#06-network-protocol/error-codes.js';
import { eventTypeName } from '#06-network-protocol/event-types.js';
import { hex } from '#06-network-protocol/ids.js';
import type { MultiResult, MultiStep } from '#06-network-protocol/multi.js';
import { OpCode, opCodeName } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';

/** Longer data is truncated and shown with its size. */
const MAX_PREVIEW_BYTES = 40;
/** Longer lists are truncated and shown with their length. */
const MAX_PREVIEW_ITEMS = 8;

export function connectRequestSummary({ timeOut, sessionId, lastZxidSeen, readOnly }: ConnectRequest): string {
  const zxid = lastZxidSeen === 0n ? '' : ` zxid 0x${hex(lastZxidSeen)}`;
  return `connect timeout ${timeOut} session 0x${hex(sessionId)}${zxid}${readOnly ? ' read-only' : ''}`;
}

export function connectResponseSummary({ timeOut, sessionId, readOnly }: ConnectResponse): string {
  if (timeOut <= 0) return 'session expired';
  return `connected timeout ${timeOut} session 0x${hex(sessionId)}${readOnly ? ' read-only' : ''}`;
}

export function requestSummary(opcode: number, record: object | null): string {
  return [opCodeName(opcode), ...requestDetails(opcode, { ...record })].join(' ');
}

export function replySummary(header: ReplyHeader, opcode: number, record: object | null): string {
  const result = header.err === 0 ? 'ok' : errorCodeName(header.err);
  const details = replyDetails({ ...record });
  return [`reply #${header.xid}`, opCodeName(opcode), result, ...details, `zxid 0x${hex(header.zxid)}`].join(' ');
}

export function eventSummary({ type, path }: WatcherEvent): string {
  return `event ${eventTypeName(type) ?? type} ${path}`;
}

/** A record's fields by name. */
type Fields = Readonly<Record<string, unknown>>;

function requestDetails(opcode: number, fields: Fields): string[] {
  if (Array.isArray(fields.steps)) return [formatList((fields.steps as MultiStep[]).map(formatStep), '; ')];
  const details: string[] = [];
  if (opcode === OpCode.auth) details.push(String(fields.scheme));
  if ('path' in fields) details.push(String(fields.path));
  if ('prefixPath' in fields) details.push(String(fields.prefixPath));
  if ('data' in fields) details.push(formatData(fields.data as Buffer | null));
  if (typeof fields.flags === 'number') details.push(...formatMode(fields.flags));
  if (typeof fields.ttl === 'number') details.push(`ttl ${fields.ttl}`);
  if (typeof fields.version === 'number' && fields.version !== -1) details.push(`version ${fields.version}`);
  if (fields.watch === true) details.push('watch');
  if (typeof fields.relativeZxid === 'bigint')
    details.push(`zxid 0x${hex(fields.relativeZxid)}`, ...formatWatches(fields));
  if (opcode === OpCode.addWatch) details.push(fields.mode === 1 ? 'recursive' : 'persistent');
  return details;
}

function replyDetails(fields: Fields): string[] {
  const details: string[] = [];
  if (Array.isArray(fields.results))
    details.push(formatList((fields.results as MultiResult[]).map(formatResult), '; '));
  if ('path' in fields) details.push(String(fields.path));
  if ('data' in fields) details.push(formatData(fields.data as Buffer | null));
  if (Array.isArray(fields.children)) details.push(formatList(fields.children as string[]));
  if (Array.isArray(fields.ephemerals)) details.push(formatList(fields.ephemerals as string[]));
  if (typeof fields.totalNumber === 'number') details.push(String(fields.totalNumber));
  const { stat } = fields;
  if (isStat(stat)) details.push(`version ${stat.version}`);
  return details;
}

function formatStep(step: MultiStep): string {
  return requestSummary(step.type, step.record);
}

function formatResult(result: MultiResult): string {
  if (result.type === OpCode.error) return errorCodeName(result.error);
  return [opCodeName(result.type), ...replyDetails({ ...result })].join(' ');
}

const modes = new Map<number, string>(Object.entries(CreateMode).map(([name, flags]) => [flags, name]));

/**
 * Formats `ephemeralSequential` as `ephemeral sequential`, and omits a plain persistent mode. The TTL is shown
 * separately.
 */
function formatMode(flags: number): string[] {
  if (flags === CreateMode.persistent || flags === CreateMode.persistentWithTtl) return [];
  const name = modes.get(flags)?.replace('WithTtl', '') ?? `flags ${flags}`;
  return [name.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()];
}

function formatWatches(fields: Fields): string[] {
  const kinds = ['data', 'exist', 'child', 'persistent', 'persistentRecursive'];
  return kinds.flatMap((kind) => {
    const paths = fields[`${kind}Watches`];
    return Array.isArray(paths) && paths.length > 0 ? [`${kind} ${formatList(paths as string[])}`] : [];
  });
}

function formatList(items: readonly (string | null)[], separator = ', '): string {
  const preview = items.slice(0, MAX_PREVIEW_ITEMS).join(separator);
  const more = items.length > MAX_PREVIEW_ITEMS ? `${separator}… ${items.length} total` : '';
  return `[${preview}${more}]`;
}

/** Formats printable UTF-8 as a quoted string, and anything else as hex. */
export function formatData(data: Buffer | null): string {
  if (data === null) return 'null';
  const start = data.subarray(0, MAX_PREVIEW_BYTES);
  const more = data.length > MAX_PREVIEW_BYTES ? `… (${data.length} bytes)` : '';
  const text = start.toString('utf8');
  const isText = Buffer.from(text, 'utf8').equals(start) && !/\p{Cc}/u.test(text.replace(/[\n\r\t]/g, ''));
  return `${isText ? JSON.stringify(text) : `0x${start.toString('hex')}`}${more}`;
}

function isStat(value: unknown): value is { version: number } {
  return typeof value === 'object' && value !== null && 'version' in value;
}
