/**
 * Clients that write to the servers until they are told to stop, and say of each node when it was acknowledged: those of other
 * people, as far as they are installed, and the learner's.
 */

import { converseWithCurator } from '#testing/peers/curator.node.js';
import { converseWithKazoo } from '#testing/peers/kazoo.node.js';
import { peers } from '#testing/peers/peers.node.js';
import { converseWithZkCli } from '#testing/peers/zk-cli.node.js';
import { type Conversation, converse } from '#testing/processes/interactive-process.node.js';
import { errorIn } from './bisect.js';

export class Writer implements AsyncDisposable {
  readonly name: string;
  /** The nodes that were acknowledged, in their order. */
  readonly acknowledged: string[] = [];
  protected readonly program: Conversation;
  private listening: Promise<void> = Promise.resolve();
  private wake = (): void => {};

  /** @param program begins when it has read a line, and ends when it has read another one */
  constructor(name: string, program: Conversation) {
    this.name = name;
    this.program = program;
  }

  begin(): void {
    this.say('begin');
    this.listening = this.listen();
    // A failure is told to who waits for writes, or for the end.
    this.listening.catch(() => {});
  }

  /**
   * Waits until so many more writes were acknowledged.
   * @throws {Error} (as a rejection) the program has failed
   */
  async writes(count: number): Promise<void> {
    const until = this.acknowledged.length + count;
    const written = new Promise<void>((resolve) => {
      this.wake = () => {
        if (this.acknowledged.length >= until) resolve();
      };
    });
    await Promise.race([written, this.listening]);
  }

  async stop(): Promise<readonly string[]> {
    this.say('end');
    await this.listening;
    return this.acknowledged;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.program[Symbol.asyncDispose]() as Promise<void>;
  }

  protected say(line: string): void {
    this.program.type(line);
  }

  /** @returns the next node that was acknowledged; null when there will be no more */
  protected async next(): Promise<string | null> {
    const said = await this.program.waitFor(/Created \S+\s|The end\s/);
    return /Created (\S+)/.exec(said)?.[1] ?? null;
  }

  private async listen(): Promise<void> {
    try {
      for (let path = await this.next(); path !== null; path = await this.next()) {
        this.acknowledged.push(path);
        this.wake();
      }
    } catch (error) {
      throw new Error(`${this.name}: ${reasonIn((error as Error).message)}`, { cause: error });
    }
  }
}

/** @param said the last words of a program: in Java the reason stands before the stack, in Python behind it */
function reasonIn(said: string): string {
  const error = errorIn(said);
  if (error !== null) return `${error.what}, at ${error.place}`;
  const lines = said.trim().split('\n');
  return lines.find((line) => /^\S*(?:Error|Exception)\b/.test(line)) ?? lines.at(-1) ?? '';
}

/** Somebody who types one line after the other into Apache's shell. */
class Typist extends Writer {
  private typed = 0;
  private isOver = false;

  /** A shell knows neither of these words. */
  protected override say(line: string): void {
    this.isOver = line === 'end';
  }

  protected override async next(): Promise<string | null> {
    while (!this.isOver) {
      this.program.type(`create /payout/zkCli-${this.typed++} paid`);
      // An answer that was lost may be that of a node that is there.
      const said = await this.program.waitFor(/Created \S+\s|KeeperErrorCode/);
      const path = /Created (\S+)/.exec(said)?.[1];
      if (path !== undefined) return path;
    }
    return null;
  }
}

const KAZOO_PROGRAM = `
import select
from kazoo.exceptions import ConnectionLoss, OperationTimeoutError
sys.stdin.readline()
count = 0
while not select.select([sys.stdin], [], [], 0)[0]:
    path = f'/payout/kazoo-{count}'
    count += 1
    try:
        client.create(path, b'paid')
        say('Created', path)
    except (ConnectionLoss, OperationTimeoutError):
        pass
say('The end')
`;

const CURATOR_PROGRAM = `
in.readLine();
for (int count = 0; !in.ready(); count++) {
  String path = "/payout/curator-" + count;
  try {
    client.create().forPath(path, "paid".getBytes());
    System.out.println("Created " + path);
  } catch (KeeperException.ConnectionLossException | KeeperException.NodeExistsException e) {
    // It may be there.
  }
}
System.out.println("The end");
`;

/** Whether any client of other people is on this machine. */
export const areOthersHere = (): boolean =>
  [peers.kazoo, peers.zkCli, peers.curator].some((client) => client.isInstalled());

/**
 * Starts the clients of other people that are on this machine. They wait until the servers are there.
 * @param servers a connect string
 */
export function otherPeoplesClients(servers: string): Writer[] {
  return [
    ...(peers.kazoo.isInstalled() ? [new Writer('kazoo', converseWithKazoo(servers, KAZOO_PROGRAM))] : []),
    ...(peers.zkCli.isInstalled() ? [new Typist('zkCli', converseWithZkCli(servers))] : []),
    ...(peers.curator.isInstalled() ? [new Writer('Curator', converseWithCurator(servers, CURATOR_PROGRAM))] : []),
  ];
}

/** @param program what Node.js is called with to run it */
export const yourClient = (program: readonly string[], servers: string): Writer =>
  new Writer('your client', converse(process.execPath, [...program, servers]));
