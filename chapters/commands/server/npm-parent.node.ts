/**
 * Detects that npm (or npx, Yarn or pnpm) was stopped while it was waiting for this process. npm runs a script through a
 * shell, and a signal to npm kills that shell but not the shell's command, so a server would keep holding its port.
 *
 *     npm ── sh -c SCRIPT ── command ── … ── this process
 *
 * A server that was started in the background outlives npm. Either the script has an `&`, or the process that started
 * the server has exited, which breaks the chain below the command.
 */
import { readFileSync } from 'node:fs';
import type { Log } from '#00-introduction/world.js';
import { REAL_CLOCK } from '#runtime/node/real-clock.node.js';

const CHECK_INTERVAL_MS = 500;
/** An `&` that is not part of `&&` or `2>&1`. */
const BACKGROUND_OPERATOR = /(?<![&<>])&(?!&)/;
/** A script that ends with `. ./start.sh`, whose `&` would be in that file. */
const SOURCED_FILE = /(?:^|[;&] *)(?:\.|source) [^;&]*$/;

/** Logs the reason and resolves when npm has been stopped. Never resolves unless npm is waiting for this process. */
export function waitForNpmExit(log: Log): Promise<null> {
  return new Promise((resolve) => {
    const isStopped = createNpmCheck();
    if (isStopped === null) return;
    const check = (): void => {
      if (isStopped()) {
        log.info('shutting down: the package manager that started this process has exited');
        resolve(null);
      } else REAL_CLOCK.schedule(CHECK_INTERVAL_MS, check, true);
    };
    check();
  });
}

/** @returns a function that tells whether npm has been stopped, or null if npm is not waiting for this process */
export function createNpmCheck(): (() => boolean) | null {
  const { npm_lifecycle_event: event, npm_lifecycle_script: script = '' } = process.env;
  if (event === undefined || BACKGROUND_OPERATOR.test(script) || SOURCED_FILE.test(script)) return null;
  return process.platform === 'linux' ? createChainCheck(event, script) : createParentCheck(script);
}

/** Without /proc, only the parent is known. It belongs to npm if the script itself runs this program. */
function createParentCheck(script: string): () => boolean {
  const parent = process.ppid;
  return () => /\bzoowalk(?:\.js)?['"]?(?:\s|$)/.test(script) && process.ppid !== parent;
}

function createChainCheck(event: string, script: string): () => boolean {
  // npm is the nearest ancestor that has not inherited the script's variables.
  const variables = [`npm_lifecycle_event=${event}\0`, script && `npm_lifecycle_script=${script}\0`];
  const isInScript = (pid: number): boolean => variables.every((text) => readProc(pid, 'environ').includes(text));
  const chain: { readonly pid: number; readonly parent: number }[] = [];
  for (let pid: number | null = process.pid; pid !== null && isInScript(pid);) {
    const parent = parentOf(pid);
    if (parent !== null) chain.push({ pid, parent });
    pid = parent;
  }
  // Some shells replace themselves with their only command.
  const hasShell = readProc(chain.at(-1)?.pid ?? process.pid, 'cmdline').includes(`\0-c\0${script}`);
  const commandIndex = Math.max(chain.length - (hasShell ? 2 : 1), 0);
  return () => {
    const parents = chain.map(({ pid }) => parentOf(pid));
    const orphanIndex = chain.findIndex(({ parent }, index) => parents[index] !== parent);
    return orphanIndex >= commandIndex && parents[orphanIndex] !== null;
  };
}

function parentOf(pid: number): number | null {
  const [, parent] = /^PPid:\s*(\d+)/m.exec(readProc(pid, 'status')) ?? [];
  return parent === undefined ? null : Number(parent);
}

/** Returns an empty string if the process is gone or belongs to another user. */
function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}
