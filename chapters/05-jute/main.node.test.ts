/** Runs the `jute` command in-process on files in a temporary directory. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runJute } from '#05-jute/main.node.js';

let dir: string;
let output: string;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'jute-'));
  output = join(dir, 'generated', 'here');
  mkdirSync(join(dir, 'idl'));
  writeFileSync(join(dir, 'idl', 'base.jute'), 'module base { class B { int i; } }');
  writeFileSync(join(dir, 'idl', 'user.jute'), 'include "base.jute" module user { class U { base.B b; } }');
});

afterEach(() => rmSync(dir, { recursive: true }));

function jute(...args: string[]): { status: number; out: string; error: string } {
  let out = '';
  let error = '';
  const status = runJute(args, {
    out: (text) => {
      out += text;
    },
    error: (text) => {
      error += text;
    },
  });
  return { status, out, error };
}

describe('jute -o DIR files…', () => {
  it('writes one output file per input file and prints its path', () => {
    const result = jute('-l', 'ts', '-o', output, join(dir, 'idl', 'base.jute'), join(dir, 'idl', 'user.jute'));
    expect(result).toEqual({ status: 0, out: `${join(output, 'base.ts')}\n${join(output, 'user.ts')}\n`, error: '' });
    expect(readFileSync(join(output, 'user.ts'), 'utf8')).toContain("import { B } from './base.js';");
  });

  it('expands a directory to its .jute files and ignores other files', () => {
    writeFileSync(join(dir, 'idl', 'README.md'), '');
    expect(jute('-o', output, join(dir, 'idl')).status).toBe(0);
    expect(readdirSync(output)).toEqual(['base.ts', 'user.ts']);
  });

  it('reads included files but generates only the files given as arguments', () => {
    expect(jute('-o', output, join(dir, 'idl', 'user.jute')).status).toBe(0);
    expect(readdirSync(output)).toEqual(['user.ts']);
  });

  it('applies --import-prefix and --command', () => {
    jute('-o', output, '--import-prefix', '#x/', '--command', 'make records', join(dir, 'idl'));
    const text = readFileSync(join(output, 'user.ts'), 'utf8');
    expect(text).toContain("from '#x/base.js'");
    expect(text).toContain(' *     make records\n');
  });

  it('writes no files if any input has an error', () => {
    writeFileSync(join(dir, 'idl', 'user.jute'), 'module user {\n  class U { int i }\n}');
    const result = jute('-o', output, join(dir, 'idl'));
    expect(result.status).toBe(1);
    expect(result.error).toMatch(/user\.jute:2:19: found '}', expected ';'\. Add ; after the field i\.\n$/);
    expect(readdirSync(dir)).toEqual(['idl']);
  });
});

describe('jute --check', () => {
  it('succeeds if the generated files are up to date', () => {
    jute('-o', output, join(dir, 'idl'));
    expect(jute('-o', output, '--check', join(dir, 'idl'))).toEqual({ status: 0, out: '', error: '' });
  });

  it('reports each missing or outdated file without modifying it', () => {
    jute('-o', output, join(dir, 'idl'));
    rmSync(join(output, 'base.ts'));
    writeFileSync(join(output, 'user.ts'), 'changed by hand');
    const result = jute('-o', output, '--check', '--command', 'make records', join(dir, 'idl'));
    expect(result.status).toBe(1);
    expect(result.error).toBe(
      `${join(output, 'base.ts')} is missing. To regenerate it, run: make records\n` +
        `${join(output, 'user.ts')} is out of date. To regenerate it, run: make records\n`,
    );
    expect(readdirSync(output)).toEqual(['user.ts']);
    expect(readFileSync(join(output, 'user.ts'), 'utf8')).toBe('changed by hand');
  });
});

describe('usage messages', () => {
  it('--help prints the usage', () => {
    const { status, out } = jute('--help');
    expect(status).toBe(0);
    expect(out).toContain('Usage: jute [options] <files...>');
    expect(out).toContain('--check');
  });

  it('reports a missing or invalid argument', () => {
    expect(jute('a.jute')).toMatchObject({
      status: 1,
      error: expect.stringContaining("'-o, --output <directory>' not"),
    });
    expect(jute('-o', output)).toMatchObject({ status: 1, error: expect.stringContaining("argument 'files'") });
    const java = jute('-l', 'java', '-o', output, 'a.jute');
    expect(java).toMatchObject({ status: 1, error: expect.stringContaining('Allowed choices are ts') });
  });

  it('reports a missing file, and a directory without .jute files', () => {
    const missing = join(dir, 'nowhere.jute');
    expect(jute('-o', output, missing)).toEqual({
      status: 1,
      out: '',
      error: `Cannot find ${missing}: no such file or directory.\n`,
    });
    const empty = join(dir, 'empty');
    mkdirSync(empty);
    const error = `No .jute files in ${empty}. Specify the directory that contains them.\n`;
    expect(jute('-o', output, empty)).toEqual({ status: 1, out: '', error });
  });
});
