/**
 * What the admin server answers. Each command is a row of a table: its names, who may ask, and how it is answered. What is
 * the same for all of them is here.
 *
 *     GET /commands/snapshot?streaming=false     Authorization: digest root:secret
 *     { "command": "snapshot", "error": null }
 *
 * @apache server.admin.Commands
 */
import { Buffer } from 'node:buffer';
import type { DiskFile } from '#00-introduction/world.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { MonitoredServer } from '#07-standalone-startup/four-letter-words.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';

export interface AdminCommand {
  /** The first one stands in the answer. */
  readonly names: readonly [string, ...string[]];
  readonly method: 'GET' | 'POST';
  /** Whether only those may ask who have all rights on the root. Default: everybody may. */
  readonly requiresAuth?: boolean;
  run(server: ZooKeeperServer, request: AdminRequest): CommandResponse | Promise<CommandResponse>;
  /** In the place of `run` while no clients are served, for everybody. Default: an error that says so. */
  readonly runWhenNotServing?: () => CommandResponse;
}

export interface AdminRequest {
  readonly method: string;
  readonly parameters: URLSearchParams;
  /** What stands in the header of that name: `digest root:secret`. */
  readonly authorization: string | null;
  /** The address of who asks. */
  readonly host: string;
  /** By which he has proved who he is, if he has. */
  readonly certificate: Buffer | null;
  readonly body: AsyncIterable<Uint8Array>;
}

export interface CommandResponse {
  /** Of HTTP. Default: 200 */
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** What is wrong; null when all is well, which is the default. */
  readonly error?: string | null;
  /** What there is to say beside that, under names such as `last_zxid`. */
  readonly fields?: Fields;
  /** Is sent in place of all that, and closed. */
  readonly file?: DiskFile;
}

export type Fields = Readonly<Record<string, unknown>>;

/** One that everybody may ask, and that can't go wrong. */
export const command = (
  names: AdminCommand['names'],
  getFields: (server: MonitoredServer) => Fields | Promise<Fields>,
): AdminCommand => ({
  names,
  method: 'GET',
  run: async (server) => ({ fields: await getFields(server) }),
});

/**
 * @param name as it was asked for
 * @param server who serves the clients; null while nobody does
 * @returns the answer, with the name that stands in it
 */
export async function runCommand(
  commands: readonly AdminCommand[],
  name: string,
  server: ZooKeeperServer | null,
  request: AdminRequest,
): Promise<CommandResponse & { readonly command: string }> {
  const command = commands.find(({ names }) => names.includes(name));
  if (!command) return { command: name, error: `Unknown command: ${name}` };
  const run = server === null ? command.runWhenNotServing : () => command.run(server, request);
  if (!run) return { command: name, error: 'This ZooKeeper instance is not currently serving requests' };
  const authError = server !== null && command.requiresAuth ? await checkAuthorization(server, request) : null;
  if (authError !== null) return { command: name, ...authError };
  const [primary] = command.names;
  if (command.method !== request.method) {
    return { command: primary, status: 405, headers: { Allow: command.method }, error: `Ask by ${command.method}` };
  }
  return { command: primary, ...(await run()) };
}

/** One right after the other: another entry of the root's list may give each. */
const ALL_PERMS = [Perms.read, Perms.write, Perms.create, Perms.delete, Perms.admin];

/** @returns null for who may do everything with the root */
async function checkAuthorization(
  { access, tree }: ZooKeeperServer,
  { authorization, host, certificate: peerCertificate }: AdminRequest,
): Promise<CommandResponse | null> {
  if (authorization === null) return { status: 401, error: 'Auth info is missing for the command' };
  const [scheme = '', credentials, ...extra] = authorization.split(' ');
  const identities =
    extra.length > 0
      ? null
      : await access.authenticate(scheme, credentials === undefined ? null : Buffer.from(credentials), {
          remote: { host },
          peerCertificate,
        });
  if (identities === null) return { status: 401, error: 'Not authenticated' };
  const acl = tree.acls.list(tree.require('/').aclId);
  if (ALL_PERMS.every((perm) => access.permits(acl, perm, identities))) return null;
  return { status: 403, error: 'Not authorized' };
}
