/**
 * The admin server: an HTTP interface on a separate port.
 *
 *     /            an HTML status page for the whole ensemble
 *     /commands    the JSON commands of Apache's AdminServer
 *     /ready       a readiness probe for load balancers: 200, or 503 if clients should go elsewhere
 *
 * @apache server.admin.JettyAdminServer
 */

import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Log, World } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { adminAddress } from '#26-monitoring/admin/admin-address.js';
import { type AdminCommand, runCommand } from '#26-monitoring/admin/admin-command.js';
import { restrictAccess } from '#26-monitoring/admin/command-access.js';
import { ensembleCommands, type QuorumPeerView } from '#26-monitoring/admin/ensemble-commands.js';
import { renderEnsemblePage, SCRIPT, STYLE } from '#26-monitoring/admin/ensemble-page.js';
import { EnsembleView, type LocalMember } from '#26-monitoring/admin/ensemble-view.js';
import { formatJson } from '#26-monitoring/admin/format-json.js';
import { reply, replyInPieces, sendFile } from '#26-monitoring/admin/http-replies.node.js';
import { parseRequestTarget, type RequestTarget } from '#26-monitoring/admin/request-target.js';
import { type Restorable, snapshotCommands } from '#26-monitoring/admin/snapshot-commands.js';
import { stateCommands } from '#26-monitoring/admin/state-commands.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { DEFAULT_OPTIONS, HttpListener, SERVLET_OPTIONS } from '#26-monitoring/http/http-listener.node.js';
import type { MetricsSource } from '#26-monitoring/metrics.js';
import { processView } from '#26-monitoring/sources/process-view.node.js';
import { isLoopback } from '#runtime/network-error.js';
import { printable } from '#runtime/printable.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import { certificateOf, createTlsAcceptor, type TlsAcceptorOptions } from '#security/tls/tls-acceptor.node.js';
import type { TlsConfig } from '#security/tls/tls-config.js';
import { TlsKeys } from '#security/tls/tls-keys.node.js';

const MAX_CONNECTIONS = 100;
/** The time limit for receiving a whole request, long enough to upload a large snapshot. */
const MAX_REQUEST_MS = 3_600_000;
/** One day, as on Apache's server (AD-30). */
const HSTS_POLICY = 'max-age=86400; includeSubDomains';
const ADVICE = 'change admin.serverPort or admin.serverAddress, or set admin.enableServer=false';

/** The page may not load external resources or be embedded in a frame. */
const PAGE_HEADERS = {
  'Content-Type': 'text/html; charset=utf-8',
  'Cache-Control': 'no-store',
  'Content-Security-Policy':
    `default-src 'none'; connect-src 'self'; script-src ${cspHash(SCRIPT)}; style-src ${cspHash(STYLE)}; ` +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
};

/** The standalone server or ensemble member that the admin server reports on. */
export interface AdminTarget extends LocalMember, QuorumPeerView, Pick<MetricsSource, 'metrics'> {}

/** The parts of the configuration that the admin server uses. */
export interface AdminConfiguration {
  readonly server: ServerConfig;
  /** Null or absent if TLS is not configured. */
  readonly adminTls?: TlsConfig | null;
  readonly peer?: { readonly observerMasterPort: number };
}

/**
 * Starts the admin server if the configuration enables it. A failure is logged and does not stop the server from
 * serving clients.
 * @param defaultPort where to listen if the configuration neither enables nor disables it; null to stay off
 * @returns null if the admin server is disabled or failed to start
 */
export async function startAdminServer(
  world: World,
  { server: config, adminTls, peer }: AdminConfiguration,
  target: AdminTarget & Restorable,
  defaultPort: number | null = null,
): Promise<AdminServer | null> {
  const { clock, log } = world;
  // An observer master binds its port only once it follows.
  const unusedPort = defaultPort === peer?.observerMasterPort ? null : defaultPort;
  const address = adminAddress(config, target, unusedPort);
  if (address === null) return null;
  const { host, port } = address;
  try {
    const tls = createAdminTls(config, adminTls ?? null, log);
    const server = new AdminServer({
      log,
      config,
      target,
      tls,
      commands: [
        ...stateCommands(processView, target),
        ...ensembleCommands(target),
        ...snapshotCommands(config, clock, target),
      ].map((command) => restrictAccess(command, config.fourLetterWordsWhitelist)),
      view: new EnsembleView(world, target, { words: createFourLetterWords(), clientPort: config.clientPort }),
    });
    await server.listen(port, host);
    const tlsSuffix = tls === null ? '' : ' with TLS';
    log.info(
      `admin server listening on port ${port}${tlsSuffix}: status page at /, commands at ${config.adminCommandUrl}`,
    );
    return server;
  } catch (error) {
    if (error instanceof KeyStoreError) log.error(`admin server not started: ${error.message}`);
    else log.warn(`admin server not started: cannot listen on port ${port} (${(error as Error).message}); ${ADVICE}`);
    return null;
  }
}

/**
 * Returns the admin server's TLS options, or null for plain HTTP.
 * @throws {KeyStoreError} if a required key store or trust store is missing or unusable
 */
function createAdminTls(
  { adminForceHttps, adminPortUnification, adminNeedClientAuth }: ServerConfig,
  tls: TlsConfig | null,
  log: Log,
): TlsAcceptorOptions | null {
  if (!adminForceHttps && !adminPortUnification) {
    if (!adminNeedClientAuth) return null;
    throw new KeyStoreError('admin.needClientAuth=true requires TLS: also set admin.forceHttps=true');
  }
  if (tls === null || tls.keyStore.path === '') {
    throw new KeyStoreError(
      "admin.forceHttps and admin.portUnification require ssl.quorum.keyStore.location: set it to the file with this server's key and certificate",
    );
  }
  if (adminNeedClientAuth && tls.trustStore.path === '') {
    throw new KeyStoreError(
      'admin.needClientAuth requires ssl.quorum.trustStore.location: set it to the file with the CA certificates that sign client certificates',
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
  readonly config: Pick<ServerConfig, 'adminCommandUrl' | 'adminIdleTimeoutMs'> &
    Partial<Pick<ServerConfig, 'adminUsesXForwardedFor'>>;
  readonly target: AdminTarget;
  /** Null for plain HTTP. */
  readonly tls: TlsAcceptorOptions | null;
  readonly commands: readonly AdminCommand[];
  readonly view: Pick<EnsembleView, 'members'>;
}

export class AdminServer {
  private readonly dependencies: AdminServerDependencies;
  /** The URL prefix of the commands. */
  private readonly root: string;
  private readonly http: HttpListener;
  /** Sockets with a command or its download in progress. They are evicted last, and may outlast the idle timeout. */
  private readonly busy = new Set<Socket>();

  constructor(dependencies: AdminServerDependencies) {
    const { config, log, tls } = dependencies;
    this.dependencies = dependencies;
    this.root = config.adminCommandUrl;
    const limits = {
      log,
      maxConnections: MAX_CONNECTIONS,
      idleTimeoutMs: config.adminIdleTimeoutMs,
      requestTimeoutMs: MAX_REQUEST_MS,
      isBusy: (socket: Socket) => this.busy.has(socket),
    };
    this.http = new HttpListener(
      (request, response) => void this.handleRequest(request, response),
      limits,
      tls && ((admit) => createTlsAcceptor(log, tls, admit)),
    );
  }

  /** An empty `host` listens on all interfaces. */
  listen(port: number, host: string): Promise<void> {
    return this.http.listen(port, host);
  }

  close(): Promise<void> {
    return this.http.close();
  }

  private async handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const target = parseRequestTarget(request.url ?? '');
    if ('encrypted' in request.socket) response.setHeader('Strict-Transport-Security', HSTS_POLICY);
    try {
      if (target === null) reply(response, 400);
      else if (request.method === 'TRACE') reply(response, 403);
      else if (`${target.path}/`.startsWith(`${this.root}/`)) await this.serveCommandUrl(target, response);
      else if (target.path === '/ready') this.serveReadiness(response);
      else if (request.method === 'OPTIONS') reply(response, 200, DEFAULT_OPTIONS);
      else if (request.method !== 'GET' && request.method !== 'HEAD') reply(response, 404);
      else if (target.path === '/') await this.serveEnsemblePage(response);
      else reply(response, 404);
    } catch (error) {
      // A client that disconnected is not worth a warning.
      if (!request.socket.destroyed)
        this.dependencies.log.warn(`admin server request for ${printable(target?.path ?? '')} failed`, error);
      if (!response.headersSent) response.writeHead(500);
      response.end();
    }
  }

  /** Answers each method as a Java servlet does. */
  private async serveCommandUrl({ path, parameters }: RequestTarget, response: ServerResponse): Promise<void> {
    const { method, socket } = response.req;
    const name = path.slice(this.root.length + 1);
    if (method === 'OPTIONS') reply(response, 200, SERVLET_OPTIONS);
    else if (method === 'PUT' || method === 'DELETE') reply(response, 405);
    else if (method !== 'GET' && method !== 'HEAD' && method !== 'POST') reply(response, 501);
    else if (name === '') reply(response, 200, {}, this.renderCommandLinks());
    else await this.serveCommand(name, parameters, response).finally(() => this.busy.delete(socket));
  }

  private async serveEnsemblePage(response: ServerResponse): Promise<void> {
    const members = await this.dependencies.view.members();
    // Any number of evicted connections can have waited for the same result.
    if (!response.destroyed) reply(response, 200, PAGE_HEADERS, renderEnsemblePage({ members, commandUrl: this.root }));
  }

  /** A read-only server is not ready: it rejects writes and is not part of a quorum. */
  private serveReadiness(response: ServerResponse): void {
    const { server } = this.dependencies.target;
    const isReady = server !== null && !server.isReadOnly;
    const headers = { 'Content-Type': 'text/plain; charset=utf-8', 'Cache-Control': 'no-store' };
    reply(response, isReady ? 200 : 503, headers, `${server?.chain.mode ?? 'not serving'}\n`);
  }

  /** Behind a proxy, every request has the proxy's address, which an `ip` ACL on the root may match. */
  private clientHostOf({ headersDistinct, socket }: IncomingMessage): string {
    const forwarded = this.dependencies.config.adminUsesXForwardedFor ? headersDistinct['x-forwarded-for'] : undefined;
    return forwarded?.[0]?.split(',', 1)[0]?.trim() ?? socket.remoteAddress ?? '';
  }

  private async serveCommand(name: string, parameters: URLSearchParams, response: ServerResponse): Promise<void> {
    const { commands, target } = this.dependencies;
    const { method = '', socket } = response.req;
    const { authorization = null } = response.req.headers;
    const host = this.clientHostOf(response.req);
    // The caller chooses a forwarded address, so that alone proves nothing.
    const isLocal = [host, socket.remoteAddress ?? ''].every((each) => isLoopback(each.replace(/^::ffff:/, '')));
    this.busy.add(socket);
    const caller = { host, isLocal, authorization, certificate: certificateOf(socket) };
    const request = { ...caller, method, parameters, body: response.req };
    const result = await runCommand(commands, name, target.server, request);
    const { command, status = 200, headers, error = null, fields, file } = result;
    // A backup job may not notice, least of all the status 200 of a server that is not serving.
    if (error !== null && commands.some(({ names, requiresAuth }) => requiresAuth && names.includes(name)))
      this.dependencies.log.warn(
        `admin command ${name} from ${printable(host)} failed with status ${status}: ${error}`,
      );
    if (file) {
      response.writeHead(status, {
        ...headers,
        'Content-Type': 'application/octet-stream',
        'Content-Length': file.sizeBytes(),
      });
      await sendFile(file, response);
    } else {
      const json = formatJson({ ...fields, command, error: fields?.error ?? error });
      await replyInPieces(response, status, { ...headers, 'Content-Type': 'application/json' }, json);
    }
  }

  private renderCommandLinks(): string {
    const names = this.dependencies.commands.map(({ names: [name] }) => name).sort();
    return names.map((name) => `<a href="${this.root}/${name}">${name}</a>\n<br/>\n`).join('');
  }
}

function cspHash(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
