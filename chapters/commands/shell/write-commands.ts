/** The shell commands that write. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { ANY_VERSION } from '#10-client-cnxn/zookeeper.js';
import { parseAcl } from '#commands/shell/acl-parser.js';
import { CommandLineError, type Flags, isInteger } from '#commands/shell/command-line.js';
import { decodeBase64, formatData } from '#commands/shell/data-format.js';
import { deleteSubtree, setSubtreeAcl } from '#commands/shell/recursive-writes.js';
import { QUOTING_ADVICE, type ShellCommand } from '#commands/shell/shell-command.js';
import { formatStat, statToJson } from '#commands/shell/stat-printer.js';

const create: ShellCommand = {
  usage: '[-s] [-e] [-c] [-t ttl] path [data] [acl]',
  description: 'creates a node; -e ephemeral, -s sequential, -c container, -t with a TTL in milliseconds',
  options: 's e c t:',
  minArgs: 1,
  maxArgs: 3,
  async run({ client, flags, args: [path = '', data = null, acl], comment, printStderr }) {
    // With nothing, an option or an ACL after it, the # would also fit as the data.
    if (data === null && comment !== undefined && /^\s*($|-\w|\S*:\S*:)/.test(comment))
      throw new CommandLineError('The # could be data or a comment. Quote it, or give the comment its own line.');
    if (acl?.includes(':') === false) throw new CommandLineError(`The third argument is not an ACL. ${QUOTING_ADVICE}`);
    const created = await client.create(path, data, {
      mode: parseCreateMode(flags),
      ...(acl !== undefined && { acl: parseAcl(acl) }),
      ...(flags.has('t') && { ttlMs: parseIntegerFlag(flags, 't') }),
    });
    printStderr(`Created ${created}`);
    return created;
  },
};

function parseCreateMode(flags: Flags): CreateMode {
  const [isSequential, isEphemeral, isContainer, hasTtl] = ['s', 'e', 'c', 't'].map((flag) => flags.has(flag));
  if (isContainer && (isSequential || isEphemeral || hasTtl)) {
    throw new CommandLineError(
      '-c cannot be combined with -s, -e or -t: a container is not sequential or ephemeral, and has no TTL.',
    );
  }
  if (hasTtl && isEphemeral)
    throw new CommandLineError('-t cannot be combined with -e: an ephemeral node lives as long as its session.');
  if (isContainer) return CreateMode.container;
  if (hasTtl) return isSequential ? CreateMode.persistentSequentialWithTtl : CreateMode.persistentWithTtl;
  if (isEphemeral) return isSequential ? CreateMode.ephemeralSequential : CreateMode.ephemeral;
  return isSequential ? CreateMode.persistentSequential : CreateMode.persistent;
}

const set: ShellCommand = {
  usage: '[-s] [-v version] [-b] path data',
  description:
    "replaces a node's data; -v only if its version matches, -b decodes the data from base64, -s prints its stat",
  options: 's v: b',
  minArgs: 2,
  maxArgs: 2,
  async run({ client, flags, args: [path = '', text = ''], print }) {
    const data = flags.has('b') ? decodeBase64(text) : text;
    const stat = await client.setData(path, data, parseVersionFlag(flags));
    if (flags.has('s')) print(formatStat(stat));
    return statToJson(stat);
  },
};

const deleteNode: ShellCommand = {
  usage: '[-v version] path',
  description: 'deletes a node that has no children; -v only if its version matches',
  options: 'v:',
  minArgs: 1,
  maxArgs: 1,
  run: ({ client, flags, args: [path = ''] }) => client.delete(path, parseVersionFlag(flags)),
};

const deleteAll: ShellCommand = {
  usage: 'path [-b batch size]',
  description: 'deletes a node and all of its descendants',
  // -b is accepted for compatibility and ignored: the batch size is fixed.
  options: 'b:',
  minArgs: 1,
  maxArgs: 1,
  run(context) {
    context.progress.verb = 'Deleted';
    return deleteSubtree(context, context.args[0] ?? '');
  },
};

const setAcl: ShellCommand = {
  usage: '[-s] [-v version] [-R] path acl',
  description: "replaces a node's ACL; -R also replaces those of its descendants",
  options: 's v: R',
  minArgs: 2,
  maxArgs: 2,
  async run(context) {
    const { client, flags, args, print, progress } = context;
    const [path = '', text = ''] = args;
    const acl = parseAcl(text);
    if (flags.has('R')) {
      progress.verb = 'Changed the ACL of';
      return setSubtreeAcl(context, path, acl, parseVersionFlag(flags));
    }
    const stat = await client.setACL(path, acl, parseVersionFlag(flags));
    if (flags.has('s')) print(formatStat(stat));
    return statToJson(stat);
  },
};

const addauth: ShellCommand = {
  usage: 'scheme [auth]',
  description: 'adds credentials to the session, as in: addauth digest ann:secret',
  minArgs: 1,
  maxArgs: 2,
  async run({ client, args: [scheme = '', auth = ''] }) {
    client.addAuthInfo(scheme, auth);
    // Requests are processed in order, so this waits until the server has checked the credentials.
    await client.whoAmI();
  },
};

const reconfig: ShellCommand = {
  usage: '[-s] [-v version] [-file path | -members server.N=…,…] | [-add server.N=…,…] [-remove N,…]',
  description: "changes the ensemble's membership, completely (-file, -members) or incrementally (-add, -remove)",
  options: 's v: file: members: add: remove:',
  maxArgs: 0,
  async run({ client, flags, print, files, signal }) {
    const splitServers = (text: string | undefined): string[] | undefined => text?.split(/,(?=server\.)/);
    const [file, members, joining, leaving] = ['file', 'members', 'add', 'remove'].map((name) => flags.get(name));
    const isNonIncremental = file !== undefined || members !== undefined;
    if (
      isNonIncremental === (joining !== undefined || leaving !== undefined) ||
      (file !== undefined && members !== undefined)
    ) {
      throw new CommandLineError('Specify either one of -file and -members, or at least one of -add and -remove.');
    }
    const lines = file === undefined ? splitServers(members) : parseMembers(await files.read(file), file);
    const version = flags.get('v');
    signal.throwIfAborted();
    const { data, stat } = await client.reconfigure({
      ...(lines && { members: lines }),
      ...(joining !== undefined && { joining: splitServers(joining) ?? [] }),
      ...(leaving !== undefined && { leaving: leaving.split(',') }),
      ...(version !== undefined && { version: BigInt(`0x${version}`) }),
    });
    print(`Committed new configuration:\n${formatData(data)}`);
    if (flags.has('s')) print(formatStat(stat));
    return formatData(data);
  },
};

/** Skipping a line that is not understood could remove a server from the ensemble. */
function parseMembers(text: string, file: string): string[] {
  const lines = text.split('\n').map((line) => line.trim());
  const isMember = (line: string): boolean => /^(server|group|weight)\.\d+\s*=/.test(line);
  const index = lines.findIndex((line) => !isMember(line) && !/^($|[#!]|version\s*=)/.test(line));
  if (index >= 0) throw new CommandLineError(`${file}, line ${index + 1} must set server.N, group.N or weight.N.`);
  return lines.filter(isMember);
}

const parseVersionFlag = (flags: Flags): number => (flags.has('v') ? parseIntegerFlag(flags, 'v') : ANY_VERSION);

function parseIntegerFlag(flags: Flags, name: string): number {
  const text = flags.get(name) ?? '';
  if (!isInteger(text)) throw new CommandLineError(`-${name} must be an integer, not ${text}.`);
  return Number(text);
}

export const writeCommands = {
  create,
  set,
  delete: deleteNode,
  deleteall: deleteAll,
  setAcl,
  addauth,
  reconfig,
} as const;
