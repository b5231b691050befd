/** Fails the build if a link, an image or a script in any page leads to no file, or to an anchor that its page does not have. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { baseUrl as siteBaseUrl } from '../../scripts/site/address.node';
import { dataNameOf, type ReferencePage } from '../src/reference/viewer/page-format';
import { dataFile, readData } from './output';

interface Page {
  readonly urls: readonly string[];
  hasAnchor(anchor: string): boolean;
}

/** The minifier omits quotes where it can. Markup in a listing does not match, because its `<` is escaped. */
const TAG = /<[a-z][^<>]*>/g;
const URL_ATTRIBUTE = /\s(?:href|src|srcset|action|poster)=["']?([^\s"'>]+)/g;
const ID_ATTRIBUTE = /\sid=["']?([^\s"'>]+)/g;
/** A URL with a scheme or a host. */
const EXTERNAL_URL = /^([a-z]+:|\/\/)/;

/** @throws {Error} with a list of the broken links */
export function checkLinks(outDir: string): void {
  const broken = brokenLinks(outDir, siteBaseUrl);
  if (broken.length === 0) return;
  throw new Error(
    `These links lead to a missing file or anchor:\n${broken.join('\n')}\n` +
      'In Markdown, link to a file by its relative path. In a component, use Link or useBaseUrl.',
  );
}

/** Returns one line for each broken link. Like a web server, it takes a URL that ends in `/` for a folder's index.html. */
export function brokenLinks(outDir: string, baseUrl: string): string[] {
  const files = new Set(
    readdirSync(outDir, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => relative(outDir, join(parentPath, name)).replaceAll('\\', '/')),
  );
  const hasData = (file: string): boolean => files.has(dataFile(dataNameOf(file)));
  const readPage = (file: string): Page => {
    const page = parseHtml(readFileSync(join(outDir, file), 'utf8'));
    if (!hasData(file)) return page;
    const { urls, hasAnchor } = parseReferencePage(readData(outDir, dataNameOf(file)));
    return { urls: [...page.urls, ...urls.map((url) => url.replace(/^\//, baseUrl))], hasAnchor };
  };
  const pages = new Map([...files].filter((file) => file.endsWith('.html')).map((file) => [file, readPage(file)]));
  const resolves = (url: string, from: string): boolean => {
    const { pathname, hash } = new URL(url, `http://site${baseUrl}${from}`);
    const path = decodeURIComponent(pathname);
    const candidates = [path, path.replace(/\/?$/, '/index.html')].filter((each) => each.startsWith(baseUrl));
    const file = candidates.map((each) => each.slice(baseUrl.length)).find((each) => files.has(each));
    return (
      file !== undefined && (hash === '' || (pages.get(file)?.hasAnchor(decodeURIComponent(hash.slice(1))) ?? true))
    );
  };
  return [...pages].flatMap(([file, { urls }]) =>
    [...new Set(urls)]
      .filter((url) => !EXTERNAL_URL.test(url) && !resolves(url, file))
      .map((url) => `  ${file}: ${url}`),
  );
}

function parseHtml(html: string): Page {
  const tags = (html.match(TAG) ?? []).join('');
  const valuesOf = (attribute: RegExp): string[] => Array.from(tags.matchAll(attribute), ([, value = '']) => value);
  const ids = new Set(valuesOf(ID_ATTRIBUTE));
  return { urls: valuesOf(URL_ATTRIBUTE), hasAnchor: (anchor) => ids.has(anchor) };
}

/** The links and anchors that the viewer draws. */
function parseReferencePage(page: ReferencePage): Page {
  const related = page.related.map(({ href }) => href);
  if (page.kind === 'api') {
    const { urls, hasAnchor } = parseHtml(page.html);
    return { urls: [...urls, ...related], hasAnchor };
  }
  const lineCount = page.text.trimEnd().split('\n').length;
  return {
    urls: [...page.links.map(([, , , href]) => href), ...related],
    hasAnchor: (anchor) => /^L[1-9]\d*$/.test(anchor) && Number(anchor.slice(1)) <= lineCount,
  };
}
