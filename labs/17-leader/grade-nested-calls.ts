/**
 * Calls that `sink.apply` makes into the code under test. When the server applies a createSession, it processes the
 * requests that the client has sent behind its handshake, before `apply` returns. No other callback makes such calls.
 */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';

export const NESTED_SITUATIONS = {
  writeBehindOthers: 'a write during apply, behind other outstanding proposals',
  writeIntoEmptyQueue: 'a write during apply of the last outstanding proposal',
  syncNeedsReplies: 'a sync during apply that needs replies',
  syncNeedsCommits: 'a sync during apply that needs only the remaining commits',
  syncIsReady: 'a sync during apply that need not wait',
} as const;

type NestedCall = 'propose' | 'readBarrier';
/** The calls during one `apply`. */
export type NestedCalls = readonly NestedCall[];

const CHOICES: readonly NestedCalls[] = [
  [],
  ['propose'],
  ['propose'],
  ['readBarrier'],
  ['readBarrier', 'propose'],
  ['propose', 'readBarrier'],
];

/** The calls for the first transactions that an ACK commits. */
export const randomNestedCalls = (random: SeededRandom): NestedCalls[] =>
  Array.from({ length: 1 + random.integer(2) }, () => oneOf(random, CHOICES));

export function countNestedSituations(call: NestedCall, hasOutstanding: boolean, isLeaderQuorum: boolean): void {
  const { writeBehindOthers, writeIntoEmptyQueue, syncNeedsReplies, syncNeedsCommits, syncIsReady } = NESTED_SITUATIONS;
  if (call === 'propose') reach(hasOutstanding ? writeBehindOthers : writeIntoEmptyQueue);
  else if (isLeaderQuorum) reach(hasOutstanding ? syncNeedsCommits : syncIsReady);
  else reach(syncNeedsReplies);
}
