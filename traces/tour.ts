/** The fields of chapters/NN-name/tours/*.yaml. Each schema's message says what to write instead of a wrong value. */
import * as v from 'valibot';
import { THREAD_NAMES } from './threads.js';

export type Tour = v.InferOutput<typeof TOUR>;
export type Step = v.InferOutput<typeof STEP>;
export type ApacheProbe = v.InferOutput<typeof APACHE_PROBE>;
export type ZoowalkProbe = v.InferOutput<typeof ZOOWALK_PROBE>;
export type Mark = v.InferOutput<typeof MARK>;
export type Handoff = v.InferOutput<typeof HANDOFF>;
export type Question = v.InferOutput<typeof QUESTION>;

const TEXT = v.string('must be text; put it in quotes');
const FLAG = v.boolean('must be true or false');
const COUNT = v.message(v.pipe(v.number(), v.integer(), v.minValue(1)), 'must be a whole number, at least 1');
const THREAD = v.picklist(THREAD_NAMES, `must be a thread of traces/threads.ts: ${THREAD_NAMES.join(', ')}`);

const LINES = {
  /**
   * The first line. In Apache's code, its number and one identifier on it: `1092 addAck`. In ours, a piece of its text
   * that is on no other line of the function, or else of the file.
   */
  at: TEXT,
  /** Default: 1. */
  lines: v.exactOptional(COUNT),
};

const MARK = fields({
  ...LINES,
  /** Shown below the lines: what the code does not say itself. Backticks mark code. */
  note: v.exactOptional(TEXT),
  /** The labels of the values to show here, and not beside the last use of their variables. */
  values: v.exactOptional(listOf(TEXT)),
});

/** How the work reached a step's thread. */
const HANDOFF = v.pipe(
  fields({
    kind: v.picklist(['queue', 'message'], 'must be queue or message'),
    name: TEXT,
    /** Left out for a queue, which connects two threads of one process. */
    fromProcess: v.nullish(TEXT, null),
    fromThread: THREAD,
    /** The number of the step at which it was sent, where the map's line starts. Default: the previous step. */
    sentAt: v.exactOptional(COUNT),
  }),
  v.check(
    ({ kind, fromProcess }) => (kind === 'queue') === (fromProcess === null),
    'must have fromProcess for a message, and not for a queue',
  ),
);

const PROBE = {
  /** `Class.method` or a function. The probe is at its first statement. */
  at: TEXT,
  /** Moves the probe to the place where `at` calls this method. Unlike a line number, that survives a new release. */
  calls: v.exactOptional(TEXT),
  /** Expressions, by label. The label determines the format: values.ts. */
  show: v.exactOptional(byLabel(TEXT)),
  /** The formatted values that identify the call, by their labels in `show`. A list allows any of its values. */
  when: v.exactOptional(byLabel(oneOrMore(TEXT))),
  /** The lines that the caption is about, besides the executed one. They may be anywhere in the same file. */
  marks: v.exactOptional(listOf(MARK)),
  /** Lines to fold although there is room for them. */
  folds: v.exactOptional(listOf(fields(LINES))),
};

/** Its expressions are paths of variables and fields, such as `request.hdr.zxid`. They never call a method. */
const APACHE_PROBE = fields({
  ...PROBE,
  /** Like `calls`, but moves the probe to where `at` reads a field: `Class.field`, with the class that declares it. */
  reads: v.exactOptional(TEXT),
  /** The same for an assignment. The field still has its old value there. */
  writes: v.exactOptional(TEXT),
  /** A list if timing decides which thread takes the step. */
  thread: oneOrMore(THREAD),
  via: v.exactOptional(HANDOFF),
  /**
   * Makes a thread that arrives early wait until the earlier steps are done. A step needs this unless the previous one
   * causes it. If an earlier step in fact depends on this one, the run deadlocks and fails, as it should.
   */
  waits: v.exactOptional(FLAG),
});

/** Its expressions are TypeScript. */
const ZOOWALK_PROBE = fields({
  /** The path below chapters/. */
  file: TEXT,
  ...PROBE,
  /** Like `calls`, but moves the probe to the statement with this text, which is found like that of a mark. */
  before: v.exactOptional(TEXT),
});

/** The reader answers it with a breakpoint at the step. */
const QUESTION = fields({
  text: TEXT,
  /** The expression that answers it, in the form that both a probe and jdb's `print` accept. */
  print: TEXT,
  answer: TEXT,
});

const STEP = fields({
  /** The process: a server such as `zoo1`, or a client. */
  on: TEXT,
  /** Whether the terminal shows the step only on request. It has no number of its own: after step 1, it is 1a. */
  isDetail: v.exactOptional(FLAG),
  /** One sentence: what happens, and why it matters. Backticks mark code. */
  caption: TEXT,
  /** Null if only Zoowalk takes this step. */
  apache: v.nullable(APACHE_PROBE),
  /** Null if only Apache ZooKeeper takes this step. */
  ours: v.nullable(ZOOWALK_PROBE),
  /** One sentence: why the two differ. Required if one side is null or the step takes its work from a queue. */
  difference: v.exactOptional(TEXT),
  question: v.exactOptional(QUESTION),
});

export const TOUR = fields({
  title: TEXT,
  /** What has happened before the first step, and what sets the steps off. */
  setting: TEXT,
  /** In the order in which Apache ZooKeeper takes them. */
  steps: listOf(STEP),
});

type Schema<Value> = v.GenericSchema<unknown, Value>;

function fields<Entries extends v.ObjectEntries>(
  entries: Entries,
): Schema<Readonly<v.InferOutput<v.StrictObjectSchema<Entries, undefined>>>> {
  const names = Object.keys(entries).join(', ');
  const unknown = `is not a field; use one of ${names}. Between braces, text with a comma needs quotes`;
  return v.pipe(
    anyMap(`must be a map, with fields from: ${names}`),
    v.strictObject(entries, ({ expected }) => (expected === 'never' ? unknown : 'is missing; add it')),
  );
}

function byLabel<Value>(value: Schema<Value>): Schema<Readonly<Record<string, Value>>> {
  return v.pipe(anyMap('must be a map, such as { label: value }'), v.record(TEXT, value));
}

/** Valibot's own objects and records also accept a list. */
function anyMap(message: string): Schema<unknown> {
  return v.custom((input) => typeof input === 'object' && input !== null && !Array.isArray(input), message);
}

function listOf<Item>(item: Schema<Item>): Schema<readonly Item[]> {
  return v.array(item, 'must be a list; start each item with "- "');
}

/** A union would replace the item's message with its own. */
function oneOrMore<Item>(item: Schema<Item>): Schema<Item | readonly Item[]> {
  return v.lazy((input) => (Array.isArray(input) ? listOf(item) : item));
}
