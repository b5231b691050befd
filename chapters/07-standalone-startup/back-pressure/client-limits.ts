/**
 * The limits that a server's clients share: the rate of handshakes, and the number and size of outstanding requests.
 *
 * @apache server.ZooKeeperServer#shouldThrottle, server.ZooKeeperServer#checkRequestSizeWhenMessageReceived
 */
import type { World } from '#00-introduction/world.js';
import type { ConnectRequest } from '#05-jute/records/proto.js';
import { NO_SESSION } from '#06-network-protocol/ids.js';
import type { MemoryBudget } from '#07-standalone-startup/back-pressure/memory-budget.js';
import { RequestBudget } from '#07-standalone-startup/back-pressure/request-budget.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { ConnectionThrottle } from '#09-session-creation/connection-throttle.js';
import type { ReplicaState } from '#12-request-processors/operations/replica-state.js';
import type { RequestChain } from '#12-request-processors/request-chain.js';
import type { RequestsInProcess } from '#12-request-processors/stats/requests-in-process.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import type { RequestThrottler } from '#12-request-processors/throttling/request-throttler.js';

export class ClientLimits {
  readonly connectionThrottle: ConnectionThrottle;
  readonly requestBudget: RequestBudget;
  private readonly memory: MemoryBudget;
  private readonly config: ServerConfig;
  /** Read twice per request, and a lookup in the large `config` is slow. */
  private readonly largeRequestThresholdBytes: number;
  private readonly stats: ServerStats;
  private readonly inProcess: RequestsInProcess;
  private readonly throttler: Pick<RequestThrottler, 'queueLength'>;

  constructor(
    world: World,
    config: ServerConfig,
    { stats, inProcess }: ReplicaState,
    throttler: Pick<RequestThrottler, 'queueLength'>,
    cnxns: { readonly memory: MemoryBudget; resumePaused(): void },
  ) {
    this.config = config;
    this.largeRequestThresholdBytes = config.largeRequestThresholdBytes;
    this.stats = stats;
    this.inProcess = inProcess;
    this.throttler = throttler;
    this.connectionThrottle = new ConnectionThrottle(world, config);
    this.requestBudget = new RequestBudget(world.clock, inProcess, () => cnxns.resumePaused());
    this.memory = cnxns.memory;
  }

  /** Charges a handshake to the connection throttle. @returns false if it is rejected */
  admitHandshake({ sessionId }: ConnectRequest, { localSessions }: Pick<RequestChain, 'localSessions'>): boolean {
    if (sessionId === NO_SESSION && !this.memory.admitsSession()) return false;
    if (!this.connectionThrottle.checkLimit(sessionId === NO_SESSION, localSessions !== undefined)) {
      this.stats.connectionsThrottled++;
      return false;
    }
    this.stats.connectRequests++;
    this.stats.tokenDeficits.add(this.connectionThrottle.deficit);
    return true;
  }

  /** Too many requests are outstanding: connections that are waiting for a reply should stop reading. */
  get isOverloaded(): boolean {
    const { globalOutstandingLimit } = this.config;
    return this.inProcess.count > globalOutstandingLimit || this.throttler.queueLength > globalOutstandingLimit;
  }

  /** @throws {TooManyLargeRequestsError} if a request of this size would exceed `largeRequestMaxBytes` */
  checkRequestSize(frameBytes: number): void {
    if (!this.isLarge(frameBytes)) return;
    if (this.inProcess.largeBytes + frameBytes <= this.config.largeRequestMaxBytes) return;
    this.stats.largeRequestsRejected++;
    throw new TooManyLargeRequestsError(frameBytes);
  }

  isLarge(frameBytes: number): boolean {
    const { largeRequestThresholdBytes } = this;
    return largeRequestThresholdBytes !== -1 && frameBytes > largeRequestThresholdBytes;
  }
}

export class TooManyLargeRequestsError extends Error {
  constructor(frameBytes: number) {
    super(`request of ${frameBytes} bytes rejected: outstanding large requests would exceed largeRequestMaxBytes`);
  }
}
