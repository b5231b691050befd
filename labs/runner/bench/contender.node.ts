/** One column of a lab's benchmark: the servers of one implementation, and the build that its clients run. */
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { waitForFirstSession } from '../../../bench/servers/first-session.node.js';
import type { ServerBuild } from '../finale/build-server.node.js';

export interface Deployment {
  /** One voter is a standalone server. */
  readonly voters: number;
  readonly observers?: number;
  /** Additional zoo.cfg entries. */
  readonly config?: Readonly<Record<string, string>>;
}

const CONFIG = { tickTime: '2000', initLimit: '10', syncLimit: '5', maxClientCnxns: '0' };
const APACHE_OPTIONS = { heapMb: 1024, javaOptions: [], logLevel: 'error' } as const;
const START_TIMEOUT_MS = 60_000;

export class Contender implements AsyncDisposable {
  readonly ensemble: EnsembleUnderTest;
  /** The Node.js arguments that run client-driver.node.ts. */
  readonly driver: readonly string[];
  private readonly server: ServerBuild | 'apache';

  private constructor(ensemble: EnsembleUnderTest, server: ServerBuild | 'apache', client: ServerBuild) {
    this.ensemble = ensemble;
    this.server = server;
    this.driver = client.benchDriver;
  }

  /** No server runs until `start` is called. */
  static async plan(server: ServerBuild | 'apache', client: ServerBuild, deployment: Deployment): Promise<Contender> {
    const { voters, observers = 0, config } = deployment;
    const ids = Array.from({ length: voters + observers }, (_, index) => index + 1);
    const ensemble = await EnsembleUnderTest.plan(ids.slice(0, voters), ids.slice(voters), { ...CONFIG, ...config });
    return new Contender(ensemble, server, client);
  }

  /** Starts servers on their existing data, by default all, and waits until each accepts a session. */
  async start(ids: readonly number[] = [...this.ensemble.members.keys()]): Promise<void> {
    const { ensemble, server } = this;
    const launch = (id: number): Promise<unknown> =>
      server === 'apache' ? ensemble.startApache(id, APACHE_OPTIONS) : ensemble.startZoowalk(id, server);
    await Promise.all(ids.flatMap((id) => [launch(id), waitForFirstSession(this.portOf(id), START_TIMEOUT_MS)]));
  }

  /** @returns the ID of a server that currently has this role */
  async find(role: 'leader' | 'follower' | 'observer'): Promise<number> {
    const { members } = this.ensemble;
    if (members.size === 1) return 1;
    const leader = await this.ensemble.waitUntilServing();
    const wanted = role === 'observer' ? 'observer' : 'participant';
    const other = [...members.values()].find((member) => member.id !== leader && member.role === wanted);
    return role === 'leader' ? leader : (other?.id ?? leader);
  }

  get pids(): number[] {
    return [...this.ensemble.members.keys()].map((id) => this.ensemble.pidOf(id));
  }

  portOf(id: number): number {
    return this.ensemble.member(id).clientPort;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.ensemble[Symbol.asyncDispose]();
  }
}
