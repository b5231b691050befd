import { expect, test } from 'vitest';
import { formatPerms } from '#06-network-protocol/znode/acls.js';
import { formatJavaDate } from '#26-monitoring/four-letter-words/text-format.js';
import { parseAcl } from '#commands/shell/acl-parser.js';
import { parseArgs, tokenize } from '#commands/shell/command-line.js';
import { escapeControlCharacters } from '#runtime/printable.js';

test('a line is tokenized as in Apache’s shell', () => {
  expect(tokenize('  create /a  "two words" \'and "more"\' {"a":1} x"y ""').words).toEqual([
    'create',
    '/a',
    'two words',
    'and "more"',
    '{"a":1}',
    'x"y',
    '',
  ]);
  expect(tokenize('   ').words).toEqual([]);
});

test('options can appear anywhere, be combined, and take values', () => {
  const read = (line: string) => {
    const { flags, args } = parseArgs(tokenize(line).words, 's e w v: add:');
    return [Object.fromEntries(flags), args];
  };
  expect(read('/a -s x -v 3')).toEqual([{ s: '', v: '3' }, ['/a', 'x']]);
  expect(read('-se -v=4 --add server.1=a /a')).toEqual([{ s: '', e: '', v: '4', add: 'server.1=a' }, ['/a']]);
  expect(read('/a -5 -- -s')).toEqual([{}, ['/a', '-5', '-s']]);
  expect(() => read('-x /a')).toThrow('Unknown option -x.');
  expect(() => read('-sx /a')).toThrow('Unknown option -sx.');
  expect(() => read('/a -v')).toThrow('Option -v requires a value.');
});

test('ACL entries may have colons in the ID, and invalid entries are rejected', () => {
  expect(parseAcl('digest:ann:aGFzaA==:rw,ip:::1:a')).toEqual([
    { perms: 3, id: { scheme: 'digest', id: 'ann:aGFzaA==' } },
    { perms: 16, id: { scheme: 'ip', id: '::1' } },
  ]);
  expect(formatPerms(31)).toBe('cdrwa');
  for (const invalid of ['anyone', 'world:r', 'world:anyone:rx', 'world:anyone:r,x']) {
    expect(() => parseAcl(invalid)).toThrow('Invalid ACL entry');
  }
});

test('dates are formatted as in Java', () => {
  const timeMs = Date.UTC(2026, 11, 2, 23, 5, 7);
  expect(formatJavaDate(timeMs, 'UTC')).toBe('Wed Dec 02 23:05:07 UTC 2026');
  expect(formatJavaDate(timeMs, 'Europe/Berlin')).toBe('Thu Dec 03 00:05:07 CET 2026');
  expect(formatJavaDate(timeMs, 'America/New_York')).toBe('Wed Dec 02 18:05:07 EST 2026');
});

test('control characters in node data are escaped', () => {
  expect(escapeControlCharacters('a\tb\nc ü 漢')).toBe('a\tb\nc ü 漢');
  expect(escapeControlCharacters('\u001b]0;title\u0007 \u009b2J \r \u202e')).toBe(
    '\\u001b]0;title\\u0007 \\u009b2J \\u000d \\u202e',
  );
});

test('parses more words than a call can have arguments', () => {
  expect(parseArgs(tokenize(`--${' a'.repeat(150_000)}`).words, '').args.length).toBe(150_000);
});
