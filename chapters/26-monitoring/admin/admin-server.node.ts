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
import { type AdminCommand, answerCommand } from '#26-monitoring/admin/admin-command.js';
import { type AskedMember, ensembleCommands } from '#26-monitoring/admin/ensemble-commands.js';
import { ensemblePage, SCRIPT, STYLE } from '#26-monitoring/admin/ensemble-page.js';
import { jsonText } from '#26-monitoring/admin/format-json.js';
import { type Restorable, snapshotCommands } from '#26-monitoring/admin/snapshot-commands.js';
import { stateCommands } from '#26-monitoring/admin/state-commands.js';
import { EnsembleView, type Viewer } from '#26-monitoring/ensemble-view.js';
import { fourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { HttpPort } from '#26-monitoring/http/http-listener.node.js';
import type { Measured } from '#26-monitoring/metrics.js';
import { processView } from '#26-monitoring/process-view.node.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import { certificateOf, receiveTls, type TlsReception } from '#security/tls/tls-acceptor.node.js';
import type { TlsConfig } from '#security/tls/tls-config.js';
import { TlsKeys } from '#security/tls/tls-keys.node.js';

const DEFAULT_PORT = 8080;
const MAX_CONNECTIONS = 100;
/** For all that a client sends at a time: a large snapshot takes a while. */
const MAX_REQUEST_MS = 3_600_000;
const PIECE_BYTES = 0x1_0000;

/** The page loads nothing, and no other page shows it. */
const PAGE_HEADERS = {
  'Content-Type': 'text/html; charset=utf-8',
  'Cache-Control': 'no-store',
  'Content-Security-Policy':
    `default-src 'none'; connect-src 'self'; script-src ${hashOf(SCRIPT)}; style-src ${hashOf(STYLE)}; ` +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
};

/** Whose admin server it is. */
export interface Administered extends Viewer, AskedMember, Pick<Measured, 'metrics'> {}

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
  administered: Administered & Restorable,
): Promise<AdminServer | null> {
  const { clock, log } = world;
  const { adminEnableServer, adminServerPort, adminServerAddress } = config;
  if (!(adminEnableServer ?? adminServerPort !== -1)) return null;
  const port = adminServerPort === -1 ? DEFAULT_PORT : adminServerPort;
  try {
    const tls = tlsReception(config, adminTls ?? null, log);
    const server = new AdminServer({
      ...{ log, config, administered, tls },
      commands: [
        ...stateCommands(processView, administered),
        ...ensembleCommands(administered),
        ...snapshotCommands(config, clock, administered),
      ],
      view: new EnsembleView(world, administered, { words: fourLetterWords(), clientPort: config.clientPort }),
    });
    await server.listen(port, adminServerAddress);
    const how = tls === null ? '' : ' with TLS';
    log.info(`the admin server answers on port ${port}${how}, at / and ${config.adminCommandUrl}`);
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
function tlsReception(
  { adminForceHttps, adminPortUnification, adminNeedClientAuth }: ServerConfig,
  tls: TlsConfig | null,
  log: Log,
): TlsReception | null {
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
  const rules = { clientAuth, verifiesClientHost: false, handshakeTimeoutMs, takesPlain: !adminForceHttps } as const;
  return { keys: new TlsKeys(tls, log), rules };
}

interface AdminParts {
  readonly log: Log;
  readonly config: Pick<ServerConfig, 'adminCommandUrl' | 'adminIdleTimeoutMs'>;
  readonly administered: Administered;
  /** Null: it goes without TLS. */
  readonly tls: TlsReception | null;
  readonly commands: readonly AdminCommand[];
  readonly view: Pick<EnsembleView, 'members'>;
}

export class AdminServer {
  private readonly parts: AdminParts;
  /** What the paths of the commands begin with. */
  private readonly root: string;
  private readonly http: HttpPort;
  /** Those whose command is being run: it may take longer than a connection may be silent. */
  private readonly busy = new Set<Socket>();

  constructor(parts: AdminParts) {
    const { config, log, tls } = parts;
    this.parts = parts;
    this.root = config.adminCommandUrl;
    const limits = {
      maxConnections: MAX_CONNECTIONS,
      idleMs: config.adminIdleTimeoutMs,
      requestMs: MAX_REQUEST_MS,
      isBusy: (socket: Socket) => this.busy.has(socket),
    };
    this.http = new HttpPort(
      (request, response) => void this.answer(request, response),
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

  private async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [path = '', query = ''] = (request.url ?? '').split('?', 2);
    try {
      if (path === this.root || path === `${this.root}/`) {
        response.writeHead(200, { 'Content-Type': 'text/html' }).end(this.links());
      } else if (path.startsWith(`${this.root}/`)) {
        await this.run(path.slice(this.root.length + 1), new URLSearchParams(query), request, response);
      } else if (request.method !== 'GET' && request.method !== 'HEAD') response.writeHead(404).end();
      else if (path === '/') await this.showEnsemble(response);
      else if (path === '/ready') this.tellIfReady(response);
      else response.writeHead(404).end();
    } catch (error) {
      // Who has gone away needs no answer.
      if (!request.socket.destroyed) this.parts.log.warn(`the admin server could not answer ${path}`, error);
      if (!response.headersSent) response.writeHead(500);
      response.end();
    }
  }

  private async showEnsemble(response: ServerResponse): Promise<void> {
    const members = await this.parts.view.members();
    response.writeHead(200, PAGE_HEADERS).end(ensemblePage({ members, commandUrl: this.root }));
  }

  /** One that answers reads only is not: clients can't write there, and it does not count for the majority. */
  private tellIfReady(response: ServerResponse): void {
    const { server } = this.parts.administered;
    const isReady = server !== null && !server.isReadOnly;
    const headers = { 'Content-Type': 'text/plain; charset=utf-8', 'Cache-Control': 'no-store' };
    response.writeHead(isReady ? 200 : 503, headers).end(`${server?.mode ?? 'serves nobody'}\n`);
  }

  private async run(
    name: string,
    parameters: URLSearchParams,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { method = '', headers: sent, socket } = request;
    const asked = { method, parameters, authorization: sent.authorization ?? null, body: request };
    this.busy.add(socket);
    const { command, status, headers, error, fields, file } = await answerCommand(
      this.parts.commands,
      name,
      this.parts.administered.server,
      { ...asked, host: socket.remoteAddress ?? '', certificate: certificateOf(socket) },
    ).finally(() => this.busy.delete(socket));
    // Nobody reads the rest of what is sent.
    if (!request.complete) response.shouldKeepAlive = false;
    const about = file
      ? { 'Content-Type': 'application/octet-stream', 'Content-Length': file.sizeBytes() }
      : { 'Content-Type': 'application/json' };
    response.writeHead(status ?? 200, { ...headers, ...about });
    if (file) await send(file, response);
    else response.end(`${jsonText({ ...fields, command, error: error ?? null })}\n`);
  }

  private links(): string {
    const names = this.parts.commands.map(({ names: [name] }) => name).sort();
    return names.map((name) => `<a href="${this.root}/${name}">${name}</a>\n<br/>\n`).join('');
  }
}

/** Closes the file also when nobody is there any more to take it. */
async function send(file: DiskFile, response: ServerResponse): Promise<void> {
  try {
    await pipeline(Readable.from(piecesOf(file)), response);
  } finally {
    file.close();
  }
}

async function* piecesOf(file: DiskFile): AsyncGenerator<Buffer, void> {
  for (let at = 0; ; ) {
    const piece = Buffer.allocUnsafe(PIECE_BYTES);
    const readBytes = await file.readAsync(piece, at);
    if (readBytes === 0) return;
    yield piece.subarray(0, readBytes);
    at += readBytes;
  }
}

function hashOf(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
