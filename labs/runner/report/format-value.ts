/** Formats values for reports, compactly and deterministically. */
import { inspect } from 'node:util';
import { truncate } from '#runtime/fit-text.js';

export function formatValue(value: unknown): string {
  const text = inspect(value, {
    depth: 5,
    breakLength: 60,
    maxArrayLength: 24,
    maxStringLength: 160,
    sorted: false,
    numericSeparator: false,
  });
  return text.replace(UNPRINTABLE, (character) => {
    const code = character.codePointAt(0) as number;
    return code > 0xffff ? `\\u{${code.toString(16)}}` : `\\u${code.toString(16).padStart(4, '0')}`;
  });
}

/**
 * Characters that a terminal hides, shows as a box, combines or reorders: control and unassigned characters, unusual
 * spaces, combining marks and right-to-left scripts.
 */
const UNPRINTABLE =
  /(?![\n ])[\p{C}\p{Z}\p{M}\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/gu;

const MAX_ERROR_LENGTH = 1000;

/** An error's name and the start of its message. */
export function formatError(error: unknown): string {
  if (!(error instanceof Error)) return `threw ${formatValue(error)}`;
  const [firstLine = ''] = error.message.split('\n', 1);
  return truncate(`${error.name}: ${firstLine}`, MAX_ERROR_LENGTH);
}

/** Makes reports show an object as `displayName` instead of its fields. */
export function withDisplayName<T extends object>(target: T, displayName: string): T {
  return Object.defineProperty(target, inspect.custom, { value: () => displayName });
}
