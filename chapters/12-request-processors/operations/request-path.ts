/** Validation of the untrusted paths in requests. */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { validatePath } from '#06-network-protocol/znode/paths.js';

/**
 * Validates the path of a write.
 *
 * @throws {KeeperException} BadArguments if the path is null or invalid
 */
export function requireValidPath(path: string | null): string {
  if (path === null || validatePath(path) !== null) throw KeeperException.of(ErrorCode.BadArguments);
  return path;
}

/**
 * Checks the path of a read. An invalid path is accepted, since it just matches no node.
 *
 * @throws {KeeperException} MarshallingError if the path is null
 */
export function requirePath(path: string | null): string {
  if (path === null) throw KeeperException.of(ErrorCode.MarshallingError);
  return path;
}
