/**
 * The admin server's command interface, and the dispatch and authorization that all commands share.
 *
 *     GET /commands/snapshot?streaming=false     Authorization: digest root:secret
 *     { "command" : "snapshot", "error" : null }
 *
 * @apache server.admin.Commands
 */

import { Buffer } from 'node:buffer';
import type { DiskFile } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { Identities } from '#03-acl/access-control.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { NOT_SERVING } from '#26-monitoring/four-letter-words/command-table.js';

export interface AdminCommand {
  /** The primary name, which appears in the response, followed by its aliases. */
  readonly names: readonly [string, ...string[]];
  readonly method: 'GET' | 'POST';
  /** Whether the caller needs ALL permissions on the root node. Default: false. */
  readonly requiresAuth?: boolean;
  run(server: ZooKeeperServer, request: AdminRequest): CommandResponse | Promise<CommandResponse>;
  /** Replaces `run` while the server is not serving, without an authorization check. Default: an error response. */
  readonly runWhenNotServing?: (request: AdminRequest) => CommandResponse;
}

export interface AdminRequest {
  readonly method: string;
  readonly parameters: URLSearchParams;
  /** The `Authorization` header, such as `digest root:secret`. */
  readonly authorization: string | null;
  /** The caller's IP address. */
  readonly host: string;
  /** Whether the caller is on this machine's loopback interface. */
  readonly isLocal: boolean;
  /** The caller's verified TLS client certificate, if any. */
  readonly certificate: Buffer | null;
  readonly body: AsyncIterable<Uint8Array>;
  readonly identities?: Identities;
  /** Called at the instant that a snapshot shows, or just before an upload replaces the tree. It throws to refuse. */
  readonly authorize?: (upload?: DataTree) => void;
}

export interface CommandResponse {
  /** The HTTP status. Default: 200. */
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** The error message. Default: null, which means success. */
  readonly error?: string | null;
  /** The other fields of the JSON response, such as `last_zxid`. An `error` among them keeps its position. */
  readonly fields?: Fields;
  /** Streamed as the body instead of JSON, and then closed. */
  readonly file?: DiskFile;
}

export type Fields = Readonly<Record<string, unknown>>;

/** Defines a GET command that needs no authorization and cannot fail. */
export const command = (
  names: AdminCommand['names'],
  getFields: (server: MonitoredServer) => Fields | Promise<Fields>,
): AdminCommand => ({
  names,
  method: 'GET',
  run: async (server) => ({ fields: await getFields(server) }),
});

/**
 * Looks up a command, authorizes the request and runs it.
 * @param name the name or alias in the URL
 * @param server null while not serving clients
 * @returns the response, with the command name to report in it
 */
export async function runCommand(
  commands: readonly AdminCommand[],
  name: string,
  server: ZooKeeperServer | null,
  request: AdminRequest,
): Promise<CommandResponse & { readonly command: string }> {
  const command = commands.find(({ names }) => names.includes(name));
  if (!command) return { command: name, error: `Unknown command: ${name}` };
  const run = server === null ? command.runWhenNotServing : command.run.bind(command, server);
  if (!run) return { command: name, error: NOT_SERVING };
  const auth = server !== null && command.requiresAuth ? await checkAuthorization(server, request) : { identities: [] };
  if (!('identities' in auth)) return { command: name, ...auth };
  const [primary] = command.names;
  if (command.method !== (request.method === 'HEAD' ? 'GET' : request.method)) {
    return {
      command: primary,
      status: 405,
      headers: { Allow: command.method === 'GET' ? 'GET, HEAD' : 'POST' },
      error: `This command requires ${command.method}`,
    };
  }
  return { command: primary, ...(await run({ ...request, ...auth })) };
}

/** Checked one at a time, because a different entry of an ACL may grant each. */
const ALL_PERMS = [Perms.read, Perms.write, Perms.create, Perms.delete, Perms.admin];

/** Returns an error response, or the caller's identities if they have ALL permissions on the root node. */
async function checkAuthorization(
  server: ZooKeeperServer,
  { authorization, host, certificate: peerCertificate }: AdminRequest,
): Promise<CommandResponse | { readonly identities: Identities }> {
  if (authorization === null) return { status: 401, error: 'Auth info is missing for the command' };
  const [scheme = '', credentials, ...extra] = authorization.split(' ');
  const identities =
    extra.length > 0
      ? null
      : await server.access.authenticate(scheme, credentials === undefined ? null : Buffer.from(credentials), {
          remote: { host },
          peerCertificate,
        });
  if (identities === null) return { status: 401, error: 'Not authenticated' };
  return owns(server, identities) ? { identities } : { status: 403, error: 'Not authorized' };
}

/** Whether the identities have ALL permissions in an ACL, by default that of the root node. */
export function owns({ access, tree }: ZooKeeperServer, ids: Identities, aclId = tree.require('/').aclId): boolean {
  return ALL_PERMS.every((perm) => access.permits(tree.acls.list(aclId), perm, ids));
}
