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
import { formatType, MODULE, mapOf, POSITION, primitive, recordNamed, typeOf, vectorOf } from './grade-types.js';

type CompilerModule = typeof import('#05-jute/jute-compiler.js');
type RecordParser = InstanceType<CompilerModule['RecordParser']>;

const GAPS = { type: '05.1', field: '05.3', record: '05.3', writeField: '05.4', readField: '05.5' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/** The same class name in several modules. */
const DECLARED_RECORDS = [MODULE, 'bank', 'bank.payout', `${MODULE}.bank`].map((module) =>
  recordNamed(module, 'Worker'),
);
const [worker, ...otherWorkers] = DECLARED_RECORDS.map(typeOf) as [Type, Type, Type, Type];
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
const INVALID_TYPES: readonly Type[] = [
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
const REPLACEMENT_TOKENS = ['', ';', '}', '>', ',', 'int', 'Worker', 'batch'];

/** Matches if a type starts with a record name instead of a keyword. */
const TYPE_BY_NAME = /(?:^|[<,])\s*(?!(?:int|long|buffer|boolean|double|ustring|vector|map)\b)\w/;

const COMMENTS = ['none', 'above', 'behind', 'above and behind'] as const;

interface Step {
  readonly call: (typeof CALLS)[number];
  /** The types of the class's fields. Calls that handle a single field use the first. */
  readonly types: readonly Type[];
  readonly name: string;
  /** Whether the last of several fields has the same name as the first. */
  readonly hasDuplicateName: boolean;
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

interface Fixture {
  readonly module: CompilerModule;
  readonly attempt: Attempt;
}

export const COMPILER_COMPARISON: ComparisonSpec<CompilerModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    // Inject at most one mistake, because with two it is unspecified which is reported.
    const mistake = oneOf(random, ['none', 'slip', 'type', 'name']);
    const types = Array.from({ length: 1 + random.integer(3) }, () => oneOf(random, TYPES));
    return {
      call: oneOf(random, CALLS),
      types: mistake === 'type' ? [oneOf(random, INVALID_TYPES)] : types,
      name: oneOf(random, NAMES),
      hasDuplicateName: mistake === 'name',
      comments: oneOf(random, COMMENTS),
      className: oneOf(random, ['Payout', 'Payout', 'Worker']),
      next: oneOf(random, ['end', '']),
      slip: mistake === 'slip' ? oneOf(random, REPLACEMENT_TOKENS) : null,
      slipAt: random.integer(100),
    };
  },
  gapOf: (step) => (step.call === 'type' && TYPE_BY_NAME.test(textOf(step)) ? '05.2' : GAPS[step.call]),
  apply: ({ module, attempt }, step) => {
    const { call, types, name } = step;
    if (call !== 'writeField' && call !== 'readField') return parse(module, attempt, step);
    const type = types[0] as Type;
    attempt.record(`${call} for the field: ${formatType(type)} ${name};`);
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
  const symbols = new SymbolTable(tokens);
  for (const record of DECLARED_RECORDS) symbols.add(record);
  const parser = new RecordParser(tokens, symbols);
  if (types.some((type) => /[A-Z]/.test(formatType(type))))
    attempt.record(`declared records: ${DECLARED_RECORDS.map(qualifiedName).join(', ')}`);
  attempt.record(`${call}('${MODULE}') on the input: ${text}`);
  try {
    const result = resultOf(parser, call, symbols);
    return { ...result, 'the next token': tokens.peek().text };
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
    return `a JuteError at line ${error.position.line}, column ${error.position.column}`;
  }
}

function resultOf(parser: RecordParser, call: Step['call'], symbols: SymbolTable): Record<string, unknown> {
  if (call === 'type') return { type: describeType(parser.type(MODULE), symbols) };
  if (call === 'field') return describeField(parser.field(MODULE), symbols);
  const record = parser.record(MODULE);
  const { module, name, path, position, comment, fields } = record;
  return {
    name: `${module}.${name} in ${path}:${position.line}:${position.column}`,
    comment,
    fields: fields.map((field) => describeField(field, symbols)),
    isKnown: symbols.get(qualifiedName(record)) === record,
  };
}

function describeField(
  { type, name, position, comment }: FieldDeclaration,
  symbols: SymbolTable,
): Record<string, unknown> {
  return { field: `${describeType(type, symbols)} ${name}, at ${position.line}:${position.column}`, comment };
}

/** Describes a type using qualified record names, and flags a record that is a copy of its declaration. */
function describeType(type: Type, symbols: SymbolTable): string {
  if (type.kind === 'vector') return `vector<${describeType(type.element, symbols)}>`;
  if (type.kind === 'map') return `map<${describeType(type.key, symbols)}, ${describeType(type.value, symbols)}>`;
  if (type.kind !== 'record') return formatType(type);
  const name = qualifiedName(type.record);
  return symbols.get(name) === type.record ? name : `a copy of ${name}`;
}

function textOf({ call, types, name, hasDuplicateName, comments, className, next, slip, slipAt }: Step): string {
  const tokensOf = (text: string): string[] => text.match(/\w+|[^\w\s]/g) ?? [];
  const has = (where: string): boolean => call !== 'type' && comments.includes(where);
  const fields = types.map((type, index) => [
    ...(has('above') ? ['\n// above\n'] : []),
    ...tokensOf(formatType(type)),
    index === 0 || (hasDuplicateName && index === types.length - 1) ? name : `more${index}`,
    ';',
    ...(has('behind') ? ['// behind\n'] : []),
  ]);
  const classComment = has('above') ? ['// A class.\n'] : [];
  const parts =
    call === 'record' ? [...classComment, 'class', className, '{', ...fields.flat(), '}'] : (fields[0] ?? []);
  const tokenIndexes = parts.flatMap((part, index) => (part.includes('//') ? [] : [index]));
  const text = slip === null ? parts : parts.with(tokenIndexes[slipAt % tokenIndexes.length] as number, slip);
  return [...text, next].filter((part) => part !== '').join(' ');
}
