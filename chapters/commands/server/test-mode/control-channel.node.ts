/**
 * The control channel of `--test`: one command per line of input, and one line of JSON in reply to each.
 *
 *     drop        {"ok":true}
 *     dorp        {"ok":false,"error":"unknown command \"dorp\"; the commands are …"}
 *
 * Commands run one at a time, and no input is read until a reply has been written, which bounds memory.
 */
import type { Log } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';

export interface ControlCommand {
  /** The command's argument in usage messages, in brackets if it is optional. Absent if it takes none. */
  readonly argument?: string;
  /** @returns additional fields for the reply */
  run(argument: string | undefined): Promise<object> | Promise<void>;
}

export type ControlCommands = Readonly<Record<string, ControlCommand>>;

const MAX_LINE_LENGTH = 1024;
const COMMAND_TIMEOUT_MS = 60_000;

/**
 * Executes commands until the input ends.
 * @param write rejects if the reader is gone, which also ends the channel
 */
export async function serveCommands(
  input: AsyncIterable<string>,
  write: (reply: object) => Promise<void>,
  commands: ControlCommands,
  log: Log,
): Promise<void> {
  for await (const line of readLines(input)) {
    const reply = await withTimeout(execute(line, commands, log)).then(
      (fields) => ({ ok: true, ...fields }),
      (error: Error) => ({ ok: false, error: error.message }),
    );
    await write(reply);
  }
}

/** Session IDs become hexadecimal strings, because many JSON parsers round a 64-bit number. */
export const formatJsonLine = (value: object): string =>
  `${JSON.stringify(value, (_, field: unknown) => (typeof field === 'bigint' ? `0x${hex(field)}` : field))}\n`;

/** Truncates an overlong line to one character more than the limit. */
async function* readLines(input: AsyncIterable<string>): AsyncGenerator<string> {
  let line = '';
  for await (const chunk of input) {
    for (const [index, part] of chunk.split('\n').entries()) {
      if (index > 0) {
        yield line;
        line = '';
      }
      line += part.slice(0, MAX_LINE_LENGTH + 1 - line.length);
    }
  }
  if (line !== '') yield line;
}

async function execute(line: string, commands: ControlCommands, log: Log): Promise<object> {
  if (line.length > MAX_LINE_LENGTH) throw new Error(`a command may have at most ${MAX_LINE_LENGTH} characters`);
  const [name = '', ...args] = line.trim().split(/\s+/);
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined) {
    throw new Error(`unknown command "${name}"; the commands are ${Object.entries(commands).map(usageOf).join(', ')}`);
  }
  const { argument } = command;
  const [min, max] = argument === undefined ? [0, 0] : [argument.startsWith('[') ? 0 : 1, 1];
  if (args.length < min || args.length > max) throw new Error(`usage: ${usageOf([name, command])}`);
  log.info(`executing the command: ${line.trim()}`);
  return (await command.run(args[0])) ?? {};
}

const usageOf = ([name, { argument = '' }]: [string, ControlCommand]): string => `${name} ${argument}`.trimEnd();

function withTimeout(result: Promise<object>): Promise<object> {
  return new Promise((resolve, reject) => {
    const onTimeout = (): void => reject(new Error(`the command did not finish within ${COMMAND_TIMEOUT_MS} ms`));
    const timer = setTimeout(onTimeout, COMMAND_TIMEOUT_MS);
    void result.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
