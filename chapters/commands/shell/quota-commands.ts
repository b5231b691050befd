/** Commands about quotas: limits that a server keeps, which are nodes below /zookeeper/quota. */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { parseQuota, QUOTA_PATH, type QuotaNumbers, UNLIMITED } from '#06-network-protocol/znode/stats-track.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { CommandLineError, type Flags } from '#commands/shell/command-line.js';
import { dataText } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { walk } from '#commands/shell/subtree-walk.js';

const LIMITS = 'zookeeper_limits';
const STATS = 'zookeeper_stats';
const FLAGS = { n: 'count', b: 'bytes', N: 'countHardLimit', B: 'byteHardLimit' } as const;

const limitsPath = (path: string): string => `${QUOTA_PATH}${path}/${LIMITS}`;
const statsPath = (path: string): string => `${QUOTA_PATH}${path}/${STATS}`;

/** With all four, as Apache's shell writes it. */
const limitsText = ({ count, bytes, byteHardLimit, countHardLimit }: QuotaNumbers): string =>
  `count=${count},bytes=${bytes}=;byteHardLimit=${byteHardLimit};countHardLimit=${countHardLimit}`;

const setquota: ShellCommand = {
  usage: '-n|-b|-N|-B val path',
  about: 'how many nodes (-n) or bytes (-b) there should be below a path, at most; -N and -B are refused beyond',
  options: 'n: b: N: B:',
  leastWords: 1,
  async run({ client, flags, words: [path = ''], print }) {
    const limits = chosenLimits(flags);
    if (path.startsWith(QUOTA_PATH)) throw new CommandLineError(`There are no quotas below ${QUOTA_PATH}.`);
    if ((await client.exists(path)) === null) throw new CommandLineError(`${path} does not exist.`);
    await refuseSecond(client, path);
    const before = await textAt(client, limitsPath(path));
    const numbers = { ...(before === null ? UNLIMITED : parseQuota(before)), ...limits };
    if (before === null) {
      await client.ensurePath(`${QUOTA_PATH}${path}`);
      await client.create(limitsPath(path), limitsText(numbers));
      // The server counts what is there when this node appears.
      await client.create(statsPath(path), 'count=0,bytes=0');
    } else await client.setData(limitsPath(path), limitsText(numbers));
    const used = parseQuota((await textAt(client, statsPath(path))) ?? '');
    for (const [what, soft, hard] of [
      ['count', 'count', 'countHardLimit'],
      ['bytes', 'bytes', 'byteHardLimit'],
    ] as const) {
      const isLess = [numbers[soft], numbers[hard]].some((limit) => limit > -1 && limit < used[what]);
      if (isLess) print(`[Warning]: the ${what} quota you create is less than the existing ${what}:${used[what]}`);
    }
    return numbers;
  },
};

function chosenLimits(flags: Flags): Partial<QuotaNumbers> {
  const limits: Partial<Record<keyof QuotaNumbers, number>> = {};
  for (const [flag, name] of Object.entries(FLAGS)) {
    const value = flags.get(flag);
    if (value === undefined) continue;
    if (!/^\d+$/.test(value) || (name.startsWith('count') && Number(value) === 0)) {
      throw new CommandLineError(
        `-${flag} needs a number${name.startsWith('count') ? ' greater than zero' : ''}, not ${value}.`,
      );
    }
    limits[name] = Number(value);
  }
  if (Object.keys(limits).length === 0) throw new CommandLineError('One of -n, -b, -N and -B says what the limit is.');
  return limits;
}

/** The nearest quota counts, so one below another would hide from it what it has. */
async function refuseSecond(client: ZooKeeper, path: string): Promise<void> {
  const refuse = (other: string, where: string): never => {
    throw new CommandLineError(`${other} has a quota, and is ${where} ${path}: there can be one only.`);
  };
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    const above = path.slice(0, end);
    if ((await client.exists(limitsPath(above))) !== null) refuse(above, 'above');
  }
  if ((await client.exists(`${QUOTA_PATH}${path}`)) === null) return;
  for await (const { path: node, depth, children } of walk(client, `${QUOTA_PATH}${path}`)) {
    if (depth > 0 && children.includes(LIMITS)) refuse(node.slice(QUOTA_PATH.length), 'below');
  }
}

const listquota: ShellCommand = {
  usage: 'path',
  about: 'the limits of a path, and how much is used of them',
  leastWords: 1,
  async run({ client, words: [path = ''], print, note }) {
    note(`absolute path is ${limitsPath(path)}`);
    const limits = await textAt(client, limitsPath(path));
    if (limits === null) {
      note(`quota for ${path} does not exist.`);
      return null;
    }
    const used = (await textAt(client, statsPath(path))) ?? '';
    print(`Output quota for ${path} ${limits}`);
    print(`Output stat for ${path} ${used}`);
    const { count, bytes } = parseQuota(used);
    return { limits: parseQuota(limits), used: { count, bytes } };
  },
};

const delquota: ShellCommand = {
  usage: '[-n|-b|-N|-B] path',
  about: 'lifts limits: one of them, or all',
  options: 'n b N B',
  leastWords: 1,
  async run({ client, flags, words: [path = ''], print }) {
    const limits = await textAt(client, limitsPath(path));
    if (limits === null) {
      print(`Quota does not exist for ${path}`);
      return;
    }
    const lifted = Object.entries(FLAGS).filter(([flag]) => flags.has(flag));
    if (lifted.length > 0) {
      const numbers = { ...parseQuota(limits), ...Object.fromEntries(lifted.map(([, name]) => [name, -1])) };
      await client.setData(limitsPath(path), limitsText(numbers));
      return;
    }
    for (const leaf of [limitsPath(path), statsPath(path)]) await client.delete(leaf);
    // What leads to it goes as far as nothing else needs it.
    for (let node = `${QUOTA_PATH}${path}`; node !== QUOTA_PATH; node = node.slice(0, node.lastIndexOf('/'))) {
      if ((await client.getChildren(node)).children.length > 0) return;
      await client.delete(node);
    }
  },
};

async function textAt(client: ZooKeeper, path: string): Promise<string | null> {
  try {
    return dataText((await client.getData(path)).data);
  } catch (error) {
    if (error instanceof KeeperException && error.code === ErrorCode.NoNode) return null;
    throw error;
  }
}

export const quotaCommands = { setquota, listquota, delquota } as const;
