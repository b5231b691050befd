import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { SidebarsConfig } from '@docusaurus/plugin-content-docs';
import { apiTopics } from './api-topics.mjs';
import {
  apiDirectory,
  appendices,
  bugsPage,
  chapters,
  eveningPage,
  guides,
  labs,
  labsPage,
  manual,
  pageId,
  parts,
  project,
  routesPage,
  teachersPage,
} from './book';

const book = parts.map((part) => ({
  type: 'category' as const,
  label: part.title,
  collapsed: false,
  collapsible: false,
  items: chapters
    .filter((chapter) => chapter.part === part)
    .map(({ page, number, label }) => ({
      type: 'doc' as const,
      id: pageId(page),
      label: `${number} ${label}`,
    })),
}));

const facts = chapters.flatMap(({ facts: page, number, label }) =>
  page === null ? [] : [{ type: 'doc' as const, id: pageId(page), label: `${number} ${label}` }],
);

const packageItem = {
  type: 'category' as const,
  label: 'The zoowalk package',
  link: { type: 'doc' as const, id: `${apiDirectory}/zoowalk` },
  collapsed: true,
  items: apiTopics.map(({ slug, title }) => ({
    type: 'doc' as const,
    id: `${apiDirectory}/zoowalk/${slug}`,
    label: title,
  })),
};

/** Builds the API sidebar. TypeDoc writes one page per file and one directory per chapter. */
function apiItems() {
  const root = join(project, apiDirectory);
  const folders = existsSync(root) ? readdirSync(root, { withFileTypes: true }) : [];
  const pagesIn = (folder: string): string[] =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.md'))
      .map((name) => name.replaceAll('\\', '/'))
      .sort();
  return [
    ...Object.values(guides).map((page) => ({ type: 'doc' as const, id: pageId(page) })),
    packageItem,
    { type: 'doc' as const, id: `${apiDirectory}/index`, label: 'All files' },
    ...folders
      .filter((entry) => entry.isDirectory() && entry.name !== 'zoowalk')
      .map((entry) => entry.name)
      .sort()
      .map((folder) => ({
        type: 'category' as const,
        label: chapters.find((chapter) => chapter.folder === folder)?.folder ?? folder,
        collapsed: true,
        items: pagesIn(folder).map((name) => ({
          type: 'doc' as const,
          id: `${apiDirectory}/${folder}/${pageId(name)}`,
          label: pageId(name),
        })),
      })),
  ];
}

const sidebars: SidebarsConfig = {
  book: [pageId(eveningPage), pageId(routesPage), ...book, ...appendices.map(pageId)],
  labs: [
    { type: 'doc', id: pageId(labsPage), label: 'How a lab works' },
    { type: 'doc', id: pageId(teachersPage) },
    ...labs.map(({ page }) => ({ type: 'doc' as const, id: pageId(page) })),
    { type: 'doc', id: pageId(bugsPage) },
  ],
  operations: manual.map(pageId),
  facts,
  api: apiItems(),
};

export default sidebars;
