/** The format of the file that plugins/search-index.ts writes and the search worker reads: an array of pages. */

export const SEARCH_INDEX_FILE: string = 'search-index.json';
/** The data file with the API pages, which are built after the book. */
export const API_INDEX: string = 'api-index';

/** A deeper heading does not begin a section. */
export const MAX_SECTION_DEPTH: number = 3;

/**
 * A tuple, because there are thousands. The anchor is empty for the text below the page's title. The aliases count as
 * further headings.
 */
export type Section = readonly [heading: string, anchor: string, text: string, aliases?: readonly string[]];

export interface IndexedPage {
  /** Relative to the base path, with a trailing slash. */
  readonly path: string;
  readonly title: string;
  /** A chapter's Chinese name. */
  readonly chinese?: string;
  /** The glossary's terms that the page explains. */
  readonly terms?: readonly string[];
  readonly breadcrumb: readonly string[];
  readonly sections: readonly Section[];
}

/** Encloses a listing that answers a lab, in characters that no page has. */
export const markAnswer = (code: string): string => `\uE000${code}\uE001`;

export const parseIndex = (json: string, hidesAnswers: boolean): IndexedPage[] =>
  JSON.parse(json.replace(/\uE000(.*?)\uE001/g, hidesAnswers ? '' : '$1'));
