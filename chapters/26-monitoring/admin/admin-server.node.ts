/**
 * The admin server: answers by HTTP at a port of its own. There is none unless zoo.cfg asks for it: several servers share a
 * machine, in tests above all, and a port that answers strangers should be opened on purpose.
 *
 *     /            a page for people, about the whole ensemble
 *     /commands    what programs ask for, as with Apache's server
 *     /ready       for those who send clients to it: 200, or 503 while these should go elsewhere
 *
 * @apache server.admin.JettyAdminServer
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { DiskFile, Log, World } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { type AdminCommand, runCommand } from '#26-monitoring/admin/admin-command.js';
import { ensembleCommands, type QuorumPeerView } from '#26-monitoring/admin/ensemble-commands.js';
import { renderEnsemblePage, SCRIPT, STYLE } from '#26-monitoring/admin/ensemble-page.js';
import { formatJson } from '#26-monitoring/admin/format-json.js';
import { type Restorable, snapshotCommands } from '#26-monitoring/admin/snapshot-commands.js';
import { stateCommands } from '#26-monitoring/admin/state-commands.js';
import { EnsembleView, type LocalMember } from '#26-monitoring/ensemble-view.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { HttpListener } from '#26-monitoring/http/http-listener.node.js';
import type { MetricsSource } from '#26-monitoring/metrics.js';
import { processView } from '#26-monitoring/process-view.node.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import {
  certificateOf,
  createTlsAcceptor as receiveTls,
  type TlsAcceptorOptions,
} from '#security/tls/tls-acceptor.node.js';
import type { TlsConfig } from '#security/tls/tls-config.js';
import { TlsKeys } from '#security/tls/tls-keys.node.js';

const DEFAULT_PORT = 8080;
const MAX_CONNECTIONS = 100;
/** For all that a client sends at a time: a large snapshot takes a while. */
const MAX_REQUEST_MS = 3_600_000;
const CHUNK_BYTES = 0x1_0000;

/** The page loads nothing, and no other page shows it. */
const PAGE_HEADERS = {
  'Content-Type': 'text/html; charset=utf-8',
  'Cache-Control': 'no-store',
  'Content-Security-Policy':
    `default-src 'none'; connect-src 'self'; script-src ${cspHash(SCRIPT)}; style-src ${cspHash(STYLE)}; ` +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
};

/** Whose admin server it is. */
export interface AdminTarget extends LocalMember, QuorumPeerView, Pick<MetricsSource, 'metrics'> {}

/** What a configuration says of it. */
export interface AdminConfiguration {
  readonly server: ServerConfig;
  /** Null or not there: it goes without. */
  readonly adminTls?: TlsConfig | null;
}

/**
 * Starts the admin server that the configuration asks for. If that fails, clients are served without it, and the log says why.
 * @returns null when there is none
 */
export async function startAdminServer(
  world: World,
  { server: config, adminTls }: AdminConfiguration,
  target: AdminTarget & Restorable,
): Promise<AdminServer | null> {
  const { clock, log } = world;
  const { adminEnableServer, adminServerPort, adminServerAddress } = config;
  if (!(adminEnableServer ?? adminServerPort !== -1)) return null;
  const port = adminServerPort === -1 ? DEFAULT_PORT : adminServerPort;
  try {
    const tls = createTlsAcceptor(config, adminTls ?? null, log);
    const server = new AdminServer({
      log,
      config,
      target,
      tls,
      commands: [
        ...stateCommands(processView, target),
        ...ensembleCommands(target),
        ...snapshotCommands(config, clock, target),
      ],
      view: new EnsembleView(world, target, { words: createFourLetterWords(), clientPort: config.clientPort }),
    });
    await server.listen(port, adminServerAddress);
    const tlsSuffix = tls === null ? '' : ' with TLS';
    log.info(`the admin server answers on port ${port}${tlsSuffix}, at / and ${config.adminCommandUrl}`);
    return server;
  } catch (error) {
    if (error instanceof KeyStoreError) log.error(`there is no admin server: ${error.message}`);
    else log.error(`there is no admin server: its port ${port} can't be used`, error);
    return null;
  }
}

/**
 * @returns null when it goes without TLS
 * @throws {KeyStoreError} it could not tell who is who
 */
function createTlsAcceptor(
  { adminForceHttps, adminPortUnification, adminNeedClientAuth }: ServerConfig,
  tls: TlsConfig | null,
  log: Log,
): TlsAcceptorOptions | null {
  if (!adminForceHttps && !adminPortUnification) {
    if (!adminNeedClientAuth) return null;
    throw new KeyStoreError('admin.needClientAuth=true needs TLS: set admin.forceHttps=true as well');
  }
  if (tls === null || tls.keyStore.path === '') {
    throw new KeyStoreError(
      'admin.forceHttps and admin.portUnification need ssl.quorum.keyStore.location, a file with its key and certificate',
    );
  }
  if (adminNeedClientAuth && tls.trustStore.path === '') {
    throw new KeyStoreError(
      'admin.needClientAuth needs ssl.quorum.trustStore.location, a file with the certificates of those who sign for clients',
    );
  }
  const clientAuth = adminNeedClientAuth ? 'need' : 'none';
  const { handshakeTimeoutMs } = tls;
  const rules = {
    clientAuth,
    verifiesClientHost: false,
    handshakeTimeoutMs,
    allowsPlaintext: !adminForceHttps,
  } as const;
  return { keys: new TlsKeys(tls, log), rules };
}

interface AdminServerDependencies {
  readonly log: Log;
  readonly config: Pick<ServerConfig, 'adminCommandUrl' | 'adminIdleTimeoutMs'>;
  readonly target: AdminTarget;
  /** Null: it goes without TLS. */
  readonly tls: TlsAcceptorOptions | null;
  readonly commands: readonly AdminCommand[];
  readonly view: Pick<EnsembleView, 'members'>;
}

export class AdminServer {
  private readonly dependencies: AdminServerDependencies;
  /** What the paths of the commands begin with. */
  private readonly root: string;
  private readonly http: HttpListener;
  /** Those whose command is being run: it may take longer than a connection may be silent. */
  private readonly busy = new Set<Socket>();

  constructor(dependencies: AdminServerDependencies) {
    const { config, log, tls } = dependencies;
    this.dependencies = dependencies;
    this.root = config.adminCommandUrl;
    const limits = {
      maxConnections: MAX_CONNECTIONS,
      idleTimeoutMs: config.adminIdleTimeoutMs,
      requestTimeoutMs: MAX_REQUEST_MS,
      isBusy: (socket: Socket) => this.busy.has(socket),
    };
    this.http = new HttpListener(
      (request, response) => void this.handleRequest(request, response),
      limits,
      tls && ((admit) => receiveTls(log, tls, admit)),
    );
  }

  /** @param host empty: all addresses of this machine */
  listen(port: number, host: string): Promise<void> {
    return this.http.listen(port, host);
  }

  close(): Promise<void> {
    return this.http.close();
  }

  private async handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [path = '', query = ''] = (request.url ?? '').split('?', 2);
    try {
      if (path === this.root || path === `${this.root}/`) {
        response.writeHead(200, { 'Content-Type': 'text/html' }).end(this.renderCommandLinks());
      } else if (path.startsWith(`${this.root}/`)) {
        await this.serveCommand(path.slice(this.root.length + 1), new URLSearchParams(query), request, response);
      } else if (request.method !== 'GET' && request.method !== 'HEAD') response.writeHead(404).end();
      else if (path === '/') await this.serveEnsemblePage(response);
      else if (path === '/ready') this.serveReadiness(response);
      else response.writeHead(404).end();
    } catch (error) {
      // Who has gone away needs no answer.
      if (!request.socket.destroyed) this.dependencies.log.warn(`the admin server could not answer ${path}`, error);
      if (!response.headersSent) response.writeHead(500);
      response.end();
    }
  }

  private async serveEnsemblePage(response: ServerResponse): Promise<void> {
    const members = await this.dependencies.view.members();
    response.writeHead(200, PAGE_HEADERS).end(renderEnsemblePage({ members, commandUrl: this.root }));
  }

  /** One that answers reads only is not: clients can't write there, and it does not count for the majority. */
  private serveReadiness(response: ServerResponse): void {
    const { server } = this.dependencies.target;
    const isReady = server !== null && !server.isReadOnly;
    const headers = { 'Content-Type': 'text/plain; charset=utf-8', 'Cache-Control': 'no-store' };
    response.writeHead(isReady ? 200 : 503, headers).end(`${server?.mode ?? 'serves nobody'}\n`);
  }

  private async serveCommand(
    name: string,
    parameters: URLSearchParams,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { method = '', headers: requestHeaders, socket } = request;
    const commandRequest = { method, parameters, authorization: requestHeaders.authorization ?? null, body: request };
    this.busy.add(socket);
    const { command, status, headers, error, fields, file } = await runCommand(
      this.dependencies.commands,
      name,
      this.dependencies.target.server,
      { ...commandRequest, host: socket.remoteAddress ?? '', certificate: certificateOf(socket) },
    ).finally(() => this.busy.delete(socket));
    // Nobody reads the rest of what is sent.
    if (!request.complete) response.shouldKeepAlive = false;
    const contentHeaders = file
      ? { 'Content-Type': 'application/octet-stream', 'Content-Length': file.sizeBytes() }
      : { 'Content-Type': 'application/json' };
    response.writeHead(status ?? 200, { ...headers, ...contentHeaders });
    if (file) await sendFile(file, response);
    else response.end(`${formatJson({ ...fields, command, error: error ?? null })}\n`);
  }

  private renderCommandLinks(): string {
    const names = this.dependencies.commands.map(({ names: [name] }) => name).sort();
    return names.map((name) => `<a href="${this.root}/${name}">${name}</a>\n<br/>\n`).join('');
  }
}

/** Closes the file also when nobody is there any more to take it. */
async function sendFile(file: DiskFile, response: ServerResponse): Promise<void> {
  try {
    await pipeline(Readable.from(readChunks(file)), response);
  } finally {
    file.close();
  }
}

async function* readChunks(file: DiskFile): AsyncGenerator<Buffer, void> {
  for (let offset = 0; ; ) {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    const readBytes = await file.readAsync(chunk, offset);
    if (readBytes === 0) return;
    yield chunk.subarray(0, readBytes);
    offset += readBytes;
  }
}

function cspHash(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
