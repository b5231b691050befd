/**
 * Restricts an admin server that runs only because it is on by default. Its operator may not know about the port, so
 * other machines get what probes and monitors need, but no way around the ACLs or the four-letter word whitelist.
 * Apache's server has no such restriction.
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import type { Identities } from '#03-acl/access-control.js';
import { ipIdentity } from '#03-acl/auth-providers.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { type AdminCommand, owns } from '#26-monitoring/admin/admin-command.js';

/** These reveal paths, session IDs or the environment, or change the server's state. */
const SENSITIVE_WORDS = ['cons', 'dump', 'wchc', 'wchp', 'envi', 'crst', 'srst', 'orst', 'stmk'];

const NOT_LOCAL = 'This command is available only from localhost: set admin.enableServer=true to allow other hosts';
const OPEN_ROOT = 'The ACL of / would let anyone run this command: restrict that ACL, or set admin.enableServer=true';
const BEYOND_ACLS = new Error('Some ACLs deny this to the caller: change them, or set admin.enableServer=true');

/** @param whitelist the four-letter words that anyone can send to the client port */
export function restrictByDefault(command: AdminCommand, whitelist: readonly string[]): AdminCommand {
  const { names, requiresAuth = false, runWhenNotServing } = command;
  if (requiresAuth) return { ...command, run: withinPermissions(command) };
  if (whitelist.includes('*') || names.every((name) => !SENSITIVE_WORDS.includes(name) || whitelist.includes(name)))
    return command;
  const refusal = { status: 403, error: NOT_LOCAL };
  return {
    ...command,
    run: (server, request) => (request.isLocal ? command.run(server, request) : refusal),
    ...(runWhenNotServing && {
      runWhenNotServing: (request) => (request.isLocal ? runWhenNotServing(request) : refusal),
    }),
  };
}

/** Applies to local callers too: a sidecar proxy makes every caller look local. */
function withinPermissions({ method, run }: AdminCommand): AdminCommand['run'] {
  return async (server, request) => {
    // An open root authorizes any made-up password. Owning it proves little too, since any client can take it over.
    if (owns(server, [])) return { status: 403, error: OPEN_ROOT };
    const ids = [ipIdentity(request.host), ...(request.identities ?? [])];
    const authorize = (upload?: DataTree): void => {
      if (!(method === 'GET' ? mayReadAll(server, ids) : mayReplaceAll(server, ids, upload))) throw BEYOND_ACLS;
    };
    try {
      authorize();
      return await run(server, { ...request, authorize });
    } catch (error) {
      if (error !== BEYOND_ACLS) throw error;
      return { status: 403, error: BEYOND_ACLS.message };
    }
  };
}

/** A snapshot also has the password hashes in the ACLs, which `getACL` shows only to a client with ADMIN. */
function mayReadAll({ access, tree }: ZooKeeperServer, ids: Identities): boolean {
  const acls = [...tree.acls.entries()].map(({ acl }) => acl);
  const shown = acls.filter((acl) => access.permits(acl, Perms.admin, ids)).flat();
  const known = new PathSet([...ids, ...shown.map(({ id }) => id)].map(({ id }) => id ?? ''));
  const revealsHash = acls.flat().some(({ id }) => id.scheme === 'digest' && !known.has(id.id ?? ''));
  return !revealsHash && acls.every((acl) => access.permits(acl, Perms.read, ids));
}

/** By default no client owns the configuration node. A restore may then proceed, but the upload gets the current one. */
function mayReplaceAll(server: ZooKeeperServer, ids: Identities, upload?: DataTree): boolean {
  const { tree } = server;
  const config = tree.require(CONFIG_PATH);
  if ([...tree.acls.entries()].some(({ id }) => id !== config.aclId && !owns(server, ids, id))) return false;
  if (upload === undefined || owns(server, ids, config.aclId)) return true;
  for (const [, node] of tree.entries()) if (node !== config && node.aclId === config.aclId) return false;
  upload.setData(CONFIG_PATH, config.data, config.version, config.mzxid, config.mtime);
  const { ephemeralOwner, childCount } = upload.setAcl(CONFIG_PATH, tree.acl(config), config.aversion);
  return ephemeralOwner === 0n && childCount === 0;
}
