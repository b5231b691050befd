import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';

/** The expected version that matches any version. */
export const ANY_VERSION = -1;

/**
 * Checks the expected version (optimistic concurrency) and returns the next one.
 *
 * @param expected the version that the client expects, or `ANY_VERSION`
 * @throws {KeeperException} BadVersion if it does not match
 */
export function nextVersion(current: number, expected: number): number {
  if (expected !== ANY_VERSION && expected !== current) throw KeeperException.of(ErrorCode.BadVersion);
  return (current + 1) | 0;
}
