/** A client that sends a four-letter word to another server, Zoowalk's or Apache's. */
import { Buffer } from 'node:buffer';
import { type Address, NetworkError, type World } from '#00-introduction/world.js';

/** Larger than any reply to the commands that we send. */
/** `mntr` has ten lines for each namespace. */
const MAX_RESPONSE_BYTES = 0x80_0000;

/**
 * Sends the command and resolves to the reply.
 * @throws {NetworkError} (as a rejection) if the reply is empty, too large, or not complete within `timeoutMs`
 */
export function sendFourLetterWord(
  { clock, network }: Pick<World, 'clock' | 'network'>,
  address: Address,
  command: string,
  timeoutMs: number,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    let isTimedOut = false;
    let failure: Error | null = null;
    const abort = (error: Error): void => {
      failure ??= error;
      connection.destroy();
    };
    const connection = network.connect(address, {
      data(chunk) {
        sizeBytes += chunk.length;
        if (sizeBytes > MAX_RESPONSE_BYTES)
          return abort(new NetworkError('EMSGSIZE', `response is larger than ${MAX_RESPONSE_BYTES} bytes`));
        chunks.push(Buffer.from(chunk));
      },
      closed(error) {
        timer.cancel();
        failure ??= error;
        // A connection error alone is not a failure: some servers reset the connection after replying.
        if (sizeBytes === 0 || sizeBytes > MAX_RESPONSE_BYTES || isTimedOut) {
          reject(failure ?? new NetworkError('ECONNRESET', 'connection closed without a response'));
        } else resolve(Buffer.concat(chunks).toString('utf8'));
      },
    });
    const timer = clock.schedule(timeoutMs, () => {
      isTimedOut = true;
      abort(new NetworkError('ETIMEDOUT', `timeout: no response within ${timeoutMs / 1000} s`));
    });
    connection.write(Buffer.from(command));
  });
}
