/** The data with Apache's source, which generate/apache.ts writes. */
import { parseUrl } from '../../../../scripts/apache-links/projects';

export interface ApacheIndex {
  /** False if the build could not get a project's source. */
  readonly isComplete: boolean;
  /** As in a sources jar. The data of each is `apache/PATH`. */
  readonly paths: readonly string[];
  /** The names in the `@apache` tags. */
  readonly names: Readonly<Record<string, JavaPlace | null>>;
}

export interface ApacheFile {
  readonly text: string;
  /** From the `@apache` tags, most of which belong to a whole file of ours. */
  readonly counterparts: readonly Counterpart[];
  /** From the simulations' table, which pairs single functions. Each is offered only within its Java method. */
  readonly handlers: readonly Counterpart[];
}

export interface Counterpart {
  readonly label: string;
  readonly href: string;
  /** The Java member that it corresponds to, with a range for each overload. Empty for the file's own class. */
  readonly ranges: readonly LineRange[];
}

export type LineRange = readonly [first: number, last: number];

/** A link's URL, or a name from an `@apache` tag. */
export type Target = { readonly url: string } | { readonly name: string };

export interface JavaPlace {
  readonly path: string;
  readonly line: number | null;
}

export const APACHE_INDEX = 'apache/index';
export const APACHE_LICENSE = 'apache/LICENSE.txt';
export const HOW_TO_GET_JAVA = 'To see the Java, install Maven and run "npm run site" again with a network.';

/** Whether an `@apache` tag names a class of ZooKeeper or Curator, and not a script or another project's class. */
export const isJavaName = (name: string): boolean => !/^(java|kafka|dubbo|org\.xerial)\.|\.sh$/.test(name);

/** @returns null unless the URL is that of a Java file in a release that the book links to */
export function placeOfUrl(url: string): JavaPlace | null {
  const location = parseUrl(url);
  const path = /\/src\/main\/java\/(.+\.java)$/.exec(location?.path ?? '')?.[1];
  return location && path ? { path, line: location.line } : null;
}

/** Orders a file's counterparts for a line: those of the innermost member around it, then the class's, then the others. */
export function counterpartsAt({ counterparts, handlers }: ApacheFile, line: number): Counterpart[] {
  const rank = ({ ranges }: Counterpart): number => {
    const around = ranges.find(([first, last]) => first <= line && line <= last);
    // Of nested members, the innermost begins last.
    return around?.[0] ?? (ranges.length === 0 ? 0 : -1);
  };
  const sorted = [...handlers.filter((each) => rank(each) > 0), ...counterparts].sort((a, b) => rank(b) - rank(a));
  // A tag and the table can name the same function, with and without its comment.
  return [...new Map(sorted.map((each) => [each.href.replace(/#.*|$/, each.label), each])).values()];
}
