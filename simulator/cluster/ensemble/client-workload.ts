/**
 * A client workload for simulated ensembles. It continuously reads, writes and watches znodes that it shares with other
 * clients, and creates ephemeral nodes. It checks nothing itself; `checkSessions` verifies the replies afterward.
 */
import type { Random } from '#00-introduction/world.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
import { deferred } from '#runtime/deferred.js';
import {
  ConnectError,
  type SimulatedEnsemble,
  type ZooKeeper,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { createTreeRequests, TWINS } from '#simulator/cluster/ensemble/tree-requests.js';

const REGISTERS = ['/one', '/two', '/three'];
const BALLAST = '/ballast';

export interface ClientProfile {
  readonly isWriter: boolean;
  readonly sessionTimeoutMs: number;
  readonly maxConcurrentRequests: number;
  /** Between two bursts of requests. */
  readonly maxPauseMs: number;
  readonly connectOptions?: Parameters<SimulatedEnsemble['connect']>[1];
  /** Shorter values are padded to this length. */
  readonly valueBytes: number;
  /** The size of a znode that only makes the tree large; 0 for none. */
  readonly ballastBytes: number;
  readonly canBeReadOnly: boolean;
  /** It sometimes closes its session right behind a burst of requests, and opens another. */
  readonly closesSessions: boolean;
  /** It works faster, and most of its requests come from `createTreeRequests`. */
  readonly reshapesTree: boolean;
  /** It watches a znode that changes only at the end of the run, so every reconnection has a watch to restore. */
  readonly keepsWatch: boolean;
}

const DEFAULT_PROFILE: ClientProfile = {
  isWriter: true,
  // Short enough that sessions sometimes expire.
  sessionTimeoutMs: 4000,
  maxConcurrentRequests: 4,
  maxPauseMs: 400,
  valueBytes: 0,
  ballastBytes: 0,
  canBeReadOnly: false,
  closesSessions: false,
  reshapesTree: false,
  keepsWatch: false,
};

export class ClientWorkload {
  readonly name: string;
  private readonly zoo: SimulatedEnsemble;
  private readonly random: Random;
  private readonly profile: ClientProfile;
  private readonly sendTreeRequest: ReturnType<typeof createTreeRequests> | null;
  private readonly done = deferred();
  private zooKeeper: ZooKeeper | null = null;
  private isStopped = false;
  private writeCount = 0;

  constructor(zoo: SimulatedEnsemble, name: string, profile: Partial<ClientProfile> = {}) {
    this.zoo = zoo;
    this.name = name;
    this.profile = { ...DEFAULT_PROFILE, ...profile };
    this.random = zoo.simulation.random.fork(name);
    const { reshapesTree, isWriter } = this.profile;
    this.sendTreeRequest =
      reshapesTree && isWriter ? createTreeRequests(zoo.simulation.random.fork(`${name} tree`)) : null;
  }

  stop(): void {
    this.isStopped = true;
  }

  /** Resolves after `stop`, once the client has read every register a final time. */
  run(): Promise<void> {
    this.runProcess().then(this.done.resolve, this.done.reject);
    return this.done.promise;
  }

  /** Kills the process. The next one resumes its session by ID and password, and numbers its requests from 1 again. */
  restart(): void {
    const { zooKeeper } = this;
    const machine = this.zoo.simulation.machine(this.name);
    machine.kill();
    machine.restart();
    const session = zooKeeper ? { id: zooKeeper.sessionId, password: zooKeeper.sessionPassword } : undefined;
    this.runProcess(session).then(this.done.resolve, this.done.reject);
  }

  /** If the process is killed, its calls never settle, and neither does this one. */
  private async runProcess(session?: ConnectOptions['session']): Promise<void> {
    for (let resumed = session; ; resumed = undefined) {
      // The final reads need a server with a quorum, and a session that outlasts a slow disk.
      const { sessionTimeoutMs, canBeReadOnly } = this.isStopped ? DEFAULT_PROFILE : this.profile;
      const options = {
        ...this.profile.connectOptions,
        sessionTimeoutMs,
        canBeReadOnly,
        ...(resumed && { session: resumed }),
      };
      this.zooKeeper = await ignoreClientErrors(this.zoo.connect(this.name, options));
      if (this.zooKeeper && (await this.runSession(this.zooKeeper, resumed === undefined))) return;
    }
  }

  /** @returns false if the session ended before the final reads */
  private async runSession(zooKeeper: ZooKeeper, isNew: boolean): Promise<boolean> {
    if (isNew) for (const register of REGISTERS) await ignoreClientErrors(zooKeeper.create(register));
    // The ballast comes between the twins, so that a snapshot writes them in different slices.
    if (this.profile.reshapesTree) await ignoreClientErrors(zooKeeper.create(TWINS[0]));
    if (this.profile.ballastBytes > 0) await ignoreClientErrors(this.createBallast(zooKeeper));
    if (this.profile.reshapesTree) await ignoreClientErrors(zooKeeper.create(TWINS[1]));
    const watched = `/watched-by-${this.name}`;
    if (this.profile.keepsWatch) await ignoreClientErrors(this.watch(zooKeeper, watched));
    while (!this.isStopped) {
      const replies = Array.from({ length: 1 + this.random.integer(this.profile.maxConcurrentRequests) }, () =>
        this.sendRandomRequest(zooKeeper),
      );
      if (this.profile.closesSessions && this.random.integer(4) === 0) replies.push(zooKeeper.close());
      await Promise.all(replies.map(ignoreClientErrors));
      if (isSessionEnded(zooKeeper)) return false;
      await this.pause();
    }
    if (this.profile.keepsWatch) await ignoreClientErrors(zooKeeper.setData(watched, this.nextValue()));
    return (await ignoreClientErrors(this.readRegisters(zooKeeper))) !== null;
  }

  /** Retries throttled reads after a pause. Clients that started over at once would keep throttling one another. */
  private readRegisters(zooKeeper: ZooKeeper): Promise<unknown> {
    const reads = REGISTERS.map((register) => zooKeeper.getData(register));
    return Promise.all([zooKeeper.sync(), ...reads]).catch((error: KeeperException) => {
      if (error.code !== ErrorCode.ThrottledOp) throw error;
      return this.pause(10 * this.profile.maxPauseMs).then(() => this.readRegisters(zooKeeper));
    });
  }

  private pause(maxMs = this.profile.maxPauseMs / (this.sendTreeRequest ? 4 : 1)): Promise<void> {
    return new Promise((resolve) => this.zoo.simulation.schedule(this.random.integer(maxMs), resolve));
  }

  private async watch(zooKeeper: ZooKeeper, path: string): Promise<void> {
    if (!(await zooKeeper.exists(path))) await zooKeeper.create(path);
    await zooKeeper.getData(path, { watch: () => {} });
  }

  private async createBallast(zooKeeper: ZooKeeper): Promise<void> {
    if (!(await zooKeeper.exists(BALLAST))) await zooKeeper.create(BALLAST, ''.padEnd(this.profile.ballastBytes));
  }

  /** Unique, so that the checker can tell which request a transaction came from. */
  private nextValue(): string {
    return `${this.name} ${++this.writeCount}`.padEnd(this.profile.valueBytes);
  }

  private async sendRandomRequest(zooKeeper: ZooKeeper): Promise<unknown> {
    if (this.sendTreeRequest && this.random.integer(4) > 0) return this.sendTreeRequest(zooKeeper, this.nextValue());
    const register = REGISTERS[this.random.integer(REGISTERS.length)] as string;
    switch (this.random.integer(this.profile.isWriter ? 8 : 3)) {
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
          { op: 'setData', path: register, data: this.nextValue() },
          { op: 'check', path: REGISTERS[0] as string, version: -1 },
        ]);
      default:
        return zooKeeper.setData(register, this.nextValue());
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
