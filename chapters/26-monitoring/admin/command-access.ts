/**
 * Restricts the admin server's commands. Other machines get what probes and monitors need, but no way around the ACLs
 * or the four-letter word whitelist. Apache's server has no such restriction.
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import { PathSet } from '#01-data-model/memory/path-set.js';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import type { Identities } from '#03-acl/access-control.js';
import { ipIdentity, SUPER_SCHEME } from '#03-acl/auth-providers.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { type AdminCommand, owns } from '#26-monitoring/admin/admin-command.js';

/** These reveal paths, session IDs or the environment, or change the server's state. */
const SENSITIVE_WORDS = ['cons', 'dump', 'wchc', 'wchp', 'envi', 'crst', 'srst', 'orst', 'stmk'];

const SUPERUSER = 'authenticate as the superuser (DigestAuthenticationProvider.superDigest)';
const OPEN_ROOT = `Anyone has all permissions on /: restrict its ACL and turn off skipACL, or ${SUPERUSER}`;
const BEYOND_ACLS = new Error(`Some ACLs deny this to the caller: change them, or ${SUPERUSER}`);

/** @param whitelist the four-letter words that anyone can send to the client port */
export function restrictAccess(command: AdminCommand, whitelist: readonly string[]): AdminCommand {
  const { names, requiresAuth = false, runWhenNotServing } = command;
  if (requiresAuth) return { ...command, run: withinPermissions(command) };
  if (whitelist.includes('*') || names.some((name) => whitelist.includes(name))) return command;
  if (names.includes('mntr')) return { ...command, run: withoutNamespaces(command) };
  const word = names.find((name) => SENSITIVE_WORDS.includes(name));
  if (word === undefined) return command;
  const error = `This command is available only from localhost: add ${word} to 4lw.commands.whitelist to allow other hosts`;
  const refusal = { status: 403, error };
  return {
    ...command,
    run: (server, request) => (request.isLocal ? command.run(server, request) : refusal),
    ...(runWhenNotServing && {
      runWhenNotServing: (request) => (request.isLocal ? runWhenNotServing(request) : refusal),
    }),
  };
}

/** The metrics of a namespace are named after a child of the root, whose ACL may hide its children. */
function withoutNamespaces({ run }: AdminCommand): AdminCommand['run'] {
  return async (server, request) => {
    const response = await run(server, request);
    if (request.isLocal) return response;
    const fields = Object.entries(response.fields ?? {}).filter(([name]) => !name.endsWith('_per_namespace'));
    return { ...response, fields: Object.fromEntries(fields) };
  };
}

/** Applies to local callers too: a sidecar proxy makes every caller look local. */
function withinPermissions({ method, run }: AdminCommand): AdminCommand['run'] {
  return async (server, request) => {
    const ids = [ipIdentity(request.host), ...(request.identities ?? [])];
    const isSuperuser = ids.some(({ scheme }) => scheme === SUPER_SCHEME);
    // An open root authorizes any made-up password. Owning it proves little too, since any client can take it over.
    if (!isSuperuser && owns(server, [])) return { status: 403, error: OPEN_ROOT };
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
