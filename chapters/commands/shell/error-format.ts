/** Formats errors for the shell. Uses Apache's wording where there is one, because scripts match on it. */
import { ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { INT_MAX } from '#07-standalone-startup/config/value-types.js';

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
  const message = error.message.replace(name, APACHE_CODE_MESSAGES.get(error.code) ?? name);
  return `KeeperErrorCode = ${message.replace(OVERSIZED_REPLY, adviseOnOversizedReply)}`;
}

/** The client's message, which ends with the name of a `connect` option that a user of the shell cannot set. */
const OVERSIZED_REPLY = /(the reply is (\d+) bytes, but the client accepts at most \d+) \(maxFrameBytes\)$/;
const MEBIBYTE = 1024 * 1024;

/** Suggests a limit with headroom, because a directory that is too large is often still growing. */
function adviseOnOversizedReply(_: string, problem: string, replyBytes: string): string {
  const limit = Math.min(Math.ceil((2 * Number(replyBytes)) / MEBIBYTE) * MEBIBYTE, INT_MAX);
  return `${problem}; start the shell with -Djute.maxbuffer=${limit} before the command`;
}

/** The JSON form of an error, with the name of its error code if it has one. */
export function errorToJson(error: unknown): { readonly error: string; readonly code?: string } {
  const code = error instanceof KeeperException ? errorCodeName(error.code) : undefined;
  return { error: formatShellError(error), ...(code !== undefined && { code }) };
}
