/** The `export` and `import` commands, which save a subtree to a file and restore it. */
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { checkedPath } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { formatAclEntry, parseAclEntry } from '#commands/shell/acl-parser.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import { dataFromJson, dataToJson, type JsonData } from '#commands/shell/data-format.js';
import { formatShellError } from '#commands/shell/error-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { childPath, getDataOrNull, walkSubtree } from '#commands/shell/subtree-walk.js';

/** ZooKeeper's internal nodes are not exported. */
const SYSTEM_PATH_PREFIX = '/zookeeper/';
const OPEN_ACL = 'world:anyone:cdrwa';
const MASKED_DIGEST_MESSAGE =
  'the password hash is masked, so an import would lock out its user. Export as a user with the admin (a) permission.';

/** One line of an export file. */
interface ExportedNode {
  readonly path: string;
  readonly data: JsonData;
  /** Omitted for the open ACL. */
  readonly acl?: readonly string[];
}

/** A node to create, with its target path. */
interface ImportNode {
  readonly path: string;
  readonly data: JsonData;
  readonly acl: ACL[] | undefined;
  readonly children: ImportNode[];
}

const exportNodes: ShellCommand = {
  usage: 'path file',
  description: 'saves a subtree to a file, one line of JSON per node; skips ephemeral nodes',
  minArgs: 2,
  async run({ client, args: [path = '', file = ''], printStderr, files }) {
    // The file may hold the last good export, so it is written only after every read has succeeded.
    const lines: string[] = [];
    for await (const { path: nodePath } of walkSubtree(client, path)) {
      if (`${nodePath}/`.startsWith(SYSTEM_PATH_PREFIX)) continue;
      const node = await getDataOrNull(client, nodePath);
      if (node === null || node.stat.ephemeralOwner !== 0n) continue;
      const { acl: entries } = await client.getACL(nodePath);
      if (entries.some(hasMaskedDigest)) printStderr(`${nodePath}: ${MASKED_DIGEST_MESSAGE}`);
      const acl = entries.map(formatAclEntry);
      const exported: ExportedNode = {
        path: nodePath,
        data: dataToJson(node.data),
        ...(acl.join() !== OPEN_ACL && { acl }),
      };
      lines.push(`${JSON.stringify(exported)}\n`);
    }
    await files.write(file, lines);
    printStderr(`Exported ${lines.length} nodes to ${file}`);
    return lines.length;
  },
};

const importNodes: ShellCommand = {
  usage: '[-f] file [path]',
  description:
    'creates the nodes in an export file, at their original path or a new one; -f overwrites the data of existing nodes',
  options: 'f',
  minArgs: 1,
  async run({ client, flags, args: [file = '', target], printStderr, files }) {
    const nodes = parseExportFile(await files.read(file), file, target && checkedPath(target));
    const [root] = nodes;
    if (root === undefined) throw new CommandLineError(`${file} contains no nodes.`);
    const topLevelNodes = root.path === '/' ? root.children : [root];
    // Check for conflicts first, to avoid a partial import where possible.
    for (const { path } of flags.has('f') ? [] : topLevelNodes) {
      if ((await client.exists(path)) === null) continue;
      throw new CommandLineError(
        `${path} already exists. Use -f to overwrite existing nodes with the data in the file.`,
      );
    }
    if (parentOf(root.path) !== '/') await client.ensurePath(parentOf(root.path));
    for (const node of topLevelNodes) await importSubtree(client, node);
    for (const { path } of nodes.filter(mayReuseSequenceNumbers)) {
      printStderr(
        `The sequence counter of ${path} was not preserved, so new sequential nodes may reuse the numbers of its children.`,
      );
    }
    printStderr(`Imported ${nodes.length} nodes to ${root.path}`);
    return nodes.length;
  },
};

export const importExportCommands = { export: exportNodes, import: importNodes } as const;

/**
 * @param target the path at which to create the first node
 * @returns the nodes in file order
 * @throws {CommandLineError} if a line is invalid; the message gives its number
 */
function parseExportFile(text: string, file: string, target: string | undefined): ImportNode[] {
  const byExportedPath = new Map<string, ImportNode>();
  for (const [index, line] of text.split('\n').entries()) {
    if (line.trim() === '') continue;
    const location = `${file}, line ${index + 1}`;
    const { path, data, acl } = parseExportedNode(line.trim(), location);
    try {
      const parent = byExportedPath.get(parentOf(checkedPath(path)));
      if (byExportedPath.has(path)) throw new CommandLineError(`${path} appears more than once.`);
      if (!parent && byExportedPath.size > 0)
        throw new CommandLineError(`the parent ${parentOf(path)} must appear on an earlier line.`);
      const targetPath = parent ? childPath(parent.path, path.slice(path.lastIndexOf('/') + 1)) : target || path;
      const node = { path: targetPath, data, acl: acl?.map(parseAclEntry), children: [] };
      if (node.acl?.some(hasMaskedDigest)) throw new CommandLineError(MASKED_DIGEST_MESSAGE);
      parent?.children.push(node);
      byExportedPath.set(path, node);
    } catch (error) {
      throw new CommandLineError(`${location}: ${formatShellError(error)}`);
    }
  }
  return [...byExportedPath.values()];
}

/** @throws {CommandLineError} if the line is not a valid node */
function parseExportedNode(line: string, location: string): ExportedNode {
  try {
    const node = JSON.parse(line) as ExportedNode;
    const isData = node.data === null || typeof node.data === 'string' || typeof node.data?.base64 === 'string';
    if (typeof node.path === 'string' && isData && Array.isArray(node.acl ?? [])) return node;
  } catch {}
  throw new CommandLineError(
    `${location} is not a valid node. Example: {"path":"/a","data":"text","acl":["world:anyone:r"]}`,
  );
}

/** Creates a subtree. An existing node gets the imported data but keeps its ACL. */
async function importSubtree(client: ZooKeeper, { path, data, acl, children }: ImportNode): Promise<void> {
  // The node's ACL may not allow the importing client to create its children.
  let temporaryAcl = acl && children.length > 0 ? [await importerAclEntry(client)] : [];
  try {
    await client.create(path, dataFromJson(data), acl ? { acl: [...acl, ...temporaryAcl] } : {});
  } catch (error) {
    if (!(error instanceof KeeperException && error.code === ErrorCode.NodeExists)) throw error;
    temporaryAcl = [];
    await client.setData(path, dataFromJson(data));
  }
  try {
    for (const child of children) await importSubtree(client, child);
  } finally {
    if (acl && temporaryAcl.length > 0) await client.setACL(path, acl);
  }
}

/**
 * A temporary ACL entry that lets this client create children and then remove the entry. It uses the client's
 * credentials, or its IP address if it has none.
 */
async function importerAclEntry(client: ZooKeeper): Promise<ACL> {
  const identities = await client.whoAmI();
  const address = identities.every(({ authScheme }) => authScheme === 'ip') ? identities[0]?.user : null;
  return { perms: Perms.create | Perms.admin, id: { scheme: address ? 'ip' : 'auth', id: address ?? '' } };
}

/** A server replaces the password hash with `x` for clients without the admin permission. */
const hasMaskedDigest = ({ id }: ACL): boolean => id.scheme === 'digest' && id.id?.endsWith(':x') === true;

/** A node's next sequence number is the number of children ever created under it, which an import does not preserve. */
const mayReuseSequenceNumbers = ({ children }: ImportNode): boolean =>
  children.some(({ path }) => Number(/\d{10}$/.exec(path)?.[0]) >= children.length);

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
