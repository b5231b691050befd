/**
 * Somebody who changes who is in an ensemble, again and again: servers get a vote, lose it, or have to go, the leader like any
 * other. When all is over, they all are what they were in the beginning.
 */
import type { Random } from '#00-introduction/world.js';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { formatQuorumServer, type PeerRole, type QuorumServer } from '#14-leader-election/quorum-server.js';
import {
  ConnectError,
  type SimulatedEnsemble,
  type ZooKeeper,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';

type Reconfiguration = Parameters<ZooKeeper['reconfigure']>[0];

const LONGEST_PAUSE_MS = 1500;

export class RestlessOperator {
  static readonly machine = 'operator';
  /** How many changes were made. */
  changes = 0;
  private readonly zoo: SimulatedEnsemble;
  private readonly random: Random;
  private isStopped = false;

  constructor(zoo: SimulatedEnsemble) {
    this.zoo = zoo;
    this.random = zoo.simulation.random.fork(RestlessOperator.machine);
  }

  stop(): void {
    this.isStopped = true;
  }

  /** @returns when it was stopped, and all servers are what they were */
  async run(): Promise<void> {
    // One at a time: the new configuration has to have a quorum of those that log already.
    const owed = [...this.zoo.verifier.allMembers.values()];
    while (owed.length > 0) {
      const client = await this.connect();
      while (client?.status === 'connected' && owed.length > 0) {
        const [next] = owed;
        const isDone = await this.change(
          client,
          this.isStopped && next ? { joining: [lineOf(next)] } : this.anyChange(),
        );
        if (isDone && this.isStopped) owed.shift();
        await this.pause();
      }
      await client?.close();
    }
  }

  private async connect(): Promise<ZooKeeper | null> {
    try {
      return await this.zoo.connect(RestlessOperator.machine);
    } catch (error) {
      if (!(error instanceof ConnectError)) throw error;
      return null;
    }
  }

  private async change(client: ZooKeeper, change: Reconfiguration): Promise<boolean> {
    try {
      await client.reconfigure(change);
      this.changes++;
      return true;
    } catch (error) {
      if (error instanceof KeeperException) return false;
      throw error;
    }
  }

  private anyChange(): Reconfiguration {
    const servers = [...this.zoo.verifier.allMembers.values()];
    const one = servers[this.random.integer(servers.length)] as QuorumServer;
    switch (this.random.integer(4)) {
      case 0:
        return { leaving: [String(one.id)] };
      case 1:
        return { members: servers.filter(() => this.random.integer(3) > 0).map((server) => lineOf(server)) };
      default:
        return { joining: [lineOf(one, this.random.integer(3) === 0 ? 'observer' : 'participant')] };
    }
  }

  private pause(): Promise<void> {
    return new Promise((resolve) => {
      this.zoo.simulation.schedule(this.random.integer(LONGEST_PAUSE_MS), resolve);
    });
  }
}

const lineOf = (server: QuorumServer, role: PeerRole = server.role): string =>
  `server.${server.id}=${formatQuorumServer({ ...server, role })}`;
