/**
 * Writes the source pages and the API pages. There are thousands, so Docusaurus compiles only the viewer that draws them
 * (src/reference/viewer/). Each is a data file, and an HTML file that starts the viewer, so that any static host serves its URL.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { removeTree } from '../../chapters/runtime/node/file-tree.node';
import { apiUrl, project } from '../book';
import { codePaths } from '../plugins/code-map';
import { readProjectFile } from '../project-file';
import { repositoryUrl } from '../repository';
import { API_SIDEBAR, dataNameOf, type ReferencePage } from '../src/reference/viewer/page-format';
import { API_INDEX } from '../src/search/index-format';
import { convertApiPages } from './api-html';
import { apiMarkdown } from './api-markdown';
import { apiSidebar, indexApiPage } from './api-navigation';
import { htmlFile, writeData, writeFile } from './output';
import { fileContext, sourceFiles, sourcePages } from './source-pages';

export async function writeReference(outDir: string): Promise<void> {
  const paths = sourceFiles();
  const program = createProgram([...paths]);
  const api = convertApiPages(await apiMarkdown(program));
  writeData(outDir, API_SIDEBAR, apiSidebar(api));
  writeData(outDir, API_INDEX, api.map(indexApiPage));
  const contexts = new Map(codePaths().map((path) => [apiUrl(path), fileContext(path, readProjectFile(path), 'api')]));
  const pages = new Map<string, ReferencePage>([
    ...api.map(
      ({ url, title, html }) =>
        [url, { kind: 'api', title, html, related: [], apache: [], ...contexts.get(url) }] as const,
    ),
    ...(repositoryUrl === null ? sourcePages(paths, program) : []),
  ]);
  for (const [url, page] of pages) writeData(outDir, dataNameOf(url), page);
  // The development server has no built pages, and starts the viewer itself.
  if (!existsSync(htmlFile(outDir, '/api/'))) return;
  writeHtmlFiles(outDir, [...pages.keys()]);
}

/** TypeDoc and the links to definitions share the compiler's work. */
function createProgram(paths: readonly string[]): ts.Program {
  const { config } = ts.readConfigFile(join(project, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, project);
  const roots = paths.filter((path) => path.endsWith('.ts')).map((path) => join(project, path));
  return ts.createProgram(roots, { ...options, configFilePath: join(project, 'tsconfig.json') });
}

function writeHtmlFiles(outDir: string, urls: readonly string[]): void {
  const html = withoutContent(readFileSync(htmlFile(outDir, '/api/'), 'utf8'));
  // Docusaurus has rendered the viewer's route, which is not a page.
  removeTree(htmlFile(outDir, '/source/'));
  for (const url of urls) writeFile(htmlFile(outDir, url), html);
}

/** Keeps what loads the site's styles and scripts. The viewer draws the rest, and sets the page's own tags. */
const withoutContent = (html: string): string =>
  html
    .replace(/<(meta|link) data-rh=\S+ (?!name="?viewport|rel="?icon)[^>]*>/g, '')
    .replace(/(<div id="?__docusaurus"?>).*/s, '<noscript>This page needs JavaScript.</noscript>$1</div>');
