/** The data from which the viewer draws a source page or an API page. generate/reference.ts writes it. */

export type ReferencePage = SourcePage | ApiPage;

/** Where a file belongs. Both lists are empty for an API page that is not about one file. */
export interface FileContext {
  /** The file's chapter, its lab, and its API page or its source. */
  readonly related: readonly { readonly label: string; readonly href: string }[];
  /** The names in the file's `@apache` tags. */
  readonly apache: readonly string[];
}

export interface SourcePage extends FileContext {
  readonly kind: 'source';
  /** Relative to the project root. */
  readonly path: string;
  /** A folder's text is the list of its entries. */
  readonly text: string;
  /** In the order of the text. */
  readonly links: readonly SourceLink[];
  /** The number of the lab whose reference solution this is. */
  readonly answerTo: string | null;
}

/** The line and the column count from zero. A tuple, because a file has hundreds. */
export type SourceLink = readonly [line: number, column: number, length: number, href: string];

export interface ApiPage extends FileContext {
  readonly kind: 'api';
  readonly title: string;
  /** Its links have no base path. */
  readonly html: string;
}

export const API_SIDEBAR: string = 'api-sidebar';

/** The name of a page's data, from its URL path without the base path. */
export const dataNameOf = (page: string): string => page.replace(/^\/|\/(index\.html)?$/g, '');
