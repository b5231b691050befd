/**
 * The messages of one direction of a connection. A network cuts what it carries into pieces of its own, so a message has
 * arrived when as many bytes have come as were sent up to its end.
 */
export class InFlightMessages<M extends { readonly arrivedMs: number | null }> {
  private inFlight: { readonly message: M; readonly endBytes: number }[] = [];
  private sentBytes = 0;
  private receivedBytes = 0;

  /** @param message null for bytes that are no message of their own */
  onSent(message: M | null, sizeBytes: number): void {
    this.sentBytes += sizeBytes;
    if (message !== null) this.inFlight.push({ message, endBytes: this.sentBytes });
  }

  /** Some bytes have come. @returns the messages that are whole with them, now with their time */
  onReceived(sizeBytes: number, atMs: number): M[] {
    this.receivedBytes += sizeBytes;
    const complete = this.inFlight.filter(({ endBytes }) => endBytes <= this.receivedBytes);
    this.inFlight.splice(0, complete.length);
    return complete.map(({ message }) => Object.assign(message, { arrivedMs: atMs }));
  }
}
