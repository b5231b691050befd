import ts from 'typescript';
import { expect, test } from 'vitest';
import { findUsages } from './file-usages.js';

const namesOf = (kind: 'imports' | 'forbidden', text: string): string[] =>
  findUsages(ts, `export {};\n${text}`)[kind].map(({ name }) => name);

test.each([
  ["process.getBuiltinModule('node:fs');", 'process'],
  ['const { env } = \\u0070rocess;', 'process'],
  ['const all = { process };', 'process'],
  ['declare const process: any; process.exit();', 'process'],
  ['declare global { var global: any } global.x;', 'global'],
  ['function f(process: number) {} process.exit();', 'process'],
  ['type process = 1; process.exit();', 'process'],
  ['class A extends Function {}', 'Function'],
  ['(globalThis as any).x;', 'globalThis'],
  ["(0, eval)('1');", 'eval'],
  ["void import('node:' + 'fs');", 'import()'],
  ['import.meta.url;', 'import.meta'],
  ['JSON.stringify = () => "";', 'an assignment to the built-in JSON'],
  ['(Array.prototype as any)["last"] ??= 1;', 'an assignment to the built-in Array'],
])('%s is forbidden', (text, name) => {
  expect(namesOf('forbidden', text)).toEqual([name]);
});

test.each([
  'class Watcher { process() { this.process(); } } const a = { process: 1, eval() {} };',
  'const process = () => 1; process();',
  'function run({ module: self, fetch }: any, window: number) { return [self, fetch, window]; }',
  'interface A { process(): void } let f: Function;',
  "const text = 'process'; // eval",
  'class Cache { static size = 0; } Cache.size = 1; Object.assign({}, {}).x = 1;',
  "import { Fifo } from '#runtime/fifo.js'; function f() { return new.target; }",
])('%s is allowed', (text) => {
  expect(namesOf('forbidden', text)).toEqual([]);
});

test.each([
  "import 'a';",
  "export * from 'a';",
  "type T = typeof import('a');",
  "import b = require('a');",
  'void import(`a`);',
  "const quote = /`/; import 'a';",
])('%s is an import', (text) => {
  expect(namesOf('imports', text)).toEqual(['a']);
});

test('a reference to a file is an import', () => {
  expect(findUsages(ts, '/// <reference path="../zoe/a.ts" />').imports).toMatchObject([{ name: '../zoe/a.ts' }]);
});
