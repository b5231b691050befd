/**
 * The `export` and `import` commands, which save a subtree to a file and restore it.
 *
 * Invariant: an import gives no client but the importer a permission on the file's data that the file does not grant.
 */
import { Buffer } from 'node:buffer';
import type { ACL, Id } from '#05-jute/records/data.js';
import { ANYONE_ID_UNSAFE, AUTH_IDS, Perms } from '#06-network-protocol/znode/acls.js';
import { childPath, parentOf } from '#06-network-protocol/znode/paths.js';
import { ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import { checkedPath } from '#10-client-cnxn/requests/request-arguments.js';
import { randomUuid } from '#13-curator/protected-create.js';
import { formatAclEntry, parseAclEntry } from '#commands/shell/acl-parser.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import { dataFromJson, dataToJson, type JsonData } from '#commands/shell/data-format.js';
import { formatShellError } from '#commands/shell/error-format.js';
import type { CommandContext, ShellCommand } from '#commands/shell/shell-command.js';
import { getDataOrNull, walkSubtree } from '#commands/shell/subtree-walk.js';

/** An export of the server's root leaves out ZooKeeper's internal nodes. */
const SYSTEM_PATH_PREFIX = '/zookeeper/';
const OPEN_ACL = 'world:anyone:cdrwa';
const MASKED_DIGEST_MESSAGE =
  'the password hash is masked, so an import would lock out its user. Export as a user with the admin (a) permission.';
/** Lets the importer create a node's children, and then remove this entry. */
const TEMPORARY_ENTRY: ACL = { perms: Perms.create | Perms.admin, id: AUTH_IDS };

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
  readonly data: Buffer | string | null;
  readonly acl: ACL[] | undefined;
  readonly children: ImportNode[];
}

const exportNodes: ShellCommand = {
  usage: 'path file',
  description: 'saves a subtree to a file, one line of JSON per node; skips ephemeral nodes',
  minArgs: 2,
  maxArgs: 2,
  async run({ client, chroot, args: [path = '', file = ''], printStderr, files, signal, progress }) {
    const lines = new Map<string, string>();
    for await (const { path: nodePath, readError } of walkSubtree(client, path, { signal })) {
      if (path === '/' && chroot === '' && `${nodePath}/`.startsWith(SYSTEM_PATH_PREFIX)) continue;
      const read = () => Promise.all([client.getData(nodePath), client.getACL(nodePath)]);
      const results = readError ? progress.skip(readError) : await read().catch(ignoreNoNode).catch(progress.skip);
      if (results === null) continue;
      const [node, { acl: entries, stat }] = results;
      if (node.stat.ephemeralOwner !== 0n) continue;
      if (entries.some(hasMaskedDigest)) progress.skipPath(nodePath, `${nodePath}: ${MASKED_DIGEST_MESSAGE}`);
      const lacksParent = nodePath !== path && !lines.has(parentOf(nodePath)) && !progress.hasSkipped;
      // The data and the ACL come from two reads, and must belong together.
      if (lacksParent || stat.czxid !== node.stat.czxid || stat.aversion !== node.stat.aversion)
        progress.skipPath(nodePath, `${nodePath} changed during the export. Try again.`);
      const acl = entries.map(formatAclEntry);
      const exported: ExportedNode = {
        path: nodePath,
        data: dataToJson(node.data),
        ...(acl.join() !== OPEN_ACL && { acl }),
      };
      lines.set(nodePath, `${JSON.stringify(exported)}\n`);
    }
    // The file may hold the last good export, so it is written only after every read has succeeded.
    if (progress.hasSkipped) throw new CommandLineError(`${file} was not written.`);
    if (lines.size === 0) throw new CommandLineError(`${path} is ephemeral or gone, so ${file} was not written.`);
    await files.write(file, Buffer.from([...lines.values()].join('')));
    printStderr(`Exported ${lines.size} nodes to ${file}`);
    return lines.size;
  },
};

const importNodes: ShellCommand = {
  usage: '[-f] file [path]',
  description:
    'creates the nodes in an export file, at their original path or a new one; -f overwrites the data of existing nodes',
  options: 'f',
  minArgs: 1,
  maxArgs: 2,
  async run(context) {
    const { client, flags, args, printStderr, files, signal, progress } = context;
    const [file = '', target] = args;
    progress.verb = 'Imported';
    const nodes = parseExportFile(await files.read(file), file, target === undefined ? target : checkedPath(target));
    const [root] = nodes;
    if (root === undefined) throw new CommandLineError(`${file} contains no nodes.`);
    const overwrites = flags.has('f');
    const existingRoot = root.path === '/' ? await getDataOrNull(client, '/') : null;
    // Check for conflicts first, to avoid a partial import where possible.
    for (const { path } of overwrites ? [] : existingRoot ? root.children : [root]) {
      signal.throwIfAborted();
      if ((await client.exists(path)) === null) continue;
      throw new CommandLineError(
        `${path} already exists. Use -f to overwrite existing nodes with the data in the file.`,
      );
    }
    await withIdentity(context, nodes, (importer) =>
      existingRoot
        ? importIntoRoot(importer, root, existingRoot.data, overwrites)
        : importSubtree(importer, root, { mayExist: overwrites, createParents: true }),
    );
    if (progress.hasSkipped) return undefined;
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
      const node = { path: targetPath, data: dataFromJson(data), acl: acl?.map(parseAclEntry), children: [] };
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

/** The root or the chroot usually exists already, so it is no conflict. */
async function importIntoRoot(
  context: CommandContext,
  root: ImportNode,
  oldData: Buffer | null,
  overwrites: boolean,
): Promise<void> {
  const { client, progress } = context;
  if ((await checkExistingAcl(context, root)) === null) return;
  const data = Buffer.from(root.data ?? '');
  if (!data.equals(Buffer.from(oldData ?? '')) && (overwrites || data.length > 0)) {
    if (oldData?.length && !overwrites) throw new CommandLineError('/ has other data. Use -f to overwrite it.');
    await progress.change(() => client.setData('/', root.data)).catch(progress.skip);
  }
  for (const child of root.children) await importSubtree(context, child, { mayExist: overwrites });
}

/** Creates a subtree. With `mayExist`, an existing node gets the imported data but keeps its ACL. */
async function importSubtree(
  context: CommandContext,
  node: ImportNode,
  { mayExist, createParents = false }: { readonly mayExist: boolean; readonly createParents?: boolean },
): Promise<void> {
  const { client, progress } = context;
  const { path, data, acl, children } = node;
  const status = mayExist ? await checkExistingAcl(context, node).catch(progress.skip) : 'missing';
  if (status === null) return;
  const temporaryAcl = needsTemporaryEntry(node) ? [TEMPORARY_ENTRY] : [];
  const write = async (): Promise<boolean> => {
    if (status === 'safe' && (await client.setData(path, data).catch(ignoreNoNode))) return false;
    await client.create(path, data, { createParents, ...(acl && { acl: [...acl, ...temporaryAcl] }) });
    return true;
  };
  const isCreated = await progress.change(write).catch(progress.skip);
  // Another client may have created the node, with any ACL.
  if (isCreated === null && status === 'missing') return;
  try {
    for (const child of children) await importSubtree(context, child, { mayExist: mayExist && !isCreated });
  } finally {
    const onError = (error: unknown): null =>
      progress.skipPath(path, `${path} may keep the importer's ACL entry; use setAcl. ${formatShellError(error)}`);
    if (isCreated && acl && temporaryAcl.length > 0) await client.setACL(path, acl).catch(onError);
  }
}

/** @returns null, and reports the node as skipped, if it exists with an ACL that may grant more than the file's */
async function checkExistingAcl(
  { client, progress }: CommandContext,
  { path, acl }: ImportNode,
): Promise<'safe' | 'missing' | null> {
  if (acl === undefined) return 'safe';
  const existing = await client.getACL(path).catch(ignoreNoNode);
  if (existing === null) return 'missing';
  if (existing.acl.every((entry) => grants(acl, entry))) return 'safe';
  const advice = existing.acl.some(hasMaskedDigest)
    ? 'has masked password hashes. Import as a user with the admin (a) permission'
    : "grants more than the file's. Restrict it with setAcl, or remove the node with deleteall";
  return progress.skipPath(path, `${path} and its descendants were not imported, because its ACL ${advice}.`);
}

/**
 * The temporary entry needs an identity, and other processes share an IP address. An anonymous shell therefore imports
 * in a second session with a random password, which no client knows afterward.
 */
async function withIdentity(
  context: CommandContext,
  nodes: readonly ImportNode[],
  run: (importer: CommandContext) => Promise<void>,
): Promise<void> {
  // The file's own `auth` entries must not come to mean that password.
  const isNeeded =
    nodes.some(needsTemporaryEntry) && !nodes.some(({ acl }) => acl?.some(({ id }) => id.scheme === 'auth'));
  if (!isNeeded || (await context.client.whoAmI()).some(({ authScheme }) => authScheme !== 'ip')) return run(context);
  const client = await context.openSession();
  try {
    client.addAuthInfo('digest', `import:${randomUuid(client.world.random)}`);
    // The two sessions may be on different servers, and each must see the other's writes.
    await client.sync('/');
    await run({ ...context, client });
  } finally {
    await client.close();
  }
  await context.client.sync('/');
}

/** Whether the node's ACL may not allow the importer to create its children. */
const needsTemporaryEntry = ({ acl, children }: ImportNode): boolean =>
  acl !== undefined && children.length > 0 && !grants(acl, { perms: Perms.create, id: ANYONE_ID_UNSAFE });

/** Whether an ACL gives an entry's permissions to its identity, or to every client. */
function grants(acl: readonly ACL[], { perms, id }: ACL): boolean {
  const matching = acl.filter((entry) => isSameId(entry.id, id) || isSameId(entry.id, ANYONE_ID_UNSAFE));
  return (perms & ~matching.reduce((all, entry) => all | entry.perms, 0)) === 0;
}

const isSameId = (a: Id, b: Id): boolean => a.scheme === b.scheme && a.id === b.id;

/** A server replaces the password hash with `x` for clients without the admin permission. */
const hasMaskedDigest = ({ id }: ACL): boolean => id.scheme === 'digest' && id.id?.endsWith(':x') === true;

/** A node's next sequence number is the number of children ever created under it, which an import does not preserve. */
const mayReuseSequenceNumbers = ({ children }: ImportNode): boolean =>
  children.some(({ path }) => Number(/\d{10}$/.exec(path)?.[0]) >= children.length);
