/**
 * Abbreviates the UUID that recipes put in protected node names, which is too long for a diagram.
 * @returns the text with names such as `/locks/_c_…-lock-0000000001`
 */
export function abbreviateProtectedNames(text: string): string {
  return text.replaceAll(/_c_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-/g, '_c_…-');
}

/** The last part of a path, without the prefix of a protected name: `lock-0000000001`. */
export const baseName = (path: string): string =>
  abbreviateProtectedNames(path.slice(path.lastIndexOf('/') + 1)).replace('_c_…-', '');
