/** A night of payouts: workers with the learner's file in them, a simulated server, and somebody who notes who pays. */
import { Buffer } from 'node:buffer';
import { PayoutWorker } from '#00-introduction/payout-worker.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { withDisplayName } from '../runner/report/format-value.js';

/** As in the chapter: who is cut off hears of it after 5 s, and the server gives up on it after 10 s. */
const SESSION_TIMEOUT_MS = 10_000;
const PAYMENT_MS = 100;
/** Longer than it takes the server to give up on somebody. */
const PATIENCE_MS = 20_000;
/** Enough for all to hear of everything. */
const REST_MS = 1000;

export class PayoutNight {
  private readonly attempt: Attempt;
  private readonly zoo: SimulatedServer;
  private readonly clients = new Map<string, ZooKeeper>();
  /** In the order in which they began to pay. */
  private readonly payers: string[] = [];
  private paymentCount = 0;
  /** Throws what went wrong in a worker. */
  private complain: (() => never) | null = null;

  private constructor(attempt: Attempt, zoo: SimulatedServer) {
    this.attempt = attempt;
    this.zoo = zoo;
  }

  /** Three workers come, and a picture is drawn of who becomes the leader. @returns who that is */
  static async ofThree(attempt: SimulatedAttempt): Promise<{ night: PayoutNight; leader: string }> {
    const zoo = new SimulatedServer({ seed: attempt.seed });
    const transcript = {
      get entries() {
        return zoo.transcript.entries.flatMap(shown);
      },
    };
    attempt.observe({ simulation: zoo.simulation, transcript });
    const night = await PayoutNight.begin(attempt, ['w1', 'w2', 'w3'], zoo);
    night.runAll();
    return { night, leader: await night.nextPayer() };
  }

  /** @param names of the workers: they are connected, and do nothing yet */
  static async begin(
    attempt: Attempt,
    names: readonly string[],
    zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK }),
  ): Promise<PayoutNight> {
    const night = new PayoutNight(attempt, zoo);
    await zoo.settle(zoo.start());
    for (const name of names) {
      const client = await zoo.settle(zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS }));
      night.clients.set(name, withDisplayName(client, 'zoo'));
    }
    await zoo.settle(night.client('w1').create('/payout'));
    return night;
  }

  /** A worker whose methods are called one by one. */
  worker(name: string): PayoutWorker {
    return this.attempt.construct(name, PayoutWorker, name, this.client(name));
  }

  settle<T>(promise: Promise<T>): Promise<T> {
    return this.zoo.settle(promise);
  }

  // ------------------------------------------------------------------------------------------- what happens

  /** All come to work in the same moment. */
  runAll(): void {
    for (const [name, client] of this.clients) {
      const pay = (): Promise<void> => {
        this.notePayment(name);
        return new Promise((resolve) => {
          client.world.clock.schedule(PAYMENT_MS, resolve);
        });
      };
      new PayoutWorker(name, client).run(pay).catch((error: unknown) => {
        this.complain ??= () => {
          throw error;
        };
      });
    }
  }

  /** Its machine loses power. */
  dies(name: string): void {
    this.attempt.record(`${name} loses its power`);
    this.zoo.simulation.machine(name).crash();
  }

  /** It goes on, but nothing reaches it any more. */
  isCutOff(name: string): void {
    this.attempt.record(`${name} is cut off from the server`);
    this.zoo.simulation.network.isolate(name);
  }

  /** Its program ends in good order. */
  async ends(name: string): Promise<void> {
    this.attempt.record(`the program of ${name} ends`);
    await this.zoo.settle(this.client(name).close());
  }

  /** Somebody does it with a shell. */
  async deleteNode(path: string): Promise<void> {
    const shell = await this.zoo.settle(this.zoo.connect('shell'));
    this.attempt.record(`somebody deletes ${path}`);
    await this.zoo.settle(shell.delete(path));
  }

  /** @throws what went wrong in a worker */
  async rest(): Promise<void> {
    await this.goOn(REST_MS, () => false);
  }

  // --------------------------------------------------------------------------------------------- what is seen

  /** @returns the name in /payout/leader; null when there is no such node */
  nameOfLeader(): string | null {
    const node = this.zoo.nodes().find(({ path }) => path === '/payout/leader');
    return node === undefined ? null : Buffer.from(node.data ?? []).toString();
  }

  /** @returns who begins to pay next. @throws {Mismatch} nobody does */
  async nextPayer(): Promise<string> {
    const known = this.payers.length;
    await this.goOn(PATIENCE_MS, () => this.payers.length > known);
    return (
      this.payers[known] ?? this.attempt.fail('one of them', 'nobody', `who pays in the next ${PATIENCE_MS / 1000} s`)
    );
  }

  /** @returns how many payments are made in a second in which nothing happens */
  async paymentsAtRest(): Promise<number> {
    await this.rest();
    const before = this.paymentCount;
    await this.rest();
    return this.paymentCount - before;
  }

  private client(name: string): ZooKeeper {
    return this.clients.get(name) as ZooKeeper;
  }

  private async goOn(durationMs: number, isThere: () => boolean): Promise<void> {
    const { simulation } = this.zoo;
    const untilMs = simulation.nowMs + durationMs;
    await simulation.run({ untilMs, until: () => this.complain !== null || isThere() });
    this.complain?.();
  }

  private notePayment(name: string): void {
    this.paymentCount++;
    const payer = this.payers.at(-1);
    if (name === payer) return;
    this.attempt.record(`${name} pays`);
    if (this.payers.includes(name))
      this.complain ??= () => this.attempt.fail(`${payer}`, `${payer} and ${name}`, 'who pays now');
    this.payers.push(name);
  }
}

/** Who wants to lead, and what the server says to that, in words for who sees it the first time. */
function shown(entry: TranscriptEntry): TranscriptEntry[] {
  const said = /^create .*leader.*|(?<=^reply #\d+ create )(ok(?= \/payout\/leader)|NodeExists)/.exec(entry.text);
  if (said !== null) return [{ ...entry, text: said[0] }];
  const isGivenUp = entry.text.includes('expired');
  return isGivenUp ? [{ ...entry, text: 'has not heard of the leader for 10 s: deletes its node' }] : [];
}
