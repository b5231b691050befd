import type { SidebarsConfig } from '@docusaurus/plugin-content-docs';
import {
  appendices,
  bugsPage,
  chapters,
  evening,
  guides,
  labs,
  labsPage,
  manual,
  pageId,
  parts,
  routesPage,
  teachersPages,
  zabSteps,
} from './book';
import { EVENING_TITLE } from './src/routes/steps';

const book = parts.map((part) => ({
  type: 'category' as const,
  label: part.title,
  collapsed: false,
  collapsible: false,
  items: chapters
    .filter((chapter) => chapter.part === part)
    .map(({ lesson, number, label }) => ({
      type: 'doc' as const,
      id: pageId(lesson.file),
      label: `${number} ${label}`,
    })),
}));

const facts = chapters.flatMap(({ facts: page, number, label }) =>
  page === null ? [] : [{ type: 'doc' as const, id: pageId(page), label: `${number} ${label}` }],
);

/** The API pages are not Docusaurus's, and have a longer sidebar that begins with this one (generate/api-navigation.ts). */
const api = [
  ...Object.values(guides).map((page) => ({ type: 'doc' as const, id: pageId(page) })),
  { type: 'link' as const, label: 'The zoowalk package', href: '/api/zoowalk' },
  { type: 'link' as const, label: 'All files', href: '/api' },
];

const sidebars: SidebarsConfig = {
  book: [
    { type: 'category', label: EVENING_TITLE, items: evening.map(pageId) },
    pageId(routesPage),
    ...book,
    ...appendices.map(pageId),
  ],
  labs: [
    { type: 'doc', id: pageId(labsPage), label: 'How a lab works' },
    ...teachersPages.map(pageId),
    ...labs.map(({ page }) => ({ type: 'doc' as const, id: pageId(page) })),
    // The capstone is the last lab. As a category, it could not be checked off.
    ...zabSteps.map(({ page }) => ({ type: 'doc' as const, id: pageId(page), className: 'margin-left--md' })),
    { type: 'doc', id: pageId(bugsPage) },
  ],
  operations: manual.map(pageId),
  facts,
  api,
};

export default sidebars;
