/**
 * A Windows laptop with Node.js and a clone of the project, in a Wine prefix.
 *
 * These limits are Wine 8's own:
 * - It lacks bcryptprimitives.dll, which programs written in Go or Rust need, so we compile a replacement.
 * - Node.js cannot write to a Unix pipe, so output goes to a file.
 * - It rejects the settings of TCP keepalive, and with them every `fetch`, so a preloaded script leaves them out.
 * - It has no junctions, so `class` copies node_modules instead of linking it.
 * - Its cmd.exe splits an argument with a space that npm has quoted.
 * - It reports a TCP reset as a normal close.
 * A test that needs a junction or a reset is skipped with `isWine`.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { commandLine } from '../programs.node.js';

const USER = 'José';
const COMPILER = 'x86_64-w64-mingw32-gcc';
const PROCESS_PRNG = `#include <windows.h>
BOOLEAN NTAPI SystemFunction036(PVOID, ULONG);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T size) { return SystemFunction036(data, (ULONG)size); }
`;
const NO_KEEPALIVE = "process.binding('tcp_wrap').TCP.prototype.setKeepAlive = () => 0;\n";
/** Only reports hangs. */
const TIMEOUT_MS = 90 * 60_000;

const INSTALL_HINTS: Readonly<Record<string, string>> = {
  wine: 'apt-get install wine wine64',
  [COMPILER]: 'apt-get install gcc-mingw-w64-x86-64-win32',
  micromamba: "conda-forge's package micromamba, which fetches Node.js for Windows",
  git: 'apt-get install git',
};

/** @returns one sentence, or null if nothing is missing */
export function describeMissingPrograms(): string | null {
  const missing = Object.entries(INSTALL_HINTS).filter(([name]) => spawnSync(name, ['--version']).error !== undefined);
  if (missing.length === 0) return null;
  return `To run under Wine, install ${missing.map(([name, hint]) => `${name} (${hint})`).join(' and ')}.`;
}

export interface RunningCommand {
  /** Both output streams so far. */
  output(): string;
  /** @throws {Error} if the command ends without such output */
  until(pattern: RegExp): Promise<RegExpExecArray>;
  exitCode(): Promise<number | null>;
}

export class Laptop {
  /** The clone, by its path on this machine. It is on drive C, from which /proc is invisible. */
  readonly project: string;
  private readonly prefix: string;
  private readonly env: NodeJS.ProcessEnv;
  private commandCount = 0;

  /** @param prefix an empty directory */
  constructor(prefix: string) {
    this.prefix = prefix;
    this.project = join(prefix, 'drive_c', 'users', USER, 'zoowalk-main (1)');
    const npmConfig = (key: string): string =>
      execFileSync(...commandLine('npm', ['config', 'get', key]), { encoding: 'utf8' }).trim();
    // Wine passes its environment on, and a laptop has none of this machine's settings.
    this.env = {
      PATH: process.env.PATH,
      HOME: prefix,
      USER,
      LC_ALL: 'C.UTF-8',
      NO_COLOR: '1',
      WINEPREFIX: prefix,
      WINEPATH: 'C:\\nodejs',
      WINEDEBUG: '-all',
      WINEDLLOVERRIDES: 'mscoree,mshtml=',
      NODE_OPTIONS: '--require=C:/no-keepalive.cjs',
      // This machine's npm knows how to reach the registry, so it fills the cache.
      npm_config_cache: `Z:${npmConfig('cache')}`,
      npm_config_registry: npmConfig('registry'),
      npm_config_offline: 'true',
    };
  }

  /** Installs Windows and Node.js, and clones the last commit with the default settings of Git for Windows. */
  setUp(): void {
    const drive = join(this.prefix, 'drive_c');
    execFileSync('wine', ['winecfg', '-v', 'win10'], { env: this.env, stdio: 'ignore' });
    const library = join(drive, 'windows', 'system32', 'bcryptprimitives.dll');
    execFileSync(COMPILER, ['-shared', '-o', library, '-xc', '-', '-ladvapi32'], { input: PROCESS_PRNG });
    writeFileSync(join(drive, 'no-keepalive.cjs'), NO_KEEPALIVE);
    const node = ['--platform=win-64', '--override-channels', '--channel=conda-forge', 'nodejs=26'];
    // With `--quiet`, it does not say why it fails.
    execFileSync('micromamba', ['create', '--yes', '--prefix', join(drive, 'nodejs'), ...node]);
    execFileSync('git', ['clone', '--quiet', '--config=core.autocrlf=true', projectPath(), this.project]);
    const download = ['ci', '--os=win32', '--cpu=x64', '--ignore-scripts', '--no-audit'];
    execFileSync(...commandLine('npm', download), { cwd: this.project });
    removeTree(join(this.project, 'node_modules'));
  }

  /** Types a command into cmd.exe, in the clone. */
  start(command: string): RunningCommand {
    const logPath = join(this.prefix, `command-${++this.commandCount}.log`);
    const log = openSync(logPath, 'a');
    const child = spawn('wine', ['cmd', '/c', command], {
      cwd: this.project,
      env: this.env,
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    return follow(child, () => readFileSync(logPath, 'utf8'));
  }

  /** Ends every process in this prefix, and no other. */
  shutDown(): void {
    for (const flag of ['--kill', '--wait']) spawnSync('wineserver', [flag], { env: this.env });
  }
}

function follow(child: ChildProcess, output: () => string): RunningCommand {
  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null;
  const waitUntil = (description: string, condition: () => boolean): Promise<void> =>
    eventually(description, condition, output, { timeoutMs: TIMEOUT_MS, intervalMs: 250 });
  return {
    output,
    async until(pattern) {
      await waitUntil(`the output matches ${pattern}`, () => hasEnded() || pattern.test(output()));
      const match = pattern.exec(output());
      if (match === null) throw new Error(`The output does not match ${pattern}:\n${output()}`);
      return match;
    },
    async exitCode() {
      await waitUntil('the command ends', hasEnded);
      return child.exitCode;
    },
  };
}
