/**
 * Listens on each of this server's election addresses. A failed bind is retried, because a port that is in use may
 * become free once the previous process has exited.
 *
 * @apache quorum.QuorumCnxManager.Listener
 */

import type { Address, Connection, Listener, World } from '#00-introduction/world.js';
import { formatAddress } from '#runtime/network-error.js';

export interface ElectionListenerOptions {
  readonly electionAddresses: readonly Address[];
  /** Whether to bind the configured ports on all local addresses. */
  readonly quorumListenOnAllIPs: boolean;
  /** The number of bind attempts; 0 means no limit. */
  readonly bindRetries: number;
}

const BIND_RETRY_DELAY_MS = 1000;

export class ElectionListener {
  private readonly world: Pick<World, 'clock' | 'network' | 'log'>;
  private readonly options: ElectionListenerOptions;
  private readonly accept: (connection: Connection) => void;
  private readonly listeners: Listener[] = [];
  private isClosed = false;

  constructor(
    world: Pick<World, 'clock' | 'network' | 'log'>,
    options: ElectionListenerOptions,
    accept: (connection: Connection) => void,
  ) {
    this.world = world;
    this.options = options;
    this.accept = accept;
  }

  get addresses(): readonly Address[] {
    return this.listeners.map(({ address }) => address);
  }

  /**
   * Resolves as soon as one address is bound. The others may be on a network that is down, which is the reason for
   * having several.
   * @throws {NetworkError} (as a rejection) if no address can be bound after all retries
   */
  async listen(): Promise<void> {
    const attempts = this.bindAddresses().map((address) => this.listenOn(address));
    await Promise.any(attempts).catch(({ errors }: AggregateError) => Promise.reject(errors[0]));
  }

  close(): void {
    this.isClosed = true;
    for (const listener of this.listeners.splice(0)) void listener.close();
  }

  private bindAddresses(): readonly Address[] {
    const { electionAddresses, quorumListenOnAllIPs } = this.options;
    if (!quorumListenOnAllIPs) return electionAddresses;
    return [...new Set(electionAddresses.map(({ port }) => port))].map((port) => ({ host: '', port }));
  }

  private async listenOn(address: Address): Promise<void> {
    const { bindRetries } = this.options;
    for (let failures = 0; !this.isClosed;) {
      try {
        const listener = await this.world.network.listen(address, this.accept);
        if (this.isClosed) void listener.close();
        else this.listeners.push(listener);
        return;
      } catch (error) {
        failures++;
        const isLast = failures === bindRetries;
        const next = isLast ? 'giving up' : 'trying again';
        this.world.log.warn(`cannot bind the election port ${formatAddress(address)}, ${next}`, error);
        if (isLast) throw error;
        await new Promise<void>((resolve) => void this.world.clock.schedule(BIND_RETRY_DELAY_MS, resolve));
      }
    }
  }
}
