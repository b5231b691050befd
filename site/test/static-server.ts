/**
 * A static file server for the built site. Like GitHub Pages, it serves a directory's index.html, and nothing outside
 * the base path.
 */
import { createReadStream, statSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, extname, join, normalize } from 'node:path';

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.json': 'application/json',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
};

export interface StaticServer {
  /** Includes the base path, without its trailing slash. */
  readonly url: string;
  close(): Promise<void>;
}

/** @param baseUrl begins and ends with a slash */
export async function serveDirectory(directory: string, baseUrl: string = '/'): Promise<StaticServer> {
  const basePath = baseUrl.slice(0, -1);
  const server: Server = createServer((request, response) => {
    const { pathname, search } = new URL(request.url ?? '/', 'http://localhost');
    const path = pathname.slice(basePath.length);
    const file = `${pathname}/`.startsWith(baseUrl) ? resolveFile(directory, decodeURIComponent(path)) : null;
    if (file !== null && basename(file) === 'index.html' && !pathname.endsWith('/')) {
      response.writeHead(301, { location: `${pathname}/${search}` }).end();
      return;
    }
    response.statusCode = file === null ? 404 : 200;
    const servedFile = file ?? join(directory, '404.html');
    response.setHeader('content-type', CONTENT_TYPES[extname(servedFile)] ?? 'application/octet-stream');
    // Asset names contain a content hash, so they can be cached.
    if (file !== null && path.startsWith('/assets/')) response.setHeader('cache-control', 'max-age=3600');
    createReadStream(servedFile).pipe(response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}${basePath}`,
    close: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => resolve());
      }),
  };
}

function resolveFile(directory: string, path: string): string | null {
  const base = join(directory, normalize(path));
  if (!base.startsWith(directory)) return null;
  return [base, join(base, 'index.html')].find((file) => statSync(file, { throwIfNoEntry: false })?.isFile()) ?? null;
}
