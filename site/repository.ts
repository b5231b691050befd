/**
 * Builds links to view and edit source files, in the repository from package.json or ZOOWALK_REPOSITORY_URL (for
 * forks). Without a repository, the site serves the sources itself (generate/source-pages.ts).
 */
import { readProjectFile } from './project-file';

export const repositoryUrl: string | null = process.env.ZOOWALK_REPOSITORY_URL || declaredUrl();

function declaredUrl(): string | null {
  const { repository } = JSON.parse(readProjectFile('package.json'));
  const url: string | undefined = repository?.url ?? repository;
  return url?.replace(/^git\+/, '').replace(/\.git$/, '') ?? null;
}

/** @param path a file or folder, relative to the project root */
export function sourceUrl(path: string, fromLine?: number, toLine?: number): string {
  const from = fromLine === undefined ? '' : `#L${fromLine}`;
  // Docusaurus takes a URL that ends in .md for the file of a page.
  if (repositoryUrl === null) return `/source/${path}${/\.mdx?$/.test(path) ? '/' : ''}${from}`;
  return `${repositoryUrl}/blob/main/${path}${from}${toLine === undefined ? '' : `-L${toLine}`}`;
}

export const editUrl = (path: string): string | undefined =>
  repositoryUrl === null ? undefined : `${repositoryUrl}/edit/main/${path}`;
