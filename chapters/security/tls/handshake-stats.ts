/** What a TLS port counts for monitoring. */
export class HandshakeStats {
  /** Handshakes in progress. */
  outstanding = 0;
  failed = 0;
  /** Connections closed because too many handshakes were in progress. */
  overLimit = 0;
  /** Connections closed before the handshake because the server was not serving. */
  droppedEarly = 0;

  reset(): void {
    this.failed = 0;
    this.overLimit = 0;
    this.droppedEarly = 0;
  }
}
