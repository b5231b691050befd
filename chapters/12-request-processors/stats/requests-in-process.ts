/**
 * Counts the client requests in the request processors, and their bytes. Internal requests are not
 * counted, so that no limit can block the server's own work.
 *
 * @apache server.ZooKeeperServer#getInProcess, server.ZooKeeperServer#getLargeRequestBytes
 */

interface CountedRequest {
  readonly requester: object | null;
  readonly largeBytes: number;
  readonly sizeBytes: number;
}

export class RequestsInProcess {
  /** Requests that have been admitted but not yet answered. */
  count = 0;
  /**
   * The total size of large requests that have been read but not yet answered, including those in the throttler queue.
   */
  largeBytes = 0;
  /** The same total for requests of any size. */
  sizeBytes = 0;

  onRead(request: CountedRequest): void {
    this.largeBytes += request.largeBytes;
    this.sizeBytes += request.sizeBytes;
  }

  onStarted({ requester }: CountedRequest): void {
    if (requester !== null) this.count++;
  }

  onFinished(request: CountedRequest): void {
    if (request.requester === null) return;
    this.count--;
    this.onDropped(request);
  }

  /** Called for a request that was read but dropped before it started. */
  onDropped(request: CountedRequest): void {
    this.largeBytes -= request.largeBytes;
    this.sizeBytes -= request.sizeBytes;
  }
}
