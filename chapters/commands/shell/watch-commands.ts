/** The shell commands that add, remove and stream watches. */

import { AbortError } from '#10-client-cnxn/client-errors.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import { dataToJson, formatData, type JsonData } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { getDataOrNull } from '#commands/shell/subtree-walk.js';

const WATCH_MODES = ['PERSISTENT', 'PERSISTENT_RECURSIVE'];

const addWatch: ShellCommand = {
  usage: '[-m mode] path',
  description: `sets a persistent watch; the mode is ${WATCH_MODES.join(' or ')} (the default, which includes all descendants)`,
  options: 'm:',
  minArgs: 1,
  async run({ client, flags, args: [path = ''], watch }) {
    const mode = (flags.get('m') ?? 'PERSISTENT_RECURSIVE').toUpperCase();
    if (!WATCH_MODES.includes(mode)) throw new CommandLineError(`The mode must be ${WATCH_MODES.join(' or ')}.`);
    await client.addWatch(path, { recursive: mode === 'PERSISTENT_RECURSIVE', watch });
  },
};

const WATCH_TYPE_FLAGS = { c: 'children', d: 'data', p: 'persistent', r: 'persistentRecursive', a: 'any' } as const;

const removewatches: ShellCommand = {
  usage: 'path [-c|-d|-p|-r|-a] [-l]',
  description:
    "removes a node's watches: -c child, -d data, -p persistent, -r recursive, -a all; -l removes them locally even if no server is reachable",
  options: 'c d p r a l',
  minArgs: 1,
  async run({ client, flags, args: [path = ''] }) {
    const types = Object.entries(WATCH_TYPE_FLAGS).filter(([flag]) => flags.has(flag));
    if (types.length > 1) throw new CommandLineError('Specify only one of -c, -d, -p, -r and -a.');
    await client.removeWatches(path, { type: types[0]?.[1] ?? 'any', local: flags.has('l') });
  },
};

const watch: ShellCommand = {
  usage: 'path',
  description: 'prints each change in a subtree, with the new data, until you press Ctrl-C',
  isStreaming: true,
  minArgs: 1,
  async run({ client, args: [path = ''], print, printJson, signal: interrupted, outputClosed, progress }) {
    const signal = AbortSignal.any([interrupted, outputClosed]);
    try {
      for await (const { type, path: changedPath } of client.changes(path, { recursive: true, signal })) {
        if (changedPath === null) {
          print(`Watching ${path}; earlier changes may have been missed`);
          continue;
        }
        const node = type === 'NodeDeleted' ? null : await getDataOrNull(client, changedPath).catch(progress.skip);
        const data = node?.data;
        print(data === undefined ? `${type} ${changedPath}` : `${type} ${changedPath} ${formatData(data)}`);
        printJson({
          type,
          path: changedPath,
          ...(data !== undefined && { data: dataToJson(data) satisfies JsonData }),
        });
      }
    } catch (error) {
      if (!(error instanceof AbortError)) throw error;
    }
  },
};

export const watchCommands = { addWatch, removewatches, watch } as const;
