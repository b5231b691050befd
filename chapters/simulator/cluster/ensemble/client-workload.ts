/**
 * A client workload for simulated ensembles. It continuously reads, writes and watches znodes that it shares with other
 * clients, and creates ephemeral nodes. It checks nothing itself; `checkSessions` verifies the replies afterward.
 */
import type { Random } from '#00-introduction/world.js';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import {
  ConnectError,
  type SimulatedEnsemble,
  type ZooKeeper,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

const REGISTERS = ['/one', '/two', '/three'];
const MAX_CONCURRENT_REQUESTS = 4;
const MAX_PAUSE_MS = 400;
/** Short enough that sessions sometimes expire. */
const SESSION_TIMEOUT_MS = 4000;

export class ClientWorkload {
  readonly name: string;
  private readonly zoo: SimulatedEnsemble;
  private readonly random: Random;
  private readonly isWriter: boolean;
  private isStopped = false;
  private writeCount = 0;

  /** @param isWriter false for a read-only client */
  constructor(zoo: SimulatedEnsemble, name: string, isWriter = true) {
    this.zoo = zoo;
    this.name = name;
    this.isWriter = isWriter;
    this.random = zoo.simulation.random.fork(name);
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Resolves after `stop`, once the client has read every register a final time. */
  async run(): Promise<void> {
    for (;;) {
      const zooKeeper = await ignoreClientErrors(this.zoo.connect(this.name, { sessionTimeoutMs: SESSION_TIMEOUT_MS }));
      if (zooKeeper && (await this.runSession(zooKeeper))) return;
    }
  }

  /** @returns false if the session ended before the final reads */
  private async runSession(zooKeeper: ZooKeeper): Promise<boolean> {
    for (const register of REGISTERS) await ignoreClientErrors(zooKeeper.create(register));
    while (!this.isStopped) {
      const replies = Array.from({ length: 1 + this.random.integer(MAX_CONCURRENT_REQUESTS) }, () =>
        this.sendRandomRequest(zooKeeper),
      );
      await Promise.all(replies.map(ignoreClientErrors));
      if (isSessionEnded(zooKeeper)) return false;
      await new Promise<void>((resolve) => {
        this.zoo.simulation.schedule(this.random.integer(MAX_PAUSE_MS), resolve);
      });
    }
    const reads = REGISTERS.map((register) => zooKeeper.getData(register));
    return (await ignoreClientErrors(Promise.all([zooKeeper.sync(), ...reads]))) !== null;
  }

  private async sendRandomRequest(zooKeeper: ZooKeeper): Promise<unknown> {
    const register = REGISTERS[this.random.integer(REGISTERS.length)] as string;
    switch (this.random.integer(this.isWriter ? 8 : 3)) {
      case 0:
        return zooKeeper.getData(register);
      case 1:
        return zooKeeper.getData(register, { watch: () => {} });
      case 2:
        return Promise.all([zooKeeper.sync(register), zooKeeper.getData(register)]);
      case 3:
        return zooKeeper.create(`/${this.name}-`, '', { mode: CreateMode.ephemeralSequential });
      case 4:
        return zooKeeper.multi([
          { op: 'setData', path: register, data: `${this.name} ${++this.writeCount}` },
          { op: 'check', path: REGISTERS[0] as string, version: -1 },
        ]);
      default:
        return zooKeeper.setData(register, `${this.name} ${++this.writeCount}`);
    }
  }
}

const isSessionEnded = ({ state }: ZooKeeper): boolean => state === 'Expired' || state === 'Closed';

/** @returns null instead of the errors that server failures cause */
async function ignoreClientErrors<T>(reply: Promise<T>): Promise<T | null> {
  try {
    return await reply;
  } catch (error) {
    if (error instanceof KeeperException || error instanceof ConnectError) return null;
    throw error;
  }
}
