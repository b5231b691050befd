/**
 * A client that keeps reconfiguring an ensemble: it adds, promotes, demotes and removes servers, including the leader. Once
 * stopped, it restores the original membership.
 */
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { formatQuorumServer, type PeerRole, type QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { EnsemblePlan, Feature } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { randomWeights } from '#simulator/cluster/ensemble/ensemble-setup.js';
import {
  ConnectError,
  QUORUM_PORT,
  type SimulatedEnsemble,
  type ZooKeeper,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

type Reconfiguration = Parameters<ZooKeeper['reconfigure']>[0];

const MAX_PAUSE_MS = 1500;

export class ReconfigNemesis {
  static readonly machine = 'operator';
  /** The number of successful reconfigurations. */
  reconfigCount = 0;
  private readonly zoo: SimulatedEnsemble;
  private readonly random: SeededRandom;
  private readonly features: readonly Feature[];
  private isStopped = false;
  /** Restored one at a time, because a new configuration needs a quorum of servers that are already synchronized. */
  private readonly toRestore: QuorumServer[];

  constructor(zoo: SimulatedEnsemble, features: readonly Feature[] = []) {
    this.features = features;
    this.zoo = zoo;
    this.random = zoo.simulation.random.fork(ReconfigNemesis.machine);
    this.toRestore = [...zoo.verifier.allMembers.values()];
  }

  /** @param restores false leaves the membership as it is */
  stop(restores = true): void {
    this.isStopped = true;
    if (!restores) this.toRestore.length = 0;
  }

  /** Resolves after `stop`, once the original membership is restored. */
  async run(): Promise<void> {
    const { toRestore } = this;
    while (toRestore.length > 0) {
      const client = await this.connect();
      while (client?.status === 'connected' && toRestore.length > 0) {
        const [next] = toRestore;
        const isDone = await this.change(
          client,
          this.isStopped && next ? { joining: [formatServerLine(next)] } : this.randomChange(),
        );
        if (isDone && this.isStopped) toRestore.shift();
        await this.pause();
      }
      await client?.close();
    }
  }

  /** Requests exactly these changes from one server, and writes after each, which a departing leader may still propose. */
  async runScript(changes: NonNullable<EnsemblePlan['reconfigs']>, to: number): Promise<void> {
    const { simulation } = this.zoo;
    const client = await this.zoo.connect(ReconfigNemesis.machine, { to, retryDelayMs: 20 });
    // The leader then has old confirmations, on which it must not rely later.
    await client.sync('/');
    for (const { atMs, ...change } of changes) {
      await this.pause(Math.max(0, atMs - simulation.nowMs));
      await client.reconfigure(change);
      await client.setData('/', `changed at ${atMs}`);
    }
  }

  private async connect(): Promise<ZooKeeper | null> {
    try {
      return await this.zoo.connect(ReconfigNemesis.machine);
    } catch (error) {
      if (!(error instanceof ConnectError)) throw error;
      return null;
    }
  }

  private async change(client: ZooKeeper, change: Reconfiguration): Promise<boolean> {
    try {
      const replies: Promise<unknown>[] = [client.reconfigure(change)];
      if (this.features.includes('writes behind reconfigs'))
        replies.push(client.setData('/', `change ${this.reconfigCount}`));
      await Promise.all(replies);
      this.reconfigCount++;
      return true;
    } catch (error) {
      if (error instanceof KeeperException) return false;
      throw error;
    }
  }

  private randomChange(): Reconfiguration {
    const servers = this.zoo.members.flatMap(({ id, configuration }) => configuration.quorum.allMembers.get(id) ?? []);
    const { random, features } = this;
    const target = random.pick(servers);
    const kind = random.integer(4);
    // Groups and weights can be changed only with the full list of members.
    if (kind === 1 || features.includes('weights')) {
      const members = servers.filter(() => random.integer(3) > 0);
      const voters = members.filter(({ role }) => role === 'participant').map(({ id }) => id);
      const weights =
        features.includes('weights') && !features.includes('an oracle') ? randomWeights(random, voters) : [];
      return { members: [...members.map((server) => this.withAnyPort(formatServerLine(server))), ...weights] };
    }
    if (kind === 0) return { leaving: [String(target.id)] };
    return {
      joining: [this.withAnyPort(formatServerLine(target, random.integer(3) === 0 ? 'observer' : 'participant'))],
    };
  }

  private withAnyPort(line: string): string {
    const changes = this.features.includes('changing ports') && this.random.withProbability(1 / 3);
    return changes ? line.replace(`:${QUORUM_PORT}:`, `:${QUORUM_PORT + 1}:`) : line;
  }

  private pause(durationMs = this.random.integer(MAX_PAUSE_MS)): Promise<void> {
    return new Promise((resolve) => this.zoo.simulation.schedule(durationMs, resolve));
  }
}

const formatServerLine = (server: QuorumServer, role: PeerRole = server.role): string =>
  `server.${server.id}=${formatQuorumServer({ ...server, role })}`;
