/** Commands that look. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { formatPerms } from '#06-network-protocol/znode/acls.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { formatAclEntry } from '#commands/shell/acl-parser.js';
import { dataToJson, formatData, hexDump } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { formatStat, statToJson } from '#commands/shell/stat-printer.js';
import { childPath, walkSubtree } from '#commands/shell/subtree-walk.js';

const SYNC_TIMEOUT_MS = 30_000;

const get: ShellCommand = {
  usage: '[-s] [-w] [-b] [-x] path',
  description: 'what a node holds; -s its numbers too, -w tells of the next change, -b in base64, -x in hex',
  options: 's w b x',
  minArgs: 1,
  async run({ client, flags, args: [path = ''], print, watch }) {
    const { data, stat } = await client.getData(path, flags.has('w') ? { watch } : {});
    if (data !== null && flags.has('x')) print(hexDump(data));
    else print(data !== null && flags.has('b') ? data.toString('base64') : formatData(data));
    if (flags.has('s')) print(formatStat(stat));
    return { path, data: dataToJson(data), stat: statToJson(stat) };
  },
};

const ls: ShellCommand = {
  usage: '[-s] [-w] [-R] path',
  description: 'the names of the children; -R the paths of all nodes below',
  options: 's w R',
  minArgs: 1,
  async run({ client, flags, args: [path = ''], print, watch }) {
    if (flags.has('R')) {
      const paths: string[] = [];
      for await (const node of walkSubtree(client, path, { watch: flags.has('w') && watch })) {
        // As Apache's shell: all children of a node, before anything that is below them.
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
  description: 'the numbers of a node',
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
  description: 'who may do what to a node',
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
  description: 'how many nodes there are below a node',
  minArgs: 1,
  async run({ client, args: [path = ''], print }) {
    const count = await client.getAllChildrenNumber(path);
    print(`${count}`);
    return count;
  },
};

const getEphemerals: ShellCommand = {
  usage: 'path',
  description: 'the ephemeral nodes of this session, below a path',
  async run({ client, args: [path], print }) {
    const paths = await client.getEphemerals(path);
    print(`[${paths.join(', ')}]`);
    return paths;
  },
};

const sync: ShellCommand = {
  usage: 'path',
  description: 'makes sure that what is read next is not old',
  minArgs: 1,
  async run({ client, args: [path = ''], print }) {
    await client.sync(path, { timeoutMs: SYNC_TIMEOUT_MS });
    print('Sync is OK');
  },
};

const config: ShellCommand = {
  usage: '[-c] [-w] [-s]',
  description: 'the servers of the ensemble; -c only where clients find them',
  options: 'c w s',
  async run({ client, flags, print, watch }) {
    const { data, stat } = await client.getConfig(flags.has('w') ? { watch } : {});
    const text = formatData(data);
    print(flags.has('c') ? clientAddresses(text) : text);
    if (flags.has('s')) print(formatStat(stat));
    return { data: dataToJson(data), stat: statToJson(stat) };
  },
};

/** `100000000 host1:2181,host2:2181`: the version, and what a client connects to. @apache server.util.ConfigUtils */
function clientAddresses(config: string): string {
  const addresses = [...config.matchAll(/^server\.\d+=([^:]+|\[[^\]]*\]):.*;(?:(.*):)?(\d+)$/gm)].map(
    ([, host, clientHost, port]) => `${clientHost && clientHost !== '0.0.0.0' ? clientHost : host}:${port}`,
  );
  return `${/^version=(.*)$/m.exec(config)?.[1] ?? ''} ${addresses.join(',')}`;
}

const whoami: ShellCommand = {
  usage: '',
  description: 'who the server takes you for',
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
