/** Tests the JVM flags in java.env and zookeeper-env.sh. */

import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { readEnvFile } from '#07-standalone-startup/config/env-file.js';
import type { Environment } from '#07-standalone-startup/config/jvm-flags.js';
import { findShells, type Shells } from '#commands/jvm-environment/source-scripts.node.js';
import { loadJvmProperties } from '#commands/jvm-environment.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { enterDirectory, testDirectory } from '#tests/harness/temp-directories.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const installed = findShells(process.env);
const LOGIN = 'zookeeper.sessionRequireClientSASLAuth';
const FLAG = `-D${LOGIN}=true`;
const REQUIRED = { values: { [LOGIN]: 'true' }, warnings: [] };

function configDirWith(files: Record<string, string | Buffer>): string {
  const dir = testDirectory();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), text);
  }
  return dir;
}

function load(
  configDir: string | null,
  environment: Environment = {},
  overridden: string[] = [],
  shells: Shells = installed,
) {
  const warnings: string[] = [];
  const configFile = configDir && join(configDir, 'zoo.cfg');
  const options = { environment, program: 'server', configFile, overridden, shells } as const;
  const properties = loadJvmProperties(options, { warn: (message) => warnings.push(message) });
  return { values: Object.fromEntries([...properties].map(([name, { value }]) => [name, value])), warnings };
}

test('java.env follows zookeeper-env.sh, and ZOOCFGDIR overrides the directory of zoo.cfg', () => {
  const dir = configDirWith({
    'zookeeper-env.sh': 'SERVER_JVMFLAGS="-Da=1 -Db=1"\nCLIENT_JVMFLAGS=-Dzookeeper.ssl.crl=true',
    'java.env': 'export SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Db=$ZOOCFGDIR"',
  });
  // A flag ends at a space, which the temporary directory of a Windows user may have.
  const expected = { values: { a: '1', b: resolve(dir).split(' ')[0], c: '3' }, warnings: [] };
  expect(load(dir, { JVMFLAGS: '-Dc=3' })).toEqual(expected);
  expect(load(configDirWith({}), { JVMFLAGS: '-Dc=3', ZOOCFGDIR: dir })).toEqual(expected);
});

describe.skipIf(installed.bash === undefined)('with Bash', () => {
  test.each([
    `export "SERVER_JVMFLAGS=${FLAG}"`,
    `for f in ${FLAG}; do SERVER_JVMFLAGS="$SERVER_JVMFLAGS $f"; done`,
    `# a comment \\\nSERVER_JVMFLAGS=${FLAG}`,
    `set -eux; a=(-Xmx1g ${FLAG}); declare JVMFLAGS="\${a[*]}"; echo done`,
    `[[ $1 = start && -f $ZOOCFG ]] && JVMFLAGS=${FLAG}\n[ -f none ] && JVMFLAGS=`,
    `\ufeffV=tr\r\nJVMFLAGS="-D${LOGIN}=$V"\\\r\nue\r\nreturn 1\r\nJVMFLAGS=\r\n`,
    `umask 027\r\nif true; then\r\nJVMFLAGS=${FLAG}\r\nfi\r\n`,
    '#!/bin/bash\r\nJVMFLAGS=-Xmx1g\r\nf=$(dirname "$BASH_SOURCE")/more.sh\n[ -f "$f" ] && . "$f"',
    `R=false; [ $1 = start ] && R=true; JVMFLAGS=-D${LOGIN}=$R`,
    `IFS=' ,'; JVMFLAGS=-Xms64m,${FLAG},`,
    `JAVA_TOOL_OPTIONS=${FLAG}`,
    `JVMFLAGS=${FLAG}; _JAVA_OPTIONS=-D${LOGIN}=false`,
    `JVMFLAGS=${FLAG}; JDK_JAVA_OPTIONS=-Dzookeeper.skipACL=yes`,
    `JVMFLAGS=${FLAG}; [ $1 = start ] || JVMFLAGS+=' -Dzookeeper.snapCount=9 -Dzookeeper.skipACL=yes'`,
    `[ $1 = start ] || exit; JVMFLAGS=${FLAG}`,
    `. "$(dirname "\${BASH_SOURCE[1]}")/../conf/more.sh"`,
    `here() { dirname "\${BASH_SOURCE[1]}"; }; . "$(here)/more.sh"`,
    `D=$(dirname "\${BASH_SOURCE[0]}")\r\n[ -f "$D/more.sh" ] && . "$D/more.sh"\r\n`,
    '\ufeff. "$(dirname "$BASH_SOURCE")/more.sh"',
    `JVMFLAGS=${FLAG}\nshopt -s extglob\ncase a in +(a)) false; esac`,
    'cd "$ZOOKEEPER_PREFIX"; JVMFLAGS=@flags',
    `JMXLOCALONLY="true ${FLAG}"`,
    '. "$(dirname "$BASH_SOURCE")/more.sh"',
    '. "$ZOOBINDIR/../conf/more.sh"',
    'JVMFLAGS=$(cat "$ZOOKEEPER_PREFIX/flags")',
    'export JDK_JAVA_OPTIONS=\\"@$ZOOKEEPER_PREFIX/flags\\"',
  ])('%j requires a login', (text) => {
    const root = configDirWith({
      'conf/java.env': text,
      'bin/zkEnv.sh': '',
      'conf/zoo.cfg': '',
      'conf/more.sh': `JVMFLAGS=${FLAG}`,
      flags: FLAG,
    });
    expect(load(join(root, 'conf'))).toEqual(REQUIRED);
  });

  test.each([
    [`fi -Dpassword=hunter2\nJVMFLAGS=${FLAG}`, 'syntax error'],
    [`JVMFLAGS=-D${LOGIN}=false\nif true; then JVMFLAGS=${FLAG}`, 'unexpected end of file'],
    [`JVMFLAGS="${FLAG}`, 'unexpected EOF'],
    [`JVMFLAGS=-Xmx1g -Dzookeeper.ssl.keyStore.password=hunter2 ${FLAG}`, 'command not found'],
    [`JVMFLAGS=-D${LOGIN}=$(cat none)`, 'cat: none'],
    [`[ $1 = start-foreground ] && JVMFLAGS=${FLAG}`, 'depend on'],
    [`SERVER_JVMFLAGS = "${FLAG}"`, 'command not found'],
    [`[ -n "$2" ] && JVMFLAGS=${FLAG}`, 'depend on'],
  ])('%j loses the login, unless zoo.cfg or an option sets it', (text, reason) => {
    const dir = configDirWith({ 'java.env': text, 'zoo.cfg': '#sessionRequireClientSASLAuth=true' });
    expect(() => load(dir)).toThrow(new RegExp(`^(?!.*hunter2)-D${LOGIN} would be lost .*${reason}`));
    expect(() => load(dir, {}, [LOGIN])).not.toThrow();
    writeFileSync(join(dir, 'zoo.cfg'), 'tickTime=1\n sessionRequireClientSASLAuth=true');
    expect(() => load(dir)).not.toThrow();
  });

  test.each(['exit 0', 'set -e; ls none'])('%j prevents startup, as it does in zkServer.sh', (text) => {
    expect(() => load(configDirWith({ 'java.env': text }))).toThrow('java.env did not run to its end');
  });

  test("the shell fails for its own lost setting, but not for the server's", () => {
    const loadForShell = (text: string) => () => {
      const environment = { ZOOCFGDIR: configDirWith({ 'java.env': `fi\n${text}` }) };
      loadJvmProperties({ environment, program: 'client', configFile: null, overridden: [] }, { warn() {} });
    };
    expect(loadForShell(`SERVER_JVMFLAGS=${FLAG}`)).not.toThrow();
    expect(loadForShell('CLIENT_JVMFLAGS=-Dzookeeper.client.secure=true')).toThrow('client.secure would be lost');
  });

  test.each([
    ['for word in a b; do : $0; done', 1],
    [': $1; JVMFLAGS=-Dzookeeper.ssl.keyStore.location=$$', 2],
    ['. /dev/null', 2],
  ])('%j runs %i time(s)', (text, runs) => {
    const dir = configDirWith({ 'java.env': `echo >>"$ZOOCFGDIR/runs"; ${text}` });
    load(dir);
    expect(readFileSync(join(dir, 'runs'))).toHaveLength(runs);
  });

  test('zookeeper-env.sh may create java.env', () => {
    const dir = configDirWith({ 'zookeeper-env.sh': `echo JVMFLAGS=${FLAG} >"$ZOOCFGDIR/java.env"` });
    expect(load(dir)).toEqual(REQUIRED);
  });

  test.each([
    ['AGENT=$(ls $ZOOBINDIR/../lib/jmx*.jar)', 'lib/jmx'],
    ['cd "$ZOOBINDIR/../logs"', 'cd: '],
    ['. "$(dirname "$0")/local.sh"', 'local.sh: No such file'],
    ['[ -f "$ZOOBINDIR/local.sh" ] && . "$ZOOBINDIR/local.sh"', 'set ZOOBINDIR'],
    ['"$ZOOCFGDIR/broken.sh"', 'Permission denied'],
    ['. "$ZOOCFGDIR/crlf.sh"', 'No such file'],
    ['. "$ZOOCFGDIR/broken.sh"', 'unexpected EOF'],
    ['HEAP=$(($MEMORY / 2))', 'syntax error'],
    ['JVMFLAGS+=" -Dzookeeper.ssl.keyStore.password=$(cat none)"', 'names -Dzookeeper.ssl.keyStore.password'],
    ['JVMFLAGS+=" -Dzookeeper.DigestAuthenticationProvider.superDigest=$(cat none)"', 'cat: none'],
    ['[ $1 = start ] && JVMFLAGS+=" -Dzookeeper.skipACL=yes"', 'skipACL depend on'],
  ])('%j causes a warning, with or without a login', (text, warning) => {
    for (const isRequired of [true, false]) {
      const script = `${text}\nif ${isRequired}; then JVMFLAGS+=" ${FLAG}"; fi`;
      const dir = configDirWith({ 'java.env': script, 'broken.sh': 'A="', 'crlf.sh': '. "$ZOOCFGDIR"/more.sh\r\n' });
      const { values, warnings } = load(dir);
      expect(LOGIN in values).toBe(isRequired);
      expect(warnings).toContainEqual(expect.stringContaining(warning));
    }
  });

  test.each([
    [`JVMFLAGS=${FLAG}\nfi`, 'syntax error', REQUIRED.values],
    [`fi\n# JVMFLAGS=${FLAG}\nJVMFLAGS=-D${LOGIN}=false`, 'syntax error', {}],
    [`JVMFLAGS=-Xmx1g${FLAG}`, `names -D${LOGIN}, but`, {}],
    [`SERVER_JVM_FLAGS=${FLAG}`, `names -D${LOGIN}, but`, {}],
    [`IFS=$'\\n\\t'; JVMFLAGS="-Xms64m ${FLAG}"`, 'restore IFS', REQUIRED.values],
  ])('%j causes one warning', (text, warning, values) => {
    expect(load(configDirWith({ 'java.env': text }))).toEqual({ values, warnings: [expect.stringContaining(warning)] });
  });

  test.runIf(process.geteuid?.() === 0)("another user's script in a shared directory is not run", () => {
    const dir = configDirWith({ 'java.env': `JVMFLAGS=${FLAG}` });
    chownSync(join(dir, 'java.env'), 1234, 1234);
    expect(load(dir)).toEqual(REQUIRED);
    chmodSync(dir, 0o1777);
    expect(() => load(dir)).toThrow(new RegExp(`${LOGIN} would be lost .*another user`));
    writeFileSync(join(dir, 'java.env'), 'JVMFLAGS=-Dzookeeper.skipACL=yes', { flag: 'r+' });
    expect(load(dir)).toEqual({ values: {}, warnings: [expect.stringContaining('another user')] });
  });

  test('a script that cannot be read causes a warning', () => {
    const dir = configDirWith({ 'zookeeper-env.sh': `JVMFLAGS=${FLAG}` });
    symlinkSync('none', join(dir, 'java.env'));
    expect(load(dir)).toEqual({ ...REQUIRED, warnings: [expect.stringMatching(/java.env .*make it readable/)] });
  });

  test('whatever the reader of plain assignments accepts has the same value in Bash', async () => {
    const unit = fc.constantFrom(
      ...'"\'\\$;#=\n x{},*',
      '\\\n',
      '$A',
      '$B',
      `\${B-y}`,
      `\${B:-y z}`,
      ' B=',
      ' A+=',
      '"$A"',
      '\nexport A=',
    );
    const cases = (await fc.sample(fc.string({ unit, maxLength: 9 }), { numRuns: 3000 })).flatMap((rest) => {
      const text = `A=1;A=${rest}\n`;
      const { variables, error } = readEnvFile(text, {});
      return error === '' ? [{ text, value: variables.A }] : [];
    });
    const loop = 'for text; do unset A B x; eval "$text"; printf "%s\\0" "$A"; done';
    const values = execFileSync('bash', ['--norc', '-c', loop, 'bash', ...cases.map(({ text }) => text)])
      .toString()
      .split('\0');
    expect(cases.length).toBeGreaterThan(500);
    expect(cases).toEqual(cases.map(({ text }, i) => ({ text, value: values[i] })));
  });
});

test.skipIf(installed.sh === undefined)('without Bash, sh runs a script', () => {
  const loadWithSh = (text: string) => load(configDirWith({ 'java.env': text }), {}, [], { sh: installed.sh });
  expect(loadWithSh(`JVMFLAGS+=${FLAG}`)).toEqual(REQUIRED);
  expect(loadWithSh(`export "JVMFLAGS=${FLAG}"\r\n`)).toEqual(REQUIRED);
  expect(loadWithSh(`if [ "$HOSTNAME" = '${hostname()}' ]; then JVMFLAGS=${FLAG}; fi`)).toEqual(REQUIRED);
  expect(loadWithSh(`test -f "\${BASH_SOURCE[0]}" && JVMFLAGS=${FLAG}`)).toEqual(REQUIRED);
  expect(loadWithSh(`ls none; . ./none; source ./none\nJVMFLAGS=${FLAG}`).values).toEqual(REQUIRED.values);
  expect(loadWithSh(`ls none; false && JVMFLAGS=${FLAG}`).warnings[0]).toContain('install bash');
  expect(() => loadWithSh(`fi\nJVMFLAGS=${FLAG}`)).toThrow(`${LOGIN} would be lost`);
});

test('without a shell, a script is read up to the first line that is not a plain assignment', () => {
  const loadPlain = (text: string) => load(configDirWith({ 'java.env': text }), {}, [], {});
  expect(loadPlain(`\ufeffexport JVMFLAGS="${FLAG}"\r\n`)).toEqual(REQUIRED);
  const warnings = [expect.stringContaining('line 2 is not a plain assignment')];
  expect(loadPlain(`JVMFLAGS=${FLAG}\nulimit -n 9`)).toEqual({ ...REQUIRED, warnings });
  expect(() => loadPlain(`ulimit -n 9\nJVMFLAGS=${FLAG}`)).toThrow(`${LOGIN} would be lost`);
});

test('an overwritten variable still requires a login, but no longer relaxes security', () => {
  const dir = configDirWith({ 'java.env': 'JVMFLAGS=-Xmx1g' });
  for (const relaxation of ['skipACL=yes', 'allowSaslFailedClients=true', 'ssl.clientAuth=none']) {
    expect(load(dir, { JVMFLAGS: `${FLAG} -Dzookeeper.${relaxation}` })).toEqual({
      ...REQUIRED,
      warnings: [expect.stringContaining('still applies'), expect.stringContaining('has no effect')],
    });
  }
});

test("finds Debian's defaults, and a java.env to which zookeeper-env.sh points", () => {
  const etc = configDirWith({ 'zookeeper/conf/environment': 'JAVA_OPTS=', 'default/zookeeper': `JAVA_OPTS=${FLAG}` });
  expect(load(join(etc, 'zookeeper/conf'))).toEqual(REQUIRED);
  expect(load(configDirWith({ 'zookeeper-env.sh': 'ZOOCFGDIR+=/site', 'site/java.env': `JVMFLAGS=${FLAG}` }))).toEqual(
    REQUIRED,
  );
});

test('reads options files and ZOO_DATADIR_AUTOCREATE_DISABLE', () => {
  enterDirectory(configDirWith({ args: '# -Dz=1\n-Da="x #\\\n  y\\\\" -Db=2 # -Db=3', options: "-Dc='x y'" }));
  const environment = {
    JVMFLAGS: '@args',
    KAFKA_HEAP_OPTS: '-XX:VMOptionsFile=options',
    ZOO_DATADIR_AUTOCREATE_DISABLE: '1',
  };
  expect(load(null, environment).values).toEqual({
    a: 'x #y\\',
    b: '2',
    c: 'x y',
    'zookeeper.datadir.autocreate': 'false',
  });
  expect(() => load(null, { JVMFLAGS: '@none' })).toThrow('JVMFLAGS: the options file none must exist');
  expect(load(configDirWith({ 'java.env': 'JVMFLAGS=' }), { JVMFLAGS: '@none' }).values).toEqual({});
});

test("a server reads Kafka's EXTRA_ARGS, and JAVA_OPTS only in Debian's layout", () => {
  const names = (files: Record<string, string>): string[] => {
    const environment = { JAVA_OPTS: '-Dinherited=1', EXTRA_ARGS: '-name zookeeper -Dextra=1' };
    return Object.keys(load(configDirWith(files), environment).values).sort();
  };
  expect(names({})).toEqual(['extra']);
  expect(names({ environment: 'JAVA_OPTS="-Dassigned=1"' })).toEqual(['assigned', 'extra', 'inherited']);
});

test.each([`"${FLAG}"`, `"-Xmx1g ${FLAG}"`, `–${FLAG.slice(1)}`])(
  'the misquoted or mistyped flags %s prevent startup',
  (flags) => {
    expect(() => load(null, { JVMFLAGS: flags })).toThrow(
      `-D${LOGIN} would be lost because of an error in JVMFLAGS (a stray`,
    );
  },
);

describe.each<[string, (text: string) => Buffer]>([
  ['UTF-8', (text) => Buffer.from(`\ufeff${text}`)],
  ['UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le')],
  ['big-endian UTF-16', (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
])('in %s with a byte order mark', (_, encode) => {
  const expected = { values: { a: 'Jürgen' }, warnings: [] };

  test('a script is read', () => {
    expect(load(configDirWith({ 'java.env': encode('JVMFLAGS="-Da=Jürgen"\r\n') }))).toEqual(expected);
  });

  test('an options file is read', () => {
    enterDirectory(configDirWith({ 'jvm.args': encode('-Da=Jürgen\r\n') }));
    expect(load(null, { JVMFLAGS: '@jvm.args' })).toEqual(expected);
  });
});

test('a script may have a Latin-1 comment', () => {
  expect(load(configDirWith({ 'java.env': Buffer.from(`# für uns\nJVMFLAGS=${FLAG}`, 'latin1') }))).toEqual(REQUIRED);
});

test('a script in UTF-16 without a byte order mark prevents startup', () => {
  const dir = configDirWith({ 'java.env': Buffer.from(`JVMFLAGS=${FLAG}`, 'utf16le') });
  expect(() => load(dir)).toThrow('java.env has a NUL character');
});

test.each([Buffer.from(FLAG, 'utf16le').toString(), '@other'])('the options file %j prevents startup', (args) => {
  enterDirectory(configDirWith({ 'jvm.args': args }));
  expect(() => load(null, { JVMFLAGS: '@jvm.args' })).toThrow('jvm.args');
});

test.skipIf(installed.sh === undefined)('a server runs the java.env next to its zoo.cfg', async () => {
  const dir = configDirWith({
    'java.env': 'ls $ZOOBINDIR/none.jar; umask 027; SERVER_JVMFLAGS="-Xmx1g -Dzookeeper.ssl.crl=true"',
  });
  await using server = await startZoowalkProcess({ configFile: join(dir, 'zoo.cfg') });
  expect(server.logText()).toContain(`SERVER_JVMFLAGS in ${join(dir, 'java.env')}: -Dzookeeper.ssl.crl has no effect`);
  expect(await sendFourLetterWord(server.port, 'ruok')).toBe('imok');
  expect(statSync(join(server.dataDir, 'version-2', 'snapshot.0')).mode & 0o777).toBe(0o640);
});
