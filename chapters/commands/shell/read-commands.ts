/** Commands that look. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { permsText } from '#06-network-protocol/znode/acls.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { entryText } from '#commands/shell/acl-parser.js';
import { dataJson, dataText, hexDump } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { statJson, statText } from '#commands/shell/stat-printer.js';
import { childPath, walk } from '#commands/shell/subtree-walk.js';

const SYNC_TIMEOUT_MS = 30_000;

const get: ShellCommand = {
  usage: '[-s] [-w] [-b] [-x] path',
  about: 'what a node holds; -s its numbers too, -w tells of the next change, -b in base64, -x in hex',
  options: 's w b x',
  leastWords: 1,
  async run({ client, flags, words: [path = ''], print, watch }) {
    const { data, stat } = await client.getData(path, flags.has('w') ? { watch } : {});
    if (data !== null && flags.has('x')) print(hexDump(data));
    else print(data !== null && flags.has('b') ? data.toString('base64') : dataText(data));
    if (flags.has('s')) print(statText(stat));
    return { path, data: dataJson(data), stat: statJson(stat) };
  },
};

const ls: ShellCommand = {
  usage: '[-s] [-w] [-R] path',
  about: 'the names of the children; -R the paths of all nodes below',
  options: 's w R',
  leastWords: 1,
  async run({ client, flags, words: [path = ''], print, watch }) {
    if (flags.has('R')) {
      const paths: string[] = [];
      for await (const node of walk(client, path, { watch: flags.has('w') && watch })) {
        // As Apache's shell: all children of a node, before anything that is below them.
        const children = node.children.map((name) => childPath(node.path, name));
        for (const each of node.depth === 0 ? [path, ...children] : children) {
          print(each);
          paths.push(each);
        }
      }
      return paths;
    }
    const { children, stat } = await client.getChildren(path, flags.has('w') ? { watch } : {});
    print(`[${children.sort().join(', ')}]`);
    if (flags.has('s')) print(statText(stat));
    return flags.has('s') ? { path, children, stat: statJson(stat) } : children;
  },
};

const stat: ShellCommand = {
  usage: '[-w] path',
  about: 'the numbers of a node',
  options: 'w',
  leastWords: 1,
  async run({ client, flags, words: [path = ''], print, watch }) {
    const found = await client.exists(path, flags.has('w') ? { watch } : {});
    if (found === null) {
      const failed = { operation: 'stat', path, isSent: true, outcome: 'notDone' } as const;
      throw new OperationError(ErrorCode.NoNode, failed);
    }
    print(statText(found));
    return statJson(found);
  },
};

const getAcl: ShellCommand = {
  usage: '[-s] path',
  about: 'who may do what to a node',
  options: 's',
  leastWords: 1,
  async run({ client, flags, words: [path = ''], print }) {
    const { acl, stat } = await client.getACL(path);
    for (const { perms, id } of acl) print(`'${id.scheme},'${id.id}\n: ${permsText(perms)}`);
    if (flags.has('s')) print(statText(stat));
    return acl.map(entryText);
  },
};

const getAllChildrenNumber: ShellCommand = {
  usage: 'path',
  about: 'how many nodes there are below a node',
  leastWords: 1,
  async run({ client, words: [path = ''], print }) {
    const count = await client.getAllChildrenNumber(path);
    print(`${count}`);
    return count;
  },
};

const getEphemerals: ShellCommand = {
  usage: 'path',
  about: 'the ephemeral nodes of this session, below a path',
  async run({ client, words: [path], print }) {
    const paths = await client.getEphemerals(path);
    print(`[${paths.join(', ')}]`);
    return paths;
  },
};

const sync: ShellCommand = {
  usage: 'path',
  about: 'makes sure that what is read next is not old',
  leastWords: 1,
  async run({ client, words: [path = ''], print }) {
    await client.sync(path, { timeoutMs: SYNC_TIMEOUT_MS });
    print('Sync is OK');
  },
};

const config: ShellCommand = {
  usage: '[-c] [-w] [-s]',
  about: 'the servers of the ensemble; -c only where clients find them',
  options: 'c w s',
  async run({ client, flags, print, watch }) {
    const { data, stat } = await client.getConfig(flags.has('w') ? { watch } : {});
    const text = dataText(data);
    print(flags.has('c') ? clientAddresses(text) : text);
    if (flags.has('s')) print(statText(stat));
    return { data: dataJson(data), stat: statJson(stat) };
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
  about: 'who the server takes you for',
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
