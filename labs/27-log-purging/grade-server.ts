/** The simulated server of lab 27, and a client that writes to it. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { findGap } from '#simulator/checkers/log-gap-check.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

export const DIRECTORIES = { snapshotDirectory: '/data/version-2', logDirectory: '/data/version-2' };

/** A server that takes snapshots and purges frequently. After every deletion, it is checked for a gap in the logs. */
export class PurgingServer {
  private readonly attempt: SimulatedAttempt;
  private gap: ReturnType<typeof findGap> = null;

  static async start(attempt: SimulatedAttempt): Promise<PurgingServer> {
    const zoo = attempt.server({ config: { snapCount: 12, purgeIntervalMs: 30 } });
    await zoo.settle(zoo.start());
    return new PurgingServer(attempt);
  }

  private constructor(attempt: SimulatedAttempt) {
    this.attempt = attempt;
    const { zoo } = attempt;
    zoo.simulation.onEvent((event) => {
      if (event.kind === 'remove' && zoo.server) this.checkForGap(Number(zoo.server.lastZxid));
    });
  }

  /** @param last the zxid of the last acknowledged transaction */
  checkForGap(last: number): void {
    this.gap ??= findGap(this.attempt.zoo.machine.world.disk, DIRECTORIES, last);
  }

  expectNoGap(): void {
    const { gap } = this;
    const actual = `${gap?.snapshot} existed, but transaction 0x${gap?.zxid.toString(16)} was in no log`;
    this.attempt.assert(gap === null, 'every snapshot is followed by all later logs', actual);
  }
}

export async function write(attempt: SimulatedAttempt, name: string, count: number): Promise<void> {
  const { zoo } = attempt;
  const client = await zoo.settle(zoo.connect(name));
  attempt.record(`${name} creates ${count} nodes`);
  for (let written = 0; written < count; written++)
    await zoo.settle(client.create('/node-', '', { mode: CreateMode.persistentSequential }));
}
