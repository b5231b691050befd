/**
 * An ensemble of three server processes with injectable network and disk faults, monitored for crashes and memory use.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyTree, removeTree } from '#runtime/node/file-tree.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { MIB, RSS_LIMIT_BYTES, ZOO_CFG } from '#tests/faults/limits.js';
import { ProxiedNetwork } from '#tests/faults/proxied-network.node.js';
import { Violation } from '#tests/faults/violation.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { rssBytesOf } from '#tests/processes/process-stat.node.js';
import type { ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

export const SERVER_IDS: readonly number[] = [1, 2, 3];

const RSS_SAMPLE_MS = 100;
const MNTR_TIMEOUT_MS = 5000;

export class FaultyEnsemble implements AsyncDisposable {
  readonly servers: EnsembleUnderTest;
  readonly network: ProxiedNetwork;
  /** The highest RSS of any server so far. Stays 0 on systems without /proc. */
  peakRssBytes = 0;
  /** The first time that a server exited on its own or exceeded the RSS limit. */
  violation: Violation | null = null;
  private readonly program: readonly string[];
  private readonly started: { readonly id: number; readonly server: ZoowalkProcess }[] = [];
  private readonly running = new Map<number, ZoowalkProcess>();
  private readonly sampler = setInterval(() => this.sampleRss(), RSS_SAMPLE_MS);

  private constructor(servers: EnsembleUnderTest, network: ProxiedNetwork, program: readonly string[]) {
    this.servers = servers;
    this.network = network;
    this.program = program;
  }

  /**
   * No server runs until `startMissing`.
   * @param program the arguments that make Node run `zoowalk`
   */
  static async plan(program: readonly string[]): Promise<FaultyEnsemble> {
    const servers = await EnsembleUnderTest.plan(SERVER_IDS, [], ZOO_CFG);
    return new FaultyEnsemble(servers, await ProxiedNetwork.install(servers), program);
  }

  /** Starts every server that is not running, on its existing data directory. */
  async startMissing(): Promise<void> {
    await Promise.all(SERVER_IDS.filter((id) => !this.running.has(id)).map((id) => this.start(id)));
  }

  /** Sends SIGKILL to the given servers simultaneously. */
  async kill(...ids: readonly number[]): Promise<void> {
    for (const id of ids) this.running.delete(id);
    await Promise.all(ids.map((id) => this.servers.kill(id)));
  }

  stallFsync(id: number): void {
    removeTree(`${this.markerOf(id)}.reached`);
    writeFileSync(this.markerOf(id), '');
  }

  /** The stall starts when the server next calls fsync on its event loop, which a correct server may never do. */
  stallNextBlockingFsync(id: number): void {
    removeTree(`${this.markerOf(id)}.reached`);
    writeFileSync(`${this.markerOf(id)}.armed`, '');
  }

  /** Whether an fsync of the server has stalled since one of the two calls above. */
  hasStalled(id: number): boolean {
    return existsSync(`${this.markerOf(id)}.reached`);
  }

  /** Ends every fault. */
  async heal(): Promise<void> {
    this.network.heal();
    for (const id of SERVER_IDS) {
      for (const suffix of ['.armed', '']) removeTree(`${this.markerOf(id)}${suffix}`);
    }
    for (const server of this.running.values()) void server.kill('SIGCONT');
    await this.startMissing();
  }

  /** One value from `mntr`, such as `zk_server_state`; null when the server does not report it. */
  async metric(id: number, name: string): Promise<string | null> {
    const { clientPort, host } = this.servers.member(id);
    const reply = await sendFourLetterWord(clientPort, 'mntr', host, MNTR_TIMEOUT_MS).catch(() => '');
    return new RegExp(`^${name}\\t(.*)$`, 'm').exec(reply)?.[1] ?? null;
  }

  /** Stops the servers, and copies the output and the data directory of each into `directory`. */
  async saveTo(directory: string): Promise<void> {
    await this.kill(...SERVER_IDS);
    mkdirSync(directory, { recursive: true });
    for (const { id, dataDir } of this.servers.members.values()) {
      const outputs = this.started.filter((start) => start.id === id).map(({ server }) => server.logText());
      writeFileSync(join(directory, `server-${id}.log`), outputs.join('--- restarted ---\n'));
      if (existsSync(dataDir)) copyTree(dataDir, join(directory, `data-${id}`));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.sampler);
    this.running.clear();
    await this.servers[Symbol.asyncDispose]();
    await this.network[Symbol.asyncDispose]();
  }

  private async start(id: number): Promise<void> {
    const preload = new URL('./stall-fsync.node.mjs', import.meta.url);
    preload.searchParams.set('marker', this.markerOf(id));
    const server = await this.servers.startZoowalk(id, { program: ['--import', preload.href, ...this.program] });
    this.started.push({ id, server });
    this.running.set(id, server);
    void server.exited.then(({ exitCode, signal }) => {
      if (this.running.get(id) !== server) return;
      this.violation ??= new Violation('no-server-crashes', `server ${id} exited with ${exitCode ?? signal}`);
    });
  }

  private markerOf(id: number): string {
    return `${this.servers.member(id).dataDir}.stall`;
  }

  private sampleRss(): void {
    for (const [id, { pid }] of this.running) {
      const rssBytes = rssBytesOf([pid]) ?? 0;
      this.peakRssBytes = Math.max(this.peakRssBytes, rssBytes);
      if (rssBytes <= RSS_LIMIT_BYTES) continue;
      const details = `the RSS of server ${id} exceeded ${RSS_LIMIT_BYTES / MIB} MiB`;
      this.violation ??= new Violation('memory-is-bounded', details);
    }
  }
}
