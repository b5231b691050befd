/**
 * The checks for lab 5, in the order of the lab's text. Each unit check depends only on its own gap and earlier ones.
 */
import { Buffer } from 'node:buffer';
import { RecordParser, readField, writeField } from '#05-jute/jute-compiler.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';
import { SymbolTable } from '#05-jute/parsing/symbol-table.js';
import type { FieldDeclaration, RecordDeclaration, Type } from '#05-jute/schema.js';
import { qualifiedName } from '#05-jute/schema.js';
import { TokenReader } from '#05-jute/token-reader.js';
import { readSteps, writeSteps } from '#06-network-protocol/framing.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.js';
import { host } from '../runner/checks/host.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { COMPILER_COMPARISON, COMPILER_SITUATIONS } from './grade-calls.js';
import { GeneratedClient, type Proto } from './grade-client.js';
import { compileSources, evaluateModules, firstDifference, sourcesIn } from './grade-compiled.js';
import { formatType, MODULE, POSITION, primitive, recordNamed, typeOf } from './grade-types.js';

const TREE_MATCHES_SOURCE = 'The syntax tree reflects the source exactly, in source order.';
const ERROR_POSITION = 'An error is reported at the first invalid token.';
const NAME_RESOLUTION = 'A name resolves to exactly one record, according to the scope in which it is used.';
const TYPE_DETERMINES_ENCODING = "A field's type determines how it is serialized, at every level of nesting.";
const READ_MIRRORS_WRITE = 'The generated read calls mirror the write calls.';
const MATCHES_COMMITTED_RECORDS = 'The generated code matches the committed records exactly.';
const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';
const INTEROPERABLE = 'Generated code interoperates with any implementation of the same .jute file.';

// ------------------------------------------------------------------------------------------- 05.1 parse types

unit({ gap: '05.1', name: 'parses a primitive type', invariant: TREE_MATCHES_SOURCE }, (attempt) => {
  for (const name of ['int', 'ustring', 'buffer', 'boolean'] as const) {
    const { result, nextToken } = runParser(attempt, 'type', `${name} batch;`);
    attempt.equal(result, { kind: 'primitive', name });
    attempt.equal(nextToken, 'batch', 'the next token');
  }
});

unit({ gap: '05.1', name: 'parses a vector of a primitive type', invariant: TREE_MATCHES_SOURCE }, (attempt) => {
  const { result, nextToken } = runParser(attempt, 'type', 'vector<ustring> orders;');
  attempt.equal(result, { kind: 'vector', element: primitive('ustring') });
  attempt.equal(nextToken, 'orders', 'the next token');
});

unit({ gap: '05.1', name: 'parses a map of primitive types', invariant: TREE_MATCHES_SOURCE }, (attempt) => {
  const { result, nextToken } = runParser(attempt, 'type', 'map<ustring, long> sums;');
  attempt.equal(result, { kind: 'map', key: primitive('ustring'), value: primitive('long') });
  attempt.equal(nextToken, 'sums', 'the next token');
});

unit(
  { gap: '05.1', name: 'an incomplete type is reported at the unexpected token', invariant: ERROR_POSITION },
  (attempt) => {
    expectError(attempt, 'type', 'vector int> v', 8);
    expectError(attempt, 'type', 'vector<int v', 12);
    expectError(attempt, 'type', 'map<int> m', 8);
    expectError(attempt, 'type', '; v', 1);
  },
);

unit({ gap: '05.1', name: 'a map key must be of an ordered type', invariant: ERROR_POSITION }, (attempt) => {
  expectError(attempt, 'type', 'map<buffer, int> m', 5);
});

// ---------------------------------------------------------------------------------- 05.2 resolve record names

unit(
  { gap: '05.2', name: 'an unqualified name resolves in the current module', invariant: NAME_RESOLUTION },
  (attempt) => {
    const worker = recordNamed('shop', 'Worker');
    const { result } = runParser(attempt, 'recordType', 'Worker w;', [worker]);
    expectRecord(attempt, result, worker);
  },
);

unit({ gap: '05.2', name: 'a dotted name is fully qualified', invariant: NAME_RESOLUTION }, (attempt) => {
  const worker = recordNamed('bank.payout', 'Worker');
  const { result, nextToken } = runParser(attempt, 'recordType', 'bank.payout.Worker w;', [worker]);
  expectRecord(attempt, result, worker);
  attempt.equal(nextToken, 'w', 'the next token');
});

unit({ gap: '05.2', name: 'an undeclared name is an error', invariant: ERROR_POSITION }, (attempt) => {
  expectError(attempt, 'recordType', 'Nobody w;', 1);
  expectError(attempt, 'recordType', ' bank.Nobody w;', 2);
});

// ------------------------------------------------------------------------------ 05.3 parse fields and classes

unit({ gap: '05.3', name: "parses a field's type and name", invariant: TREE_MATCHES_SOURCE }, (attempt) => {
  const { result, nextToken } = runParser(attempt, 'field', 'vector<int> batches; int more;');
  attempt.equal(result.name, 'batches', 'its name');
  attempt.equal(result.type, { kind: 'vector', element: primitive('int') }, 'its type');
  attempt.equal(result.position, { line: 1, column: 13 }, 'its position');
  attempt.equal(nextToken, 'int', 'the next token');
});

unit(
  { gap: '05.3', name: 'a field keeps its leading or trailing comment', invariant: TREE_MATCHES_SOURCE },
  (attempt) => {
    const leading = runParser(attempt, 'field', '// The worker that runs it.\nustring worker;');
    attempt.equal(leading.result.comment, ['The worker that runs it.'], 'its comment');
    const trailing = runParser(attempt, 'field', 'int batch; // orders in one go\n}');
    attempt.equal(trailing.result.comment, ['orders in one go'], 'its comment');
  },
);

unit({ gap: '05.3', name: 'parses a class with its fields in order', invariant: TREE_MATCHES_SOURCE }, (attempt) => {
  const { result, nextToken } = runParser(
    attempt,
    'record',
    'class Payout { ustring worker; int batch; long ctime; } }',
  );
  attempt.equal(qualifiedName(result), 'shop.Payout', 'its qualified name');
  attempt.equal(result.position, { line: 1, column: 7 }, 'its position');
  const fields = result.fields.map((field) => `${field.name}: ${formatType(field.type)}`);
  attempt.equal(fields, ['worker: ustring', 'batch: int', 'ctime: long'], 'its fields');
  attempt.equal(nextToken, '}', 'the next token');
});

unit({ gap: '05.3', name: 'a parsed class is added to the symbol table', invariant: NAME_RESOLUTION }, (attempt) => {
  const { result, symbols } = runParser(attempt, 'record', 'class Payout { int batch; }');
  attempt.assert(
    symbols.get('shop.Payout') === result,
    'symbols.get("shop.Payout") to return this declaration',
    'something else',
  );
});

unit(
  { gap: '05.3', name: 'an invalid field or class is reported at the first invalid token', invariant: ERROR_POSITION },
  (attempt) => {
    expectError(attempt, 'field', 'int batch }', 11);
    expectError(attempt, 'field', 'int ;', 5);
    expectError(attempt, 'record', 'class Payout { }', 16);
    expectError(attempt, 'record', 'class Payout int batch; }', 14);
    expectError(attempt, 'field', 'int last.batch;', 9);
    expectError(attempt, 'record', 'class bank.Payout { int batch; }', 11);
    expectError(attempt, 'record', 'class Payout { int a; int a; int ; }', 27);
    expectError(attempt, 'record', 'class Payout { int a; int b; int b; int a; }', 34);
  },
);

// ---------------------------------------------------------------------------------- 05.4 generate write calls

unit(
  { gap: '05.4', name: 'generates the write call for a primitive field', invariant: TYPE_DETERMINES_ENCODING },
  (attempt) => {
    attempt.equal(generateWrite(attempt, 'worker', primitive('ustring')), 'archive.writeString(record.worker)');
    attempt.equal(generateWrite(attempt, 'batch', primitive('int')), 'archive.writeInt(record.batch)');
  },
);

unit(
  { gap: '05.4', name: 'generates the write call for a record field', invariant: TYPE_DETERMINES_ENCODING },
  (attempt) => {
    attempt.equal(generateWrite(attempt, 'id', recordType('Id')), 'Id.write(archive, record.id)');
  },
);

unit(
  { gap: '05.4', name: 'passes an element writer to writeVector', invariant: TYPE_DETERMINES_ENCODING },
  (attempt) => {
    const strings: Type = { kind: 'vector', element: primitive('ustring') };
    attempt.equal(generateWrite(attempt, 'orders', strings), 'archive.writeVector(record.orders, writeUstring)');
    const records: Type = { kind: 'vector', element: recordType('ACL') };
    attempt.equal(generateWrite(attempt, 'acl', records), 'archive.writeVector(record.acl, ACL.write)');
  },
);

unit(
  { gap: '05.4', name: 'passes a key writer and a value writer to writeMap', invariant: TYPE_DETERMINES_ENCODING },
  (attempt) => {
    const map: Type = { kind: 'map', key: primitive('ustring'), value: recordType('Id') };
    attempt.equal(generateWrite(attempt, 'owners', map), 'writeMap(archive, record.owners, writeUstring, Id.write)');
  },
);

// ----------------------------------------------------------------------------------- 05.5 generate read calls

unit(
  { gap: '05.5', name: 'generates the read call for a primitive field', invariant: READ_MIRRORS_WRITE },
  (attempt) => {
    attempt.equal(read(attempt, 'worker', primitive('ustring')), 'archive.readString()');
    attempt.equal(read(attempt, 'batch', primitive('int')), 'archive.readInt()');
  },
);

unit({ gap: '05.5', name: 'generates the read call for a record field', invariant: READ_MIRRORS_WRITE }, (attempt) => {
  attempt.equal(read(attempt, 'id', recordType('Id')), 'Id.read(archive)');
});

unit(
  { gap: '05.5', name: 'passes element readers to readVector and readMap', invariant: READ_MIRRORS_WRITE },
  (attempt) => {
    const records: Type = { kind: 'vector', element: recordType('ACL') };
    attempt.equal(read(attempt, 'acl', records), 'archive.readVector(ACL.read)');
    const map: Type = { kind: 'map', key: primitive('ustring'), value: primitive('long') };
    attempt.equal(read(attempt, 'sums', map), 'readMap(archive, readUstring, readLong)');
  },
);

unit(
  { gap: '05.5', name: 'a zxid field is cast to its branded type', invariant: TYPE_DETERMINES_ENCODING },
  (attempt) => {
    attempt.equal(read(attempt, 'zxid', primitive('long')), 'archive.readLong() as Zxid');
  },
);

const recordType = (name: string): Type => typeOf(recordNamed(MODULE, name));

const generateWrite = (attempt: Attempt, name: string, type: Type): string =>
  generateFieldCall(attempt, 'writeField', name, type);
const read = (attempt: Attempt, name: string, type: Type): string =>
  generateFieldCall(attempt, 'readField', name, type);

function generateFieldCall(attempt: Attempt, verb: 'writeField' | 'readField', name: string, type: Type): string {
  attempt.record(`${verb} for the field: ${formatType(type)} ${name};`);
  const field: FieldDeclaration = { name, position: POSITION, type, comment: [] };
  return verb === 'writeField' ? writeField(field) : readField(field);
}

type Method = 'type' | 'recordType' | 'field' | 'record';

/** Calls one parser method in the module `shop`. @param records the records that are already declared */
function runParser<M extends Method>(attempt: Attempt, method: M, text: string, records: RecordDeclaration[] = []) {
  const tokens = new TokenReader('t.jute', text);
  const symbols = new SymbolTable(tokens);
  for (const record of records) symbols.add(record);
  const parser = new RecordParser(tokens, symbols);
  attempt.record(`${method}('shop') on the input: ${text}`);
  const result = parser[method]('shop') as ReturnType<RecordParser[M]>;
  return { result, symbols, nextToken: tokens.peek().text };
}

function expectError(attempt: Attempt, method: Method, text: string, column: number): void {
  let got = 'no error';
  try {
    const { result } = runParser(attempt, method, text);
    got = `no error; parsed ${'kind' in result ? formatType(result) : result.name}`;
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
    if (error.position.column === column) return;
    got = error.message;
  }
  attempt.fail(`a JuteError at t.jute:1:${column}`, got);
}

function expectRecord(attempt: Attempt, type: Type, record: RecordDeclaration): void {
  const isSameDeclaration = type.kind === 'record' && type.record === record;
  attempt.assert(
    isSameDeclaration,
    `a type that references the declaration of ${qualifiedName(record)}`,
    formatType(type),
  );
}

// ---------------------------------------------------------------------------------------- end-to-end checks

simulated(
  {
    gap: '05.3',
    name: "ZooKeeper's .jute files compile to the committed records",
    invariant: MATCHES_COMMITTED_RECORDS,
    points: 3,
    seeds: 1,
  },
  async (attempt) => {
    attempt.record('compile data.jute, persistence.jute, proto.jute, quorum.jute and txn.jute');
    for (const { name, text } of compileSources(sourcesIn('zookeeper'))) {
      const difference = firstDifference(text, host().readDirectory('05-jute/records')[name] ?? '');
      if (difference === null) continue;
      const { line, expected, got } = difference;
      attempt.fail(expected, got, `line ${line} of records/${name} (class ${classAt(text, line)})`);
    }
  },
);

/** Returns the class that a line of a generated file belongs to. A top-level comment belongs to the class after it. */
function classAt(text: string, line: number): string {
  const lines = text.split('\n');
  const isInside = /^ {2}/.test(lines[line - 1] ?? '');
  const candidates = isInside ? lines.slice(0, line).reverse() : lines.slice(line - 1);
  return /^export \w+ (\w+)/m.exec(candidates.join('\n'))?.[1] ?? 'none';
}

simulated(
  {
    gap: '05.5',
    name: 'a client that uses the generated records works with a server',
    invariant: INTEROPERABLE,
    points: 3,
    seeds: 3,
  },
  async (attempt) => {
    const proto = (await evaluateModules(compileSources(sourcesIn('zookeeper')))).get('proto') as unknown as Proto;
    const zoo = attempt.server();
    await zoo.settle(zoo.start());
    const client = await GeneratedClient.open(attempt, proto);
    await checkCreateAndRead(attempt, client, proto);
    await checkMulti(attempt, client, proto);
  },
);

async function checkCreateAndRead(attempt: SimulatedAttempt, client: GeneratedClient, proto: Proto): Promise<void> {
  const { random } = attempt;
  const acl = [
    { perms: 31, id: { scheme: 'world', id: 'anyone' } },
    { perms: 1 + random.integer(15), id: { scheme: 'ip', id: `10.0.0.${random.integer(256)}` } },
  ];
  const payloads = [Buffer.from(`batch=${random.integer(1000)}`), Buffer.alloc(0), null];
  for (const [index, data] of payloads.entries()) {
    const path = `/payout${index}`;
    const created = await client.call(OpCode.create, proto.CreateRequest, { path, data, acl, flags: 0 });
    attempt.equal(created.outcome, 'OK', "the reply's error code");
    attempt.equal(proto.CreateResponse.read(created.body), { path }, 'the CreateResponse');
    const got = await client.call(OpCode.getData, proto.GetDataRequest, { path, watch: false });
    const response = proto.GetDataResponse.read(got.body);
    attempt.equal(response.data, data, 'the data in the GetDataResponse');
    const { stat } = response;
    attempt.equal([stat.dataLength, stat.version], [data?.length ?? 0, 0], 'dataLength and version in its stat');
    attempt.equal([typeof stat.ctime, typeof stat.czxid], ['number', 'bigint'], 'the types of its ctime and czxid');
    const aclReply = await client.call(OpCode.getACL, proto.GetACLRequest, { path });
    attempt.equal(proto.GetACLResponse.read(aclReply.body).acl, acl, 'the acl in the GetACLResponse');
  }
  const list = await client.call(OpCode.getChildren2, proto.GetChildren2Request, { path: '/', watch: false });
  const { children } = proto.GetChildren2Response.read(list.body);
  attempt.equal(children?.toSorted(), ['payout0', 'payout1', 'payout2', 'zookeeper'], 'the children of /');
  const missing = await client.call(OpCode.exists, proto.ExistsRequest, { path: '/nobody', watch: true });
  attempt.equal(missing.outcome, 'NoNode', "the reply's error code");
}

async function checkMulti(attempt: SimulatedAttempt, client: GeneratedClient, proto: Proto): Promise<void> {
  const steps = [
    { type: OpCode.setData, write: proto.SetDataRequest.write, record: { path: '/payout0', data: null, version: 0 } },
    { type: OpCode.check, write: proto.CheckVersionRequest.write, record: { path: '/payout0', version: 1 } },
    { type: OpCode.delete, write: proto.DeleteRequest.write, record: { path: '/payout1', version: -1 } },
  ];
  const { outcome, body } = await client.send(OpCode.multi, 'three operations', (archive) =>
    writeSteps(
      archive,
      steps,
      () => -1,
      ({ write, record }) => write(archive, record as never),
    ),
  );
  attempt.equal(outcome, 'OK', "the reply's error code");
  const results = readSteps<unknown>(body, (type) => {
    return type === OpCode.setData ? proto.SetDataResponse.read(body).stat.version : type;
  });
  attempt.equal(results, [1, OpCode.check, OpCode.delete], 'the results of the three operations');
  const after = await client.call(OpCode.exists, proto.ExistsRequest, { path: '/payout0', watch: false });
  attempt.equal(proto.ExistsResponse.read(after.body).stat.dataLength, 0, 'dataLength of /payout0 after the multi');
}

compared(
  {
    gap: '05.5',
    name: 'random sources and field types match the reference implementation',
    invariant: MATCHES_CONTRACT,
    points: 2,
    situations: COMPILER_SITUATIONS,
  },
  COMPILER_COMPARISON,
);
