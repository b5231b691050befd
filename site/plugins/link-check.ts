/**
 * Fails the build if an `href` or `src` in a built page leads to no file. Docusaurus checks only the links between its
 * routes, which leaves out assets, plain `<a>` elements and links that open a new tab.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Plugin } from '@docusaurus/types';

/** The minifier omits quotes where it can. Markup in a listing does not match, because its `<` is escaped. */
const TAG = /<[a-z][^<>]*>/g;
const URL_ATTRIBUTE = /\s(?:href|src|srcset|action|poster)=["']?([^\s"'>]+)/g;
/** A URL with a scheme or a host, or a fragment of the same document. */
const NOT_A_PATH = /^([a-z]+:|\/\/|#)/;

export default function linkCheck(): Plugin {
  return {
    name: 'zoowalk-link-check',
    async postBuild({ outDir, baseUrl }) {
      const broken = brokenLinks(outDir, baseUrl);
      if (broken.length === 0) return;
      throw new Error(
        `These links would give a 404:\n${broken.join('\n')}\n` +
          'In Markdown, link to a file by its relative path. In a component, use Link or useBaseUrl.',
      );
    },
  };
}

/** Returns one line for each broken link. Like a web server, it takes a URL that ends in `/` for a folder's index.html. */
export function brokenLinks(outDir: string, baseUrl: string): string[] {
  const files = readdirSync(outDir, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(outDir, join(parentPath, name)).replaceAll('\\', '/'));
  const paths = new Set(files.map((file) => baseUrl + file));
  const resolves = (url: string, page: string): boolean => {
    const path = decodeURIComponent(new URL(url, `http://site${baseUrl}${page}`).pathname);
    return paths.has(path) || paths.has(path.replace(/\/?$/, '/index.html'));
  };
  return files
    .filter((file) => file.endsWith('.html'))
    .flatMap((page) =>
      localUrls(readFileSync(join(outDir, page), 'utf8'))
        .filter((url) => !resolves(url, page))
        .map((url) => `  ${page}: ${url}`),
    );
}

function localUrls(html: string): string[] {
  const tags = (html.match(TAG) ?? []).join('');
  const urls = new Set(Array.from(tags.matchAll(URL_ATTRIBUTE), ([, url = '']) => url));
  return [...urls].filter((url) => !NOT_A_PATH.test(url));
}
