/** Formats published results as text. The site's pages use this too, so it imports only types. */
import type { Unit } from './metrics.js';

/** Three significant digits: `479,000 ops/s`, `0.0871 ms`. */
export const formatValue = (value: number, unit: Unit): string =>
  `${value.toLocaleString('en-US', { maximumSignificantDigits: 3 })} ${unit}`.trimEnd();

export const formatShare = (share: number): string => `${Math.round(100 * share)}%`;
