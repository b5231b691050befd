/**
 * The persistent watches that the server holds for this connection, as of the last request sent.
 *
 * Before 3.9, a server keeps one watch mode per connection and path, and each request overwrites it (DV-05): a read
 * that sets a one-shot watch turns a recursive watch into a one-shot watch. The client therefore never asks for a
 * narrower mode than the path already has, and serves the narrower watchers from the events of the wider watch. This
 * works on every version, so the client does not need to know the server's.
 *
 * Invariant: a path's mode only widens, until its last watcher is gone or the connection is replaced.
 */
import type { ErrorCode } from '#06-network-protocol/error-codes.js';

export interface ServerWatch {
  isRecursive: boolean;
  /** The error with which the server refused the watch. Reads that were sent behind it and rely on it fail too. */
  refusal: ErrorCode | null;
}

export class ServerWatches {
  private readonly byPath = new Map<string, ServerWatch>();

  has(path: string): boolean {
    return this.byPath.has(path);
  }

  isRecursive(path: string): boolean {
    return this.byPath.get(path)?.isRecursive ?? false;
  }

  /**
   * The watch that makes a one-shot watch unnecessary. A child watch next to a recursive watch is still set, because
   * the server keeps child watches in a separate table, which a recursive watch does not need.
   */
  covering(path: string, isChildWatch: boolean): ServerWatch | undefined {
    const watch = this.byPath.get(path);
    return isChildWatch && watch?.isRecursive ? undefined : watch;
  }

  add(path: string, isRecursive: boolean): void {
    const watch = this.byPath.get(path);
    if (watch) watch.isRecursive ||= isRecursive;
    else this.byPath.set(path, { isRecursive, refusal: null });
  }

  /** @param refusal the server's error, if the watch was never set */
  delete(path: string, refusal: ErrorCode | null = null): void {
    const watch = this.byPath.get(path);
    if (watch) watch.refusal = refusal;
    this.byPath.delete(path);
  }

  clear(): void {
    this.byPath.clear();
  }
}
