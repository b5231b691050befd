/**
 * Fault injection test: instances register and a caller discovers them while servers, connections and the instances
 * fail.
 */
import { expect, test } from 'vitest';
import type { Balancer } from '#23-load-balancing/balancer.js';
import { openDiscovery, type ServiceDiscovery } from '#23-load-balancing/service-discovery.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { ConnectError, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const WORKERS = ['w1', 'w2', 'w3', 'w4'];
const CALLER = 'alice';
const SESSION_TIMEOUT_MS = 3000;
/** Long enough for sessions to expire and for all clients to reconnect. */
const QUIET_MS = 30_000;

class Run {
  /** How many observed lists contained an instance twice. */
  duplicates = 0;
  /** How often the list shrank. */
  departures = 0;
  /** The instances listed at the end, which should equal `alive`. */
  listed = '';
  readonly alive = new Set(WORKERS);
  private readonly zoo: SimulatedEnsemble;

  private constructor(seed: number) {
    this.zoo = new SimulatedEnsemble({ seed, server: { tickTimeMs: 500 } });
  }

  static async of(seed: number): Promise<Run> {
    const run = new Run(seed);
    const { simulation } = run.zoo;
    await run.zoo.settle(run.zoo.startAll());
    for (const name of WORKERS) void run.registerWorker(name);
    const payout = await run.zoo.settle(run.find());
    simulation.onEvent(() => run.observe(payout));
    const plan = createEnsemblePlan(seed, { participants: 3, observers: 0 });
    const faults = new EnsembleFaultInjector(run.zoo, plan.disks, [...WORKERS, CALLER], () => false);
    for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.inject(fault));
    for (let atMs = 500; atMs < plan.durationMs; atMs += 2000) simulation.schedule(atMs, () => run.injectWorkerFault());
    await simulation.runFor(plan.durationMs);
    faults.healAll();
    await simulation.runFor(QUIET_MS);
    run.listed = namesIn(payout).join(' ');
    return run;
  }

  private open(name: string): Promise<ServiceDiscovery> {
    return openDiscovery(() => this.zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS }), '/services');
  }

  private async registerWorker(name: string): Promise<void> {
    try {
      await (await this.open(name)).register({ name: 'payout', address: name, port: 8080 });
    } catch (error) {
      if (!(error instanceof ConnectError)) throw error;
      await this.registerWorker(name);
    }
  }

  private async find(): Promise<Balancer> {
    return (await this.open(CALLER)).find('payout');
  }

  /** Restarts a random worker, crashes it, or pauses it for longer than its session timeout. */
  private injectWorkerFault(): void {
    const { simulation } = this.zoo;
    const name = WORKERS[simulation.random.integer(WORKERS.length)] as string;
    const machine = simulation.machine(name);
    if (!machine.isRunning || simulation.random.integer(3) === 0) {
      machine.crash();
      machine.restart();
      this.alive.add(name);
      void this.registerWorker(name);
    } else if (simulation.random.integer(2) === 0) {
      machine.crash();
      this.alive.delete(name);
    } else machine.freeze(3 * SESSION_TIMEOUT_MS);
  }

  private lastListSize = WORKERS.length;
  private observe(payout: Balancer): void {
    const names = namesIn(payout);
    if (new Set(names).size < names.length) this.duplicates++;
    if (names.length < this.lastListSize) this.departures++;
    this.lastListSize = names.length;
  }
}

const namesIn = (balancer: Balancer): string[] => balancer.instances.map(({ address }) => address).sort();

test('the list converges to exactly the live instances and never contains a duplicate', async () => {
  let departures = 0;
  for (let seed = 1; seed <= 12; seed++) {
    const run = await Run.of(seed);
    expect({ seed, duplicates: run.duplicates, listed: run.listed }).toEqual({
      seed,
      duplicates: 0,
      listed: [...run.alive].sort().join(' '),
    });
    departures += run.departures;
  }
  // Confirm that the faults made instances leave and return.
  expect(departures).toBeGreaterThan(20);
});
