/**
 * Extracts the functions that the simulations show for their steps into one file, which a page
 * downloads when the reader opens the code. A missing symbol or a missing link to Apache's source fails the build.
 */
import { definedUrls } from '../../scripts/apache-links/page-links';
import { APACHE_LINKS_FILE, type Handler } from '../../simulator/player/handlers/handler-table';
import { chapterOf, chapterUrl } from '../book';
import { formatAhead } from '../plugins/format-code';
import { type SnippetAttributes, snippetAttributes } from '../plugins/remark-snippets';
import { readProjectFile } from '../project-file';

export interface FunctionCode {
  readonly snippet: SnippetAttributes;
  readonly chapter: { readonly href: string; readonly label: string };
  /** Null if Apache ZooKeeper has no counterpart. */
  readonly apacheUrl: string | null;
}

/** By symbol. */
export type StepCodeData = Readonly<Record<string, FunctionCode>>;

export function extractStepCode(handlers: readonly Handler[]): StepCodeData {
  formatAhead(handlers.map(({ path }) => readProjectFile(path)));
  const apacheUrls = definedUrls(readProjectFile(APACHE_LINKS_FILE));
  return Object.fromEntries(handlers.map((handler) => [handler.symbol, extractFunction(handler, apacheUrls)]));
}

function extractFunction({ path, symbol, apache }: Handler, apacheUrls: ReadonlyMap<string, string>): FunctionCode {
  const chapter = chapterOf(path);
  if (chapter === null) throw new Error(`${path} is not in a chapter`);
  const apacheUrl = apache === null ? null : apacheUrls.get(apache);
  if (apacheUrl === undefined)
    throw new Error(`${APACHE_LINKS_FILE} has no link for ${apache}; run npm run apache-links with --write`);
  return {
    // No prose explains this listing.
    snippet: snippetAttributes(path, readProjectFile(path), symbol, { hasComment: true }),
    chapter: { href: chapterUrl(chapter.folder), label: `Chapter ${Number(chapter.number)}: ${chapter.label}` },
    apacheUrl,
  };
}
