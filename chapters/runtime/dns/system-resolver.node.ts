/**
 * The process-wide `HostResolver`, and the policy for where its lookups run.
 *
 * The `zoowalk` command runs lookups in a `LookupProcess`. As a library, Zoowalk starts that process only when
 * necessary: one lookup at a time runs on the host program's thread pool, and if it hangs, the others go to the child
 * process.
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

/** Sends all subsequent lookups that could hang to the child process. */
export function isolateLookups(): void {
  isIsolated = true;
}

async function lookUp(host: string): Promise<readonly HostAddress[]> {
  // /etc/hosts resolves localhost, and a development setup should not need a second process.
  if (host === 'localhost') return lookUpLocally(host, 0);
  let useChildProcess = isIsolated;
  while (!useChildProcess && localLookup !== null) useChildProcess = (await localLookup) === 'slow';
  // Like `net.connect`, skip address families in which this machine has no address.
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
