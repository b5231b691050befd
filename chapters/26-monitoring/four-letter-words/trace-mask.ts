/**
 * The mask that selects what Apache's server logs at the TRACE level. Zoowalk has no such level, so it only stores the
 * value for the commands that read and set it.
 *
 * @apache server.ZooTrace
 */
import type { Buffer } from 'node:buffer';

const MASK_BYTES = 8;

export class TraceMask {
  /** Apache's default: client requests, quorum packets, sessions and warnings. */
  value = 306n;

  /** Sets the mask from the bytes after `stmk`, unless they are too few, and returns it. */
  setFromBytes(bytes: Buffer | undefined): bigint {
    if (bytes && bytes.length >= MASK_BYTES) this.value = bytes.readBigInt64BE(0);
    return this.value;
  }

  /** @returns false, and changes nothing, if the text is not a decimal 64-bit integer */
  setFromText(text: string): boolean {
    if (!/^[+-]?\d+$/.test(text) || BigInt(text) !== BigInt.asIntN(64, BigInt(text))) return false;
    this.value = BigInt(text);
    return true;
  }
}
