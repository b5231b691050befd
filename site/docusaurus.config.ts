/**
 * The site: the chapters and labs as they stand in their folders, the API by typedoc, and a few pages of its own.
 *
 * One instance of the docs plugin over the project's folder takes all pages that are texts, so that they can link to each
 * other by file. Which these are is said in book.ts.
 */
import type { Config } from '@docusaurus/types';
import { allPages, chapters, chapterUrl, guides, labs } from './book';
import { darkCodeTheme, lightCodeTheme } from './code-theme';
import { frontMatterOf } from './front-matter';
import api from './plugins/api';
import referencePages from './plugins/reference-pages';
import remarkApiAnchors from './plugins/remark-api-anchors';
import remarkChapterFoot from './plugins/remark-chapter-footer';
import remarkChapters from './plugins/remark-chapters';
import remarkFacts from './plugins/remark-facts';
import remarkGlossary from './plugins/remark-glossary';
import remarkSimulations from './plugins/remark-simulations';
import remarkSnippets from './plugins/remark-snippets';
import sources from './plugins/sources';
import webpack from './plugins/webpack';
import { editUrl, repositoryUrl } from './repository';

const config: Config = {
  title: 'Zoowalk',
  tagline: 'ZooKeeper told as a book whose code runs',
  url: process.env.ZOOWALK_SITE_URL ?? 'http://localhost:3000',
  baseUrl: process.env.ZOOWALK_SITE_BASE_URL ?? '/',
  future: {
    // Not ssgWorkerThreads: each thread loads the whole server bundle, which costs more CPU time in total.
    faster: { rspackBundler: true, swcJsLoader: true, swcHtmlMinimizer: true, mdxCrossCompilerCache: true },
  },
  favicon: 'img/favicon.svg',
  // Each page is a folder with an index.html, which any web server can show.
  trailingSlash: true,
  onBrokenLinks: 'throw',
  onBrokenAnchors: 'throw',
  onDuplicateRoutes: 'throw',
  i18n: { defaultLocale: 'en', locales: ['en'] },
  markdown: {
    // .md is plain Markdown, so that a fact may hold < and {; .mdx is MDX.
    format: 'detect',
    mermaid: true,
    hooks: { onBrokenMarkdownLinks: 'throw', onBrokenMarkdownImages: 'throw' },
    parseFrontMatter: async (parameters) => {
      const result = await parameters.defaultParseFrontMatter(parameters);
      return { ...result, frontMatter: frontMatterOf(parameters.filePath, result.content, result.frontMatter) };
    },
  },
  clientModules: ['./src/highlight-anchor.ts'],
  customFields: { searchRanks: searchRanks() },
  plugins: [
    api,
    [
      '@docusaurus/plugin-content-docs',
      {
        path: '..',
        routeBasePath: '/',
        include: allPages(),
        numberPrefixParser: false,
        sidebarPath: './sidebars.ts',
        breadcrumbs: true,
        editUrl: ({ docPath }: { docPath: string }) => (docPath.startsWith('site/api/') ? undefined : editUrl(docPath)),
        beforeDefaultRemarkPlugins: [
          remarkSimulations,
          remarkSnippets,
          remarkFacts,
          remarkChapters,
          remarkGlossary,
          remarkChapterFoot,
          remarkApiAnchors,
        ],
      },
    ],
    '@docusaurus/plugin-content-pages',
    referencePages,
    sources,
    webpack,
  ],
  themes: [
    ['@docusaurus/theme-classic', { customCss: './src/css/site.css' }],
    '@docusaurus/theme-mermaid',
    [
      '@easyops-cn/docusaurus-search-local',
      {
        hashed: true,
        docsRouteBasePath: '/',
        // Scanned for the hash. The project's root also holds temporary files, which can vanish during the scan.
        docsDir: ['../chapters', '../labs', '.'],
        indexBlog: false,
        indexPages: true,
        highlightSearchTermsOnTargetPage: true,
        explicitSearchResultPath: true,
        searchBarShortcutHint: false,
        // A typo is one wrong letter of a whole word; of a word without its ending it could be three.
        removeDefaultStemmer: true,
      },
    ],
  ],
  themeConfig: {
    colorMode: { respectPrefersColorScheme: true },
    docs: { sidebar: { hideable: true } },
    navbar: {
      title: 'Zoowalk',
      logo: { alt: '', src: 'img/logo.svg', srcDark: 'img/logo-dark.svg' },
      items: [
        { type: 'docSidebar', sidebarId: 'book', label: 'Book', position: 'left' },
        { type: 'docSidebar', sidebarId: 'labs', label: 'Labs', position: 'left' },
        { to: '/playground', label: 'Playground', position: 'left' },
        { type: 'docSidebar', sidebarId: 'api', label: 'API', position: 'left' },
        {
          type: 'dropdown',
          label: 'Reference',
          position: 'left',
          items: [
            { type: 'docSidebar', sidebarId: 'facts', label: 'Facts' },
            { to: '/ours-and-apaches', label: "Ours and Apache's" },
            { to: '/glossary', label: 'Glossary' },
            { to: '/benchmarks', label: 'Benchmarks and proofs' },
          ],
        },
        { type: 'search', position: 'right' },
        ...(repositoryUrl === null ? [] : [{ href: repositoryUrl, label: 'Source', position: 'right' as const }]),
      ],
    },
    footer: {
      copyright:
        'Zoowalk, under the Apache License 2.0. Protocols and formats are those of Apache ZooKeeper; Apache, Apache ' +
        'ZooKeeper and ZooKeeper are trademarks of the Apache Software Foundation, which neither makes nor endorses this project.',
    },
    tableOfContents: { minHeadingLevel: 2, maxHeadingLevel: 3 },
    prism: { theme: lightCodeTheme, darkTheme: darkCodeTheme, additionalLanguages: ['bash', 'java', 'properties'] },
    mermaid: {
      theme: { light: 'neutral', dark: 'dark' },
      options: { layout: 'elk', fontFamily: '"Source Sans 3 Variable", system-ui, sans-serif' },
    },
  },
};

/** What comes first in a search (src/search): 0 is the first, and other pages have 2. */
function searchRanks(): Readonly<Record<string, number>> {
  return Object.fromEntries([
    ...chapters.map(({ folder }): [string, number] => [`${chapterUrl(folder)}/`, 0]),
    ...Object.keys(guides).map((slug): [string, number] => [`${slug}/`, 0]),
    ['/api/zoowalk/', 1],
    ...labs.map(({ folder }) => [`/labs/${folder}/`, 1]),
  ]);
}

export default config;
