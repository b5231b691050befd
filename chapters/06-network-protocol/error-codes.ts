/**
 * The error codes in a reply header, and the exception that carries one.
 *
 * @apache KeeperException.Code
 */
export const ErrorCode = {
  OK: 0,
  SystemError: -1,
  RuntimeInconsistency: -2,
  DataInconsistency: -3,
  ConnectionLoss: -4,
  MarshallingError: -5,
  Unimplemented: -6,
  OperationTimeout: -7,
  BadArguments: -8,
  UnknownSession: -12,
  NewConfigNoQuorum: -13,
  ReconfigInProgress: -14,
  APIError: -100,
  NoNode: -101,
  NoAuth: -102,
  BadVersion: -103,
  NoChildrenForEphemerals: -108,
  NodeExists: -110,
  NotEmpty: -111,
  SessionExpired: -112,
  InvalidCallback: -113,
  InvalidACL: -114,
  AuthFailed: -115,
  SessionMoved: -118,
  NotReadOnly: -119,
  EphemeralOnLocalSession: -120,
  NoWatcher: -121,
  RequestTimeout: -122,
  ReconfigDisabled: -123,
  SessionClosedRequireSaslAuth: -124,
  QuotaExceeded: -125,
  ThrottledOp: -127,
} as const;

export type ErrorCode = (typeof ErrorCode)[keyof typeof ErrorCode];

/** The name of an error code, such as `NoNode`. */
export type ErrorCodeName = keyof typeof ErrorCode;

const names = new Map<number, string>(Object.entries(ErrorCode).map(([name, code]) => [code, name]));

/** The display name of an error code. An unknown code is shown as its number. */
export const errorCodeName = (code: number): string => names.get(code) ?? `error ${code}`;

/**
 * A failed request, with the error code for its reply. Such failures are routine (a missing node, a version mismatch),
 * so the server shares one instance per code and avoids capturing a stack trace on every throw.
 */
export class KeeperException extends Error {
  override readonly name = 'KeeperException';
  readonly code: ErrorCode;
  /** The name of `code`, such as `NoNode`. `Unknown` if the server sent a code that `ErrorCode` does not list. */
  readonly codeName: ErrorCodeName | 'Unknown';
  /** The path that the error concerns, if known. */
  readonly path: string | undefined;

  /** @param reason additional detail for the message */
  constructor(code: ErrorCode, path?: string, reason?: string) {
    const summary = path === undefined ? errorCodeName(code) : `${errorCodeName(code)} for ${path}`;
    super(reason === undefined ? summary : `${summary}: ${reason}`);
    this.code = code;
    this.codeName = (names.get(code) as ErrorCodeName | undefined) ?? 'Unknown';
    this.path = path;
  }

  private static readonly shared = new Map<ErrorCode, KeeperException>();

  /** The shared instance for an error code. */
  static of(code: ErrorCode): KeeperException {
    let exception = KeeperException.shared.get(code);
    if (!exception) {
      exception = new KeeperException(code);
      KeeperException.shared.set(code, exception);
    }
    return exception;
  }
}
