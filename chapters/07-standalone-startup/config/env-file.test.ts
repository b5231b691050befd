import fc from 'fast-check';
import { expect, test } from 'vitest';
import { readEnvFile, UNKNOWN } from '#07-standalone-startup/config/env-file.js';

const read = (text: string) => readEnvFile({ name: 'java.env', text }, { A: '-Da=1', DIR: '/conf' });
const flagsOf = (text: string) => read(text).environment.A?.replaceAll(UNKNOWN, '?');

test.each([
  ['#!/bin/sh\n# A=no\nexport A="$A -Db=$DIR/x" # A=no', '-Da=1 -Db=/conf/x'],
  ['A="-Db=1 \\\r\n  -Dc=2\n-Dd=#3"\r\n', '-Db=1   -Dc=2\n-Dd=#3'],
  ['A=\'-Db=$DIR\'; A+=" -Dc=\\$\\"x"', '-Db=$DIR -Dc=$"x'],
  [`B=x\\ y C=z\nA=\${B}$C\${NONE:-d}\${DIR:-e}$NONE`, 'x yzd/conf'],
  ['A="-Db=$(cat "/a b") -Dc=`id -u` -Dd=1"', '-Db=? -Dc=? -Dd=1'],
  ['if [ -f x ]; then\n  A="$A -Db=1"\nfi\nA="$A -Dc=1"', '-Da=1 -Db=1? -Dc=1'],
  ['[ -f x ] &&\n export A="$A -Db=1"\nA="$A -Dc=1"', '-Da=1 -Db=1? -Dc=1'],
  ['if x; then DIR=/other; fi; A=-Db=$DIR/x', '-Db=?/x'],
  ['if x; then A="$EXTRA $(y) $A -Db=1"; fi', '-Da=1 ?? -Db=1?'],
  ['f() {\n A="$A -Db=1"\n}\necho if\nA="$A -Dc=1"', '-Da=1 -Db=1? -Dc=1'],
])('%j', (text, flags) => expect(flagsOf(text)).toBe(flags));

test('warns about a sourced script', () => {
  expect(read('. /etc/default/zookeeper').warnings).toEqual([
    expect.stringContaining('java.env sources another script'),
  ]);
});

test('limits the length of a value', () => {
  expect(() => read('A=$A$A\n'.repeat(40))).toThrow('java.env: A is longer than 1 MiB');
});

test('a quoted value is read back unchanged, and no input throws', () => {
  const pieces = fc.constantFrom(...'"\'`\\$(){};#=\n Ax', 'A=', 'if ', 'fi', '&&', '-D');
  fc.assert(
    fc.property(fc.array(pieces, { maxLength: 40 }), (parts) => {
      const text = parts.join('');
      read(text);
      fc.pre(!text.includes('\\\n'));
      expect(flagsOf(`A='${text.replaceAll("'", "'\\''")}'`)).toBe(text);
      expect(flagsOf(`A="${text.replace(/["\\$`]/g, '\\$&')}"`)).toBe(text);
    }),
  );
});
