/**
 * The background load: the simulator's `ClientWorkload`, running against real servers. Each server has one client that stays with
 * it through every fault. As many clients again fail over between all servers.
 */

import type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
import { ClientWorkload } from '#simulator/cluster/ensemble/client-workload.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { SERVER_IDS } from '#tests/faults/faulty-ensemble.node.js';
import { RECOVERY_LIMIT_MS } from '#tests/faults/limits.js';
import type { RecordedClients } from '#tests/faults/recorded-clients.node.js';
import { Violation, waitUntilResolved } from '#tests/faults/violation.node.js';

/** Divides the think time of a `ClientWorkload`, for a few hundred operations per second in total. */
const SPEEDUP = 4;

export class Workload implements Disposable {
  /** The first unexpected error of a client. */
  violation: Violation | null = null;
  private readonly clients: ClientWorkload[] = [];
  private readonly running = new Set<string>();
  /** While the load is suspended: the clients that wait to continue. */
  private suspended: (() => void)[] | null = null;

  constructor(recorded: RecordedClients, random: SeededRandom) {
    for (const id of SERVER_IDS) {
      this.start(`pinned${id}`, [id], recorded, random);
      this.start(`roaming${id}`, SERVER_IDS, recorded, random);
    }
  }

  /** Each client finishes its outstanding requests and then only pings, until `resume`. */
  suspend(): void {
    this.suspended ??= [];
  }

  resume(): void {
    const waiting = this.suspended ?? [];
    this.suspended = null;
    for (const run of waiting) run();
  }

  /** @throws {Violation} (as a rejection) a client is still waiting for a reply after the recovery limit */
  finish(): Promise<void> {
    this[Symbol.dispose]();
    return waitUntilResolved('every-request-completes', RECOVERY_LIMIT_MS, () =>
      this.running.size === 0 ? null : `these clients still wait for replies: ${[...this.running].join(', ')}`,
    );
  }

  [Symbol.dispose](): void {
    for (const client of this.clients) client.stop();
    this.resume();
  }

  private start(name: string, ids: readonly number[], recorded: RecordedClients, random: SeededRandom): void {
    const schedule = (delayMs: number, run: () => void): void => {
      setTimeout(() => (this.suspended ? this.suspended.push(run) : run()), delayMs / SPEEDUP);
    };
    const connect = (_: string, options: ConnectOptions) => recorded.connect(name, ids, options);
    // These are the only parts of a simulated ensemble that a ClientWorkload uses.
    const host = { connect, simulation: { random, schedule } } as unknown as SimulatedEnsemble;
    const client = new ClientWorkload(host, name);
    this.clients.push(client);
    this.running.add(name);
    client
      .run()
      .catch((error) => {
        this.violation ??= new Violation('every-request-completes', `client ${name} failed: ${error}`);
      })
      .finally(() => this.running.delete(name));
  }
}
