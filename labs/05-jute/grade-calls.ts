/**
 * Generates random calls for comparison with the reference: valid and invalid parser input, and fields of every type.
 */
import { JuteError } from '#05-jute/jute-error.js';
import { type FieldDeclaration, qualifiedName, type Type } from '#05-jute/schema.js';
import { SymbolTable } from '#05-jute/symbol-table.js';
import { TokenReader } from '#05-jute/token-reader.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { canonical } from './grade-canonical.js';
import { MODULE, mapOf, POSITION, primitive, recordNamed, shownType, typeOf, vectorOf } from './grade-types.js';

type CompilerModule = typeof import('#05-jute/jute-compiler.js');
type RecordParser = InstanceType<CompilerModule['RecordParser']>;

const GAPS = { type: '05.1', field: '05.3', record: '05.3', writeField: '05.4', readField: '05.5' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/** The same class name in several modules. */
const KNOWN = [MODULE, 'bank', 'bank.payout', `${MODULE}.bank`].map((module) => recordNamed(module, 'Worker'));
const [worker, ...otherWorkers] = KNOWN.map(typeOf) as [Type, Type, Type, Type];
const int = primitive('int');
const ustring = primitive('ustring');

const TYPES: readonly Type[] = [
  int,
  primitive('long'),
  primitive('buffer'),
  vectorOf(ustring),
  vectorOf(primitive('long')),
  vectorOf(vectorOf(vectorOf(int))),
  mapOf(ustring, int),
  mapOf(int, vectorOf(ustring)),
  vectorOf(mapOf(primitive('boolean'), mapOf(primitive('double'), int))),
  worker,
  ...otherWorkers,
  vectorOf(worker),
  mapOf(int, worker),
  mapOf(int, vectorOf(worker)),
];
/** Types that are invalid for a field of class Payout. */
const REFUSED_TYPES: readonly Type[] = [
  mapOf(primitive('buffer'), int),
  mapOf(vectorOf(int), int),
  vectorOf(mapOf(mapOf(int, int), int)),
  mapOf(worker, int),
  typeOf(recordNamed(MODULE, 'Payout')),
  vectorOf(typeOf(recordNamed(MODULE, 'Payout'))),
  vectorOf(typeOf(recordNamed('payout', 'Worker'))),
];
/** A long field's name determines its TypeScript type. */
const NAMES = ['batch', 'zxid', 'ctime', 'sessionId', 'owner'];
const SLIPS = ['', ';', '}', '>', ',', 'int', 'Worker', 'batch'];

/** Matches if a type starts with a record name instead of a keyword. */
const TYPE_BY_NAME = /(?:^|[<,])\s*(?!(?:int|long|buffer|boolean|double|ustring|vector|map)\b)\w/;

const COMMENTS = ['none', 'above', 'behind', 'above and behind'] as const;

interface Step {
  readonly call: (typeof CALLS)[number];
  /** The types of the class's fields. Calls that handle a single field use the first. */
  readonly types: readonly Type[];
  readonly name: string;
  /** Whether the last of several fields has the same name as the first. */
  readonly isNamedTwice: boolean;
  /** Where each field has a comment. */
  readonly comments: (typeof COMMENTS)[number];
  /** The class name: either a new one or one that is already declared. */
  readonly className: string;
  /** The token that follows the construct. */
  readonly next: string;
  /** The text that replaces one token, to cause a syntax error; null to leave the input intact. */
  readonly slip: string | null;
  /** The index of the replaced token, modulo the number of tokens. */
  readonly slipAt: number;
}

interface Table {
  readonly module: CompilerModule;
  readonly attempt: Attempt;
}

export const COMPILER_GAME: ComparisonSpec<CompilerModule, Table, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    // Inject at most one mistake, because with two it is unspecified which is reported.
    const mistake = oneOf(random, ['none', 'slip', 'type', 'name']);
    const types = Array.from({ length: 1 + random.integer(3) }, () => oneOf(random, TYPES));
    return {
      call: oneOf(random, CALLS),
      types: mistake === 'type' ? [oneOf(random, REFUSED_TYPES)] : types,
      name: oneOf(random, NAMES),
      isNamedTwice: mistake === 'name',
      comments: oneOf(random, COMMENTS),
      className: oneOf(random, ['Payout', 'Payout', 'Worker']),
      next: oneOf(random, ['end', '']),
      slip: mistake === 'slip' ? oneOf(random, SLIPS) : null,
      slipAt: random.integer(100),
    };
  },
  gapOf: (step) => (step.call === 'type' && TYPE_BY_NAME.test(textOf(step)) ? '05.2' : GAPS[step.call]),
  apply: ({ module, attempt }, step) => {
    const { call, types, name } = step;
    if (call !== 'writeField' && call !== 'readField') return parse(module, attempt, step);
    const type = types[0] as Type;
    attempt.record(`${call} for the field: ${shownType(type)} ${name};`);
    return canonical(module[call]({ name, position: POSITION, type, comment: [] }));
  },
  simplify: (step) => [
    ...simplifyToward<Step>({
      types: [int],
      name: 'batch',
      comments: 'none',
      className: 'Payout',
      next: 'end',
      slip: null,
    })(step),
    ...(step.types.length > 1 ? step.types.map((type) => ({ ...step, types: [type] })) : []),
  ],
};

function parse({ RecordParser }: CompilerModule, attempt: Attempt, step: Step): unknown {
  const { call, types } = step;
  const text = textOf(step);
  const tokens = new TokenReader('t.jute', text);
  const known = new SymbolTable(tokens);
  for (const record of KNOWN) known.add(record);
  const parser = new RecordParser(tokens, known);
  if (types.some((type) => /[A-Z]/.test(shownType(type))))
    attempt.record(`declared records: ${KNOWN.map(qualifiedName).join(', ')}`);
  attempt.record(`${call}('${MODULE}') on the input: ${text}`);
  try {
    const result = resultOf(parser, call, known);
    return { ...result, 'the next token': tokens.peek().text };
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
    return `a JuteError at line ${error.position.line}, column ${error.position.column}`;
  }
}

function resultOf(parser: RecordParser, call: Step['call'], known: SymbolTable): Record<string, unknown> {
  if (call === 'type') return { type: told(parser.type(MODULE), known) };
  if (call === 'field') return fieldTold(parser.field(MODULE), known);
  const record = parser.record(MODULE);
  const { module, name, path, position, comment, fields } = record;
  return {
    name: `${module}.${name} in ${path}:${position.line}:${position.column}`,
    comment,
    fields: fields.map((field) => fieldTold(field, known)),
    isKnown: known.get(qualifiedName(record)) === record,
  };
}

function fieldTold({ type, name, position, comment }: FieldDeclaration, known: SymbolTable): Record<string, unknown> {
  return { field: `${told(type, known)} ${name}, at ${position.line}:${position.column}`, comment };
}

/** Describes a type using qualified record names, and flags a record that is a copy of its declaration. */
function told(type: Type, known: SymbolTable): string {
  if (type.kind === 'vector') return `vector<${told(type.element, known)}>`;
  if (type.kind === 'map') return `map<${told(type.key, known)}, ${told(type.value, known)}>`;
  if (type.kind !== 'record') return shownType(type);
  const name = qualifiedName(type.record);
  return known.get(name) === type.record ? name : `a copy of ${name}`;
}

function textOf({ call, types, name, isNamedTwice, comments, className, next, slip, slipAt }: Step): string {
  const tokensOf = (text: string): string[] => text.match(/\w+|[^\w\s]/g) ?? [];
  const has = (where: string): boolean => call !== 'type' && comments.includes(where);
  const fields = types.map((type, index) => [
    ...(has('above') ? ['\n// above\n'] : []),
    ...tokensOf(shownType(type)),
    index === 0 || (isNamedTwice && index === types.length - 1) ? name : `more${index}`,
    ';',
    ...(has('behind') ? ['// behind\n'] : []),
  ]);
  const about = has('above') ? ['// A class.\n'] : [];
  const parts = call === 'record' ? [...about, 'class', className, '{', ...fields.flat(), '}'] : (fields[0] ?? []);
  const places = parts.flatMap((part, index) => (part.includes('//') ? [] : [index]));
  const text = slip === null ? parts : parts.with(places[slipAt % places.length] as number, slip);
  return [...text, next].filter((part) => part !== '').join(' ');
}
