/**
 * Ranks search results, replacing the search plugin's own function (see plugins/webpack.ts). It fetches extra
 * candidates from the plugin's worker and orders them: chapters and guides, then pages with a heading that equals
 * the query, then labs, the glossary and the package API, then other pages. Fuzzy matches come last.
 */
import { processTreeStatusOfSearchResults as joinResultsOfPages } from '@easyops-cn/docusaurus-search-local/dist/client/client/utils/processTreeStatusOfSearchResults.js';
import siteConfig from '@generated/docusaurus.config';
import { type Remote, wrap } from 'comlink';

interface Result {
  readonly document: { readonly u: string; readonly t: string };
  /** Keyed by the matched index terms. */
  readonly metadata: Readonly<Record<string, unknown>>;
  /** The query's tokens. */
  readonly tokens: readonly string[];
}

/** The number of candidates to rank. */
const MAX_CANDIDATES = 200;
/** The maximum share of the results that chapters get when other pages also match. */
const MAX_BOOK_SHARE = 0.6;

/** Lower ranks come first. */
const pageRanks = siteConfig.customFields?.searchRanks as Readonly<Record<string, number>>;
const DEFAULT_RANK = 2;
/** Greater than any page's rank. */
const TYPO_PENALTY = 3;

interface SearchWorker {
  fetchIndexes(baseUrl: string, context: string): Promise<void>;
  search(baseUrl: string, context: string, input: string, limit: number): Promise<Result[]>;
}

let worker: Promise<Remote<SearchWorker>> | undefined;

/** Returns null in development, where there is no index. */
async function getWorker(): Promise<Remote<SearchWorker> | null> {
  if (process.env.NODE_ENV !== 'production') return null;
  if (worker === undefined) {
    const Search = wrap<new () => SearchWorker>(new Worker(new URL('./worker.ts', import.meta.url)));
    worker = new Search();
  }
  return worker;
}

export async function fetchIndexesByWorker(baseUrl: string, context: string): Promise<void> {
  await (await getWorker())?.fetchIndexes(baseUrl, context);
}

export async function searchByWorker(
  baseUrl: string,
  context: string,
  input: string,
  limit: number,
): Promise<Result[]> {
  const results = (await (await getWorker())?.search(baseUrl, context, input, MAX_CANDIDATES)) ?? [];
  const ranks = new Map<string, number>();
  for (const result of results) {
    const { u: url } = result.document;
    ranks.set(url, Math.min(rankOf(result, url.slice(baseUrl.length - 1)), ranks.get(url) ?? Number.POSITIVE_INFINITY));
  }
  const rank = ({ document }: Result): number => ranks.get(document.u) ?? 0;
  const ordered = results.sort((a, b) => rank(a) - rank(b));
  const others = ordered.filter((result) => rank(result) > 0);
  const bookLimit = Math.max(limit - others.length, Math.ceil(limit * MAX_BOOK_SHARE));
  const book = ordered.filter((result) => rank(result) === 0).slice(0, bookLimit);
  const visible = [...book, ...others]
    .slice(0, limit)
    .map((result) => ({ ...result, isInterOfTree: false, isLastOfTree: false }));
  joinResultsOfPages(visible);
  return visible;
}

function rankOf({ document, metadata, tokens }: Result, path: string): number {
  const rank = pageRanks[path] ?? DEFAULT_RANK;
  // The reader typed a name, a term or a fact's ID. Scaled below 1, its definition comes directly after the chapters.
  if (wordsOf(document.t) === wordsOf(tokens.join(' '))) return rank / TYPO_PENALTY;
  const terms = Object.keys(metadata);
  const isPrefixMatch = tokens.every((token) => terms.some((term) => term.startsWith(token.toLowerCase())));
  return isPrefixMatch ? rank : rank + TYPO_PENALTY;
}

const wordsOf = (text: string): string => text.toLowerCase().replace(/\W+/g, ' ').trim();
