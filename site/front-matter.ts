/** Derives each page's default front matter from its path. */
import { basename, dirname } from 'node:path';
import { chapterOf, chapterUrl, eveningPage, labEditorUrl, labsPage, labUrl, projectPath, sitePageUrl } from './book';
import movedSections from './moved-sections.json';
import { EVENING, labStep } from './src/routes/steps';

type FrontMatter = Readonly<Record<string, unknown>>;

/**
 * @param declared the page's own front matter. It takes precedence, except for chapter numbering, which comes from
 * book.ts
 */
export function frontMatterOf(filePath: string, content: string, declared: FrontMatter): Record<string, unknown> {
  const path = projectPath(filePath);
  const chapter = chapterOf(path);
  if (path === eveningPage) return { slug: sitePageUrl(path), step: EVENING, ...declared };
  if (path.startsWith('site/')) return { slug: sitePageUrl(path), ...declared };
  if (path === labsPage) return { slug: '/labs', sidebar_label: 'How a lab works', ...declared };
  if (path.startsWith('labs/')) {
    const folder = basename(dirname(path));
    const lab = { editor: labEditorUrl(folder), step: labStep(folder) };
    return { slug: labUrl(folder), sidebar_label: headingOf(content), ...lab, ...declared };
  }
  if (chapter === null) return declared;
  const sidebarLabel = `${chapter.number} ${chapter.label}`;
  if (path.endsWith('/facts.md')) {
    return {
      slug: `${chapterUrl(chapter.folder)}/facts`,
      title: headingOf(content),
      description: `Facts about Apache ZooKeeper's behavior for chapter ${chapter.number}`,
      ...declared,
      sidebar_label: sidebarLabel,
    };
  }
  return {
    slug: chapterUrl(chapter.folder),
    title: chapter.label,
    ...declared,
    sidebar_label: sidebarLabel,
    chapter: chapter.number,
    part: chapter.part.title,
    step: chapter.number,
    movedSections: (movedSections as Readonly<Record<string, unknown>>)[chapter.folder] ?? {},
  };
}

/** Returns the first heading, without Markdown formatting. */
export function headingOf(content: string): string | undefined {
  return /^#\s+(.+)$/m.exec(content)?.[1]?.replace(/[`*]/g, '').trim();
}
