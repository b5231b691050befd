/**
 * The search for a writable server while the client is connected to a read-only one. It probes the servers in turn with
 * the four-letter word `isro`, backing off exponentially to one probe per minute.
 *
 * @apache ClientCnxn.SendThread#pingRwServer
 */
import { Buffer } from 'node:buffer';
import type { Address, Connection, Timer, World } from '#00-introduction/world.js';
import type { HostProvider } from '#10-client-cnxn/host-provider.js';

const INITIAL_BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 60_000;
/** The minimum time that a server gets to respond to a probe. */
const PROBE_TIMEOUT_MS = 1000;

export class WritableServerSearch implements Timer {
  private readonly world: World;
  private readonly hosts: HostProvider;
  private readonly onFound: () => void;
  private backoffMs = INITIAL_BACKOFF_MS;
  private timer: Timer;
  private connection: Connection | null = null;

  /** @param onFound called once, when a writable server has been found and is the next choice of `hosts` */
  constructor(world: World, hosts: HostProvider, onFound: () => void) {
    this.world = world;
    this.hosts = hosts;
    this.onFound = onFound;
    this.timer = this.world.clock.schedule(this.backoffMs, this.probe);
  }

  cancel(): void {
    this.timer.cancel();
    this.connection?.destroy();
  }

  private readonly probe = (): void => {
    const { address } = this.hosts.next();
    let response = '';
    const connection = this.world.network.connect(address, {
      data: (chunk) => {
        response += chunk.toString('latin1');
        if (response.length >= 2) this.onResponse(address, response);
      },
      closed: () => {},
    });
    connection.write(Buffer.from('isro'));
    this.connection = connection;
    this.backoffMs = Math.min(2 * this.backoffMs, MAX_BACKOFF_MS);
    this.timer = this.world.clock.schedule(Math.max(this.backoffMs, PROBE_TIMEOUT_MS), this.probeNext);
  };

  private readonly probeNext = (): void => {
    this.connection?.destroy();
    this.probe();
  };

  private onResponse(address: Address, response: string): void {
    this.connection?.destroy();
    if (!response.startsWith('rw')) return;
    this.cancel();
    this.hosts.prefer(address);
    this.onFound();
  }
}
