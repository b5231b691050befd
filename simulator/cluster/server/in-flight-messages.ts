/** A message between two machines, timestamped when its last byte was sent. */
export interface Transmission {
  /** Simulated milliseconds since the start. */
  readonly atMs: number;
  /** When its last byte arrived; null while it is in flight, or if it was lost. */
  readonly arrivedMs: number | null;
  /** Machine names. */
  readonly from: string;
  readonly to: string;
  /** One line. */
  readonly text: string;
}

/**
 * Tracks the messages in flight in one direction of a connection. The network splits and merges chunks freely, so a
 * message has arrived once the received byte count reaches its end offset.
 */
export class InFlightMessages<M extends { readonly arrivedMs: number | null }> {
  private inFlight: { readonly message: M; readonly endBytes: number }[] = [];
  private sentBytes = 0;
  private receivedBytes = 0;

  /** @param message null for bytes that are not a message, such as a snapshot */
  onSent(message: M | null, sizeBytes: number): void {
    this.sentBytes += sizeBytes;
    if (message !== null) this.inFlight.push({ message, endBytes: this.sentBytes });
  }

  /** @returns the messages that these bytes complete, with their arrival time set */
  onReceived(sizeBytes: number, atMs: number): M[] {
    this.receivedBytes += sizeBytes;
    const complete = this.inFlight.filter(({ endBytes }) => endBytes <= this.receivedBytes);
    this.inFlight.splice(0, complete.length);
    return complete.map(({ message }) => Object.assign(message, { arrivedMs: atMs }));
  }
}
