/**
 * The last picture of labs about ensembles: three processes that are one ZooKeeper. The learner's file is in one of them;
 * the two others are servers of Apache ZooKeeper where they are installed, else ours. What yours and the others say to each
 * other is drawn as it passes.
 *
 *     await using zoo = await RealEnsemble.plan({ yours: 3 });
 *     zoo.scene('Yours and another one start');
 *     await zoo.start(1, 3);
 *     await zoo.ask(1, 'create /a', (client) => client.create('/a'));
 *     console.log(zoo.lines().join('\n'));
 */

import { connect } from '#10-client-cnxn/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { peers } from '#testing/peers/peers.node.js';
import { EnsembleUnderTest } from '#testing/processes/ensemble-under-test.node.js';
import { LivePicture } from './live-diagram.node.js';
import { OVERHEARD_PORT, OverheardConnections } from './recording-proxy.node.js';

const IDS = [1, 2, 3];
/** Clients lose their servers here, and nobody needs to be warned of it. */
const QUIET_WORLD = realWorld({ log: new RealLog({ write: () => {} }) });
/** Of labs: this program was started with the learner's files, and so is the server. */
const CONDITIONS = process.execArgv.flatMap((argument) => /^--conditions=(.+)$/.exec(argument)?.[1] ?? []);

interface RealEnsembleOptions {
  readonly yours: number;
  readonly observers?: readonly number[];
}

export class RealEnsemble implements AsyncDisposable {
  readonly yours: number;
  private readonly zoo: EnsembleUnderTest;
  private readonly overheard = new OverheardConnections();
  private readonly picture = new LivePicture();
  private readonly clients = new Map<number, ZooKeeper>();
  private readonly running = new Set<number>();

  private constructor(zoo: EnsembleUnderTest, yours: number) {
    this.zoo = zoo;
    this.yours = yours;
  }

  /**
   * Of servers that know the same, the one with the greatest number leads.
   * @param observers more servers, which don't vote. Default: none
   */
  static async plan({ yours, observers = [] }: RealEnsembleOptions): Promise<RealEnsemble> {
    const ensemble = new RealEnsemble(await EnsembleUnderTest.plan(IDS, observers), yours);
    await ensemble.listen();
    return ensemble;
  }

  nameOf(id: number): string {
    if (id === this.yours) return `your server ${id}`;
    return `${peers.apacheServer.isInstalled() ? "Apache's" : 'our'} server ${id}`;
  }

  /** What comes now, as a heading. */
  scene(text: string): void {
    this.picture.scene(text);
  }

  /** Starts servers, with the data that they had, and waits until all serve. @returns the leader */
  async start(...ids: readonly number[]): Promise<number> {
    const { zoo, yours, picture } = this;
    const others = peers.apacheServer.isInstalled() ? 'apache' : 'ours';
    await Promise.all(
      ids.map((id) => (id === yours ? zoo.startOurs(id, { conditions: CONDITIONS }) : zoo.start(id, others))),
    );
    for (const id of ids) this.running.add(id);
    const leader = await zoo.allServe();
    for (const id of ids) {
      const follows = zoo.member(id).role === 'observer' ? 'observes' : 'follows';
      picture.event(this.nameOf(id), id === leader ? 'leads' : follows);
    }
    return leader;
  }

  async kill(id: number): Promise<void> {
    this.picture.event(this.nameOf(id), 'is killed');
    this.running.delete(id);
    await this.zoo.kill(id);
  }

  /** Waits until those that are left have a leader. @returns it */
  async goOn(): Promise<number> {
    const leader = await this.zoo.allServe();
    this.picture.event(this.nameOf(leader), 'leads');
    return leader;
  }

  /**
   * Somebody asks a server, and gets an answer.
   * @param what as people say it
   * @returns the answer, which is drawn if it is a text
   */
  async ask<T>(id: number, what: string, run: (client: ZooKeeper) => Promise<T>): Promise<T> {
    const client = this.clients.get(id) ?? (await connect(QUIET_WORLD, `127.0.0.1:${this.zoo.member(id).clientPort}`));
    this.clients.set(id, client);
    this.picture.event(this.nameOf(id), `is asked: ${what}`);
    const answer = await run(client);
    this.picture.event(this.nameOf(id), `answers${typeof answer === 'string' ? `: ${answer}` : ''}`);
    return answer;
  }

  /** What has happened, as a diagram. */
  lines(): string[] {
    return this.picture.lines();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.clients.values()) client.close().catch(() => {});
    await this.zoo[Symbol.asyncDispose]();
    await this.overheard[Symbol.asyncDispose]();
  }

  /** Stands between yours and each of the others. */
  private async listen(): Promise<void> {
    const { zoo, yours, overheard, picture } = this;
    const ports = new Map<string, number>();
    const others = IDS.filter((id) => id !== yours);
    for (const [from, to] of others.flatMap((id) => [[id, yours] as const, [yours, id] as const])) {
      const port = await overheard.between(this.nameOf(from), this.nameOf(to), zoo.member(to).quorumPort);
      ports.set(`${from} ${to}`, port);
    }
    zoo.portsFor = (id, other) => {
      const { electionPort, quorumPort } = other;
      return [{ electionPort, quorumPort: ports.get(`${id} ${other.id}`) ?? quorumPort }];
    };
    const transcript = new QuorumTranscript(overheard, OVERHEARD_PORT);
    let drawn = 0;
    overheard.onEvent(() => {
      const { entries } = transcript;
      for (const { from, to, text } of entries.slice(drawn))
        if (!text.startsWith('PING')) picture.message(from, to, text);
      drawn = entries.length;
    });
  }
}
