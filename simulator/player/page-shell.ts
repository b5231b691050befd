/** The shell as a page runs it: it has no files, and reaches only simulated servers. */
import { parseConnectString } from '#10-client-cnxn/session/connect-string.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import { Shell, type ShellOptions } from '#commands/shell/shell.js';
import { escapeControlCharacters, printable } from '#runtime/printable.js';
import type { NarratedStep } from '#simulator/player/scenario.js';

interface PageShellOptions extends Pick<ShellOptions, 'connect' | 'print' | 'onEvent'> {
  /** The addresses that `connect` accepts: `zoo1:2181`. */
  readonly servers: readonly string[];
  /** Further commands that are not available, and why. */
  readonly unavailable?: Readonly<Record<string, string>>;
}

/** How a story tells the notification of a watch that the reader has set. */
export const WATCH_STEP = { why: 'A notification does not carry the new data. To see it, read again.' };

const UNAVAILABLE = {
  export: 'it writes a file',
  import: 'it reads a file',
  reconfig: 'its servers do not set reconfigEnabled',
};
const UNAVAILABLE_IN_STORY = {
  connect: "a story's clients keep their servers",
  watch: 'a story cannot interrupt it',
  history: 'a story runs each line in a new shell',
  redo: 'a story runs each line in a new shell',
};

export function createPageShell({ servers, unavailable, ...options }: PageShellOptions): Shell {
  const reasons = new Map(Object.entries({ ...UNAVAILABLE, ...unavailable }));
  const refuseFile = (): Promise<never> => Promise.reject(notAvailable('A file', 'it has no disk'));
  return new Shell({
    ...options,
    json: false,
    printWatches: true,
    version: 'Zoowalk, in the page',
    printStderr: options.print,
    files: { read: refuseFile, write: refuseFile },
    checkCommand(name, [connectString]): void {
      const reason = reasons.get(name);
      if (reason !== undefined) throw notAvailable(name, reason);
      if (name !== 'connect' || connectString === undefined) return;
      for (const { host, port } of parseConnectString(connectString).addresses) {
        const address = `${host}:${port}`;
        if (!servers.includes(address)) throw notAvailable(address, `it simulates only ${servers.join(', ')}`);
      }
    },
  });
}

/**
 * Executes a line that the reader has typed for one of a story's clients. The first request is made at once.
 * @param narrate receives one note of the kind `output` for the command, and one for each event of a watch that it sets
 */
export async function runInStory(
  client: ZooKeeper,
  line: string,
  narrate: (text: string, step: NarratedStep) => void,
): Promise<void> {
  const printed: string[] = [];
  const shell = createPageShell({
    servers: [],
    unavailable: UNAVAILABLE_IN_STORY,
    connect: () => Promise.resolve(client),
    print: (text) => printed.push(text),
    onEvent: ({ type, path }) =>
      narrate(`watch event: ${type === 'None' ? 'connection state changed' : `${type} ${path}`}`, WATCH_STEP),
  });
  shell.attach('server', client);
  await shell.executeLine(line);
  const output = printed.join('\n');
  const summary = `runs "${line}"${output && `: ${output.replaceAll('\n', '; ')}`}`;
  narrate(printable(summary), { kind: 'output', what: escapeControlCharacters(`> ${line}\n${output}`) });
}

const notAvailable = (subject: string, reason: string): CommandLineError =>
  new CommandLineError(`${subject} is not available in the page, because ${reason}.`);
