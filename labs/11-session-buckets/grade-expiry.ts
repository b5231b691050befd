/**
 * Checks one call of `expireDue` for the differential test of lab 11. The order within a bucket is unspecified, so each
 * report is checked against the buckets, and not against the reference.
 */
import type { ExpiryQueue } from '#11-session-buckets/expiry-queue.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { reach } from '../runner/checks/situations.js';
import { formatValue } from '../runner/report/format-value.js';

export type Element = string | number;

export const EXPIRY_SITUATIONS = {
  severalBuckets: 'several occupied buckets expire in one call',
  moreDigits: 'buckets whose due times differ in length expire in one call',
  renewsExpiring: 'the callback updates an element of the expiring bucket',
  renewsLater: 'the callback updates an element of a later bucket that is also due',
  removesExpiring: 'the callback removes an element of the expiring bucket',
  removesLater: 'the callback removes an element of a later bucket that is also due',
} as const;

/** What the callback does on each report. All of these leave the same queue, whichever element is reported first. */
export const CALLBACK_ACTIONS = [
  'nothing',
  'nothing',
  'adds its element again',
  'removes its element',
  'updates one element',
  'removes one element',
  'removes one element and adds it again',
  'updates all elements',
  'removes all elements',
] as const;
export type CallbackAction = (typeof CALLBACK_ACTIONS)[number];

interface Fixture {
  readonly attempt: Attempt;
  readonly queue: ExpiryQueue<Element>;
  readonly elements: readonly Element[];
  /** The clock, which the callback passes to `update`. */
  readonly nowMs: number;
}

interface Callback {
  readonly callbackAction: CallbackAction;
  /** The target of an action on one element. */
  readonly element: Element;
  readonly timeoutMs: number;
}

export function expireDue(fixture: Fixture, pollMs: number, callback: Callback): void {
  const { attempt, queue, elements, nowMs } = fixture;
  const { callbackAction, element: target, timeoutMs } = callback;
  const entries = (): [number, ReadonlySet<Element>][] => attempt.withoutRecording(() => queue.entries());
  /** The elements that must still be reported, with their due times, earliest first. */
  const unreported = new Map(
    entries().flatMap(([dueMs, bucket]) => (dueMs <= pollMs ? [...bucket].map((due) => [due, dueMs] as const) : [])),
  );
  let expiringMs: number | undefined;

  const update = (element: Element): void => {
    const dueMs = unreported.get(element);
    const isTooLate = dueMs === expiringMs;
    if (dueMs !== undefined) reach(isTooLate ? EXPIRY_SITUATIONS.renewsExpiring : EXPIRY_SITUATIONS.renewsLater);
    attempt.equal(queue.update(element, timeoutMs, nowMs), !isTooLate);
    if (!isTooLate) unreported.delete(element);
  };
  const remove = (element: Element): void => {
    const dueMs = unreported.get(element);
    if (dueMs === expiringMs) reach(EXPIRY_SITUATIONS.removesExpiring);
    else if (dueMs !== undefined) reach(EXPIRY_SITUATIONS.removesLater);
    queue.remove(element);
    unreported.delete(element);
  };

  queue.expireDue(pollMs, function expired(element) {
    const [earliestMs] = unreported.values();
    if (earliestMs === undefined || unreported.get(element) !== earliestMs) {
      const expected = earliestMs === undefined ? 'no more' : `an element of bucket ${earliestMs} next`;
      attempt.fail(expected, formatValue(element), 'the reported elements');
    }
    if (expiringMs !== undefined && expiringMs !== earliestMs) {
      reach(EXPIRY_SITUATIONS.severalBuckets);
      if (String(expiringMs).length < String(earliestMs).length) reach(EXPIRY_SITUATIONS.moreDigits);
    }
    expiringMs = earliestMs;
    unreported.delete(element);
    const queued = new Set(entries().flatMap(([, bucket]) => [...bucket]));
    const isQueued = queued.has(element);
    attempt.assert(!isQueued, `that ${formatValue(element)} is in no bucket when it is reported`, 'it is still in one');
    // The rest of the expiring bucket may still be counted.
    const maxSize = new Set([...queued, ...unreported.keys()]).size;
    const size = attempt.withoutRecording(() => queue.size);
    if (size > maxSize) attempt.fail(`at most ${maxSize}`, String(size), 'queue.size during the callback');

    if (callbackAction === 'adds its element again') update(element);
    if (callbackAction === 'removes its element') remove(element);
    if (callbackAction.startsWith('removes one element')) remove(target);
    if (callbackAction === 'updates one element' || callbackAction.endsWith('adds it again')) update(target);
    if (callbackAction === 'updates all elements') elements.forEach(update);
    if (callbackAction === 'removes all elements') elements.forEach(remove);
  });
  if (unreported.size > 0)
    attempt.fail('every due element', `no report for ${formatValue([...unreported.keys()])}`, 'the reported elements');
}
