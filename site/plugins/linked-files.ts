/** Finds the files and folders that pages link to, other than pages. */
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { allPages, project } from '../book';
import { readProjectFile } from '../project-file';

const pages: ReadonlySet<string> = new Set(allPages());

/** The URL of an inline link or of a link definition. */
const LINK_URL = /\]\(<?([^\s)>]+)|^\s*\[.+\]:\s+<?([^\s>]+)/gm;

/**
 * @param page relative to the project root
 * @returns the target relative to the project root, or null if the URL is not a relative path or leads to a page
 */
export function linkedFile(page: string, url: string): string | null {
  if (/^([a-z][a-z\d+.-]*:|[/#?]|$)/i.test(url)) return null;
  const file = url.replace(/[?#].*/, '').replaceAll('%20', ' ');
  const path = posix.join(posix.dirname(page), file).replace(/\/$/, '');
  return pages.has(path) ? null : path;
}

export const isInProject = (path: string): boolean => !/^\.\.?(\/|$)/.test(path) && existsSync(join(project, path));

/** This searches the text, which is much faster than parsing it. A match that is not a link only adds a page. */
export function allLinkedFiles(): string[] {
  return [...pages]
    .flatMap((page) => {
      const links = readProjectFile(page).matchAll(LINK_URL);
      return Array.from(links, ([, inline, defined]) => linkedFile(page, inline ?? defined ?? ''));
    })
    .filter((path): path is string => path !== null && isInProject(path));
}
