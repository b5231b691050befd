/** Differential test: runs the same commands in Apache's zkCli and in our shell, and compares the output. */
import type { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { describeServers, describeWithPeers } from '#tests/harness/describe-servers.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { proves } from '#tests/harness/proves.js';
import { jvmOptions } from '#tests/peers/java.node.js';
import { apacheHas, javaBinary, peers } from '#tests/peers/peers.node.js';
import { runZkCli, runZkCliCommand } from '#tests/peers/zk-cli.node.js';
import { type RunResult, spawnManaged } from '#tests/processes/child-process.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';
import { programArguments, runZoowalk } from '#tests/processes/zoowalk-process.node.js';

const runOurs = (port: number, words: readonly string[], stdin = ''): Promise<RunResult> =>
  runZoowalk(['cli', '-server', `127.0.0.1:${port}`, ...words], { stdin });

const OPTIONS_SINCE_3_9 = [
  'get -x /zookeeper',
  'get -x /zk_test',
  'set -b /zk_test AAFiaW5hcnksIGFuZCBsb25nZXIgdGhhbiBhIHJvd/8=',
  'get -b /zk_test',
  'get -x /zk_test',
  'removewatches /zk_test -p',
  'removewatches /zk_test -r',
];

/** The commands in Apache's documentation, including their error cases. */
const SESSION = [
  'ls /',
  'create /zk_test my_data',
  'create /zk_test again',
  'create /a/b/c',
  'ls /',
  'get /zk_test',
  'get -s /zk_test',
  'stat /zk_test',
  'stat /nothing',
  'set /zk_test junk',
  'set -s /zk_test "more junk"',
  'set /zk_test 東京\u3000本社\u00a0\u2003\u2028\u2029\u0085\ufeff\ufffd\0.',
  'get /zk_test',
  'set -v 7 /zk_test x',
  'set /nothing x',
  'get /zk_test',
  ...(apacheHas('3.9.3') ? OPTIONS_SINCE_3_9 : []),
  'create -e /zk_test/e x',
  'create /zk_test/e/below',
  'create -s /zk_test/s- x',
  'create -s -e /zk_test/se- x',
  'create -c /zk_test/container',
  'create /zk_test/none',
  'get /zk_test/none',
  'ls -s /zk_test',
  'ls -R /zk_test',
  'create /zk_test/none/below',
  'ls -R /zk_test',
  'delete /zk_test/none/below',
  'delete /zk_test',
  'delete -v 7 /zk_test/none',
  'getAcl -s /zk_test',
  'setAcl -s /zk_test/none world:anyone:cdra',
  'set /zk_test/none x',
  'getAcl /zk_test/none',
  'setAcl -R /zk_test/s-0000000001 world:anyone:cdrwa',
  'getAllChildrenNumber /',
  'getEphemerals',
  'getEphemerals /zk_test/s',
  'sync /',
  'whoami',
  'addauth digest u:p',
  'whoami',
  'create /zk_test/digest x digest:u:p:r',
  'printwatches',
  'printwatches off',
  'printwatches',
  'printwatches on',
  'config',
  'reconfig -remove 1',
  'setquota -n 2 /zk_test',
  'setquota -b 7 /zk_test/none',
  'listquota /zk_test',
  'listquota /nothing',
  'delquota -n /zk_test',
  'listquota /zk_test',
  'delquota /zk_test',
  'delquota /zk_test',
  'deleteall /zk_test',
  'deleteall /zk_test',
  'ls /',
  'redo 0',
];

describeWithPeers([peers.zkCli], "Apache's shell and ours", () => {
  describeServers('with', (server) => {
    test('print the same output', async () => {
      const outputs: string[][] = [];
      const errors: string[][] = [];
      for (const run of [
        (port: number) => runZkCli({ port, properties: { 'file.encoding': 'UTF-8' } }, SESSION),
        (port: number) => runOurs(port, [], [...SESSION, 'quit', ''].join('\n')),
      ]) {
        await using running = await server.start();
        const { stdout, stderr, exitCode } = await run(running.port);
        expect(exitCode).toBe(0);
        outputs.push(linesOf(stdout));
        errors.push(linesOf(stderr));
      }
      expect(outputs[1]).toEqual(outputs[0]);
      // Our shell words its quota errors differently.
      const hasSameWording = (line: string): boolean => !line.includes(' quota');
      expect(errors[1]?.filter(hasSameWording)).toEqual(errors[0]?.filter(hasSameWording));
      proves(
        'CI-01',
        'CI-04',
        'CI-06',
        'CI-07',
        'CI-08',
        'CI-09',
        'CI-10',
        'CI-11',
        'CI-12',
        'CI-13',
        'CI-14',
        'CI-15',
      );
      proves('CI-16', 'CI-17', 'CI-18', 'CI-19', 'CI-21', 'CI-22', 'CI-23', 'CI-24', 'CI-25', 'CI-27');
    });

    test("differ on a version in ZooKeeper 3.4's syntax, which theirs ignores and ours refuses", async () => {
      await using running = await server.start();
      const { port } = running;
      const script = ['create /a', 'set /a new 7', 'setAcl /a world:anyone:ra 7', 'get /a', 'getAcl /a', 'delete /a 7'];
      const theirs = await runZkCli({ port }, script);
      expect([linesOf(theirs.stdout), theirs.exitCode]).toEqual([['new', "'world,'anyone", ': ra'], 0]);
      const ours = await runOurs(port, [], script.join('\n'));
      expect([linesOf(ours.stdout), ours.exitCode]).toEqual([['null', "'world,'anyone", ': cdrwa'], 1]);
    });

    test('change the remaining ACLs after a node that they cannot change', async () => {
      await using running = await server.start();
      await using client = await connect(`127.0.0.1:${running.port}`);
      for (const [root, run] of [
        ['/theirs', (words: string[]) => runZkCliCommand({ port: running.port }, ...words)],
        ['/ours', (words: string[]) => runOurs(running.port, words)],
      ] as const) {
        await client.create(`${root}/a`, '', { acl: READ_ACL_UNSAFE, createParents: true });
        await client.create(`${root}/b`);
        const { stdout, stderr } = await run(['setAcl', '-R', root, 'world:anyone:r']);
        expect(stdout + stderr).toContain(`${root}/a`);
        expect((await client.getACL(`${root}/b`)).acl).toEqual(READ_ACL_UNSAFE);
      }
    });

    test.skipIf(isWindows)('exit with 130 and delete nothing if deleteall is interrupted while it lists', async () => {
      await using running = await server.start();
      await using client = await connect(`127.0.0.1:${running.port}`);
      await client.ensurePath('/x/listed');
      for (const [program, ...args] of [
        [javaBinary, ...jvmOptions(), 'org.apache.zookeeper.ZooKeeperMain'],
        [process.execPath, ...programArguments(), 'cli'],
      ] as const) {
        const onData = (_: unknown, bytes: Buffer): void => {
          if (!bytes.includes('/x/listed')) return;
          proxy.block('toTarget');
          child.kill('SIGINT');
        };
        await using proxy = await TcpProxy.open(running.port, { createTap: () => ({ onData }) });
        const words = [...args, '-server', `127.0.0.1:${proxy.port}`, 'deleteall', '/x'];
        const child = spawnManaged(program, words, { stdio: 'ignore' });
        expect(await once(child, 'exit')).toEqual([130, null]);
        expect(await client.exists('/x/listed')).not.toBeNull();
      }
    });

    test('exit with the same codes', async () => {
      await using running = await server.start();
      const { port } = running;
      for (const command of [['ls', '/'], ['get', '/nothing'], ['ls'], ['nonsense'], ['create', '/x', 'two words']]) {
        const theirs = await runZkCliCommand({ port }, ...command);
        if (command[0] === 'create') await runZkCliCommand({ port }, 'delete', '/x');
        expect([command, (await runOurs(port, command)).exitCode]).toEqual([command, theirs.exitCode]);
      }
      // A single command prints only its result, so scripts have nothing to strip.
      expect((await runOurs(port, ['get', '/x'])).stdout).toBe('two words\n');
    });
  });
});

/** Splits output into lines, drops connection messages, and masks timestamps. */
const linesOf = (text: string): string[] =>
  text.split('\n').flatMap((line) => {
    const isConnectionMessage = /^(|Connecting to .*|WATCHER::|WatchedEvent .*|Welcome to .*|JLine support .*)$/.test(
      line,
    );
    return isConnectionMessage ? [] : [line.replace(/^([cm]time = ).*(\d{4})$/, '$1… $2')];
  });
