/** Formats errors for the shell. Uses Apache's wording where there is one, because scripts match on it. */
import { ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';

/** @apache cli.CliWrapperException */
const MESSAGE_PREFIXES = new Map<ErrorCode, string>([
  [ErrorCode.NoNode, 'Node does not exist:'],
  [ErrorCode.NoChildrenForEphemerals, 'Ephemerals cannot have children:'],
  [ErrorCode.NodeExists, 'Node already exists:'],
  [ErrorCode.NotEmpty, 'Node not empty:'],
  [ErrorCode.NotReadOnly, 'Not a read-only call:'],
  [ErrorCode.InvalidACL, 'Acl is not valid :'],
  [ErrorCode.NoAuth, 'Insufficient permission :'],
  [ErrorCode.BadArguments, 'Arguments are not valid :'],
  [ErrorCode.BadVersion, 'version No is not valid :'],
  [ErrorCode.QuotaExceeded, 'Quota has exceeded :'],
]);

/**
 * The error codes whose messages differ from their names in Apache.
 * @apache KeeperException#getCodeMessage
 */
const APACHE_CODE_MESSAGES = new Map<ErrorCode, string>([
  [ErrorCode.ReconfigDisabled, 'Reconfig is disabled'],
  [ErrorCode.NoWatcher, 'No such watcher'],
  [ErrorCode.SessionExpired, 'Session expired'],
  [ErrorCode.SessionMoved, 'Session moved'],
]);

export function formatShellError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (!(error instanceof KeeperException)) return error.message;
  const prefix = error.path === undefined ? undefined : MESSAGE_PREFIXES.get(error.code);
  if (prefix !== undefined) return `${prefix} ${error.path}`;
  const name = errorCodeName(error.code);
  return `KeeperErrorCode = ${error.message.replace(name, APACHE_CODE_MESSAGES.get(error.code) ?? name)}`;
}

/** The JSON form of an error, with the name of its error code if it has one. */
export function errorToJson(error: unknown): { readonly error: string; readonly code?: string } {
  const code = error instanceof KeeperException ? errorCodeName(error.code) : undefined;
  return { error: formatShellError(error), ...(code !== undefined && { code }) };
}
