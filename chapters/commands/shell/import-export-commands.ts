/** Commands that keep a node with all that is below it as a file, and have it back from one. */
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

/** ZooKeeper's own nodes are not the user's to keep or to bring back. */
const SYSTEM_PATH_PREFIX = '/zookeeper/';
const OPEN_ACL = 'world:anyone:cdrwa';
const MASKED_DIGEST_MESSAGE =
  'the hash of a password is hidden, and an import would lock its user out. Export as somebody with the permission a.';

/** A line of the file: a node, as JSON. */
interface ExportedNode {
  readonly path: string;
  readonly data: JsonData;
  /** Left out when everybody may do everything. */
  readonly acl?: readonly string[];
}

/** A node that is to be made. */
interface ImportNode {
  readonly path: string;
  readonly data: JsonData;
  readonly acl: ACL[] | undefined;
  readonly children: ImportNode[];
}

const exportNodes: ShellCommand = {
  usage: 'path file',
  description: 'keeps a node and all below it as a file, a line of JSON for each; ephemeral ones are left out',
  minArgs: 2,
  async run({ client, args: [path = '', file = ''], printStderr, files }) {
    // The file may be the last good export: it is touched only when all has been read.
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
  description: 'makes the nodes of such a file, there or at another path; -f also where there are some already',
  options: 'f',
  minArgs: 1,
  async run({ client, flags, args: [file = '', target], printStderr, files }) {
    const nodes = parseExportFile(await files.read(file), file, target && checkedPath(target));
    const [root] = nodes;
    if (root === undefined) throw new CommandLineError(`${file} has no nodes in it.`);
    const topLevelNodes = root.path === '/' ? root.children : [root];
    // All or none, as far as one can see before.
    for (const { path } of flags.has('f') ? [] : topLevelNodes) {
      if ((await client.exists(path)) === null) continue;
      throw new CommandLineError(`There is a ${path} already. With -f its nodes get the data of the file.`);
    }
    if (parentOf(root.path) !== '/') await client.ensurePath(parentOf(root.path));
    for (const node of topLevelNodes) await importSubtree(client, node);
    for (const { path } of nodes.filter(mayReuseSequenceNumbers)) {
      printStderr(`${path} gives sequential numbers anew, and may give some that its children have.`);
    }
    printStderr(`Imported ${nodes.length} nodes to ${root.path}`);
    return nodes.length;
  },
};

export const importExportCommands = { export: exportNodes, import: importNodes } as const;

/**
 * @param target where the first node is to be
 * @returns the nodes in the order of the file
 * @throws {CommandLineError} with the line that is wrong
 */
function parseExportFile(text: string, file: string, target: string | undefined): ImportNode[] {
  const byExportedPath = new Map<string, ImportNode>();
  for (const [index, line] of text.split('\n').entries()) {
    if (line.trim() === '') continue;
    const location = `${file}, line ${index + 1}`;
    const { path, data, acl } = parseExportedNode(line.trim(), location);
    try {
      const parent = byExportedPath.get(parentOf(checkedPath(path)));
      if (byExportedPath.has(path)) throw new CommandLineError(`${path} is in a line before it, too.`);
      if (!parent && byExportedPath.size > 0)
        throw new CommandLineError(`${parentOf(path)} has to be in a line before it.`);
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

/** @throws {CommandLineError} it is no node */
function parseExportedNode(line: string, location: string): ExportedNode {
  try {
    const node = JSON.parse(line) as ExportedNode;
    const isData = node.data === null || typeof node.data === 'string' || typeof node.data?.base64 === 'string';
    if (typeof node.path === 'string' && isData && Array.isArray(node.acl ?? [])) return node;
  } catch {}
  throw new CommandLineError(
    `${location} is no node. One looks like this: {"path":"/a","data":"text","acl":["world:anyone:r"]}`,
  );
}

/** Makes a node and all below it. One that is there gets the data, and keeps its list. */
async function importSubtree(client: ZooKeeper, { path, data, acl, children }: ImportNode): Promise<void> {
  // Its list may not allow who imports to create the children.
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

/** Lets this client create children, and take the entry out again: by its log-in, or without one by its address. */
async function importerAclEntry(client: ZooKeeper): Promise<ACL> {
  const identities = await client.whoAmI();
  const address = identities.every(({ authScheme }) => authScheme === 'ip') ? identities[0]?.user : null;
  return { perms: Perms.create | Perms.admin, id: { scheme: address ? 'ip' : 'auth', id: address ?? '' } };
}

/** That is how a server shows it to who may not change the list. */
const hasMaskedDigest = ({ id }: ACL): boolean => id.scheme === 'digest' && id.id?.endsWith(':x') === true;

/** The next sequential number of a node is how many children were ever created in it. */
const mayReuseSequenceNumbers = ({ children }: ImportNode): boolean =>
  children.some(({ path }) => Number(/\d{10}$/.exec(path)?.[0]) >= children.length);

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
