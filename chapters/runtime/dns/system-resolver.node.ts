/**
 * The `HostResolver` that all sockets of this process share, and where its lookups run.
 *
 * The `zoowalk` command runs them in a `LookupProcess`. As a library inside another program, Zoowalk starts that process only
 * when it has to: one lookup at a time runs on the program's own thread pool, and the others move out if that one hangs.
 */
import dns from 'node:dns';
import { type HostAddress, HostResolver, SLOW_LOOKUP_MS } from '#runtime/dns/host-resolver.js';
import { LookupProcess } from '#runtime/dns/lookup-process.node.js';
import { RealClock } from '#runtime/node/real-clock.node.js';

const clock = new RealClock();
const lookupProcess = new LookupProcess(clock);
let isIsolated = false;
/** The lookup on this process's thread pool. Settles when it has finished or has taken too long. */
let localLookup: Promise<'finished' | 'slow'> | null = null;

export const systemResolver: HostResolver = new HostResolver(clock, lookUp);

/** From now on, no lookup that can hang runs in this process. */
export function isolateLookups(): void {
  isIsolated = true;
}

async function lookUp(host: string): Promise<readonly HostAddress[]> {
  // /etc/hosts answers this one, and a development setup should not need a second process.
  if (host === 'localhost') return lookUpLocally(host, 0);
  let useChildProcess = isIsolated;
  while (!useChildProcess && localLookup !== null) useChildProcess = (await localLookup) === 'slow';
  // As `net.connect` does: no query for a family in which this machine has no address.
  const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG;
  if (useChildProcess) return (await lookupProcess.lookup(host, hints)) ?? lookUpLocally(host, hints);
  const result = lookUpLocally(host, hints);
  localLookup = new Promise((resolve) => {
    const timer = clock.schedule(SLOW_LOOKUP_MS, () => resolve('slow'));
    const onFinished = (): void => {
      timer.cancel();
      localLookup = null;
      resolve('finished');
    };
    result.then(onFinished, onFinished);
  });
  return result;
}

function lookUpLocally(host: string, hints: number): Promise<readonly HostAddress[]> {
  return new Promise((resolve, reject) => {
    dns.lookup(host, { all: true, hints }, (error, addresses) => (error ? reject(error) : resolve(addresses)));
  });
}
