/** Asks another server a four-letter word. Apache's servers answer these, too. */
import { Buffer } from 'node:buffer';
import { type Address, NetworkError, type World } from '#00-introduction/world.js';

/** No word that is asked for here has a longer answer. */
const MAX_RESPONSE_BYTES = 0x1_0000;

/** @throws {NetworkError} (as a rejection) there is no whole answer in time, or it is too long */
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
        if (sizeBytes > MAX_RESPONSE_BYTES) return abort(new NetworkError('EMSGSIZE', 'its answer has no end'));
        chunks.push(Buffer.from(chunk));
      },
      closed(error) {
        timer.cancel();
        failure ??= error;
        // Some servers break the connection behind their answer.
        if (sizeBytes === 0 || sizeBytes > MAX_RESPONSE_BYTES || isTimedOut) {
          reject(failure ?? new NetworkError('ECONNRESET', 'it has said nothing'));
        } else resolve(Buffer.concat(chunks).toString('utf8'));
      },
    });
    const timer = clock.schedule(timeoutMs, () => {
      isTimedOut = true;
      abort(new NetworkError('ETIMEDOUT', `no answer within ${timeoutMs / 1000} s`));
    });
    connection.write(Buffer.from(command));
  });
}
