/**
 * Tells a learner that has reconnected from a second server with the same `myid`. In the first case the old connection
 * closes or falls silent. In the second it keeps answering the pings that every learner gets twice per tick.
 */
import type { Clock } from '#00-introduction/world.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';

const CHECKS_PER_TIMEOUT = 40;

/** Whether the old connection has closed, or has received nothing for the timeout. */
export const isSilent = (clock: Clock, timeoutMs: number, channel: QuorumChannel): boolean =>
  channel.isClosed || clock.monotonicMs() - channel.lastReceivedMs > timeoutMs;

/** Resolves within about one timeout. */
export async function isResponding(clock: Clock, timeoutMs: number, channel: QuorumChannel): Promise<boolean> {
  const intervalMs = timeoutMs / CHECKS_PER_TIMEOUT;
  // What arrives right away may have been sent before the learner closed the connection.
  const sinceMs = clock.monotonicMs() + intervalMs;
  for (;;) {
    await new Promise<void>((resolve) => clock.schedule(intervalMs, resolve));
    if (isSilent(clock, timeoutMs, channel)) return false;
    if (channel.lastReceivedMs > sinceMs) return true;
  }
}
