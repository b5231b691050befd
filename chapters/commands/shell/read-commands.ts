/** The shell commands that read. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { formatPerms } from '#06-network-protocol/znode/acls.js';
import { childPath } from '#06-network-protocol/znode/paths.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { formatAclEntry } from '#commands/shell/acl-parser.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import { dataToJson, formatData, hexDump, isUtf8 } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { formatStat, statToJson } from '#commands/shell/stat-printer.js';
import { walkSubtree } from '#commands/shell/subtree-walk.js';

const SYNC_TIMEOUT_MS = 30_000;

const get: ShellCommand = {
  usage: '[-s] [-w] [-b] [-x] path',
  description: "prints a node's data; -s also prints its stat, -w sets a watch, -b prints base64, -x prints a hex dump",
  options: 's w b x',
  minArgs: 1,
  async run({ client, flags, args: [path = ''], print, watch, json }) {
    const { data, stat } = await client.getData(path, flags.has('w') ? { watch } : {});
    if (data !== null && !isUtf8(data) && !json && !flags.has('x') && !flags.has('b'))
      throw new CommandLineError(`The data of ${path} is not UTF-8. Use -b for base64, or -x for a hex dump.`);
    if (data !== null && flags.has('x')) print(hexDump(data));
    else print(data !== null && flags.has('b') ? data.toString('base64') : formatData(data));
    if (flags.has('s')) print(formatStat(stat));
    return { path, data: dataToJson(data), stat: statToJson(stat) };
  },
};

const ls: ShellCommand = {
  usage: '[-s] [-w] [-R] path',
  description:
    "lists a node's children; -s also prints its stat, -w sets a watch, -R lists the paths of the whole subtree",
  options: 's w R',
  minArgs: 1,
  async run({ client, flags, args: [path = ''], print, watch, signal, outputClosed, progress }) {
    if (flags.has('R')) {
      const paths: string[] = [];
      for await (const node of walkSubtree(client, path, { watch: flags.has('w') && watch, signal })) {
        if (node.readError) progress.skip(node.readError);
        if (outputClosed.aborted) break;
        // Like Apache's shell, print all children of a node before any of their descendants.
        const children = node.children.map((name) => childPath(node.path, name));
        for (const nodePath of node.depth === 0 ? [path, ...children] : children) {
          print(nodePath);
          paths.push(nodePath);
        }
      }
      return paths;
    }
    const { children, stat } = await client.getChildren(path, flags.has('w') ? { watch } : {});
    print(`[${children.sort().join(', ')}]`);
    if (flags.has('s')) print(formatStat(stat));
    return flags.has('s') ? { path, children, stat: statToJson(stat) } : children;
  },
};

const stat: ShellCommand = {
  usage: '[-w] path',
  description: "prints a node's metadata; -w sets a watch",
  options: 'w',
  minArgs: 1,
  async run({ client, flags, args: [path = ''], print, watch }) {
    const nodeStat = await client.exists(path, flags.has('w') ? { watch } : {});
    if (nodeStat === null) {
      const failed = { operation: 'stat', path, isSent: true, outcome: 'notDone' } as const;
      throw new OperationError(ErrorCode.NoNode, failed);
    }
    print(formatStat(nodeStat));
    return statToJson(nodeStat);
  },
};

const getAcl: ShellCommand = {
  usage: '[-s] path',
  description: "prints a node's ACL; -s also prints its stat",
  options: 's',
  minArgs: 1,
  async run({ client, flags, args: [path = ''], print }) {
    const { acl, stat } = await client.getACL(path);
    for (const { perms, id } of acl) print(`'${id.scheme},'${id.id}\n: ${formatPerms(perms)}`);
    if (flags.has('s')) print(formatStat(stat));
    return acl.map(formatAclEntry);
  },
};

const getAllChildrenNumber: ShellCommand = {
  usage: 'path',
  description: "counts a node's descendants",
  minArgs: 1,
  async run({ client, args: [path = ''], print }) {
    const count = await client.getAllChildrenNumber(path);
    print(`${count}`);
    return count;
  },
};

const getEphemerals: ShellCommand = {
  usage: 'path',
  description: "lists this session's ephemeral nodes whose paths start with a prefix",
  async run({ client, args: [path], print }) {
    const paths = await client.getEphemerals(path);
    print(`[${paths.join(', ')}]`);
    return paths;
  },
};

const sync: ShellCommand = {
  usage: 'path',
  description: 'waits for the server to catch up with the leader, so that the next read is not stale',
  minArgs: 1,
  async run({ client, args: [path = ''], print }) {
    await client.sync(path, { timeoutMs: SYNC_TIMEOUT_MS });
    print('Sync is OK');
  },
};

const config: ShellCommand = {
  usage: '[-c] [-w] [-s]',
  description: "prints the ensemble's configuration; -c prints only the version and the client addresses",
  options: 'c w s',
  async run({ client, flags, print, watch }) {
    const { data, stat } = await client.getConfig(flags.has('w') ? { watch } : {});
    const text = formatData(data);
    print(flags.has('c') ? clientAddresses(text) : text);
    if (flags.has('s')) print(formatStat(stat));
    return { data: dataToJson(data), stat: statToJson(stat) };
  },
};

/**
 * Formats the configuration's version and client addresses: `100000000 host1:2181,host2:2181`.
 * @apache server.util.ConfigUtils
 */
function clientAddresses(config: string): string {
  const addresses = [...config.matchAll(/^server\.\d+=([^:]+|\[[^\]]*\]):.*;(?:(.*):)?(\d+)$/gm)].map(
    ([, host, clientHost, port]) => `${clientHost && clientHost !== '0.0.0.0' ? clientHost : host}:${port}`,
  );
  return `${/^version=(.*)$/m.exec(config)?.[1] ?? ''} ${addresses.join(',')}`;
}

const whoami: ShellCommand = {
  usage: '',
  description: 'prints the identities that the server has authenticated for this session',
  async run({ client, print }) {
    const identities = await client.whoAmI();
    print('Auth scheme: User');
    for (const { authScheme, user } of identities) print(`${authScheme}: ${user}`);
    return identities;
  },
};

export const readCommands = {
  get,
  ls,
  stat,
  getAcl,
  getAllChildrenNumber,
  getEphemerals,
  sync,
  config,
  whoami,
} as const;
