/** A shared empty buffer, so that hot paths need not allocate one. */
import { Buffer } from 'node:buffer';

export const NO_BYTES: Buffer = Buffer.alloc(0);
