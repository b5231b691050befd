/**
 * Writes search-index.json, in place of the search plugin's own build step. The file holds only the text to search. An
 * inverted index would be several times as large, so the browser builds it (src/search/worker.ts).
 *
 * Each fact and each glossary term is a section of its own. The API pages of the book's internal files contribute only
 * their summary and the names that they declare.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoadedContent } from '@docusaurus/plugin-content-docs';
import type { Plugin } from '@docusaurus/types';
import { parse } from '@easyops-cn/docusaurus-search-local/dist/server/server/utils/parse.js';
import { readFacts } from '../../chapters/testing/harness/facts.node';
import { chapterUrl } from '../book';
import { glossary, termId } from '../glossary';
import { type IndexedPage, SEARCH_INDEX_FILE, type Section } from '../src/search/index-format';
import { stories, storyUrl } from '../stories';
import { stripMarkdown } from './remark-facts';

/** The rows of the facts tables, which are indexed from their source. */
const FACT_ROWS = 'tr[id]';
/** Their labels and styles would make unreadable excerpts. */
const DIAGRAMS = '[data-diagram]';
const INTERNAL_API_PAGE = /^api\/(?!zoowalk\/)/;

export default function searchIndex(): Plugin {
  return {
    name: 'zoowalk-search-index',
    async postBuild({ baseUrl, outDir, plugins }) {
      const docsPlugin = plugins.find(({ name }) => name === 'docusaurus-plugin-content-docs');
      const docs = (docsPlugin?.content as LoadedContent | undefined)?.loadedVersions[0]?.docs ?? [];
      const paths = docs.map(({ permalink }) => permalink.slice(baseUrl.length).replace(/\/?$/, '/')).sort();
      const facts = factSections();
      const pages = paths.map((path) => builtPage(outDir, path, facts.get(path) ?? []));
      writeFileSync(join(outDir, SEARCH_INDEX_FILE), JSON.stringify([...pages, ...storyPages(), glossaryPage()]));
    },
  };
}

function builtPage(outDir: string, path: string, facts: readonly Section[]): IndexedPage {
  const html = readFileSync(join(outDir, path, 'index.html'), 'utf8');
  const ignoreCssSelectors = facts.length > 0 ? [FACT_ROWS] : [DIAGRAMS];
  const page = parse(html, 'docs', path, { ignoreCssSelectors, forceIgnoreNoIndex: true });
  // The package's overview only repeats the names on the pages below it.
  const hasText = !INTERNAL_API_PAGE.test(path) && path !== 'api/zoowalk/';
  const sections = page.sections.map(
    ({ title, hash, content }): Section => [title, hash.split('#')[1] ?? '', hasText ? content : ''],
  );
  const { pageTitle: title, description, breadcrumb } = page;
  return { path, title, description, breadcrumb, sections: [...sections, ...facts] };
}

/** Keyed by the path of the page. */
function factSections(): ReadonlyMap<string, readonly Section[]> {
  const sections = new Map<string, Section[]>();
  for (const { id, chapter, text } of readFacts().values()) {
    const path = `${chapterUrl(chapter).slice(1)}/facts/`;
    sections.set(path, [...(sections.get(path) ?? []), [id, id, stripMarkdown(text)]]);
  }
  return sections;
}

function storyPages(): IndexedPage[] {
  return stories.map(({ scenario, title, description }) => ({
    ...{ title, description },
    path: `${storyUrl(scenario).slice(1)}/`,
    breadcrumb: ['Stories'],
    sections: [[title, '', description]],
  }));
}

function glossaryPage(): IndexedPage {
  const sections = glossary.map(({ term, meaning }): Section => [term, termId(term), meaning]);
  return { path: 'glossary/', title: 'Glossary', description: '', breadcrumb: ['Reference'], sections };
}
