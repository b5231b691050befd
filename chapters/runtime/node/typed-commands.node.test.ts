import { Command } from 'commander';
import { afterEach, expect, test, vi } from 'vitest';
import { rejectSwallowedFlags, rejoinProperties } from '#runtime/node/typed-commands.node.js';

afterEach(() => vi.unstubAllEnvs());

function check(name: string, value: string, event = 'demo'): void {
  vi.stubEnv('npm_lifecycle_event', event);
  vi.stubEnv(`npm_config_${name}`, value);
  const command = new Command().option('--keep-going').option('--no-open').option('--timeout <ms>');
  command.exitOverride().configureOutput({ writeErr: () => {} });
  rejectSwallowedFlags(command, 'demo write', ['-DclientPort', '-Dautopurge.purgeInterval']);
}

test.each([
  ['keep_going', 'true', '--keep-going'],
  ['open', '', '--no-open'],
  ['timeout', 'true', '--timeout'],
  ['dclientport', '2182', '-DclientPort'],
  ['dautopurge', 'true', '-Dautopurge.purgeInterval'],
])('npm_config_%s=%s means that npm took %s', (name, value, flag) => {
  expect(() => check(name, value)).toThrow(new RegExp(`run demo write -- ${flag} [^]*npm\\.cmd`));
});

test("an .npmrc's timeout and another script's flags are accepted", () => {
  expect(() => check('timeout', '60000')).not.toThrow();
  expect(() => check('keep_going', 'true', 'other')).not.toThrow();
});

test.each([
  ['-Djute .maxbuffer=1 zoo.cfg', '-Djute.maxbuffer=1 zoo.cfg'],
  ['-DdataDir= ./data', '-DdataDir=./data'],
  ['-DdataDir=data ./zoo.cfg', '-DdataDir=data ./zoo.cfg'],
  ['-Dflag ./zoo.cfg', '-Dflag ./zoo.cfg'],
  ['-DclientPort= ./zoo.cfg', '-DclientPort= ./zoo.cfg'],
])('the arguments %s become %s', (args, expected) => {
  expect(rejoinProperties(args.split(' '))).toEqual(expected.split(' '));
});
