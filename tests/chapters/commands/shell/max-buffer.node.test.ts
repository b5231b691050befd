/** Tests `jute.maxbuffer` in the shell: its sources, and a directory whose listing exceeds the default. */
import { expect, test } from 'vitest';
import { parsePropertyOptions } from '#07-standalone-startup/config/jvm-flags.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { readClientConfiguration } from '#commands/shell/client-configuration.node.js';
import { describeServers } from '#tests/harness/describe-servers.js';
import { testDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';
import { runZoowalk } from '#tests/processes/zoowalk-process.node.js';

function writeConfiguration(text: string): string {
  const dir = testDirectory();
  return writeFileIn(dir, 'client.cfg', text);
}

const read = (path: string | null, args: readonly string[], environment: Record<string, string>) =>
  readClientConfiguration(path, parsePropertyOptions(args), environment);

test('an option overrides the file, which overrides JVMFLAGS, which overrides CLIENT_JVMFLAGS', () => {
  const path = writeConfiguration('jute.maxbuffer = 0x30\n');
  const client = { CLIENT_JVMFLAGS: '-Xmx256m -Djute.maxbuffer=5\t-Djute.maxbuffer=10' };
  const both = { ...client, JVMFLAGS: '-Djute.maxbuffer=20' };
  expect(read(path, ['-Djute.maxbuffer=40'], both).maxFrameBytes).toBe(40);
  expect(read(path, [], both).maxFrameBytes).toBe(0x30);
  expect(read(null, [], both).maxFrameBytes).toBe(20);
  expect(read(null, [], { ...client, JVMFLAGS: '-Xmx1g' })).toEqual({ maxFrameBytes: 10, tls: false });
  expect(read(null, [], {})).toEqual({ tls: false });
});

test.each(['4M', '', '0', '2147483648'])('rejects the value "%s" and names its source', (value) => {
  expect(() => read(null, [], { JVMFLAGS: `-Djute.maxbuffer=${value}` })).toThrow(
    `jute.maxbuffer from JVMFLAGS is "${value}", but must be an integer from 1 to 2147483647`,
  );
});

describeServers('a directory with 1.2 MB of names', (server) => {
  test('can be listed and deleted with the limit that the error suggests', async () => {
    await using running = await server.start({ config: { forceSync: 'no' } });
    const address = `127.0.0.1:${running.port}`;
    await using client = await connect(address);
    await client.ensurePath('/app/big');
    await Promise.all(Array.from({ length: 600 }, (_, i) => client.create(`/app/big/${`${i}`.padEnd(2000, 'x')}`)));
    const shell = (args: readonly string[], env = {}) => runZoowalk(['cli', '-server', address, ...args], { env });

    const option = '-Djute.maxbuffer=3145728';
    const failures = await Promise.all(
      ['ls /app/big', 'ls -R /app', 'deleteall /app'].map((line) => shell(line.split(' '))),
    );
    for (const { exitCode, stderr } of failures) {
      expect(stderr).toMatch(/KeeperErrorCode = ConnectionLoss for \/app\/big: the reply is 1202\d{3} bytes/);
      expect(stderr).toContain(`accepts at most 1048575; start the shell with ${option} before the command\n`);
      expect(exitCode).toBe(1);
    }
    const ls = ['--json', 'ls', '/app/big'];
    for (const { stdout } of await Promise.all([
      shell(ls, { CLIENT_JVMFLAGS: option }),
      shell(['-client-configuration', writeConfiguration(option.slice(2)), ...ls]),
    ])) {
      expect(JSON.parse(stdout)).toHaveLength(600);
    }
    expect(await shell([option, 'deleteall', '/app'])).toMatchObject({ exitCode: 0, stderr: '' });
    expect(await client.exists('/app')).toBeNull();
  });
});
