/** Derives each page's default front matter from its path. */
import { basename, dirname } from 'node:path';
import {
  appendices,
  type Chapter,
  type ChapterPage,
  chapterOf,
  chapterUrl,
  evening,
  labEditorUrl,
  labsPage,
  labUrl,
  pageId,
  projectPath,
  routesPage,
  sitePageUrl,
  zabSteps,
} from './book';
import { teachingOrder } from './reading-routes';
import { previewOf } from './src/preview-image';
import { CAPSTONE, EVENING, EVENING_URL, labStep, tourStep } from './src/routes/steps';

type FrontMatter = Readonly<Record<string, unknown>>;

/**
 * @param declared the page's own front matter. It takes precedence, except for chapter numbering, which comes from
 * book.ts
 */
export function frontMatterOf(filePath: string, content: string, declared: FrontMatter): Record<string, unknown> {
  const path = projectPath(filePath);
  const chapter = chapterOf(path);
  if (evening.includes(path)) return { ...eveningFrontMatter(path), ...declared };
  if (path.startsWith('site/')) return { slug: sitePageUrl(path), ...declared };
  if (path === labsPage) return { slug: '/labs', sidebar_label: 'How a lab works', ...declared };
  const step = zabSteps.find(({ page }) => page === path);
  if (step) return { slug: step.href, editor: labEditorUrl(CAPSTONE), step: step.id, ...declared };
  if (path.startsWith('labs/')) {
    const folder = basename(dirname(path));
    const lab = { editor: labEditorUrl(folder), step: labStep(folder) };
    // The capstone leads on to its steps.
    const pagination = folder === CAPSTONE ? {} : paginationOf(folder, path);
    return { slug: labUrl(folder), sidebar_label: headingOf(content), ...lab, ...pagination, ...declared };
  }
  if (chapter === null) return declared;
  if (path.endsWith('/facts.md')) {
    return {
      slug: `${chapterUrl(chapter.folder)}/facts`,
      title: headingOf(content),
      description: `Facts about Apache ZooKeeper's behavior for chapter ${chapter.number}`,
      ...declared,
      sidebar_label: `${chapter.number} ${chapter.label}`,
    };
  }
  return {
    ...pageFrontMatter(chapter, path),
    ...paginationOf(chapter.folder, path),
    ...(content.includes('<Trace ') && chapter.tour && { image: previewOf(chapter.tour.url) }),
    ...declared,
    displayed_sidebar: 'book',
    chapter: chapter.number,
    part: chapter.part.title,
  };
}

function eveningFrontMatter(path: string): FrontMatter {
  const common = { step: EVENING, hide_table_of_contents: true };
  if (path === evening[0]) return { ...common, slug: EVENING_URL };
  const slug = `${EVENING_URL}/${basename(path, '.mdx').slice('NN-'.length)}`;
  return { ...common, slug, endsEvening: path === evening.at(-1) };
}

function pageFrontMatter({ number, label, lesson, tour, deeper }: Chapter, path: string): FrontMatter {
  if (path === lesson.file)
    return { slug: lesson.url, title: label, sidebar_label: `${number} ${label}`, step: number };
  const named = (page: ChapterPage): FrontMatter => ({ slug: page.url, title: `${label}: ${page.label}` });
  if (path === tour?.file) {
    const description = `A tour of Apache's source for chapter ${number}`;
    return { ...named(tour), description, step: tourStep(number), hide_table_of_contents: true };
  }
  const description = `Incidents, engineering detail and files for chapter ${number}`;
  const step = tour ? tourStep(number) : number;
  return { ...named(deeper), description, step, isAfterStep: true };
}

/** Previous and Next lead from lesson to lesson. A chapter's other pages and its lab lie between its lesson and the next. */
function paginationOf(folder: string, path: string): FrontMatter {
  const order = [routesPage, ...teachingOrder.map(({ lesson }) => lesson.file), ...appendices].map(pageId);
  const index = 1 + teachingOrder.findIndex((chapter) => chapter.folder === folder);
  const isLesson = order[index] === pageId(path);
  return { pagination_prev: order[isLesson ? index - 1 : index], pagination_next: order[index + 1] };
}

/** Returns the first heading, without Markdown formatting. */
export function headingOf(content: string): string | undefined {
  return /^#\s+(.+)$/m.exec(content)?.[1]?.replace(/[`*]/g, '').trim();
}
