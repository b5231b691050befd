/** Parses the URL of an HTTP request as a servlet container does. */

export interface RequestTarget {
  /** Decoded, without dot segments and `;name=value` parameters. */
  readonly path: string;
  readonly parameters: URLSearchParams;
}

/** @returns null if the target is malformed */
export function parseRequestTarget(target: string): RequestTarget | null {
  if (target === '*') return { path: target, parameters: new URLSearchParams() };
  try {
    // With a base URL instead of a prefix, `//a/b` would name the host `a`.
    const { pathname, searchParams } = new URL(target.startsWith('/') ? `http://host${target}` : target);
    return { path: decodeURIComponent(pathname.replace(/;[^/]*/g, '')), parameters: searchParams };
  } catch {
    return null;
  }
}
