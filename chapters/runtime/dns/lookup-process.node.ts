/**
 * Runs `getaddrinfo` in a child process.
 *
 * Node runs `dns.lookup` on libuv's thread pool, at most two at a time, and cannot cancel one. Two hanging names therefore block
 * every other name, take half of the threads that fsync needs, and make `process.exit` wait. Worker threads share that pool.
 * `dns.resolve` avoids it, but ignores /etc/hosts, nsswitch.conf and search domains. A child process has a pool of its own, and
 * can be killed.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import type { LookupAddress } from 'node:dns';
import { basename } from 'node:path';
import { type Clock, NetworkError, type Timer } from '#00-introduction/world.js';
import type { HostAddress } from '#runtime/dns/host-resolver.js';

/** The size of the child's thread pool. libuv uses up to half of it for lookups. */
const THREADS = 128;
/** Longer than a resolver with several search domains takes to time out. */
export const LOOKUP_TIMEOUT_MS = 60_000;
const IDLE_TIMEOUT_MS = 60_000;

/** The child kills itself with SIGKILL when its parent exits, because a normal exit would wait for hanging lookups. */
const CHILD_SCRIPT = `
process.title = 'zoowalk-dns';
// systemctl kill signals every process of a service.
if (process.platform !== 'win32') process.on('SIGQUIT', () => {}).on('SIGUSR1', () => {});
const send = (message) => process.send(message, () => {});
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', ({ id, host, hints }) => {
  const lookup = new Promise((resolve, reject) =>
    require('node:dns').lookup(host, { all: true, hints }, (error, found) => (error ? reject(error) : resolve(found))));
  lookup.then((addresses) => send({ id, addresses }), ({ code, message }) => send({ id, code, message }));
});
send('ready');
`;

type Reply =
  | 'ready'
  | { readonly id: number; readonly addresses: LookupAddress[] }
  | { readonly id: number; readonly code: string; readonly message: string };

interface Request {
  readonly resolve: (addresses: readonly HostAddress[] | null) => void;
  readonly reject: (error: Error) => void;
  readonly timer: Timer;
}

export class LookupProcess {
  private readonly clock: Clock;
  private readonly executable: string;
  private readonly requests = new Map<number, Request>();
  private child: ChildProcess | null = null;
  private isReady = false;
  private idleTimer: Timer | null = null;
  private lastId = 0;

  constructor(clock: Clock, executable: string = process.execPath) {
    this.clock = clock;
    this.executable = executable;
  }

  /**
   * Looks up a host, starting the child process if necessary.
   * @param hints the `hints` option of `dns.lookup`
   * @returns null if the child cannot be started
   * @throws {NetworkError} as a rejection, if the lookup fails
   */
  lookup(host: string, hints: number): Promise<readonly HostAddress[] | null> {
    const child = this.child ?? this.start();
    if (child === null) return Promise.resolve(null);
    return new Promise((resolve, reject) => {
      const id = ++this.lastId;
      const timer = this.clock.schedule(LOOKUP_TIMEOUT_MS, () => this.stop(`DNS lookup of ${host} timed out`));
      this.requests.set(id, { resolve, reject, timer });
      this.idleTimer?.cancel();
      // If the send fails, the child has exited, and its `exit` event settles the request.
      child.send({ id, host, hints }, () => {});
    });
  }

  /** Kills the child and fails its lookups. The next lookup starts another child. */
  stop(reason: string): void {
    this.child?.kill('SIGKILL');
    this.child = null;
    this.idleTimer?.cancel();
    for (const { resolve, reject, timer } of this.requests.values()) {
      timer.cancel();
      if (this.isReady) reject(new NetworkError('EAI_AGAIN', reason));
      else resolve(null);
    }
    this.requests.clear();
  }

  private start(): ChildProcess | null {
    // In Electron or a single executable application, the executable would start the application again.
    if (!/^node(?:js)?[-\d.]*(?:\.exe)?$/i.test(basename(this.executable))) return null;
    let child: ChildProcess;
    try {
      child = spawn(
        this.executable,
        [...resolverFlags(process.execArgv), '--input-type=commonjs', '-e', CHILD_SCRIPT],
        {
          env: { ...process.env, UV_THREADPOOL_SIZE: String(THREADS) },
          stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
          windowsHide: true,
        },
      );
    } catch {
      // Node's permission model forbids child processes.
      return null;
    }
    const onExit = (): void => {
      if (this.child === child) this.stop('the DNS lookup process exited');
    };
    child.on('error', onExit).on('exit', onExit);
    if (child.pid === undefined) return null;
    child.on('message', (reply: Reply) => {
      if (this.child === child) this.receive(reply);
    });
    // Only the timer of a request keeps this process alive.
    child.unref();
    child.channel?.unref();
    this.child = child;
    this.isReady = false;
    return child;
  }

  private receive(reply: Reply): void {
    if (reply === 'ready') {
      this.isReady = true;
      return;
    }
    const request = this.requests.get(reply.id);
    if (request === undefined) return;
    this.requests.delete(reply.id);
    request.timer.cancel();
    if ('addresses' in reply) request.resolve(reply.addresses);
    else request.reject(new NetworkError(reply.code, reply.message));
    if (this.requests.size === 0) this.idleTimer = this.clock.schedule(IDLE_TIMEOUT_MS, () => this.stop('idle'), true);
  }
}

/** Returns the Node flags that can affect name resolution: the result order and preloaded modules. */
export function resolverFlags(execArgv: readonly string[]): string[] {
  return execArgv.flatMap((flag, index) => {
    const match = /^(?:--dns-result-order|--require|-r|--import)(=|$)/.exec(flag);
    if (match === null) return [];
    return match[1] === '=' ? [flag] : execArgv.slice(index, index + 2);
  });
}
