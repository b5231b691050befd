/** One column of a lab's benchmark: the servers of one implementation, and the build that its clients run. */
import type { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';
import { planEnsemble } from '../../../bench/servers/ensemble.node.js';
import { waitForFirstSession } from '../../../bench/servers/first-session.node.js';
import type { ServerBuild } from '../finale/build-server.node.js';
import { type Lab, LabError } from '../project.node.js';
import type { ClientWorkloadName } from './client-workloads.js';
import type { Measurement } from './measurement.js';

export interface Deployment {
  /** One voter is a standalone server. */
  readonly voters: number;
  readonly observers?: number;
  /** Additional zoo.cfg entries. */
  readonly config?: Readonly<Record<string, string>>;
}

const APACHE_OPTIONS = { heapMb: 1024, javaOptions: [], logLevel: 'error' } as const;
const START_TIMEOUT_MS = 60_000;
const DRIVER_GRACE_MS = 60_000;

export class Contender implements AsyncDisposable {
  readonly ensemble: EnsembleUnderTest;
  private readonly server: ServerBuild | 'apache';
  private readonly client: ServerBuild;
  private readonly name: string;
  private driver: InteractiveProcess | null = null;

  private constructor(ensemble: EnsembleUnderTest, server: ServerBuild | 'apache', client: ServerBuild, name: string) {
    this.ensemble = ensemble;
    this.server = server;
    this.client = client;
    this.name = name;
  }

  /** No server runs until `start` is called. */
  static async plan(
    server: ServerBuild | 'apache',
    client: ServerBuild,
    deployment: Deployment,
    name: string,
  ): Promise<Contender> {
    const { voters, observers = 0, config } = deployment;
    const ensemble = await planEnsemble({ voters, observers }, { standaloneEnabled: 'true', ...config });
    return new Contender(ensemble, server, client, name);
  }

  /** @throws {LabError} (as a rejection) if the step fails; the message has the end of the servers' logs */
  async attempt<T>(lab: Lab, step: string, run: () => Promise<T>): Promise<T> {
    return run().catch((error: Error) => {
      const log = this.ensemble.logText().trimEnd().split('\n').slice(-5).join('\n');
      throw new LabError(
        `The benchmark failed (${this.name}, ${step}): ${error.message}\n\n${log}\n\nTo grade your file: npm run lab ${Number(lab.number)}`,
      );
    });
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

  /** Runs a workload in client-driver.node.ts, whose process stays warm until `stopClient` is called. */
  async runClient(workload: ClientWorkloadName, durationMs: number): Promise<Measurement> {
    const port = this.portOf(await this.find('leader'));
    this.driver ??= spawnInteractive(process.execPath, [...this.client.benchDriver, workload, `${port}`]);
    this.driver.sendLine(`${durationMs}`);
    // The learner's file may print too.
    const output = await this.driver.waitFor(/^\{"opsPerSecond".*\n/m, durationMs + DRIVER_GRACE_MS);
    return JSON.parse(output.trim().split('\n').at(-1) ?? '') as Measurement;
  }

  async stopClient(): Promise<void> {
    // The sessions must end cleanly, because their ephemeral znodes would block the next driver.
    this.driver?.sendLine('stop');
    await this.driver?.waitFor(/^stopped\n/m).catch(() => {});
    await this.driver?.[Symbol.asyncDispose]();
    this.driver = null;
  }

  get pids(): number[] {
    return [...this.ensemble.members.keys()].map((id) => this.ensemble.pidOf(id));
  }

  portOf(id: number): number {
    return this.ensemble.member(id).clientPort;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.driver?.[Symbol.asyncDispose]();
    await this.ensemble[Symbol.asyncDispose]();
  }
}
