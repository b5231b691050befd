/** Formats a failing sequence as a transcript of requests, responses and the point where the servers diverge. */
import { Buffer } from 'node:buffer';
import { requestSummary } from '#06-network-protocol/decoder/packet-summary.js';
import { errorCodeName } from '#06-network-protocol/error-codes.js';
import { eventTypeName } from '#06-network-protocol/event-types.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { opCodeName } from '#06-network-protocol/opcodes.js';
import { OPEN_ACL } from '#tests/clients/requests.js';
import type { DifferentialRunner, Failure } from '#tests/differential/differential-runner.node.js';
import type { Fields, Observation, Value } from '#tests/differential/observation.js';
import { shrinkFailure } from '#tests/differential/shrink-failure.js';
import { isRelativeZxid, type RequestSpec, type Step, slotName } from '#tests/differential/step.js';

/** Formats the minimal failing sequence, or the tail of the original if the failure does not reproduce. */
export async function explainFailure(
  runner: Pick<DifferentialRunner, 'run'>,
  sequence: readonly Step[],
  failure: Failure,
): Promise<string> {
  const minimal = await shrinkFailure(runner, sequence, failure);
  if (minimal) return formatFailure(minimal.sequence, minimal.failure);
  const last = formatFailure(sequence, failure).split('\n').slice(-FLAKY_TAIL_LINES);
  return ['The difference did not reproduce. The last steps of the original run:', ...last].join('\n');
}

const FLAKY_TAIL_LINES = 30;

export function formatFailure(sequence: readonly Step[], failure: Failure): string {
  const { stepIndex, difference, history } = failure;
  const lines = sequence
    .slice(0, stepIndex + 1)
    .flatMap((step, i) => [
      `${String(i + 1).padStart(3)}  ${formatStep(step)}`,
      ...(history[i] ?? [])
        .filter(({ about }) => about !== 'ping')
        .map((observation) => `       ${formatObservation(observation)}`),
    ]);
  if (stepIndex >= sequence.length) lines.push('     at the end, all sessions closed:');
  const { fieldPath, apache, zoowalk } = difference;
  lines.push(`     the servers differ${fieldPath === '' ? '' : ` in ${fieldPath}`}:`);
  lines.push(`       Apache    ${formatSide(apache, fieldPath)}`);
  lines.push(`       Zoowalk   ${formatSide(zoowalk, fieldPath)}`);
  return lines.join('\n');
}

export function formatStep(step: Step): string {
  const sessionName = slotName(step.slot);
  switch (step.kind) {
    case 'open':
      return `${sessionName} opens a session, timeout ${step.timeoutMs} ms`;
    case 'return':
      return `${sessionName} reconnects with the ${step.password} password${step.claimedZxid === 'true' ? '' : ' and a future zxid'}`;
    case 'drop':
      return `${sessionName} loses its connection`;
    case 'expire':
      return `${sessionName} is idle until its session expires`;
    case 'requests':
      return `${sessionName} ${step.requests.map(formatRequest).join('  &  ')}`;
  }
}

function formatRequest({ operation, opcode, body }: RequestSpec): string {
  if (operation === null) return `${opCodeName(opcode)} (${opcode}) with body 0x${(body as Buffer).toString('hex')}`;
  if (!Array.isArray(body)) return formatRecord(opcode, body as Fields | null);
  const steps = (body as MultiStep[]).map(({ type, record }) => formatRecord(type, record as unknown as Fields));
  return `${opCodeName(opcode)} [${steps.join('; ')}]`;
}

/** Extends the standard request summary with omitted fields that could explain a difference. */
function formatRecord(opcode: number, record: Fields | null): string {
  const parts = [requestSummary(opcode, record)];
  for (const name of EXTRA_FIELDS) {
    const value = record?.[name];
    if (value !== undefined && !(Array.isArray(value) && value.length === 0) && !isOpenAcl(value)) {
      parts.push(`${name} ${formatValue(value)}`);
    }
  }
  return parts.join(' ');
}

const EXTRA_FIELDS = [
  ...['acl', 'flags', 'ttl', 'type', 'mode', 'auth', 'relativeZxid', 'dataWatches', 'existWatches', 'childWatches'],
  ...['persistentWatches', 'persistentRecursiveWatches'],
];

const isOpenAcl = (value: Value): boolean => formatValue(value) === formatValue(OPEN_ACL);

function formatObservation({ slot, kind, about, fields }: Observation): string {
  const sessionName = slotName(slot);
  switch (kind) {
    case 'connected':
      return `${sessionName} <- session ${formatValue(fields.sessionId)}, timeout ${formatValue(fields.timeOut)}`;
    case 'reply': {
      const body = fields.body === null || fields.body === undefined ? '' : ` ${formatValue(fields.body)}`;
      return `${sessionName} <- ${about} ${fields.err === 0 ? 'ok' : errorCodeName(Number(fields.err))}${body}`;
    }
    case 'event':
      return `${sessionName} <- event ${eventTypeName(Number(fields.type)) ?? formatValue(fields.type)} ${formatValue(fields.path)}`;
    case 'closed':
      return `${sessionName} <- connection closed`;
    case 'replaced':
      return `${sessionName} <- previous connection closed`;
    case 'expired':
      return `${sessionName}'s session expired`;
    case 'guarded':
      return `not world-readable: ${formatValue(fields.paths)}`;
    case 'tree':
      return 'final tree';
  }
}

function formatSide(observation: Observation | null, at: string): string {
  if (observation === null) return 'no observation';
  const path = at.split('.');
  let value: Value | undefined = observation as unknown as Value;
  for (const name of path) value = (value as Fields | undefined)?.[name];
  const context = observation.kind === 'tree' ? 'final tree' : formatObservation(observation);
  return at === '' ? context : `${formatValue(value)}   in: ${context}`;
}

function formatValue(value: unknown): string {
  if (value === undefined) return '(missing)';
  return JSON.stringify(value, (_name, inner) => {
    if (typeof inner === 'bigint') return String(inner);
    if (typeof inner === 'object' && inner !== null && isRelativeZxid(inner))
      return `${inner.zxidBack} before the last zxid seen`;
    if (inner?.type === 'Buffer') return `0x${Buffer.from(inner.data).toString('hex')}`;
    return inner;
  });
}
