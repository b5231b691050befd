/**
 * The exit codes of `zoowalk`, which match those of Apache ZooKeeper's server.
 *
 * @apache server.ExitCode
 */
export const ExitCode = {
  /** Normal completion or a graceful shutdown. */
  success: 0,
  /** Any failure not listed below, such as a client port that is in use. */
  unexpectedError: 1,
  /** An invalid command line or configuration. */
  invalidInvocation: 2,
  /** The data directory is unusable. */
  unableToAccessDataDir: 3,
  /** The server cannot listen on its election port. */
  unableToBindQuorumPort: 14,
} as const;
