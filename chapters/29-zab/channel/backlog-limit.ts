/**
 * Zoowalk's limit on the bytes that wait to be sent to a peer. It measures growth from the backlog's lowest point, so a backlog
 * that is already long is tolerated as long as it does not keep growing.
 */
const DEFAULT_MAX_GROWTH_BYTES = 0x2000_0000;

export class BacklogLimit {
  private readonly maxGrowthBytes: () => number;
  private minUnsentBytes: number;

  constructor(maxGrowthBytes: () => number = () => DEFAULT_MAX_GROWTH_BYTES, unsentBytes: number = 0) {
    this.maxGrowthBytes = maxGrowthBytes;
    this.minUnsentBytes = unsentBytes;
  }

  /** Also records a new lowest point. */
  isExceededBy(unsentBytes: number): boolean {
    this.minUnsentBytes = Math.min(this.minUnsentBytes, unsentBytes);
    return unsentBytes > this.minUnsentBytes + this.maxGrowthBytes();
  }
}
