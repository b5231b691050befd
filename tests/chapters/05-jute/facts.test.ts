/**
 * Proves this chapter's facts about the Jute language and its text formats. Each component also has its own unit tests.
 */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { KEYWORDS, tokenize } from '#05-jute/lexer.js';
import { parseJute } from '#05-jute/parser.js';
import { formatRecord } from '#05-jute/record-format.js';
import { Stat } from '#05-jute/records/data.js';
import { CreateRequest } from '#05-jute/records/proto.js';
import { qualifiedName, type Schema, type Type } from '#05-jute/schema.js';
import { signature } from '#05-jute/signature.js';
import { proves } from '#tests/harness/proves.js';

const includedFiles = new Map([['other.jute', 'module o.p { class Known { int i; } }']]);

function parse(text: string): Schema {
  return parseJute({ path: 'a.jute', text }, (path) => {
    const includedText = includedFiles.get(path);
    return includedText === undefined ? null : { path, text: includedText };
  });
}

function formatType(type: Type): string {
  switch (type.kind) {
    case 'primitive':
      return type.name;
    case 'vector':
      return `vector<${formatType(type.element)}>`;
    case 'map':
      return `map<${formatType(type.key)},${formatType(type.value)}>`;
    case 'record':
      return qualifiedName(type.record);
  }
}

describe('the language', () => {
  test('has line and block comments, ASCII identifiers and a fixed set of keywords', () => {
    const words = 'module class include byte boolean int long float double ustring buffer vector map';
    expect([...KEYWORDS].sort()).toEqual(words.split(' ').sort());
    const tokens = tokenize('a.jute', '// class\nA_1b /* int\n*/ z').slice(0, -1);
    expect(tokens.map(({ text }) => text)).toEqual(['A_1b', 'z']);
    for (const bad of ['_a', '1a', 'é', '/* open']) expect(() => tokenize('a.jute', bad)).toThrow('a.jute:1:1');
    proves('JU-09');
  });

  test('nests fields in classes, classes in modules and modules in files, and requires types to be declared before use', () => {
    const { modules } = parse(
      'include "other.jute" module a.b { class C { int i; vector<map<int,ustring>> v; } class D { C c; o.p.Known k; } }',
    );
    const fields = modules.flatMap(({ records }) => records.flatMap((record) => record.fields));
    expect(fields.map(({ type }) => formatType(type))).toEqual([
      'int',
      'vector<map<int,ustring>>',
      'a.b.C',
      'o.p.Known',
    ]);
    const invalid = [
      '',
      'module a { }',
      'module a { class C { } }',
      'module a { class C { int i } }',
      'module a { class C { D d; } class D { int i; } }',
      'module a { class C { Known k; } }',
      'class C { int i; }',
    ];
    for (const text of invalid) expect(() => parse(text), text).toThrow('a.jute');
    proves('JU-10');
  });
});

test('the text format separates fields with commas, prefixes strings and buffers, and puts braces around composite values', () => {
  const acl = [{ perms: 31, id: { scheme: 'world', id: null } }];
  const request = { path: '/a,\n%}\r\0', data: Buffer.from([1, 0x7f, 0x80, 0xff]), acl, flags: -1 };
  expect(formatRecord(CreateRequest, request)).toBe(
    "'/a%2C%0A%25%7D%0D%00,#17fffffff80ffffffff,v{s{31,s{'world,}}},-1\n",
  );
  proves('JU-07');
});

test('a signature encodes the type of every field', () => {
  expect(signature(Stat)).toBe('LStat(lllliiiliil)');
  expect(signature(CreateRequest)).toBe('LCreateRequest(sB[LACL(iLId(ss))]i)');
  proves('JU-16');
});
