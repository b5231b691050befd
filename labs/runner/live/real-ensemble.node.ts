/**
 * A real three-process ensemble for lab demos. One server runs the learner's file. The other two are Apache ZooKeeper
 * if it is installed, and Zoowalk otherwise. The diagram shows the traffic between the learner's server and the others.
 *
 *     await using zoo = await RealEnsemble.plan({ learnerId: 3 });
 *     zoo.section('Your server and one other start');
 *     await zoo.start(1, 3);
 *     await zoo.request(1, 'create /a', (client) => client.create('/a'));
 *     console.log(zoo.lines().join('\n'));
 */

import { connect } from '#10-client-cnxn/api/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import type { TcpProxy } from '#tests/processes/tcp-proxy.node.js';
import { runZoowalk } from '#tests/processes/zoowalk-process.node.js';
import { LiveDiagram } from './live-diagram.node.js';
import { recordQuorumPackets } from './recording-proxy.node.js';

const SERVER_IDS = [1, 2, 3];
/** Discards the clients' warnings, since connection loss is expected here. */
const QUIET_WORLD = realWorld({ log: SILENT_LOG });
/** This process's lab conditions, passed on so that the server also uses the learner's files. */
const CONDITIONS = process.execArgv.flatMap((argument) => /^--conditions=(.+)$/.exec(argument)?.[1] ?? []);

interface RealEnsembleOptions {
  readonly learnerId: number;
  readonly observers?: readonly number[];
  /** Whether the other servers run the learner's file too. */
  readonly isLearnerOnAll?: boolean;
}

export class RealEnsemble implements AsyncDisposable {
  readonly learnerId: number;
  private readonly isLearnerOnAll: boolean;
  private readonly cluster: EnsembleUnderTest;
  /** By the IDs of the connecting server and its target, such as `1 3`. */
  private readonly proxies = new Map<string, TcpProxy>();
  private readonly diagram = new LiveDiagram();
  private readonly clients = new Map<number, ZooKeeper>();
  private readonly running = new Set<number>();

  private constructor(cluster: EnsembleUnderTest, options: RealEnsembleOptions) {
    this.cluster = cluster;
    this.learnerId = options.learnerId;
    this.isLearnerOnAll = options.isLearnerOnAll ?? false;
  }

  /**
   * Among servers with the same history, the one with the highest ID wins the election.
   * @param observers the IDs of additional, non-voting servers. Default: none
   */
  static async plan(options: RealEnsembleOptions): Promise<RealEnsemble> {
    const ensemble = new RealEnsemble(await EnsembleUnderTest.plan(SERVER_IDS, options.observers ?? []), options);
    await ensemble.installProxies();
    return ensemble;
  }

  nameOf(id: number): string {
    if (this.isLearners(id)) return `your server ${id}`;
    return `${peers.apacheServer.isInstalled() ? "Apache's" : 'our'} server ${id}`;
  }

  /** Starts a diagram section with a heading. */
  section(text: string): void {
    this.diagram.section(text);
  }

  /** Starts servers with their existing data, and waits until all are serving. @returns the leader's ID */
  async start(...ids: readonly number[]): Promise<number> {
    const { cluster, diagram } = this;
    const others = peers.apacheServer.isInstalled() ? 'apache' : 'ours';
    await Promise.all(
      ids.map((id) =>
        this.isLearners(id) ? cluster.startZoowalk(id, { conditions: CONDITIONS }) : cluster.start(id, others),
      ),
    );
    for (const id of ids) this.running.add(id);
    const leader = await cluster.waitUntilServing();
    for (const id of ids) {
      const roleLabel = cluster.member(id).role === 'observer' ? 'observes' : 'follows';
      diagram.event(this.nameOf(id), id === leader ? 'leads' : roleLabel);
    }
    return leader;
  }

  async kill(id: number): Promise<void> {
    this.diagram.event(this.nameOf(id), 'is killed');
    this.running.delete(id);
    await this.cluster.kill(id);
  }

  /** Waits until the remaining servers have elected a leader. @returns its ID */
  async waitForLeader(): Promise<number> {
    const leader = await this.cluster.waitUntilServing();
    this.diagram.event(this.nameOf(leader), 'leads');
    return leader;
  }

  /**
   * Sends a client request to a server.
   * @param description the request's label in the diagram
   * @returns the result, which the diagram shows if it is a string
   */
  async request<T>(id: number, description: string, run: (client: ZooKeeper) => Promise<T>): Promise<T> {
    const address = `127.0.0.1:${this.cluster.member(id).clientPort}`;
    // A server may take longer to restart than a session lasts.
    const client = this.clients.get(id) ?? (await connect(QUIET_WORLD, address, { renewSession: true }));
    this.clients.set(id, client);
    await client.until('connected');
    this.diagram.event(this.nameOf(id), `receives: ${description}`);
    const result = await run(client);
    this.diagram.event(this.nameOf(id), `replies${typeof result === 'string' ? `: ${result}` : ''}`);
    return result;
  }

  /** Runs one command of the shell, as a process of its own. @returns its output */
  async shell(id: number, ...words: readonly string[]): Promise<string> {
    this.diagram.event(this.nameOf(id), `receives: ${words.join(' ')}`);
    const address = `127.0.0.1:${this.cluster.member(id).clientPort}`;
    const { exitCode, stdout, stderr } = await runZoowalk(['cli', '-server', address, ...words]);
    if (exitCode !== 0) throw new Error(`${words.join(' ')} has failed on ${this.nameOf(id)}: ${stderr}`);
    return stdout.trim();
  }

  /** Renders the diagram. */
  lines(): string[] {
    return this.diagram.lines();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.clients.values()) client.close().catch(() => {});
    await this.cluster[Symbol.asyncDispose]();
    for (const proxy of this.proxies.values()) await proxy[Symbol.asyncDispose]();
  }

  private isLearners(id: number): boolean {
    return this.isLearnerOnAll || id === this.learnerId;
  }

  /** Routes the traffic between the learner's server and each of the others through proxies. */
  private async installProxies(): Promise<void> {
    const { cluster, learnerId, proxies, diagram } = this;
    const others = SERVER_IDS.filter((id) => id !== learnerId);
    for (const [from, to] of others.flatMap((id) => [[id, learnerId] as const, [learnerId, id] as const])) {
      const route = { from: this.nameOf(from), to: this.nameOf(to), port: cluster.member(to).quorumPort };
      const proxy = await recordQuorumPackets(route, (packet) => diagram.message(packet.from, packet.to, packet.text));
      proxies.set(`${from} ${to}`, proxy);
    }
    cluster.portsFor = (id, other) => {
      const { electionPort, quorumPort } = other;
      return [{ electionPort, quorumPort: proxies.get(`${id} ${other.id}`)?.port ?? quorumPort }];
    };
  }
}
