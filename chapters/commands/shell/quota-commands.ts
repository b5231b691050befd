/** The quota commands. A quota is stored as nodes under /zookeeper/quota, which the server enforces. */

import { parseQuota, QUOTA_PATH, type StatsTrack, UNLIMITED } from '#06-network-protocol/znode/stats-track.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { CommandLineError, type Flags } from '#commands/shell/command-line.js';
import { formatData } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { getDataOrNull, walkSubtree } from '#commands/shell/subtree-walk.js';

const LIMITS_NODE = 'zookeeper_limits';
const STATS_NODE = 'zookeeper_stats';
const LIMIT_FLAGS = { n: 'count', b: 'bytes', N: 'countHardLimit', B: 'byteHardLimit' } as const;

const limitsPath = (path: string): string => `${QUOTA_PATH}${path}/${LIMITS_NODE}`;
const statsPath = (path: string): string => `${QUOTA_PATH}${path}/${STATS_NODE}`;
const outsideChroot = (chroot: string): string => `${QUOTA_PATH} is outside the chroot ${chroot}. Connect without one.`;

/** Includes all four limits, in the format of Apache's shell. */
const formatLimits = ({ count, bytes, byteHardLimit, countHardLimit }: StatsTrack): string =>
  `count=${count},bytes=${bytes}=;byteHardLimit=${byteHardLimit};countHardLimit=${countHardLimit}`;

const setquota: ShellCommand = {
  usage: '-n|-b|-N|-B val path',
  description:
    'limits the nodes (-n) or bytes (-b) in a subtree; -N and -B set hard limits, which reject writes that exceed them',
  options: 'n: b: N: B:',
  minArgs: 1,
  maxArgs: 1,
  async run({ client, chroot, flags, args: [path = ''], print, signal }) {
    if (chroot !== '') throw new CommandLineError(outsideChroot(chroot));
    const limits = parseLimitFlags(flags);
    if (path.startsWith(QUOTA_PATH)) throw new CommandLineError(`Cannot set a quota under ${QUOTA_PATH}.`);
    if ((await client.exists(path)) === null) throw new CommandLineError(`${path} does not exist.`);
    await checkNoNestedQuota(client, path, signal);
    const existing = await readTextOrNull(client, limitsPath(path));
    const quota = { ...(existing === null ? UNLIMITED : parseQuota(existing)), ...limits };
    // Once started, the writes are completed, because half a quota would not be enforced.
    signal.throwIfAborted();
    if (existing === null) {
      await client.ensurePath(`${QUOTA_PATH}${path}`);
      await client.create(limitsPath(path), formatLimits(quota));
      // The server computes the current usage when this node is created.
      await client.create(statsPath(path), 'count=0,bytes=0');
    } else await client.setData(limitsPath(path), formatLimits(quota));
    const used = parseQuota((await readTextOrNull(client, statsPath(path))) ?? '');
    for (const [metric, soft, hard] of [
      ['count', 'count', 'countHardLimit'],
      ['bytes', 'bytes', 'byteHardLimit'],
    ] as const) {
      const isBelowUsage = [quota[soft], quota[hard]].some((limit) => limit > -1 && limit < used[metric]);
      if (isBelowUsage)
        print(`[Warning]: the ${metric} quota you create is less than the existing ${metric}:${used[metric]}`);
    }
    return quota;
  },
};

function parseLimitFlags(flags: Flags): Partial<StatsTrack> {
  const limits: Partial<Record<keyof StatsTrack, number>> = {};
  for (const [flag, name] of Object.entries(LIMIT_FLAGS)) {
    const value = flags.get(flag);
    if (value === undefined) continue;
    if (!/^\d+$/.test(value) || (name.startsWith('count') && Number(value) === 0)) {
      throw new CommandLineError(
        `-${flag} must be a ${name.startsWith('count') ? 'positive' : 'non-negative'} integer, not ${value}.`,
      );
    }
    if (`${Number(value)}` !== `${BigInt(value)}` || BigInt(value) >= 2n ** 63n) {
      throw new CommandLineError(`-${flag} is too large to store exactly: ${value}.`);
    }
    limits[name] = Number(value);
  }
  if (Object.keys(limits).length === 0) throw new CommandLineError('Specify a limit with -n, -b, -N or -B.');
  return limits;
}

/** Only the nearest quota is charged, so a nested quota would hide its usage from the outer one. */
async function checkNoNestedQuota(client: ZooKeeper, path: string, signal: AbortSignal): Promise<void> {
  const reject = (other: string, relation: string): never => {
    throw new CommandLineError(`Cannot nest quotas: ${other}, which is ${relation} ${path}, already has one.`);
  };
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    const ancestor = path.slice(0, end);
    if ((await client.exists(limitsPath(ancestor))) !== null) reject(ancestor, 'above');
  }
  const root = `${QUOTA_PATH}${path}`;
  if ((await client.exists(root)) === null) return;
  for await (const { path: node, depth, children, readError } of walkSubtree(client, root, { signal })) {
    if (readError) throw readError;
    if (depth > 0 && children.includes(LIMITS_NODE)) reject(node.slice(QUOTA_PATH.length), 'below');
  }
}

const listquota: ShellCommand = {
  usage: 'path',
  description: 'shows the quota of a path and its current usage',
  minArgs: 1,
  async run({ client, chroot, args: [path = ''], print, printStderr }) {
    if (chroot !== '') throw new CommandLineError(outsideChroot(chroot));
    printStderr(`absolute path is ${limitsPath(path)}`);
    const limits = await readTextOrNull(client, limitsPath(path));
    if (limits === null) {
      printStderr(`quota for ${path} does not exist.`);
      return null;
    }
    const used = (await readTextOrNull(client, statsPath(path))) ?? '';
    print(`Output quota for ${path} ${limits}`);
    print(`Output stat for ${path} ${used}`);
    const { count, bytes } = parseQuota(used);
    return { limits: parseQuota(limits), used: { count, bytes } };
  },
};

const delquota: ShellCommand = {
  usage: '[-n|-b|-N|-B] path',
  description: 'removes the given limits from a quota, or the whole quota',
  options: 'n b N B',
  minArgs: 1,
  maxArgs: 1,
  async run({ client, chroot, flags, args: [path = ''], print, signal }) {
    if (chroot !== '') throw new CommandLineError(outsideChroot(chroot));
    const limits = await readTextOrNull(client, limitsPath(path));
    signal.throwIfAborted();
    if (limits === null) {
      print(`Quota does not exist for ${path}`);
      return;
    }
    const removedLimits = Object.entries(LIMIT_FLAGS).filter(([flag]) => flags.has(flag));
    if (removedLimits.length > 0) {
      const quota = { ...parseQuota(limits), ...Object.fromEntries(removedLimits.map(([, name]) => [name, -1])) };
      await client.setData(limitsPath(path), formatLimits(quota));
      return;
    }
    for (const leaf of [limitsPath(path), statsPath(path)]) await client.delete(leaf);
    // Delete the ancestors that no other quota uses.
    for (let node = `${QUOTA_PATH}${path}`; node !== QUOTA_PATH; node = node.slice(0, node.lastIndexOf('/'))) {
      if ((await client.getChildren(node)).children.length > 0) return;
      await client.delete(node);
    }
  },
};

async function readTextOrNull(client: ZooKeeper, path: string): Promise<string | null> {
  const node = await getDataOrNull(client, path);
  return node && formatData(node.data);
}

export const quotaCommands = { setquota, listquota, delquota } as const;
