import { describe, expect, it } from 'vitest';
import { type Token, tokenize } from '#05-jute/lexer.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';
import { proves } from '#tests/harness/proves.js';

/** Returns the kind and text of each token, excluding the end-of-file token. */
function describeTokens(text: string): string[] {
  return tokenize('a.jute', text)
    .slice(0, -1)
    .map((token) => (token.kind === token.text ? token.text : `${token.kind} ${token.text}`));
}

function tokenNamed(text: string, name: string): Token {
  return tokenize('a.jute', text).find((token) => token.text === name) as Token;
}

function messageOf(text: string): string {
  try {
    tokenize('a.jute', text);
  } catch (error) {
    if (error instanceof JuteError) return error.message;
    throw error;
  }
  return 'no error';
}

describe('tokens (JU-09)', () => {
  it('are keywords, identifiers, punctuation and strings', () => {
    proves('JU-09');
    expect(describeTokens('module a.b1_C{class X{vector<ustring>v;}} include "x y.jute"')).toEqual([
      'module',
      'identifier a',
      '.',
      'identifier b1_C',
      '{',
      'class',
      'identifier X',
      '{',
      'vector',
      '<',
      'ustring',
      '>',
      'identifier v',
      ';',
      '}',
      '}',
      'include',
      'string x y.jute',
    ]);
  });

  it('match a keyword only as a whole word', () => {
    expect(describeTokens('int integer classy Class')).toEqual([
      'int',
      'identifier integer',
      'identifier classy',
      'identifier Class',
    ]);
  });

  it.each(['module class include byte boolean int long float double ustring buffer vector map'])('%s', (keywords) => {
    expect(describeTokens(keywords)).toEqual(keywords.split(' '));
  });

  it('have the correct line and column after comments and any line ending', () => {
    const text = 'int\r\n\tlong /* one\n two */ byte\n// three\nmap';
    const positions = tokenize('a.jute', text).map(({ kind, position }) => [kind, position.line, position.column]);
    expect(positions).toEqual([
      ['int', 1, 1],
      ['long', 2, 2],
      ['byte', 3, 9],
      ['map', 5, 1],
      ['end of file', 5, 4],
    ]);
  });
});

describe('comments (JU-11)', () => {
  it('are attached to the token below them', () => {
    expect(tokenNamed('// one\n// two\nint a;', 'int').commentBefore).toEqual(['one', 'two']);
  });

  it('are stripped of leading asterisks and surrounding empty lines', () => {
    const text = '/**\n * one\n *\n * * two\n */\nint a;';
    expect(tokenNamed(text, 'int').commentBefore).toEqual(['one', '', '* two']);
  });

  it('are dropped if a blank line follows', () => {
    expect(tokenNamed('// a remark\n\n// one\nint a;', 'int').commentBefore).toEqual(['one']);
    expect(tokenNamed('// a remark\n\nint a;', 'int').commentBefore).toEqual([]);
  });

  it('at the end of a line are attached to the preceding token', () => {
    const text = 'int a; // of a\n// of b\nint b;';
    const tokens = tokenize('a.jute', text);
    expect(tokens[2]?.commentAfter).toEqual(['of a']);
    expect(tokens[3]?.commentBefore).toEqual(['of b']);
  });

  it('between two tokens on one line are attached to the second', () => {
    const tokens = tokenize('a.jute', 'int a; /* of b */ int b;');
    expect(tokens[2]?.commentAfter).toEqual([]);
    expect(tokens[3]?.commentBefore).toEqual(['of b']);
  });

  it('at the end of the file are attached to the preceding token only if a newline follows', () => {
    expect(tokenNamed('} // the end', '}').commentAfter).toEqual([]);
    expect(tokenNamed('} // the end\n', '}').commentAfter).toEqual(['the end']);
  });

  it('are ignored if they are empty', () => {
    expect(tokenNamed('//\n/**/\nint a;', 'int').commentBefore).toEqual([]);
  });
});

describe('lexical errors', () => {
  it('rejects an invalid character', () => {
    expect(messageOf('module a {\n  class A { int a = 1; }\n}')).toBe(
      'a.jute:2:19: found "=", expected a name, a keyword or one of: { } < > ; , . Names consist of ASCII letters, ' +
        'digits and _, and start with a letter. Remove the character or move it into a comment.',
    );
  });

  it('rejects a leading digit or underscore, and non-ASCII letters', () => {
    expect(messageOf('4ever')).toMatch(/^a\.jute:1:1: found "4", expected a name/);
    expect(messageOf(' _a')).toMatch(/^a\.jute:1:2: found "_", /);
    expect(messageOf('größe')).toMatch(/^a\.jute:1:3: found "ö", /);
    expect(messageOf('😀')).toMatch(/^a\.jute:1:1: found "😀", /);
  });

  it('reports an unterminated comment at its start', () => {
    expect(messageOf('int a;\n  /* and so on\n and on')).toBe(
      'a.jute:2:3: found an unterminated comment. Close it with */.',
    );
    expect(messageOf('/*/')).toBe('a.jute:1:1: found an unterminated comment. Close it with */.');
  });

  it('rejects an unterminated or empty string', () => {
    expect(messageOf('include "data.jute\nmodule "')).toBe(
      'a.jute:1:9: found an unterminated string. Close it with " on the same line.',
    );
    expect(messageOf('include "data.jute')).toMatch(/^a\.jute:1:9: found an unterminated string/);
    expect(messageOf('include ""')).toBe('a.jute:1:9: found an empty string, expected a file name between the quotes.');
  });
});
