/** Helpers for `Disk` paths, which are absolute and use forward slashes, even on Windows (`C:/zoo/data`). */

/** The directory that contains `path`. A root (`/`, `C:/`) is its own parent. */
export function parentDirectory(path: string): string {
  const parent = path.slice(0, Math.max(0, path.lastIndexOf('/')));
  return /^(?:[a-z]:)?$/i.test(parent) ? `${parent}/` : parent;
}
