/** Checks the figures and prediction answers in this chapter's text against the code. */
import { Buffer } from 'node:buffer';
import ts from 'typescript';
import { describe, expect, it } from 'vitest';
import { ArchiveError, BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { RecordType } from '#04-serialization/record-type.js';
import { compileJute } from '#05-jute/codegen/compile-files.js';
import * as elements from '#05-jute/elements.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';
import { formatRecord } from '#05-jute/record-format.js';
import { CreateRequest, RequestHeader } from '#05-jute/records/proto.js';
import { signature } from '#05-jute/signature.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('05-jute');

/** The example .jute file, extracted from the text. */
const PAYOUT = /```text\n(\/\/ Records of the nightly payout[\s\S]*?)```/.exec(TEXT.source)?.[1] as string;

const OPTIONS = { importPrefix: './', command: 'npm run jute' };

const generated = (text: string): string =>
  compileJute([{ path: 'payout.jute', text }], () => null, OPTIONS)[0]?.text ?? '';

interface Payout {
  readonly worker: string | null;
  readonly attempt?: number;
  readonly batch: number;
  readonly ctime: number;
  readonly orders: string[];
}

/** Compiles a version of the example file and returns its `Payout` record type. */
function payoutOf(text: string): RecordType<Payout> {
  const compilerOptions = { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2022 };
  const { outputText } = ts.transpileModule(generated(text), { compilerOptions });
  const exports: { Payout?: RecordType<Payout> } = {};
  new Function('exports', 'require', outputText)(exports, () => elements);
  return exports.Payout as RecordType<Payout>;
}

const SAMPLE_PAYOUT: Payout = { worker: 'w1', batch: 100, ctime: 0x19b77488500, orders: ['o-17', 'o-18'] };

function bytesOf(type: RecordType<Payout>, record: Payout): Buffer {
  const archive = new BinaryOutputArchive();
  type.write(archive, record);
  return Buffer.from(archive.bytes());
}

function messageOf(text: string): string {
  try {
    generated(text);
  } catch (error) {
    if (error instanceof JuteError) return error.message;
    throw error;
  }
  return 'no error';
}

describe('payout.jute', () => {
  it('compiles to the code shown in the text', () => {
    const lines = generated(PAYOUT).trimEnd().split('\n');
    TEXT.says`has ${lines.length} lines. These are the ones`;
    const [head, body] = /```text\n(export const Payout[^\n]*\n) {2}…\n([\s\S]*?)```/.exec(TEXT.source)?.slice(1) ?? [];
    expect(lines.join('\n')).toContain(head?.trimEnd());
    expect(`${lines.join('\n')}\n`).toContain(body);
  });

  it('serializes to the bytes shown in the text', () => {
    const displayed = /orders `o-17` and `o-18`, `write` produces these bytes.*:\n\n```text\n(.*)\n```/.exec(
      TEXT.source,
    )?.[1];
    expect(bytesOf(payoutOf(PAYOUT), SAMPLE_PAYOUT).toString('hex')).toBe(displayed?.replaceAll(' ', ''));
  });

  it('has the signature shown in the text', () => {
    TEXT.says`For our example, it is \`${signature(payoutOf(PAYOUT))}\`:`;
  });
});

describe('the behavior that the text describes', () => {
  it('a class that is used before its declaration', () => {
    const text = 'module shop { class Payout { Worker worker; }\nclass Worker { ustring name; } }';
    expect(messageOf(text)).toContain('unknown type');
  });

  it('the type of a long depends on its name', () => {
    const text = generated(PAYOUT.replace('vector', 'long startedAt;\n    vector'));
    expect(text).toContain('  ctime: number;');
    expect(text).toContain('  startedAt: bigint;');
  });

  it('the function that writes the elements of a vector of vectors', () => {
    const text = 'module m { class Point { int x; } class Figure { vector<vector<Point>> lines; } }';
    const writer = /writeVector\(record\.lines, (.*)\);$/m.exec(generated(text))?.[1];
    TEXT.says`are written by \`${writer}\``;
  });

  it('two versions of a record', () => {
    const [old, payout] = [payoutOf(PAYOUT), { ...SAMPLE_PAYOUT, attempt: 1 }];
    const inserted = payoutOf(PAYOUT.replace('int batch', 'int attempt; int batch'));
    const appended = payoutOf(PAYOUT.replace('orders;', 'orders; int attempt;'));
    TEXT.hasTable(
      '| Position of the new field | New reader, old bytes | Old reader, new bytes |',
      [inserted, appended].map((changed) => [
        null,
        describeDecoding(changed, bytesOf(old, payout)),
        describeDecoding(old, bytesOf(changed, payout)),
      ]),
    );
  });
});

/** Describes the outcome of decoding `bytes` as `type`. */
function describeDecoding(type: RecordType<Payout>, bytes: Buffer): string {
  const archive = new BinaryInputArchive(bytes);
  try {
    type.read(archive);
    return `Succeeds, with ${archive.remainingBytes} bytes left over`;
  } catch (error) {
    if (error instanceof ArchiveError) return error.message.replace(/ at offset \d+/, '');
    throw error;
  }
}

it('error messages quoted in the text', () => {
  const inPayout = (fields: string): string => messageOf(`module shop { class Payout { ${fields} } }`);
  const messages = [
    inPayout('ustring worker int batch;'),
    inPayout('int class;'),
    inPayout('map<buffer, int> sums;'),
    inPayout('int a; int a;'),
    messageOf('module shop { class Worker { int i; } } module bank { class P { Worker w; } }'),
  ];
  TEXT.hasTable(
    '| Input | Message |',
    messages.map((message) => [null, message.replace(/^payout\.jute:\d+:\d+: /, '')]),
  );
});

describe('the create request of chapter 04', () => {
  const acl = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];
  const request = { path: '/payout/config', data: Buffer.from('batch=100'), acl, flags: 0 };

  it('is decoded by the calls listed in the text', () => {
    const archive = new BinaryOutputArchive();
    archive.writeInt(0);
    RequestHeader.write(archive, { xid: 2, type: 1 });
    CreateRequest.write(archive, request);
    const input = new BinaryInputArchive(archive.bytes());
    input.readInt();
    const calls = recordCalls(input);
    RequestHeader.read(input);
    CreateRequest.read(input);
    const rows = [...TEXT.source.matchAll(/^\| (\d+) \| (\d+) \| (?:… )?`(\w+)`/gm)].map((match) => match.slice(1));
    expect(rows).toEqual(calls);
  });

  it('has the text format shown in the text', () => {
    TEXT.hasFence('This is the create request:', [formatRecord(CreateRequest, request).trimEnd()]);
  });
});

/** Records each read call on the archive, with its start and end positions, in order of invocation. */
function recordCalls(archive: BinaryInputArchive): string[][] {
  const calls: string[][] = [];
  const patched = archive as unknown as Record<string, (...args: unknown[]) => unknown>;
  for (const name of ['readInt', 'readString', 'readBuffer', 'readVector'] as const) {
    const original = (archive[name] as (...args: unknown[]) => unknown).bind(archive);
    patched[name] = (...args) => {
      const call = [String(archive.position), '', name];
      // A call that starts at the same offset as an earlier one is that call reading its length prefix.
      if (calls.some(([from]) => from === call[0])) return original(...args);
      calls.push(call);
      const result = original(...args);
      call[1] = String(archive.position);
      return result;
    };
  }
  return calls;
}
