/**
 * A night of payouts in which everything goes wrong: machines die and come back, the network is cut and healed. In the end all are
 * there again, and it is looked at whether each payout was made by all, once, or by none.
 */

import { COORDINATOR, CommitTrial, PARTICIPANTS } from '#28-two-and-three-phase-commit/simulation/commit-cluster.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const PAYOUTS = 10;
const MOST_PAUSE_MS = 900;
/** When all are there again, nobody has to wait for longer. */
const IN_THE_END_MS = 5000;

export interface Breach {
  /** What should be so. */
  readonly promise: string;
  readonly what: string;
}

export class UnluckyNight {
  readonly trial: CommitTrial;
  private readonly random: SeededRandom;
  private readonly payouts = Array.from({ length: PAYOUTS }, (_, index) => `batch=${index + 1}`);
  private readonly unable = new Set<string>();
  private readonly did: (what: string) => void;

  /** @param did is told what goes wrong */
  constructor(seed: number, did: (what: string) => void = () => {}) {
    this.trial = new CommitTrial('two phases', {
      seed,
      network: { latencyMs: [0.1, 20] },
      canDo: (participant, transaction) => !this.unable.has(`${participant} ${transaction}`),
    });
    this.random = this.trial.parties.simulation.random;
    this.did = did;
    for (const transaction of this.payouts) {
      if (this.random.chance(0.2)) this.unable.add(`${this.oneOf(PARTICIPANTS)} ${transaction}`);
    }
  }

  /** @returns what should not have happened; null when all is well */
  async run(): Promise<Breach | null> {
    const { parties } = this.trial;
    await parties.start();
    for (const transaction of this.payouts) {
      this.trial.pay(transaction);
      for (let troubles = 1 + this.random.integer(2); troubles > 0; troubles--) await this.trouble();
      await this.calm();
    }
    parties.heal();
    for (const name of parties.names) {
      if (!parties.isRunning(name)) await parties.simulation.settle(parties.restart(name));
    }
    await parties.simulation.runFor(IN_THE_END_MS);
    return this.breach();
  }

  /** Something goes wrong, maybe in the middle of the payout. */
  private async trouble(): Promise<void> {
    const { parties } = this.trial;
    await parties.simulation.runFor(this.random.integer(80));
    const name = this.oneOf(parties.names);
    const what = this.random.integer(5);
    if (what <= 1 && parties.isRunning(name)) {
      this.did(`${name} loses its power`);
      parties.crash(name);
    } else if (what === 2) {
      this.did(`${name} is cut off`);
      parties.cutOff(name);
    } else if (what === 3) {
      this.did('the network is whole again');
      parties.heal();
    }
  }

  /** Some of the dead come back. */
  private async calm(): Promise<void> {
    const { parties } = this.trial;
    await parties.simulation.runFor(this.random.integer(MOST_PAUSE_MS));
    for (const dead of parties.names) {
      if (parties.isRunning(dead) || this.random.chance(0.5)) continue;
      this.did(`${dead} starts again`);
      await parties.simulation.settle(parties.restart(dead));
    }
  }

  private breach(): Breach | null {
    const { parties } = this.trial;
    const decided = parties.keptBy(COORDINATOR).filter(({ kind }) => kind === 'commit');
    const committed = new Set(decided.map(({ transaction }) => transaction));
    for (const transaction of this.payouts) {
      const isCommitted = committed.has(transaction);
      for (const name of PARTICIPANTS) {
        const times = this.trial.doneBy(name).filter((done) => done === transaction).length;
        if (isCommitted && this.unable.has(`${name} ${transaction}`)) {
          return {
            promise: 'nothing is done that one of them can’t do',
            what: `${transaction} is done, and ${name} can’t`,
          };
        }
        if (times === (isCommitted ? 1 : 0)) continue;
        const others = isCommitted ? 'was decided to be done' : 'was never decided to be done';
        return {
          promise: 'all of them do the same, once, or nothing',
          what: `${transaction} ${others}, and ${name} has done it ${times} times`,
        };
      }
    }
    return null;
  }

  private oneOf<T>(items: readonly T[]): T {
    return items[this.random.integer(items.length)] as T;
  }
}
