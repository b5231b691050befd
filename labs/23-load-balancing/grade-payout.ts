/** The simulated checks of lab 23: shops balance calls with the learner's file while workers and ZooKeeper fail. */
import type { Balancer } from '#23-load-balancing/balancer.js';
import { NoInstanceError } from '#23-load-balancing/instance-pool.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import { runWorkload, type Shop, Worker } from '#simulator/workloads/request-workload.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

const WORKERS = ['w1', 'w2', 'w3', 'w4'];
const SHOPS = ['shop1', 'shop2'];
const COOLDOWN_MS = 3000;
const PAUSE_MS = 2500;
const DURATION_MS = 15_000;
const SESSION_TIMEOUT_MS = 4000;

/** One worker crashes, another pauses briefly, and two stay healthy. */
export async function checkCooldown(attempt: SimulatedAttempt): Promise<void> {
  const { shops, workers } = await startService(attempt);
  const { simulation } = attempt.zoo;
  const [crashes = '', pauses = ''] = attempt.random.integer(2) === 0 ? ['w1', 'w2'] : ['w3', 'w4'];
  simulation.schedule(attempt.random.integer(2000), () => {
    attempt.record(`${crashes} loses power`);
    simulation.machine(crashes).crash();
  });
  simulation.schedule(attempt.random.integer(2000), () => {
    // Keep the pause shorter than the session timeout. A worker that left the list would return as a new member.
    attempt.record(`${pauses} pauses for ${PAUSE_MS} ms`);
    simulation.machine(pauses).freeze(PAUSE_MS);
  });
  const monitored = shops.map((shop, index) => new MonitoredShop(attempt, SHOPS[index] as string, shop));
  await attempt.zoo.settle(runWorkload(simulation, monitored, workers, DURATION_MS));
  for (const { violation } of monitored) if (violation) attempt.fail(...violation);
}

/** ZooKeeper restarts without its data, so the workers have to register again. */
export async function checkRegistryDataLoss(attempt: SimulatedAttempt): Promise<void> {
  const { shops, workers } = await startService(attempt);
  const { zoo } = attempt;
  zoo.simulation.schedule(1000, () => {
    attempt.record('ZooKeeper loses its disk and restarts with an empty one');
    zoo.crash();
    zoo.machine.disk.replace();
    void zoo.restart();
  });
  let refused: string | null = null;
  const monitored = shops.map(
    (shop, index): Shop => ({
      call: (run, options) =>
        shop.call(run, options).catch((error: unknown) => {
          if (error instanceof NoInstanceError) refused ??= `${SHOPS[index]} has no worker to call: ${error.message}`;
          throw error;
        }),
    }),
  );
  const { failed } = await zoo.settle(runWorkload(zoo.simulation, monitored, workers, DURATION_MS));
  if (refused !== null) attempt.fail('the healthy workers are still called', refused, 'an empty list');
  attempt.equal(failed, 0, 'the number of failed requests while all workers are healthy');
}

async function startService(attempt: SimulatedAttempt) {
  const zoo = attempt.server({ config: { tickTimeMs: 1000 } });
  await zoo.settle(zoo.start());
  const open = (name: string) =>
    zoo.settle(openDiscovery(() => zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS }), '/services'));
  const workers = new Map<string, Worker>();
  for (const name of WORKERS) {
    const discovery = await open(name);
    await zoo.settle(discovery.register({ name: 'payout', address: name, port: 8080 }));
    workers.set(name, new Worker(zoo.simulation.machine(name), attempt.random.fork(name)));
  }
  const shops: Balancer[] = [];
  for (const name of SHOPS) {
    const discovery = await open(name);
    shops.push(await zoo.settle(discovery.find('payout', { strategy: 'random', cooldownMs: COOLDOWN_MS })));
  }
  return { shops, workers };
}

/** Wraps a shop and detects calls to a worker that the shop should know to be in cooldown. */
class MonitoredShop implements Shop {
  violation: [expected: string, got: string, what: string] | null = null;
  private readonly attempt: SimulatedAttempt;
  private readonly name: string;
  private readonly shop: Shop;
  /** The time of each worker's last failure, unless a later call to it has succeeded. */
  private readonly failedMs = new Map<string, number>();
  private readonly probedMs = new Map<string, number>();

  constructor(attempt: SimulatedAttempt, name: string, shop: Shop) {
    this.attempt = attempt;
    this.name = name;
    this.shop = shop;
  }

  readonly call: Shop['call'] = (run, options) =>
    this.shop.call(async (instance) => {
      const { address } = instance;
      const startedMs = this.nowMs;
      this.onCallStart(address);
      try {
        const reply = await run(instance);
        if (startedMs > (this.failedMs.get(address) ?? 0)) {
          this.failedMs.delete(address);
          this.probedMs.delete(address);
        }
        return reply;
      } catch (error) {
        if (!this.failedMs.has(address)) this.attempt.record(`the call from ${this.name} to ${address} fails`);
        this.failedMs.set(address, this.nowMs);
        throw error;
      }
    }, options);

  private onCallStart(address: string): void {
    const failedMs = this.failedMs.get(address);
    if (failedMs === undefined) return;
    const sinceFailureMs = this.nowMs - failedMs;
    const sinceProbeMs = this.nowMs - (this.probedMs.get(address) ?? Number.NEGATIVE_INFINITY);
    this.probedMs.set(address, this.nowMs);
    const expected = `a cooldown of ${COOLDOWN_MS} ms for ${address} while other workers are healthy`;
    if (sinceFailureMs < COOLDOWN_MS) {
      this.violation ??= [
        expected,
        `${this.name} calls it ${sinceFailureMs.toFixed(0)} ms after a failure`,
        'the worker that a shop calls',
      ];
    } else if (sinceProbeMs < COOLDOWN_MS) {
      const got = `${this.name} calls it again ${sinceProbeMs.toFixed(0)} ms after a probe that has not completed`;
      this.violation ??= [expected, got, 'the worker that a shop calls'];
    }
  }

  private get nowMs(): number {
    return this.attempt.zoo.simulation.nowMs;
  }
}
