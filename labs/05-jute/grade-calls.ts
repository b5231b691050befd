/**
 * Generates random calls for comparison with the reference: valid and invalid parser input, and fields of every type.
 */
import type { PrimitiveType } from '#04-serialization/record-type.js';
import { flattenType } from '#05-jute/codegen/typescript-types.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';
import { SymbolTable } from '#05-jute/parsing/symbol-table.js';
import { type FieldDeclaration, qualifiedName, type Type } from '#05-jute/schema.js';
import { TokenReader } from '#05-jute/token-reader.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { canonical } from './grade-canonical.js';
import { formatType, MODULE, mapOf, POSITION, primitive, recordNamed, typeOf, vectorOf } from './grade-types.js';

type CompilerModule = typeof import('#05-jute/jute-compiler.js');
type RecordParser = InstanceType<CompilerModule['RecordParser']>;

const GAPS = { type: '05.1', field: '05.3', record: '05.3', writeField: '05.4', readField: '05.5' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const SITUATIONS = {
  nestedCollections: 'code for a collection inside a collection',
  brandedElement: 'code for a collection of longs in a field with a special name',
  ownModule: 'a qualified name in the current module',
  foreignClassName: 'a class whose name is taken only in another module',
  similarNames: 'field names that differ only in case',
  inheritedName: 'a field named after a property of Object.prototype',
  strayComment: 'a comment on a token inside a field',
  quotedToken: 'a quoted keyword or punctuation mark',
  duplicateName: 'two fields with the same name',
  invalidType: 'an invalid map key or an unknown record',
} as const;
export const COMPILER_SITUATIONS = Object.values(SITUATIONS);

/** The same class name in several modules, and one that exists only in another module. */
const DECLARED_RECORDS = [
  ...[MODULE, 'bank', 'bank.payout', `${MODULE}.bank`].map((module) => recordNamed(module, 'Worker')),
  recordNamed('bank', 'Account'),
];
const RECORD_TYPES = DECLARED_RECORDS.map(typeOf);
const worker = RECORD_TYPES[0] as Type;
const int = primitive('int');

const KEY_TYPES: readonly PrimitiveType[] = ['byte', 'boolean', 'int', 'long', 'float', 'double', 'ustring'];
/** `long` is the most frequent, because its code depends on the field's name. */
const LEAF_TYPES = [
  ...[...KEY_TYPES, 'buffer', 'long', 'long'].map((name) => primitive(name as PrimitiveType)),
  ...RECORD_TYPES,
];

/** Returns a valid type with `depth` levels of vectors and maps. */
function randomType(random: SeededRandom, depth: number): Type {
  if (depth === 0) return oneOf(random, LEAF_TYPES);
  const element = randomType(random, depth - 1);
  return random.integer(2) === 0 ? vectorOf(element) : mapOf(primitive(oneOf(random, KEY_TYPES)), element);
}

/** Types that are invalid for a field of class Payout. */
const INVALID_TYPES: readonly Type[] = [
  mapOf(primitive('buffer'), int),
  mapOf(vectorOf(int), int),
  vectorOf(mapOf(mapOf(int, int), int)),
  mapOf(worker, int),
  typeOf(recordNamed(MODULE, 'Account')),
  mapOf(int, mapOf(primitive('buffer'), int)),
  typeOf(recordNamed(MODULE, 'Payout')),
  vectorOf(typeOf(recordNamed(MODULE, 'Payout'))),
  vectorOf(typeOf(recordNamed('payout', 'Worker'))),
];
/** These names determine the TypeScript type of a long. */
const SPECIAL_NAMES = ['zxid', 'lastZxidSeen', 'ctime', 'ttl', 'sessionId', 'ephemeralOwner'];
const NAMES = ['batch', 'owner', 'constructor', 'Worker', ...SPECIAL_NAMES];
const REPLACEMENT_TOKENS = ['', ';', '}', '>', ',', 'int', 'Worker', 'batch', '"int"', '"vector"', '"}"', '";"'];

/** Matches if a type starts with a record name instead of a keyword. */
const TYPE_BY_NAME = /(?:^|[<,])\s*(?!(?:byte|int|long|float|buffer|boolean|double|ustring|vector|map)\b)\w/;

const COMMENTS = ['none', 'above', 'after', 'above and after', 'inside'] as const;

interface Step {
  readonly call: (typeof CALLS)[number];
  /** The types of the class's fields. Calls that handle a single field use the first. */
  readonly types: readonly Type[];
  readonly name: string;
  /** Whether the last of several fields has the same name as the first. */
  readonly hasDuplicateName: boolean;
  /** Whether records of the current module are written with their qualified names. */
  readonly isQualified: boolean;
  /** Where each field has a comment. */
  readonly comments: (typeof COMMENTS)[number];
  /** The class name: either a new one or one that is already declared. */
  readonly className: string;
  /** The token that follows the construct. */
  readonly next: string;
  /** The text that replaces one token, to cause a syntax error; null to leave the input intact. */
  readonly replacement: string | null;
  /** The index of the replaced token, modulo the number of tokens. */
  readonly replacedIndex: number;
}

interface Fixture {
  readonly module: CompilerModule;
  readonly attempt: Attempt;
}

export const COMPILER_COMPARISON: ComparisonSpec<CompilerModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    // Inject at most one mistake, because with two in one field it can be unspecified which is reported.
    const mistake = oneOf(random, ['none', 'replacement', 'replacement', 'type', 'name']);
    const call = oneOf(random, CALLS);
    // The generator gets only types that the parser has accepted.
    const hasInvalidType = mistake === 'type' && call !== 'writeField' && call !== 'readField';
    const types = Array.from({ length: 1 + random.integer(3) }, () => randomType(random, random.integer(4)));
    return {
      call,
      types: hasInvalidType ? [oneOf(random, INVALID_TYPES)] : types,
      name: oneOf(random, NAMES),
      hasDuplicateName: mistake === 'name',
      isQualified: random.integer(3) === 0,
      comments: oneOf(random, COMMENTS),
      className: oneOf(random, ['Payout', 'Payout', 'Account', 'Worker']),
      next: oneOf(random, ['end', '', ';']),
      replacement: mistake === 'replacement' ? oneOf(random, REPLACEMENT_TOKENS) : null,
      replacedIndex: random.integer(100),
    };
  },
  gapOf: (step) => (step.call === 'type' && TYPE_BY_NAME.test(textOf(step)) ? '05.2' : GAPS[step.call]),
  apply: ({ module, attempt }, step) => {
    const { call, types, name } = step;
    if (call !== 'writeField' && call !== 'readField') return parse(module, attempt, step);
    const type = types[0] as Type;
    attempt.record(`${call} for the field: ${formatType(type)} ${name};`);
    const [, ...nested] = flattenType(type);
    if (nested.some(({ kind }) => kind === 'vector' || kind === 'map')) reach(SITUATIONS.nestedCollections);
    if (SPECIAL_NAMES.includes(name) && nested.some((inner) => formatType(inner) === 'long'))
      reach(SITUATIONS.brandedElement);
    return canonical(module[call]({ name, position: POSITION, type, comment: [] }));
  },
  simplify: (step) => [
    ...simplifyToward<Step>({
      types: [int],
      name: 'batch',
      isQualified: false,
      comments: 'none',
      className: 'Payout',
      next: 'end',
      replacement: null,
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
    if (step.replacement === null) reachAccepted(step, text);
    return { ...result, 'the next token': tokens.peek().text };
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
    reachRejected(step);
    return `a JuteError at line ${error.position.line}, column ${error.position.column}`;
  }
}

function reachAccepted({ call, types, name, comments, className }: Step, text: string): void {
  if (text.includes(`${MODULE} . Worker`)) reach(SITUATIONS.ownModule);
  if (call !== 'type' && comments === 'inside') reach(SITUATIONS.strayComment);
  if (call !== 'record') return;
  if (className === 'Account') reach(SITUATIONS.foreignClassName);
  if (types.length > 1) reach(SITUATIONS.similarNames);
  if (name in Object.prototype) reach(SITUATIONS.inheritedName);
}

function reachRejected({ call, types, hasDuplicateName, className, replacement }: Step): void {
  if (call === 'record' && className === 'Worker') return;
  if (replacement?.startsWith('"')) reach(SITUATIONS.quotedToken);
  if (hasDuplicateName) reach(SITUATIONS.duplicateName);
  if (types.some((type) => INVALID_TYPES.includes(type))) reach(SITUATIONS.invalidType);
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

function textOf(step: Step): string {
  const { call, types, name, hasDuplicateName, isQualified, comments, className, next, replacement, replacedIndex } =
    step;
  const names = [name, name.toUpperCase(), 'more'];
  const tokensOf = (text: string): string[] => text.match(/\w+|[^\w\s]/g) ?? [];
  const has = (where: string): boolean => call !== 'type' && comments.includes(where);
  const fields = types.map((type, index) => [
    ...(has('above') ? ['\n// above\n'] : []),
    ...tokensOf(formatType(type).replace(/(?<!\.)Worker/g, isQualified ? `${MODULE}.Worker` : 'Worker')),
    ...(has('inside') ? ['// after the type\n// before the name\n'] : []),
    hasDuplicateName && index === types.length - 1 ? name : (names[index] as string),
    ...(has('inside') ? ['// after the name\n// before the semicolon\n'] : []),
    ';',
    ...(has('after') ? ['// after\n'] : []),
  ]);
  const classComment = has('above') ? ['// A class.\n'] : [];
  const stray = has('inside') ? ['// after a brace\n'] : [];
  const body = ['{', ...stray, ...fields.flat(), '}', ...stray];
  const parts = call === 'record' ? [...classComment, 'class', className, ...body] : (fields[0] ?? []);
  const tokenIndexes = parts.flatMap((part, index) => (part.includes('//') ? [] : [index]));
  const text =
    replacement === null ? parts : parts.with(tokenIndexes[replacedIndex % tokenIndexes.length] as number, replacement);
  return [...text, next].filter((part) => part !== '').join(' ');
}
