/** Publishes the requests and state changes of all clients through `node:diagnostics_channel`. */
import { channel, tracingChannel } from 'node:diagnostics_channel';
import type { ClientDiagnostics } from '#10-client-cnxn/session/client-cnxn-options.js';

const requests = tracingChannel('zoowalk:request');
const states = channel('zoowalk:state');
const { start, end, asyncStart, asyncEnd, error } = requests;

export const NODE_DIAGNOSTICS: ClientDiagnostics = {
  get isTracing(): boolean {
    // Not every runtime has `hasSubscribers` on the tracing channel itself.
    return (
      start.hasSubscribers ||
      end.hasSubscribers ||
      asyncStart.hasSubscribers ||
      asyncEnd.hasSubscribers ||
      error.hasSubscribers
    );
  },
  traceRequest<T>(context: object, result: Promise<T>): Promise<T> {
    // The caller gets the original promise, so that tracing cannot change the order of results.
    Promise.resolve(requests.tracePromise(() => result, context)).catch(() => {});
    return result;
  },
  publishState: (message) => states.publish(message),
};
