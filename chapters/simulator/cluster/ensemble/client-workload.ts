/**
 * A client that never rests: it writes and reads what others write and read as well, watches it, and makes nodes that go
 * with its session. It draws no conclusions; whether all answers were right is for somebody else to say.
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
const MOST_AT_ONCE = 4;
const LONGEST_PAUSE_MS = 400;
/** Short enough to end now and then. */
const SESSION_TIMEOUT_MS = 4000;

export class BusyClient {
  readonly name: string;
  private readonly zoo: SimulatedEnsemble;
  private readonly random: Random;
  private readonly writes: boolean;
  private isStopped = false;
  private written = 0;

  /** @param writes false: it only looks at what others do */
  constructor(zoo: SimulatedEnsemble, name: string, writes = true) {
    this.zoo = zoo;
    this.name = name;
    this.writes = writes;
    this.random = zoo.simulation.random.fork(name);
  }

  stop(): void {
    this.isStopped = true;
  }

  /** @returns when it was stopped, and has looked at everything once more */
  async run(): Promise<void> {
    for (;;) {
      const zooKeeper = await unlessGone(this.zoo.connect(this.name, { sessionTimeoutMs: SESSION_TIMEOUT_MS }));
      if (zooKeeper && (await this.work(zooKeeper))) return;
    }
  }

  /** @returns false when the session has ended before */
  private async work(zooKeeper: ZooKeeper): Promise<boolean> {
    for (const register of REGISTERS) await unlessGone(zooKeeper.create(register));
    while (!this.isStopped) {
      const answers = Array.from({ length: 1 + this.random.integer(MOST_AT_ONCE) }, () => this.ask(zooKeeper));
      await Promise.all(answers.map(unlessGone));
      if (isOver(zooKeeper)) return false;
      await new Promise<void>((resolve) => {
        this.zoo.simulation.schedule(this.random.integer(LONGEST_PAUSE_MS), resolve);
      });
    }
    const reads = REGISTERS.map((register) => zooKeeper.getData(register));
    return (await unlessGone(Promise.all([zooKeeper.sync(), ...reads]))) !== null;
  }

  private async ask(zooKeeper: ZooKeeper): Promise<unknown> {
    const register = REGISTERS[this.random.integer(REGISTERS.length)] as string;
    switch (this.random.integer(this.writes ? 8 : 3)) {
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
          { op: 'setData', path: register, data: `${this.name} ${++this.written}` },
          { op: 'check', path: REGISTERS[0] as string, version: -1 },
        ]);
      default:
        return zooKeeper.setData(register, `${this.name} ${++this.written}`);
    }
  }
}

const isOver = ({ state }: ZooKeeper): boolean => state === 'Expired' || state === 'Closed';

/** @returns null instead of what goes wrong when servers are lost */
async function unlessGone<T>(answer: Promise<T>): Promise<T | null> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof KeeperException || error instanceof ConnectError) return null;
    throw error;
  }
}
