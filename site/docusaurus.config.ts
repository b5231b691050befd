/**
 * The Docusaurus configuration. The site consists of the chapters and labs, read in place, and a few standalone
 * pages. The programs in generate/ add the source pages, the API pages and the downloads afterward.
 *
 * A single docs plugin instance, rooted at the project directory, handles all Markdown pages so that they can link to
 * each other by file path. book.ts lists them.
 */
import type { Config } from '@docusaurus/types';
import { baseUrl, isLocalBuild, siteUrl } from '../scripts/site/address.node';
import { allPages } from './book';
import { darkCodeTheme, lightCodeTheme } from './code-theme';
import { frontMatterOf } from './front-matter';
import headStart from './plugins/head-start';
import labEditor from './plugins/lab-editor';
import readingRoutes from './plugins/reading-routes';
import referencePages from './plugins/reference-pages';
import remarkChapterFooter from './plugins/remark-chapter-footer';
import remarkChapterTabs from './plugins/remark-chapter-tabs';
import remarkChapters from './plugins/remark-chapters';
import remarkFacts from './plugins/remark-facts';
import remarkFigures from './plugins/remark-figures';
import remarkGlossary from './plugins/remark-glossary';
import remarkMessages from './plugins/remark-messages';
import remarkProgress from './plugins/remark-progress';
import remarkSections from './plugins/remark-sections';
import remarkSimulations from './plugins/remark-simulations';
import remarkSnippets from './plugins/remark-snippets';
import remarkSourceLinks from './plugins/remark-source-links';
import remarkTours from './plugins/remark-tours';
import remarkTraces from './plugins/remark-traces';
import remarkTranscripts from './plugins/remark-transcripts';
import searchIndex from './plugins/search-index';
import storyPages from './plugins/story-pages';
import webpack from './plugins/webpack';
import { editUrl, repositoryUrl } from './repository';
import { hideAnswersScript } from './src/hide-answers';
import { oldBrowserScript } from './src/old-browser';

const config: Config = {
  title: 'Zoowalk',
  tagline: 'ZooKeeper as a book with runnable code',
  url: siteUrl,
  baseUrl,
  future: {
    // Not ssgWorkerThreads: each thread loads the whole server bundle, which costs more CPU time in total.
    faster: { rspackBundler: true, swcJsLoader: true, swcHtmlMinimizer: true, mdxCrossCompilerCache: true },
  },
  favicon: 'img/favicon.svg',
  // Emit each page as a directory with an index.html, which any web server can serve.
  trailingSlash: true,
  // generate/link-check.ts checks both, and knows the pages that Docusaurus does not.
  onBrokenLinks: 'ignore',
  onBrokenAnchors: 'ignore',
  staticDirectories: [
    'static',
    ...(process.env.ZOOWALK_SITE_GENERATED_DIR ? [process.env.ZOOWALK_SITE_GENERATED_DIR] : []),
  ],
  onDuplicateRoutes: 'throw',
  i18n: { defaultLocale: 'en', locales: ['en'] },
  markdown: {
    // Treat .md as plain Markdown, so that facts can contain < and {. Only .mdx is MDX.
    format: 'detect',
    hooks: { onBrokenMarkdownLinks: 'throw', onBrokenMarkdownImages: 'throw' },
    parseFrontMatter: async (parameters) => {
      const result = await parameters.defaultParseFrontMatter(parameters);
      return { ...result, frontMatter: frontMatterOf(parameters.filePath, result.content, result.frontMatter) };
    },
  },
  headTags: [hideAnswersScript, oldBrowserScript].map((innerHTML) => ({
    tagName: 'script',
    attributes: {},
    innerHTML,
  })),
  clientModules: [
    './src/highlight-anchor.ts',
    './src/empty-root.ts',
    './src/keep-focus.ts',
    './src/components/apache/dialog-history.ts',
    ...(isLocalBuild ? ['./src/reload-if-stale.ts'] : []),
  ],
  plugins: [
    headStart,
    [
      '@docusaurus/plugin-content-docs',
      {
        path: '..',
        routeBasePath: '/',
        include: allPages(),
        numberPrefixParser: false,
        sidebarPath: './sidebars.ts',
        breadcrumbs: false,
        admonitions: { keywords: ['learn', 'zoowalk'], extendDefaults: true },
        editUrl: ({ docPath }: { docPath: string }) => editUrl(docPath),
        beforeDefaultRemarkPlugins: [
          remarkMessages,
          remarkSimulations,
          remarkTraces,
          remarkFigures,
          remarkSnippets,
          remarkSourceLinks,
          remarkFacts,
          remarkChapters,
          remarkGlossary,
          remarkTours,
          remarkTranscripts,
          remarkChapterFooter,
          remarkChapterTabs,
        ],
        remarkPlugins: [remarkSections, remarkProgress],
      },
    ],
    '@docusaurus/plugin-content-pages',
    referencePages,
    readingRoutes,
    storyPages,
    labEditor,
    searchIndex,
    webpack,
  ],
  themes: [
    ['@docusaurus/theme-classic', { customCss: './src/css/site.css' }],
    [
      '@easyops-cn/docusaurus-search-local',
      {
        // plugins/search-index.ts writes the index.
        indexDocs: false,
        indexBlog: false,
        highlightSearchTermsOnTargetPage: true,
        explicitSearchResultPath: true,
        searchBarShortcutHint: false,
      },
    ],
  ],
  themeConfig: {
    image: 'img/preview.png',
    colorMode: { respectPrefersColorScheme: true },
    docs: { sidebar: { hideable: true } },
    navbar: {
      title: 'Zoowalk',
      logo: { alt: '', src: 'img/logo.svg', srcDark: 'img/logo-dark.svg' },
      items: [
        { type: 'docSidebar', sidebarId: 'book', label: 'Book', position: 'left' },
        { to: '/stories', label: 'Stories', position: 'left' },
        { type: 'docSidebar', sidebarId: 'labs', label: 'Labs', position: 'left' },
        { to: '/playground', label: 'Playground', position: 'left' },
        {
          type: 'dropdown',
          label: 'Reference',
          position: 'left',
          items: [
            { type: 'docSidebar', sidebarId: 'operations', label: 'Operations' },
            { type: 'docSidebar', sidebarId: 'api', label: 'API' },
            { type: 'docSidebar', sidebarId: 'facts', label: 'Facts' },
            { to: '/questions', label: 'Common questions' },
            { to: '/operations/messages', label: 'Error messages' },
            { to: '/ours-and-apaches', label: 'Apache class map' },
            { to: '/glossary', label: 'Glossary' },
            { to: '/benchmarks', label: 'Benchmarks and conformance' },
          ],
        },
        { type: 'search', position: 'right' },
        ...(repositoryUrl === null ? [] : [{ href: repositoryUrl, label: 'Source', position: 'right' as const }]),
      ],
    },
    footer: {
      copyright:
        "Zoowalk is licensed under the Apache License 2.0. It implements Apache ZooKeeper's protocols and formats, and " +
        `shows the source of Apache ZooKeeper and Curator under the same license (<a href="${baseUrl}apache-notice.txt"><u>notice</u></a>). Apache, Apache ` +
        'ZooKeeper and ZooKeeper are trademarks of the Apache Software Foundation, which is not affiliated with and does not endorse this project.',
    },
    tableOfContents: { minHeadingLevel: 2, maxHeadingLevel: 3 },
    prism: { theme: lightCodeTheme, darkTheme: darkCodeTheme, additionalLanguages: ['bash', 'java', 'properties'] },
  },
};

export default config;
