/**
 * Validates, splits and joins znode paths. The client and the server validate by the same rules: the client to report
 * errors early, and the server because it cannot trust clients.
 *
 * @apache common.PathUtils
 */

/** @returns null if the path is valid, otherwise the reason that it is not */
export function validatePath(path: string): string | null {
  if (path === '') return 'it is empty';
  if (path.charCodeAt(0) !== SLASH) return 'it does not start with /';
  if (path.length === 1) return null;
  if (path.charCodeAt(path.length - 1) === SLASH) return 'it ends with /';
  let nameStart = 1;
  for (let i = 1; i <= path.length; i++) {
    const unit = i < path.length ? path.charCodeAt(i) : SLASH;
    if (unit === SLASH) {
      const reason = validateName(path, nameStart, i);
      if (reason !== null) return reason;
      nameStart = i + 1;
    } else if (isForbidden(unit)) {
      return `the character U+${unit.toString(16).toUpperCase().padStart(4, '0')} at ${i} is not allowed`;
    }
  }
  return null;
}

/**
 * Validates the path of a create request. A sequential node gets a number appended to its path, so `/queue/` is valid
 * for one: the number becomes its name.
 * @returns the same as `validatePath`
 */
export function validateCreatePath(path: string, sequential: boolean): string | null {
  return validatePath(sequential ? `${path}1` : path);
}

const SLASH = 0x2f;
const DOT = 0x2e;

/** Validates the path component from `start` to `end`. */
function validateName(path: string, start: number, end: number): string | null {
  if (end === start) return `the name at ${start} is empty`;
  if (end - start > 2 || path.charCodeAt(start) !== DOT) return null;
  if (end - start === 1) return `the name . at ${start} is not allowed`;
  return path.charCodeAt(start + 1) === DOT ? `the name .. at ${start} is not allowed` : null;
}

/** Control characters, surrogates, the private use area, and U+FFF0 to U+FFFF. */
function isForbidden(unit: number): boolean {
  if (unit > 0x1f && unit < 0x7f) return false;
  return unit <= 0x9f || (unit >= 0xd800 && unit <= 0xf8ff) || unit >= 0xfff0;
}

export const parentOf = (path: string): string => path.slice(0, Math.max(1, path.lastIndexOf('/')));

export const childPath = (parent: string, name: string): string => `${parent === '/' ? '' : parent}/${name}`;
