/**
 * Tests of the generated source text. records.test.ts tests its behavior, and `example/every-type.ts` covers every
 * type.
 */
import { describe, expect, it } from 'vitest';
import { compileJute, type GeneratedFile } from '#05-jute/codegen/compile-files.js';
import type { Source } from '#05-jute/parser.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';

const OPTIONS = { importPrefix: '#05-jute/records/', command: 'npm run jute' };

/** Compiles the files in order. Each may include the others. */
function compile(files: Readonly<Record<string, string>>, options = OPTIONS): GeneratedFile[] {
  const sources = Object.entries(files).map(([path, text]): Source => ({ path, text }));
  return compileJute(sources, (path) => sources.find((source) => source.path === path) ?? null, options);
}

function generated(text: string): string {
  return compile({ 'a.jute': text })[0]?.text as string;
}

function messageOf(files: Readonly<Record<string, string>>): string {
  try {
    compile(files);
  } catch (error) {
    if (error instanceof JuteError) return error.message;
    throw error;
  }
  return 'no error';
}

describe('a generated file', () => {
  it('has an interface and a RecordType for each class', () => {
    const text = `
      // A module.
      module m {
        // Two ways to say it.
        class Pair { ustring left; /* a long name */ long zxid; }
      }`;
    expect(generated(text)).toBe(`/**
 * Generated from a.jute. Do not edit. To regenerate, run:
 *     npm run jute
 *
 * A module.
 */
import type { RecordType } from '#04-serialization/record-type.js';
import type { Zxid } from '#06-network-protocol/ids.js';

/** Two ways to say it. */
export interface Pair {
  left: string | null;
  /** a long name */
  zxid: Zxid;
}

export const Pair: RecordType<Pair> = {
  name: 'Pair',
  fields: [
    { name: 'left', type: 'ustring' },
    { name: 'zxid', type: 'long' },
  ],
  write(archive, record) {
    archive.writeString(record.left);
    archive.writeLong(record.zxid);
  },
  read(archive) {
    return {
      left: archive.readString(),
      zxid: archive.readLong() as Zxid,
    };
  },
};
`);
  });

  it("has an @apache tag only for classes in Apache's modules", () => {
    expect(generated('module org.apache.zookeeper.txn { class T { int i; } }')).toContain('/** @apache txn.T */');
    expect(generated('module org.apache.zookeeper.txn { // T.\n// A class.\nclass T { int i; } }')).toContain(
      '/**\n * A class.\n *\n * @apache txn.T\n */',
    );
    expect(generated('module com.example { class T { int i; } }')).not.toContain('@apache');
  });

  it('escapes a comment terminator inside a comment', () => {
    expect(generated('module m { class T {\n// a */ b\nint i; } }')).toContain('/** a *\\/ b */');
  });

  it('imports each name that it uses exactly once', () => {
    const text = generated('module m { class T { buffer a; vector<buffer> b; vector<buffer> c; long sessionId; } }');
    expect(text.match(/^import .*$/gm)).toEqual([
      "import type { Buffer } from 'node:buffer';",
      "import type { RecordType } from '#04-serialization/record-type.js';",
      "import { readBuffer, writeBuffer } from '#05-jute/elements.js';",
      "import type { SessionId } from '#06-network-protocol/ids.js';",
    ]);
  });

  it('does not import a name that appears only in a comment', () => {
    const text = generated('module m { class T {\n// A Buffer, a Zxid, a Map\nint i; } }');
    expect(text.match(/^import .*$/gm)).toHaveLength(1);
  });
});

describe('multiple files', () => {
  const BASE = { 'x/base.jute': 'module base { class B { int i; } class C { int i; } }' };

  it('import each other’s classes', () => {
    const user =
      'include "x/base.jute" module user { class T { int i; } class U { base.C c; vector<base.B> b; T t; } }';
    const files = compile({ ...BASE, 'x/user.jute': user });
    expect(files.map((file) => file.name)).toEqual(['base.ts', 'user.ts']);
    expect(files[1]?.text).toContain("import { B, C } from '#05-jute/records/base.js';");
    expect(files[1]?.text).not.toContain('export interface B');
  });

  it('put relative imports last when the import prefix is a relative path', () => {
    const user = 'include "x/base.jute" module user { class U { base.C c; long zxid; } }';
    const [, file] = compile({ ...BASE, 'x/user.jute': user }, { ...OPTIONS, importPrefix: './' });
    expect(file?.text.match(/^import .*$/gm)?.at(-1)).toBe("import { C } from './base.js';");
  });

  it('are rejected if they compile to the same file name', () => {
    expect(messageOf({ 'x/a.jute': 'module m { class T { int i; } }', 'y/a.jute': '' })).toBe(
      'y/a.jute:1:1: x/a.jute also compiles to a.ts. Rename one of them.',
    );
  });
});

describe('class names that are invalid in TypeScript', () => {
  it.each(['Buffer', 'Map', 'RecordType', 'Zxid', 'default', 'string', 'readLong'])('%s', (name) => {
    expect(messageOf({ 'a.jute': `module m {\n class ${name} { int i; } }` })).toBe(
      `a.jute:2:8: the class name ${name} is reserved in the generated TypeScript. Choose another name.`,
    );
  });

  it('the same class name in two modules of one file', () => {
    expect(messageOf({ 'a.jute': 'module m { class T { int i; } } module n { class T { int i; } }' })).toBe(
      'a.jute:1:18: class T in module m conflicts with the class of the same name in module n. Rename one, or move ' +
        'them into separate files that do not reference each other.',
    );
  });

  it('a class with the same name as an imported class', () => {
    const user = 'include "a.jute"\nmodule n { class T { m.T t; } }';
    expect(messageOf({ 'a.jute': 'module m { class T { int i; } }', 'b.jute': user })).toMatch(
      /^b\.jute:2:18: class T in module n conflicts with the class of the same name in module m/,
    );
  });
});
