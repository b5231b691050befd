/** Commands that keep a node with all that is below it as a file, and have it back from one. */
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { checkedPath } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { entryText, parseEntry } from '#commands/shell/acl-parser.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import { dataJson, dataOfJson, type JsonData } from '#commands/shell/data-format.js';
import { errorText } from '#commands/shell/error-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { childPath, nodeOf, walk } from '#commands/shell/subtree-walk.js';

/** ZooKeeper's own nodes are not the user's to keep or to bring back. */
const OWN = '/zookeeper/';
const OPEN = 'world:anyone:cdrwa';
const HIDDEN_HASH =
  'the hash of a password is hidden, and an import would lock its user out. Export as somebody with the permission a.';

/** A line of the file: a node, as JSON. */
interface FiledNode {
  readonly path: string;
  readonly data: JsonData;
  /** Left out when everybody may do everything. */
  readonly acl?: readonly string[];
}

/** A node that is to be made. */
interface PlannedNode {
  readonly path: string;
  readonly data: JsonData;
  readonly acl: ACL[] | undefined;
  readonly children: PlannedNode[];
}

const exportNodes: ShellCommand = {
  usage: 'path file',
  about: 'keeps a node and all below it as a file, a line of JSON for each; ephemeral ones are left out',
  leastWords: 2,
  async run({ client, words: [path = '', file = ''], note, files }) {
    // The file may be the last good export: it is touched only when all has been read.
    const lines: string[] = [];
    for await (const { path: each } of walk(client, path)) {
      if (`${each}/`.startsWith(OWN)) continue;
      const node = await nodeOf(client, each);
      if (node === null || node.stat.ephemeralOwner !== 0n) continue;
      const { acl: entries } = await client.getACL(each);
      if (entries.some(hasHiddenHash)) note(`${each}: ${HIDDEN_HASH}`);
      const acl = entries.map(entryText);
      const filed: FiledNode = { path: each, data: dataJson(node.data), ...(acl.join() !== OPEN && { acl }) };
      lines.push(`${JSON.stringify(filed)}\n`);
    }
    await files.write(file, lines);
    note(`Exported ${lines.length} nodes to ${file}`);
    return lines.length;
  },
};

const importNodes: ShellCommand = {
  usage: '[-f] file [path]',
  about: 'makes the nodes of such a file, there or at another path; -f also where there are some already',
  options: 'f',
  leastWords: 1,
  async run({ client, flags, words: [file = '', target], note, files }) {
    const nodes = plan(await files.read(file), file, target && checkedPath(target));
    const [top] = nodes;
    if (top === undefined) throw new CommandLineError(`${file} has no nodes in it.`);
    const uppermost = top.path === '/' ? top.children : [top];
    // All or none, as far as one can see before.
    for (const { path } of flags.has('f') ? [] : uppermost) {
      if ((await client.exists(path)) === null) continue;
      throw new CommandLineError(`There is a ${path} already. With -f its nodes get the data of the file.`);
    }
    if (parentOf(top.path) !== '/') await client.ensurePath(parentOf(top.path));
    for (const node of uppermost) await make(client, node);
    for (const { path } of nodes.filter(hasNumbersAhead)) {
      note(`${path} gives sequential numbers anew, and may give some that its children have.`);
    }
    note(`Imported ${nodes.length} nodes to ${top.path}`);
    return nodes.length;
  },
};

export const fileCommands = { export: exportNodes, import: importNodes } as const;

/**
 * @param target where the first node is to be
 * @returns the nodes in the order of the file
 * @throws {CommandLineError} with the line that is wrong
 */
function plan(text: string, file: string, target: string | undefined): PlannedNode[] {
  const byFiledPath = new Map<string, PlannedNode>();
  for (const [index, line] of text.split('\n').entries()) {
    if (line.trim() === '') continue;
    const where = `${file}, line ${index + 1}`;
    const { path, data, acl } = filedNode(line.trim(), where);
    try {
      const parent = byFiledPath.get(parentOf(checkedPath(path)));
      if (byFiledPath.has(path)) throw new CommandLineError(`${path} is in a line before it, too.`);
      if (!parent && byFiledPath.size > 0)
        throw new CommandLineError(`${parentOf(path)} has to be in a line before it.`);
      const place = parent ? childPath(parent.path, path.slice(path.lastIndexOf('/') + 1)) : target || path;
      const node = { path: place, data, acl: acl?.map(parseEntry), children: [] };
      if (node.acl?.some(hasHiddenHash)) throw new CommandLineError(HIDDEN_HASH);
      parent?.children.push(node);
      byFiledPath.set(path, node);
    } catch (error) {
      throw new CommandLineError(`${where}: ${errorText(error)}`);
    }
  }
  return [...byFiledPath.values()];
}

/** @throws {CommandLineError} it is no node */
function filedNode(line: string, where: string): FiledNode {
  try {
    const node = JSON.parse(line) as FiledNode;
    const isData = node.data === null || typeof node.data === 'string' || typeof node.data?.base64 === 'string';
    if (typeof node.path === 'string' && isData && Array.isArray(node.acl ?? [])) return node;
  } catch {}
  throw new CommandLineError(
    `${where} is no node. One looks like this: {"path":"/a","data":"text","acl":["world:anyone:r"]}`,
  );
}

/** Makes a node and all below it. One that is there gets the data, and keeps its list. */
async function make(client: ZooKeeper, { path, data, acl, children }: PlannedNode): Promise<void> {
  // Its list may not allow who imports to create the children.
  let lent = acl && children.length > 0 ? [await ownEntry(client)] : [];
  try {
    await client.create(path, dataOfJson(data), acl ? { acl: [...acl, ...lent] } : {});
  } catch (error) {
    if (!(error instanceof KeeperException && error.code === ErrorCode.NodeExists)) throw error;
    lent = [];
    await client.setData(path, dataOfJson(data));
  }
  try {
    for (const child of children) await make(client, child);
  } finally {
    if (acl && lent.length > 0) await client.setACL(path, acl);
  }
}

/** Lets this client create children, and take the entry out again: by its log-in, or without one by its address. */
async function ownEntry(client: ZooKeeper): Promise<ACL> {
  const known = await client.whoAmI();
  const address = known.every(({ authScheme }) => authScheme === 'ip') ? known[0]?.user : null;
  return { perms: Perms.create | Perms.admin, id: { scheme: address ? 'ip' : 'auth', id: address ?? '' } };
}

/** That is how a server shows it to who may not change the list. */
const hasHiddenHash = ({ id }: ACL): boolean => id.scheme === 'digest' && id.id?.endsWith(':x') === true;

/** The next sequential number of a node is how many children were ever created in it. */
const hasNumbersAhead = ({ children }: PlannedNode): boolean =>
  children.some(({ path }) => Number(/\d{10}$/.exec(path)?.[0]) >= children.length);

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
