/**
 * Writes search-index.json, in place of the search plugin's own build step. The file holds only the text to search. An
 * inverted index would be several times as large, so the browser builds it (src/search/worker.ts).
 *
 * Each fact and each glossary term is a section of its own. The API pages have an index of their own
 * (generate/api-navigation.ts).
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LoadedContent, LoadedVersion } from '@docusaurus/plugin-content-docs';
import type { Plugin } from '@docusaurus/types';
import { readFacts } from '../../tests/harness/facts.node';
import { chapterUrl, project, projectPath } from '../book';
import { glossary, termId } from '../glossary';
import { type IndexedPage, SEARCH_INDEX_FILE, type Section } from '../src/search/index-format';
import { stories, storyUrl } from '../stories';
import { stripMarkdown } from './remark-facts';
import { pageSections } from './remark-sections';

/** As in the navigation bar. A page of facts says what it is in its title. */
const SIDEBAR_LABELS: Readonly<Record<string, string>> = {
  book: 'Book',
  labs: 'Labs',
  operations: 'Operations',
  api: 'API',
};

export default function searchIndex(): Plugin {
  return {
    name: 'zoowalk-search-index',
    async postBuild({ baseUrl, outDir, plugins }) {
      const content = plugins.find(({ name }) => name === 'docusaurus-plugin-content-docs')?.content as LoadedContent;
      const [{ docs, sidebars }] = content.loadedVersions as [LoadedVersion];
      const facts = factSections();
      const pages = docs.map(({ id, source, permalink, title, description, sidebar = '' }): IndexedPage => {
        const path = permalink.slice(baseUrl.length).replace(/\/?$/, '/');
        const sections = (pageSections.get(projectPath(source.replace('@site', join(project, 'site')))) ?? []).map(
          ([heading, anchor, text]): Section => [heading || title, anchor, text],
        );
        const part = sidebars[sidebar]?.find(
          (item) => item.type === 'category' && item.items.some((each) => 'id' in each && each.id === id),
        );
        const breadcrumb = [SIDEBAR_LABELS[sidebar], part?.type === 'category' ? part.label : undefined].filter(
          (label) => label !== undefined,
        );
        return { path, title, description, breadcrumb, sections: [...sections, ...(facts.get(path) ?? [])] };
      });
      pages.sort((a, b) => (a.path < b.path ? -1 : 1));
      writeFileSync(join(outDir, SEARCH_INDEX_FILE), JSON.stringify([...pages, ...storyPages(), glossaryPage()]));
    },
  };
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
    title,
    description,
    path: `${storyUrl(scenario).slice(1)}/`,
    breadcrumb: ['Stories'],
    sections: [[title, '', description]],
  }));
}

function glossaryPage(): IndexedPage {
  const sections = glossary.map(({ term, meaning }): Section => [term, termId(term), meaning]);
  return { path: 'glossary/', title: 'Glossary', description: '', breadcrumb: ['Reference'], sections };
}
