import { describe, expect, it } from 'vitest';
import { parseJute, type Source } from '#05-jute/parser.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';
import { type Module, qualifiedName, type RecordDeclaration, type Schema, type Type } from '#05-jute/schema.js';
import { proves } from '#tests/harness/proves.js';

/** Parses `a.jute`, which may include the other files. */
function parse(text: string, others: Readonly<Record<string, string>> = {}): Schema {
  const files = new Map(Object.entries({ ...others, 'a.jute': text }));
  return parseJute({ path: 'a.jute', text }, (path): Source | null => {
    const includedText = files.get(path);
    return includedText === undefined ? null : { path, text: includedText };
  });
}

function firstModule(text: string, others?: Readonly<Record<string, string>>): Module {
  return parse(text, others).modules[0] as Module;
}

function lastRecord(text: string, others?: Readonly<Record<string, string>>): RecordDeclaration {
  return firstModule(text, others).records.at(-1) as RecordDeclaration;
}

function messageOf(text: string, others?: Readonly<Record<string, string>>): string {
  try {
    parse(text, others);
  } catch (error) {
    if (error instanceof JuteError) return error.message;
    throw error;
  }
  return 'no error';
}

/** Formats a type in Jute syntax. */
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

describe('a schema (JU-10)', () => {
  it('has the modules, classes and fields of the file, in order', () => {
    proves('JU-10');
    const schema = parse(
      'module org.a { class B { int x; long y; } class C { byte z; } } module d { class B { int x; } }',
    );
    expect(schema.modules.map((module) => [module.name, module.records.map(qualifiedName)])).toEqual([
      ['org.a', ['org.a.B', 'org.a.C']],
      ['d', ['d.B']],
    ]);
    expect(schema.modules[0]?.records[0]?.fields.map((field) => field.name)).toEqual(['x', 'y']);
  });

  it.each([
    'byte',
    'boolean',
    'int',
    'long',
    'float',
    'double',
    'ustring',
    'buffer',
    'vector<ustring>',
    'vector<vector<m.R>>',
    'map<ustring,m.R>',
    'map<int,map<long,vector<buffer>>>',
    'm.R',
  ])('parses the type %s', (type) => {
    const record = lastRecord(`module m { class R { int i; } class S { ${type} field; } }`);
    expect(record.fields.map((field) => formatType(field.type))).toEqual([type]);
  });

  it('keeps the comments of modules, classes and fields (JU-11)', () => {
    const module = firstModule(
      '// About m.\nmodule m {\n  // About R.\n  class R { // not about i\n    // Before i.\n    int i; // After i.\n    int j;\n  }\n}',
    );
    expect(module.comment).toEqual(['About m.']);
    expect(module.records[0]?.comment).toEqual(['About R.']);
    expect(module.records[0]?.fields.map((field) => field.comment)).toEqual([['Before i.', 'After i.'], []]);
  });
});

describe('include', () => {
  const BASE = 'module base { class B { int i; } }';

  it('makes classes visible transitively', () => {
    const others = { 'b.jute': 'include "base.jute" module b { class C { base.B b; } }', 'base.jute': BASE };
    const record = lastRecord('include "b.jute" module a { class A { b.C c; base.B b; } }', others);
    expect(record.fields.map((field) => formatType(field.type))).toEqual(['b.C', 'base.B']);
    expect(record.path).toBe('a.jute');
  });

  it('parses a file only once, however many times it is included', () => {
    const others = { 'b.jute': 'include "base.jute" module b { class C { base.B b; } }', 'base.jute': BASE };
    const schema = parse('include "base.jute" include "b.jute" include "base.jute"', others);
    expect(schema.includes.map((included) => included.path)).toEqual(['base.jute', 'b.jute']);
    expect(schema.includes[1]?.includes[0]).toBe(schema.includes[0]);
  });

  it('passes the path as written, and the including file, to the resolver', () => {
    const resolved: string[] = [];
    parseJute({ path: 'x/a.jute', text: 'include "../y/b.jute"' }, (path, from) => {
      resolved.push(`${path} from ${from}`);
      return { path: 'y/b.jute', text: BASE };
    });
    expect(resolved).toEqual(['../y/b.jute from x/a.jute']);
  });

  it('does not make one included file visible to a sibling include', () => {
    const others = { 'b.jute': 'module b { class C { base.B b; } }', 'base.jute': BASE };
    expect(messageOf('include "base.jute" include "b.jute"', others)).toMatch(/^b\.jute:1:22: unknown type base\.B/);
  });

  it('reports a missing file', () => {
    expect(messageOf('include "c.jute"')).toBe(
      'a.jute:1:9: cannot find the included file "c.jute". The path is relative to this file.',
    );
  });

  it('reports a cycle', () => {
    expect(messageOf('include "b.jute"', { 'b.jute': '\ninclude "a.jute"' })).toBe(
      'b.jute:2:9: circular include: a.jute -> b.jute -> a.jute. Move the shared classes into a separate file.',
    );
  });

  it('reports a class that an included file also declares', () => {
    expect(messageOf(`include "b.jute" include "c.jute"`, { 'b.jute': BASE, 'c.jute': BASE })).toBe(
      'a.jute:1:26: class base.B is already declared in b.jute. Remove or rename one of them.',
    );
    expect(messageOf('include "b.jute" module base { class B { int i; } }', { 'b.jute': BASE })).toBe(
      'a.jute:1:38: class base.B is already declared in b.jute. Remove or rename one of them.',
    );
  });

  it("reports an error in an included file under that file's name", () => {
    expect(messageOf('include "b.jute"', { 'b.jute': 'module b { class C { int }}' })).toMatch(/^b\.jute:1:26: /);
  });
});

describe('type errors', () => {
  it('an undeclared class', () => {
    expect(messageOf('module m {\n  class R {\n    vector<Foo> f;\n  }\n}')).toBe(
      'a.jute:3:12: unknown type m.Foo. Declare class Foo above this line, or include the file that declares it.',
    );
  });

  it('an unqualified reference to a class in another module', () => {
    expect(messageOf('module m { class R { int i; } } module n { class S { R r; } }')).toBe(
      'a.jute:1:54: unknown type n.R. Did you mean m.R?',
    );
  });

  it('a class that is used before its declaration', () => {
    expect(messageOf('module m { class R { S s; }\nclass S { int i; } }')).toBe(
      'a.jute:1:22: unknown type m.S. Class S is declared later, on line 2. Move it above the class that uses it.',
    );
  });

  it('a qualified name that does not exist', () => {
    expect(messageOf('module m { class R { x.R r; } }')).toBe(
      'a.jute:1:22: unknown type x.R. Declare class R above this line, or include the file that declares it.',
    );
  });

  it('a recursive class', () => {
    expect(messageOf('module m { class R { R r; } }')).toBe(
      'a.jute:1:22: unknown type m.R. A class cannot contain itself, because its encoding would be infinite.',
    );
  });

  it('a missing type', () => {
    expect(messageOf('module m { class R { vector<> v; } }')).toBe(
      "a.jute:1:29: found '>', expected a type. Valid types are byte, boolean, int, long, float, double, ustring, " +
        'buffer, vector<…>, map<…, …> and class names.',
    );
  });

  it.each(['buffer', 'vector<int>', 'map<int, int>'])('a map with the key type %s', (key) => {
    expect(messageOf(`module m { class R { map<${key}, int> v; } }`)).toMatch(
      /^a\.jute:1:26: found '(buffer|vector|map)' as a map key, expected a number, a boolean or a ustring, .* Use a vector of records/,
    );
  });

  it('an incomplete vector or map', () => {
    expect(messageOf('module m { class R { vector int v; } }')).toBe(
      "a.jute:1:29: found 'int', expected '<'. The syntax of a vector is: vector<type>",
    );
    expect(messageOf('module m { class R { map<int> v; } }')).toBe(
      "a.jute:1:29: found '>', expected ','. The syntax of a map is: map<key type, value type>",
    );
  });
});

describe('name errors', () => {
  it('a duplicate class name in a module', () => {
    expect(messageOf('module m { class R { int i; }\n class R { int i; } }')).toBe(
      'a.jute:2:8: class m.R is already declared in this file. Remove or rename one of them.',
    );
  });

  it('a duplicate field name in a class', () => {
    expect(messageOf('module m { class R {\n int i;\n long i;\n} }')).toBe(
      'a.jute:3:7: class R already has a field i, on line 2. Rename one of them.',
    );
  });

  it('a keyword used as a name', () => {
    expect(messageOf('module m { class R { int map; } }')).toBe(
      "a.jute:1:26: found 'map', expected a name. The syntax of a field is: type name; 'map' is a keyword, so " +
        'choose another name.',
    );
    expect(messageOf('module org.buffer { class R { int i; } }')).toMatch(
      /^a\.jute:1:12: found 'buffer', expected a name\./,
    );
  });
});

describe('syntax errors', () => {
  it('a class without fields', () => {
    expect(messageOf('module m { class R { } }')).toBe(
      'a.jute:1:22: class R is empty, expected at least one field. The syntax of a class is: class Name { type name; … }',
    );
  });

  it('a module without classes', () => {
    expect(messageOf('module m { }')).toBe(
      "a.jute:1:12: found '}', expected 'class'. A module must contain at least one class: class Name { type name; … }",
    );
  });

  it('a file without modules', () => {
    expect(messageOf('// nothing\n')).toBe(
      "a.jute:2:1: found the end of the file, expected 'include' or 'module'. Classes must be inside a module: module " +
        'name { class … }',
    );
  });

  it('a missing semicolon', () => {
    expect(messageOf('module m { class R {\n int i\n int j;\n} }')).toBe(
      "a.jute:3:2: found 'int', expected ';'. Add ; after the field i.",
    );
  });

  it('a missing brace', () => {
    expect(messageOf('module m { class R { int i; }')).toBe(
      "a.jute:1:30: found the end of the file, expected '}'. Close the module with }, or start another class.",
    );
    expect(messageOf('module m class R { int i; } }')).toBe(
      "a.jute:1:10: found 'class', expected '{'. The syntax of a module is: module name { class … }",
    );
  });

  it('a class outside a module', () => {
    expect(messageOf('class R { int i; }')).toMatch(/^a\.jute:1:1: found 'class', expected 'include' or 'module'/);
    expect(messageOf('module m { class R { int i; } } }')).toMatch(/^a\.jute:1:33: found '}', expected 'include'/);
  });

  it('an include without quotes', () => {
    expect(messageOf('include data.jute')).toBe(
      "a.jute:1:9: found 'data', expected a quoted file name. The syntax of an include is: include " + '"data.jute"',
    );
  });
});
