import { Readable } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type ControlCommands, serveCommands } from '#commands/server/test-mode/control-channel.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

const COMMANDS: ControlCommands = {
  ping: { run: async () => {} },
  echo: { argument: 'TEXT', run: async (text) => ({ text }) },
  hang: { argument: '[WHY]', run: () => new Promise<void>(() => {}) },
};

async function repliesTo(chunks: Iterable<string>): Promise<object[]> {
  const replies: object[] = [];
  await serveCommands(Readable.from(chunks), async (reply) => void replies.push(reply), COMMANDS, SILENT_LOG);
  return replies;
}

test('accepts split lines, CRLF, extra spaces and a last line without a newline', async () => {
  expect(await repliesTo(['pi', 'ng\r\n  echo \t a \nec', 'ho b'])).toEqual([
    { ok: true },
    { ok: true, text: 'a' },
    { ok: true, text: 'b' },
  ]);
});

test.each([
  ['', 'unknown command ""; the commands are ping, echo TEXT, hang [WHY]'],
  ['constructor', 'unknown command "constructor"; the commands are ping, echo TEXT, hang [WHY]'],
  ['ping 1', 'usage: ping'],
  ['echo', 'usage: echo TEXT'],
  ['hang a b', 'usage: hang [WHY]'],
])('replies to "%s" with an error, and continues', async (line, error) => {
  expect(await repliesTo([`${line}\nping\n`])).toEqual([{ ok: false, error }, { ok: true }]);
});

test('replies once to a line that is longer than any string can be', async () => {
  expect(await repliesTo([...Array<string>(1000).fill('x'.repeat(2 ** 20)), '\nping\n'])).toEqual([
    { ok: false, error: 'a command may have at most 1024 characters' },
    { ok: true },
  ]);
});

test('a command that hangs fails after a minute', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const replies = repliesTo(['hang\nping\n']);
  await vi.runAllTimersAsync();
  expect(await replies).toEqual([{ ok: false, error: 'the command did not finish within 60000 ms' }, { ok: true }]);
});
