/** Commands about watches, and one that shows a subtree as it changes. */

import { AbortError } from '#10-client-cnxn/client-errors.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import { dataJson, dataText, type JsonData } from '#commands/shell/data-format.js';
import type { ShellCommand } from '#commands/shell/shell-command.js';
import { nodeOf } from '#commands/shell/subtree-walk.js';

const MODES = ['PERSISTENT', 'PERSISTENT_RECURSIVE'];

const addWatch: ShellCommand = {
  usage: '[-m mode] path',
  about: `tells of every change of a node; the mode is ${MODES.join(' or ')}, which is the default and is about all nodes below, too`,
  options: 'm:',
  leastWords: 1,
  async run({ client, flags, words: [path = ''], watch }) {
    const mode = (flags.get('m') ?? 'PERSISTENT_RECURSIVE').toUpperCase();
    if (!MODES.includes(mode)) throw new CommandLineError(`The mode has to be ${MODES.join(' or ')}.`);
    await client.addWatch(path, { recursive: mode === 'PERSISTENT_RECURSIVE', watch });
  },
};

const TYPES = { c: 'children', d: 'data', p: 'persistent', r: 'persistentRecursive', a: 'any' } as const;

const removewatches: ShellCommand = {
  usage: 'path [-c|-d|-p|-r|-a] [-l]',
  about:
    'forgets watches of a node: of children, data, persistent, recursive, all; -l also when no server can be reached',
  options: 'c d p r a l',
  leastWords: 1,
  async run({ client, flags, words: [path = ''] }) {
    const type = Object.entries(TYPES).find(([flag]) => flags.has(flag))?.[1] ?? 'any';
    await client.removeWatches(path, { type, local: flags.has('l') });
  },
};

const watch: ShellCommand = {
  usage: 'path',
  about: 'shows what happens to a node and all below it, with the new data, until you press Ctrl-C',
  isEndless: true,
  leastWords: 1,
  async run({ client, words: [path = ''], print, printJson, signal }) {
    try {
      for await (const { type, path: changed } of client.changes(path, { recursive: true, signal })) {
        if (changed === null) {
          print(`from now on, and maybe not what was before: ${path}`);
          continue;
        }
        const data = type === 'NodeDeleted' ? undefined : (await nodeOf(client, changed))?.data;
        print(data === undefined ? `${type} ${changed}` : `${type} ${changed} ${dataText(data)}`);
        printJson({ type, path: changed, ...(data !== undefined && { data: dataJson(data) satisfies JsonData }) });
      }
    } catch (error) {
      if (!(error instanceof AbortError)) throw error;
    }
  },
};

export const watchCommands = { addWatch, removewatches, watch } as const;
