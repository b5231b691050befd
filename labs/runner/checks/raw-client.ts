/**
 * A client for simulated checks that builds its bytes by hand. It can send what no library would, and it exposes bugs
 * that a matching encoder and decoder would hide.
 */
import { Buffer } from 'node:buffer';
import type { Connection } from '#00-introduction/world.js';
import { framed, fromHex, int, long } from './bytes.js';
import type { SimulatedAttempt } from './simulated-attempt.js';

const MAX_WAIT_MS = 10_000;
/** How long to wait for unexpected extra frames. */
const QUIET_PERIOD_MS = 1000;

export class RawClient {
  private readonly attempt: SimulatedAttempt;
  private readonly connection: Connection;
  private received = Buffer.alloc(0);
  private isClosed = false;

  /** Opens a connection. @param name the client's machine */
  constructor(attempt: SimulatedAttempt, name = 'peer') {
    this.attempt = attempt;
    const { zoo } = attempt;
    this.connection = zoo.simulation.machine(name).world.network.connect(
      { host: 'server', port: zoo.config.clientPort },
      {
        data: (chunk) => {
          this.received = Buffer.concat([this.received, chunk]);
        },
        closed: () => {
          this.isClosed = true;
        },
      },
    );
  }

  /** A ConnectRequest frame for a new session, in hex. */
  static handshake(timeoutMs = 30_000): string {
    const [version, lastZxidSeen, sessionId, password] = [int(0), long(0n), long(0n), int(16) + '00'.repeat(16)];
    return framed([version, lastZxidSeen, int(timeoutMs), sessionId, password, '00'].join(''));
  }

  static ping(): string {
    return framed(int(-2) + int(11));
  }

  /** @param hex sent in a single write */
  send(...hex: readonly string[]): void {
    this.connection.write(fromHex(...hex));
  }

  /** Returns the payload of the next frame. @throws {Mismatch} if none arrives */
  async readFrame(): Promise<Buffer> {
    await this.runUntil(() => this.frameCount > 0 || this.isClosed);
    if (this.frameCount === 0) {
      this.attempt.fail('a reply', this.isClosed ? 'the connection is closed' : 'none', 'the server');
    }
    const end = 4 + this.received.readInt32BE(0);
    const payload = this.received.subarray(4, end);
    this.received = this.received.subarray(end);
    return payload;
  }

  /** @throws {Mismatch} unless exactly `count` frames arrive within a few seconds */
  async expectFrames(count: number): Promise<void> {
    await this.runUntil(() => this.frameCount >= count || this.isClosed);
    await this.attempt.zoo.simulation.runFor(QUIET_PERIOD_MS);
    this.attempt.checkServers();
    this.attempt.equal(this.frameCount, count, 'the number of replies');
  }

  /** @throws {Mismatch} if the server leaves the connection open */
  async expectClosed(): Promise<void> {
    await this.runUntil(() => this.isClosed);
    this.attempt.assert(this.isClosed, 'the server closes the connection', 'it waits for more');
  }

  private get frameCount(): number {
    let count = 0;
    for (let offset = 0; offset + 4 <= this.received.length; count++) {
      offset += 4 + this.received.readInt32BE(offset);
      if (offset > this.received.length) break;
    }
    return count;
  }

  private async runUntil(until: () => boolean): Promise<void> {
    const { simulation } = this.attempt.zoo;
    await simulation.run({ until, untilMs: simulation.nowMs + MAX_WAIT_MS });
    this.attempt.checkServers();
  }
}
