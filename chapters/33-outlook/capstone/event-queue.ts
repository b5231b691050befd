/** Calls a state machine's handlers one at a time. An event that a handler causes waits until that handler has returned. */
import { Fifo } from '#runtime/fifo.js';

export class EventQueue {
  private readonly events = new Fifo<() => void>();
  private readonly onError: (error: unknown) => void;
  private isDispatching = false;
  private isClosed = false;

  /** @param onError called if a handler throws, which closes the queue */
  constructor(onError: (error: unknown) => void) {
    this.onError = onError;
  }

  dispatch(event: () => void): void {
    if (this.isClosed) return;
    this.events.push(event);
    if (this.isDispatching) return;
    this.isDispatching = true;
    try {
      for (let next = this.events.shift(); next && !this.isClosed; next = this.events.shift()) next();
    } catch (error) {
      this.close();
      this.onError(error);
    } finally {
      this.isDispatching = false;
    }
  }

  close(): void {
    this.isClosed = true;
  }
}
