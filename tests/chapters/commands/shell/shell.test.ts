/** Tests of the shell features that go beyond Apache's shell, run in process. */
import type { Buffer } from 'node:buffer';
import { readFileSync, writeFileSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { childPath } from '#06-network-protocol/znode/paths.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { type RunningServer, startServer } from '#commands/server/start-server.node.js';
import { formatAclEntry, parseAclEntry } from '#commands/shell/acl-parser.js';
import { Shell } from '#commands/shell/shell.js';
import { proves } from '#tests/harness/proves.js';
import { enterDirectory } from '#tests/harness/temp-directories.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

let server: RunningServer;
let nodeCount = 0;
const [stdout, stderr]: [string[], string[]] = [[], []];

beforeAll(async () => {
  server = await startServer({ port: 0 });
});
afterAll(() => server.close());
beforeEach(() => {
  enterDirectory();
  for (const lines of [stdout, stderr]) lines.length = 0;
});

async function open({ json = false, printWatches = false } = {}): Promise<Shell> {
  const shell = new Shell({
    json,
    printWatches,
    version: 'of the test',
    connect: (host, watcher) => connect(host, { watcher }),
    print: (line) => stdout.push(...line.split('\n')),
    printStderr: (line) => stderr.push(line),
    files: {
      read: (path) => readFile(path, 'utf8'),
      write: writeFile,
    },
  });
  await shell.connect(`${server.host}:${server.port}`);
  onTestFinished(() => shell.close());
  return shell;
}

/** Executes the lines and returns their standard output. */
async function execute(shell: Shell, ...lines: string[]): Promise<string[]> {
  stdout.length = 0;
  for (const line of lines) await shell.executeLine(line);
  return [...stdout];
}

/** Reconnects the shell, and calls `act` just before the first request that contains `text` reaches the server. */
async function beforeRequest(shell: Shell, text: string, act: (proxy: TcpProxy) => void): Promise<void> {
  let hasActed = false;
  const onData = (direction: string, bytes: Buffer): void => {
    if (hasActed || direction !== 'toTarget' || !bytes.includes(text)) return;
    hasActed = true;
    act(proxy);
  };
  const proxy = await TcpProxy.open(server.port, { createTap: () => ({ onData }) });
  onTestFinished(async () => {
    await shell.close();
    await proxy[Symbol.asyncDispose]();
  });
  await shell.connect(`127.0.0.1:${proxy.port}`);
  stderr.length = 0;
}

test('tree prints a subtree and marks unreadable nodes', async () => {
  const shell = await open();
  await execute(
    shell,
    'create /t root',
    'create /t/a',
    'create /t/a/x "two\nlines"',
    'create /t/b',
    'create /t/c "" world:anyone:c',
  );
  expect(await execute(shell, 'tree /t')).toEqual([
    '/t  root',
    '├─ a',
    '│  └─ x  two lines',
    '├─ b',
    '└─ c  (no read permission)',
  ]);
  expect([stderr.at(-1), shell.exitCode]).toEqual(['Skipped 1 node.', 1]);
  await execute(shell, 'tree /nothing');
  expect(stderr.at(-1)).toBe('Node does not exist: /nothing');
  expect(shell.exitCode).toBe(1);
});

test('a subtree can be exported and then imported at another path', async () => {
  const shell = await open();
  const file = 'payout.jsonl';
  await execute(shell, 'create /payout batch=7', 'create /payout/config', 'create -e /payout/leader w1');
  await execute(
    shell,
    'set -b /payout/config /w==',
    'create /payout/closed x world:anyone:cdr',
    `export /payout ${file}`,
  );
  expect(stderr.at(-1)).toBe(`Exported 3 nodes to ${file}`);
  expect(readFileSync(file, 'utf8').split('\n')).toEqual([
    '{"path":"/payout","data":"batch=7"}',
    '{"path":"/payout/closed","data":"x","acl":["world:anyone:cdr"]}',
    '{"path":"/payout/config","data":{"base64":"/w=="}}',
    '',
  ]);
  await execute(shell, `import ${file} /old/payout`);
  expect(await execute(shell, 'get /old/payout', 'get -b /old/payout/config', 'getAcl /old/payout/closed')).toEqual([
    'batch=7',
    '/w==',
    "'world,'anyone",
    ': cdr',
  ]);
  await execute(shell, `import ${file} /old/payout`);
  expect(stderr.at(-1)).toContain('/old/payout already exists');
  await execute(shell, 'set /payout batch=8', `import -f ${file}`);
  expect(await execute(shell, 'get /payout')).toEqual(['batch=7']);
  writeFileSync(file, '{"path":"/a","data":"x"}\nnonsense\n');
  await execute(shell, `import ${file}`);
  expect(stderr.at(-1)).toContain(`${file}, line 2 is not a valid node`);
  expect(await execute(shell, 'stat /a')).toEqual([]);
});

test('a failed export keeps the old file, and an import without -f keeps existing data', async () => {
  const shell = await open();
  const file = 'all.jsonl';
  await execute(shell, 'create /all', `connect ${server.connectString}/all`, 'create /a old', `export / ${file}`);
  await execute(shell, `export /typo ${file}`, 'set /a new', `import ${file}`);
  expect(stderr.at(-1)).toContain('/a already exists');
  expect(await execute(shell, 'get /a', `import -f ${file}`, 'get /a')).toEqual(['new', 'old']);
});

test.each([
  ['nobody', ''],
  ['ann', 'addauth digest ann:secret'],
])('%s can import children under a node whose ACL forbids creates', async (name, authCommand) => {
  const shell = await open();
  const [file, reexportFile] = [`${name}.jsonl`, `${name}-again.jsonl`];
  const text = `{"path":"/${name}","data":"","acl":["world:anyone:r"]}\n{"path":"/${name}/a","data":"x"}\n`;
  writeFileSync(file, text);
  await execute(shell, authCommand, `import ${file}`, `export /${name} ${reexportFile}`);
  expect(readFileSync(reexportFile, 'utf8')).toBe(text);
});

test.each([
  ['/hidden x world:anyone:r,digest:ann:hash=:cdrwa', '/hidden: the password hash is masked'],
  ['/fleeting -e', '/fleeting is ephemeral'],
])('export keeps the old file rather than write one that import rejects, after create %s', async (node, error) => {
  const shell = await open();
  writeFileSync('good.jsonl', 'good');
  await execute(shell, `create ${node}`, `export ${node.split(' ')[0]} good.jsonl`);
  expect([stderr[1], shell.exitCode]).toEqual([expect.stringContaining(error), 1]);
  expect(readFileSync('good.jsonl', 'utf8')).toBe('good');
});

test.each([
  ['its parent is missing for a moment', 'getData', ['deleteall /moving'], ['create /moving', 'create /moving/a']],
  ['its ACL changes after its data was read', 'getACL', ['setAcl /moving world:anyone:cdrw'], []],
  ['it is replaced after its data was read', 'getACL', ['deleteall /moving', 'create /moving'], []],
] as const)('export fails for a node if %s', async (_, method, before, after) => {
  const [shell, other] = [await open(), await open()];
  await shell.close();
  await using client = await connect(server.connectString);
  shell.attach(server.connectString, client);
  await execute(other, 'deleteall /moving', 'create /moving', 'create /moving/a');
  const read = client[method].bind(client);
  vi.spyOn(client, method).mockImplementationOnce(async (path: string): Promise<never> => {
    await client.sync('/');
    await execute(other, ...before);
    return (await read(path).finally(() => execute(other, ...after))) as never;
  });
  // Hold back the rest of the export until the other client has finished.
  if (method === 'getData') vi.spyOn(client, 'getACL').mockImplementationOnce(() => new Promise(() => {}));
  await execute(shell, 'export /moving moving.jsonl');
  expect(stderr.slice(-2)).toEqual([expect.stringContaining('changed during'), 'moving.jsonl was not written.']);
});

test('an ACL with commas, colons or no permissions survives an export', () => {
  for (const entry of [
    { perms: 1, id: { scheme: 'x509', id: 'CN=a:b,O=c:r' } },
    { perms: 0, id: { scheme: 'ip', id: '::1' } },
  ])
    expect(parseAclEntry(formatAclEntry(entry))).toEqual(entry);
});

const secretFile = (path: string, acl: string): string =>
  `{"path":"${path}","data":"secret","acl":["${acl}"]}\n{"path":"${childPath(path, 'a')}","data":""}\n`;

test.each([
  ['world:anyone:cdrwa', 'ip:127.0.0.1:cdrwa', 'Restrict it with setAcl'],
  ['ip:127.0.0.1:cdrwa', 'ip:127.0.0.1:crw', 'Restrict it with setAcl'],
  ['ip:127.0.0.1:crw,ip:10.0.0.1:r', 'ip:127.0.0.1:cdrwa', 'Restrict it with setAcl'],
  ['world:anyone:crw,digest:eve:hash=:d', 'world:anyone:crw', 'masked password hashes'],
  ['ip:127.0.0.1:crw', 'ip:127.0.0.1:crw', null],
  ['ip:127.0.0.1:crw', 'ip:127.0.0.1:cdrwa', null],
  ['ip:127.0.0.1:crw', 'world:anyone:crwa', null],
])('import -f into a node with %s from a file with %s reports %s', async (existing, acl, error) => {
  const shell = await open();
  const path = `/guarded${nodeCount++}`;
  await shell.connect(`127.0.0.1:${server.port}`);
  writeFileSync('secret.jsonl', secretFile(path, acl));
  const oldAcl = await execute(shell, `create ${path} old ${existing}`, `getAcl ${path}`);
  await execute(shell, 'import -f secret.jsonl');
  expect([stderr[1], shell.exitCode]).toEqual([expect.stringContaining(error ?? 'Imported 2 nodes'), error ? 1 : 0]);
  expect(await execute(shell, `get ${path}`, `ls ${path}`)).toEqual(error ? ['old', '[]'] : ['secret', '[a]']);
  expect(await execute(shell, `getAcl ${path}`)).toEqual(oldAcl);
});

test.each(['import', 'import -f'])('%s writes no protected data to an open root', async (command) => {
  const shell = await open();
  const root = `/open${nodeCount++}`;
  writeFileSync('secret.jsonl', secretFile('/', 'ip:10.0.0.1:r'));
  await execute(shell, `create ${root}`, `connect ${server.connectString}${root}`, `${command} secret.jsonl`);
  expect([stderr[1], shell.exitCode]).toEqual([expect.stringContaining('/ and its descendants were not imported'), 1]);
  expect(await execute(shell, 'get /', 'ls /')).toEqual(['null', '[]']);
});

test('an import that loses its connection names the temporary ACL entry, which no other client can use', async () => {
  const [shell, other] = [await open(), await open()];
  writeFileSync('secret.jsonl', secretFile('/cut', 'ip:10.0.0.1:r'));
  // The length of the ACL follows the path.
  await beforeRequest(shell, '/cut\0\0\0\x01', (proxy) => proxy.closeConnections());
  await execute(shell, 'import secret.jsonl');
  expect([stderr[0], shell.exitCode]).toEqual([expect.stringContaining("/cut may keep the importer's ACL entry"), 1]);
  expect((await execute(shell, 'whoami')).join()).not.toContain('digest');
  await execute(other, 'setAcl /cut world:anyone:r');
  expect(stderr.at(-1)).toBe('Insufficient permission : /cut');
});

test("an anonymous import does not give a file's auth entry to its own random password", async () => {
  const shell = await open();
  writeFileSync('secret.jsonl', secretFile('/unowned', 'auth::cdrwa'));
  await execute(shell, 'import secret.jsonl');
  expect([stderr, shell.exitCode]).toEqual([['Acl is not valid : /unowned'], 1]);
});

test('import refuses masked password hashes, and warns about lost sequence counters', async () => {
  const shell = await open();
  const file = 'lacking.jsonl';
  writeFileSync(file, '{"path":"/locked","data":"","acl":["digest:ann:x:cdrwa"]}');
  await execute(shell, `import ${file}`);
  expect(stderr.at(-1)).toContain('line 1: the password hash is masked');
  await execute(shell, 'create /jobs', 'create -s /jobs/j-', 'create -s /jobs/j-', 'delete /jobs/j-0000000000');
  await execute(shell, `export /jobs ${file}`, `import ${file} /jobs2`);
  expect(stderr.at(-2)).toContain('The sequence counter of /jobs2 was not preserved');
});

test.each(['{"path":"/else/a","data":""}', '{"path":"/w2/a","data":"","acl":7}', '{"path":"/w2//a","data":""}'])(
  'nothing is imported from a file that contains %s',
  async (line) => {
    const shell = await open();
    const file = 'wrong.jsonl';
    writeFileSync(file, `{"path":"/w2","data":""}\n${line}\n`);
    expect(await execute(shell, `import ${file}`, 'ls /w2')).toEqual([]);
    expect(stderr[0]).toContain(`${file}, line 2`);
  },
);

test.each([
  ['deleteall /stop', '/stop/a', 'Interrupted. Deleted 0 nodes.'],
  ['setAcl -R /stop world:anyone:cdrwa', 'anyone', 'Interrupted. Changed the ACL of 1 node.'],
  ['import FILE /stop-copy', '/stop-copy/a', 'Interrupted. Imported 2 nodes.'],
  ['export /stop FILE', '/stop/a', 'Interrupted.'],
  ['ls -R /stop', '/stop/a', 'Interrupted.'],
  ['tree /stop', '/stop/a', 'Interrupted.'],
  ['setquota -n 9 /stop', '/stop', 'Interrupted.'],
  ['set /stop x', '/stop', 'Interrupted, but the command had finished.'],
])('%s stops when it is interrupted, and reports its changes', async (line, request, report) => {
  const shell = await open();
  const file = 'stop.jsonl';
  await execute(shell, 'create /stop', 'create /stop/a', 'create /stop/a/b', `export /stop ${file}`);
  await beforeRequest(shell, request, () => shell.interrupt());
  await execute(shell, line.replace('FILE', file));
  expect([stderr, shell.exitCode]).toEqual([[report], 130]);
  expect(await execute(shell, 'ls /stop/a', 'ls /stop-copy/a/b', 'ls /zookeeper/quota')).toEqual(['[b]', '[]']);
});

test.each(['ls -R', 'tree'])('%s ends when the output is closed, and succeeds', async (command) => {
  const shell = await open();
  await execute(shell, 'create /head', 'create /head/a', 'create /head/a/unseen');
  await beforeRequest(shell, '/head/a', () => shell.closeOutput());
  expect((await execute(shell, `${command} /head`)).join()).not.toContain('unseen');
  expect([stderr, shell.exitCode]).toEqual([[], 0]);
});

test('a closed output does not end a recursive write', async () => {
  const shell = await open();
  const file = 'unread.jsonl';
  await execute(shell, 'create /unread', 'create /unread/a', 'create /unread/a/b');
  await beforeRequest(shell, '/unread/a', () => shell.closeOutput());
  await execute(shell, `export /unread ${file}`, 'deleteall /unread', `import ${file}`);
  await execute(shell, 'setAcl -R /unread world:anyone:r');
  expect(await execute(shell, 'getAcl /unread/a/b')).toContain(': r');
  expect(stderr).toEqual([`Exported 3 nodes to ${file}`, 'Imported 3 nodes to /unread']);
});

test('setAcl -R continues after a node that another client deletes', async () => {
  const [shell, other] = [await open(), await open()];
  await execute(other, 'create /race', 'create -e /race/a', 'create /race/b');
  // The length of the ACL follows the path.
  await beforeRequest(shell, '/race/a\0\0\0\x01', (proxy) => {
    proxy.block('toTarget');
    void other.close().then(() => proxy.heal());
  });
  await execute(shell, 'setAcl -R /race world:anyone:r');
  expect(stderr).toEqual(['Node does not exist: /race/a', 'Changed the ACL of 2 nodes. Skipped 1 node.']);
});

test('deleteall also deletes a node that another client creates after the listing', async () => {
  const [shell, other] = [await open(), await open()];
  await execute(shell, 'create /busy', 'create /busy/a');
  await beforeRequest(shell, '/busy/a', (proxy) => {
    proxy.block('toTarget');
    void other.executeLine('create /busy/late').then(() => proxy.heal());
  });
  await execute(shell, 'deleteall /busy', 'stat /busy');
  expect(stderr).toEqual(['Created /busy/late', 'Node does not exist: /busy']);
});

const denied = (...paths: string[]): string[] => paths.map((path) => `Insufficient permission : ${path}`);

test.each([
  ['ls -R /', [...denied('/b', '/c'), 'Skipped 2 nodes.']],
  ['tree /c', [...denied('/c'), 'Skipped 1 node.']],
  ['export / FILE', [...denied('/b', '/c'), 'FILE was not written.']],
  ['setAcl -R / world:anyone:r', [...denied('/a', '/c'), 'Changed the ACL of 7 nodes. Skipped 2 nodes.']],
  ['deleteall /', denied('/b', '/c')],
  ['deleteall /d', [...denied('/d/x'), 'Node not empty: /d', 'Deleted 1 node. Skipped 2 nodes.']],
  ['import -f FILE', [...denied('/a', '/a/x'), 'Imported 1 node. Skipped 2 nodes.']],
])('%s below a chroot names each node that it skips, and fails', async (line, errors) => {
  const shell = await open();
  const [file, root] = ['skip.jsonl', `/skip-${line.split(' ')[0]}`];
  writeFileSync(file, ['/', '/a', '/a/x', '/zookeeper'].map((path) => `{"path":"${path}","data":""}\n`).join(''));
  await execute(shell, `create ${root}`, `connect ${server.connectString}${root}`, 'create /a x world:anyone:r');
  await execute(shell, 'create /b', 'create /b/x', 'setAcl /b world:anyone:a', 'create /c x world:anyone:c');
  await execute(shell, 'create /d', 'create /d/x', 'create /d/x/y', 'setAcl /d world:anyone:ra', 'create /zookeeper');
  stderr.length = 0;
  await execute(shell, line.replace('FILE', file));
  expect([stderr.map((each) => each.replace(file, 'FILE')), shell.exitCode]).toEqual([errors, 1]);
});

test("a copy between chroots includes the root's data and a node named zookeeper", async () => {
  const shell = await open();
  const file = 'chroot.jsonl';
  await execute(shell, 'create /from top', 'create /from/zookeeper z', 'create /empty', 'create /used mine');
  await execute(shell, `connect ${server.connectString}/from`, `export / ${file}`, 'setquota -n 5 /zookeeper');
  expect([stderr.at(-1), shell.exitCode]).toEqual([expect.stringContaining('is outside the chroot /from'), 1]);
  for (const line of ['listquota /zookeeper', 'delquota /zookeeper']) {
    stderr.length = 0;
    await execute(shell, line);
    expect([stderr, shell.exitCode]).toEqual([[expect.stringContaining('outside the chroot')], 1]);
  }
  for (const [chroot, expected] of [
    ['/empty', ['top', 'z']],
    ['/missing/too', ['top', 'z']],
    ['/used', ['mine']],
  ] as const) {
    await execute(shell, `connect ${server.connectString}${chroot}`, `import ${file}`);
    expect(await execute(shell, 'get /', 'get /zookeeper')).toEqual(expected);
  }
  expect(stderr.at(-2)).toBe('/ has other data. Use -f to overwrite it.');
});

test.each([
  ['set /v two words', 'Too many arguments'],
  ['set /v room 101 east', 'Too many arguments'],
  ['set /v room 101', 'in "quotes", and join a list with commas. Pass a version with -v.'],
  ['set /v room 101 #comment', 'Too many arguments'],
  ['set /v new ""', 'Too many arguments'],
  ['set /v new 7 # a stale version', 'Too many arguments'],
  ['set /v # comment', 'path data'],
  ['delete /v 7', 'Pass a version with -v.'],
  ['deleteall /v old', 'with commas. Usage: deleteall'],
  ['setAcl /v world:anyone:a 7', 'Too many arguments'],
  ['setquota -n 5 /v x', 'Too many arguments'],
  ['delquota /v x', 'Too many arguments'],
  ['export /v my file', 'Too many arguments'],
  ['import -f value.jsonl /v x', 'Too many arguments'],
  ['import -f value.jsonl ""', 'not a valid znode path'],
  ['create /v/a two words', 'not an ACL. Put a value or path with spaces in "quotes"'],
  ['create /v/a #', 'could be data or a comment'],
  ['create /v/a # -e', 'could be data or a comment'],
  ['create /v/a # ip:10.0.0.1:r', 'could be data or a comment'],
  ['create /v/a "-e"', 'Put -- before a value'],
  ['set -v 7 /v new -v -1', 'Option -v has two values'],
  ['reconfig -remove 3 -remove 4', 'Option -remove has two values'],
  ['reconfig -file value.jsonl', 'value.jsonl, line 1 must set server.N'],
  ['removewatches -c -d /v', 'only one of'],
  ['printwatches typo', 'printwatches on|off'],
  ['redo 0 1', 'redo cmdno'],
  ['set /v "new', 'Unmatched quote'],
  ['set /v "x"y', 'Unmatched quote'],
  ["set /v 'it''s'", 'Unmatched quote'],
  ['set /v "{"a":1}"', 'Unmatched quote'],
  ['set /v {"a":"x # y"}', 'Unmatched quote'],
  ['set /v\u3000new', 'non-ASCII space'],
  ['set \u00a0/v new', 'non-ASCII space'],
  ['set /v "new"\u00a0', 'non-ASCII space'],
  ['set -b /v bmV3%', 'not valid base64'],
  ['set -b /v aGl=', 'not valid base64'],
  ['export /v caf\udcff', 'not valid UTF-8'],
  ['setAcl /v world:anyone:a ip:::1:r', 'Too many arguments'],
  ['create /v/a x world:anyone:a ip:::1:r', 'Too many arguments'],
  ['reconfig -remove 3 4', 'Too many arguments'],
  ['reconfig -members server.1=a:1:2 server.2=b:1:2', 'Too many arguments'],
  ['set /v x -s=false', 'Unknown option'],
  ['set /v \ud800', 'not valid UTF-8'],
  ['create /v/a \ud800', 'not valid UTF-8'],
  ['create /v/\ud800', 'not valid UTF-8'],
  ['setAcl /v digest:\ud800:h:r', 'not valid UTF-8'],
  ['set -b /v "hello world"', 'not valid base64'],
  ['set -b /v !!!', 'not valid base64'],
  ['set -b /v aGk=aGk=', 'not valid base64'],
  ['setquota -b 9223372036854775807 /v', 'too large'],
  ['setquota -b 10000000000000000000 /v', 'too large'],
  ['"\\ud800"', 'not valid UTF-8'],
  ['{"base64":"a"}', 'not valid base64'],
])('%s is refused before anything changes', async (input, error) => {
  const shell = await open();
  const file = 'value.jsonl';
  writeFileSync(file, `{"path":"/v","data":"new"}\n{"path":"/v/a","data":${input}}\n`);
  await execute(shell, 'deleteall /v', 'create /v old', /^\w/.test(input) ? input : `import -f ${file}`);
  expect([stderr.at(-1), shell.exitCode]).toEqual([expect.stringContaining(error), 1]);
  expect(await execute(shell, 'get /v', 'ls /v')).toEqual(['old', '[]']);
});

test.each(['ann:two words', 'ann:two -words', '"ann:two words', 'ann:words\udcff'])(
  'addauth digest %s is refused without repeating the password',
  async (auth) => {
    const shell = await open();
    await execute(shell, `addauth digest ${auth}`);
    expect([stderr, shell.exitCode]).toEqual([[expect.not.stringMatching(/ann:|words/)], 1]);
    expect((await execute(shell, 'whoami')).join()).not.toContain('digest');
  },
);

test('after connect with a surplus word, no command runs on the previous server', async () => {
  const shell = await open();
  await execute(shell, `connect ${server.connectString} /chroot`, 'create /misplaced');
  expect(stderr).toEqual([expect.stringContaining('Too many arguments'), 'Not connected']);
});

test.each([
  ['set @ new # comment', 'get @', 'new'],
  ['set @ new #', 'get @', 'new'],
  ['set @ new #not -v 3', 'get @', 'new'],
  ['set @ -- -new #comment', 'get @', '-new'],
  ["set @ new # it's 'not \"closed", 'get @', 'new'],
  ['set @ new # not -v 3', 'get @', 'new'],
  ['set @ new # caf\udcff', 'get @', 'new'],
  ['set -v 0 @ new -v 0', 'get @', 'new'],
  ['\u3000set @ "new"', 'get @', 'new'],
  ['set @ #1', 'get @', '#1'],
  ['set @ "#"', 'get @', '#'],
  ['set @ "a # b" # comment', 'get @', 'a # b'],
  ['set @ -- "-s"', 'get @', '-s'],
  ["set @ it's # comment", 'get @', "it's"],
  ['set @ \u3000a\u00a00', 'get @', '\u3000a\u00a00'],
  ['set -b @ bmV3==', 'get @', 'new'],
  ['set -b @ Pz8_Pj4-', 'get @', '???>>>'],
  ['create @/a # comment', 'get @/a', 'null'],
  ['create @/a x # ip:10.0.0.1:r', 'get @/a', 'x'],
  ['delete @ # not -v 3', 'stat @', undefined],
  ['setquota -b 10000000000000000 @', 'listquota @', expect.stringContaining('bytes=10000000000000000=')],
  ['get @ true caf\udcff', 'get @', 'old'],
  ['\u00a0', 'get @', 'old'],
  [' #delete @', 'get @', 'old'],
])('%j does what it says', async (line, check, expected) => {
  const shell = await open();
  const path = `/node${nodeCount++}`;
  await execute(shell, `create ${path} old`, line.replace('@', path));
  expect(shell.exitCode).toBe(0);
  const [output] = await execute(shell, check.replace('@', path), `delquota -- ${path}`);
  expect(output).toEqual(expected ?? `Quota does not exist for ${path}`);
});

test('a command that is not found because of a no-break space names the cause', async () => {
  const shell = await open();
  await execute(shell, 'ls\u00a0/');
  expect([stderr.at(-1), shell.exitCode]).toEqual([expect.stringContaining('non-ASCII space'), 127]);
});

test('a line with only a comment keeps the exit code of the last command', async () => {
  const shell = await open();
  await execute(shell, 'get /nothing', '# the end');
  expect([stderr, shell.exitCode]).toEqual([['Node does not exist: /nothing'], 1]);
});

test('get prints binary data only in a form that preserves it', async () => {
  const shell = await open();
  expect(await execute(shell, 'create /binary', 'set -b /binary /w==', 'get /binary')).toEqual([]);
  expect([stderr.at(-1), shell.exitCode]).toEqual([expect.stringContaining('Use -b for base64'), 1]);
  expect((await execute(await open({ json: true }), 'get /binary')).join()).toContain('{"base64":"/w=="}');
});

test('reconfig -file sends the groups and weights too', async () => {
  const shell = await open();
  writeFileSync('members.cfg', '# Two sites\r\nserver.1=a:1:2\r\n\r\ngroup.1=1\r\nweight.1=2\r\nversion=100\r\n');
  const onRequest = vi.fn();
  await beforeRequest(shell, 'server.1=a:1:2,group.1=1,weight.1=2', onRequest);
  await execute(shell, 'reconfig -file members.cfg');
  expect(onRequest).toHaveBeenCalled();
});

test('ls -R -w watches every node that it lists', async () => {
  const shell = await open({ printWatches: true });
  const output = await execute(shell, 'create /r', 'create /r/a', 'ls -R -w /r', 'create /r/a/x');
  const [, zxid] = /cZxid = (\w+)/.exec((await execute(shell, 'stat /r/a/x')).join()) ?? [];
  expect(output).toContain(`WatchedEvent state:SyncConnected type:NodeChildrenChanged path:/r/a zxid: ${Number(zxid)}`);
});

test('watch streams the changes in a subtree until it is interrupted', async () => {
  const [shell, other] = [await open(), await open()];
  await execute(other, 'create /w 1');
  const watching = shell.executeLine('watch /w');
  await vi.waitFor(() => expect(stdout.join()).toContain('Watching /w'), { timeout: HANG_TIMEOUT_MS });
  await other.executeLine('create /w/x 2');
  await other.executeLine('set /w/x 3');
  await other.executeLine('delete /w/x');
  await vi.waitFor(() => expect(stdout).toContain('NodeDeleted /w/x'), { timeout: HANG_TIMEOUT_MS });
  expect(stdout.some((line) => line.startsWith('NodeCreated /w/x'))).toBe(true);
  shell.interrupt();
  await watching;
  expect(shell.exitCode).toBe(0);
});

test('printwatches and removewatches control which watch events are printed', async () => {
  const shell = await open({ printWatches: true });
  await execute(shell, 'create /e x', 'get -w /e', 'get -w /e', 'addWatch /e');
  const event = 'WatchedEvent state:SyncConnected type:NodeDataChanged path:/e zxid: ';
  // Apache's shell also prints each change once, however many of its commands watch the node.
  const lines = await execute(shell, 'set /e y', 'set /e y', 'sync /e');
  expect(lines.filter((line) => line.startsWith(event))).toHaveLength(2);
  expect(await execute(shell, 'printwatches off', 'printwatches', 'set /e z', 'sync /e')).toEqual([
    'printwatches is off',
    'Sync is OK',
  ]);
  expect(await execute(shell, 'removewatches -r /e', 'removewatches -r /e')).toEqual([]);
  expect(stderr.at(-1)).toBe('KeeperErrorCode = No such watcher for /e');
  proves('CI-02', 'CI-20');
});

test('a session event is printed once, even with a watch pending', async () => {
  const shell = await open({ printWatches: true });
  await using proxy = await TcpProxy.open(server.port);
  await shell.connect(`${server.host}:${proxy.port}`);
  await execute(shell, 'create /pending x', 'get -w /pending');
  proxy.closeConnections();
  await vi.waitFor(() => expect(stdout.join()).toMatch(/Disconnected.*SyncConnected/), { timeout: HANG_TIMEOUT_MS });
  expect(stdout.filter((line) => line.startsWith('WatchedEvent state:Disconnected'))).toHaveLength(1);
  await shell.close();
});

test('--json prints results and errors as JSON', async () => {
  const shell = await open({ json: true });
  const values = async (line: string): Promise<unknown[]> =>
    (await execute(shell, line)).map((text) => JSON.parse(text));
  expect(await values('create -s /json- x')).toEqual([expect.stringMatching(/^\/json-\d{10}$/)]);
  expect(await values('create /json {"a":1}')).toEqual(['/json']);
  expect(await values('get /json')).toEqual([expect.objectContaining({ path: '/json', data: '{"a":1}' })]);
  expect(await values('ls /json')).toEqual([[]]);
  expect(await values('get /nothing')).toEqual([]);
  expect(JSON.parse(stderr.at(-1) ?? '')).toEqual({ error: 'Node does not exist: /nothing', code: 'NoNode' });
  expect(await values('delete /json')).toEqual([null]);
  expect(await values('version')).toEqual([['ZooKeeper CLI version: of the test']]);
  expect(await values('nonsense')).toEqual([]);
  expect(JSON.parse(stderr.at(-1) ?? '')).toEqual({ error: expect.stringContaining('Command not found') });
});

test('command names and paths are completed', async () => {
  const shell = await open();
  await execute(shell, 'create /complete', 'create /complete/one', 'create /complete/other', 'create /complete/two');
  expect(await shell.completions('get')).toEqual([
    ['get ', 'getAcl ', 'getAllChildrenNumber ', 'getEphemerals '],
    'get',
  ]);
  expect(await shell.completions('get -s /compl')).toEqual([['/complete'], '/compl']);
  expect(await shell.completions('get /complete/o')).toEqual([['/complete/one', '/complete/other'], '/complete/o']);
  expect(await shell.completions('get /nothing/o')).toEqual([[], '/nothing/o']);
});

test('redo repeats a command from the history, and a failed command does not end the shell', async () => {
  const shell = await open();
  expect(await execute(shell, 'create /again x', 'get /again', 'redo 1', 'history')).toEqual([
    'x',
    'x',
    '0 - create /again x',
    '1 - get /again',
    '2 - get /again',
    '3 - history',
  ]);
  await execute(shell, 'redo 0');
  expect([stderr.at(-1), shell.exitCode]).toEqual(['Node already exists: /again', 1]);
  await execute(shell, 'redo 99');
  expect(stderr.at(-1)).toBe('Command index out of range');
  expect(shell.prompt).toBe(`[zk: ${server.host}:${server.port}(CONNECTED) 6] `);
  await execute(shell, 'close', 'ls /');
  expect(stderr.at(-1)).toBe('Not connected');
  await execute(shell, 'quit');
  expect([shell.hasExited, shell.exitCode]).toEqual([true, 1]);
  proves('CI-03');
});

test('quotas can be set, listed and deleted, but not nested', async () => {
  const shell = await open();
  await execute(shell, 'create /q', 'create /q/a', 'create /q/a/b', 'setquota -n 9 -B 100 /q/a');
  expect(await execute(shell, 'listquota /q/a')).toEqual([
    'Output quota for /q/a count=9,bytes=-1=;byteHardLimit=100;countHardLimit=-1',
    'Output stat for /q/a count=2,bytes=0',
  ]);
  await execute(shell, 'setquota -n 9 /q/none');
  expect(stderr.at(-1)).toBe('/q/none does not exist.');
  await execute(shell, 'setquota -n 9 /q');
  expect(stderr.at(-1)).toBe('Cannot nest quotas: /q/a, which is below /q, already has one.');
  await execute(shell, 'setquota -n 9 /q/a/b');
  expect(stderr.at(-1)).toBe('Cannot nest quotas: /q/a, which is above /q/a/b, already has one.');
  await execute(shell, 'delquota -n /q/a');
  expect((await execute(shell, 'listquota /q/a'))[0]).toContain('count=-1,bytes=-1=;byteHardLimit=100');
  await execute(shell, 'delquota /q/a');
  expect(await execute(shell, 'ls /zookeeper/quota')).toEqual(['[]']);
});
