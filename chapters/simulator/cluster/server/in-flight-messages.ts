/**
 * The messages of one direction of a connection. A network cuts what it carries into pieces of its own, so a message has
 * arrived when as many bytes have come as were sent up to its end.
 */
export class MessagesUnderWay<M extends { readonly arrivedMs: number | null }> {
  private underWay: { readonly message: M; readonly endBytes: number }[] = [];
  private sentBytes = 0;
  private arrivedBytes = 0;

  /** @param message null for bytes that are no message of their own */
  sent(message: M | null, sizeBytes: number): void {
    this.sentBytes += sizeBytes;
    if (message !== null) this.underWay.push({ message, endBytes: this.sentBytes });
  }

  /** Some bytes have come. @returns the messages that are whole with them, now with their time */
  arrived(sizeBytes: number, atMs: number): M[] {
    this.arrivedBytes += sizeBytes;
    const whole = this.underWay.filter(({ endBytes }) => endBytes <= this.arrivedBytes);
    this.underWay.splice(0, whole.length);
    return whole.map(({ message }) => Object.assign(message, { arrivedMs: atMs }));
  }
}
