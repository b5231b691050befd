/** Downloads the site's text (plugins/search-index.ts), indexes it, and answers queries in the search plugin's format. */
import { expose } from 'comlink';
import { download } from '../download';
import { API_INDEX, type IndexedPage, parseIndex, SEARCH_INDEX_FILE } from './index-format';
import { type Result, SearchIndex } from './ranking';

export interface SearchWorker {
  load(baseUrl: string, hidesAnswers: boolean): Promise<void>;
  search(baseUrl: string, hidesAnswers: boolean, input: string, limit: number): Promise<PluginResult[]>;
}

export interface PluginResult {
  readonly type: number;
  /** An ID, the text to show, the heading above that text, the page's URL, the fragment and the breadcrumb. */
  readonly document: { i: number; t: string; s: string; u: string; h: string; b: readonly string[] };
  /** The title and the breadcrumb, unless the document is the title. */
  readonly page: { t: string; b: readonly string[] } | undefined;
  /** The start and the length of each word to mark in the text. The excerpt surrounds the first. */
  readonly metadata: { words: { t: { position: number[][] } } };
  /** The words to mark on the page. */
  readonly tokens: readonly string[];
}

/** The plugin's types of documents. */
const TITLE = 0;
const HEADING = 1;
const CONTENT = 4;

/** By whether the reader hides the labs' answers. */
const indexes = new Map<boolean, Promise<SearchIndex>>();

expose({
  async load(baseUrl, hidesAnswers) {
    await getIndex(baseUrl, hidesAnswers);
  },
  async search(baseUrl, hidesAnswers, input, limit) {
    const index = await getIndex(baseUrl, hidesAnswers);
    return index.search(input, limit).map((result, id) => toPluginResult(result, id, baseUrl));
  },
} satisfies SearchWorker);

function getIndex(baseUrl: string, hidesAnswers: boolean): Promise<SearchIndex> {
  const index = indexes.get(hidesAnswers) ?? loadIndex(baseUrl, hidesAnswers);
  indexes.set(hidesAnswers, index);
  index.catch(() => indexes.delete(hidesAnswers));
  return index;
}

async function loadIndex(baseUrl: string, hidesAnswers: boolean): Promise<SearchIndex> {
  // The file's name has no content hash, so a cached copy must be revalidated.
  const response = await fetch(baseUrl + SEARCH_INDEX_FILE, { cache: 'no-cache' });
  return new SearchIndex([...parseIndex(await response.text(), hidesAnswers), ...(await apiPages())]);
}

/** While `npm run site` is building the API pages, the search covers the book. The first search after that indexes both. */
function apiPages(): Promise<readonly IndexedPage[]> {
  return new Promise((resolve) => {
    let wasPending = false;
    const onPending = (): void => {
      wasPending = true;
      resolve([]);
    };
    download<IndexedPage[]>(API_INDEX, onPending).then(
      (pages) => {
        if (wasPending) indexes.clear();
        resolve(pages);
      },
      () => resolve([]),
    );
  });
}

function toPluginResult({ page, section, caption, words }: Result, id: number, baseUrl: string): PluginResult {
  const [heading, anchor, text] = section;
  const captionType = anchor === '' && caption === heading ? TITLE : HEADING;
  const type = caption ? captionType : CONTENT;
  const position = words.map((word) => [word.start, word.text.length]);
  return {
    type,
    document: {
      i: id,
      t: caption ?? text,
      s: caption ? '' : heading,
      u: baseUrl + page.path,
      h: anchor && `#${anchor}`,
      b: page.breadcrumb,
    },
    page: type === TITLE ? undefined : { t: page.title, b: page.breadcrumb },
    // The plugin needs at least one position.
    metadata: { words: { t: { position: position.length > 0 ? position : [[0, 0]] } } },
    tokens: [...new Set(words.map((word) => word.text))],
  };
}
