/** The shell commands that write. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { ANY_VERSION } from '#10-client-cnxn/zookeeper.js';
import { parseAcl } from '#commands/shell/acl-parser.js';
import { CommandLineError, type Flags, isInteger } from '#commands/shell/command-line.js';
import { checkedText, decodeBase64, formatData, isValidText } from '#commands/shell/data-format.js';
import { deleteSubtree, setSubtreeAcl } from '#commands/shell/recursive-writes.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { formatStat, statToJson } from '#commands/shell/stat-printer.js';

const isAclEntry = (surplus: string): boolean => /:.*:/.test(surplus);

const create: ShellCommand = {
  usage: '[-s] [-e] [-c] [-t ttl] path [data] [acl]',
  description: 'creates a node; -e ephemeral, -s sequential, -c container, -t with a TTL in milliseconds',
  options: 's e c t:',
  minArgs: 1,
  maxArgs: 3,
  isCutShort: isAclEntry,
  async run({ client, flags, args: [path = '', data = null, acl], printStderr }) {
    const created = await client.create(path, data && checkedText(data), {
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
  // ZooKeeper 3.4 took the version after the data.
  isCutShort: (surplus) => !isInteger(surplus),
  async run({ client, flags, args: [path = '', text = ''], print, warn }) {
    const data = flags.has('b') ? decodeBase64(text, warn) : checkedText(text);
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
  isCutShort: isAclEntry,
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
  async run({ client, args: [scheme = '', auth = ''], warn }) {
    if (!isValidText(auth)) warn('replaced invalid UTF-8 in the credentials with U+FFFD.');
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
  isCutShort: (surplus) => /^(,|\d|server\.)/.test(surplus),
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
    const lines =
      file === undefined ? splitServers(members) : (await files.read(file)).match(/^\s*server\.\d+\s*=.*$/gm);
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
