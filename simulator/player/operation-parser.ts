/** Parses the commands that a reader types for a simulated client, in zkCli syntax: `create -e /payout/leader w1`. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#simulator/cluster/server/simulated-server.js';

/** Executes a parsed command and returns its result as one line. */
export type Operation = (client: ZooKeeper, onEvent: (text: string) => void) => Promise<string>;

/** How a story tells the notification of a watch that the reader has set. */
export const WATCH_STEP = { why: 'A watch fires once, and does not carry the new data. To see it, read again.' };

class OperationSyntaxError extends Error {
  override readonly name = 'OperationSyntaxError';
}

interface Command {
  readonly usage: string;
  readonly flags: string;
  /** The minimum and maximum number of arguments. */
  readonly words: readonly [number, number];
  readonly operation: (flags: ReadonlySet<string>, words: readonly string[]) => Operation;
}

const commands: Readonly<Record<string, Command>> = {
  create: {
    usage: 'create [-e] [-s] PATH [DATA]',
    flags: 'es',
    words: [1, 2],
    operation:
      (flags, [path = '', data = '']) =>
      async (client) =>
        `created ${await client.create(path, data, { mode: modeOf(flags) })}`,
  },
  get: {
    usage: 'get [-w] PATH',
    flags: 'w',
    words: [1, 1],
    operation:
      (flags, [path = '']) =>
      async (client, onEvent) => {
        const { data, stat } = await client.getData(path, toWatchOptions(flags, onEvent));
        return `${path} contains ${formatData(data)}, version ${stat.version}`;
      },
  },
  exists: {
    usage: 'exists [-w] PATH',
    flags: 'w',
    words: [1, 1],
    operation:
      (flags, [path = '']) =>
      async (client, onEvent) =>
        `${path} ${(await client.exists(path, toWatchOptions(flags, onEvent))) === null ? 'does not exist' : 'exists'}`,
  },
  ls: {
    usage: 'ls [-w] PATH',
    flags: 'w',
    words: [1, 1],
    operation:
      (flags, [path = '']) =>
      async (client, onEvent) => {
        const { children } = await client.getChildren(path, toWatchOptions(flags, onEvent));
        return `children of ${path}: ${children.length === 0 ? 'none' : children.join(', ')}`;
      },
  },
  set: {
    usage: 'set PATH DATA [VERSION]',
    flags: '',
    words: [2, 3],
    operation:
      (_flags, [path = '', data = '', version = '-1']) =>
      async (client) =>
        `${path} is now at version ${(await client.setData(path, data, parseVersion(version))).version}`,
  },
  delete: {
    usage: 'delete PATH [VERSION]',
    flags: '',
    words: [1, 2],
    operation:
      (_flags, [path = '', version = '-1']) =>
      async (client) => {
        await client.delete(path, parseVersion(version));
        return `deleted ${path}`;
      },
  },
  close: {
    usage: 'close',
    flags: '',
    words: [0, 0],
    operation: () => async (client) => {
      await client.close();
      return 'session closed';
    },
  },
};

/** The usage line of each command, for help text. */
export const operationUsages: readonly string[] = Object.values(commands).map(({ usage }) => usage);

/** @throws {OperationSyntaxError} if the line is invalid; the message shows the correct usage */
export function parseOperation(line: string): Operation {
  const [name = '', ...rest] = tokenize(line);
  const command = commands[name];
  if (command === undefined) {
    throw new OperationSyntaxError(`Unknown command "${name}". Commands: ${operationUsages.join(' · ')}`);
  }
  const flags = new Set<string>();
  while (/^-[a-z]+$/.test(rest[0] ?? '')) for (const flag of (rest.shift() as string).slice(1)) flags.add(flag);
  const unknown = [...flags].find((flag) => !command.flags.includes(flag));
  const [minArgs, maxArgs] = command.words;
  if (unknown !== undefined || rest.length < minArgs || rest.length > maxArgs) {
    throw new OperationSyntaxError(`Usage: ${command.usage}`);
  }
  if (minArgs > 0 && !rest[0]?.startsWith('/'))
    throw new OperationSyntaxError(`The path must start with /. Usage: ${command.usage}`);
  return command.operation(flags, rest);
}

/** Splits at whitespace, except inside double quotes. */
function tokenize(line: string): string[] {
  return [...line.matchAll(/"([^"]*)"|(\S+)/g)].map((match) => match[1] ?? match[2] ?? '');
}

function modeOf(flags: ReadonlySet<string>): CreateMode {
  if (flags.has('e')) return flags.has('s') ? CreateMode.ephemeralSequential : CreateMode.ephemeral;
  return flags.has('s') ? CreateMode.persistentSequential : CreateMode.persistent;
}

function parseVersion(text: string): number {
  if (!/^-?\d+$/.test(text)) throw new OperationSyntaxError(`The version must be an integer, not "${text}"`);
  return Number(text);
}

function toWatchOptions(
  flags: ReadonlySet<string>,
  onEvent: (text: string) => void,
): Parameters<ZooKeeper['getData']>[1] {
  if (!flags.has('w')) return {};
  return {
    watch: ({ type, path }) =>
      onEvent(type === 'None' ? 'watch event: connection state changed' : `watch event: ${type} ${path}`),
  };
}

function formatData(data: Uint8Array | null): string {
  return data === null ? 'null' : JSON.stringify(new TextDecoder().decode(data));
}
