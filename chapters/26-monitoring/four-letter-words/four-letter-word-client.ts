/** Asks another server a four-letter word. Apache's servers answer these, too. */
import { Buffer } from 'node:buffer';
import { type Address, NetworkError, type World } from '#00-introduction/world.js';

/** No word that is asked for here has a longer answer. */
const MAX_ANSWER_BYTES = 0x1_0000;

/** @throws {NetworkError} (as a rejection) there is no whole answer in time, or it is too long */
export function askWord(
  { clock, network }: Pick<World, 'clock' | 'network'>,
  address: Address,
  word: string,
  limitMs: number,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let sizeBytes = 0;
    let isLate = false;
    let failure: Error | null = null;
    const giveUp = (error: Error): void => {
      failure ??= error;
      connection.destroy();
    };
    const connection = network.connect(address, {
      data(chunk) {
        sizeBytes += chunk.length;
        if (sizeBytes > MAX_ANSWER_BYTES) return giveUp(new NetworkError('EMSGSIZE', 'its answer has no end'));
        chunks.push(Buffer.from(chunk));
      },
      closed(error) {
        timer.cancel();
        failure ??= error;
        // Some servers break the connection behind their answer.
        if (sizeBytes === 0 || sizeBytes > MAX_ANSWER_BYTES || isLate) {
          reject(failure ?? new NetworkError('ECONNRESET', 'it has said nothing'));
        } else resolve(Buffer.concat(chunks).toString('utf8'));
      },
    });
    const timer = clock.schedule(limitMs, () => {
      isLate = true;
      giveUp(new NetworkError('ETIMEDOUT', `no answer within ${limitMs / 1000} s`));
    });
    connection.write(Buffer.from(word));
  });
}
