/**
 * A static file server for the built site. Like GitHub Pages, it serves a directory's index.html, and nothing outside
 * the base path.
 */
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import serveStatic from 'serve-static';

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
  /** `localhost` stands for both loopback addresses. */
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
  // Not sirv, which ends the process if a new build removes a file between its stat and its read.
  const serveFile = serveStatic(directory, {
    dotfiles: 'allow',
    etag: false,
    lastModified: false,
    setHeaders(response) {
      if (isAsset(response.req.url ?? '')) response.setHeader('cache-control', 'max-age=3600');
    },
  });
  const respond = (request: IncomingMessage, response: ServerResponse): void => {
    const { pathname, search } = new URL((request.url ?? '/').replace(/^[/\\]+/, '/'), 'http://localhost');
    const path = pathname.slice(basePath.length);
    const answer = substitute(path, !isAsset(path) && !/^\/(data\/|img\/|search-index)/.test(path));
    response.setHeader('cache-control', 'no-store');
    if (answer !== null) {
      response.writeHead(answer.status, { 'content-type': answer.type }).end(answer.body);
      return;
    }
    // Throws if an escape is malformed, which serve-static would treat as a missing file.
    decodeURIComponent(path);
    const notFound = (): void => {
      response.writeHead(404, { 'content-type': 'text/html; charset=utf-8' });
      // The browser may leave, and a new build may remove the file. Either only ends this response.
      pipeline(createReadStream(join(directory, '404.html')), response, () => {});
    };
    if (!`${pathname}/`.startsWith(baseUrl)) notFound();
    else serveFile(Object.assign(request, { originalUrl: pathname + search, url: path || '/' }), response, notFound);
  };
  const servers = await listen(host, port, (request, response) => {
    try {
      respond(request, response);
    } catch {
      response.writeHead(400, { 'content-type': 'text/plain' }).end('This is not the address of a file.');
    }
  });
  return {
    url: `http://${urlHostOf(host)}:${portOf(servers[0])}${basePath}`,
    close: async () => void (await Promise.all(servers.map(close))),
  };
}

/** Node.js would take only the first address of `localhost`, and a browser or a port forwarder may use the other. */
async function listen(host: string, port: number, listener: RequestListener): Promise<[Server, ...Server[]]> {
  const first = createServer(listener);
  await once(first.listen(port, host === 'localhost' ? '127.0.0.1' : host), 'listening');
  if (host !== 'localhost') return [first];
  const second = createServer(listener);
  try {
    await once(second.listen(portOf(first), '::1'), 'listening');
    return [first, second];
  } catch (error) {
    // Any other error means that the machine has no IPv6.
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') return [first];
    await close(first);
    throw error;
  }
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;

function close(server: Server): Promise<void> {
  server.closeAllConnections();
  return new Promise((resolve) => server.close(() => resolve()));
}

function urlHostOf(host: string): string {
  if (host === '0.0.0.0' || host === '::') return 'localhost';
  return host.includes(':') ? `[${host}]` : host;
}

/** Asset names contain a content hash, so they can be cached. */
const isAsset = (path: string): boolean => path.startsWith('/assets/');
