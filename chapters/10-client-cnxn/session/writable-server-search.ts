/**
 * For a client on a server that can only be read from: asks the other servers in turn whether one of them can write again,
 * with the four-letter word `isro`, at first often and then once a minute.
 *
 * @apache ClientCnxn.SendThread#pingRwServer
 */
import { Buffer } from 'node:buffer';
import type { Address, Connection, Timer, World } from '#00-introduction/world.js';

const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 60_000;
/** So long a server has for its answer. */
const ANSWER_MS = 1000;

export class WritableServerSearch implements Timer {
  private readonly world: World;
  private readonly next: () => Address;
  private readonly found: (address: Address) => void;
  private pauseMs = FIRST_PAUSE_MS;
  private timer: Timer;
  private connection: Connection | null = null;

  /**
   * @param next whom to ask
   * @param found is called once, and ends the search
   */
  constructor(world: World, next: () => Address, found: (address: Address) => void) {
    this.world = world;
    this.next = next;
    this.found = found;
    this.timer = this.world.clock.schedule(this.pauseMs, this.ask);
  }

  cancel(): void {
    this.timer.cancel();
    this.connection?.destroy();
  }

  private readonly ask = (): void => {
    const address = this.next();
    let answer = '';
    const connection = this.world.network.connect(address, {
      data: (chunk) => {
        answer += chunk.toString('latin1');
        if (answer.length >= 2) this.decide(address, answer);
      },
      closed: () => {},
    });
    connection.write(Buffer.from('isro'));
    this.connection = connection;
    this.pauseMs = Math.min(2 * this.pauseMs, LONGEST_PAUSE_MS);
    this.timer = this.world.clock.schedule(Math.max(this.pauseMs, ANSWER_MS), this.askAgain);
  };

  private readonly askAgain = (): void => {
    this.connection?.destroy();
    this.ask();
  };

  private decide(address: Address, answer: string): void {
    this.connection?.destroy();
    if (!answer.startsWith('rw')) return;
    this.cancel();
    this.found(address);
  }
}
