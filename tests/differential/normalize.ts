/**
 * Normalizes the values that legitimately differ between two equivalent servers, such as timestamps, session IDs and
 * set order. Each named rule preserves what is comparable: which session an ID denotes, or which transaction a
 * timestamp belongs to. All other values are compared verbatim.
 *
 * Use one `Normalizer` per server and sequence, because it tracks session identities and transaction times.
 */
import type { Fields, Observation, Value } from '#tests/differential/observation.js';
import { type Step, slotName } from '#tests/differential/step.js';

/** What each rule does and why it is needed. */
export const normalizationRules = {
  zxid: 'relative to the start of the sequence: a server may have run its own transactions earlier',
  'session-id': "replaced by the session's name: a server derives session IDs from its start time (SE-01)",
  password:
    'replaced by "of its session" if it has 16 bytes and is that session\'s only one: a secret goes into ours (SE-06)',
  time: 'replaced by "of its transaction": clocks differ, but each transaction has a single timestamp (ST-11)',
  'order of children': 'sorted: children are a set, and the protocol guarantees no order (OP-09)',
  'order of ephemerals': 'sorted: ephemerals are a set (OP-26, DT-09)',
  'order of identities':
    "sorted, including those expanded from an `auth` ACL entry: a connection's identities are a set (AU-2, OP-30, SC-2)",
  'order of close events': 'sorted: closing a session deletes its ephemerals in an unspecified order (PR-06, WM-3)',
} as const;

export type NormalizationRule = keyof typeof normalizationRules;
export type NormalizationCounts = Map<NormalizationRule, number>;

/** Timestamps must fall within the run, give or take this margin. */
const CLOCK_SLACK_MS = 1000;

export interface NormalizerOptions {
  readonly counts: NormalizationCounts;
  readonly baseZxid: bigint;
  /** The server's transaction timestamps, shared by all sequences on that server. */
  readonly times: TxnTimes;
}

/** Records the timestamp that the server reports for each transaction. */
export class TxnTimes {
  private readonly byZxid = new Map<bigint, number>();
  private readonly startMs: number;
  private readonly nowMs: () => number;

  /** @param nowMs the wall clock of the server's host */
  constructor(nowMs: () => number) {
    this.startMs = nowMs();
    this.nowMs = nowMs;
  }

  /** Whether the timestamp matches earlier reports for this zxid and falls within the run. */
  isConsistent(zxid: bigint, timeMs: number): boolean {
    const recordedMs = this.byZxid.get(zxid) ?? timeMs;
    this.byZxid.set(zxid, recordedMs);
    return recordedMs === timeMs && timeMs >= this.startMs - CLOCK_SLACK_MS && timeMs <= this.nowMs() + CLOCK_SLACK_MS;
  }
}

export class Normalizer {
  private readonly options: NormalizerOptions;
  private readonly sessionNames = new Map<bigint, string>();
  private readonly passwords = new Map<bigint, Value | undefined>();

  constructor(options: NormalizerOptions) {
    this.options = options;
  }

  /** @param observations all observations of the step, in per-session order */
  normalizeStep(normalizeStep: Step | null, observations: readonly Observation[]): Observation[] {
    const normalized = observations.map((observation) => this.observation(observation));
    return endsSessions(normalizeStep) ? this.sortEvents(normalized) : normalized;
  }

  private observation(observation: Observation): Observation {
    const { kind, slot, fields } = observation;
    if (kind === 'connected') return { ...observation, fields: this.connected(slot, fields) };
    return { ...observation, fields: this.value('', fields) as Fields };
  }

  private connected(slot: number, fields: Fields): Fields {
    const { sessionId, passwd } = fields;
    if (typeof sessionId !== 'bigint' || sessionId === 0n) return fields;
    this.sessionNames.set(sessionId, this.sessionNames.get(sessionId) ?? this.newName(slot));
    if (![...this.passwords.values()].includes(passwd) && !this.passwords.has(sessionId))
      this.passwords.set(sessionId, passwd);
    const isOwn = passwd === this.passwords.get(sessionId) && /^0x(?!0+$)[0-9a-f]{32}$/.test(String(passwd));
    this.count('password');
    return {
      ...fields,
      sessionId: this.sessionName(sessionId),
      passwd: isOwn ? 'of its session' : (passwd as Value),
    };
  }

  /** Names a slot's successive sessions A, A', A'' and so on. */
  private newName(slot: number): string {
    const earlier = [...this.sessionNames.values()].filter((name) => name.startsWith(slotName(slot))).length;
    return slotName(slot) + "'".repeat(earlier);
  }

  private value(name: string, value: Value): Value {
    if (Array.isArray(value)) return this.list(name, value);
    if (typeof value === 'object' && value !== null) return this.fields(value as Fields);
    if (typeof value !== 'bigint') return value;
    if (name === 'zxid' || name === 'czxid' || name === 'mzxid' || name === 'pzxid') return this.zxid(value);
    if (name === 'ephemeralOwner') return value === 0n ? value : this.sessionName(value);
    return value;
  }

  private fields(fields: Fields): Fields {
    const normalized: Record<string, Value> = {};
    for (const [name, value] of Object.entries(fields)) {
      if (name === 'ctime') normalized[name] = this.time(value, fields.czxid);
      else if (name === 'mtime') normalized[name] = this.time(value, fields.mzxid);
      else normalized[name] = this.value(name, value);
    }
    return normalized;
  }

  private list(name: string, values: readonly Value[]): Value {
    const normalized = values.map((value) => this.value('', value));
    if (name === 'acl') return this.sortAuthEntries(normalized);
    const rule = UNORDERED_FIELDS[name];
    if (rule === undefined) return normalized;
    this.count(rule);
    return normalized.sort(compareSerialized);
  }

  /** Sorts each run of adjacent entries that an `auth` entry may have expanded to. Other entries keep their order. */
  private sortAuthEntries(entries: readonly Value[]): Value[] {
    const sorted: Value[] = [];
    let run: Value[] = [];
    for (const entry of [...entries, null]) {
      if (
        entry !== null &&
        authEntryPerms(entry) !== null &&
        (run.length === 0 || authEntryPerms(run[0]) === authEntryPerms(entry))
      ) {
        run.push(entry);
        continue;
      }
      if (run.length > 1) this.count('order of identities');
      sorted.push(...run.sort(compareSerialized));
      run = entry !== null && authEntryPerms(entry) !== null ? [entry] : [];
      if (entry !== null && run.length === 0) sorted.push(entry);
    }
    return sorted;
  }

  private zxid(value: bigint): Value {
    // These values mean "initial state" or "no zxid".
    if (value <= 0n) return value;
    this.count('zxid');
    return `base ${value >= this.options.baseZxid ? '+' : ''}${value - this.options.baseZxid}`;
  }

  private sessionName(id: bigint): Value {
    this.count('session-id');
    return this.sessionNames.get(id) ?? `unknown session 0x${id.toString(16)}`;
  }

  private time(value: Value | undefined, txn: Value | undefined): Value {
    if (value === undefined || typeof value === 'string' || typeof txn !== 'bigint') return value as Value;
    // Built-in nodes were not created by a transaction.
    if (Number(value) === 0) return value as Value;
    this.count('time');
    return this.options.times.isConsistent(txn, Number(value)) ? 'of its transaction' : (value as Value);
  }

  private sortEvents(observations: readonly Observation[]): Observation[] {
    const sorted: Observation[] = [];
    let events: Observation[] = [];
    const flush = (): void => {
      if (events.length > 1) this.count('order of close events');
      sorted.push(...events.sort((a, b) => compareSerialized(a.fields, b.fields)));
      events = [];
    };
    for (const observation of observations) {
      if (observation.kind === 'event' && (events[0]?.slot ?? observation.slot) === observation.slot) {
        events.push(observation);
        continue;
      }
      flush();
      if (observation.kind === 'event') events.push(observation);
      else sorted.push(observation);
    }
    flush();
    return sorted;
  }

  private count(rule: NormalizationRule): void {
    const { counts } = this.options;
    counts.set(rule, (counts.get(rule) ?? 0) + 1);
  }
}

const UNORDERED_FIELDS: Readonly<Record<string, NormalizationRule>> = {
  children: 'order of children',
  ephemerals: 'order of ephemerals',
  clientInfo: 'order of identities',
};

function endsSessions(step: Step | null): boolean {
  if (step === null || step.kind === 'expire') return true;
  return step.kind === 'requests' && step.requests.some(({ operation }) => operation === 'closeSession');
}

/** Returns the permissions of a getACL or tree image entry that may have been expanded from `auth`, otherwise null. */
function authEntryPerms(entry: Value | undefined): Value {
  if (typeof entry === 'string') return entry.startsWith('digest:') ? (entry.split('=').at(-1) ?? null) : null;
  const { id, perms } = entry as Fields;
  return (id as Fields).scheme === 'digest' ? (perms ?? null) : null;
}

const compareSerialized = (a: Value, b: Value): number => (serialize(a) < serialize(b) ? -1 : 1);

const serialize = (value: Value): string =>
  JSON.stringify(value, (_name, inner) => (typeof inner === 'bigint' ? String(inner) : inner));
