/**
 * Rate-limits connect requests. When a server restarts, thousands of clients connect at once, and each new session is a
 * transaction. Clients over the limit are disconnected and retry, here or on another server.
 *
 * The throttle is a token bucket: each request consumes tokens, the bucket refills at a constant rate, and a request
 * that finds too few is rejected. With `connection_throttle_freeze_time`, some requests are also dropped at random
 * before the bucket is empty. As in the BLUE queue management algorithm, the drop probability rises when the bucket is
 * empty and falls when it is full enough.
 *
 * @apache server.BlueThrottle
 */
import type { Clock, Random } from '#00-introduction/world.js';

export interface ConnectionThrottleSettings {
  /** The bucket's capacity. 0 disables the throttle. */
  readonly connectionThrottleTokens: number;
  /** The bucket gains `connectionThrottleFillCount` tokens per this interval. */
  readonly connectionThrottleFillTimeMs: number;
  readonly connectionThrottleFillCount: number;
  /** The minimum interval between adjustments of the drop probability. -1 disables random drops. */
  readonly connectionThrottleFreezeTimeMs: number;
  readonly connectionThrottleDropIncrease: number;
  readonly connectionThrottleDropDecrease: number;
  /** The drop probability decreases while at most this fraction of the tokens is missing: 0 to 1. */
  readonly connectionThrottleDecreaseRatio: number;
  /** Whether a request costs its session weight below, instead of one token. */
  readonly connectionThrottleWeightEnabled: boolean;
  readonly connectionThrottleGlobalSessionWeight: number;
  readonly connectionThrottleRenewSessionWeight: number;
  readonly connectionThrottleLocalSessionWeight: number;
}

const RANDOM_RANGE = 2 ** 32;

export class ConnectionThrottle {
  private readonly clock: Clock;
  private readonly random: Random;
  private readonly settings: ConnectionThrottleSettings;
  private readonly maxTokens: number;
  private readonly fillCount: number;
  private readonly globalWeight: number;
  private readonly renewWeight: number;
  private readonly localWeight: number;
  private tokens: number;
  private lastRefillMs: number;
  private lastAdjustmentMs: number;
  private probability = 0;

  constructor(
    { clock, random }: { readonly clock: Clock; readonly random: Random },
    settings: ConnectionThrottleSettings,
  ) {
    this.clock = clock;
    this.random = random;
    this.settings = settings;
    const isWeighted = settings.connectionThrottleWeightEnabled;
    const localWeight = isWeighted ? settings.connectionThrottleLocalSessionWeight : 1;
    this.localWeight = localWeight;
    this.globalWeight = isWeighted ? Math.max(settings.connectionThrottleGlobalSessionWeight, localWeight) : 1;
    this.renewWeight = isWeighted ? Math.max(settings.connectionThrottleRenewSessionWeight, localWeight) : 1;
    // The configured counts are in units of new global sessions.
    this.maxTokens = settings.connectionThrottleTokens * this.globalWeight;
    this.fillCount = settings.connectionThrottleFillCount * this.globalWeight;
    this.tokens = this.maxTokens;
    this.lastRefillMs = clock.monotonicMs();
    this.lastAdjustmentMs = this.lastRefillMs;
  }

  /**
   * Consumes tokens for a connect request, and returns whether to admit it.
   *
   * @param isNew whether the client requests a new session rather than resuming one
   * @param isLocal whether a new session would be local to this server
   */
  checkLimit(isNew: boolean, isLocal = false): boolean {
    if (this.maxTokens === 0) return true;
    const nowMs = this.clock.monotonicMs();
    this.refill(nowMs);
    if (this.settings.connectionThrottleFreezeTimeMs !== -1 && this.shouldDropRandomly(nowMs)) return false;
    const newWeight = isLocal ? this.localWeight : this.globalWeight;
    const needed = isNew ? newWeight : this.renewWeight;
    if (this.tokens < needed) return false;
    this.tokens -= needed;
    return true;
  }

  /** The number of tokens missing from a full bucket. */
  get deficit(): number {
    return this.maxTokens - this.tokens;
  }

  /** The probability of dropping a request at random. */
  get dropProbability(): number {
    return this.probability;
  }

  private refill(nowMs: number): void {
    const { connectionThrottleFillTimeMs: fillTimeMs } = this.settings;
    const elapsedMs = nowMs - this.lastRefillMs;
    if (elapsedMs <= fillTimeMs) return;
    this.tokens = Math.min(this.tokens + Math.floor((elapsedMs * this.fillCount) / fillTimeMs), this.maxTokens);
    this.lastRefillMs = nowMs;
  }

  private shouldDropRandomly(nowMs: number): boolean {
    const {
      connectionThrottleFreezeTimeMs: freezeTimeMs,
      connectionThrottleDropIncrease: increase,
      connectionThrottleDropDecrease: decrease,
      connectionThrottleDecreaseRatio: ratio,
    } = this.settings;
    if (nowMs - this.lastAdjustmentMs > freezeTimeMs) {
      if (this.tokens === 0) this.probability = Math.min(this.probability + increase, 1);
      else if (this.deficit <= Math.round(this.maxTokens * ratio))
        this.probability = Math.max(this.probability - decrease, 0);
      this.lastAdjustmentMs = nowMs;
    }
    return this.random.integer(RANDOM_RANGE) / RANDOM_RANGE < this.probability;
  }
}
