/**
 * A static file server for the built site. Like GitHub Pages, it serves a directory's index.html, and nothing outside
 * the base path.
 */
import { once } from 'node:events';
import { createReadStream, statSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, extname, join, sep } from 'node:path';
import { pipeline } from 'node:stream';

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.json': 'application/json',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};

export interface StaticServer {
  /** Includes the base path, without its trailing slash. */
  readonly url: string;
  close(): Promise<void>;
}

export interface Substitute {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

export interface ServerOptions {
  readonly host: string;
  readonly port: number;
  /**
   * Can answer a request in place of the files.
   * @param isPage false for a file that a page loads
   */
  substitute(path: string, isPage: boolean): Substitute | null;
}

const DEFAULTS: ServerOptions = { host: '127.0.0.1', port: 0, substitute: () => null };

/** @param baseUrl begins and ends with a slash */
export async function serveDirectory(
  directory: string,
  baseUrl: string = '/',
  { host, port, substitute }: ServerOptions = DEFAULTS,
): Promise<StaticServer> {
  const basePath = baseUrl.slice(0, -1);
  const respond = (request: IncomingMessage, response: ServerResponse): void => {
    const { pathname, search } = new URL((request.url ?? '/').replace(/^[/\\]+/, '/'), 'http://localhost');
    const path = pathname.slice(basePath.length);
    // Asset names contain a content hash, so they can be cached.
    const isAsset = path.startsWith('/assets/');
    const answer = substitute(path, !isAsset && !/^\/(data\/|img\/|search-index)/.test(path));
    response.setHeader('cache-control', 'no-store');
    if (answer !== null) {
      response.writeHead(answer.status, { 'content-type': answer.type }).end(answer.body);
      return;
    }
    const file = `${pathname}/`.startsWith(baseUrl) ? resolveFile(directory, decodeURIComponent(path)) : null;
    if (file !== null && basename(file) === 'index.html' && !/\/(index\.html)?$/.test(pathname)) {
      response.writeHead(301, { location: `${pathname}/${search}` }).end();
      return;
    }
    const servedFile = file ?? join(directory, '404.html');
    response.statusCode = file === null ? 404 : 200;
    response.setHeader('content-type', CONTENT_TYPES[extname(servedFile)] ?? 'application/octet-stream');
    if (file !== null && isAsset) response.setHeader('cache-control', 'max-age=3600');
    // The browser may leave, and a new build may remove the file. Either only ends this response.
    pipeline(createReadStream(servedFile), response, () => {});
  };
  const server = createServer((request, response) => {
    try {
      respond(request, response);
    } catch {
      response.writeHead(400, { 'content-type': 'text/plain' }).end('This is not the address of a file.');
    }
  });
  await once(server.listen(port, host), 'listening');
  return {
    url: `http://${urlHostOf(host)}:${(server.address() as AddressInfo).port}${basePath}`,
    close: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => resolve());
      }),
  };
}

function urlHostOf(host: string): string {
  if (host === '0.0.0.0' || host === '::') return 'localhost';
  return host.includes(':') ? `[${host}]` : host;
}

function resolveFile(directory: string, path: string): string | null {
  const base = join(directory, path);
  if (!`${base}${sep}`.startsWith(join(directory, sep))) return null;
  return [base, join(base, 'index.html')].find(isFile) ?? null;
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
