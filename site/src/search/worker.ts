/** The search plugin's worker, changed to download the site's text (plugins/search-index.ts) and index it here. */
import { SearchWorker } from '@easyops-cn/docusaurus-search-local/dist/client/client/theme/worker.js';
import lunr from 'lunr';
import { download } from '../download';
import { API_INDEX, type IndexedPage, SEARCH_INDEX_FILE } from './index-format';

/** The plugin's record of something that a search can find. */
interface SearchDocument {
  /** The ID. */
  readonly i: number;
  /** The text to search. */
  readonly t: string;
  /** The page's URL. */
  readonly u: string;
  /** The URL's fragment. */
  readonly h?: string;
  /** The ID of the page's title. */
  readonly p?: number;
  /** The section's heading. */
  readonly s?: string;
  /** The page's breadcrumb. */
  readonly b?: readonly string[];
}

let indexes: Promise<unknown> | undefined;

SearchWorker.prototype.lowLevelFetchIndexes = (baseUrl: string): Promise<unknown> => {
  indexes ??= loadIndexes(baseUrl).catch((error) => {
    indexes = undefined;
    throw error;
  });
  return indexes;
};

async function loadIndexes(baseUrl: string): Promise<unknown> {
  // The file's name has no content hash, so a cached copy must be revalidated.
  const response = await fetch(baseUrl + SEARCH_INDEX_FILE, { cache: 'no-cache' });
  const pages: readonly IndexedPage[] = [...(await response.json()), ...(await apiPages())];
  const wrappedIndexes = documentsByType(pages, baseUrl).map((documents, type) => ({
    type,
    documents,
    index: buildIndex(documents),
  }));
  return { wrappedIndexes, zhDictionary: [] };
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
        if (wasPending) indexes = undefined;
        resolve(pages);
      },
      () => resolve([]),
    );
  });
}

/** Returns the documents in the order of the plugin's types: titles, headings, descriptions, keywords and texts. */
function documentsByType(pages: readonly IndexedPage[], baseUrl: string): SearchDocument[][] {
  const titles: SearchDocument[] = [];
  const headings: SearchDocument[] = [];
  const descriptions: SearchDocument[] = [];
  const texts: SearchDocument[] = [];
  let nextId = 1;
  for (const { path, title, description, breadcrumb, sections } of pages) {
    const pageId = nextId++;
    const page = { u: baseUrl + path, p: pageId };
    titles.push({ i: pageId, t: title, u: page.u, b: breadcrumb });
    // With the title's ID, a page that matches in both is listed once.
    if (description !== '') descriptions.push({ ...page, i: pageId, t: description, s: title });
    for (const [heading, anchor, text] of sections) {
      const section = { ...page, h: anchor === '' ? '' : `#${anchor}` };
      if (heading !== title) headings.push({ ...section, i: nextId++, t: heading });
      if (text !== '') texts.push({ ...section, i: nextId++, t: text, s: heading });
    }
  }
  return [titles, headings, descriptions, [], texts];
}

function buildIndex(documents: readonly SearchDocument[]): unknown {
  const builder = new lunr.Builder();
  // No stemmer: fuzzy matching allows one wrong letter per word, and after stemming that could amount to three.
  builder.pipeline.add(lunr.trimmer, lunr.stopWordFilter);
  builder.ref('i');
  builder.field('t');
  builder.metadataWhitelist = ['position'];
  for (const { i, t } of documents) builder.add({ i: String(i), t });
  return builder.build();
}
