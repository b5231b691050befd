/** What a student's file gets for `node:buffer`: the same class that the chapters use. */
export { Buffer } from 'node:buffer';
