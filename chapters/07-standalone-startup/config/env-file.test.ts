import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readEnvFile } from '#07-standalone-startup/config/env-file.js';

const read = (text: string) => readEnvFile(text, { A: '-Da=1', DIR: '/conf' });
const flagsOf = (text: string) => read(text).error || read(text).variables.A;

test.each([
  ['#!/bin/sh\n# A=no\nexport A="$A -Db=$DIR/x" # A=no', '-Da=1 -Db=/conf/x'],
  ['A="-Db=1 \\\n  -Dc=2\n-Dd=#3"\nexport A\n', '-Db=1   -Dc=2\n-Dd=#3'],
  ['A=\'-Db=$DIR\'; A+=" -Dc=\\$\\"x"', '-Db=$DIR -Dc=$"x'],
  [`B=x\\ y C=z\nA=\${B}$C\${NONE:-d}\${DIR:-e}$NONE`, 'x yzd/conf'],
  ['# a comment \\\nA=1', '1'],
  ['export DIR=/other A=$DIR', '/conf'],
])('reads %j', (text, flags) => expect(flagsOf(text)).toBe(flags));

test.each([
  'export "A=1"',
  'for x in 1; do A=$x; done',
  'A="$(id)"',
  'A=`id`',
  '. other',
  'A=1 true',
  'A=(1)',
  'A="1',
  'A=~/x',
  "A=$'x'",
  'unset A',
])('stops at %j', (line) => {
  const error = expect.stringContaining('line 2 is not a plain assignment');
  expect(read(`B=1\n${line}\nB=2`)).toMatchObject({ variables: { B: '1' }, error });
});

test('limits the length of a value', () => {
  expect(read('A=$A$A\n'.repeat(40)).error).toContain('line 18');
});

test('a quoted value is read back unchanged', async () => {
  const unit = fc.constantFrom(...'"\'`\\$(){};#=\n Ax');
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 40 }), (text) => {
      expect(flagsOf(`A='${text.replaceAll("'", "'\\''")}'`)).toBe(text);
      expect(flagsOf(`A="${text.replace(/["\\$`]/g, '\\$&')}"`)).toBe(text);
    }),
  );
});
